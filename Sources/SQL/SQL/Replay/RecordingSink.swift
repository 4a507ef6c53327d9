import Coding
import Keys
import SessionState
import Values

/// What a statement has sent to its client.
struct ShownResult {
  fileprivate(set) var columns: [ResultColumn]?
  /// Of its rows, its notices, the data of `COPY`, and its advisory locks.
  fileprivate(set) var digest = RunningDigest()
  /// Whether the client has got something that it cannot get twice.
  fileprivate(set) var hasBegun = false

  /// A table that was made or rewritten again has other numbers, on which no client relies within a transaction.
  func hasColumns(of other: ShownResult) -> Bool {
    (columns ?? []).elementsEqual(other.columns ?? []) { $0.name == $1.name && $0.type == $1.type }
  }
}

/// Passes a statement's results on to the client, and notes them. During a replay it has no client.
///
/// Cursors and deferred triggers keep their sink, so a session has only one of these.
final class RecordingSink: ResultSink, @unchecked Sendable {
  // `@unchecked`: one statement uses it at a time, and waits for each call.

  var client: (any ResultSink)?
  private var shown = ShownResult()
  private var digest = ResultDigest()

  /// What has been sent since the last call.
  func take() -> ShownResult {
    shown.digest = digest.take()
    return exchange(&shown, with: ShownResult())
  }

  /// Other sessions see an advisory lock, so a replay has to take the same ones at the same places.
  func note(lock keys: [Datum], result: Datum) {
    digest.addEncoded { for value in keys + [result] { $0.write(value) } }
  }

  func columns(_ columns: [ResultColumn]) {
    shown.columns = columns
    shown.hasBegun = true
    client?.columns(columns)
  }

  func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) throws(SQLError) -> Int {
    shown.hasBegun = true
    let count = try client?.rows(rows, columns: columns, settings: settings) ?? rows.count
    for place in rows.startIndex..<rows.startIndex + count { digest.add(rows[place]) }
    return count
  }

  func complete(tag: String) { client?.complete(tag: tag) }
  func emptyQuery() { client?.emptyQuery() }
  var isFull: Bool { client?.isFull ?? false }
  func drain() async throws(SQLError) { try await client?.drain() }

  func notice(_ notice: SQLError, severity: NoticeSeverity) async throws(SQLError) {
    shown.hasBegun = true
    digest.addEncoded { $0.write(notice) }
    try await client?.notice(notice, severity: severity)
  }

  func parameterStatus(name: String, value: String) async throws(SQLError) {
    try await client?.parameterStatus(name: name, value: value)
  }

  func copyInBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {
    shown.hasBegun = true
    try await client?.copyInBegin(format: format, columnCount: columnCount)
  }

  func copyData() async throws(SQLError) -> [UInt8]? { try await client?.copyData() }

  func copyOutBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {
    shown.hasBegun = true
    try await client?.copyOutBegin(format: format, columnCount: columnCount)
  }

  /// Row by row, since a second run may have other batches.
  func copyOut(_ bytes: [UInt8], rowEnds: [Int]) async throws(SQLError) {
    var start = 0
    for end in rowEnds {
      digest.addEncoded { $0.bytes += bytes[start..<end] }
      start = end
    }
    try await client?.copyOut(bytes, rowEnds: rowEnds)
  }

  func copyOutEnd() async throws(SQLError) { try await client?.copyOutEnd() }
}
