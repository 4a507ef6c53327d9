import Syntax
import Values

/// Makes an `EXPLAIN` of a statement whose constants have become parameters, and so have lost their types.
struct ExplainText {
  let sql: String
  /// By the number of a parameter.
  private var assumed: [Int: SQLType] = [:]

  /// Each costs an attempt to plan.
  private static let assumptionsMax = 40
  private static let commands: Set = ["select", "with", "values", "table", "insert", "update", "delete", "merge"]
  private static let typesOfLiterals: Set = [
    "date", "time", "timestamp", "timestamptz", "interval", "numeric", "text", "uuid", "json", "jsonb",
  ]

  /// Nil for a kind of statement that has no plan.
  init?(ofNormalized text: String) {
    let command = text.drop { $0 == "(" || $0.isWhitespace }.prefix(while: \.isLetter).lowercased()
    guard Self.commands.contains(command) else { return nil }
    sql = "EXPLAIN (GENERIC_PLAN) " + Self.withCasts(text)
  }

  /// As OIDs; 0 where the statement decides.
  var parameterTypes: [UInt32] { (0..<(assumed.keys.max() ?? 0)).map { assumed[$0 + 1]?.oid ?? 0 } }

  var assumptions: [String] {
    assumed.sorted { $0.key < $1.key }.map { "$\($0.key) is \($0.value == .text ? "text" : "integer")" }
  }

  /// Gives a type to the parameter that has kept the statement from being planned.
  /// - Returns: whether another attempt makes sense.
  mutating func assumeType(after error: SQLError) -> Bool {
    var (number, type) = (Int?.none, SQLType.text)
    if error.state == .indeterminateDatatype {
      number = error.message.firstMatch(of: /\$([0-9]+)/).flatMap { Int($0.1) }
    } else if error.state == .ambiguousFunction, let position = error.position {
      // A string would have been as ambiguous when the statement ran.
      (number, type) = (parameters(from: position).first { assumed[$0] == nil }, .int4)
    }
    guard let number, assumed[number] == nil, assumed.count < Self.assumptionsMax else { return false }
    assumed[number] = type
    return true
  }

  /// - Parameter position: in characters from 1.
  private func parameters(from position: Int) -> [Int] {
    var lexer = Lexer(Array(String(sql.unicodeScalars.dropFirst(max(0, position - 1))).utf8))
    var numbers: [Int] = []
    while let token = lexer.next() {
      guard token.kind == .parameter, let number = UInt16(lexer.text(token.start + 1..<token.end)) else { continue }
      numbers.append(Int(number))
    }
    return numbers
  }

  /// The statistics have `interval '1 day'` as `interval $1`, which is no SQL. This makes it `$1::interval`.
  private static func withCasts(_ text: String) -> String {
    var lexer = Lexer(Array(text.utf8))
    var (result, copied, previous) = ("", 0, Token?.none)
    while let token = lexer.next() {
      defer { previous = token }
      guard token.kind == .parameter, let word = previous, word.kind == .word,
        case let type = lexer.text(word.start..<word.end), typesOfLiterals.contains(type.lowercased())
      else { continue }
      result += lexer.text(copied..<word.start) + lexer.text(token.start..<token.end) + "::" + type
      copied = token.end
    }
    return result + lexer.text(copied..<lexer.bytes.count)
  }
}

extension Lexer {
  fileprivate func text(_ range: Range<Int>) -> String { String(decoding: bytes[range], as: UTF8.self) }
}
