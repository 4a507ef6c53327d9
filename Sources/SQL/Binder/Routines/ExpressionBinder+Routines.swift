import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Calls of functions whose statements the session runs.
extension ExpressionBinder {
  /// The function's value, which is an array for a set.
  mutating func routineValue(_ call: OwnCall) throws(SQLError) -> Expression {
    guard subqueries != nil else { return try storedValue(call) }
    let function = call.function
    let element =
      function.gathersInRows
      ? context.shapes.type(of: [.init(name: call.column, type: function.result)]) : function.result
    let type = function.returnsSet ? SQLType(element.kind.array ?? .textArray, element.modifier) : element
    return sessionCall(.routine(routine(of: call), call.arguments), of: call.id, type)
  }

  /// A value that the session computes for each row, by running the functions of an object.
  mutating func sessionCall(_ source: SlotSource, of object: TableID, _ type: SQLType) -> Expression {
    context.routineUse.note()
    if isInFrame, !readsRow(source) {
      context.sessionLog.note(source)
      return parameters.addSlot(source, type: type)
    }
    return guardedCall(source, type, writtenAs: [.constant(.oid(object.rawValue), .oid)] + source.arguments)
  }

  func routine(of call: OwnCall) -> RoutineCall {
    var routine = RoutineCall(call.id, call.function)
    routine.caller = context.function
    routine.isOfPolicy = context.roles.isInPolicy && context.roles.policyTime != .then
    if call.function.columns.isEmpty, call.function.declaredResult == nil {
      routine.fields = context.shapes.fields(of: call.function.result)
    }
    return routine
  }

  /// A call where there is no query around it, as in a default, a check or an index.
  private mutating func storedValue(_ call: OwnCall) throws(SQLError) -> Expression {
    let function = call.function
    let declared = context.catalog.tables[call.id]?.function
    let isPlain = !function.returnsSet && declared?.parameters.allSatisfy { !$0.type.kind.isPolymorphic } ?? false
    if storesRoutines, isPlain {
      var operands = [.constant(.oid(call.id.rawValue), .oid)] + call.arguments
      if let collation = function.inputCollation, SessionRoutine(call.id) == nil {
        operands.append(Expression(naming: collation))
      }
      return .call(.routine, operands, function.result)
    }
    if function.volatility != .immutable, clause.hasPrefix("index") || clause.hasPrefix("column generation") {
      // The caller refuses it, as it is not immutable.
      return .call(.routine, [.constant(.oid(call.id.rawValue), .oid)] + call.arguments, function.result)
    }
    if !call.isRecursive, SessionRoutine(call.id) == nil || !function.body.isEmpty,
      let value = ProgramInliner.value(of: call), !losesContext(of: call, in: value)
    {
      return call.premise.map { .when([WhenClause(condition: $0, result: value)], otherwise: nil, value.type) } ?? value
    }
    throw .unsupported(
      "the function \(function.name) in \(clause)",
      hint: "Here a function may only assign, branch and return, and may not read tables.", at: call.location)
  }

  /// Whether a stored copy of a function's body would ask the session for what the function's own role or search path decides.
  func losesContext(of call: OwnCall, in body: Expression) -> Bool {
    context.calledFunctions != nil && call.context.function != FunctionContext() && body.storedNeedsCatalog
  }

  /// A stored default as part of a statement: the session runs its calls for each row.
  mutating func callingRoutines(in stored: Expression) -> Expression {
    guard stored.callsRoutine, subqueries != nil else { return stored }
    var operands = stored.operands.map { callingRoutines(in: $0) }[...]
    guard case .call(.routine, _, let type) = stored, case .constant(.oid(let id), _)? = operands.popFirst(),
      let source = SlotSource(storedCallOf: id, Array(operands), in: context.catalog)
    else { return stored.mapOperands { operands.popFirst() ?? $0 } }
    context.routineUse.note()
    return callForEachRow(source, Array(operands), type)
  }
}
