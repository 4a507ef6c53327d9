import Binder
import Executor
import Expressions
import Keys
import Plan
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// Calls of functions and procedures: what surrounds their statements.
extension SQLSession {
  /// A statement that is one call.
  func run(_ plan: RoutinePlan<SelectPlan>, _ execution: Execution, sink: any ResultSink) async throws(SQLError)
    -> StatementResult
  {
    let function = plan.call.function
    let mayEndTransaction = function.traits.isProcedure && allowsTransactionEnd
    var executor = execution.executor
    // A function among the arguments may change definitions.
    let firstCatalog = catalog
    let arguments: Row
    if plan.arguments.isRowOfValues {
      arguments = try await executor.row(of: plan.arguments, computingOn: queryLoop)
    } else {
      guard case .routine(let planned) = try await optimize(execution).plan.body else {
        throw SQLError(.internalError, "a statement that is no call")
      }
      let data = try beginData()
      try await data.takeSnapshot(for: .transaction)
      if !routines.keepsSnapshot { data.beginStatement(reading: nil) }
      executor.transaction = data
      arguments =
        try await executor.all(of: QueryDriver(planned.arguments, executor, on: queryLoop).rows, "A call")
        .first ?? []
    }
    let (yieldsFields, width) = (plan.yieldsFields, execution.bound.columns?.count ?? 0)
    let caller = CallingStatement(of: executor, in: firstCatalog)
    let rows = try await rows(
      of: plan.call, arguments, from: caller, mayEndTransaction: mayEndTransaction, sink: sink
    ) { result in
      guard yieldsFields else { return [result] }
      return if case .record(let row) = result { row.values } else { Row(nulls: width) }
    }
    if transaction?.data != nil { transaction?.noteStatement() }
    guard let columns = execution.bound.columns else { return .command(tag: "CALL") }
    return .rows(rows.reader, columns: columns, function.traits.isProcedure ? .call : .select, count: nil)
  }

  /// `DO`.
  func run(anonymous body: String, sink: any ResultSink) async throws(SQLError) {
    var function = FunctionDescriptor(
      name: "", parameters: [], result: SQLType(.void), returnsSet: false, columns: [], body: body, isStrict: false,
      volatility: .volatile)
    function.traits.language = .plpgsql
    let frame = RoutineFrame(CallSite(try CompiledRoutine(function, in: bindingContext())), [], sink: sink)
    frame.mayEndTransaction = allowsTransactionEnd
    try await RoutineMachine(routineEnvironment()).run(frame, in: self)
  }

  /// A call in the middle of a statement. A set is an array.
  func value(of routine: RoutineCall, _ arguments: Row, from caller: CallingStatement, sink: any ResultSink)
    async throws(SQLError) -> Datum
  {
    let function = routine.function
    var results: [Datum] = []
    if let builtIn = SessionRoutine(routine.id) {
      let kept = try await rows(of: builtIn, routine, arguments, from: caller) { [$0] }
      // The limit for sets is not meant for one large value.
      if !function.returnsSet, case .memory(let rows) = kept { return rows.first?.first ?? .null }
      let cursor = kept.reader
      results = try await executor(parameters: []).all(of: cursor, "A set in the select list").map { $0[0] }
    } else {
      let frame = try await call(routine, arguments, from: caller, mayEndTransaction: false, sink: sink) {
        guard function.returnsSet else { return }
        let limits = self.limits.execution
        $0.memory = MemoryShare(of: limits.memory, bytesMax: min(limits.memoryBytesMax, self.settings.workMemoryBytes))
      }
      guard function.returnsSet else { return frame?.result ?? .null }
      results = frame?.results ?? []
    }
    guard function.returnsSet else { return results.first ?? .null }
    let kind = function.gathersInRows ? .record : function.result.kind
    return .array(ArrayValue(results.map(function.element), of: kind))
  }

  /// A call in FROM: the elements of that array, each in a row.
  func rows(of routine: RoutineCall, _ arguments: Row, from caller: CallingStatement, sink: any ResultSink)
    async throws(SQLError) -> KeptRows
  {
    try await rows(of: routine, arguments, from: caller, mayEndTransaction: false, sink: sink) {
      [routine.function.element($0)]
    }
  }

