import Binder
import CatalogChanges
import Executor
import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import SystemCatalog
import Values

/// Computes the values that a statement takes from its session (`SlotSource`).
struct SlotValues {
  private let context: EvaluationContext
  private let caller: CallingStatement
  private let sink: any ResultSink
  private let queryLoop: any Loop
  /// The function whose body is part of the statement, and has the slot.
  private var function = FunctionContext()

  init(_ context: EvaluationContext, of caller: CallingStatement, on queryLoop: any Loop, sink: any ResultSink) {
    self.context = context
    self.caller = caller
    self.queryLoop = queryLoop
    self.sink = sink
  }

  /// The executor of a statement, with the values of its slots behind its parameters.
  static func filled(
    _ execution: Execution, hasSnapshot: Bool = false, in session: isolated SQLSession, sink: any ResultSink
  ) async throws(SQLError) -> Executor {
    var executor = try await filled(
      execution.bound.slots, of: execution.executor, hasSnapshot: hasSnapshot, in: session, sink: sink)
    if execution.bound.writes { executor.evaluation = followingSettings(of: session, executor.evaluation) }
    session.attachValues(to: &executor, sink: sink)
    return executor
  }

  /// The same for any slots, which it computes in order.
  static func filled(
    _ slots: [SlotSource], of given: Executor, hasSnapshot: Bool = false, in session: isolated SQLSession,
    sink: any ResultSink
  ) async throws(SQLError) -> Executor {
    let caller = CallingStatement(beginning: given.beginning, hasSnapshot: hasSnapshot, catalog: session.catalog)
    var executor = given
    var parameters = given.evaluation.parameters
    for slot in slots {
      let values = SlotValues(executor.evaluation, of: caller, on: session.queryLoop, sink: sink)
      parameters.append(try await values.value(of: slot, in: session))
      executor.evaluation = executor.evaluation.with(parameters: parameters)
    }
    return executor
  }

  /// The same context, in which the `current_setting` of a stored default sees what the statement's calls have set.
  private static func followingSettings(of session: isolated SQLSession, _ context: EvaluationContext)
    -> EvaluationContext
  {
    let published = session.publishedSettings
    let settings = session.settings
    published.current = settings
    var format = context.settings
    format.names = ObjectNames(
      SessionNames(session.names, following: { published.current ?? settings }, at: session.knownNames.snapshot))
    return context.with(settings: format)
  }

  private func evaluate(_ expression: Expression) async throws(SQLError) -> Datum {
    if expression.isCheap { return try expression.evaluate(row: [], context) }
    return try await queryLoop.value(of: expression, context)
  }

  private func values(of arguments: [Expression]) async throws(SQLError) -> Row {
    var values: Row = []
    for argument in arguments { values.append(try await evaluate(argument)) }
    return values
  }

  private func text(_ expression: Expression) async throws(SQLError) -> String? {
    if case .text(let text) = try await evaluate(expression) { text } else { nil }
  }

  private func flag(_ expression: Expression) async throws(SQLError) -> Bool {
    if case .bool(true) = try await evaluate(expression) { true } else { false }
  }

