import Values

/// CockroachDB's `AS OF SYSTEM TIME time`. The time is a string, a number with or without a minus, or `INTERVAL` and a string.
extension ClauseReader {
  mutating func readSystemTime(at start: Int) throws(SQLError) {
    guard start + 4 < text.tokens.count else { return }
    var index = text.isWord(start + 4, "interval") ? start + 5 : start + 4
    let isNegative = text.kind(index) == .operation && text.string(index) == "-"
    if isNegative { index += 1 }
    guard text.kind(index) == .number || text.kind(index) == .string else { throw text.syntaxError(at: index) }
    var time = text.string(index)
    if text.kind(index) == .string {
      guard time.hasPrefix("'"), time.utf8.dropFirst().last == UInt8(ascii: "'") else {
        throw text.syntaxError(at: index)
      }
      time = SQLText.unquoted(time.utf8)
    }
    clauses.readTimes.append((text.offset(start), (isNegative ? "-" : "") + time))
    // SET TRANSACTION needs a mode, and this is the one that the clause means.
    text.replace(start..<index + 1, by: text.has("set", "transaction", at: start - 2) ? "READ ONLY" : "")
  }
}

extension Clauses {
  /// The time that the statement in this range of the text gives.
  func readTime(of statement: StatementSyntax, in range: Range<Int>) throws(SQLError) -> String? {
    let own = readTimes.filter { range.contains($0.offset) }
    guard let first = own.first else { return nil }
    guard own.count == 1, statement.mayHaveReadTime else {
      throw SQLError(.syntaxError, "syntax error at or near \"AS OF SYSTEM TIME\"", at: own[own.count - 1].offset)
    }
    return first.time
  }
}

extension StatementSyntax {
  fileprivate var mayHaveReadTime: Bool {
    switch self {
    case .select, .set, .transaction(.begin): true
    case .explain(let inner, _): inner.mayHaveReadTime
    case .copy(let copy): !copy.isFrom
    default: false
    }
  }
}
