import Executor
import Operations
import Plan
import Routing
import Schema
import SessionRegistry
import SessionState
import Syntax
import Values

/// Runs one statement up to its first rows: it takes the snapshot, follows the route, restarts the statement, and commits it if it is alone.
///
/// A statement that fails with 40001 is undone and runs again, as long as the client cannot tell: none of its rows were sent, and no
/// statement before it relied on the same snapshot (but see `isFinal`), or it has only met a newer version of its table. So does one that was part of a deadlock where no statement before
/// it can hold locks: its own are free then.
///
/// Each step calls the next one, or returns the `Wait` that does so. A statement whose rows this loop leads often needs no wait.
final class StatementRun {
  /// What a restart has to undo.
  private struct Attempt {
    let data: (any Transaction)?
    let mark: SavepointMark?
    let catalogVersion: UInt64
    let effects: StatementEffects
  }

  private var execution: Execution
  private let sink: any ResultSink
  /// The plan for all executions with these values. The execution may follow its `near` one.
  private var general: PlannedStatement?
  /// Whether a function has taken the snapshot of the next attempt.
  private var hasSnapshot = false
  private var attempt: Attempt?
  private var history = RouteHistory()
  private var restarts = 0
  private var outcome: StatementResult?

  private static let restartsMax = 5
  private static let firstPauseNanoseconds: UInt64 = 1_000_000

  init(_ execution: Execution, sink: any ResultSink) {
    self.execution = execution
    self.sink = sink
  }

  /// For a caller that runs in a task.
  static func start(_ execution: Execution, in session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError) -> StatementResult
  {
    let run = StatementRun(execution, sink: sink)
    guard let wait = run.begin(session) else { return run.takeResult() }
    return try await run.finish(after: wait, session)
  }

  /// - Returns: nil where `takeResult` has the result. Otherwise the caller passes the wait to `finish`, which also throws each error.
  func begin(_ session: isolated SQLSession) -> Wait? {
    if execution.bound.writes, session.dataPlane.excludesReaders, session.remoteSession == nil {
      return Wait { [self] () throws(SQLError) in
        session.passOnLockTimeout()
        try await TableLocks.awaitMigrations(before: execution.statement, in: session)
        return try fillSlots(session)
      }
    }
    do throws(SQLError) { return try fillSlots(session) } catch {
      return Wait { () throws(SQLError) in throw error }
    }
  }

  func finish(after first: Wait, _ session: isolated SQLSession) async throws(SQLError) -> StatementResult {
    var next: Wait? = first
    while let wait = next {
      do throws(SQLError) { next = try await wait.run() } catch {
        next = try await restart(after: error, session)
      }
    }
    return takeResult()
  }

  func takeResult() -> StatementResult {
    guard let outcome = outcome.take() else { preconditionFailure("a statement has ended without a result") }
    return outcome
  }

  private var planned: PlannedStatement {
    guard let general else { preconditionFailure("a statement runs without a plan") }
    return general
  }

  /// A wait that runs the whole statement.
  private func whole(_ run: @escaping () async throws(SQLError) -> StatementResult) -> Wait {
    Wait { () throws(SQLError) in
      self.outcome = try await run()
      return nil
    }
  }

  // MARK: Before the attempts

  private func fillSlots(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let execution = execution
    let plan = execution.bound
    if let remoteSession = session.remoteSession, case .utility(let syntax) = plan.body {
      guard case .notify = syntax else { throw remoteSession.decline() }
    }
    if RegionalAttempt.suits(execution, in: session) {
      return whole { () throws(SQLError) in try await RegionalAttempt.run(execution, in: session, sink: self.sink) }
    }
    session.passOnLockTimeout()
    if plan.slots.isEmpty || plan.explainsGenericPlan { return try optimize(session) }
    guard plan.hasSessionSlots || !plan.isPlainQuery else {
      // The operators give these slots their values.
      let parameters = execution.evaluation.parameters + Row(nulls: plan.slots.count)
      execution.leaderExecutor.evaluation = execution.evaluation.with(parameters: parameters)
      return try optimize(session)
    }
    return Wait { [self] () throws(SQLError) in
      let lends = !session.routines.keepsSnapshot && plan.beginsWithStableCalls
      let reads = session.routines.sharedReadCount
      if lends {
        try await session.portals.keepRows(from: plan, in: session.transaction?.data)
        session.transaction?.data?.beginStatement(reading: nil)
      }
      execution.executor = try await SlotValues.filled(execution, hasSnapshot: lends, in: session, sink: sink)
      hasSnapshot = lends && session.routines.sharedReadCount != reads
      return try optimize(session)
    }
  }

