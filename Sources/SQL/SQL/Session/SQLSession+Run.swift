import Binder
import Executor
import Expressions
import Keys
import Plan
import Runtime
import Schema
import SessionState
import SystemCatalog
import Traces
import Values

/// What a statement gives when it has begun.
enum StatementResult {
  case command(tag: String)
  /// `count` where the tag's number is not that of the rows.
  case rows(any Operator, columns: [ResultColumn]?, CommandTag, count: Int?)
}

/// What `formatSettings` gave last, and what that hangs on.
final class KnownFormat {
  let catalog: CatalogSnapshot
  let changeCount: Int
  let temporarySchema: String?
  let format: FormatSettings

  init(catalog: CatalogSnapshot, changeCount: Int, temporarySchema: String?, format: FormatSettings) {
    (self.catalog, self.changeCount, self.temporarySchema, self.format) = (
      catalog, changeCount, temporarySchema, format
    )
  }
}

extension SQLSession {
  /// Microseconds since 2000-01-01 UTC.
  func now() -> Int64 { Int64(clamping: clock.wallMicroseconds()) &- SystemTime.epochMicroseconds }

  /// As the session sees it: with the changes of its own transaction.
  var catalog: CatalogSnapshot { transaction?.data?.catalog ?? dataPlane.catalog }

  /// How values are written and read, with the names of catalog objects as the session sees them now.
  var formatSettings: FormatSettings {
    let catalog = catalog
    if let known = knownFormat, known.catalog === catalog, known.changeCount == settings.changeCount,
      known.temporarySchema == temporarySchema
    {
      return known.format
    }
    var format = settings.format
    format.names = ObjectNames(SessionNames(names, settings: settings))
    knownFormat = KnownFormat(
      catalog: catalog, changeCount: settings.changeCount, temporarySchema: temporarySchema, format: format)
    return format
  }

  /// The names of catalog objects as the session sees them now.
  var names: CatalogNames {
    let (catalog, searchPath, roles) = (catalog, searchPath, (roleOfExpressions, settings.sessionRole))
    if let known = catalogNames, known.catalog === catalog, known.searchPath == searchPath, known.roles == roles,
      known.isForDump == settings.isOfDump
    {
      return known
    }
    let names = CatalogNames(
      catalog: catalog, searchPath: searchPath, facts: facts, roles: roles, isForDump: settings.isOfDump
    ) {
      [dataPlane, facts] in
      ServerCatalog.databases(dataPlane, facts)
    }
    catalogNames = names
    return names
  }

  func bindingContext() -> BindingContext {
    var context = BindingContext(
      catalog: catalog, virtualTables: .standard, searchPath: searchPath, format: formatSettings,
      now: transaction?.startTime ?? now(), facts: facts)
    (context.roles.current, context.roles.session) = (settings.role, settings.sessionRole)
    (context.roles.appliesRowSecurity, context.roles.forbidsViews) = (
      settings.appliesRowSecurity, settings.forbidsViews
    )
    if lowersCalls { context.roles.codeRoles = codeRoles }
    (context.isReplica, context.skipsTriggers) = (settings.isReplica, place.isPart)
    (context.isSeeded, context.optimizes) = (seededRandom != nil, settings.optimizes)
    // The steps of a definition run as a superuser, and quote stored SQL.
    context.isStored = place.isPart
    return context
  }

  /// The statement's plan; made anew if its basis or the settings have changed.
  func plan(of statement: CachedStatement) throws(SQLError) -> StatementPlan {
    carryOver(statement)
    let data = transaction?.data
    return try statement.plan(
      in: bindingContext(), catalogVersion: catalog.version,
      viewOf: data?.seesOwnCatalog == true ? data?.id : nil, settingsGeneration: planGeneration, clock: clock
    ) { given, context throws(SQLError) in try sharedPlan(of: statement, given: given, in: context) }
  }