  func value(of slot: SlotSource, in session: isolated SQLSession) async throws(SQLError) -> Datum {
    if session.routines.isInRegionalAttempt, slot.isVolatile { try session.routines.endRegionalAttempt() }
    if let known = try session.remoteSession?.value(of: slot) { return known }
    if slot.outlastsRollback { session.recording.stop(.sideEffect) }
    switch slot {
    case .within(let function, let call):
      var inner = self
      inner.function = function
      return try await inner.value(of: call, in: session)
    case .routine(var call, let arguments):
      if function.isRestricted { call.caller = function }
      call.caller.role = call.caller.role ?? function.role
      let values = try await self.values(of: arguments)
      return try await session.value(of: call, values, from: caller, sink: sink)
    case .fold(let step, let operands, let inputs, let first):
      var state = FoldState(try await evaluate(first), isStrict: step.function.isStrict)
      guard case .array(let inputs) = try await evaluate(inputs) else { return state.value }
      let executor = session.callingExecutor(context, from: caller, sink: sink)
      for input in inputs.elements {
        guard let row = state.row(for: input) else { continue }
        var values: Row = []
        for operand in operands { values.append(try await executor.value(ofStored: operand, row)) }
        state.value = try await session.value(of: step, values, from: caller, sink: sink)
      }
      return state.value
    case .domain(let id, let given):
      let value = try await evaluate(given)
      let isArray = given.type.kind.element != nil && session.catalog.tables[id]?.domain?.type.kind.element == nil
      if let domain = session.catalog.columnDomain(DeclaredType(id, isArray: isArray)) {
        var executor = session.callingExecutor(context, from: caller, sink: sink)
        executor.roleOfStoredCalls = function.role
        try await executor.require(domain, of: value)
      }
      return value
    case .nextValue(let name):
      return try await nextValues(of: name, count: 1, in: session)?.first.map(Datum.int8) ?? .null
    case .currentValue(let name):
      guard let name = try await text(name) else { return .null }
      let sequence = try session.sequence(named: name, needing: [.usage, .select], in: function)
      guard let value = session.sequenceValues.value(of: sequence.id) else {
        throw session.remoteSession?.decline()
          ?? SQLError(
            .objectNotInPrerequisiteState, "currval of sequence \"\(name)\" is not yet defined in this session")
      }
      return .int8(value)
    case .lastValue:
      guard let last = session.sequenceValues.last, session.catalog.tables[last] != nil,
        let value = session.sequenceValues.value(of: last)
      else {
        throw session.remoteSession?.decline()
          ?? SQLError(.objectNotInPrerequisiteState, "lastval is not yet defined in this session")
      }
      if let sequence = session.catalog.tables[last] {
        try session.rights(in: function).require([.usage, .select], on: sequence)
      }
      return .int8(value)
    case .advisory(let call, let arguments):
      let keys = try await self.values(of: arguments)
      let result = try await session.advisory(call, keys, sink: sink)
      session.recording.sink.note(lock: keys, result: result)
      return result
    case .setValue(let name, let value, let isCalled):
      guard let name = try await text(name), case .int8(let value) = try await evaluate(value) else {
        return .null
      }
      let sequence = try session.sequence(named: name, needing: .update, in: function)
      try await setValue(value, of: sequence, isCalled: try await flag(isCalled), session)
      return .int8(value)
    case .underSettings(let value, let arguments):
      let row = try await self.values(of: arguments)
      return try await queryLoop.compute(unless: value.isCheap) {
        [row, now = session.evaluation(parameters: [])] () throws(SQLError) in
        try value.evaluate(row: row, now)
      }
    case .outerColumn: return .null
    case .setSeed(let seed):
      guard case .float8(let seed) = try await evaluate(seed) else { return .null }
      session.seededRandom = try SetSeedRandom(seed)
      return .text("")
    case .seededRandom: return .float8(session.seededRandom?.next() ?? Double(context.random() >> 11) * 0x1p-53)
    case .exportSnapshot: return .text(try await session.exportSnapshot())
    case .distribute(let arguments):
      let values = try await self.values(of: arguments)
      return try await DistributionCall.run(values, as: function, in: session, sink: sink)
    case .fact(let fact): return session.value(of: fact)
    case .cancelBackend(let processID):
      return try await send(.cancel, to: processID, session)
    case .terminateBackend(let processID):
      return try await send(.terminate, to: processID, session)
    case .blockingBackends(let processID):
      guard case .int4(let processID) = try await evaluate(processID) else { return .null }
      let blocking = await session.dataPlane.openTransactions().processIDs(blocking: processID)
      return .array(ArrayValue(blocking.map { .int4($0) }, of: .int4))
    case .cursorKey(let cursor, let table, let place):
      let named = session.routines.frames.last?.portalName(ofVariable: cursor)
      return try session.currentKey(of: named ?? cursor, in: table, place)
    case .sequenceState(let sequence, let lastAlone):
      guard case .oid(let oid) = try await evaluate(sequence) else { return .null }
      if let object = session.catalog.tables[TableID(oid)], object.sequence != nil {
        try session.rights(in: function).require(lastAlone ? [.usage, .select] : .select, on: object)
      }
      guard let (value, isCalled) = try await session.state(ofSequence: oid) else { return .null }
      if lastAlone { return isCalled ? .int8(value) : .null }
      return .array(ArrayValue([.int8(value), .int8(isCalled ? 1 : 0)], of: .int8))
    case .notify(let channel, let payload):
      try session.notify(channel: try await text(channel) ?? "", payload: try await text(payload) ?? "")
      return .text("")
    case .size(let function, let object, let fork):
      guard let fork = try await text(fork ?? .constant(.text("main"), .text)) else { return .null }
      return try await session.sizes.size(function, of: try await evaluate(object), fork: fork, in: session)
    case .node(let change, let arguments):
      try session.rights(in: function).requireSuperuser(to: "change or check nodes, tablets or the cluster")
      let values = try await self.values(of: arguments)
      return try await NodeFunctions(of: session).call(change, values, in: session, sink: sink)
    case .nextRun(let arguments):
      return try await CronSchedule.nextRun([evaluate(arguments[0]), evaluate(arguments[1])])
    case .resetStatements(let arguments):
      try session.rights(in: function).requireSuperuser(to: "reset the statistics of statements")
      let values = try await self.values(of: arguments)
      return try await resetStatements(values, session)
    case .sleep(let seconds):
      guard case .float8(let seconds) = try await evaluate(seconds) else { return .null }
      guard seconds > 0 else { return .text("") }
      let nanoseconds = UInt64(min(seconds, 1e9) * 1e9)
      guard await session.loop.sleep(nanoseconds: nanoseconds) else { throw RunningStatement.Reason.userRequest.error }
      // PostgreSQL's void is an empty string in text.
      return .text("")
    case .setConfig(let name, let value, let isLocal):
      guard let name = try await text(name) else {
        throw SQLError("22004", "SET requires parameter name")
      }
      let new = try await text(value)
      let isLocal = try await flag(isLocal)
      let clause = clause(for: name)
      defer { if clause != nil { session.settings.endCall() } }
      if let clause { try session.settings.beginCall(with: [clause]) }
      return .text(try await session.change(name, to: new, isLocal: isLocal, in: function, sink: sink))
    case .currentSetting(let name, let missingIsNull):
      guard let name = try await text(name) else { return .null }
      if let clause = clause(for: name) { return .text(clause.value) }
      if let missingIsNull, try await flag(missingIsNull) {
        guard let value = try? session.settings.value(name) else { return .null }
        return .text(value)
      }
      return .text(try session.settings.value(name))
    }
  }

