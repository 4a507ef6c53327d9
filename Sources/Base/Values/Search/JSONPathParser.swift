/// Reads the text of a `jsonpath` by precedence climbing.
struct JSONPathParser {
  typealias Node = JSONPath.Node

  /// The bound of all recursion over a path, also in its evaluation.
  private static let depthMax = 300

  private var tokens: JSONPathScanner
  /// Open brackets and operands at this point.
  private var nesting = 0
  /// The levels of the node that was read last.
  private var height = 0
  private var (isInFilter, isInSubscript) = (false, false)

  private let dialect: Dialect

  init(_ bytes: ArraySlice<UInt8>, in dialect: Dialect) {
    tokens = JSONPathScanner(bytes)
    self.dialect = dialect
  }

  mutating func parse() throws(SQLError) -> (isStrict: Bool, Node) {
    if tokens.isAtEnd { throw .invalidSyntax("jsonpath", "") }
    let isStrict = !tokens.take(keyword: "lax") && tokens.take(keyword: "strict")
    let node = try expression()
    guard tokens.isAtEnd else { throw tokens.unexpected }
    return (isStrict, node)
  }

  private mutating func grow(above other: Int = 0) throws(SQLError) {
    height = max(height, other) + 1
    guard height <= Self.depthMax, nesting <= 2 * Self.depthMax + 2 else {
      throw SQLError(.statementTooComplex, "jsonpath nests too deep")
    }
  }

  private func require(_ node: Node, isPredicate: Bool) throws(SQLError) -> Node {
    guard node.isPredicate == isPredicate else { throw tokens.unexpected }
    return node
  }

  private mutating func expression(from least: Int = 0) throws(SQLError) -> Node {
    nesting += 1
    defer { nesting -= 1 }
    height = 0
    try grow()
    var left = try operand()
    while true {
      let leftHeight = height
      if least <= JSONPath.Operation.equal.precedence, let test = try textTest(of: left) {
        left = test
      } else if let operation = tokens.takeOperation(from: least) {
        let isLogical = operation == .and || operation == .or
        left = try require(left, isPredicate: isLogical)
        let right = try expression(from: operation.precedence + 1)
        left = .binary(operation, left, try require(right, isPredicate: isLogical))
      } else {
        return left
      }
      try grow(above: leftHeight)
    }
  }

  /// `starts with` or `like_regex`, if one comes next.
  private mutating func textTest(of left: Node) throws(SQLError) -> Node? {
    if tokens.take(keyword: "starts") {
      guard tokens.take(keyword: "with") else { throw tokens.unexpected }
      let start: Node =
        if let name = try tokens.takeVariable() { .variable(name) } else { .literal(JSONB(string: try string())) }
      return .binary(.startsWith, try require(left, isPredicate: false), start)
    }
    guard tokens.take(keyword: "like_regex") else { return nil }
    let pattern = try string()
    let flags = tokens.take(keyword: "flag") ? try string() : ""
    if let letter = flags.first(where: { !"ismxq".contains($0) }) {
      throw SQLError(
        .syntaxError, "invalid input syntax for type jsonpath",
        detail: "Unrecognized flag character \"\(letter)\" in LIKE_REGEX predicate.")
    }
    if flags.contains("x"), !flags.contains("q") {
      throw SQLError(.featureNotSupported, "XQuery \"x\" flag (expanded regular expressions) is not implemented")
    }
    return .likeRegex(try require(left, isPredicate: false), pattern: pattern, flags: "ismxq".filter(flags.contains))
  }

  private mutating func string() throws(SQLError) -> String {
    guard let text = try tokens.takeString() else { throw tokens.unexpected }
    return text
  }

  private mutating func bracketed() throws(SQLError) -> Node {
    try tokens.expect("(")
    let node = try expression()
    try tokens.expect(")")
    return node
  }

  private mutating func operand() throws(SQLError) -> Node {
    if tokens.take("!") {
      guard tokens.take(keyword: "exists") else { return .not(try require(try bracketed(), isPredicate: true)) }
      return .not(.exists(try require(try bracketed(), isPredicate: false)))
    }
    if tokens.take(keyword: "exists") { return .exists(try require(try bracketed(), isPredicate: false)) }
    if case let isNegative = tokens.take("-"), isNegative || tokens.take("+") {
      let operand = try require(try expression(from: .max), isPredicate: false)
      try grow()
      guard case .literal(let value) = operand, let number = value.root.number else {
        return .sign(isNegative: isNegative, operand)
      }
      return isNegative ? .literal(JSONB(-number)) : operand
    }
    var (start, steps): (Node, [JSONPath.Step]) = (try primary(), [])
    if start.isPredicate, tokens.take(keyword: "is") {
      guard tokens.take(keyword: "unknown") else { throw tokens.unexpected }
      try grow()
      return .isUnknown(start)
    }
    if case .path(let first, let known) = start { (start, steps) = (first, known) }
    var before = height
    while let step = try step() {
      steps.append(step)
      try grow(above: before)
      before = height
    }
    return steps.isEmpty ? start : .path(start, steps)
  }

