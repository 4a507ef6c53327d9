import Expressions
import Values

package enum CheckedRow: Sendable {
  /// A row that is to be inserted.
  case proposed
  /// A row that is to be updated or deleted.
  case stored
  /// The same row with its new values.
  case updated
  /// A proposed row that has met no conflict.
  case inserted
}

/// A condition that each row of a write has to meet: of a policy, or of a view's `WITH CHECK OPTION`. The gateway tests it before
/// it writes the row.
package struct RowCheck<Query: QueryForm>: Sendable {
  package var subject: CheckedRow
  /// Over the table's row. NULL fails.
  package var condition: Expression
  package var subqueries: [SubqueryPlan<Query>]
  package var error: SQLError

  package init(_ subject: CheckedRow, condition: Expression, subqueries: [SubqueryPlan<Query>], error: SQLError) {
    self.subject = subject
    self.condition = condition
    self.subqueries = subqueries
    self.error = error
  }

  /// The columns of the row that it reads.
  package var columnsUsed: Set<Int> { Set(([condition] + subqueries.flatMap { $0.inputs }).flatMap(\.columnsUsed)) }
}

extension Expression {
  /// Whether it tells nothing of a row but its own value: no row makes it fail.
  package var isLeakproof: Bool {
    switch self {
    case .constant, .column, .placeholder, .parameter: return true
    case _ where !readsColumns && !isVolatile: return true
    case .and, .or, .not, .isNull, .isBool, .isDistinct, .inList, .inSession: break
    case .call(.rowAddress, _, _), .call(.rowVersion, _, _), .call(.inIntegerSet, _, _): break
    case .call(let function, let operands, _):
      guard Comparison(function) != nil, operands.allSatisfy(\.type.isSafeToCompare) else { return false }
    case .quantified(let function, let operand, _, _):
      guard Comparison(function) != nil, operand.type.isSafeToCompare else { return false }
    case .cast(let operand, let type, _):
      let kinds: [[TypeKind]] = [[.int2, .int4, .int8, .numeric], [.name, .varchar, .text]]
      let widens = kinds.contains { $0.drop { $0 != operand.type.kind }.contains(type.kind) }
      guard widens, type.modifier == .none else { return false }
    default: return false
    }
    return operands.allSatisfy(\.isLeakproof)
  }

  /// The same condition, computed only for rows that pass a barrier's. AND would go on behind a NULL.
  package func guarded(by barrier: Expression) -> Expression {
    .when([WhenClause(condition: barrier, result: self)], otherwise: .constant(.bool(false), .boolean), type)
  }
}

extension SQLType {
  /// The fields of two rows, or the elements of two arrays, may turn out to have no order.
  fileprivate var isSafeToCompare: Bool { representation != .record && representation != .array }
}
