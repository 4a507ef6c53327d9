import Runtime
import Schema
import SessionState
import Values

/// One client's session, as the wire protocol drives it. Calls never overlap, but for `cancel`, which may come at any
/// time from anywhere. Knows nothing of message formats; the wire knows nothing of SQL.
package protocol Session: AnyObject, Sendable {
  /// Settings that the client is told at start and on change, in PostgreSQL's order and spelling
  /// (`server_version`, `client_encoding`, …).
  func reportedSettings() async -> [(name: String, value: String)]

  /// Who the session serves; called once, before anything runs.
  func attach(_ client: SessionClient) async

  /// Waits until the node has time for the client's next statement. Call it where `admitAtOnce` says no.
  /// - Throws: 53000 where the database's queue is full; 57014 after a cancel or a timeout.
  func admit(_ subject: QueuedStatement) async throws(SQLError)

  /// Runs every statement of a simple query. Statements before the one that throws have taken effect as PostgreSQL's
  /// rules for multi-statement queries say (manual, 55.2.2.1); the results so far are in the sink.
  func simpleQuery(_ sql: String, sink: any ResultSink) async throws(SQLError)

  /// `Parse`: an OID of 0 means "infer". The name "" is the unnamed statement.
  func parse(name: String, sql: String, parameterTypes: [UInt32]) async throws(SQLError)
  /// `Bind`: nil is NULL. Format lists are as in the message: none, one for all, or one each.
  func bind(
    portal: String, statement: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat],
    resultFormats: [DataFormat]
  ) async throws(SQLError)
  func describe(statement: String) async throws(SQLError) -> StatementDescription
  /// Nil where the portal yields no rows.
  func describe(portal: String) async throws(SQLError) -> [ResultColumn]?
  /// `Execute`: at most `maxRows` rows (0: all). Does not call `sink.columns`: the client described or did not care.
  /// - Parameter syncFollows: whether the next message is known to be Sync, so that nothing else can belong to this
  ///   statement's implicit transaction. False where that is not known: it costs time only.
  func execute(
    portal: String, maxRows: Int, syncFollows: Bool, sink: any ResultSink
  ) async throws(SQLError) -> ExecuteOutcome
  func close(statement: String) async
  func close(portal: String) async
  /// `Sync`: ends the implicit transaction of what ran since the last one; after an error, forgets it.
  func sync() async throws(SQLError)
  /// The client is about to hear `ReadyForQuery`.
  func ready() async -> SessionReadiness
  /// Makes the running statement end with 57014 soon. Does nothing when none runs.
  nonisolated func cancel()
  /// The same where the connection ends. No handler of a function catches it.
  nonisolated func abandon()
  /// The client is gone: everything it holds is let go.
  func terminate(_ ending: SessionEnding) async

  // What needs no waiting, asked on the session's loop. Where the session declines, the caller takes the way that waits. Errors
  // come that way, too.

  nonisolated func admitAtOnce() -> Bool
  /// A simple query of one statement. After nil, nothing has happened.
  nonisolated func queryAtOnce(_ sql: String) -> ImmediateResult?
  nonisolated func roundAtOnce(_ round: Round) -> RoundOutcome
}

/// Bind of the unnamed portal, and Execute for all of its rows.
package struct Round: Sendable {
  package var statement: String
  package var parameters: [ArraySlice<UInt8>?]
  package var parameterFormats: [DataFormat]
  package var resultFormats: [DataFormat]
  /// As for `Session.execute`.
  package var syncFollows: Bool

  package init(
    statement: String, parameters: [ArraySlice<UInt8>?], parameterFormats: [DataFormat], resultFormats: [DataFormat],
    syncFollows: Bool
  ) {
    self.statement = statement
    self.parameters = parameters
    self.parameterFormats = parameterFormats
    self.resultFormats = resultFormats
    self.syncFollows = syncFollows
  }
}

/// How far a round has come without waiting.
package enum RoundOutcome: Sendable {
  /// Nothing has happened.
  case unbound
  /// The portal is there, and has yet to run. Its columns are nil where it yields no rows.
  case bound(columns: [ResultColumn]?)
  /// A Sync that follows has nothing left to do.
  case answered(ImmediateResult)
}

/// How a client's message names the statement that waits for admission.
package enum QueuedStatement: Sendable {
  case text(String)
  case prepared(name: String)
  case portal(name: String)
}

/// A session without a queue.
extension Session {
  package nonisolated func admitAtOnce() -> Bool { true }
  package func admit(_ subject: QueuedStatement) async throws(SQLError) {}
}

/// All that a statement yields.
package final class ImmediateResult: @unchecked Sendable {
  // `@unchecked`: the session sets `readiness` before it hands the result over.
  package let rows: [Row]
  /// Nil where the statement is none that yields rows.
  package let columns: [ResultColumn]?
  package let settings: FormatSettings
  /// The command tag, as `SELECT 1`.
  package let tag: String
  /// Set where the statement ends a simple query, or Sync follows it.
  package var readiness: SessionReadiness?

  package init(rows: [Row], columns: [ResultColumn]?, settings: FormatSettings, tag: String) {
    self.rows = rows
    self.columns = columns
    self.settings = settings
    self.tag = tag
  }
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

package enum ExecuteOutcome: Sendable {
  /// The command tag, as `INSERT 0 1`.
  case complete(tag: String)
  case suspended
  case empty
}

package struct StatementDescription: Sendable {
  package var parameterTypes: [SQLType]
  /// Nil where the statement yields no rows.
  package var columns: [ResultColumn]?
  package init(parameterTypes: [SQLType], columns: [ResultColumn]?) {
    self.parameterTypes = parameterTypes
    self.columns = columns
  }
}

/// Where a session puts what statements yield, in order. The wire protocol implements it; an `await` returns when the
/// client has room for more, so a slow reader slows the statement. Calls throw when the client is gone.
package protocol ResultSink: Sendable {
  /// The columns of the rows that follow (simple query only).
  func columns(_ columns: [ResultColumn]) async throws(SQLError)
  /// Rows, in the session's current output settings.
  func rows(_ rows: [Row], columns: [ResultColumn], settings: FormatSettings) async throws(SQLError)
  /// The end of one statement (simple query only).
  func complete(tag: String) async throws(SQLError)
  func emptyQuery() async throws(SQLError)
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

/// Makes sessions; the node gives one to the wire protocol's listener.
package protocol SessionFactory: Sendable {
  /// - Throws: 57P03 while the node cannot serve yet.
  func requireReady() async throws(SQLError)
  /// - Parameters:
  ///   - settings: startup parameters besides `user` and `database`, names in lower case.
  ///   - loop: where the session's state lives: the connection's own loop.
  /// - Throws: 3D000 for a database that does not exist, 53300, 57P03 while the node cannot serve yet.
  func makeSession(
    user: String, database: String, settings: [(name: String, value: String)], processID: Int32, loop: any Loop
  ) async throws(SQLError) -> any Session
}

extension SessionFactory {
  package func requireReady() async throws(SQLError) {}
}

extension Session {
  package func terminate() async { await terminate(.orderly) }
}