  private func optimize(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let execution = execution
    let bound = execution.bound
    switch bound.body {
    case .utility(.transaction(let command)):
      if session.routines.isRestricted { try RestrictedOperation.admit(.transaction(command)) }
      // Its effects must not go when a later statement begins anew.
      if session.transaction?.data != nil { session.transaction?.noteStatement() }
      let readTime = execution.statement.statement.readTime
      let (tag, wait) = try TransactionCommands.run(command, asOf: readTime, in: session, sink: sink)
      outcome = .command(tag: tag)
      return wait
    case .utility(let syntax):
      return whole { () throws(SQLError) in
        try await Self.runUtility(syntax, self.execution, in: session, sink: self.sink)
      }
    case .routine(let plan):
      session.transaction?.noteQuery()
      return whole { () throws(SQLError) in try await Self.runCall(plan, self.execution, in: session, sink: self.sink) }
    case .select, .insert, .change, .explain: session.transaction?.noteQuery()
    }
    if let quick = session.quickPlan(bound, of: execution.statement, execution.evaluation) {
      general = execution.follow(quick)
      if !session.portals.hasRows { return try beginAttempts(session) }
    }
    return Wait { [self] () throws(SQLError) in
      if general == nil { general = try await session.optimize(execution) }
      try await session.portals.keepRows(from: execution.bound, in: session.transaction?.data)
      return try beginAttempts(session)
    }
  }

  /// A statement without a plan runs once, in its session.
  private static func runUtility(
    _ syntax: StatementSyntax, _ execution: Execution, in session: isolated SQLSession, sink: any ResultSink
  )
    async throws(SQLError) -> StatementResult
  {
    if !syntax.isFreeOfSnapshots {
      session.transaction?.noteQuery()
      if syntax.writes {
        try await session.portals.keepRows(in: session.transaction?.data, writing: true, locking: syntax.changesSchema)
      }
      // What changes the schema wants the newest rows.
      if !syntax.changesSchema {
        try await session.dataTransaction(for: .none, writes: false)?.takeSnapshot(for: .transaction)
      }
    }
    let result = try await session.runUtility(syntax, execution, sink: sink)
    // What it did in the transaction must not go when a later statement begins anew.
    if session.transaction?.data != nil { session.transaction?.noteStatement() }
    return result
  }

  /// So does a statement that is one call. The statements of the function have their own attempts.
  private static func runCall(
    _ plan: RoutinePlan<SelectPlan>, _ execution: Execution, in session: isolated SQLSession, sink: any ResultSink
  )
    async throws(SQLError) -> StatementResult
  {
    let isAlone = session.isAlone
    let result = try await session.run(plan, execution, sink: sink)
    if isAlone, session.mayCommitByItself { try await session.commitStep() }
    return result
  }

  // MARK: Attempts

  private func beginAttempts(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    guard Routing.asksLeaderFirst(planned.shape, in: session.situation) else { return try takeSnapshot(session) }
    if session.transaction?.phase == .block, execution.plan.rowAccess != .none {
      session.transaction?.noteQueryOfNewestRows()
    }
    return try queryLeader(session)
  }

  private func takeSnapshot(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let access = planned.near == nil ? execution.plan.rowAccess : .several
    guard let data = try session.dataTransaction(for: access, writes: execution.plan.writes, query: query?.bound) else {
      return try beginAttempt(in: nil, at: nil, session)
    }
    if data.options.isolation == .readCommitted || data.hasSnapshot { return try beginStatement(in: data, session) }
    return Wait { [self] () throws(SQLError) in
      try await SnapshotChoice.tryRegion(for: execution, planned, in: data, of: session)
      // Also by a statement that finds no reason to look at a row.
      if execution.plan.exportsSnapshot {
        try await data.takeSnapshot(for: .statement)
      } else {
        try await data.takeSnapshot(for: .transaction)
      }
      return try beginStatement(in: data, session)
    }
  }

