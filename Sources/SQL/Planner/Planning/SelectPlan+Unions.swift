import Expressions
import Plan
import Schema
import Values

/// The branches of a UNION learn what the query around it asks for, so that each can choose its way to the rows.
extension SelectPlan {
  mutating func narrowBranches(in catalog: CatalogSnapshot) {
    guard case .setOperation(var union) = source, union.kind == .union, !union.types.isEmpty else { return }
    let before = union.branches
    let untaken = (filter?.conjuncts ?? []).filter { condition in
      !union.branches.indices.flatMap { union.branches[$0].taking([condition]) }.isEmpty
    }
    filter = Expression.conjunction(untaken)
    if union.isAll, let order = orderOfFirstRows {
      for number in union.branches.indices where union.branches[number].takesOrder {
        (union.branches[number].sort, union.branches[number].hasTies) = (order, hasTies)
        (union.branches[number].limit, union.branches[number].offset) = (limit, offset)
        union.branches[number].keepsSkippedRows = true
      }
    }
    for (number, branch) in union.branches.enumerated() where branch.subqueries.isEmpty && branch.hasNoWay {
      let isNarrowed =
        branch.filter?.conjuncts.count != before[number].filter?.conjuncts.count
        || branch.sort.count != before[number].sort.count
      if isNarrowed { SelectPlanner.improve(&union.branches[number], in: catalog) }
    }
    source = .setOperation(union)
  }

  /// Its order in columns of the source, where the first rows of that are all that it reads.
  private var orderOfFirstRows: [SortKey]? {
    guard let limit, case .plain(let output) = shape, filter == nil, !sort.isEmpty, !isDistinct, distinctOn.isEmpty,
      windows.isEmpty, sets.isEmpty, subqueries.isEmpty, !limit.isVolatile, offset?.isVolatile != true
    else { return nil }
    let order = sort.compactMap { key -> SortKey? in
      guard case .column(let place, _) = output[key.column] else { return nil }
      return SortKey(column: place, descending: key.descending, nullsFirst: key.nullsFirst)
    }
    return order.count == sort.count ? order : nil
  }

  private var takesOrder: Bool { sort.isEmpty && limit == nil && offset == nil && !isVolatile }
}