  private mutating func primary() throws(SQLError) -> Node {
    if tokens.next == "(" { return try bracketed() }
    if let name = try tokens.takeVariable() { return .variable(name) }
    if tokens.take("$") { return .root }
    if tokens.take("@") {
      guard isInFilter else { throw SQLError(.syntaxError, "@ is not allowed in root expressions") }
      return .current
    }
    if tokens.take(keyword: "last") {
      guard isInSubscript else { throw SQLError(.syntaxError, "LAST is allowed only in array subscripts") }
      return .last
    }
    if let text = try tokens.takeString() { return .literal(JSONB(string: text)) }
    if let number = try tokens.takeNumber() { return .literal(JSONB(number)) }
    let unexpected = tokens.unexpected
    switch try tokens.takeName() {
    case "null": return .literal(.null)
    case "true": return .literal(JSONB(true))
    case "false": return .literal(JSONB(false))
    default: throw unexpected
    }
  }

  private mutating func step() throws(SQLError) -> JSONPath.Step? {
    let outer = (isInFilter, isInSubscript)
    defer { (isInFilter, isInSubscript) = outer }
    if tokens.take("?") {
      isInFilter = true
      return .filter(try require(try bracketed(), isPredicate: true))
    }
    if tokens.take("[") {
      isInSubscript = true
      let step = tokens.take("*") ? .allElements : try subscripts()
      try tokens.expect("]")
      return step
    }
    guard tokens.take(".") else { return nil }
    if tokens.take("**") {
      guard tokens.take("{") else { return .descendants(from: 0, to: .max) }
      let from = try level()
      let to = tokens.take(keyword: "to") ? try level() : from
      try tokens.expect("}")
      return .descendants(from: from, to: to)
    }
    if tokens.take("*") { return .allMembers }
    if let name = try tokens.takeString() { return .member(name) }
    guard let name = try tokens.takeName() else { throw tokens.unexpected }
    guard tokens.take("(") else { return .member(name) }
    if dialect >= .postgres18, let conversion = JSONPath.Conversion(rawValue: name.asciiLowercased) {
      return .conversion(conversion, try arguments(of: conversion))
    }
    let method = JSONPath.Method(rawValue: name.asciiLowercased)
    guard method != nil || name.asciiLowercased == "datetime" else { throw tokens.unexpected }
    let step: JSONPath.Step = if let method { .method(method) } else { .datetime(template: try tokens.takeString()) }
    try tokens.expect(")")
    return step
  }

  /// Integers, up to the closing bracket. Only those of `decimal` may have signs.
  private mutating func arguments(of conversion: JSONPath.Conversion) throws(SQLError) -> [Numeric] {
    if tokens.take(")") { return [] }
    var all: [Numeric] = []
    repeat {
      let isNegative = conversion == .decimal && !tokens.take("+") && tokens.take("-")
      guard all.count < conversion.argumentCountMax, let number = try tokens.takeNumber(), number.displayScale == 0
      else { throw tokens.unexpected }
      all.append(isNegative ? -number : number)
    } while tokens.take(",")
    try tokens.expect(")")
    return all
  }

  private mutating func subscripts() throws(SQLError) -> JSONPath.Step {
    var (ranges, highest): ([(from: Node, to: Node?)], Int) = ([], 0)
    repeat {
      let from = try require(try expression(), isPredicate: false)
      highest = max(highest, height)
      ranges.append((from, tokens.take(keyword: "to") ? try require(try expression(), isPredicate: false) : nil))
      highest = max(highest, height)
    } while tokens.take(",")
    height = highest
    return .elements(ranges)
  }

  private mutating func level() throws(SQLError) -> Int {
    if tokens.take(keyword: "last") { return .max }
    guard let number = try tokens.takeNumber(), let level = Int32(number.description) else { throw tokens.unexpected }
    return Int(level)
  }
}