  private func beginStatement(in data: any Transaction, _ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let mark = data.mark()
    let likely = planned.near ?? planned
    if hasSnapshot || SnapshotChoice.beginScoped(execution, likely, in: data, of: session) {
      return try beginAttempt(in: data, at: mark, session)
    }
    return Wait { [self] () throws(SQLError) in
      try await SnapshotChoice.beginShared(execution, likely, in: data, of: session)
      return try beginAttempt(in: data, at: mark, session)
    }
  }

  private func beginAttempt(in data: (any Transaction)?, at mark: SavepointMark?, _ session: isolated SQLSession)
    throws(SQLError) -> Wait?
  {
    precondition(attempt == nil, "an attempt begins within another one")
    execution.beginAttempt(in: data)
    if execution.plan.writes { execution.leaderExecutor.beginning = mark }
    attempt = Attempt(
      data: data, mark: mark, catalogVersion: session.catalog.version,
      effects: StatementEffects(in: session, runsRoutines: execution.plan.runsRoutines))
    let notesPartitions = data?.options.isolation == .serializable && planned.readsPartitions(execution.leaderExecutor)
    guard let data, planned.near != nil || notesPartitions else {
      return try readOrWrite(session)
    }
    return Wait { [self] () throws(SQLError) in
      if let near = planned.near { try await choose(near, in: data, session) }
      try await execution.executor.notePartitions(readBy: execution.plan)
      return try readOrWrite(session)
    }
  }

  private func readOrWrite(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    guard execution.plan.changesRows else { return try read(session) }
    try session.requireWritable(execution.plan.body.command)
    return try write(session)
  }

  /// - Parameter result: has its first rows.
  private func end(with result: consuming StatementResult, _ session: isolated SQLSession) -> Wait? {
    let isComplete = result.isComplete
    outcome = consume result
    guard let attempt, let transaction = session.transaction,
      attempt.data != nil || execution.plan.changesRows && transaction.data != nil
    else { return nil }
    transaction.noteStatement()
    guard transaction.phase == .implicit, transaction.statementCount == 1, isComplete, session.mayCommitByItself
    else { return nil }
    // The only statement commits while it could still run again.
    return Wait { () throws(SQLError) in
      try await session.commitStep()
      return nil
    }
  }

  /// Takes the plan for rows of this node's region, if the snapshot has them there.
  private func choose(_ near: PlannedStatement, in data: any Transaction, _ session: isolated SQLSession)
    async throws(SQLError)
  {
    // The choice must not tell the client of a row that it may not read: `EXPLAIN` shows the plan, and `apus.home_region_only` refuses
    // the general one.
    let mayLookUp =
      if case .explain = execution.plan.body {
        near.nearPremises.lookups.allSatisfy { $0.mayBeShown(to: session.rights) }
      } else {
        !session.settings.isHomeRegionOnly || !near.nearPremises.lookups.contains(where: \.mayFindHiddenRows)
      }
    let scattered = session.transaction?.deferred?.events.scattered
    if mayLookUp, try await near.nearPremises.hold(for: execution.executor, scattered: scattered) {
      execution.follow(near)
    } else if !hasSnapshot {
      try await SnapshotChoice.begin(execution, planned, in: data, of: session)
    }
  }

  // MARK: Routes

  private func route(in situation: SessionSituation, home: HomePlace = .nowhere) -> Route {
    Routing.route(of: (execution.planned ?? planned).shape, home: home, in: situation, after: history)
  }

