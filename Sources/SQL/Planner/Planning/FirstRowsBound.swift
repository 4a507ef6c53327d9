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
      case .table(let table, let keys) = leaf.query.source, keys.isWhole, catalog.statistics(of: table) != nil
    else { return nil }
    let descriptor = table.columns[place - leaf.offset]
    let own = Expression.column(place - leaf.offset, leaf.types[place - leaf.offset])
    let kind = own.type.kind == .varchar ? .text : own.type.kind
    guard KeyPlanner.hasExactKeys(kind) || kind == .numeric || kind == .float8,
      let comparison = FunctionCatalog.comparison(plan.sort[0].descending ? ">=" : "<=", of: kind)
    else { return nil }
    let rows = estimator.inputRows(of: leaf.query)
    let share: Double = rest.reduce(estimator.share(of: tree, without: leaf)) { share, _ in share / 2 }
    var first = Double(needed)
    if share < 1 { first *= 2 / share }
    if plan.mergesRows { first *= 2 * max(1, rows / estimator.distinctCount(of: own, in: leaf.query.source)) }
    let most: Double = min(rows / 4, Self.countMax)
    let counts: [Double] = [first, 16 * first].filter { $0 < most }
    guard rows > Self.rowsMin else { return nil }
    var query = SelectPlan(allOf: leaf.query.source, [ResultColumn(name: descriptor.name, type: own.type)])
    (query.filter, query.shape, query.sort) = (leaf.query.filter, .plain([own]), [plan.sort[0]])
    query.sort[0].column = 0
    query.limit = .constant(.int8(1), .int8)
    probes = counts.map { (count: Double) -> SelectPlan in
      var probe = query
      probe.offset = .constant(.int8(Int64(count) - 1), .int8)
      SelectPlanner.improve(&probe, in: catalog, isLate: true)
      return probe
    }
    // The groups of one table take one scan at its tablets, which only a key can beat.
    guard let probe = probes.first, plan.needsBlock || probe.isSortedBySource && !probe.readsInSteps else { return nil }
    (self.plan, self.catalog, column) = (plan, catalog, .column(place, own.type))
    // NOT NULL may be newer than the snapshot, which then cannot read the column's indexes.
    let position = place - leaf.offset
    let isIndexed =
      table.keyPositions.contains(position)
      || table.indexes.contains { catalog.canRead($0) && $0.columnsUsed(of: table).contains(position) }
    (columnName, mayBeNull, isNotBeyond) = (descriptor.name, !descriptor.isNotNull || !isIndexed, comparison)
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
