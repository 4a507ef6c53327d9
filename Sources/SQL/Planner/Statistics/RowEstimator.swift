import Expressions
import Plan
import Schema
import Values

/// Estimates how many rows the parts of a query yield.
package struct RowEstimator {
  package let catalog: CatalogSnapshot
  package let context: EvaluationContext
  /// Whether scans may use the column cache. Those of a query at a leader do not.
  let usesColumnCache: Bool

  package init(catalog: CatalogSnapshot, context: EvaluationContext, usesColumnCache: Bool = false) {
    self.usesColumnCache = usesColumnCache
    self.catalog = catalog
    self.context = context
  }

  /// Of a table that was never analyzed.
  static let unknownRows = 1_000.0
  /// Of a column of which nothing is known, as PostgreSQL's `DEFAULT_NUM_DISTINCT`.
  private static let unknownDistinct = 200.0

  // MARK: - Queries

  package func rows(of query: SelectPlan) -> Double {
    // An index that has all that is read yields what the table would.
    if case .indexOnly(_, let instead) = query.source { return rows(of: instead) }
    return max(1, limited(shaped(inputRows(of: query), query), query))
  }

  /// The rows that a query's filter lets through.
  package func inputRows(of query: SelectPlan) -> Double {
    let selectivity = selectivity(over: query.source)
    var rows = rows(of: query.source) * selectivity.fraction(of: query.filter)
    if case .table(let table, let keys) = query.source {
      rows *= fraction(of: keys, in: table, besides: query.filter, selectivity)
    }
    if case .view(let view) = query.source, let known = SystemRows(of: view, in: catalog) {
      rows = min(rows, known.count(where: query.filter))
    }
    return max(1, rows)
  }

  /// What keys leave of a table, by those of their conditions that are not in the filter any more.
  private func fraction(
    of keys: KeyPlan, in table: TableDescriptor, besides filter: Expression?, _ selectivity: Selectivity
  ) -> Double {
    let tested = filter?.conjuncts.map(\.columnsUsed) ?? []
    var fraction = 1.0
    for (index, candidate) in keys.candidates.enumerated() {
      let position = table.primaryKey.columns[index].column
      guard case .values(let values) = candidate, !tested.contains([position]) else { continue }
      fraction *= selectivity.fraction(of: .inList(.column(position, table.columns[position].type), values))
    }
    return fraction
  }

  /// What a query makes of so many rows that its filter lets through, before LIMIT.
  package func shaped(_ input: Double, _ query: SelectPlan) -> Double {
    switch query.shape {
    case .plain(let projection): query.isDistinct ? groupCount(of: projection, in: query.source, rows: input) : input
    case .grouped(let keys, _, let having, _):
      groupCount(of: keys, in: query.source, rows: input) * (having == nil || keys.isEmpty ? 1 : 1.0 / 3)
    }
  }

  func limited(_ rows: Double, _ query: SelectPlan) -> Double {
    guard case .int8(let limit)? = try? query.limit?.evaluate(row: [], context) else { return rows }
    return min(rows, Double(max(0, limit)))
  }

  /// Different combinations of values of some expressions.
  package func groupCount(of keys: [Expression], in source: RowSource, rows: Double) -> Double {
    if keys.isEmpty { return 1 }
    var count = 1.0
    for key in keys where key.readsColumns { count = min(rows, count * distinctCount(of: key, in: source)) }
    return max(1, count)
  }

  /// The part of a join's rows that the filters of its relations leave, which must have been pushed to them.
  func share(of tree: JoinTree, without excluded: JoinLeaf? = nil) -> Double {
    tree.leaves.filter { $0.offset != excluded?.offset && !tree.isNullable($0.offset) }.reduce(1) { share, leaf in
      share * min(1, inputRows(of: leaf.query) / max(1, rows(of: leaf.query.source)))
    }
  }

  // MARK: - Sources

  /// Before any filter.
  package func rows(of source: RowSource) -> Double {
    switch source {
    case .nothing: 1
    case .table(let table, _): rowCount(of: table)
    case .index(let path), .indexOnly(let path, _): rowCount(of: path.table)
    case .values(let rows): Double(rows.count)
    case .functions(let functions, _):
      functions.contains { $0.call.isSetReturning } ? Self.unknownRows : 1
    case .view(let view): SystemRows(of: view, in: catalog)?.count ?? SystemRows.unknownCount
    case .subquery(let query): rows(of: query)
    case .joined(let tree): tree.leaves.reduce(1) { max($0, rows(of: $1.query)) }
    case .setOperation(let operation): operation.branches.reduce(0) { $0 + rows(of: $1) }
    case .common(let table): table.queries.first.map(rows(of:)) ?? Self.unknownRows
    }
  }

  package func rowCount(of table: TableDescriptor) -> Double {
    catalog.statistics(of: table).map { max(1, $0.rowCount) } ?? Self.unknownRows
  }

  func selectivity(over source: RowSource) -> Selectivity {
    var columns: [Int: ColumnStatistics] = [:]
    switch source {
    case .table(let table, _): columns = known(of: table)
    case .index(let path), .indexOnly(let path, _): columns = known(of: path.table)
    case .subquery(let query):
      for place in 0..<query.visibleCount { columns[place] = statistics(of: place, in: source) }
    default: break
    }
    return Selectivity(columns: columns, rowCount: rows(of: source), context: context)
  }

  private func known(of table: TableDescriptor) -> [Int: ColumnStatistics] {
    guard let statistics = catalog.statistics(of: table) else { return [:] }
    var columns: [Int: ColumnStatistics] = [:]
    for (position, column) in table.columns.enumerated() {
      if let found = statistics.columns[column.id], found.type == column.type.kind { columns[position] = found }
    }
    return columns
  }

  // MARK: - Columns

  /// Different values of an expression over a source's row.
  package func distinctCount(of expression: Expression, in source: RowSource) -> Double {
    guard case .column(let place, _) = expression.withoutWidening else { return Self.unknownDistinct }
    if let known = statistics(of: place, in: source) { return max(1, known.distinctCount) }
    if case .table(let table, _) = source, table.isUnique(place) { return rowCount(of: table) }
    if case .view(let view) = source, let known = SystemRows(of: view, in: catalog),
      let rowsOfKey = known.count(ofKey: place)
    {
      return known.count / rowsOfKey
    }
    return min(Self.unknownDistinct, rows(of: source))
  }

  /// The statistics of a source's column, followed to the table that it comes from.
  private func statistics(of place: Int, in source: RowSource) -> ColumnStatistics? {
    switch source {
    case .table(let table, _): return statistics(of: place, in: table)
    case .index(let path), .indexOnly(let path, _): return statistics(of: place, in: path.table)
    case .joined(let tree):
      guard let leaf = tree.leaves.first(where: { $0.range.contains(place) }) else { return nil }
      return statistics(of: place - leaf.offset, in: leaf.query.source)
    case .subquery(let query): return statistics(of: place, behind: query)
    case .common(let table): return table.queries.first.flatMap { statistics(of: place, behind: $0) }
    case .nothing, .view, .functions, .values, .setOperation: return nil
    }
  }

  private func statistics(of place: Int, in table: TableDescriptor) -> ColumnStatistics? {
    guard table.columns.indices.contains(place),
      let found = catalog.statistics(of: table)?.columns[table.columns[place].id],
      found.type == table.columns[place].type.kind
    else { return nil }
    return found
  }

  private func statistics(of place: Int, behind query: SelectPlan) -> ColumnStatistics? {
    var output: Expression?
    switch query.shape {
    case .plain(let projection): output = projection.indices.contains(place) ? projection[place] : nil
    case .grouped(let keys, _, _, let projection):
      guard projection.indices.contains(place), case .column(let key, _) = projection[place], key < keys.count else {
        return nil
      }
      output = keys[key]
    }
    guard case .column(let inner, _)? = output, inner < SubqueryPlan.valueBase else { return nil }
    return statistics(of: inner, in: query.source)
  }
}

extension Expression {
  /// Whether it is the call of a function that yields rows.
  fileprivate var isSetReturning: Bool {
    guard case .call(let function, _, _) = self else { return false }
    return FunctionCatalog.function(function)?.returnsSet ?? false
  }
}