  private func write(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let home = HomeCall(execution, in: session)
    let place = home?.place(in: session) ?? .nowhere
    if place == .here { RoundTripMeter.current?.noteHome() }
    switch route(in: session.situation, home: place) {
    case .home:
      return Wait { [self] () throws(SQLError) in
        guard let report = try await home?.run(in: session, sink: sink) else {
          history.noteDeclined(.home)
          return try write(session)
        }
        return end(changing: report.affectedCount, inWith: report.countInWith, ListedRows(report.rows), session)
      }
    case .gateway, .leaderQuery, .leaderWrite:
      // A load gives its table a new version, which the other parts of a statement would not know, nor one that calls this one.
      if execution.plan.changes.isEmpty,
        session.routines.frames.allSatisfy({ $0.function.name.isEmpty || $0.function.traits.isProcedure })
      {
        execution.executor.loadPermission = session.loadPermission
      }
      session.prepareWrites(of: &execution.executor, within: execution.planned, sink: sink)
      return Wait { [self] () throws(SQLError) in
        if execution.executor.transaction == nil, planned.writesInSteps {
          // Otherwise the first operator that needs the transaction would begin it, and build the others anew.
          execution.executor.join(try await execution.executor.ownTransaction())
        }
        let thread = execution.planned?.isCheap == true ? nil : session.queryLoop
        let done = try await execution.executor.execute(execution.plan, on: thread)
        return end(changing: done.affectedCount, inWith: done.countInWith, done.reader, session)
      }
    }
  }

  /// Counts the rows that the statement has changed.
  private func end(
    changing count: Int, inWith: Int = 0, _ rows: @autoclosure () -> any Operator, _ session: isolated SQLSession
  ) -> Wait? {
    let plan = execution.plan
    session.transaction?.noteWrite(of: count, inWith: inWith, by: plan)
    let compiled = CompiledWrites.of(plan)
    guard let table = compiled.table, let tag = compiled.tag else { return end(selecting: rows(), session) }
    session.transaction?.rowsChanged.change(table, default: RowChanges()) { $0.add(count, by: tag) }
    guard let columns = plan.columns else { return end(with: .command(tag: tag.tag(count: count)), session) }
    return end(with: .rows(rows(), columns: columns, tag, count: count), session)
  }

  /// The attempt lasts until a query has its first rows. A `LockingCursor` has found them, and must not lock them yet.
  private func end(selecting rows: any Operator, _ session: isolated SQLSession) -> Wait? {
    let columns = execution.plan.columns
    // `UPDATE pg_settings` runs as a query.
    let (tag, count): (CommandTag, Int?) =
      if case .update = execution.statement.statement.syntax { (.update, 0) } else { (.select, nil) }
    if rows is ListedRows || rows is LockingCursor || rows is LazyCursor {
      return end(with: .rows(rows, columns: columns, tag, count: count), session)
    }
    return Wait { () throws(SQLError) in
      self.end(with: .rows(try await rows.started(), columns: columns, tag, count: count), session)
    }
  }

  /// A query, which may lock its rows, or `EXPLAIN`.
  private func read(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    if execution.plan.runsRoutines { session.attachValues(to: &execution.executor, sink: sink) }
    if case .explain(let plan) = execution.plan.body {
      return Wait { [self] () throws(SQLError) in
        let lines = try await ExplainRun(plan, execution, sink: sink).lines(in: session)
        return end(with: .rows(ListedRows(lines), columns: execution.plan.columns, .explain, count: nil), session)
      }
    }
    guard let strength = (execution.planned ?? planned).lockStrength else {
      return route(in: session.situation) == .leaderQuery ? try queryLeader(session) : queryHere(session)
    }
    try session.requireWritable("SELECT \(strength.clause)")
    return lockHere(session)
  }

  private var query: PhysicalQuery? { if case .select(let plan) = execution.plan.body { plan } else { nil } }

  private func queryHere(_ session: isolated SQLSession) -> Wait {
    if !execution.plan.slots.isEmpty, execution.executor.calls == nil {
      session.attachValues(to: &execution.executor, sink: sink)
    }
    return Wait { [self] () throws(SQLError) in
      guard let query else { throw SQLError(.internalError, "a statement that is no query") }
      return end(selecting: try await open(query, session), session)
    }
  }

