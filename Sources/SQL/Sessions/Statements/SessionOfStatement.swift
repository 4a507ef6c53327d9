import Executor
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// What one attempt of a statement asks of its session: it runs the functions and triggers, and begins the transaction.
final class SessionOfStatement: @unchecked Sendable {
  // `@unchecked`: only the triggers change, and the parts of a statement that writes run one at a time.

  /// What the statement reads. A transaction that it begins takes its snapshot for these keys.
  enum Scope: Sendable {
    case nothing
    case keys(PlannedStatement, EvaluationContext)
    case everything
  }

  /// The session keeps its open cursors, and these keep their executors, until it ends. A weak reference would slow down each use
  /// of the session.
  private let session: SQLSession
  private let caller: CallingStatement
  private let scope: Scope
  /// How many routines run around the statement.
  private let depth: Int
  private let versions: LockedVersions
  private let sink: any ResultSink
  private lazy var triggers = TriggerCalls(from: caller, in: session, sink: sink)
  let codeRoles: CodeRoles?

  init(
    _ caller: CallingStatement, reading scope: Scope, in session: SQLSession, depth: Int, _ versions: LockedVersions,
    _ codeRoles: CodeRoles?, sink: any ResultSink
  ) {
    self.caller = caller
    self.scope = scope
    self.depth = depth
    self.session = session
    self.versions = versions
    self.codeRoles = codeRoles
    self.sink = sink
  }
}

extension SessionOfStatement: SessionCalls {
  func value(of source: SlotSource, _ context: EvaluationContext) async throws(SQLError) -> Datum {
    try await value(of: source, context, in: session)
  }

  private func value(of source: SlotSource, _ context: EvaluationContext, in session: isolated SQLSession)
    async throws(SQLError) -> Datum
  {
    try await SlotValues(context, of: caller, on: session.queryLoop, sink: sink).value(of: source, in: session)
  }

  func nextValues(of name: Expression, count: Int, besides others: [TableID], _ context: EvaluationContext)
    async throws(SQLError) -> [Int64]?
  {
    try await SlotValues(context, of: caller, on: session.queryLoop, sink: sink)
      .nextValues(of: name, count: count, besides: others, in: session)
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

extension SessionOfStatement: WritingSession {
  func transaction() async throws(SQLError) -> any Transaction {
    try await session.beginWrites { [scope, catalog = caller.catalog] in
      if case .nothing = scope { return [] }
      guard case .keys(let planned, let evaluation) = scope, let catalog else { return [.everything] }
      return planned.keys(in: catalog, evaluation)
    }
  }

  func requireSettings(_ first: Settings, forChecksOf table: TableDescriptor) async throws(SQLError) {
    try await requireSettings(first, forChecksOf: table, in: session)
  }

  private func requireSettings(_ first: Settings, forChecksOf table: TableDescriptor, in session: isolated SQLSession)
    throws(SQLError)
  {
    // A routine that has the rows so far stored runs under settings of its own, which end with it.
    guard session.routines.frames.count == depth else { return }
    try SettingsOfWrite(of: table, under: first).requireUnchanged(in: session)
  }

  func holds(_ event: TriggerEvent, beforeStatements: RowStoring?) async throws(SQLError) -> Bool {
    if event.trigger.condition == nil { return true }
    return try await triggers.holds(event, beforeStatements)
  }

  func fire(_ event: TriggerEvent, beforeStatements: RowStoring?) async throws(SQLError) -> Row? {
    try await triggers.fire(event, beforeStatements)
  }
}
