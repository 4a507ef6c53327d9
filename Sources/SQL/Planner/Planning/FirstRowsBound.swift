import Expressions
import Plan
import Schema
import SessionState
import Values

/// Narrows a query that joins or groups, and then takes the first rows of an order that begins with a column of one table.
///
/// A probe finds the value that this column has in the table's n-th row. The query then runs with the condition that the column
/// is not beyond that value. Its rows are the beginning of the whole result, so they are the answer if they fill the LIMIT.
package struct FirstRowsBound {
  /// For each n that is worth an attempt, ascending.
  package let probes: [SelectPlan]
  package let columnName: String
  private let plan: SelectPlan
  private let catalog: CatalogSnapshot
  /// Over the source's row.
  private let column: Expression
  private let mayBeNull: Bool
  private let isNotBeyond: FunctionID

  /// Below this, reading all rows costs no more than a probe.
  private static let rowsMin = 200.0
  private static let countMax = 50_000.0

  /// - Parameter needed: LIMIT and OFFSET together.
  package init?(_ plan: SelectPlan, needed: Int, _ estimator: RowEstimator) {
    guard needed > 0, let place = plan.firstSortColumn else { return nil }
    let catalog = estimator.catalog
    let (tree, rest) = JoinPlanner(catalog: catalog, estimator.context)
      .push(plan.filter?.conjuncts ?? [], into: plan.joinTree)
    guard let leaf = tree.leaves.first(where: { $0.range.contains(place) }), !tree.isNullable(leaf.offset),
      let query = Self.firstRow(by: plan.sort[0], at: place, of: leaf), case .table(let table, let keys) = query.source,
      keys.isWhole, catalog.statistics(of: table) != nil, case .column(let position, _) = query.shape.projection[0],
      table.columns.indices.contains(position)
    else { return nil }
    let (descriptor, own) = (table.columns[position], query.shape.projection[0])
    let kind = own.type.kind == .varchar ? .text : own.type.kind
    guard KeyPlanner.hasExactKeys(kind) || kind == .numeric || kind == .float8,
      let comparison = FunctionCatalog.comparison(plan.sort[0].descending ? ">=" : "<=", of: kind)
    else { return nil }
    // Nothing tells how many rows a view's subqueries leave. A probe finds out where they are few.
    var estimated = query
    estimated.filter = .conjunction(
      query.filter?.conjuncts.filter { query.subqueries.asked(by: $0.columnsUsed).isEmpty } ?? [])
    let rows = estimator.inputRows(of: estimated)
    let share: Double = rest.reduce(estimator.share(of: tree, without: leaf)) { share, _ in share / 2 }
    var first = Double(needed)
    if share < 1 { first *= 2 / share }
    if plan.mergesRows { first *= 2 * max(1, rows / estimator.distinctCount(of: own, in: query.source)) }
    let most: Double = min(rows / 4, Self.countMax)
    let counts: [Double] = [first, 16 * first].filter { $0 < most }
    guard rows > Self.rowsMin else { return nil }
    probes = counts.map { (count: Double) -> SelectPlan in
      var probe = query
      probe.offset = .constant(.int8(Int64(count) - 1), .int8)
      if probe.subqueries.isEmpty { SelectPlanner.improve(&probe, in: catalog, isLate: true) }
      return probe
    }
    // The groups of one table take one scan at its tablets, which only a key can beat.
    guard let probe = probes.first, plan.needsBlock || probe.isSortedBySource && !probe.readsInSteps else { return nil }
    (self.plan, self.catalog, column) = (plan, catalog, .column(place, own.type))
    // NOT NULL may be newer than the snapshot, which then cannot read the column's indexes.
    let isIndexed =
      table.keyPositions.contains(position)
      || table.indexes.contains { catalog.canRead($0) && $0.columnsUsed(of: table).contains(position) }
    (columnName, mayBeNull, isNotBeyond) = (descriptor.name, !descriptor.isNotNull || !isIndexed, comparison)
  }

  /// The query for a column of a relation's first row in that column's order, over the table below its views.
  private static func firstRow(by key: SortKey, at place: Int, of leaf: JoinLeaf) -> SelectPlan? {
    let position = place - leaf.offset
    guard leaf.lateral.isEmpty else { return nil }
    let name = leaf.columnNames.indices.contains(position) ? leaf.columnNames[position] : "?column?"
    var query = SelectPlan(allOf: leaf.query.source, [ResultColumn(name: name, type: leaf.types[position])])
    (query.filter, query.shape) = (leaf.query.filter, .plain([.column(position, leaf.types[position])]))
    query.sort = [SortKey(column: 0, descending: key.descending, nullsFirst: key.nullsFirst)]
    query.limit = .constant(.int8(1), .int8)
    return query.withViewsMerged
  }

  /// The query for the rows up to the value that a probe has found; nil where no condition says that.
  package func narrowed(to value: Datum) -> SelectPlan? {
    if value.isNull { return nil }
    let operand = column.type.kind == .varchar ? Expression.cast(column, to: .text, isExplicit: false) : column
    var bound = Expression.call(isNotBeyond, [operand, .constant(value, operand.type.unmodified)], .boolean)
    if plan.sort[0].nullsFirst, mayBeNull { bound = .or([bound, .isNull(column)]) }
    var narrowed = plan
    narrowed.filter = Expression.conjunction([bound] + (plan.filter?.conjuncts ?? []))
    if plan.needsBlock { return narrowed }
    SelectPlanner.improve(&narrowed, in: catalog, isLate: true)
    // A statement of one read may have no snapshot for two.
    return narrowed.readsInSteps ? nil : narrowed
  }
}

extension SelectPlan {
  /// Whether several rows of its source may become one.
  fileprivate var mergesRows: Bool {
    if case .grouped = shape { true } else { isDistinct || !distinctOn.isEmpty }
  }

  /// The column of the source by which it sorts first; nil unless rows with other values there are independent of each other, and
  /// the query has more to do than to sort a table.
  fileprivate var firstSortColumn: Int? {
    guard let key = sort.first, needsBlock || mergesRows, windows.isEmpty, sets.isEmpty, groupingSets == nil,
      locking == nil, joinLocks.isEmpty, !isVolatile
    else { return nil }
    var value = shape.projection[key.column]
    if case .grouped(let keys, _, _, _) = shape {
      guard case .column(let place, _) = value, keys.indices.contains(place) else { return nil }
      value = keys[place]
    }
    if case .column(let place, _) = value { return place } else { return nil }
  }
}
