import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Built-in functions that are made of other ones.
extension ExpressionBinder {
  private static let replayFunctions: Set = [
    "pg_last_xact_replay_timestamp", "pg_last_wal_replay_lsn", "pg_last_wal_receive_lsn", "pg_is_wal_replay_paused",
    "pg_get_wal_replay_pause_state", "pg_wal_replay_pause", "pg_wal_replay_resume",
  ]

  /// - Returns: nil for a call of any function but a `ComposedFunction` or a `SessionRoutine`.
  mutating func composedCall(_ call: FunctionCallSyntax) throws(SQLError) -> OwnCall? {
    if let own = try sessionRoutineCall(call) { return own }
    if let own = try largeObjectComment(call) { return own }
    // A check of the lag would take their NULL for none.
    if let name = call.name.last, context.catalog.isStandby, Self.replayFunctions.contains(name) {
      throw .unsupported("\(name)() on a standby", hint: "apus standby status prints the lag.")
    }
    guard let name = call.name.last, ComposedFunction.exists(named: name),
      !FunctionCatalog.functions(named: name, in: context.dialect).isEmpty
    else { return nil }
    guard
      let builtIn = FunctionCatalog.functions(named: name, in: context.dialect).first(where: {
        $0.argumentTypes.count == call.arguments.count
      })
    else { throw try undefinedFunction(call) }
    if builtIn.isImplemented { return nil }
    var arguments: [Expression] = []
    for (place, type) in builtIn.argumentTypes.enumerated() {
      let takesRow = name.hasPrefix("_pg_true")
      arguments.append(takesRow ? try bind(call.arguments[place]) : try argument(call, place, SQLType(type)))
    }
    guard let function = ComposedFunction.descriptor(of: builtIn, taking: arguments.map(\.type)) else { return nil }
    var inner = context.withBuiltInNames
    (inner.names, inner.arguments, inner.commonTables) = (nil, nil, [:])
    var own = OwnCall(function: context.shaped(function), arguments: arguments, context: inner, location: call.location)
    (own.id, own.column) = (TableID(builtIn.id.rawValue), name)
    return own
  }

  /// What a function of the session is in a default or a check, which are stored bound; nil for any other call.
  mutating func storedCall(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard context.isInDefault || storesRoutines && context.calledFunctions != nil else { return nil }
    if name == "current_setting" { return try resolvedCall(name, call).1 }
    func leftToSession(_ id: FunctionID, _ arguments: [Expression], _ type: SQLType) -> Expression {
      .call(.routine, [.constant(.oid(id.rawValue), .oid)] + arguments, type)
    }
    if let fact = SessionFact(rawValue: name), call.arguments.isEmpty, fact != .processID || context.isInDefault,
      let function = FunctionCatalog.functions(named: name, in: context.dialect).first
    {
      return leftToSession(function.id, [], fact.type)
    }
    guard context.isInDefault, name == "nextval", call.arguments.count == 1 else { return nil }
    let given = try coerce(
      try bindUnsettled(call.arguments[0]), to: SQLType(.regclass), .explicit, at: call.arguments[0].location)
    let evaluation = EvaluationContext(
      statementTime: context.now, transactionTime: context.now, settings: context.format)
    guard !given.contains(where: { $0.type.representation == .text }),
      case .constant(.oid(let id), _) = given.foldConstants(evaluation),
      let sequence = context.catalog.tables[TableID(id)]
    else { return leftToSession(.nextValue, [try coerce(given, to: .text, .explicit, at: call.location)], .int8) }
    guard sequence.sequence != nil else { throw SQLError(.wrongObjectType, "\"\(sequence.name)\" is not a sequence") }
    context.calledFunctions?.note(sequence.id)
    return .call(.nextValue, [.constant(.oid(id), SQLType(.regclass))], .int8)
  }
}
