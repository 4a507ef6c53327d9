/// A `jsonpath` (PostgreSQL manual, 9.16.2). A datum holds its binary format: the byte 1, then its canonical text.
package struct JSONPath: Sendable {
  package indirect enum Node: Sendable {
    case root
    case current
    case last
    case literal(JSONB)
    case variable(String)
    case path(Node, [Step])
    case sign(isNegative: Bool, Node)
    case binary(Operation, Node, Node)
    case not(Node)
    case isUnknown(Node)
    case exists(Node)
    case likeRegex(Node, pattern: String, flags: String)

    /// Whether it is true, false or unknown, and no sequence of values.
    package var isPredicate: Bool {
      switch self {
      case .not, .isUnknown, .exists, .likeRegex: true
      case .binary(let operation, _, _): operation.precedence <= Operation.equal.precedence
      case .root, .current, .last, .literal, .variable, .path, .sign: false
      }
    }
  }

  package enum Step: Sendable {
    case member(String)
    case allMembers
    case allElements
    case elements([(from: Node, to: Node?)])
    /// `.**{1 to 2}`; `Int.max` stands for `last`.
    case descendants(from: Int, to: Int)
    case filter(Node)
    case method(Method)
    case datetime(template: String?)
    /// With the precision, and the scale of a decimal.
    case conversion(Conversion, [Numeric])
  }

  /// The methods that PostgreSQL 17 adds.
  package enum Conversion: String, Sendable {
    case bigint, boolean, date, decimal, integer, number, string, time, timestamp
    case timeTZ = "time_tz", timestampTZ = "timestamp_tz"

    var argumentCountMax: Int {
      switch self {
      case .decimal: 2
      case .time, .timeTZ, .timestamp, .timestampTZ: 1
      case .bigint, .boolean, .date, .integer, .number, .string: 0
      }
    }
  }

  package enum Method: String, Sendable { case type, size, abs, floor, ceiling, double, keyvalue }

  /// An operator comes before those that begin its text.
  package enum Operation: String, Sendable, CaseIterable {
    case or = "||", and = "&&"
    case equal = "==", notEqual = "!=", lessOrEqual = "<=", greaterOrEqual = ">=", less = "<", greater = ">"
    case startsWith = "starts with"
    case add = "+", subtract = "-", multiply = "*", divide = "/", remainder = "%"

    var precedence: Int {
      switch self {
      case .or: 0
      case .and: 1
      case .equal, .notEqual, .lessOrEqual, .greaterOrEqual, .less, .greater, .startsWith: 2
      case .add, .subtract: 3
      case .multiply, .divide, .remainder: 4
      }
    }
  }

  package var isStrict: Bool
  package var node: Node

  /// - Throws: 42601 for bad syntax, 54001 where it nests too deep.
  init(parsing bytes: ArraySlice<UInt8>, in dialect: Dialect) throws(SQLError) {
    var parser = JSONPathParser(bytes, in: dialect)
    (isStrict, node) = try parser.parse()
  }

  package init(held bytes: [UInt8], in dialect: Dialect = .postgres18) throws(SQLError) {
    guard bytes.first == 1 else { throw .badBinarySearchValue }
    try self.init(parsing: bytes.dropFirst(), in: dialect)
  }

  /// Reads what a client has sent.
  init(binary bytes: [UInt8], in dialect: Dialect) throws(SQLError) {
    _ = try TextFormat.utf8Text(bytes[...])
    try self.init(held: bytes, in: dialect)
  }

  var held: [UInt8] { [1] + Array(((isStrict ? "strict " : "") + node.text(within: .max)).utf8) }
}

// MARK: - Text

extension JSONPath.Node {
  /// - Parameter outer: the precedence of the operator that it is an operand of.
  fileprivate func text(within outer: Int = -1) -> String {
    func bracketed(_ precedence: Int, _ text: String) -> String { precedence <= outer ? "(\(text))" : text }
    switch self {
    case .root: return "$"
    case .current: return "@"
    case .last: return "last"
    case .literal(let value): return value.description
    case .variable(let name): return "$\(JSONValue.string(name))"
    case .path(let start, let steps):
      let isBare =
        switch start {
        case .literal(let value): value.root.kind != .number
        case .sign, .binary: false
        default: !start.isPredicate
        }
      return (isBare ? start.text() : "(\(start.text()))") + steps.map(\.text).joined()
    case .sign(let isNegative, let operand): return bracketed(5, (isNegative ? "-" : "+") + operand.text(within: 5))
    case .binary(let operation, let left, let right):
      let own = operation.precedence
      return bracketed(own, "\(left.text(within: own)) \(operation.rawValue) \(right.text(within: own))")
    case .not(let operand): return "!(\(operand.text()))"
    case .isUnknown(let operand): return "(\(operand.text())) is unknown"
    case .exists(let operand): return "exists (\(operand.text()))"
    case .likeRegex(let operand, let pattern, let flags):
      let options = flags.isEmpty ? "" : " flag \"\(flags)\""
      return bracketed(6, "\(operand.text(within: 6)) like_regex \(JSONValue.string(pattern))\(options)")
    }
  }
}

extension JSONPath.Step {
  fileprivate var text: String {
    switch self {
    case .member(let name): return ".\(JSONValue.string(name))"
    case .allMembers: return ".*"
    case .allElements: return "[*]"
    case .elements(let ranges):
      let parts: [String] = ranges.map { range in range.from.text() + (range.to.map { " to \($0.text())" } ?? "") }
      return "[\(parts.joined(separator: ","))]"
    case .descendants(let from, let to):
      if from == 0, to == .max { return ".**" }
      let levels: [String] = (from == to ? [from] : [from, to]).map { $0 == .max ? "last" : String($0) }
      return ".**{\(levels.joined(separator: " to "))}"
    case .filter(let condition): return "?(\(condition.text()))"
    case .conversion(let method, let arguments):
      return ".\(method.rawValue)(\(arguments.map(\.description).joined(separator: ",")))"
    case .method(let method): return ".\(method.rawValue)()"
    case .datetime(let template): return ".datetime(\(template.map { JSONValue.string($0).description } ?? ""))"
    }
  }
}
