import Values

/// The clauses of `ShardingSyntax`.
extension ClauseReader {
  mutating func readSharding(ofTable statement: Range<Int>) throws(SQLError) {
    var depth = 0
    var index = statement.lowerBound
    while index < statement.upperBound {
      if text.isMark(index, "(") { depth += 1 }
      if text.isMark(index, ")") { depth -= 1 }
      if text.isWord(index, "primary"), text.isWord(index + 1, "key"), text.isMark(index + 2, "(") {
        index = readKey(at: index, end: statement.upperBound)
        continue
      }
      if depth == 0, text.isWord(index, "split"), text.isWord(index + 1, "into") || text.isWord(index + 1, "at") {
        index = try readSplit(at: index, end: statement.upperBound)
        continue
      }
      index += 1
    }
  }

  /// Puts an action that the library knows in the place of `ALTER TABLE t SPLIT …`.
  mutating func readSplit(ofAlteration statement: Range<Int>) throws(SQLError) {
    guard
      let split = statement.first(where: {
        text.isWord($0, "split") && (text.isWord($0 + 1, "into") || text.isWord($0 + 1, "at"))
      })
    else { return }
    let end = try readSplit(at: split, end: statement.upperBound)
    text.replace(split..<end, by: "SET LOGGED")
  }

  /// Handles `PRIMARY KEY (…)` and returns the index behind it.
  private mutating func readKey(at primary: Int, end: Int) -> Int {
    var orders: [ShardingSyntax.KeyOrder] = []
    var group: Int?
    var index = primary + 3
    while index < end {
      if text.isMark(index, "("), group == nil {
        group = orders.count
        text.blank(index)
      } else if text.isMark(index, ")") {
        guard let first = group, first <= orders.count else {
          index += 1
          break
        }
        group = nil
        text.blank(index)
        if text.isWord(index + 1, "hash") {
          text.blank(index + 1)
          index += 1
        }
        for column in first..<orders.count { orders[column] = .hash }
      } else if text.isMark(index, ",") {
      } else if startsColumn(index) {
        orders.append(.unspecified)
      } else if let order = order(at: index), !orders.isEmpty {
        orders[orders.count - 1] = order
        text.blank(index)
      }
      index += 1
    }
    clauses.sharding.keys.append(ShardingSyntax.Key(offset: text.offset(primary), orders: orders))
    return index
  }

  /// Handles `CREATE INDEX … ON t (a HASH, …)` and `((a, b) HASH, …)`; ASC and DESC are PostgreSQL's own there.
  mutating func readSharding(ofIndex statement: Range<Int>) throws(SQLError) {
    guard let on = statement.first(where: { text.isWord($0, "on") }),
      let open = (on..<statement.upperBound).first(where: { text.isMark($0, "(") })
    else { return }
    var isHashed: [Bool] = []
    var depth = 1
    var startsKey = true
    var index = open + 1
    while index < statement.upperBound, depth > 0 {
      if startsKey {
        startsKey = false
        if text.isMark(index, "("), let close = text.closing(index), text.isWord(close + 1, "hash") {
          isHashed += Array(repeating: true, count: keyCount(between: index, close))
          for token in [index, close, close + 1] { text.blank(token) }
          index = close + 2
          continue
        }
        isHashed.append(false)
      } else if depth == 1, text.isWord(index, "hash"), text.isMark(index + 1, ",") || text.isMark(index + 1, ")") {
        isHashed[isHashed.count - 1] = true
        text.blank(index)
      }
      if text.isMark(index, "(") { depth += 1 }
      if text.isMark(index, ")") { depth -= 1 }
      if text.isMark(index, ","), depth == 1 { startsKey = true }
      index += 1
    }
    clauses.sharding.indexKeys.append(ShardingSyntax.IndexKeys(offset: text.offset(open), isHashed: isHashed))
    while index < statement.upperBound {
      if text.isMark(index, "(") { depth += 1 }
      if text.isMark(index, ")") { depth -= 1 }
      if depth == 0, text.isWord(index, "split"), text.isWord(index + 1, "into") || text.isWord(index + 1, "at") {
        index = try readSplit(at: index, end: statement.upperBound)
      } else {
        index += 1
      }
    }
  }

  private func keyCount(between open: Int, _ close: Int) -> Int {
    var depth = 0
    var count = 1
    for index in open..<close {
      if text.isMark(index, "(") { depth += 1 }
      if text.isMark(index, ")") { depth -= 1 }
      if text.isMark(index, ","), depth == 1 { count += 1 }
    }
    return count
  }

  /// A column's name stands behind a bracket or a comma.
  private func startsColumn(_ index: Int) -> Bool {
    guard text.tokens[index].kind == .word || text.tokens[index].kind == .quotedName else { return false }
    // The bracket or comma before it may be blank in the text by now, but not in the tokens.
    return text.isMark(index - 1, "(") || text.isMark(index - 1, ",")
  }

  private func order(at index: Int) -> ShardingSyntax.KeyOrder? {
    if text.isWord(index, "hash") { return .hash }
    if text.isWord(index, "asc") { return .ascending }
    if text.isWord(index, "desc") { return .descending }
    return nil
  }

  private mutating func readSplit(at split: Int, end: Int) throws(SQLError) -> Int {
    if text.isWord(split + 1, "into") {
      guard split + 3 < end, text.tokens[split + 2].kind == .number, text.isWord(split + 3, "tablets") else {
        throw text.syntaxError(at: split + 2)
      }
      guard let count = Int(text.string(split + 2)) else { throw text.syntaxError(at: split + 2) }
      clauses.sharding.splits.append(.tablets(count: count, offset: text.offset(split)))
      text.blank(split..<split + 4)
      return split + 4
    }
    guard text.isWord(split + 2, "values"), text.isMark(split + 3, "(") else { throw text.syntaxError(at: split + 2) }
    guard let close = text.closing(split + 3), close < end else { throw text.syntaxError(at: end) }
    clauses.sharding.splits.append(
      .values(text.tokens[split + 3].end..<text.offset(close), offset: text.offset(split)))
    text.blank(split..<close + 1)
    return close + 1
  }
}
