import Expressions
import Values

/// One evaluation of a `jsonpath`: its expressions and predicates. `JSONPathRun+Steps.swift` has the accessors.
///
/// An error of class 22 is one of the document. A predicate takes it for unknown, and a silent call ends with what it has found.
final class JSONPathRun {
  typealias Item = JSONPathItem

  /// What `@` and `last` stand for.
  struct Scope {
    var current: Item
    var last = 0
    /// Whether an accessor that does not fit yields nothing, and no error.
    var isLenient: Bool
  }

  enum Variables {
    /// Of an operator.
    case allNull
    case members(JSONB.Part)
    case passed([(name: String, value: Item)])

    subscript(name: String) -> Item? {
      switch self {
      case .allNull: .json(JSONB.null.root)
      case .members(let object): object[name].map(Item.json)
      case .passed(let all): all.first { $0.name.utf8.elementsEqual(name.utf8) }?.value
      }
    }
  }

  /// A path with the patterns that its runs have compiled.
  private final class Parsed {
    let path: JSONPath
    var patterns: [(text: String, flags: String, letters: Letters, pattern: Pattern)] = []

    init(_ held: [UInt8]) throws(SQLError) { path = try JSONPath(held: held) }
  }

  private static let recent = RecentlyParsed<Parsed>()
  private static let patternsMax = 16
  private static let truths = (false: JSONB(false), true: JSONB(true))

  private let parsed: Parsed
  let isStrict: Bool
  let isSilent: Bool
  let context: EvaluationContext
  private let root: JSONB.Part
  private let variables: Variables
  let usesZone: Bool
  /// The objects that `.keyvalue()` has taken apart.
  var objectCount: Int64 = 0
  /// Covers the longest sequence of items.
  private var claim = MemoryClaim()

  /// - Parameter arguments: the document and the path; of a function also the variables and whether it is silent.
  convenience init(_ arguments: [Datum], usesZone: Bool, _ context: EvaluationContext) throws(SQLError) {
    let variables = arguments.count > 2 ? try arguments[2].document().root : nil
    if let variables, variables.kind != .object {
      throw SQLError(
        .invalidParameterValue, "\"vars\" argument is not an object",
        detail: "Jsonpath parameters should be encoded as key-value pairs of \"vars\" object.")
    }
    try self.init(
      of: try arguments.argument(0), path: try arguments.argument(1),
      variables: variables.map { .members($0) } ?? .allNull,
      isSilent: arguments.count > 3 ? try arguments[3].boolean() : true, usesZone: usesZone, context)
  }

  init(
    of document: Datum, path: Datum, variables: Variables, isSilent: Bool = false, usesZone: Bool,
    _ context: EvaluationContext
  ) throws(SQLError) {
    root = try document.document().root
    parsed = try Self.recent.value(of: try path.byteArray(), parse: Parsed.init)
    isStrict = parsed.path.isStrict
    self.isSilent = isSilent
    self.variables = variables
    self.usesZone = usesZone
    self.context = context
  }

  /// These two throw each error, whether or not the run is silent.
  func items() throws(SQLError) -> [Item] { try items(parsed.path.node, top, unwraps: false) }
  func hasItems() throws(SQLError) -> Bool { try exists(parsed.path.node, top) }

  private var top: Scope { Scope(current: .json(root), isLenient: !isStrict) }

  func values() throws(SQLError) -> [JSONB.Part] {
    var found: [Item] = []
    do throws(SQLError) { try evaluate(parsed.path.node, top, into: &found) } catch {
      guard isSilent, error.isOfDocument else { throw error }
    }
    return found.map(\.value)
  }

  func exists() throws(SQLError) -> Bool? {
    do throws(SQLError) { return try hasItems() } catch {
      guard isSilent, error.isOfDocument else { throw error }
    }
    return nil
  }

  private func exists(_ node: JSONPath.Node, _ scope: Scope) throws(SQLError) -> Bool {
    if !isStrict, case .sign(_, let operand) = node {
      return try items(operand, scope).contains { $0.number != nil }
    }
    var found: [Item] = []
    // In lax mode the first value decides.
    do throws(SQLError) { try evaluate(node, scope, into: &found) } catch {
      if isStrict || found.isEmpty || !error.isOfDocument { throw error }
    }
    return !found.isEmpty
  }

  // MARK: Expressions

  func evaluate(_ node: JSONPath.Node, _ scope: Scope, into found: inout [Item]) throws(SQLError) {
    switch node {
    case .root: found.append(.json(root))
    case .current: found.append(scope.current)
    case .last: found.append(Item(Numeric(Int64(scope.last))))
    case .literal(let value): found.append(.json(value.root))
    case .variable(let name):
      guard let value = variables[name] else {
        throw SQLError(.undefinedObject, "could not find jsonpath variable \"\(name)\"")
      }
      found.append(value)
    case .path(.root, let steps): try follow(steps[...], from: .json(root), scope, into: &found)
    case .path(.current, let steps): try follow(steps[...], from: scope.current, scope, into: &found)
    case .path(let start, let steps):
      for item in try items(start, scope, unwraps: false) { try follow(steps[...], from: item, scope, into: &found) }
    case .sign(let isNegative, let operand):
      for item in try items(operand, scope) {
        guard let number = item.number else {
          throw SQLError("2203B", "operand of unary jsonpath operator \(isNegative ? "-" : "+") is not a numeric value")
        }
        found.append(Item(isNegative ? number.negated : number))
      }
    case .binary(let operation, let left, let right) where !node.isPredicate:
      found.append(Item(try compute(operation, try items(left, scope), try items(right, scope))))
    case .binary, .not, .isUnknown, .exists, .likeRegex:
      found.append(.json((try test(node, scope).map { $0 ? Self.truths.true : Self.truths.false } ?? .null).root))
    }
  }

