import Values

/// A name that stands for a clause of a table's definition in the edited text. No ordinary name begins with this character.
enum ClauseMark: String {
  /// Called with the expression of a virtual column.
  case virtual = "\u{1f}virtual"
  /// Called in a check: with the column, or with NULL where the check stands with its column.
  case notNull = "\u{1f}not null"
  /// Called with the new expression of a generated column, as its default.
  case expression = "\u{1f}expression"
  /// A last column behind that of a key `WITHOUT OVERLAPS`, or a column before the `PERIOD` of a foreign key.
  case period = "\u{1f}period"
  /// The name that a statement leaves out.
  case unnamed = "\u{1f}unnamed"

  var sql: String { "\"\(rawValue)\"" }

  /// The argument, if an expression is a call of this mark.
  func argument(in expression: ExpressionSyntax?) -> ExpressionSyntax? {
    guard case .call(let call)? = expression, call.name == [rawValue], call.arguments.count == 1 else { return nil }
    return call.arguments[0]
  }
}

/// `ENFORCED` or `NOT ENFORCED` in `ALTER CONSTRAINT`.
struct AlteredEnforcement {
  var offset: Int
  var constraint: String
  var isEnforced: Bool
  /// Whether the clause also says when the constraint is checked.
  var namesDeferral: Bool
}

/// What PostgreSQL 16 to 18 add to `CREATE TABLE` and `ALTER TABLE`.
extension ClauseReader {
  mutating func readLaterClauses(ofTable statement: Range<Int>) throws(SQLError) {
    var list = statement
    if text.isWord(statement.lowerBound, "create") {
      let open = text.scan(statement) { text, index in text.isMark(index, "(") || text.isWord(index, "as") }
      guard text.isMark(open, "("), let close = text.closing(open), close < statement.upperBound else { return }
      list = open + 1..<close
    }
    var start = list.lowerBound
    while start < list.upperBound {
      let end = text.scan(start..<list.upperBound) { text, index in text.isMark(index, ",") }
      try readElement(start..<end)
      start = end + 1
    }
  }

  /// A column, a constraint or an action.
  private mutating func readElement(_ element: Range<Int>) throws(SQLError) {
    var index = element.lowerBound
    /// The first token of the check or foreign key that is being read.
    var condition: Int?
    while index < element.upperBound {
      if text.isWord(index, among: ["check", "foreign"])
        || text.isWord(index, "references") && condition.map({ isForeignKey(at: $0) }) != true
      {
        condition = text.isWord(index - 2, "constraint") ? index - 2 : index
      } else if text.isWord(index, among: ["unique", "primary"]) {
        condition = nil
      }
      if text.isMark(index, "("), let close = text.closing(index), close < element.upperBound {
        readBrackets(index...close, ofForeignKey: condition.map { isForeignKey(at: $0) } ?? false)
        index = close
      } else if text.has("not", "null", "no", "inherit", at: index) {
        text.replace(index..<index + 2, by: "CHECK (\(ClauseMark.notNull.sql)(NULL))")
      } else if text.has("not", "null", at: index) {
        readNotNull(at: index, of: element)
      } else if text.has("alter", "constraint", at: index), text.isWord(element.upperBound - 1, "inherit"),
        index + 3 < element.upperBound
      {
        throw .unsupported(
          "ALTER CONSTRAINT … INHERIT", hint: "Drop the constraint, and add it again.", at: text.offset(index))
      } else if text.isWord(index, "set") {
        readSetting(at: index + 1)
      } else if text.isWord(index, "enforced") {
        readEnforcement(at: index, of: condition, in: element)
      } else if text.isWord(index, "storage"), index > element.lowerBound, text.endsOperand(index - 1),
        !text.isWord(index - 1, among: ["add", "set", "exists", "alter", "constraint"]), !text.isMark(index - 1, "."),
        text.isWord(index + 1, among: ["plain", "external", "extended", "main", "default"])
      {
        // The store keeps all values in one way.
        text.blank(index..<index + 2)
      }
      index += 1
    }
  }

  private func isForeignKey(at start: Int) -> Bool {
    text.isWord(text.isWord(start, "constraint") ? start + 2 : start, "foreign")
  }

  private mutating func readBrackets(_ brackets: ClosedRange<Int>, ofForeignKey: Bool) {
    let open = brackets.lowerBound
    let close = brackets.upperBound
    if text.has("generated", "always", "as", at: open - 3), !text.isWord(close + 1, "stored") {
      if text.isWord(close + 1, "virtual") { text.blank(close + 1) }
      text.insert("(" + ClauseMark.virtual.sql, before: open)
      text.insert(") STORED", before: close + 1)
    } else if text.has("without", "overlaps", at: close - 2) {
      text.replace(close - 2..<close, by: ", " + ClauseMark.period.sql)
    } else if ofForeignKey, text.isMark(close - 3, ","), text.isWord(close - 2, "period"), text.name(close - 1) != nil {
      text.replace(close - 2, by: ClauseMark.period.sql + ",")
    }
  }

  /// `[CONSTRAINT name] NOT NULL column`, as a constraint of the table.
  private mutating func readNotNull(at index: Int, of element: Range<Int>) {
    let start = text.isWord(index - 2, "constraint") ? index - 2 : index
    guard start == element.lowerBound || text.isWord(start - 1, "add") && !text.isWord(start - 2, "column"),
      index + 2 < element.upperBound, text.name(index + 2) != nil
    else { return }
    text.replace(index..<index + 2, by: "CHECK (\(ClauseMark.notNull.sql)(")
    text.insert("))", before: index + 3)
  }

  /// Behind `SET`.
  private mutating func readSetting(at index: Int) {
    if text.has("expression", "as", at: index), text.isMark(index + 2, "(") {
      text.replace(index..<index + 2, by: "DEFAULT " + ClauseMark.expression.sql)
    } else if text.has("storage", "default", at: index) {
      text.replace(index + 1, by: "MAIN")
    } else if text.has("statistics", "default", at: index) {
      text.replace(index + 1, by: "-1")
    } else if text.has("access", "method", "default", at: index) {
      text.replace(index + 2, by: "heap")
    }
  }

  /// - Parameter condition: the first token of the check or foreign key before it.
  private mutating func readEnforcement(at index: Int, of condition: Int?, in element: Range<Int>) {
    let isEnforced = !text.isWord(index - 1, "not")
    let start = isEnforced ? index : index - 1
    guard text.endsOperand(start - 1), !text.isWord(start - 1, among: ["references", "constraint"]) else { return }
    if let condition {
      if !isEnforced { clauses.unenforced.insert(text.offset(condition)) }
    } else if let alter = element.first(where: { text.has("alter", "constraint", at: $0) }), alter < start,
      let name = text.name(alter + 2)
    {
      let namesDeferral = (alter + 3..<element.upperBound).contains {
        text.isWord($0, among: ["deferrable", "initially"])
      }
      clauses.enforcements.append(
        AlteredEnforcement(
          offset: text.offset(index), constraint: name, isEnforced: isEnforced, namesDeferral: namesDeferral))
    } else {
      return
    }
    text.blank(start..<index + 1)
  }
}
