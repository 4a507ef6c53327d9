import Expressions
import Schema

extension SelectPlan {
  /// Has the gateway lock the rows of its one table, after they have passed all conditions.
  package mutating func lockAtGateway(_ table: TableDescriptor, _ locking: RowLocking) {
    joinLocks.append(JoinLock(table: table, offset: shape.projection.count, locking: locking))
    shape.projection += table.types.enumerated().map { Expression.column($0.offset, $0.element) }
  }
}