  /// `nextval`, so many times.
  /// - Returns: nil for NULL, and for one of the other sequences.
  func nextValues(of name: Expression, count: Int, besides others: [TableID] = [], in session: isolated SQLSession)
    async throws(SQLError) -> [Int64]?
  {
    try session.routines.endRegionalAttempt()
    guard let name = try await text(name) else { return nil }
    let sequence = try session.sequence(named: name, needing: [.usage, .update], in: function)
    if others.contains(sequence.id) { return nil }
    if !sequence.isTemporary { try session.requireWritable("nextval()") }
    let user = SequenceUser(
      transaction: session.transaction?.data?.id,
      lockTimeoutMilliseconds: UInt64(session.settings.lockTimeoutMilliseconds), deadline: session.statementDeadline())
    var values = session.recording.draws.repeated(count, of: sequence.id)
    if values.count < count {
      let new = try await session.dataPlane.nextValues(of: sequence.id, count: count - values.count, for: user)
      values = values.isEmpty ? new : values + new
    }
    guard values.count == count, let last = values.last else {
      throw SQLError(.internalError, "too few sequence values")
    }
    session.recording.draws.note(values, of: sequence.id)
    session.sequenceValues.took(last, of: sequence.id)
    return values
  }

  /// Of a function whose body is part of the statement. It can have no other clause than that of its path.
  private func clause(for name: String) -> RoutineTraits.Setting? {
    function.searchPath.flatMap { name.lowercased() == Settings.pathKey ? Settings.clause(ofPath: $0) : nil }
  }

