import Expressions
import Keys
import Plan
import Runtime
import Schema
import SessionState
import Values

/// A function of the session that a query calls row after row. A call that only computes stays on the query's thread.
package protocol RepeatedFunction: AnyObject {
  /// - Returns: with the value, whether the call has stayed there.
  func value(for arguments: Row) async throws(SQLError) -> (value: Datum, isQuick: Bool)
}

/// Calls of functions that the session runs.
extension Executor {
  /// The row of a query that `isRowOfValues`, without any operator.
  package func row(of plan: SelectPlan, computingOn loop: any Loop) async throws(SQLError) -> Row {
    var results: [Expression?] = []
    for subquery in plan.subqueries {
      let applied = subquery.asCall.mappingInputs { $0.putting(results) }
      let value = try await loop.compute(unless: applied.inputs.allSatisfy(\.isCheap)) { () throws(SQLError) in
        try await AppliedSubquery(applied, at: 0, self) { $0 }.value(for: [])
      }
      results.append(.constant(value, subquery.type))
    }
    var row: Row = []
    for value in plan.shape.projection.prefix(plan.visibleCount) {
      row.append(try await loop.value(of: results.isEmpty ? value : value.putting(results), evaluation))
    }
    return row
  }

  /// The rows of a function in FROM.
  func rows(of call: RoutineCall, _ arguments: [Expression]) async throws(SQLError) -> any Operator {
    guard let calls else { throw SQLError(.internalError, "a function of the session without one") }
    let values = try arguments.map { argument throws(SQLError) in try argument.evaluate(row: [], evaluation) }
    return try await calls.rows(of: call, values).reader
  }

  /// The value of a call that is the same for all rows; nil where each row has to ask for it.
  func result(ofCall subquery: PhysicalSubquery) async throws(SQLError) -> Expression? {
    guard !subquery.isOrderedCall, subquery.outer.allSatisfy({ !$0.value.readsColumns && !$0.value.isVolatile }),
      !subquery.guards.contains(where: { $0.hasPlaceholder() })
    else { return nil }
    // The value may choose keys, so conditions on the row do not hold it back.
    var call = subquery
    call.guards.removeAll(where: \.readsColumns)
    return .constant(try await AppliedSubquery(call, at: 0, self) { $0 }.value(for: []), call.type)
  }

  /// The value of a default or a check that calls functions of the session (`FunctionID.routine`).
  package func value(ofStored expression: Expression, _ row: Row) async throws(SQLError) -> Datum {
    guard expression.callsRoutine else { return try withStoredRole(expression).evaluate(row: row, evaluation) }
    switch expression {
    case .when(let clauses, let otherwise, _):
      for clause in clauses {
        if case .bool(true) = try await value(ofStored: clause.condition, row) {
          return try await value(ofStored: clause.result, row)
        }
      }
      guard let otherwise else { return .null }
      return try await value(ofStored: otherwise, row)
    default: break
    }
    var operands: [Expression] = []
    for operand in expression.operands {
      let value = try await self.value(ofStored: operand, row)
      switch (expression, value) {
      case (.and, .bool(false)), (.or, .bool(true)): return value
      case (.coalesce, _) where !value.isNull: return value
      default: operands.append(.constant(value, operand.type))
      }
    }
    guard case .call(.routine, _, _) = expression else {
      var rest = operands[...]
      return try expression.mapOperands { rest.popFirst() ?? $0 }.evaluate(row: row, evaluation)
    }
    guard case .constant(.oid(let id), _)? = operands.first, let calls,
      let source = SlotSource(storedCallOf: id, Array(operands.dropFirst()), in: catalog)
    else { throw SQLError(.internalError, "a stored call without its function or its session") }
    guard let role = roleOfStoredCalls else { return try await calls.value(of: source, evaluation) }
    let context = calls.codeRoles?.context(as: role) ?? FunctionContext(role: role)
    return try await calls.value(of: .within(context, source), evaluation)
  }

  /// With `roleOfStoredCalls` for `current_user`.
  func withStoredRole(_ expression: Expression) -> Expression {
    guard let role = roleOfStoredCalls else { return expression }
    return expression.replacing { node in
      guard case .call(let id, _, let type) = node, FunctionCatalog.function(id)?.name == "current_user" else {
        return nil
      }
      return .constant(.text(facts.shownName(of: role, in: catalog)), type)
    }
  }

  /// For the action of a foreign key on a table. The role that causes it need not trust that table's defaults and checks.
  func asOwner(of table: TableDescriptor) -> Executor {
    var executor = self
    executor.roleOfStoredCalls = table.access.owner
    return executor
  }
}
