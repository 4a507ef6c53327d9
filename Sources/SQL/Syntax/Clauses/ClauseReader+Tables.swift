import Values

/// A name that stands for a clause of a table's definition in the edited text. No ordinary name begins with this character.
enum ClauseMark: String {
  /// Called with the expression of a virtual column.
  case virtual = "\u{1f}virtual"
  /// Called with the column, in a check.
  case notNull = "\u{1f}not null"
  /// Called with the new expression of a generated column, as its default.
  case expression = "\u{1f}expression"
  /// The last column of a key `WITHOUT OVERLAPS`.
  case period = "\u{1f}period"

  fileprivate var sql: String { "\"\(rawValue)\"" }

  /// The argument, if an expression is a call of this mark.
  func argument(in expression: ExpressionSyntax?) -> ExpressionSyntax? {
    guard case .call(let call)? = expression, call.name == [rawValue], call.arguments.count == 1 else { return nil }
    return call.arguments[0]
  }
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
    var isOfCondition = false
    while index < element.upperBound {
      isOfCondition = isOfCondition || text.isWord(index, among: ["check", "references"])
      if text.isMark(index, "("), let close = text.closing(index), close < element.upperBound {
        try readBrackets(index...close)
        index = close
      } else if text.has("not", "null", at: index) {
        if text.has("no", "inherit", at: index + 2) {
          throw .unsupported("NOT NULL NO INHERIT", at: text.offset(index))
        }
        readNotNull(at: index, of: element)
      } else if text.isWord(index, "set") {
        readSetting(at: index + 1)
      } else if text.isWord(index, "enforced") {
        try readEnforcement(at: index, followsCondition: isOfCondition)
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

  private mutating func readBrackets(_ brackets: ClosedRange<Int>) throws(SQLError) {
    let open = brackets.lowerBound
    let close = brackets.upperBound
    if text.has("generated", "always", "as", at: open - 3), !text.isWord(close + 1, "stored") {
      if text.isWord(close + 1, "virtual") { text.blank(close + 1) }
      text.insert("(" + ClauseMark.virtual.sql, before: open)
      text.insert(") STORED", before: close + 1)
    } else if text.has("without", "overlaps", at: close - 2) {
      text.replace(close - 2..<close, by: ", " + ClauseMark.period.sql)
    } else if text.has("foreign", "key", at: open - 2) || text.isWord(open - 2, "references"),
      text.isWord(close - 2, "period"), text.name(close - 1) != nil
    {
      throw .unsupported("a foreign key with PERIOD", at: text.offset(close - 2))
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

  private mutating func readEnforcement(at index: Int, followsCondition: Bool) throws(SQLError) {
    let isNegated = text.isWord(index - 1, "not")
    let before = index - (isNegated ? 2 : 1)
    let isOfAlteration = text.has("alter", "constraint", at: before - 2)
    guard followsCondition || isOfAlteration, text.endsOperand(before),
      !text.isWord(before, among: ["references", "constraint"])
    else { return }
    if isNegated {
      throw .unsupported("NOT ENFORCED", hint: "Drop the constraint, or keep it.", at: text.offset(index - 1))
    }
    if isOfAlteration { throw .unsupported("ALTER CONSTRAINT … ENFORCED", at: text.offset(index)) }
    text.blank(index)
  }
}
