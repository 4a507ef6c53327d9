import Expressions
import Schema

extension SelectPlan {
  /// Has the gateway lock the rows of a table, after they have passed all conditions.
  /// - Parameter offset: where the table's columns begin in the source's row.
  package mutating func lockAtGateway(_ table: TableDescriptor, at offset: Int = 0, _ locking: RowLocking) {
    joinLocks.append(JoinLock(table: table, offset: offset, locking: locking))
  }
}
