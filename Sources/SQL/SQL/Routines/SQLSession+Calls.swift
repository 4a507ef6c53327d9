import Executor
import Expressions
import Keys
import Plan
import Planner
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// Calls of functions and procedures: what surrounds their statements.
extension SQLSession {
  /// PostgreSQL ends such a chain where its stack does. Here the frames are on the heap.
  private static let routineDepthMax = 1_000

  /// A statement that is one call.
  func run(_ plan: RoutinePlan, _ execution: Execution, sink: any ResultSink) async throws(SQLError) -> StatementResult
  {
    let function = plan.call.function
    let mayEndTransaction = function.traits.isProcedure && allowsTransactionEnd
    var executor = execution.executor
    let arguments: Row
    if plan.arguments.isRowOfValues {
      arguments = try await executor.row(of: plan.arguments, computingOn: queryLoop)
    } else {
      let data = try beginData()
      try await data.fixSnapshot()
      if !routines.keepsSnapshot { data.beginStatement() }
      executor.transaction = data
      arguments =
        try await executor.all(of: QueryThreadCursor(QueryStart(plan.arguments), executor, on: queryLoop), "A call")
        .first ?? []
    }
    let (yieldsFields, width) = (plan.yieldsFields, execution.plan.columns?.count ?? 0)
    let caller = CallingStatement(of: executor, in: catalog)
    let rows = try await rows(
      of: plan.call, arguments, from: caller, mayEndTransaction: mayEndTransaction, sink: sink
    ) { result in
      guard yieldsFields else { return [result] }
      return if case .record(let row) = result { row.values } else { Row(repeating: .null, count: width) }
    }
    if transaction?.data != nil { transaction?.statementCount += 1 }
    guard let columns = execution.plan.columns else { return .command(tag: "CALL") }
    return .rows(rows.cursor, columns: columns, function.traits.isProcedure ? .call : .select, count: nil)
  }

  /// `DO`.
  func run(anonymous body: String, sink: any ResultSink) async throws(SQLError) {
    var function = FunctionDescriptor(
      name: "", parameters: [], result: SQLType(.void), returnsSet: false, columns: [], body: body, isStrict: false,
      volatility: .volatile)
    function.traits.language = .plpgsql
    let frame = try self.frame(of: try CompiledRoutine(function, in: bindingContext()), [], sink: sink)
    frame.mayEndTransaction = allowsTransactionEnd
    try await run(frame, of: nil)
  }

  /// A call in the middle of a statement. A set is an array.
  func value(of routine: RoutineCall, _ arguments: Row, from caller: CallingStatement, sink: any ResultSink)
    async throws(SQLError) -> Datum
  {
    let function = routine.function
    var results: [Datum] = []
    if let builtIn = ReplicationFunction(routine.id) {
      let cursor = try await rows(of: builtIn, routine, arguments) { [$0] }.cursor
      results = try await executor(parameters: []).all(of: cursor, "A set in the select list").map { $0[0] }
    } else {
      results = try await call(routine, arguments, from: caller, mayEndTransaction: false, sink: sink)?.results ?? []
    }
    guard function.returnsSet else { return results.first ?? .null }
    let kind = function.gathersInRows ? .record : function.result.kind
    return .array(ArrayValue(results.map(function.element), of: kind))
  }

  /// A call in FROM: the elements of that array, each in a row.
  func rows(of routine: RoutineCall, _ arguments: Row, from caller: CallingStatement, sink: any ResultSink)
    async throws(SQLError) -> KeptRows
  {
    defer { publishedSettings.current = settings }
    return try await rows(of: routine, arguments, from: caller, mayEndTransaction: false, sink: sink) {
      [routine.function.element($0)]
    }
  }

  /// What `work_mem` does not hold of a set goes to a file.
  private func rows(
    of routine: RoutineCall, _ arguments: Row, from caller: CallingStatement, mayEndTransaction: Bool,
    sink: any ResultSink, _ make: @escaping (Datum) -> Row
  ) async throws(SQLError) -> KeptRows {
    if let builtIn = ReplicationFunction(routine.id) { return try await rows(of: builtIn, routine, arguments, make) }
    let frame = try await call(routine, arguments, from: caller, mayEndTransaction: mayEndTransaction, sink: sink) {
      guard routine.function.returnsSet else { return }
      var limits = self.executor(parameters: []).limits
      // A placement rule may forbid this node's disk, and nothing tells which tables the values have come from.
      if !self.dataPlane.catalog.tablespaces.isEmpty { limits.spillSpace = nil }
      $0.rows = (RowKeeper("The result of function \(routine.function.name)", limits), make)
    }
    guard routine.function.returnsSet else { return .memory([make(frame?.results.first ?? .null)]) }
    return try await frame?.rows?.keeper.finish() ?? .memory([])
  }

  /// Whether the `CALL` or `DO` that is starting may commit and roll back.
  private var allowsTransactionEnd: Bool {
    routines.frames.isEmpty ? transaction?.phase == .implicit && place.isAlone : routines.allowsTransactionEnd
  }