  private func lockHere(_ session: isolated SQLSession) -> Wait {
    session.transaction?.noteWrite(of: 0)
    session.transaction?.watchLocks(of: &execution.executor)
    guard execution.statement.reader == .cursor, let query else { return queryHere(session) }
    return Wait { [self] () throws(SQLError) in
      guard let cursor = try await LockingCursor(query, execution.executor, on: session.queryLoop) else {
        return queryHere(session)
      }
      return end(selecting: cursor, session)
    }
  }

  // MARK: At a leader

  private func queryLeader(_ session: isolated SQLSession) throws(SQLError) -> Wait? {
    let execution = execution
    guard let query = execution.planned?.leaderQuery, let outcome = query.run(for: execution.leaderExecutor) else {
      return try take(.declined, of: nil, session)
    }
    guard case .waits(let answer) = outcome else { return try take(outcome, of: query, session) }
    return Wait { () throws(SQLError) in try self.take(try await answer(), of: query, session) }
  }

  private func take(_ outcome: LeaderOutcome, of query: LeaderQuery?, _ session: isolated SQLSession) throws(SQLError)
    -> Wait?
  {
    guard let query, let rows = query.rows(of: outcome) else {
      history.noteDeclined(.leaderQuery)
      return attempt == nil ? try takeSnapshot(session) : queryHere(session)
    }
    for scan in query.program.scans { session.count(scan) }
    return end(with: .rows(ListedRows(rows), columns: execution.plan.columns, .select, count: nil), session)
  }

  /// At the gateway a query begins on the session's loop, and goes on on a query thread if it turns out to be long.
  private func open(_ plan: PhysicalQuery, _ session: isolated SQLSession) async throws(SQLError) -> any Operator {
    if execution.statement.reader == .cursor, LazyCursor.suits(plan) {
      return try await LazyCursor(plan, execution.executor, on: session.queryLoop)
    }
    if execution.planned?.isLookup == true {
      let rows = try await execution.executor.open(plan)
      return execution.statement.reader == .client ? try await rows.completed() : rows
    }
    let mayStopEarly = execution.statement.reader != .client && plan.tree.onlyReads
    guard let planned = execution.planned, planned.beginsShort(execution.evaluation) else {
      return QueryDriver(plan, execution.executor, on: session.queryLoop, mayStopEarly: mayStopEarly).rows
    }
    let driver = QueryDriver(
      plan, execution.executor, on: session.queryLoop, beginningOn: session.loop, mayStopEarly: mayStopEarly)
    let rows = try await driver.rows.started()
    if driver.isOnThread { planned.wasLong() }
    return rows
  }

  // MARK: Restarts

  /// - Returns: the next attempt.
  private func restart(after given: SQLError, _ session: isolated SQLSession) async throws(SQLError) -> Wait {
    guard let failed = attempt.take() else { throw given }
    let error = await cause(of: given, session)
    guard await mayRestart(after: error, in: failed.data, plannedAt: failed.catalogVersion, session),
      await undo(failed.data, to: failed.mark, after: error, session)
    else { throw error }
    failed.effects.undo(in: session)
    try await prepareRestart(session)
    return Wait { () throws(SQLError) in try self.takeSnapshot(session) }
  }

  /// A transaction that has lost its locks in one tablet may meet, in another, the keys of a writer that these locks had kept out.
  private func cause(of error: SQLError, _ session: isolated SQLSession) async -> SQLError {
    guard error.state == .uniqueViolation || error.breaksForeignKey, !error.isRaised,
      let data = session.transaction?.data, session.routines.frames.isEmpty
    else { return error }
    do throws(SQLError) { try await data.confirm(.locks, deadline: nil) } catch let loss {
      return Task.isCancelled ? error : loss
    }
    return error
  }

