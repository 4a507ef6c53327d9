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
  /// What the client has sent for `COPY FROM`; nil unless it was asked to, or if that is too much to keep.
  fileprivate(set) var input: [UInt8]?
  fileprivate(set) var isInputTooLarge = false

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
  private var scratch = ByteWriter(writesBinaryJSON: true)
  private var repeatsInput = false

  private static let scratchBytesMax = 64 << 10
  /// The node's memory counts an input only after its statement has ended.
  private static let inputBytesMax = 1 << 20

  /// What has been sent since the last call.
  func take() -> ShownResult { exchange(&shown, with: ShownResult()) }

  /// The next statement reads this first, and then what the client has still to send.
  func `repeat`(input: [UInt8]?) { shown.input = input }

  /// Other sessions see an advisory lock, so a replay has to take the same ones at the same places.
  func note(lock keys: [Datum], result: Datum) {
    for value in keys + [result] { scratch.write(value) }
    digestScratch()
  }

  private func digestScratch() {
    scratch.bytes.withUnsafeBytes { shown.digest.add($0) }
    scratch.bytes.removeAll(keepingCapacity: scratch.count <= Self.scratchBytesMax)
  }

  /// The usual values need no encoding. The columns say which type a number has.
  private func digest(_ row: Row) {
    for place in row.indices {
      switch row[place] {
      case .null: shown.digest.add(0, kind: 0)
      case .bool(let flag): shown.digest.add(flag ? 1 : 0, kind: 1)
      case .int2(let number): shown.digest.add(Int64(number), kind: 1)
      case .int4(let number), .date(let number): shown.digest.add(Int64(number), kind: 1)
      case .int8(let number), .timestamp(let number), .timestampTZ(let number): shown.digest.add(number, kind: 1)
      case .text(var text): text.withUTF8 { shown.digest.add(UnsafeRawBufferPointer($0)) }
      case let other:
        scratch.write(other)
        digestScratch()
      }
    }
    // A row may have no columns.
    shown.digest.add(0, kind: 2)
  }

  func columns(_ columns: [ResultColumn]) {
    shown.columns = columns
    shown.hasBegun = true
    client?.columns(columns)
  }

  func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) throws(SQLError) -> Int {
    shown.hasBegun = true
    let count = try client?.rows(rows, columns: columns, settings: settings) ?? rows.count
    for place in rows.startIndex..<rows.startIndex + count { digest(rows[place]) }
    return count
  }

  func complete(tag: String) { client?.complete(tag: tag) }
  func emptyQuery() { client?.emptyQuery() }
  var isFull: Bool { client?.isFull ?? false }
  func drain() async throws(SQLError) { try await client?.drain() }

  func notice(_ notice: SQLError, severity: NoticeSeverity) async throws(SQLError) {
    shown.hasBegun = true
    scratch.write(notice)
    digestScratch()
    try await client?.notice(notice, severity: severity)
  }

  func parameterStatus(name: String, value: String) async throws(SQLError) {
    try await client?.parameterStatus(name: name, value: value)
  }

  func copyInBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {
    repeatsInput = shown.input != nil
    if repeatsInput { return }
    shown.input = []
    try await client?.copyInBegin(format: format, columnCount: columnCount)
  }

  func copyData() async throws(SQLError) -> [UInt8]? {
    if exchange(&repeatsInput, with: false) { return shown.input }
    let next: [UInt8]?
    do {
      next = try await client?.copyData()
    } catch {
      // The client has given the `COPY` up. A second run would take the end of its input for a regular one.
      shown.hasBegun = true
      throw error
    }
    guard let piece = next else { return nil }
    if (shown.input?.count ?? 0) + piece.count > Self.inputBytesMax {
      shown.input = nil
      shown.isInputTooLarge = true
    }
    shown.input?.append(contentsOf: piece)
    return piece
  }

  func copyOutBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {
    shown.hasBegun = true
    try await client?.copyOutBegin(format: format, columnCount: columnCount)
  }

  /// Row by row, since a second run may have other batches.
  func copyOut(_ bytes: [UInt8], rowEnds: [Int]) async throws(SQLError) {
    var start = 0
    for end in rowEnds {
      bytes[start..<end].withUnsafeBytes { shown.digest.add($0) }
      start = end
    }
    try await client?.copyOut(bytes, rowEnds: rowEnds)
  }

  func copyOutEnd() async throws(SQLError) { try await client?.copyOutEnd() }
}
