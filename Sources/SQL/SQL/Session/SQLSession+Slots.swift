import Binder
import CatalogChanges
import Executor
import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionState
import SystemCatalog
import Values

/// The values that a statement takes from its session (`SlotSource`).
extension SQLSession {
  /// Computes the values that the statement takes from the session, in order.
  func filled(_ execution: Execution, hasSnapshot: Bool = false, sink: any ResultSink) async throws(SQLError)
    -> Executor
  {
    var executor = try await filled(execution.plan.slots, of: execution.executor, hasSnapshot: hasSnapshot, sink: sink)
    if execution.plan.writes { executor.evaluation = followingSettings(executor.evaluation) }
    attachValues(to: &executor, sink: sink)
    return executor
  }

  /// The executor with the values of some slots behind its parameters.
  func filled(_ slots: [SlotSource], of given: Executor, hasSnapshot: Bool = false, sink: any ResultSink)
    async throws(SQLError) -> Executor
  {
    let caller = CallingStatement(beginning: given.beginning, hasSnapshot: hasSnapshot, catalog: catalog)
    var (executor, parameters) = (given, given.evaluation.parameters)
    for slot in slots {
      parameters.append(try await value(of: slot, executor.evaluation, from: caller, sink: sink))
      executor = executor.with(parameters: parameters)
    }
    return executor
  }

  /// The same context, in which the `current_setting` of a stored default sees what the statement's calls have set.
  private func followingSettings(_ context: EvaluationContext) -> EvaluationContext {
    publishedSettings.current = settings
    let live = SessionNames(
      names, following: { [publishedSettings, settings] in publishedSettings.current ?? settings })
    var format = context.settings
    format.names = ObjectNames(live)
    return EvaluationContext(
      statementTime: context.statementTime, transactionTime: context.transactionTime, settings: format,
      parameters: context.parameters, random: context.random, clock: context.clock, isCanceled: { Task.isCancelled })
  }

  /// Gives an executor what it needs to call functions.
  func attachValues(to executor: inout Executor, sink: any ResultSink) {
    executor.calls = CallsOfStatement(
      CallingStatement(of: executor, in: catalog), in: self, routines.lockedVersions, codeRoles, sink: sink)
  }

  /// For stored expressions that call functions.
  func callingExecutor(_ context: EvaluationContext, from caller: CallingStatement, sink: any ResultSink)
    -> Executor
  {
    var executor = executor(parameters: context.parameters)
    executor.beginning = caller.beginning
    attachValues(to: &executor, sink: sink)
    return executor
  }

