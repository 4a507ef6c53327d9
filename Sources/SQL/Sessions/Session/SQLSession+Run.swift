import Binder
import Executor
import Expressions
import Keys
import Plan
import Routing
import Runtime
import Schema
import SessionRegistry
import SessionState
import SystemCatalog
import Values

extension SQLSession {
  /// Microseconds since 2000-01-01 UTC.
  func now() -> Int64 { Int64(clamping: clock.wallMicroseconds()) &- SystemTime.epochMicroseconds }

  /// As the session sees it: with the changes of its own transaction.
  var catalog: CatalogSnapshot { transaction?.data?.catalog ?? dataPlane.catalog }

  /// How values are written and read, with the names of catalog objects as the session sees them now.
  var formatSettings: FormatSettings { format(in: catalog).value }

  func format(in catalog: CatalogSnapshot) -> KnownNames.Format {
    knownNames.format(in: catalog, changeCount: settings.changeCount, temporarySchema: temporarySchema) {
      var format = settings.format
      format.names = ObjectNames(SessionNames(names, settings: settings, at: knownNames.snapshot))
      return format
    }
  }

  /// The names of catalog objects as the session sees them now.
  var names: CatalogNames {
    let viewer = KnownNames.Viewer(
      role: roleOfExpressions, sessionRole: settings.sessionRole, path: settings.writtenPath,
      temporarySchema: temporarySchema)
    return knownNames.names(in: catalog, for: viewer)
  }

