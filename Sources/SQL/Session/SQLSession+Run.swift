import Executor
import Expressions
import Keys
import Plan
import Planner
import Runtime
import Schema
import SessionState
import SystemCatalog
import Values

/// One run of a statement: its plan, and what is fixed for it.
struct Execution {
  var plan: StatementPlan
  var statement: CachedStatement
  var executor: Executor
}

/// What a statement gives when it has begun.
enum StatementResult {
  case command(tag: String)
  /// `count` where the tag's number is not that of the rows.
  case rows(any RowCursor, columns: [ResultColumn]?, CommandTag, count: Int?)
}

/// What `formatSettings` gave last, and what that hangs on.
struct KnownFormat {
  var catalog: CatalogSnapshot
  var changeCount: Int
  var temporarySchema: String?
  var format: FormatSettings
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
    let (catalog, searchPath, roles) = (catalog, searchPath, (settings.role, settings.sessionRole))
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
    (context.isReplica, context.skipsTriggers) = (settings.isReplica, place.isPart)
    context.isSeeded = seededRandom != nil
    return context
  }

  /// The statement's plan; made anew if the catalog or the settings have changed.
  func plan(of statement: CachedStatement) throws(SQLError) -> StatementPlan {
    let data = transaction?.data
    return try statement.plan(
      in: bindingContext(), catalogVersion: catalog.version,
      viewOf: data?.seesOwnCatalog == true ? data?.id : nil, settingsGeneration: planGeneration, clock: clock
    ) { given, context throws(SQLError) in try sharedPlan(of: statement, given: given, in: context) }
  }

  /// Runs the work of one statement in a task that `cancel` and the statement's timeout can stop.
  func run<T: Sendable>(
    _ work: @escaping @Sendable (isolated SQLSession) async throws(SQLError) -> T
  ) async throws(SQLError) -> T {
    let number = running.begin()
    // It begins here and now: a statement that need not wait has ended before this call could wait for it.
    let task = Task.immediate(executorPreference: loop) { () -> Result<T, SQLError> in
      do throws(SQLError) {
        return .success(try await work(self))
      } catch {
        return .failure(self.shown(error))
      }
    }
    running.started(number) { task.cancel() }
    var timer: (any ScheduledWork)?
    if settings.statementTimeoutMilliseconds > 0 {
      let running = self.running
      timer = loop.schedule(after: UInt64(settings.statementTimeoutMilliseconds) * 1_000_000) {
        running.cancel(.timeout, number: number)
      }
    }
    var transactionTimer: (any ScheduledWork)?
    if let left = transactionNanosecondsLeft {
      let running = self.running
      transactionTimer = loop.schedule(after: left) { running.cancel(.transactionTimeout, number: number) }
    }
    let result = await task.value
    timer?.cancel()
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

  /// Plans a statement and fixes what one execution sees.
  func begin(_ statement: CachedStatement, parameters: [Datum]) throws(SQLError) -> Execution {
    try requireNotFailed(statement)
    beginImplicitTransaction()
    completeStatistics()
    try takeReadTime(of: statement)
    // Names mean what they meant then, so that a table can be read that was dropped since.
    if readTime != nil, case .select = statement.statement.syntax { try beginData() }
    let plan = try plan(of: statement)
    if case .utility(.refused(let refusal)) = plan.body { throw refusal }
    guard parameters.count >= plan.userParameterCount else {
      throw SQLError(.undefinedParameter, "there is no parameter $\(parameters.count + 1)")
    }
    var execution = Execution(plan: plan, statement: statement, executor: executor(parameters: parameters))
    if let frame = routines.frames.last { execution.executor.beginning = frame.beginning }
    return execution
  }

  func evaluation(parameters: [Datum]) -> EvaluationContext {
    let (clock, random) = (self.clock, self.random)
    return EvaluationContext(
      statementTime: statementTime, transactionTime: transaction?.startTime ?? statementTime, settings: formatSettings,
      parameters: parameters,
      random: { random.next() },
      clock: { Int64(clamping: clock.wallMicroseconds()) &- SystemTime.epochMicroseconds },
      isCanceled: { Task.isCancelled })
  }

  func executor(parameters: [Datum]) -> Executor {
    var limits = self.limits.execution
    limits.memoryBytesMax = min(limits.memoryBytesMax, settings.workMemoryBytes)
    // Without tablespaces no rule forbids any place.
    if !dataPlane.catalog.tablespaces.isEmpty {
      limits.spillSpace = limits.spillSpace.map(SpillSpace.init(notingSourcesIn:))
    }
    return Executor(
      session: Executor.Session(
        dataPlane: dataPlane, settings: settings, facts: facts, registry: registry, virtualTables: .standard),
      evaluation: evaluation(parameters: parameters),
      deadline: statementDeadline(), limits: limits, sequenceValues: sequenceValues)
  }

  func statementDeadline() -> Deadline? {
    guard settings.statementTimeoutMilliseconds > 0 else { return nil }
    return Deadline(
      nanoseconds: clock.monotonicNanoseconds() &+ UInt64(settings.statementTimeoutMilliseconds) * 1_000_000)
  }

  /// SET may have changed it since the transaction began.
  func passOnLockTimeout() {
    transaction?.data?.setLockTimeout(milliseconds: UInt64(settings.lockTimeoutMilliseconds))
  }

  /// Carries a statement out up to its first rows.
  func start(_ begun: Execution, sink: any ResultSink) async throws(SQLError) -> StatementResult {
    var execution = begun
    passOnLockTimeout()
    if !execution.plan.slots.isEmpty { execution.executor = try await filled(execution, sink: sink) }
    if case .utility(let syntax) = execution.plan.body {
      if !syntax.isFreeOfSnapshots {
        transaction?.hasQueried = true
        if syntax.writes { try await keepOpenRows(writing: true) }
        // What changes the schema wants the newest rows.
        if !syntax.changesSchema { try await dataTransaction(for: .none, writes: false)?.fixSnapshot() }
      }
      let result = try await runUtility(syntax, execution, sink: sink)
      // What it did in the transaction must not go when a later statement begins anew.
      if transaction?.data != nil { transaction?.statementCount += 1 }
      return result
    }
    transaction?.hasQueried = true
    if case .routine(let plan) = execution.plan.body {
      let isAlone = isAlone
      let result = try await run(plan, execution, sink: sink)
      if isAlone, mayCommitByItself { try await commitStep() }
      return result
    }
    return try await startRestarting(execution, sink: sink)
  }

  /// What has a plan, once.
  func carryOut(_ execution: Execution, sink: any ResultSink) async throws(SQLError) -> StatementResult {
    guard execution.plan.runsRoutines else { return try await carryOutParts(execution) }
    var execution = execution
    attachRoutines(to: &execution.executor, of: execution.plan, sink: sink)
    var result = try await carryOutParts(execution)
    // The query behind WITH must not see what the triggers of its changes do.
    if !execution.plan.changes.isEmpty, case .rows(let cursor, let columns, .select, let count) = result {
      result = .rows(
        ListCursor(try await execution.executor.all(of: cursor, "A query")), columns: columns, .select, count: count)
    }
    try await finish(execution.executor.triggers, sink: sink)
    return result
  }

  private func carryOutParts(_ execution: Execution) async throws(SQLError) -> StatementResult {
    let (executor, plan) = (execution.executor, execution.plan)
    if plan.changes.isEmpty { return try await carryOutBody(execution) }
    let keys = plan.keysBetweenChanges(in: executor.catalog)
    let deferring = keys.isEmpty ? nil : executor.transaction
    deferring?.setConstraints(keys, isDeferred: true)
    try await makeChanges(before: plan, executor)
    let result = try await carryOutBody(execution)
    deferring?.setConstraints(keys, isDeferred: false)
    try await deferring?.checkConstraints(deadline: executor.deadline)
    return result
  }

  private func carryOutBody(_ execution: Execution) async throws(SQLError) -> StatementResult {
    switch execution.plan.body {
    case .joinedWrite(let plan):
      let isUpdate = plan.assigned != nil
      try requireWritable(isUpdate ? "UPDATE" : "DELETE")
      return try await write(plan.table.id, execution, isUpdate ? .update : .delete)
    // That of MERGE has a row for each one that was changed.
    case .select(let plan) where execution.plan.columns == nil:
      let rows = QueryThreadCursor(plan, execution.executor, on: queryLoop)
      var count = 0
      while let more = try await rows.next() { count += more.count }
      if let refusal = execution.plan.secondRowRefusal, count > 1 { throw refusal }
      return .command(tag: "MERGE \(count)")
    case .select(let plan):
      if let locking = plan.innermostLocking { try requireWritable("SELECT \(locking.strength.clause)") }
      let rows: any RowCursor =
        if let locked = try await send(execution) { ListCursor(locked.returned) } else {
          try await open(plan, of: execution)
        }
      return .rows(rows, columns: execution.plan.columns, .select, count: nil)
    case .insert(let plan):
      try requireWritable("INSERT")
      return try await write(plan.table.id, execution, .insert)
    case .update(let plan):
      try requireWritable("UPDATE")
      return try await write(plan.table.id, execution, .update)
    case .delete(let plan):
      try requireWritable("DELETE")
      return try await write(plan.table.id, execution, .delete)
    case .explain(let plan):
      let lines = try await explain(plan, execution)
      return .rows(ListCursor(lines), columns: execution.plan.columns, .explain, count: nil)
    case .utility, .routine: throw SQLError(.internalError, "a plan for a statement that needs none")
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
    guard let query = execution.statement.leaderQuery,
      let attempt = query.attempt(executor.evaluation, in: executor.catalog),
      executor.seesAllWrites(to: attempt.program.relations)
    else { return nil }
    return try await query.rows(attempt, by: dataPlane, in: executor.transaction, deadline: executor.deadline)
  }

  /// At the gateway a query begins on the session's loop, and runs again on a query thread if it turns out to be long.
  private func open(_ plan: SelectPlan, of execution: Execution) async throws(SQLError) -> any RowCursor {
    if !runsAlone, let rows = try await rowsAtLeader(execution) { return ListCursor(rows) }
    if execution.statement.isCheap, plan.isLookup || plan.locksFewRows {
      return try await execution.executor.open(plan)
    }
    let search = execution.plan.changes.isEmpty ? plan.withSearchValues(execution.executor.evaluation) : nil
    if execution.statement.beginsShort(as: search) {
      if let rows = try await execution.executor.shortRows(of: search ?? plan) { return ListCursor(rows) }
      execution.statement.wasLong()
    }
    return QueryThreadCursor(plan, execution.executor, on: queryLoop)
  }

  /// Runs the tables of WITH that change data.
  func makeChanges(before plan: StatementPlan, _ executor: Executor) async throws(SQLError) {
    try requireWritable("WITH")
    try await queryLoop.compute { [random] () throws(SQLError) in
      try await executor.run(plan.changes, before: plan.body, random: { random.next() })
    }
  }

  /// Carries out an INSERT, UPDATE or DELETE on the thread for queries.
  func computeChange(_ plan: StatementPlan, _ executor: Executor) async throws(SQLError) -> WriteOutcome {
    try await queryLoop.compute { [random] () throws(SQLError) in
      var outcome = try await executor.change(plan.body, random: { random.next() })
      if let refusal = plan.secondRowRefusal, outcome.affectedCount > 1 { throw refusal }
      outcome.returned = try await executor.rows(outcome.returned, through: plan.returned)
      return outcome
    }
  }

  /// The value of an expression that reads no row.
  func evaluate(_ expression: Expression, _ context: EvaluationContext) async throws(SQLError) -> Datum {
    try await queryLoop.value(of: expression, context)
  }

  private func write(_ table: TableID, _ execution: Execution, _ tag: CommandTag) async throws(SQLError)
    -> StatementResult
  {
    let random = self.random
    let outcome =
      if let sent = try await send(execution) {
        sent
      } else if execution.statement.isCheap {
        try await execution.executor.change(execution.plan.body, random: { random.next() })
      } else {
        try await computeChange(execution.plan, permittingLoad(execution))
      }
    transaction?.rowsChanged[table, default: RowChanges()].add(outcome.affectedCount, by: tag)
    guard let columns = execution.plan.columns else {
      return .command(tag: tag.tag(count: outcome.affectedCount))
    }
    return .rows(ListCursor(outcome.returned), columns: columns, tag, count: outcome.affectedCount)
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
    guard severity.rank >= settings.clientMinMessages.rank || severity == .info else { return }
    try await sink.notice(notice, severity: severity)
  }

  // MARK: - Slots

  /// Computes the values that the statement takes from the session, in order.
  func filled(_ execution: Execution, sink: any ResultSink) async throws(SQLError) -> Executor {
    var parameters = execution.executor.evaluation.parameters
    var executor = execution.executor
    for slot in execution.plan.slots {
      let value = try await self.value(of: slot, executor.evaluation, since: executor.beginning, sink: sink)
      parameters.append(value)
      executor = executor.with(parameters: parameters)
    }
    attachValues(to: &executor, sink: sink)
    return executor
  }

  /// - Parameter plan: of a statement that may write.
  func attachValues(to executor: inout Executor, of plan: StatementPlan? = nil, sink: any ResultSink) {
    executor.sessionValue = { [weak self, beginning = executor.beginning] slot, context async throws(SQLError) in
      guard let self else { throw RunningStatement.Reason.userRequest.error }
      var beginning = beginning
      if beginning != nil, !slot.isVolatile, let plan {
        beginning?.changedTables.formUnion(plan.writtenTables(in: await self.catalog))
      }
      return try await self.value(of: slot, context, since: beginning, sink: sink)
    }
  }

  private func value(
    of slot: SlotSource, _ context: EvaluationContext, in function: FunctionContext = FunctionContext(),
    since beginning: StatementBeginning?, sink: any ResultSink
  ) async throws(SQLError) -> Datum {
    func text(_ expression: Expression) async throws(SQLError) -> String? {
      guard case .text(let text) = try await evaluate(expression, context) else { return nil }
      return text
    }
    func flag(_ expression: Expression) async throws(SQLError) -> Bool {
      if case .bool(true) = try await evaluate(expression, context) { true } else { false }
    }
    switch slot {
    case .within(let function, let call):
      return try await value(of: call, context, in: function, since: beginning, sink: sink)
    case .routine(let call, let arguments):
      var values: Row = []
      for argument in arguments { values.append(try await evaluate(argument, context)) }
      return try await value(of: call, values, since: beginning, sink: sink)
    case .nextValue(let name):
      guard let name = try await text(name) else { return .null }
      let sequence = try sequence(named: name, needing: [.usage, .update], in: function)
      if !sequence.isTemporary { try requireWritable("nextval()") }
      let user = SequenceUser(
        transaction: transaction?.data?.id, lockTimeoutMilliseconds: UInt64(settings.lockTimeoutMilliseconds),
        deadline: statementDeadline())
      let values = try await dataPlane.nextValues(of: sequence.id, count: 1, for: user)
      guard let value = values.first else { throw SQLError(.internalError, "no sequence value") }
      sequenceValues.took(value, of: sequence.id)
      return .int8(value)
    case .currentValue(let name):
      guard let name = try await text(name) else { return .null }
      let sequence = try sequence(named: name, needing: [.usage, .select], in: function)
      guard let value = sequenceValues.value(of: sequence.id) else {
        throw SQLError(
          .objectNotInPrerequisiteState, "currval of sequence \"\(name)\" is not yet defined in this session")
      }
      return .int8(value)
    case .lastValue:
      guard let last = sequenceValues.last, catalog.tables[last] != nil, let value = sequenceValues.value(of: last)
      else {
        throw SQLError(.objectNotInPrerequisiteState, "lastval is not yet defined in this session")
      }
      if let sequence = catalog.tables[last] { try rights(in: function).require([.usage, .select], on: sequence) }
      return .int8(value)
    case .advisory(let call, let arguments):
      var keys: [Datum] = []
      for argument in arguments { keys.append(try await evaluate(argument, context)) }
      return try await advisory(call, keys, sink: sink)
    case .setValue(let name, let value, let isCalled):
      guard let name = try await text(name), case .int8(let value) = try await evaluate(value, context) else {
        return .null
      }
      let sequence = try sequence(named: name, needing: .update, in: function)
      try await setValue(value, of: sequence, isCalled: try await flag(isCalled))
      return .int8(value)
    case .outerColumn: return .null
    case .setSeed(let seed):
      guard case .float8(let seed) = try await evaluate(seed, context) else { return .null }
      seededRandom = try SeededRandom(seed)
      return .text("")
    case .seededRandom: return .float8(seededRandom?.next() ?? Double(random.next() >> 11) * 0x1p-53)
    case .exportSnapshot: return .text(try await exportSnapshot())
    case .distribute(let arguments):
      var values: [Datum] = []
      for argument in arguments { values.append(try await evaluate(argument, context)) }
      return try await distribute(values, in: function, sink: sink)
    case .fact(let fact): return value(of: fact)
    case .cancelBackend(let processID):
      return try await send(.cancel, to: processID, by: rights(in: function), context, sink)
    case .terminateBackend(let processID):
      return try await send(.terminate, to: processID, by: rights(in: function), context, sink)
    case .blockingBackends(let processID):
      guard case .int4(let processID) = try await evaluate(processID, context) else { return .null }
      let blocking = await dataPlane.openTransactions().processIDs(blocking: processID)
      return .array(ArrayValue(blocking.map { .int4($0) }, of: .int4))
    case .isLocalTable(let table):
      guard case .oid(let oid) = try await evaluate(table, context) else { return .null }
      return .bool(isLocalTable(oid))
    case .cursorKey(let cursor, let table, let place):
      return try currentKey(of: portalName(ofVariable: cursor) ?? cursor, in: table, place)
    case .sequenceState(let sequence, let lastAlone):
      guard case .oid(let oid) = try await evaluate(sequence, context) else { return .null }
      if let object = catalog.tables[TableID(oid)], object.sequence != nil {
        try rights(in: function).require(lastAlone ? [.usage, .select] : .select, on: object)
      }
      guard let (value, isCalled) = try await state(ofSequence: oid) else { return .null }
      if lastAlone { return isCalled ? .int8(value) : .null }
      return .array(ArrayValue([.int8(value), .int8(isCalled ? 1 : 0)], of: .int8))
    case .notify(let channel, let payload):
      try notify(channel: try await text(channel) ?? "", payload: try await text(payload) ?? "")
      return .text("")
    case .size(let function, let object):
      return try await size(function, of: try await evaluate(object, context))
    case .node(let change, let arguments):
      try rights(in: function).requireSuperuser(to: "change or check nodes, tablets or the cluster")
      var values: [Datum] = []
      for argument in arguments { values.append(try await evaluate(argument, context)) }
      return try await call(change, values)
    case .resetStatements(let arguments):
      try rights(in: function).requireSuperuser(to: "reset the statistics of statements")
      var values: [Datum] = []
      for argument in arguments { values.append(try await evaluate(argument, context)) }
      return try await resetStatements(values)
    case .sleep(let seconds):
      guard case .float8(let seconds) = try await evaluate(seconds, context), seconds > 0 else { return .null }
      let nanoseconds = UInt64(min(seconds, 1e9) * 1e9)
      guard await loop.sleep(nanoseconds: nanoseconds) else { throw RunningStatement.Reason.userRequest.error }
      // PostgreSQL's void is an empty string in text.
      return .text("")
    case .setConfig(let name, let value, let isLocal):
      guard let name = try await text(name) else {
        throw SQLError(.invalidParameterValue, "SET requires parameter name")
      }
      return .text(
        try await change(name, to: try await text(value), isLocal: try await flag(isLocal), in: function, sink: sink))
    case .currentSetting(let name, let missingIsNull):
      guard let name = try await text(name) else { return .null }
      if let missingIsNull, try await flag(missingIsNull) {
        guard let value = try? settings.value(name) else { return .null }
        return .text(value)
      }
      return .text(try settings.value(name))
    }
  }

  /// Changes a setting, and tells the client of it if it is one that clients are told of.
  @discardableResult
  func change(
    _ name: String, to value: String?, isLocal: Bool, in function: FunctionContext = FunctionContext(),
    sink: any ResultSink
  ) async throws(SQLError) -> String {
    let key = name.lowercased()
    if let own = TransactionCharacteristics.Name(rawValue: key) {
      try setCharacteristic(key, to: value ?? settings.defaultCharacteristics.shown(own))
      return settings.currentCharacteristics.shown(own)
    }
    if key == "role" || key == "session_authorization" {
      try changeRole(key, to: value, isLocal: isLocal, in: function)
      try await report(sink)
      return try settings.value(key)
    }
    try rights(in: function).requireMaySet(key)
    if key == "apus.read_time", let value, !value.isEmpty {
      _ = try SystemTime.parse(value, now: transaction?.startTime ?? statementTime, settings: settings.format)
    }
    if key == "default_tablespace", let value { try checkDefaultTablespace(value) }
    let size = key.utf8.count + (value?.utf8.count ?? 0)
    try requireRoom(for: "The setting", size)
    let stored = try settings.set(name, to: value, isLocal: isLocal)
    // A savepoint keeps the value that was there before.
    if let transaction, !transaction.savepoints.isEmpty { transaction.savepointBytes += size }
    try await report(sink)
    return stored
  }

  /// Tells the client of reported settings that changed.
  func report(_ sink: any ResultSink) async throws(SQLError) {
    for changed in changedSettings() { try await sink.parameterStatus(name: changed.name, value: changed.value) }
  }

  /// Reaches any session of any node, this one as well.
  private func send(
    _ signal: SessionSignal, to processID: Expression, by rights: Rights, _ context: EvaluationContext,
    _ sink: any ResultSink
  ) async throws(SQLError) -> Datum {
    guard case .int4(let processID) = try await evaluate(processID, context) else { return .null }
    if try await maySend(signal, to: processID, by: rights) {
      if signal == .terminate, processID == facts.processID { throw RunningStatement.Reason.termination.error }
      if registry.signal(signal, to: processID) { return .bool(true) }
      if await dataPlane.signal(signal, to: processID) { return .bool(true) }
    }
    try await warn(SQLState(code: "01000"), "PID \(processID) is not a PostgreSQL backend process", sink)
    return .bool(false)
  }

  /// `setval`: at once and for everybody, whatever becomes of the transaction, unless that one has made or restarted the sequence.
  private func setValue(_ value: Int64, of object: TableDescriptor, isCalled: Bool) async throws(SQLError) {
    if !object.isTemporary { try requireWritable("setval()") }
    guard let sequence = object.sequence else { return }
    guard (sequence.minimum...sequence.maximum).contains(value) else {
      throw SQLError(
        .numericValueOutOfRange,
        "setval: value \(value) is out of bounds for sequence \"\(object.name)\" (\(sequence.minimum)..\(sequence.maximum))"
      )
    }
    let change = CatalogChange.restartSequence(object.id, isCalled ? .after(value) : .before(value))
    if let transaction = transaction?.data, dataPlane.catalog.pending[object.id]?.owner == transaction.id {
      _ = try await transaction.change(change, deadline: statementDeadline())
    } else {
      _ = try await dataPlane.change(change, deadline: statementDeadline())
    }
    if isCalled { sequenceValues.set(value, of: object.id) }
  }
}

extension SelectPlan {
  /// Whether it reads or locks rows by their whole keys and computes next to nothing here: a switch of threads would cost more.
  fileprivate var isLookup: Bool {
    guard case .table(_, let keys) = source, keys.isPoints, !keys.hasSpan, subqueries.isEmpty, sort.isEmpty else {
      return false
    }
    if case .plain = shape { return true } else { return false }
  }
}
