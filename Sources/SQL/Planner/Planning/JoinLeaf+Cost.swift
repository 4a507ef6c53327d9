import Expressions
import Plan
import Schema

extension JoinLeaf {
  /// What it costs to read it alone, by its own conditions.
  func cost(_ estimator: RowEstimator) -> Double {
    Cost.roundTrip + estimator.costOfLooking(by: query) + rowCount * Cost.row
  }

  /// How its rows are found by values of one of its columns; nil where they are not found by it.
  /// - Parameter key: over the wide row.
  package func lookup(by key: Expression, _ estimator: RowEstimator) -> Lookup? {
    guard case .column(let place, _) = key, range.contains(place) else { return nil }
    return estimator.lookup(in: query.source, by: key.mapColumns { $0 - offset })
  }
}

extension RowEstimator {
  /// How a table's rows are found by values of one of its columns; nil where they are not found by it.
  package func lookup(in source: RowSource, by column: Expression) -> Lookup? {
    if case .subquery(let inner) = source, inner.securedTable != nil { return lookup(in: inner.source, by: column) }
    if case .view(let view) = source, case .column(let place, _) = column, let known = SystemRows(of: view, in: catalog)
    {
      return known.count(ofKey: place).map {
        Lookup(rowCount: known.count, rowsOfKey: $0, isByIndex: false, isGuess: true)
      }
    }
    guard case .table(let table, _) = source, case .column(_, let type) = column else { return nil }
    let probe = Expression.inList(column, [.constant(.null, type), .constant(.null, type)])
    let isByIndex: Bool
    switch AccessPlanner(table: table, catalog: catalog).access(for: probe) {
    case .table(let keys, _) where !keys.isWhole(of: table): isByIndex = false
    case .index(let path) where path.termCondition != nil || !path.keys.isWhole(of: table): isByIndex = true
    case .table, .index: return nil
    }
    let count = rowCount(of: table)
    return Lookup(
      rowCount: count, rowsOfKey: count / distinctCount(of: column, in: source), isByIndex: isByIndex,
      isGuess: catalog.statistics(of: table) == nil, costOfScanned: isCached(source) ? Cost.cached : Cost.scanned)
  }

  /// Whether a scan of it will probably find its rows in column caches.
  func isCached(_ source: RowSource) -> Bool {
    guard usesColumnCache, case .table(let table, _) = source, let known = catalog.statistics(of: table)?.local else {
      return false
    }
    return known.isInColumnCache.load(ordering: .relaxed)
  }

  fileprivate func costOfLooking(by query: SelectPlan) -> Double {
    let rows = rowsLookedAt(by: query)
    // An index leads to fewer rows, which come from the store.
    return rows * (isCached(query.source) && rows >= self.rows(of: query.source) ? Cost.cached : Cost.scanned)
  }

  /// Rows that tablets and operators have to look at for a query.
  func rowsLookedAt(by query: SelectPlan) -> Double {
    switch query.source {
    case .table(let table, _):
      let rows = rowCount(of: table)
      let isWhole =
        switch AccessPlanner(table: table, catalog: catalog).access(for: query.filter) {
        case .table(let keys, _): keys.isWhole(of: table)
        case .index(let path): path.termCondition == nil && path.keys.isWhole(of: table)
        }
      // By a key, a few more than those that pass the other conditions.
      return isWhole ? rows : min(rows, inputRows(of: query) * 3)
    case .subquery(var inner) where inner.securedTable != nil:
      inner.filter = Expression.conjunction([inner.filter, query.filter].compactMap { $0 })
      return rowsLookedAt(by: inner)
    case .subquery(let inner): return rowsLookedAt(by: inner) + rows(of: inner)
    case .joined(let tree): return tree.leaves.reduce(0) { $0 + rowsLookedAt(by: $1.query) }
    case .setOperation(let operation): return operation.branches.reduce(0) { $0 + rowsLookedAt(by: $1) }
    case .common(let table): return table.queries.reduce(0) { $0 + rowsLookedAt(by: $1) }
    case .view(let view):
      return SystemRows(of: view, in: catalog)?.count(where: query.filter) ?? SystemRows.unknownCount
    case .nothing, .index, .indexOnly, .functions, .values: return rows(of: query.source)
    }
  }
}
