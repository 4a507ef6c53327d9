import Expressions
import Plan
import SessionState
import Values

extension SelectPlan {
  /// A query with windows over the groups of one table as two queries, so that the tablets can group their rows. Any other query as it is.
  var withGroupsBelowWindows: SelectPlan {
    guard case .grouped(let keys, let aggregates, let having, let projection) = shape, !keys.isEmpty, !windows.isEmpty,
      case .table = source, groupingSets == nil, !sets.contains(where: \.isInKey),
      subqueriesAsked.allSatisfy({ subqueries[$0].isOverGroups })
    else { return self }
    // The inner query yields the group's row, which HAVING, the windows and the output read.
    let types = keys.map(\.type) + aggregates.map(\.type)
    var groups = SelectPlan(allOf: source, types.map { ResultColumn(name: "?column?", type: $0) })
    groups.shape = .grouped(by: keys, aggregates: aggregates, having: nil, projection: groups.shape.projection)
    (groups.filter, groups.isBarrier, groups.isUnplanned) = (filter, isBarrier, true)
    var plan = self
    (plan.source, plan.filter, plan.shape) = (.subquery(groups), having, .plain(projection))
    for number in subqueries.indices { plan.subqueries[number].isOverGroups = false }
    return plan
  }
}
