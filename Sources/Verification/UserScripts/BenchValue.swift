/// The value of a pgbench variable.
enum BenchValue: Equatable, Sendable {
  case null
  case bool(Bool)
  case integer(Int64)
  case real(Double)
  /// From `\gset` or `--define`. An expression reads it as one of the others.
  case text(String)

  /// Why an expression has no value.
  struct Failure: Error {
    let message: String
    init(_ message: String) { self.message = message }
  }

  /// As it stands in a statement.
  var sql: String {
    switch self {
    case .null: "NULL"
    case .bool(let value): "\(value)"
    case .integer(let value): "\(value)"
    case .real(let value): "\(value)"
    case .text(let value): value
    }
  }

  /// Nil for a text that is no number, truth value or NULL.
  var typed: BenchValue? {
    guard case .text(let text) = self else { return self }
    let word = text.lowercased()
    if word == "null" { return .null }
    if ["t", "true", "y", "yes", "on"].contains(word) { return .bool(true) }
    if ["f", "false", "n", "no", "off"].contains(word) { return .bool(false) }
    return Int64(text).map(BenchValue.integer) ?? Double(text).map(BenchValue.real)
  }

  /// NULL and zero are false.
  var isTrue: Bool { ![.null, .bool(false), .integer(0), .real(0)].contains(self) }

  func asInteger() throws(Failure) -> Int64 {
    if case .integer(let value) = self { return value }
    guard let value = Int64(exactly: try asReal().rounded(.toNearestOrEven)) else {
      throw Failure("\(sql) is out of range for an integer")
    }
    return value
  }

  func asReal() throws(Failure) -> Double {
    switch self {
    case .integer(let value): return Double(value)
    case .real(let value): return value
    case .null, .bool, .text: throw Failure("\(sql) is not a number")
    }
  }
}
