import Expressions
import Keys
import Schema
import SessionState
import Values

/// A call of a function that the session runs statement by statement, in the transaction of its caller.
package struct RoutineCall: Sendable {
  package var id: TableID
  /// With the types that polymorphic parameters have in this call.
  package var function: FunctionDescriptor
  /// What a column definition list expects of a function that returns `record`.
  package var fields: [RecordValue.Field]?
  /// Of the function in whose body the call stands, where the binder has put that body in the place of its call.
  package var caller = FunctionContext()
  /// Whether a policy makes the call, itself or in a subquery.
  package var isOfPolicy = false

  package init(_ id: TableID, _ function: FunctionDescriptor) { (self.id, self.function) = (id, function) }
}

/// A statement that is one such call: `CALL p(…)`, `SELECT f(…)` or `SELECT * FROM f(…)`.
package struct RoutinePlan<Query: QueryForm>: Sendable {
  package var call: RoutineCall
  /// Yields one row: the arguments.
  package var arguments: Query
  /// Whether each field of the result is a column.
  package var yieldsFields: Bool

  package init(call: RoutineCall, arguments: Query, yieldsFields: Bool) {
    self.call = call
    self.arguments = arguments
    self.yieldsFields = yieldsFields
  }
}

extension FunctionDescriptor {
  /// Whether it returns a set of values that an array can hold only inside of rows.
  package var gathersInRows: Bool { returnsSet && (result.kind.element != nil || result.kind.array == nil) }
}

extension SubqueryPlan {
  package var routineCall: RoutineCall? {
    switch kind {
    case .call(.routine(let call, _)), .call(.fold(let call, _, _, _)): call
    default: nil
    }
  }
}

extension SelectPlan {
  /// Whether it is one row of expressions, whose subqueries are all calls of the session.
  package var isRowOfValues: Bool {
    guard case .nothing = source, case .plain = shape else { return false }
    return filter == nil && limit == nil && offset == nil && windows.isEmpty && sets.isEmpty
      && subqueries.allSatisfy { if case .call = $0.kind { true } else { false } }
  }
}
