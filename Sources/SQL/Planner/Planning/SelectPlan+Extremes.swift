import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension SelectPlan {
  /// For a query whose aggregates are all `min` or `max`: one row of the table for each, from the end of a key or an index.
  /// The aggregates have the same values over these rows as over all.
  /// - Returns: nil unless each of these rows can be read first, with one look-up at most.
  func extremeRows(of table: TableDescriptor, in catalog: CatalogSnapshot) -> RowSource? {
    guard case .grouped(let keys, let aggregates, _, _) = shape, keys.isEmpty, !aggregates.isEmpty, groupingSets == nil,
      locking == nil, filter?.isVolatile != true
    else { return nil }
    let read = Set(aggregates.flatMap(\.arguments).flatMap(\.columnsUsed))
    let row = table.types.enumerated().map { read.contains($0) ? Expression.column($0, $1) : .constant(.null, $1) }
    var branches: [SelectPlan] = []
    for aggregate in aggregates {
      let name = FunctionCatalog.aggregate(aggregate.function)?.name
      guard name == "min" || name == "max", aggregate.filter == nil, aggregate.order.isEmpty,
        let value = aggregate.arguments.first?.withoutRelabelling, !value.isVolatile
      else { return nil }
      let isMax = name == "max"
      var first = SelectPlan(
        source: source, filter: Expression.conjunction((filter?.conjuncts ?? []) + [.not(.isNull(value))]),
        shape: .plain(row + [value]), sort: [SortKey(column: row.count, descending: isMax, nullsFirst: isMax)],
        isDistinct: false, limit: .constant(.int8(1), .int8), offset: nil, visibleCount: row.count,
        columns: table.columns.map { ResultColumn(name: $0.name, type: $0.type) })
      SelectPlanner.improve(&first, in: catalog, isLate: true)
      // A partitioned table has a read for each partition.
      let reads: [SelectPlan] = first.source.isTable ? [first] : first.inner
      for part in reads {
        if case .index(let path) = part.source, !path.isWholeCondition { return nil }
        guard part.isSortedBySource else { return nil }
      }
      branches.append(first)
    }
    if branches.count == 1 { return .subquery(branches[0]) }
    return .setOperation(SetOperationPlan(kind: .union, isAll: true, branches: branches, types: table.types))
  }
}

extension Expression {
  /// A `varchar` column in place of its cast to `text`, which has the same order.
  fileprivate var withoutRelabelling: Expression {
    if case .cast(let inner, .text, _) = self, inner.type.kind == .varchar, inner.type.kind.hasSameOrder(as: type.kind)
    {
      inner
    } else {
      self
    }
  }
}