  /// - Returns: the frame with its results; nil where a strict function does not run.
  private func call(
    _ call: RoutineCall, _ arguments: Row, from caller: CallingStatement, mayEndTransaction: Bool,
    sink: any ResultSink, prepare: (RoutineFrame) -> Void = { _ in }
  ) async throws(SQLError) -> RoutineFrame? {
    let function = call.function
    if function.isStrict, arguments.contains(where: \.isNull) { return nil }
    let key = CompiledRoutine.Key(id: call.id, types: function.parameters.map(\.type.kind), fields: call.fields)
    let routine = try routines.routine(key, in: catalog) { () throws(SQLError) in
      // The plan of a cursor may be older than the catalog.
      var current = function
      if let stored = catalog.tables[call.id]?.function {
        (current.body, current.traits) = (stored.body, stored.traits)
      }
      return try CompiledRoutine(current, fields: call.fields, in: bindingContext())
    }
    let frame = try self.frame(of: routine, arguments, sink: sink)
    if function.volatility != .volatile {
      frame.beginning = caller.beginning
      frame.snapshot = caller.hasSnapshot || routines.keepsSnapshot ? .ofCaller : .own
      frame.catalogOfSnapshot =
        routines.frames.last?.catalogOfSnapshot ?? (frame.snapshot == .ofCaller ? caller.catalog : nil) ?? catalog
    }
    frame.mayEndTransaction =
      mayEndTransaction && !function.hasOwnContext && function.traits.settings.isEmpty
      && function.traits.language == .plpgsql
    frame.isOfPolicy = call.isOfPolicy || routines.frames.last?.isOfPolicy == true
    prepare(frame)
    try await run(frame, of: catalog.tables[call.id], within: call.caller)
    return frame
  }

  func frame(of routine: CompiledRoutine, _ arguments: Row, sink: any ResultSink) throws(SQLError) -> RoutineFrame {
    guard routines.frames.count < Self.routineDepthMax else {
      throw SQLError(
        .statementTooComplex, "stack depth limit exceeded",
        hint: "Functions may call each other \(Self.routineDepthMax) deep.")
    }
    let memory = MemoryShare(
      of: limits.execution.memory, bytesMax: min(limits.execution.memoryBytesMax, settings.workMemoryBytes))
    let frame = RoutineFrame(routine, sink: sink, memory: memory)
    let isSQL = routine.function.traits.language == .sql
    for (place, declared) in routine.parameters.enumerated() {
      guard let variable = isSQL ? declared.argument : place else { continue }
      let value = declared.mode.isInput ? declared.argument.map { arguments[$0] } ?? .null : .null
      let type = declared.parameter.type
      frame.declare(variable, TypedValue(.null, type), as: declared.parameter.declared)
      (frame.values[variable], frame.types[variable]) = (value, type.hasShape ? type : routine.type(of: value, type))
    }
    if let found = routine.program.found {
      frame.declare(found, TypedValue(.bool(false), .boolean))
      // `$0` stands before it.
      frame.types[found - 1] = routine.function.result.representation == .none ? .text : routine.function.result
    }
    return frame
  }

  /// Runs a function's body with its role and its settings, inside of the running statement.
  /// - Parameter object: nil for a body that has neither.
  func run(_ frame: RoutineFrame, of object: TableDescriptor?, within caller: FunctionContext = FunctionContext())
    async throws(SQLError)
  {
    let (outerPlace, outerFunction, outer) = (place, settings.function, transaction)
    let (data, count) = (outer?.data, outer?.statementCount ?? 0)
    if frame.snapshot != .ofCaller { frame.resumeCaller = data?.suspendStatement() }
    if frame.snapshot == .own { data?.beginStatement() }
    // No statement of the function is the first or the last of its transaction.
    place = StatementPlace(isAlone: false, isLast: false)
    if data != nil { outer?.statementCount += 1 }
    routines.frames.append(frame)
    var replaced: [RoutineTraits.Setting] = []
    defer {
      for setting in replaced.reversed() { _ = try? settings.exchange(setting.name, for: setting.value) }
      routines.frames.removeLast()
      (place, settings.function) = (outerPlace, outerFunction)
      if data != nil { outer?.statementCount = count }
      frame.resumeCaller?()
    }
    let around = outerPlace.callerOfPart ?? outerFunction
    settings.function = around
    let own = object.map(FunctionContext.init(of:)) ?? FunctionContext()
    if own != FunctionContext() || caller != FunctionContext() {
      var context = bindingContext()
      context.enter(caller)
      context.enter(own)
      settings.function = FunctionContext(
        role: own.role ?? caller.role ?? around.role,
        searchPath: (own.searchPath ?? caller.searchPath) == nil ? around.searchPath : context.searchPath)
    }
    for setting in frame.function.traits.settings {
      replaced.append(.init(name: setting.name, value: try settings.exchange(setting.name, for: setting.value)))
    }
    try await Interpreter(frame: frame).run(in: self)
  }

  /// A function that shares a snapshot takes a newer one for a table whose definition has changed since. A new index or a
  /// rewritten table has no rows in the older one.
  func renewSnapshot(of frame: RoutineFrame, for execution: Execution) {
    let catalog = catalog
    guard let then = frame.catalogOfSnapshot, then !== catalog, let data = transaction?.data,
      ReadScope(of: execution.plan, in: catalog, execution.executor.evaluation).tables
        .contains(where: { then.tables[$0.id]?.version != $0.version })
    else { return }
    if frame.snapshot == .ofCaller { frame.resumeCaller = data.suspendStatement() }
    (frame.snapshot, frame.beginning, frame.catalogOfSnapshot) = (.own, nil, catalog)
    data.beginStatement()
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
    if commits { return try await commitTransaction() }
    try await holdCursors()
    await rollBackTransaction()
  }
}

extension FunctionDescriptor {
  /// A value of its set as an array holds it.
  fileprivate func element(_ value: Datum) -> Datum {
    gathersInRows ? .record(RecordValue([value], fields: [RecordValue.Field(name: name, type: result)])) : value
  }
}