  /// What `work_mem` does not hold of a set goes to a file.
  private func rows(
    of routine: RoutineCall, _ arguments: Row, from caller: CallingStatement, mayEndTransaction: Bool,
    sink: any ResultSink, _ make: @escaping (Datum) -> Row
  ) async throws(SQLError) -> KeptRows {
    if let builtIn = SessionRoutine(routine.id) {
      return try await rows(of: builtIn, routine, arguments, from: caller, make)
    }
    let frame = try await call(routine, arguments, from: caller, mayEndTransaction: mayEndTransaction, sink: sink) {
      guard routine.function.returnsSet else { return }
      var limits = self.executor(parameters: []).limits
      // A placement rule may forbid this node's disk, and nothing tells which tables the values have come from.
      if !self.dataPlane.catalog.tablespaces.isEmpty { limits.spillSpace = nil }
      $0.keeper = ResultRows(RowKeeper("The result of function \(routine.function.name)", limits), make: make)
    }
    guard routine.function.returnsSet else { return .memory([make(frame?.result ?? .null)]) }
    return try await frame?.keeper?.finish() ?? .memory([])
  }

  private func rows(
    of builtIn: SessionRoutine, _ routine: RoutineCall, _ arguments: Row, from caller: CallingStatement,
    _ make: @escaping (Datum) -> Row
  )
    async throws(SQLError) -> KeptRows
  {
    switch builtIn {
    case .replication(let function): return try await rows(of: function, routine, arguments, make)
    case .largeObject(let function):
      if arguments.contains(where: \.isNull) { return .memory([make(.null)]) }
      let value = try await LargeObjectCall.value(
        of: function, arguments, as: rights(in: routine.caller), from: caller, in: self)
      return .memory([make(value)])
    case .event(let function):
      let fields = routine.function.columns.map { RecordValue.Field(name: $0.name, type: $0.type) }
      return .memory(
        try EventTriggerRun.rows(of: function, in: self).map { make(.record(RecordValue($0, fields: fields))) })
    }
  }

  /// Whether the `CALL` or `DO` that is starting may commit and roll back. One that is replayed did neither the first time.
  private var allowsTransactionEnd: Bool {
    if recording.isReplaying { return false }
    return routines.frames.isEmpty ? transaction?.phase == .implicit && place.isAlone : routines.allowsTransactionEnd
  }

  /// - Returns: the frame with its results; nil where a strict function does not run.
  private func call(
    _ call: RoutineCall, _ arguments: Row, from caller: CallingStatement, mayEndTransaction: Bool,
    sink: any ResultSink, prepare: (RoutineFrame) -> Void
  ) async throws(SQLError) -> RoutineFrame? {
    let function = call.function
    if function.isStrict, arguments.contains(where: \.isNull) { return nil }
    let frame = RoutineFrame(try site(of: call, from: caller), arguments, sink: sink)
    frame.mayEndTransaction =
      mayEndTransaction && !function.hasOwnContext && function.traits.settings.isEmpty
      && function.traits.language == .plpgsql
    prepare(frame)
    try await RoutineMachine(routineEnvironment()).run(frame, in: self)
    return frame
  }

  /// - Parameter statement: nil for a call in a formula.
  func site(of call: RoutineCall, from statement: CallingStatement?) throws(SQLError) -> CallSite {
    let (function, catalog) = (call.function, catalog)
    let key = CompiledRoutine.Key(
      id: call.id, types: function.parameters.map(\.type.kind), declared: function.parameters.map(\.declared),
      fields: call.fields, collation: function.inputCollation?.oid)
    let routine = try routines.routine(key, in: catalog, bindingContext()) { context throws(SQLError) in
      // The plan of a cursor may be older than the catalog.
      var current = function
      if let stored = catalog.tables[call.id]?.function {
        (current.body, current.traits) = (stored.body, stored.traits)
      }
      return try CompiledRoutine(current, fields: call.fields, in: context)
    }
    let site = CallSite(routine, of: catalog.tables[call.id], within: context(of: call))
    (site.statement, site.isOfFormula, site.isOfPolicy) = (statement, statement == nil, call.isOfPolicy)
    return site
  }

  /// `COMMIT` and `ROLLBACK` in a procedure.
  func endTransactionOfRoutine(commits: Bool, chains: Bool) async throws(SQLError) {
    for portal in routines.loopPortals where portal.hold == .none { portal.hold = .wanted }
    let characteristics = settings.currentCharacteristics
    // The rest of the procedure needs a transaction, also to handle an error of this one.
    defer {
      let began = exchange(&statementTime, with: now())
      beginImplicitTransaction()
      statementTime = began
      if chains { settings.setCharacteristics(characteristics) }
    }
    if commits {
      try await commitTransaction()?.finish()
      return
    }
    _ = try await portals.hold()
    await rollBackTransaction()
  }
}

extension FunctionDescriptor {
  /// A value of its set as an array holds it.
  fileprivate func element(_ value: Datum) -> Datum {
    gathersInRows ? .record(RecordValue([value], fields: [RecordValue.Field(name: name, type: result)])) : value
  }
}