  private func mayRestart(
    after error: SQLError, in data: (any Transaction)?, plannedAt catalogVersion: UInt64, _ session: isolated SQLSession
  ) async -> Bool {
    // An application's own 40001 is no conflict.
    if error.isRaised { return false }
    // The statements of a function have had their own attempts. Only the client's statement gets more.
    if !session.routines.frames.isEmpty, error.context != nil { return false }
    if error.isSnapshotMiss, session.routines.isInRegionalAttempt { return false }
    guard restarts < Self.restartsMax, !isFinal(error, in: data, of: session.transaction) else { return false }
    switch error.state {
    case .serializationFailure: return true
    case .deadlockDetected:
      return session.routines.frames.isEmpty && session.transaction?.phase == .implicit
        && session.transaction?.statementCount == 0
    case .undefinedTable where session.catalog.version != catalogVersion:
      // It may have waited for a transaction that gave the name of its table to another one.
      return (try? await SessionTexts.replanned(execution, of: session.runningPortal, in: session)) != nil
    default: return false
    }
  }

  /// Whether PostgreSQL's client gets this 40001, too. The snapshot of a block is that of its first statement, also if that loses.
  private func isFinal(_ error: SQLError, in data: (any Transaction)?, of transaction: SessionTransaction?) -> Bool {
    if error.cause == .movedToOtherPartition { return true }
    return transaction?.phase == .block && transaction?.isStale == false
      && data?.options.isolation ?? .readCommitted > .readCommitted && error.cause == .concurrentChange
  }

  /// - Returns: whether the transaction is as it was before the statement.
  private func undo(
    _ data: (any Transaction)?, to mark: SavepointMark?, after error: SQLError, _ session: isolated SQLSession
  ) async -> Bool {
    guard let data, let mark else {
      // A read or write of its own that fails with 40001 has done nothing. A write may have begun a transaction for its steps.
      if execution.plan.changesRows { await session.transaction?.takeData()?.rollback() }
      return true
    }
    // Its commit has failed, and has rolled it back.
    guard let transaction = session.transaction, transaction.data != nil else { return true }
    // A definition that runs this statement has done its earlier steps in the same transaction.
    let isOfDefinition =
      session.place.isPart || execution.statement.catalogBeforeTable != nil
      || execution.statement.stored != nil && session.routines.isRestricted
    let isFirst = transaction.statementCount == 0 && transaction.savepoints.isEmpty && !isOfDefinition
    // Above READ COMMITTED the statement keeps its snapshot, which helps only where it needs a new plan.
    let goesOn = data.options.isolation == .readCommitted || error.needsNewPlan && !isFirst
    if goesOn, !transaction.isStale, (try? await data.rollback(to: mark)) != nil {
      session.routines.lockedVersions.forgetThose(notIn: session.catalog)
      return true
    }
    // It can only be rolled back whole.
    guard isFirst else { return false }
    transaction.beginAnew()
    await data.rollback()
    return true
  }

  private func prepareRestart(_ session: isolated SQLSession) async throws(SQLError) {
    precondition(restarts < Self.restartsMax, "a statement restarts \(restarts + 1) times")
    restarts += 1
    hasSnapshot = false
    history = RouteHistory()
    outcome = nil
    session.registry.countRestart()
    // Twice as long each time, less up to half of it by chance, so that two losers do not meet again.
    let whole = Self.firstPauseNanoseconds << UInt64(restarts)
    guard await session.loop.sleep(nanoseconds: whole - session.random.next() % (whole / 2)) else {
      throw RunningStatement.Reason.userRequest.error
    }
    // What it lost against may have been a change of the table.
    let wasLifted = execution.statement.lifted != nil && session.runningPortal?.sentText != nil
    execution = try await SessionTexts.replanned(execution, of: session.runningPortal, in: session)
    switch execution.bound.body {
    case .select, .insert, .change, .explain: break
    // The role has lost a privilege.
    case .utility(.refused(let refusal)): throw refusal
    case .utility, .routine: throw SQLError(.serializationFailure, "the statement has another meaning by now")
    }
    if wasLifted, !execution.bound.slots.isEmpty {
      execution.executor = try await SlotValues.filled(execution, in: session, sink: sink)
    }
    general = try await session.optimize(execution)
  }
}

extension BoundStatement {
  /// Whether it is a query that neither locks nor changes rows.
  fileprivate var isPlainQuery: Bool { if case .select = body { !writes } else { false } }
}