  /// Runs the work of one statement in a task that `cancel` and the statement's timeout can stop.
  /// - Parameter span: the parent of the spans that the work begins.
  func run<T: Sendable>(
    isTimed: Bool = true, in span: TraceSpan? = nil,
    _ work: @escaping @Sendable (isolated SQLSession) async throws(SQLError) -> T
  ) async throws(SQLError) -> T {
    let number = running.begin()
    if isTimed { startStatementTimer(for: number) }
    // It begins here and now: a statement that need not wait has ended before this call could wait for it.
    let task = Task.immediate(executorPreference: loop) { () -> Result<T, SQLError> in
      do throws(SQLError) {
        guard let span else { return .success(try await work(self)) }
        return .success(try await span.whileCurrent { () throws(SQLError) in try await work(self) })
      } catch {
        return .failure(self.shown(error))
      }
    }
    running.started(number) { task.cancel() }
    var transactionTimer: (any ScheduledWork)?
    if isTimed, let left = transactionNanosecondsLeft {
      let running = self.running
      transactionTimer = loop.schedule(after: left) { running.cancel(.transactionTimeout, number: number) }
    }
    let result = await task.value
    statementTimer.take()?.work.cancel()
    transactionTimer?.cancel()
    let reason = running.end(number)
    switch result {
    case .success(let value): return value
    case .failure(let error):
      // Whatever a stopped statement says of its end, the client hears why it was stopped, unless it may have written.
      if let reason, error.state == .queryCanceled { throw reason.error }
      throw error
    }
  }

  func startStatementTimer(for number: UInt64) {
    guard settings.statementTimeoutMilliseconds > 0 else { return }
    let work = loop.schedule(after: UInt64(settings.statementTimeoutMilliseconds) * 1_000_000) { [running] in
      running.cancel(.timeout, number: number)
    }
    statementTimer = (work, number)
  }

  /// Plans a statement and fixes what one execution sees.
  /// It waits only for a long statement, which a thread for queries binds.
  func begin(_ statement: CachedStatement, parameters: [Datum]) async throws(SQLError) -> Execution {
    let long = statement.isLong ? try await planIfLong(statement) : nil
    try requireNotFailed(statement)
    routines.doubtEnvironment()
    beginImplicitTransaction()
    completeStatistics()
    try takeReadTime(of: statement)
    // Names mean what they meant then, so that a table can be read that was dropped since.
    if readTime != nil, case .select = statement.statement.syntax { try beginData() }
    let plan = if let long { long } else { try plan(of: statement) }
    if case .utility(.refused(let refusal)) = plan.body { throw refusal }
    if plan.rowAccess != .none { try requireLockedNames() }
    let parameters = plan.explainsGenericPlan ? [] : parameters
    guard parameters.count >= plan.userParameterCount || plan.explainsGenericPlan else {
      throw SQLError(.undefinedParameter, "there is no parameter $\(parameters.count + 1)")
    }
    statement.willRun(in: settings.format.timeZone)
    let execution = Execution(plan: plan, statement: statement, executor: executor(parameters: parameters))
    if let frame = routines.frames.last {
      renewSnapshot(of: frame, for: execution)
      execution.executor.beginning = frame.beginning
    }
    if plan.runsRoutines, execution.executor.beginning == nil { execution.executor.beginning = writtenSoFar }
    return execution
  }

  /// A query does not see what its own functions write behind this mark, which may be in a transaction that they begin.
  var writtenSoFar: SavepointMark { transaction?.data?.mark() ?? SavepointMark(sequence: 0) }

  /// A transaction that changes definitions may give names away itself.
  func requireLockedNames() throws(SQLError) {
    guard let transaction, !transaction.lockedNames.isEmpty, transaction.data?.changesSchema != true else { return }
    try transaction.lockedNames.requireSame(in: catalog)
  }

  func evaluation(parameters: [Datum]) -> EvaluationContext {
    let session = SessionContext(
      statementTime: statementTime, transactionTime: transaction?.startTime ?? statementTime, settings: formatSettings)
    return EvaluationContext(session, parameters: parameters, sources: sources)
  }

