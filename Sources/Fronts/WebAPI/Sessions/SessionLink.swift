import SessionState
import Sessions
import Synchronization
import Values

/// Gets the rows and the replies of a pooled session.
final class SessionLink: ResultSink, @unchecked Sendable {
  // `@unchecked`: but for `end`, only the session's loop uses it.

  var take: PooledSession.RowTaker?
  private var waiter: UnsafeContinuation<Result<SessionReply, SQLError>, Never>?
  private var early: Result<SessionReply, SQLError>?
  private let ended = Atomic(false)

  var isEnded: Bool { ended.load(ordering: .relaxed) }

  func end() { ended.store(true, ordering: .relaxed) }

  /// That of a request that has waited or failed.
  func reply() async throws(SQLError) -> SessionReply {
    if let result = early.take() { return try result.get() }
    return try await withUnsafeContinuation { waiter = $0 }.get()
  }

  func resume(with result: Result<SessionReply, SQLError>) {
    if let waiter = waiter.take() { waiter.resume(returning: result) } else { early = result }
  }

  func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) throws(SQLError) -> Int {
    try take?(rows, columns, settings)
    return rows.count
  }

  func columns(_ columns: [ResultColumn]) {}
  func complete(tag: String) {}
  func emptyQuery() {}
  func notice(_ notice: SQLError, severity: NoticeSeverity) {}
  func parameterStatus(name: String, value: String) {}

  private static let noCopy = SQLError.unsupported("COPY over HTTP", hint: "Use a WebSocket, or the SQL port.")

  func copyInBegin(format: DataFormat, columnCount: Int) throws(SQLError) { throw Self.noCopy }
  func copyData() throws(SQLError) -> [UInt8]? { throw Self.noCopy }
  func copyOutBegin(format: DataFormat, columnCount: Int) throws(SQLError) { throw Self.noCopy }
  func copyOut(_ bytes: [UInt8], rowEnds: [Int]) throws(SQLError) { throw Self.noCopy }
  func copyOutEnd() {}
}

extension SQLError {
  static let answerTooLarge = SQLError(
    .programLimitExceeded, "the answer has more than \(Limits.answerBytes >> 20) MiB", hint: "Ask for fewer rows.")
}
