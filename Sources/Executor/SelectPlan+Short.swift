import Expressions
import Plan

extension SelectPlan {
  /// Whether it may begin on the session's loop (`Executor.shortRows`): its work grows with the rows that it reads and joins
  /// alone, and running it a second time does no harm.
  package var mayBeShort: Bool {
    guard locking == nil, joinLocks.isEmpty, sets.isEmpty, windows.isEmpty, groupingSets == nil else { return false }
    var budget = CostBudget()
    budget.charge([filter, limit, offset].compactMap { $0 })
    switch shape {
    case .plain(let projection): budget.charge(projection)
    case .grouped(let keys, let aggregates, let having, let projection):
      budget.charge(keys + projection)
      budget.charge(aggregates)
      budget.charge(having)
    }
    for subquery in subqueries {
      if case .call = subquery.kind { return false }
      budget.charge(subquery.inputs)
    }
    switch source {
    case .nothing, .subquery, .setOperation: break
    case .table(_, let keys): budget.charge(keys.expressions)
    case .index(let path), .indexOnly(let path, _): budget.charge(path.keys.expressions)
    case .joined(let tree):
      guard tree.leaves.count <= Self.shortJoinMax else { return false }
      budget.charge(tree.conditions + tree.leaves.flatMap(\.lateral).map(\.value))
    case .view, .functions, .values, .common: return false
    }
    // Last, because it walks all inner queries again.
    return budget.holds && inner.count <= Self.shortJoinMax && inner.allSatisfy(\.mayBeShort) && !isVolatile
  }

  /// Ordering more relations is a long computation itself.
  private static let shortJoinMax = 6
}