  func executor(parameters: [Datum], isTimed: Bool = true) -> Executor {
    var limits = self.limits.execution
    limits.memoryBytesMax = min(limits.memoryBytesMax, settings.workMemoryBytes)
    // Without tablespaces no rule forbids any place.
    if !dataPlane.catalog.tablespaces.isEmpty {
      limits.spillSpace = limits.spillSpace.map(SpillSpace.init(notingSourcesIn:))
    }
    let shared =
      sharedWithExecutors.flatMap { $0.has(settings) ? $0 : nil }
      ?? Executor.Session(
        dataPlane: dataPlane, settings: settings, facts: facts, registry: registry, virtualTables: .standard)
    sharedWithExecutors = shared
    var executor = Executor(
      session: shared,
      evaluation: evaluation(parameters: parameters),
      deadline: isTimed ? statementDeadline() : nil, limits: limits, sequenceValues: sequenceValues)
    if let statistics = transaction?.statistics { executor.ownStatistics = statistics }
    return executor
  }

  func statementDeadline() -> Deadline? {
    guard settings.statementTimeoutMilliseconds > 0 else { return nil }
    // A function may catch the timeout, and its statement goes on then. So only the timer of `run` stops these.
    var statement = runningPortal?.statement
    switch statement?.statement.syntax {
    case .execute(let name, _)?: statement = prepared[name]
    case .copy?: return nil
    default: break
    }
    guard routines.frames.isEmpty, statement?.plan?.runsRoutines != true else { return nil }
    return Deadline(
      nanoseconds: clock.monotonicNanoseconds() &+ UInt64(settings.statementTimeoutMilliseconds) * 1_000_000)
  }

  /// SET may have changed it since the transaction began.
  func passOnLockTimeout() {
    transaction?.data?.setLockTimeout(milliseconds: UInt64(settings.lockTimeoutMilliseconds))
  }

  /// Carries a statement out up to its first rows.
  func start(_ execution: Execution, sink: any ResultSink) async throws(SQLError) -> StatementResult {
    if let standIn, case .utility(let syntax) = execution.plan.body {
      guard case .notify = syntax else { throw standIn.decline() }
    }
    if RegionalAttempt.suits(execution, in: self) {
      return try await RegionalAttempt.run(execution, in: self, sink: sink)
    }
    passOnLockTimeout()
    var hasSnapshot = false
    if !execution.plan.slots.isEmpty, !execution.plan.explainsGenericPlan {
      let (lends, reads) = (!routines.keepsSnapshot && execution.plan.beginsWithStableCalls, routines.sharedReadCount)
      if lends {
        try await keepOpenRows(from: execution.plan)
        transaction?.data?.beginStatement()
      }
      execution.executor = try await filled(execution, hasSnapshot: lends, sink: sink)
      hasSnapshot = lends && routines.sharedReadCount != reads
    }
    if case .utility(let syntax) = execution.plan.body {
      if !syntax.isFreeOfSnapshots {
        transaction?.hasQueried = true
        if syntax.writes { try await keepOpenRows(writing: true, locking: syntax.changesSchema) }
        // What changes the schema wants the newest rows.
        if !syntax.changesSchema { try await dataTransaction(for: .none, writes: false)?.fixSnapshot() }
      }
      let result = try await runUtility(syntax, execution, sink: sink)
      // What it did in the transaction must not go when a later statement begins anew.
      if transaction?.data != nil { transaction?.statementCount += 1 }
      return result
    }
    transaction?.hasQueried = true
    if case .routine(let plan) = execution.plan.body, !plan.arguments.isRowOfValues { try await optimize(execution) }
    if case .routine(let plan) = execution.plan.body {
      let isAlone = isAlone
      let result = try await run(plan, execution, sink: sink)
      if isAlone, mayCommitByItself { try await commitStep() }
      return result
    }
    return try await startRestarting(execution, hasSnapshot: hasSnapshot, sink: sink)
  }

  /// Gives an execution the plan for its values.
  @discardableResult
  func optimize(_ execution: Execution) async throws(SQLError) -> PlannedStatement {
    let planned = try await planned(execution.plan, of: execution.statement, execution.executor.evaluation)
    execution.plan = planned.plan
    execution.planned = planned
    return planned
  }

