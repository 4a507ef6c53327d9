import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// One client's session, as the wire protocol drives it. It knows no message format, and the wire knows no SQL.
///
/// A request begins only when the last one has ended. `cancel` and `abandon` may come at any time, from any thread.
package protocol Session: AnyObject, Sendable {
  nonisolated var loop: any Loop { get }

  /// Settings that the client is told at start and on change, in PostgreSQL's order and spelling
  /// (`server_version`, `client_encoding`, …).
  func reportedSettings() async -> [(name: String, value: String)]

  /// Who the session serves; called once, before anything runs.
  func attach(_ client: SessionClient) async

  /// Call it on the session's loop.
  /// - Returns: nil where the request waits or fails. The requester's `resume` gets its end then, after this call.
  nonisolated func begin(_ request: SessionRequest, for requester: Requester) -> SessionReply?
  /// The client is about to hear `ReadyForQuery`. Call it on the session's loop.
  nonisolated func readiness() -> SessionReadiness
  /// Makes the running statement end with 57014 soon. Does nothing when none runs.
  nonisolated func cancel()
  /// The same where the connection ends. No handler of a function catches it.
  nonisolated func abandon()
  /// The client is gone: everything it holds is let go.
  func terminate(_ ending: SessionEnding) async
}

/// What a client hears with `ReadyForQuery`, and what it may do then.
package struct SessionReadiness: Sendable {
  package var status: TransactionStatus
  /// Reported settings that changed without the client having been told, as a rollback changes them.
  package var changedSettings: [(name: String, value: String)]
  package var idleLimit: IdleLimit?
  package var keepalive = Keepalive()
  package init(
    status: TransactionStatus, changedSettings: [(name: String, value: String)] = [], idleLimit: IdleLimit? = nil
  ) {
    self.status = status
    self.changedSettings = changedSettings
    self.idleLimit = idleLimit
  }
}

/// How TCP finds out that a client's machine is gone. 0 stands for the system's default.
package struct Keepalive: Hashable, Sendable {
  package var idleSeconds = 0
  package var intervalSeconds = 0
  package var count = 0
  package var userTimeoutMilliseconds = 0
  package init() {}
}

/// How long a client may say nothing, and what it hears as FATAL after that.
package struct IdleLimit: Hashable, Sendable {
  package var nanoseconds: UInt64
  package var error: SQLError
  package init(nanoseconds: UInt64, error: SQLError) {
    self.nanoseconds = nanoseconds
    self.error = error
  }
}

/// Where a session puts what statements yield, in order. The wire protocol implements it; an `await` returns when the
/// client has room for more, so a slow reader slows the statement. Calls throw when the client is gone.
///
/// The session makes the calls that do not wait on its loop.
package protocol ResultSink: AnyObject, Sendable {
  /// The columns of the rows that follow (simple query only).
  func columns(_ columns: [ResultColumn])
  /// Rows, in the session's current output settings.
  /// - Returns: how many of the first ones it has taken before it became full.
  func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) throws(SQLError) -> Int
  /// The end of one statement (simple query only).
  func complete(tag: String)
  func emptyQuery()
  /// Whether the session has to call `drain` before it goes on.
  var isFull: Bool { get }
  func drain() async throws(SQLError)
  func notice(_ notice: SQLError, severity: NoticeSeverity) async throws(SQLError)
  /// A reported setting changed.
  func parameterStatus(name: String, value: String) async throws(SQLError)

  /// `COPY … FROM STDIN` begins; then `copyData` yields the client's bytes in pieces of any size, nil at the end.
  /// - Throws: 57014 with the client's reason when it sent CopyFail.
  func copyInBegin(format: DataFormat, columnCount: Int) async throws(SQLError)
  func copyData() async throws(SQLError) -> [UInt8]?
  /// `COPY … TO STDOUT`: each call one row's bytes or many.
  func copyOutBegin(format: DataFormat, columnCount: Int) async throws(SQLError)
  func copyOut(_ bytes: [UInt8], rowEnds: [Int]) async throws(SQLError)
  func copyOutEnd() async throws(SQLError)
}

extension ResultSink {
  package var isFull: Bool { false }
  package func drain() async throws(SQLError) {}

  /// Sends all of these rows, however slowly the client reads. Call it on the session's loop.
  package func send(_ rows: [Row], columns: [ResultColumn], settings: FormatSettings) async throws(SQLError) {
    var rest = rows[...]
    while !rest.isEmpty {
      rest = rest.dropFirst(try self.rows(rest, columns: columns, settings: settings))
      try await drain()
    }
  }
}

/// Makes sessions; the node gives one to the wire protocol's listener.
package protocol SessionFactory: Sendable {
  /// - Throws: 57P03 while the node cannot serve yet.
  func requireReady() async throws(SQLError)
  /// - Parameters:
  ///   - settings: startup parameters besides `user` and `database`, names in lower case.
  ///   - loop: where the session's state lives: the connection's own loop.
  /// - Throws: 28000 for a name that is no role, 3D000 for a database that does not exist, 53300, 57P03 while the node cannot serve yet.
  func makeSession(
    for principal: Principal, database: String, settings: [(name: String, value: String)], processID: Int32,
    loop: any Loop
  ) async throws(SQLError) -> any Session
}

extension SessionFactory {
  package func requireReady() async throws(SQLError) {}
}
