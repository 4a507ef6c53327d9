import Executor
import Operations
import Plan
import Routing
import Schema
import SessionState
import Syntax
import Values

/// Runs one statement up to its first rows: it takes the snapshot, follows the route, restarts the statement, and commits it if it is alone.
///
/// A statement that fails with 40001 is undone and runs again, as long as the client cannot tell: none of its rows were sent, and no
/// statement before it relied on the same snapshot (but see `isFinal`). So does one that was part of a deadlock where no statement before
/// it can hold locks: its own are free then.
struct StatementRun {
  private var execution: Execution
  private var planned: PlannedStatement
  private let sink: any ResultSink
  /// Whether a function has taken the snapshot of the next attempt.
  private var hasSnapshot: Bool
  private var history = RouteHistory()
  private var restarts = 0

  private static let restartsMax = 5
  private static let firstPauseNanoseconds: UInt64 = 1_000_000

  static func start(_ execution: Execution, in session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError) -> StatementResult
  {
    if let standIn = session.standIn, case .utility(let syntax) = execution.plan.body {
      guard case .notify = syntax else { throw standIn.decline() }
    }
    if RegionalAttempt.suits(execution, in: session) {
      return try await RegionalAttempt.run(execution, in: session, sink: sink)
    }
    session.passOnLockTimeout()
    var hasSnapshot = false
    if !execution.plan.slots.isEmpty, !execution.plan.explainsGenericPlan {
      let lends = !session.routines.keepsSnapshot && execution.plan.beginsWithStableCalls
      let reads = session.routines.sharedReadCount
      if lends {
        try await session.portals.keepRows(from: execution.plan, in: session.transaction?.data)
        session.transaction?.data?.beginStatement()
      }
      execution.executor = try await SlotValues.filled(execution, hasSnapshot: lends, in: session, sink: sink)
      hasSnapshot = lends && session.routines.sharedReadCount != reads
    }
    if case .utility(let syntax) = execution.plan.body {
      return try await runUtility(syntax, execution, in: session, sink: sink)
    }
    session.transaction?.noteQuery()
    if case .routine = execution.plan.body { return try await runCall(execution, in: session, sink: sink) }
    let quick = session.quickPlan(execution.plan, of: execution.statement, execution.executor.evaluation)
    let planned = if let quick { execution.follow(quick) } else { try await session.optimize(execution) }
    var run = StatementRun(execution: execution, planned: planned, sink: sink, hasSnapshot: hasSnapshot)
    return try await run.attempts(session)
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
      if !syntax.changesSchema { try await session.dataTransaction(for: .none, writes: false)?.fixSnapshot() }
    }
    let result = try await session.runUtility(syntax, execution, sink: sink)
    // What it did in the transaction must not go when a later statement begins anew.
    if session.transaction?.data != nil { session.transaction?.noteStatement() }
    return result
  }

  /// So does a statement that is one call. The statements of the function have their own attempts.
  private static func runCall(_ execution: Execution, in session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError) -> StatementResult
  {
    if case .routine(let plan) = execution.plan.body, !plan.arguments.isRowOfValues {
      try await session.optimize(execution)
    }
    guard case .routine(let plan) = execution.plan.body else {
      throw SQLError(.internalError, "a statement that is no call")
    }
    let isAlone = session.isAlone
    let result = try await session.run(plan, execution, sink: sink)
    if isAlone, session.mayCommitByItself { try await session.commitStep() }
    return result
  }

  // MARK: Attempts

  private mutating func attempts(_ session: isolated SQLSession) async throws(SQLError) -> StatementResult {
    if session.portals.hasRows {
      try await session.portals.keepRows(from: execution.plan, in: session.transaction?.data)
    }
    // The leader chooses the time of a query that is alone, so that one needs no transaction.
    if planned.shape.fitsLeaderQuery, session.runsAlone, route(session) == .leaderQuery,
      let rows = try await rowsAtLeader(session)
    {
      return .rows(ListedRows(rows), columns: execution.plan.columns, .select, count: nil)
    }
    while true {
      let access = planned.near == nil ? execution.plan.rowAccess : .several
      let data = try session.dataTransaction(for: access, writes: execution.plan.writes, query: query)
      let isolation = data?.options.isolation ?? .readCommitted
      if let data, isolation != .readCommitted {
        if !data.hasSnapshot { try await SnapshotChoice.tryRegion(for: execution, planned, in: data, of: session) }
        // Also by a statement that finds no reason to look at a row.
        try await data.fixSnapshot()
      }
      let mark = data?.mark()
      let likely = planned.near ?? planned
      if let data, !hasSnapshot, !SnapshotChoice.beginScoped(execution, likely, in: data, of: session) {
        try await SnapshotChoice.beginShared(execution, likely, in: data, of: session)
      }
      execution.executor.transaction = data
      if execution.plan.writes { execution.executor.beginning = mark }
      let catalogVersion = session.catalog.version
      let effects = StatementEffects(in: session, runsRoutines: execution.plan.runsRoutines)
      // What was read before is of an older snapshot.
      execution.executor.forgetCommonRows()
      do throws(SQLError) {
        if let data, let near = planned.near { try await choose(near, in: data, session) }
        if isolation == .serializable { try await execution.executor.notePartitions(readBy: execution.plan) }
        var result = if execution.plan.changesRows { try await write(session) } else { try await read(session) }
        if !result.isComplete { result = try await result.withFirstRows() }
        if let transaction = session.transaction, data != nil || execution.plan.changesRows && transaction.data != nil {
          transaction.noteStatement()
          // The only statement commits while it could still run again.
          if transaction.phase == .implicit, transaction.statementCount == 1, result.isComplete,
            session.mayCommitByItself
          {
            try await session.commitStep()
          }
        }
        return result
      } catch {
        guard await mayRestart(after: error, in: data, plannedAt: catalogVersion, session),
          await undo(data, to: mark, session)
        else { throw error }
      }
      effects.undo(in: session)
      try await prepareRestart(session)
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
        near.nearLookups.allSatisfy { $0.mayBeShown(to: session.rights) }
      } else {
        !session.settings.isHomeRegionOnly || !near.nearLookups.contains(where: \.mayFindHiddenRows)
      }
    if mayLookUp, try await near.findsNearRows(for: execution.executor) {
      execution.follow(near)
    } else if !hasSnapshot {
      try await SnapshotChoice.begin(execution, planned, in: data, of: session)
    }
  }

  // MARK: Routes

  private func route(_ session: isolated SQLSession, home: HomePlace = .nowhere) -> Route {
    Routing.route(of: (execution.planned ?? planned).shape, home: home, in: session.situation, after: history)
  }

  private mutating func write(_ session: isolated SQLSession) async throws(SQLError) -> StatementResult {
    let plan = execution.plan
    try session.requireWritable(plan.body.command)
    let home = HomeCall(execution, in: session)
    let place = home?.place(in: session) ?? .nowhere
    if place == .here { RoundTripMeter.current?.noteHome() }
    var declined: DeclinedWrite?
    while true {
      switch route(session, home: place) {
      case .leaderWrite:
        guard let done = try await sendToLeader(session, declined: &declined) else { continue }
        return result(of: done.affectedCount, ListedRows(done.returned), session)
      case .home:
        if let report = try await home?.run(in: session, sink: sink) {
          return result(of: report.affectedCount, inWith: report.countInWith, ListedRows(report.rows), session)
        }
        history.noteDeclined(.home)
      case .gateway, .leaderQuery:
        // A load gives its table a new version, which the other parts of a statement would not know, nor one that calls this one.
        if plan.changes.isEmpty,
          session.routines.frames.allSatisfy({ $0.function.name.isEmpty || $0.function.traits.isProcedure })
        {
          execution.executor.loadPermission = session.loadPermission
        }
        let thread = execution.planned?.isCheap == true ? nil : session.queryLoop
        session.prepareWrites(of: &execution.executor, within: execution.planned, sink: sink)
        let outcome = try await execution.executor.execute(plan, declined: declined, on: thread)
        return result(of: outcome.affectedCount, inWith: outcome.countInWith, outcome.reader, session)
      }
    }
  }

  /// Counts the rows that the statement has changed.
  private func result(
    of count: Int, inWith: Int = 0, _ rows: @autoclosure () -> any Operator, _ session: isolated SQLSession
  )
    -> StatementResult
  {
    let plan = execution.plan
    session.transaction?.noteWrite(of: count, inWith: inWith, by: plan)
    let compiled = CompiledWrites.of(plan)
    guard let table = compiled.table else { return .rows(rows(), columns: plan.columns, .select, count: nil) }
    guard let tag = compiled.tag else { return .command(tag: "MERGE \(count)") }
    session.transaction?.rowsChanged.change(table, default: RowChanges()) { $0.add(count, by: tag) }
    guard let columns = plan.columns else { return .command(tag: tag.tag(count: count)) }
    return .rows(rows(), columns: columns, tag, count: count)
  }

  /// A query, which may lock its rows, or `EXPLAIN`.
  private mutating func read(_ session: isolated SQLSession) async throws(SQLError) -> StatementResult {
    if execution.plan.runsRoutines { session.attachValues(to: &execution.executor, sink: sink) }
    let columns = execution.plan.columns
    if case .explain(let plan) = execution.plan.body {
      let lines = try await ExplainRun(plan, execution, sink: sink).lines(in: session)
      return .rows(ListedRows(lines), columns: columns, .explain, count: nil)
    }
    if let strength = (execution.planned ?? planned).lockStrength {
      try session.requireWritable("SELECT \(strength.clause)")
      if let rows = try await lockedRows(session) { return .rows(rows, columns: columns, .select, count: nil) }
    }
    if route(session) == .leaderQuery, let rows = try await rowsAtLeader(session) {
      return .rows(ListedRows(rows), columns: columns, .select, count: nil)
    }
    guard let query else { throw SQLError(.internalError, "a statement that is no query") }
    return .rows(try await open(query, session), columns: columns, .select, count: nil)
  }

  private var query: SelectPlan? { if case .select(let plan) = execution.plan.body { plan } else { nil } }

  /// - Returns: nil where the query's operators lock the rows.
  private mutating func lockedRows(_ session: isolated SQLSession) async throws(SQLError)
    -> (any Operator)?
  {
    let locksAtFetch = execution.statement.reader == .cursor
    var declined: DeclinedWrite?
    if !locksAtFetch, route(session) == .leaderWrite, let locked = try await sendToLeader(session, declined: &declined)
    {
      session.transaction?.noteWrite(of: locked.returned.count)
      return ListedRows(locked.returned)
    }
    session.transaction?.noteWrite(of: 0)
    session.transaction?.watchLocks(of: &execution.executor)
    guard locksAtFetch, let query else { return nil }
    return try await LockingCursor(query, execution.executor, on: session.queryLoop)
  }

  /// - Parameter declined: gets the rows of an insert that the leader has not taken, with the numbers that they have drawn.
  /// - Returns: nil where the leader declines.
  private mutating func sendToLeader(_ session: isolated SQLSession, declined: inout DeclinedWrite?)
    async throws(SQLError) -> MutationResult?
  {
    if let plan = execution.planned?.writePlan, plan.fits(execution.executor.transaction) {
      let begun = session.runningPortal?.begunWrite.take().flatMap { $0.plan === plan ? $0.step : nil }
      switch try (begun ?? session.step(of: plan, execution.executor.evaluation)).get() {
      case .waits: break
      case .fails(let rows): declined = DeclinedWrite(rows: rows)
      case .nothing: return MutationResult.none
      case .send(let write):
        if let result = try await execution.executor.runAtLeader(write, on: plan.table) {
          if let scan = plan.scan { session.count(scan) }
          return result
        }
        declined = DeclinedWrite(write)
      }
    }
    history.noteDeclined(.leaderWrite)
    return nil
  }

  /// - Returns: nil where the leader declines.
  private mutating func rowsAtLeader(_ session: isolated SQLSession) async throws(SQLError) -> [Row]? {
    let executor = execution.executor
    guard let query = execution.planned?.leaderQuery,
      let attempt = query.attempt(executor.evaluation, in: executor.catalog),
      executor.seesAllWrites(to: query.program.relations),
      let rows = try await query.run(
        attempt, by: session.dataPlane, in: executor.transaction, deadline: executor.deadline)
    else {
      history.noteDeclined(.leaderQuery)
      return nil
    }
    for scan in query.program.scans { session.count(scan) }
    return rows
  }

  /// At the gateway a query begins on the session's loop, and goes on on a query thread if it turns out to be long.
  private func open(_ plan: SelectPlan, _ session: isolated SQLSession) async throws(SQLError) -> any Operator {
    if execution.planned?.isLookup == true { return try await execution.executor.open(plan) }
    let mayStopEarly = execution.statement.reader != .client && plan.tree?.root.onlyReads == true
    guard let planned = execution.planned, planned.beginsShort(execution.executor.evaluation) else {
      return QueryDriver(plan, execution.executor, on: session.queryLoop, mayStopEarly: mayStopEarly).rows
    }
    let driver = QueryDriver(
      plan, execution.executor, on: session.queryLoop, beginningOn: session.loop, mayStopEarly: mayStopEarly)
    let rows = try await driver.rows.started()
    if driver.isOnThread { planned.wasLong() }
    return rows
  }

  // MARK: Restarts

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
  private func undo(_ data: (any Transaction)?, to mark: SavepointMark?, _ session: isolated SQLSession) async -> Bool {
    guard let data, let mark else {
      // A read or write of its own that fails with 40001 has done nothing. A write may have begun a transaction for its steps.
      if execution.plan.changesRows { await session.transaction?.takeData()?.rollback() }
      return true
    }
    // Its commit has failed, and has rolled it back.
    guard let transaction = session.transaction, transaction.data != nil else { return true }
    if data.options.isolation == .readCommitted, !transaction.isStale, (try? await data.rollback(to: mark)) != nil {
      session.routines.lockedVersions.forgetThose(notIn: session.catalog)
      return true
    }
    // It can only be rolled back whole.
    guard transaction.statementCount == 0, transaction.savepoints.isEmpty else { return false }
    transaction.beginAnew()
    await data.rollback()
    return true
  }

  private mutating func prepareRestart(_ session: isolated SQLSession) async throws(SQLError) {
    precondition(restarts < Self.restartsMax, "a statement restarts \(restarts + 1) times")
    restarts += 1
    hasSnapshot = false
    history = RouteHistory()
    session.registry.countRestart()
    // Twice as long each time, less up to half of it by chance, so that two losers do not meet again.
    let whole = Self.firstPauseNanoseconds << UInt64(restarts)
    guard await session.loop.sleep(nanoseconds: whole - session.random.next() % (whole / 2)) else {
      throw RunningStatement.Reason.userRequest.error
    }
    // What it lost against may have been a change of the table.
    let wasLifted = execution.statement.lifted != nil && session.runningPortal?.sentText != nil
    execution = try await SessionTexts.replanned(execution, of: session.runningPortal, in: session)
    switch execution.plan.body {
    case .select, .insert, .change, .explain: break
    // The role has lost a privilege.
    case .utility(.refused(let refusal)): throw refusal
    case .utility, .routine: throw SQLError(.serializationFailure, "the statement has another meaning by now")
    }
    if wasLifted, !execution.plan.slots.isEmpty {
      execution.executor = try await SlotValues.filled(execution, in: session, sink: sink)
    }
    planned = try await session.optimize(execution)
  }
}
