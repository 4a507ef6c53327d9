import Binder
import Executor
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Statements that change rows.
extension SQLSession {
  /// Prepares the executor of an INSERT, UPDATE, DELETE or MERGE for one attempt.
  /// - Parameter planned: knows the keys that it reads.
  func prepareWrites(of executor: inout Executor, within planned: PlannedStatement?, sink: any ResultSink) {
    transaction?.watchLocks(of: &executor)
    prepareWrites(of: &executor, reading: planned.map { .keys($0, executor.evaluation) } ?? .everything, sink: sink)
  }

  /// The executor of a new statement that changes rows.
  func writing(_ given: consuming Executor, sink: any ResultSink) -> Executor {
    if !portals.isEmpty { transaction?.watchLocks(of: &given) }
    prepareWrites(of: &given, reading: .nothing, sink: sink)
    return given
  }

  private func prepareWrites(of executor: inout Executor, reading scope: SessionOfStatement.Scope, sink: any ResultSink)
  {
    let session = calls(of: CallingStatement(of: executor, in: catalog), reading: scope, sink: sink)
    executor.calls = session
    let statement = WritingStatement(
      session, deferred: deferredEvents(sink: sink),
      firesTriggers: !place.isPart,
      moves: portals.contains { $0.current != nil } ? portals.all.compactMap(\.portal.current?.moves) : [],
      for: executor)
    statement.skipsStatementTriggers =
      facts.isSubscriber && routines.frames.isEmpty && runningPortal?.statement.isOfParse == true
    executor.writing = statement
  }

  func beginWrites(reading scope: @escaping @Sendable () -> [KeyRange]) async throws(SQLError)
    -> any Transaction
  {
    if let data = transaction?.data { return data }
    let data = try beginData()
    if data.options.isolation > .readCommitted {
      let triesRegion = runsAlone && !place.isPart && routines.regionalAttempt == nil
      try await data.takeSnapshot(for: triesRegion ? .transactionNear(scope) : .transaction)
    }
    data.beginStatement(reading: scope)
    return data
  }

  /// For the statement that is about to write.
  var loadPermission: LoadPermission {
    let isAlone = transaction?.phase == .implicit && transaction?.statementCount == 0 && mayCommitByItself
    // A subscriber's copy only notes its progress before it commits. The changes of its stream are prepared statements.
    let isTableCopy = facts.isSubscriber && routines.frames.isEmpty && runningPortal?.statement.isOfParse != true
    return LoadPermission(standsAlone: isAlone || isTableCopy, loop: loop, activity: activity)
  }

  // MARK: Deferred constraints

  func deferredEvents(sink: any ResultSink) -> DeferredEvents {
    let events = transaction?.deferred?.events ?? DeferredEvents(memory: limits.execution.memory)
    transaction?.deferred = (events, sink)
    return events
  }

  /// As in PostgreSQL, `statement_timeout` stops them only at the `COMMIT` of a procedure. It starts anew for the commit itself.
  func runDeferredAtCommit() async throws(SQLError) {
    guard routines.frames.isEmpty else { return try await runDeferred(.all) }
    let timer = statementTimer.take()
    timer?.work.cancel()
    defer { if let timer { startStatementTimer(for: timer.number) } }
    try await runDeferred(.all, isTimed: false)
  }

  func runDeferred(_ which: Executor.DueEvents, isTimed: Bool = true) async throws(SQLError) {
    guard let (events, sink) = transaction?.deferred, !events.isEmpty, let data = transaction?.data else { return }
    var own = executor(parameters: [], isTimed: isTimed)
    own.transaction = data
    let executor = writing(own, sink: sink)
    let resume = data.suspendStatement(holdingHistory: false)
    defer { resume() }
    data.beginStatement(reading: nil)
    try await queryLoop.compute { () throws(SQLError) in try await executor.runDeferred(which) }
  }
}

extension StatementPlan.Body {
  /// Of a statement that changes rows, as errors name it.
  var command: String {
    switch self {
    case .insert: "INSERT"
    case .change(let plan): plan.command == .merge ? "MERGE" : plan.command == .update ? "UPDATE" : "DELETE"
    case .select, .explain, .routine, .utility: "WITH"
    }
  }
}
