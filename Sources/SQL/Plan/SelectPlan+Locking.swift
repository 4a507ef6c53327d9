import Expressions
import Schema

extension SelectPlan {
  /// Has the gateway lock the rows of a table, after they have passed all conditions.
  /// - Parameter offset: where the table's columns begin in the source's row.
  package mutating func lockAtGateway(_ table: TableDescriptor, at offset: Int = 0, _ locking: RowLocking) {
    joinLocks.append(JoinLock(table: table, offset: offset, locking: locking))
  }

  /// Whether it makes calls with effects, all of them for output columns that do not sort. A locking query makes these for one row
  /// after the other, each before that row's lock.
  package var hasEffectsInOutputOnly: Bool {
    guard case .plain(let output) = shape, subqueries.contains(where: \.hasEffects) else { return false }
    var early = sort.map { output[$0.column] } + (filter.map { [$0] } ?? [])
    if case .joined(let tree) = source { early += tree.conditions }
    return !early.contains(where: \.isVolatile)
      && !subqueries.asked(by: Set(early.flatMap(\.columnsUsed))).contains { subqueries[$0].hasEffects }
  }
}
