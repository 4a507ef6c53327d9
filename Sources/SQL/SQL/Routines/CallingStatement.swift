import Executor
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// What a function that is not volatile takes from the statement that calls it.
struct CallingStatement {
  /// The function sees none of the writes behind this mark.
  var beginning: SavepointMark?
  /// Whether the transaction's snapshot is this statement's. If not, the function gets one of its own.
  var hasSnapshot = false
  /// The catalog when the statement began.
  var catalog: CatalogSnapshot?
}

extension CallingStatement {
  /// The statement that an executor runs.
  init(of executor: Executor, in catalog: CatalogSnapshot) {
    self.init(beginning: executor.beginning, hasSnapshot: executor.transaction != nil, catalog: catalog)
  }
}

/// Runs the functions that a statement's executor calls.
final class CallsOfStatement: SessionCalls {
  /// The session keeps its open cursors, and these keep their executors, until it ends. A weak reference would slow down each use
  /// of the session.
  private let session: SQLSession
  private let caller: CallingStatement
  private let versions: LockedVersions
  private let sink: any ResultSink
  let codeRoles: CodeRoles?

  init(
    _ caller: CallingStatement, in session: SQLSession, _ versions: LockedVersions, _ codeRoles: CodeRoles?,
    sink: any ResultSink
  ) {
    (self.caller, self.versions, self.sink) = (caller, versions, sink)
    self.session = session
    self.codeRoles = codeRoles
  }

  func value(of source: SlotSource, _ context: EvaluationContext) async throws(SQLError) -> Datum {
    try await value(of: source, context, in: session)
  }

  private func value(of source: SlotSource, _ context: EvaluationContext, in session: isolated SQLSession)
    async throws(SQLError) -> Datum
  {
    try await SlotValues(context, of: caller, on: session.queryLoop, sink: sink).value(of: source, in: session)
  }

  func rows(of call: RoutineCall, _ arguments: Row) async throws(SQLError) -> KeptRows {
    try await session.rows(of: call, arguments, from: caller, sink: sink)
  }

  func repeated(_ call: RoutineCall) -> (any RepeatedFunction)? {
    call.runsInMachine ? FunctionOfRows(call, from: caller, in: session, sink: sink) : nil
  }

  func version(of table: TableID, planned: UInt32, in transaction: TransactionID) -> UInt32 {
    versions.version(of: table, planned: planned, in: transaction)
  }
}