  /// - Parameter unwraps: whether lax mode puts the elements of an array in its place.
  func items(_ node: JSONPath.Node, _ scope: Scope, unwraps: Bool = true) throws(SQLError) -> [Item] {
    var found: [Item] = []
    try evaluate(node, scope, into: &found)
    guard unwraps, !isStrict, found.contains(where: { $0.array != nil }) else { return found }
    try cover(itemCount: found.reduce(found.count) { $0 + ($1.array?.count ?? 1) })
    return found.flatMap { $0.array?.values.map(Item.json) ?? [$0] }
  }

  /// An item that a step has computed has a small value of its own.
  func cover(itemCount: Int) throws(SQLError) { try claim.cover(itemCount * (3 * MemoryLayout<Item>.stride + 48)) }

  private func compute(_ operation: JSONPath.Operation, _ left: [Item], _ right: [Item]) throws(SQLError) -> Numeric {
    func single(_ items: [Item], _ side: String) throws(SQLError) -> Numeric {
      guard items.count == 1, let number = items[0].number else {
        throw SQLError(
          "22038", "\(side) operand of jsonpath operator \(operation.rawValue) is not a single numeric value")
      }
      return number
    }
    try context.checkCancellation()
    let (a, b) = (try single(left, "left"), try single(right, "right"))
    switch operation {
    case .add: return try a.adding(b)
    case .subtract: return try a.subtracting(b)
    case .multiply: return try a.multiplied(by: b)
    case .divide: return try a.divided(by: b)
    default: return try a.remainder(dividingBy: b)
    }
  }

  // MARK: Predicates

  /// Nil for unknown.
  func test(_ node: JSONPath.Node, _ scope: Scope) throws(SQLError) -> Bool? {
    do throws(SQLError) {
      switch node {
      case .not(let operand): return try test(operand, scope).map(!)
      case .isUnknown(let operand): return try test(operand, scope) == nil
      case .exists(let operand): return try exists(operand, scope)
      case .likeRegex(let operand, let text, let flags):
        let pattern = try pattern(text, flags)
        return try holds(forAnyOf: try items(operand, scope)) { item throws(SQLError) in
          guard let text = item.string else { return nil }
          return try pattern.matches(text.scalars)
        }
      case .binary(let operation, let left, let right) where operation == .and || operation == .or:
        let (decisive, first) = (operation == .or, try test(left, scope))
        if first == decisive { return first }
        let second = try test(right, scope)
        return second == !decisive ? first : second
      case .binary(let operation, let left, .literal(let literal)):
        let b = Item.json(literal.root)
        return try holds(forAnyOf: try items(left, scope)) { a throws(SQLError) in try compare(a, operation, b) }
      case .binary(let operation, let left, let right):
        let (lefts, rights) = (try items(left, scope), try items(right, scope, unwraps: operation != .startsWith))
        return try holds(forAnyOf: lefts) { a throws(SQLError) in
          try holds(forAnyOf: rights) { b throws(SQLError) in try compare(a, operation, b) }
        }
      default: return nil
      }
    } catch {
      guard error.isOfDocument else { throw error }
      return nil
    }
  }

  /// In strict mode an unknown counts for more than a true.
  private func holds(forAnyOf items: [Item], _ test: (Item) throws(SQLError) -> Bool?) throws(SQLError) -> Bool? {
    try context.checkCancellation()
    let decisive: Bool? = isStrict ? nil : true
    var result: Bool? = false
    for item in items {
      let truth = try test(item)
      if truth == decisive { return truth }
      if truth != false { result = truth }
    }
    return result
  }

  private func compare(_ a: Item, _ operation: JSONPath.Operation, _ b: Item) throws(SQLError) -> Bool? {
    if operation == .startsWith { return a.string.flatMap { text in b.string.map { text.utf8.starts(with: $0.utf8) } } }
    guard let order = try a.order(b, usesZone: usesZone, context) else {
      return a.isNull || b.isNull ? operation == .notEqual : nil
    }
    return switch operation {
    case .equal: order == 0
    case .notEqual: order != 0
    case .less: order < 0
    case .lessOrEqual: order <= 0
    case .greater: order > 0
    default: order >= 0
    }
  }

  private func pattern(_ text: String, _ flags: String) throws(SQLError) -> Pattern {
    let letters = context.letters
    if let known = parsed.patterns.first(where: { $0.text == text && $0.flags == flags && $0.letters == letters }) {
      return known.pattern
    }
    var options = Pattern.Options(ignoresCase: flags.contains("i"), syntax: flags.contains("q") ? .literal : .advanced)
    options.letters = letters
    if options.syntax == .advanced {
      (options.newlineStopsAny, options.newlineIsAnchor) = (!flags.contains("s"), flags.contains("m"))
    }
    let pattern = try Pattern(text, options: options)
    if parsed.patterns.count < Self.patternsMax { parsed.patterns.append((text, flags, letters, pattern)) }
    return pattern
  }
}

extension SQLError {
  /// A bad regular expression is an error of the path.
  var isOfDocument: Bool { state.code.hasPrefix("22") && state != "2201B" }
}
