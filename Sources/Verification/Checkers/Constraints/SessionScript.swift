/// Statements for one session, and what must be true of their answers. A client sends them in order, and stops at the first error.
package struct SessionScript: Sendable {
  /// Nil stands for NULL, and for any value that is no integer.
  package typealias Rows = [[Int?]]

  package private(set) var statements: [String] = []
  /// Whether a constraint may refuse one of the statements.
  var mayViolate = false
  private var expectations: [(places: Range<Int>, problem: @Sendable (Rows) -> String?)] = []

  mutating func add(_ sql: String...) { statements += sql }

  /// - Parameter problem: gets the rows of all these statements together.
  mutating func add(_ sql: [String], judgedBy problem: @escaping @Sendable (Rows) -> String?) {
    expectations.append((statements.count..<statements.count + sql.count, problem))
    statements += sql
  }

  mutating func add(_ sql: String, expecting expected: Rows) {
    add([sql]) { $0 == expected ? nil : "the answer is \(Self.text($0)), and not \(Self.text(expected))" }
  }

  /// - Parameter answers: of the statements that have succeeded.
  func problem(in answers: [Rows]) -> String? {
    for (places, problem) in expectations where places.upperBound <= answers.count {
      if let found = problem(Array(answers[places].joined())) {
        return "\(found), after: \(statements[..<places.upperBound].joined(separator: "; "))"
      }
    }
    return nil
  }

  static func text(_ rows: Rows) -> String {
    if rows.isEmpty { return "no row" }
    return rows.map { "(\($0.map { $0.map(String.init) ?? "NULL" }.joined(separator: ", ")))" }.joined(
      separator: " and ")
  }
}
