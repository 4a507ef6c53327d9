import Coding
import Keys
import Values

/// Answers a dump's reads of members from rows that an export has read already, and leaves the others to a transaction.
final class ReadAhead: KeyRowSource {
  private let fetched: FetchedRows
  private var rows: ArraySlice<Row> = []
  private var isComplete = false

  init(before fetched: FetchedRows) { self.fetched = fetched }

  /// - Parameter rows: in key order. They have all members that the dump of a key will read, up to their last row.
  /// - Parameter isComplete: whether the key has no members behind that row.
  func offer(_ rows: ArraySlice<Row>, isComplete: Bool) {
    self.rows = rows
    self.isComplete = isComplete
  }

  /// Leaves all reads to the transaction.
  func clear() { offer([], isComplete: false) }

  func page(_ query: PageQuery) throws -> Page {
    guard !query.isBackward, query.parts == nil else { return try fetched.page(query) }
    let start = try place(of: query.range.lower, in: query.table, from: rows.startIndex)
    let end = try place(of: query.range.upper, in: query.table, from: start)
    let isLast = isComplete || end < rows.endIndex
    guard isLast || start < end else { return try fetched.page(query) }
    return Page(rows: Array(rows[start..<end].prefix(query.limit)), isLast: isLast && end - start <= query.limit)
  }

  func members(at documentKeys: [Bytes], in table: KeyTable) throws -> [Row?] {
    var found: [Row?] = []
    for key in documentKeys {
      let place = try place(of: key, in: table, from: rows.startIndex)
      guard isComplete || place < rows.endIndex else { break }
      found.append(try place < rows.endIndex && table.documentKey(for: rows[place]) == key ? rows[place] : nil)
    }
    return try found + fetched.members(at: Array(documentKeys[found.count...]), in: table)
  }

  /// Of the first row that is not before a document key.
  private func place(of key: Bytes, in table: KeyTable, from start: Int) throws -> Int {
    try rows[start...].partitionPoint { KeyRange.isLess(try table.documentKey(for: $0), key) }
  }

  // MARK: As the transaction

  var locks: Bool { fetched.locks }

  func table(of database: Int) throws -> KeyTable { try fetched.table(of: database) }

  func head(of key: Bytes, at documentKey: Bytes, in table: KeyTable) throws -> Row? {
    try fetched.head(of: key, at: documentKey, in: table)
  }

  func prefetch(heads keys: [Bytes], in table: KeyTable) throws { try fetched.prefetch(heads: keys, in: table) }

  func met(expired head: Row, in table: KeyTable) { fetched.met(expired: head, in: table) }

  func hold(bytes: Int) throws { try fetched.hold(bytes: bytes) }

  func stepEnded(changedBytes: Int) throws { try fetched.stepEnded(changedBytes: changedBytes) }
}
