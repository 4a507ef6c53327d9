import Values

/// What PostgreSQL 17 adds to a `MERGE`.
struct MergeClauses {
  /// The places of the clauses that say `NOT MATCHED BY SOURCE`. The library reads them as `MATCHED`.
  var unmatchedBySource: Set<Int> = []
  /// The library reads its list as that of a subquery, in the condition of one more clause.
  var hasReturning = false
}

extension ClauseReader {
  /// `WITH (OLD AS o, NEW AS n)` behind `RETURNING`.
  mutating func readVersionNames(at with: Int) throws(SQLError) {
    var names = RowVersionNames()
    var index = with + 1
    repeat {
      let isOld = text.isWord(index + 1, "old")
      guard isOld || text.isWord(index + 1, "new") else { throw text.syntaxError(at: index + 1) }
      guard text.isWord(index + 2, "as") else { throw text.syntaxError(at: index + 2) }
      guard let name = text.name(index + 3) else { throw text.syntaxError(at: index + 3) }
      let earlier = isOld ? exchange(&names.old, with: name) : exchange(&names.new, with: name)
      guard earlier == nil else {
        throw SQLError(
          .syntaxError, "\(isOld ? "OLD" : "NEW") cannot be specified multiple times", at: text.offset(index + 1))
      }
      index += 4
    } while text.isMark(index, ",")
    guard text.isMark(index, ")") else { throw text.syntaxError(at: index) }
    text.blank(with..<index + 1)
    clauses.versionNames[text.offset(index + 1)] = names
  }

  /// - Parameter tokens: from `MERGE` to the end of the outermost statement.
  mutating func readMerge(_ tokens: Range<Int>) throws(SQLError) {
    var merge = MergeClauses()
    var index = tokens.lowerBound
    var clauseCount = 0
    var openCases = 0
    while true {
      index = text.scan(index + 1..<tokens.upperBound) { text, index in
        text.isWord(index, among: ["when", "case", "end", "returning"]) && !text.isMark(index - 1, ".")
      }
      if text.isWord(index, "case") {
        openCases += 1
      } else if text.isWord(index, "end"), openCases > 0 {
        openCases -= 1
      } else if !text.isWord(index, "when") {
        break
      } else if openCases == 0 {
        if readsUnmatchedBySource(at: index) { merge.unmatchedBySource.insert(clauseCount) }
        clauseCount += 1
      }
    }
    if text.isWord(index, "returning"), clauseCount > 0 {
      let end = text.scan(index + 1..<tokens.upperBound) { _, _ in false }
      guard end > index + 1, !text.isWord(index + 1, "all") else { throw text.syntaxError(at: index + 1) }
      merge.hasReturning = true
      text.replace(index, by: "WHEN MATCHED AND EXISTS (SELECT")
      text.insert(") THEN DO NOTHING", before: end)
    }
    var target = tokens.lowerBound + 2
    if text.isWord(target, "only") { target += text.isMark(target + 1, "(") ? 2 : 1 }
    clauses.merges[text.offset(target)] = merge
  }

  private mutating func readsUnmatchedBySource(at when: Int) -> Bool {
    guard text.has("not", "matched", "by", at: when + 1) else { return false }
    let isBySource = text.isWord(when + 4, "source")
    if isBySource { text.blank(when + 1) }
    if isBySource || text.isWord(when + 4, "target") { text.blank(when + 3..<when + 5) }
    return isBySource
  }
}
