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

  let path: JSONPath
  let isSilent: Bool
  let context: EvaluationContext
  private let root: JSONValue
  /// Nil for an operator, where all variables are null.
  private let variables: JSONValue?
  private let usesZone: Bool
  private var patterns: [[UInt8]: Pattern] = [:]
  /// The objects that `.keyvalue()` has taken apart.
  var objectCount: Int64 = 0

  /// - Parameter arguments: the document and the path; of a function also the variables and whether it is silent.
  init(_ arguments: [Datum], usesZone: Bool, _ context: EvaluationContext) throws(SQLError) {
    let variables = arguments.count > 2 ? try JSONValue.parse(try arguments[2].jsonText()) : nil
    if let variables, Item.json(variables).members == nil {
      throw SQLError(
        .invalidParameterValue, "\"vars\" argument is not an object",
        detail: "Jsonpath parameters should be encoded as key-value pairs of \"vars\" object.")
    }
    root = try JSONValue.parse(try arguments.argument(0).jsonText())
    path = try JSONPath(held: try arguments.argument(1).byteArray())
    isSilent = arguments.count > 3 ? try arguments[3].boolean() : true
    (self.variables, self.usesZone, self.context) = (variables, usesZone, context)
  }

  private var top: Scope { Scope(current: .json(root), isLenient: !path.isStrict) }

  func values() throws(SQLError) -> [JSONValue] {
    var found: [Item] = []
    do throws(SQLError) { try evaluate(path.node, top, into: &found) } catch {
      guard isSilent, error.isOfDocument else { throw error }
    }
    return found.map(\.value)
  }

  func exists() throws(SQLError) -> Bool? {
    do throws(SQLError) { return try exists(path.node, top) } catch {
      guard isSilent, error.isOfDocument else { throw error }
    }
    return nil
  }

  private func exists(_ node: JSONPath.Node, _ scope: Scope) throws(SQLError) -> Bool {
    if !path.isStrict, case .sign(_, let operand) = node {
      return try items(operand, scope).contains { $0.number != nil }
    }
    var found: [Item] = []
    // In lax mode the first value decides.
    do throws(SQLError) { try evaluate(node, scope, into: &found) } catch {
      if path.isStrict || found.isEmpty || !error.isOfDocument { throw error }
    }
    return !found.isEmpty
  }

  // MARK: Expressions

  func evaluate(_ node: JSONPath.Node, _ scope: Scope, into found: inout [Item]) throws(SQLError) {
    switch node {
    case .root: found.append(.json(root))
    case .current: found.append(scope.current)
    case .last: found.append(Item(Numeric(Int64(scope.last))))
    case .literal(let value): found.append(.json(value))
    case .variable(let name):
      guard let value = variables == nil ? JSONValue.null : variables?[name] else {
        throw SQLError(.undefinedObject, "could not find jsonpath variable \"\(name)\"")
      }
      found.append(.json(value))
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
      found.append(.json(try test(node, scope).map { .bool($0) } ?? .null))
    }
  }

  /// - Parameter unwraps: whether lax mode puts the elements of an array in its place.
  func items(_ node: JSONPath.Node, _ scope: Scope, unwraps: Bool = true) throws(SQLError) -> [Item] {
    var found: [Item] = []
    try evaluate(node, scope, into: &found)
    return unwraps && !path.isStrict ? found.flatMap { $0.elements?.map(Item.json) ?? [$0] } : found
  }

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
    let decisive: Bool? = path.isStrict ? nil : true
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
      return a.typeName == "null" || b.typeName == "null" ? operation == .notEqual : nil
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
    let key = Array("\(flags)/\(text)".utf8)
    if let known = patterns[key] { return known }
    var options = Pattern.Options(ignoresCase: flags.contains("i"), syntax: flags.contains("q") ? .literal : .advanced)
    options.letters = context.letters
    if options.syntax == .advanced {
      (options.newlineStopsAny, options.newlineIsAnchor) = (!flags.contains("s"), flags.contains("m"))
    }
    let pattern = try Pattern(text, options: options)
    patterns[key] = pattern
    return pattern
  }
}

extension SQLError {
  /// A bad regular expression is an error of the path.
  fileprivate var isOfDocument: Bool { state.code.hasPrefix("22") && state != "2201B" }
}
