import Expressions
import Plan
import Schema
import SessionState
import Values

/// Brings two common forms of a search for neighbours into the one that `NearestSearch` knows. The rows stay the same.
package enum NearestRewrite {
  package static func applied(to plan: SelectPlan, in catalog: CatalogSnapshot) -> SelectPlan {
    guard plan.limit != nil, !plan.sort.isEmpty, case .plain(let output) = plan.shape else { return plan }
    return (plan.windows.isEmpty ? namingTarget(plan, output) : rankingFirstRows(plan, output, in: catalog)) ?? plan
  }

  /// `WITH q AS (SELECT $1::vector AS v) … FROM t, q ORDER BY t.e <=> q.v`: the value takes the place of its column.
  private static func namingTarget(_ plan: SelectPlan, _ given: [Expression]) -> SelectPlan? {
    guard case .joined(let tree) = plan.source, plan.distanceOrder != nil else { return nil }
    var (named, output) = (plan, given)
    for leaf in tree.leaves where leaf.lateral.isEmpty && !tree.isNullable(leaf.offset) {
      let query: SelectPlan? =
        switch leaf.query.source {
        case .subquery(let query): query
        case .common(let table): if case .query(let query) = table.rows { query } else { nil }
        default: nil
        }
      guard let query, query.isRowOfValues, query.subqueries.isEmpty, !query.isVolatile else { continue }
      output[plan.sort[0].column] = output[plan.sort[0].column].replacing { node in
        guard case .column(let place, _) = node, leaf.range.contains(place) else { return nil }
        return query.shape.projection[place - leaf.offset]
      }
    }
    named.shape = .plain(output)
    return named
  }

  /// `rank() OVER (ORDER BY distance) … ORDER BY distance LIMIT n`, as in a hybrid search: no later row changes a rank, so the window
  /// gets only the first rows.
  private static func rankingFirstRows(_ plan: SelectPlan, _ output: [Expression], in catalog: CatalogSnapshot)
    -> SelectPlan?
  {
    guard let distance = plan.windows[0].order.first?.value, plan.windows.allSatisfy({ $0.ranks(by: distance) }),
      plan.sort.count == 1, case let key = plan.sort[0], !key.descending, !key.nullsFirst, !plan.hasTies,
      !plan.isDistinct, plan.distinctOn.isEmpty, plan.sets.isEmpty, plan.subqueriesAsked.isEmpty, !plan.isVolatile,
      plan.locking == nil, plan.joinLocks.isEmpty
    else { return nil }
    let isByRank = if case .column(let place, _) = output[key.column] { place >= WindowCall.valueBase } else { false }
    guard isByRank || output[key.column].isSame(as: distance) else { return nil }

    let (types, used) = (plan.source.types, Set((output + [distance]).flatMap(\.columnsUsed)))
    let values = types.indices.map {
      used.contains($0) ? Expression.column($0, types[$0]) : .constant(.null, types[$0])
    }
    let names = plan.soleTable?.columns.map(\.name) ?? []
    var first = SelectPlan(
      source: plan.source, filter: plan.filter, shape: .plain(values + [distance]),
      sort: [SortKey(column: types.count, descending: false, nullsFirst: false)], isDistinct: false, limit: plan.limit,
      offset: plan.offset, visibleCount: types.count,
      columns: types.indices.map { ResultColumn(name: $0 < names.count ? names[$0] : "?column?", type: types[$0]) })
    guard first.distanceOrder != nil else { return nil }
    (first.keepsSkippedRows, first.isBarrier) = (true, plan.isBarrier)
    SelectPlanner.improve(&first, in: catalog, isLate: true)
    var ranked = plan
    (ranked.source, ranked.filter) = (.subquery(first), nil)
    return ranked
  }
}

extension WindowCall {
  fileprivate func ranks(by value: Expression) -> Bool {
    [.rowNumber, .rank, .denseRank].contains(function) && partition.isEmpty && order.count == 1
      && order[0].value.isSame(as: value) && !order[0].isDescending && !order[0].nullsFirst
  }
}