  func bindingContext() -> BindingContext {
    var context = BindingContext(
      catalog: catalog, virtualTables: .of(facts.dialect), searchPath: searchPath, format: formatSettings,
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

  /// Whether names mean what they mean for every other session with these settings.
  var mayUseLiftedPlans: Bool {
    transaction?.phase != .failed && transaction?.data?.hasOwnCatalog(by: .changesOrSnapshot) != true && readTime == nil
      && dataPlane.catalogIsCurrent && settings.optimizes
  }

  /// The statement's plan; made anew if its basis or the settings have changed.
  func plan(of statement: CachedStatement) throws(SQLError) -> BoundStatement {
    try plan(of: statement, at: catalog.version)
  }

  func plan(of statement: CachedStatement, at version: UInt64) throws(SQLError) -> BoundStatement {
    if statement.catalogVersion != version { carryOver(statement) }
    let data = transaction?.data
    return try statement.plan(
      in: bindingContext(), catalogVersion: version,
      viewOf: data?.hasOwnCatalog(by: .changesOrSnapshot) == true ? data?.id : nil, settingsGeneration: planGeneration,
      clock: clock
    ) { given, context throws(SQLError) in try texts.sharedPlan(of: statement, given: given, in: context, self) }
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
    try begin(statement, as: try await planIfLong(statement), parameters: parameters)
  }

  /// - Parameter long: what `planIfLong` has just returned, which is nil for a short statement.
  func begin(_ statement: CachedStatement, as long: BoundStatement?, parameters: [Datum]) throws(SQLError) -> Execution
  {
    try requireNotFailed(statement)
    routines.doubtEnvironment()
    beginImplicitTransaction()
    try takeReadTime(of: statement)
    if readTime != nil { try beginReadOfPast(for: statement.statement.syntax) }
    let catalog = catalog
    if !catalog.tablespaces.isEmpty { SessionStatistics.complete(in: self) }
    let plan = if let long { long } else { try plan(of: statement, at: catalog.version) }
    if case .utility(.refused(let refusal)) = plan.body { throw refusal }
    if catalog.past != nil, plan.readsCatalog { try requireAccessToPast(as: settings.role) }
    if plan.rowAccess != .none {
      try requireLockedNames()
      if transaction?.phase == .block { lockTables(readBy: statement) }
    }
    let parameters = plan.explainsGenericPlan ? [] : parameters
    guard parameters.count >= plan.userParameterCount || plan.explainsGenericPlan else {
      throw SQLError(.undefinedParameter, "there is no parameter $\(parameters.count + 1)")
    }
    statement.willRun(in: settings.format.timeZone)
    let executor = sharingExecutor(parameters: parameters, in: catalog)
    let execution = Execution(bound: plan, statement: statement, executor: executor)
    if let frame = routines.frames.last {
      try adaptToSnapshot(of: frame, execution)
      execution.leaderExecutor.beginning = frame.beginning
    }
    if plan.runsRoutines, execution.leaderExecutor.beginning == nil {
      execution.leaderExecutor.beginning = writtenSoFar
    }
    return execution
  }

  /// A query does not see what its own functions write behind this mark, which may be in a transaction that they begin.
  var writtenSoFar: SavepointMark { transaction?.data?.mark() ?? SavepointMark(sequence: 0) }

  /// A transaction that changes definitions may give names away itself.
  func requireLockedNames() throws(SQLError) {
    guard let transaction, !transaction.lockedNames.isEmpty, transaction.data?.hasOwnCatalog(by: .changes) != true
    else { return }
    try transaction.lockedNames.requireSame(in: catalog)
  }

  func evaluation(parameters: [Datum]) -> EvaluationContext { evaluation(parameters: parameters, in: catalog) }

  private func evaluation(parameters: [Datum], in catalog: CatalogSnapshot) -> EvaluationContext {
    let session = SessionContext(
      statementTime: statementTime, transactionTime: transaction?.startTime ?? statementTime,
      settings: format(in: catalog).value)
    return EvaluationContext(session, parameters: parameters, sources: sources)
  }

  func executor(parameters: [Datum], isTimed: Bool = true) -> Executor {
    var executor = sharingExecutor(parameters: parameters, in: catalog, isTimed: isTimed)
    executor.forgetCommonRows()
    return executor
  }

  /// An executor that has no place of its own for rows of `WITH` yet.
  private func sharingExecutor(parameters: [Datum], in catalog: CatalogSnapshot, isTimed: Bool = true) -> Executor {
    let evaluation = evaluation(parameters: parameters, in: catalog)
    let isCurrent = lastExecutor?.session.hasSettings(
      changeCount: settings.changeCount, characteristics: settings.currentCharacteristics)
    var executor = (isCurrent == true ? lastExecutor : nil) ?? newExecutor(evaluation)
    executor.evaluation = evaluation
    if isTimed { executor.deadline = statementDeadline() }
    // Without tablespaces no rule forbids any place.
    if !dataPlane.catalog.tablespaces.isEmpty {
      executor.limits.spillSpace = executor.limits.spillSpace.map(SpillSpace.init(notingSourcesIn:))
    }
    if let statistics = transaction?.statistics { executor.ownStatistics = statistics }
    return executor
  }

  private func newExecutor(_ evaluation: EvaluationContext) -> Executor {
    var limits = self.limits.execution
    limits.memoryBytesMax = min(limits.memoryBytesMax, settings.workMemoryBytes)
    let shared = Executor.Session(
      dataPlane: dataPlane, settings: settings, facts: facts, registry: registry, virtualTables: .of(facts.dialect))
    let executor = Executor(
      session: shared, evaluation: evaluation.ofOtherStatement(parameters: []), deadline: nil, limits: limits,
      sequenceValues: sequenceValues)
    lastExecutor = executor
    return executor
  }

  func statementDeadline() -> Deadline? {
    guard settings.statementTimeoutMilliseconds > 0 else { return nil }
    // A function may catch the timeout, and its statement goes on then. So only the timer of their task stops these.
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

  /// Plans a statement, and runs it up to its first rows.
  func start(_ statement: CachedStatement, parameters: [Datum] = [], sink: any ResultSink) async throws(SQLError)
    -> StatementResult
  {
    let long = statement.isLong ? try await planIfLong(statement) : nil
    return try await StatementRun.start(try begin(statement, as: long, parameters: parameters), in: self, sink: sink)
  }

  /// Gives an execution the plan for its values.
  @discardableResult
  func optimize(_ execution: Execution) async throws(SQLError) -> PlannedStatement {
    execution.follow(try await planned(execution.bound, of: execution.statement, execution.evaluation))
  }

  var situation: SessionSituation {
    var situation = SessionSituation()
    situation.isolation = settings.currentCharacteristics.level.isolation
    situation.readsPast = readTime != nil
    situation.allowsStaleRows = settings.stalenessMilliseconds > 0
    situation.isHomeRegionOnly = settings.isHomeRegionOnly
    situation.hasLockTimeout = settings.lockTimeoutMilliseconds > 0
    situation.isInFunction = !routines.frames.isEmpty
    guard let transaction else { return situation }
    situation.isInBlock = transaction.phase == .block
    situation.endsTransaction = transaction.phase == .implicit && mayCommitByItself
    situation.hasTransaction = transaction.data != nil
    situation.hasEarlierStatement = transaction.statementCount > 0
    return situation
  }

  var runsAlone: Bool { situation.runsAlone }

  /// For a scan that a leader has run. The executor counts those of the gateway.
  func count(_ scan: Scan) { registry.scans.count(scan, by: facts.processID, in: catalog) }

  /// For stored expressions that call functions.
  func callingExecutor(_ context: EvaluationContext, from caller: CallingStatement, sink: any ResultSink) -> Executor {
    var executor = executor(parameters: context.parameters)
    executor.beginning = caller.beginning
    attachValues(to: &executor, sink: sink)
    return executor
  }

  /// Gives an executor what it needs to call functions.
  func attachValues(to executor: inout Executor, sink: any ResultSink) {
    executor.calls = calls(of: CallingStatement(of: executor, in: catalog), sink: sink)
  }

  func calls(of caller: CallingStatement, reading scope: SessionOfStatement.Scope = .nothing, sink: any ResultSink)
    -> SessionOfStatement
  {
    SessionOfStatement(
      caller, reading: scope, in: self, depth: routines.frames.count, routines.lockedVersions, codeRoles, sink: sink)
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
    current.read(asOf: readTime)
  }

  /// Tells the client, unless its settings ask for silence.
  func notice(_ notice: SQLError, _ severity: NoticeSeverity, _ sink: any ResultSink) async throws(SQLError) {
    guard severity.rank >= settings.clientMinMessages?.rank ?? .max || severity == .info else { return }
    try routines.endRegionalAttempt()
    try await sink.notice(notice, severity: severity)
  }
}
