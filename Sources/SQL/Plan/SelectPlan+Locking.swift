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
    var conditions = filter.map { [$0] } ?? []
    if case .joined(let tree) = source { conditions += tree.conditions }
    return hasEffectsBehindSort && !hasEffects(conditions)
  }

  /// Whether its output has effects, and the columns by which it sorts have none.
  package var hasEffectsBehindSort: Bool {
    guard case .plain(let output) = shape, subqueries.contains(where: \.hasEffects) else { return false }
    return callsWithEffects(output) && !hasEffects(sort.map { output[$0.column] })
  }

  private func hasEffects(_ expressions: [Expression]) -> Bool {
    expressions.contains(where: \.isVolatile) || callsWithEffects(expressions)
  }

  private func callsWithEffects(_ expressions: [Expression]) -> Bool {
    subqueries.asked(by: expressions).contains { subqueries[$0].hasEffects }
  }
}