  /// What has a plan, once.
  func carryOut(_ execution: Execution, sink: any ResultSink) async throws(SQLError) -> StatementResult {
    if execution.plan.changesRows { return try await write(execution, sink: sink) }
    if execution.plan.runsRoutines { attachValues(to: &execution.executor, sink: sink) }
    switch execution.plan.body {
    case .select(let plan):
      let locking = plan.innermostLocking
      if let locking { try requireWritable("SELECT \(locking.strength.clause)") }
      let rows: any Operator
      let locksAtFetch = execution.statement.reader == .cursor
      if !locksAtFetch, case .done(let locked) = try await send(execution) {
        transaction?.noteWrite(of: locked.returned.count)
        rows = ListedRows(locked.returned)
      } else if locking != nil {
        transaction?.noteWrite(of: 0)
        transaction?.watchLocks(of: &execution.executor)
        let cursor = locksAtFetch ? try await LockingCursor(plan, execution.executor, on: queryLoop) : nil
        rows = if let cursor { cursor } else { try await open(plan, of: execution) }
      } else {
        rows = try await open(plan, of: execution)
      }
      return .rows(rows, columns: execution.plan.columns, .select, count: nil)
    case .explain(let plan):
      let lines = try await explain(plan, execution, sink: sink)
      return .rows(ListedRows(lines), columns: execution.plan.columns, .explain, count: nil)
    case .insert, .change, .utility, .routine: throw SQLError(.internalError, "a statement that is no query")
    }
  }

  /// Whether the running statement is a whole transaction that reads the present. One call of a leader then needs no other.
  var runsAlone: Bool {
    transaction?.phase == .implicit && transaction?.statementCount == 0 && mayCommitByItself && readTime == nil
      && settings.stalenessMilliseconds == 0 && !settings.isHomeRegionOnly
  }

  /// The rows of a query from its tablet's leader; nil where the gateway has to run it.
  func rowsAtLeader(_ execution: Execution) async throws(SQLError) -> [Row]? {
    let executor = execution.executor
    guard let query = execution.planned?.leaderQuery, execution.statement.statement.readTime == nil,
      let attempt = query.attempt(executor.evaluation, in: executor.catalog),
      executor.seesAllWrites(to: query.program.relations),
      let rows = try await query.run(attempt, by: dataPlane, in: executor.transaction, deadline: executor.deadline)
    else { return nil }
    for scan in query.program.scans { count(scan) }
    return rows
  }

  /// At the gateway a query begins on the session's loop, and goes on on a query thread if it turns out to be long.
  private func open(_ plan: SelectPlan, of execution: Execution) async throws(SQLError) -> any Operator {
    if !runsAlone, let rows = try await rowsAtLeader(execution) { return ListedRows(rows) }
    if execution.planned?.isLookup == true { return try await execution.executor.open(plan) }
    let mayStopEarly = execution.statement.reader != .client && plan.tree?.root.onlyReads == true
    guard let planned = execution.planned, planned.beginsShort(execution.executor.evaluation) else {
      return QueryDriver(plan, execution.executor, on: queryLoop, mayStopEarly: mayStopEarly).rows
    }
    let driver = QueryDriver(plan, execution.executor, on: queryLoop, beginningOn: loop, mayStopEarly: mayStopEarly)
    let rows = try await driver.rows.started()
    if driver.isOnThread { planned.wasLong() }
    return rows
  }

  /// The value of an expression that reads no row.
  func evaluate(_ expression: Expression, _ context: EvaluationContext) async throws(SQLError) -> Datum {
    try await queryLoop.value(of: expression, context)
  }

  /// `SELECT … AS OF SYSTEM TIME`: the read time of the statement's own transaction. What follows in a pipeline, whose
  /// Sync may be late, reads as of that time too.
  private func takeReadTime(of statement: CachedStatement) throws(SQLError) {
    guard let readTime = statement.statement.readTime else { return }
    switch statement.statement.syntax {
    case .transaction, .set: return
    default: break
    }
    guard let current = transaction, current.phase == .implicit, current.data == nil, !current.hasQueried else {
      throw .unsupported("AS OF SYSTEM TIME for one statement of a transaction", hint: "Use BEGIN AS OF SYSTEM TIME.")
    }
    transaction?.readTime = readTime
  }

  /// Tells the client, unless its settings ask for silence.
  func notice(_ notice: SQLError, _ severity: NoticeSeverity, _ sink: any ResultSink) async throws(SQLError) {
    guard severity.rank >= settings.clientMinMessages?.rank ?? .max || severity == .info else { return }
    try routines.endRegionalAttempt()
    try await sink.notice(notice, severity: severity)
  }
}