  /// Reaches any session of any node, this one as well.
  private func send(
    _ signal: SessionSignal, to processID: Expression, _ session: isolated SQLSession
  ) async throws(SQLError) -> Datum {
    guard case .int4(let processID) = try await evaluate(processID) else { return .null }
    if try await session.maySend(signal, to: processID, by: session.rights(in: function)) {
      if processID == session.facts.processID {
        _ = session.registry.signal(signal, to: processID)
        // The signal reaches the statement's task only once that has been suspended.
        await Task.yield()
        throw (signal == .terminate ? RunningStatement.Reason.termination : .userRequest).error
      }
      if session.registry.signal(signal, to: processID) { return .bool(true) }
      if await session.dataPlane.signal(signal, to: processID) { return .bool(true) }
    }
    try await session.warn(SQLState(code: "01000"), "PID \(processID) is not a PostgreSQL backend process", sink)
    return .bool(false)
  }

  /// `setval`: at once and for everybody, whatever becomes of the transaction, unless that one has made or restarted the sequence.
  private func setValue(_ value: Int64, of object: TableDescriptor, isCalled: Bool, _ session: isolated SQLSession)
    async throws(SQLError)
  {
    if !object.isTemporary { try session.requireWritable("setval()") }
    guard let sequence = object.sequence else { return }
    guard (sequence.minimum...sequence.maximum).contains(value) else {
      throw SQLError(
        .numericValueOutOfRange,
        "setval: value \(value) is out of bounds for sequence \"\(object.name)\" (\(sequence.minimum)..\(sequence.maximum))"
      )
    }
    let change = CatalogChange.restartSequence(object.id, isCalled ? .after(value) : .before(value))
    if let data = session.transaction?.data, session.dataPlane.catalog.pending[object.id]?.owner == data.id {
      _ = try await data.change(change, deadline: session.statementDeadline())
    } else {
      _ = try await session.dataPlane.change(change, deadline: session.statementDeadline())
    }
    if isCalled { session.sequenceValues.set(value, of: object.id) }
  }

  /// `pg_stat_statements_reset(userid, dbid, queryid)`, on all live nodes; 0 matches all.
  private func resetStatements(_ arguments: [Datum], _ session: isolated SQLSession) async throws(SQLError) -> Datum {
    guard case .oid(let user) = arguments[0], case .oid(let database) = arguments[1], case .int8(let id) = arguments[2]
    else { return .null }
    var filter = StatementFilter()
    if id != 0 { filter.id = id }
    if user != 0 { filter.role = RoleID(user) }
    if database != 0 {
      filter.database =
        ServerCatalog.databases(session.dataPlane, session.facts).first { $0.oid == database }?.name ?? ""
    }
    await session.registry.statements.resetCluster(filter)
    return .text("")
  }
}

extension SlotSource {
  /// Whether it has an effect that a replay of its transaction would repeat.
  fileprivate var outlastsRollback: Bool {
    switch self {
    case .advisory(let call, _): !call.isOfTransaction
    case .setValue, .cancelBackend, .terminateBackend, .node, .exportSnapshot, .distribute, .resetStatements: true
    default: false
    }
  }
}