  func value(
    of slot: SlotSource, _ context: EvaluationContext, in function: FunctionContext = FunctionContext(),
    from caller: CallingStatement, sink: any ResultSink
  ) async throws(SQLError) -> Datum {
    if routines.isInRegionalAttempt, slot.isVolatile { try routines.endRegionalAttempt() }
    func text(_ expression: Expression) async throws(SQLError) -> String? {
      guard case .text(let text) = try await evaluate(expression, context) else { return nil }
      return text
    }
    func flag(_ expression: Expression) async throws(SQLError) -> Bool {
      if case .bool(true) = try await evaluate(expression, context) { true } else { false }
    }
    if let known = try standIn?.value(of: slot) { return known }
    switch slot {
    case .within(let function, let call):
      return try await value(of: call, context, in: function, from: caller, sink: sink)
    case .routine(var call, let arguments):
      if function.isRestricted { call.caller = function }
      call.caller.role = call.caller.role ?? function.role
      var values: Row = []
      for argument in arguments { values.append(try await evaluate(argument, context)) }
      return try await value(of: call, values, from: caller, sink: sink)
    case .fold(let step, let operands, let inputs, let first):
      var state = FoldState(try await evaluate(first, context), isStrict: step.function.isStrict)
      guard case .array(let inputs) = try await evaluate(inputs, context) else { return state.value }
      let executor = callingExecutor(context, from: caller, sink: sink)
      for input in inputs.elements {
        guard let row = state.row(for: input) else { continue }
        var values: Row = []
        for operand in operands { values.append(try await executor.value(ofStored: operand, row)) }
        state.value = try await value(of: step, values, from: caller, sink: sink)
      }
      return state.value
    case .domain(let id, let given):
      let value = try await evaluate(given, context)
      let isArray = given.type.kind.element != nil && catalog.tables[id]?.domain?.type.kind.element == nil
      if let domain = catalog.columnDomain(DeclaredType(id, isArray: isArray)) {
        var executor = callingExecutor(context, from: caller, sink: sink)
        executor.roleOfStoredCalls = function.role
        try await executor.require(domain, of: value)
      }
      return value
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
        throw standIn?.decline()
          ?? SQLError(
            .objectNotInPrerequisiteState, "currval of sequence \"\(name)\" is not yet defined in this session")
      }
      return .int8(value)
    case .lastValue:
      guard let last = sequenceValues.last, catalog.tables[last] != nil, let value = sequenceValues.value(of: last)
      else {
        throw standIn?.decline()
          ?? SQLError(.objectNotInPrerequisiteState, "lastval is not yet defined in this session")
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
    case .underSettings(let value, let arguments):
      var row: Row = []
      for argument in arguments { row.append(try await evaluate(argument, context)) }
      return try await queryLoop.compute(unless: value.isCheap) {
        [row, now = evaluation(parameters: [])] () throws(SQLError) in
        try value.evaluate(row: row, now)
      }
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
    case .cursorKey(let cursor, let table, let place):
      let named = routines.frames.last?.portalName(ofVariable: cursor)
      return try currentKey(of: named ?? cursor, in: table, place)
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
      return try await call(change, values, sink: sink)
    case .nextRun(let arguments):
      return try await CronSchedule.nextRun([evaluate(arguments[0], context), evaluate(arguments[1], context)])
    case .resetStatements(let arguments):
      try rights(in: function).requireSuperuser(to: "reset the statistics of statements")
      var values: [Datum] = []
      for argument in arguments { values.append(try await evaluate(argument, context)) }
      return try await resetStatements(values)
    case .sleep(let seconds):
      guard case .float8(let seconds) = try await evaluate(seconds, context) else { return .null }
      guard seconds > 0 else { return .text("") }
      let nanoseconds = UInt64(min(seconds, 1e9) * 1e9)
      guard await loop.sleep(nanoseconds: nanoseconds) else { throw RunningStatement.Reason.userRequest.error }
      // PostgreSQL's void is an empty string in text.
      return .text("")
    case .setConfig(let name, let value, let isLocal):
      guard let name = try await text(name) else {
        throw SQLError(.invalidParameterValue, "SET requires parameter name")
      }
      let (new, isLocal) = (try await text(value), try await flag(isLocal))
      defer { settings.endCall() }
      try settings.beginCall(with: clause(for: name, ofInlined: function).map { [$0] } ?? [])
      return .text(try await change(name, to: new, isLocal: isLocal, in: function, sink: sink))
    case .currentSetting(let name, let missingIsNull):
      guard let name = try await text(name) else { return .null }
      if let clause = clause(for: name, ofInlined: function) { return .text(clause.value) }
      if let missingIsNull, try await flag(missingIsNull) {
        guard let value = try? settings.value(name) else { return .null }
        return .text(value)
      }
      return .text(try settings.value(name))
    }
  }

  /// Of a function whose body is part of the statement. It can have no other clause than that of its path.
  private func clause(for name: String, ofInlined function: FunctionContext) -> RoutineTraits.Setting? {
    function.searchPath.flatMap { name.lowercased() == Settings.pathKey ? Settings.clause(ofPath: $0) : nil }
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
    publishedSettings.current = settings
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
      if processID == facts.processID {
        _ = registry.signal(signal, to: processID)
        // The signal reaches the statement's task only once that has been suspended.
        await Task.yield()
        throw (signal == .terminate ? RunningStatement.Reason.termination : .userRequest).error
      }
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
