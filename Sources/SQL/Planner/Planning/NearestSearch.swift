import Expressions
import Plan
import Schema
import SessionState
import Values

/// A query whose first rows by a distance can come from an index of one of its tables.
///
/// The index only proposes rows of that table. The query itself then runs over these (`restricted`), with its conditions, joins and
/// policies. So it yields no row that it would not yield without the index, and the executor can go on until the LIMIT is filled.
package struct NearestSearch {
  package let index: IndexDescriptor
  package let method: any NearestMethod
  /// The value to which the rows are near. It reads no row.
  package let target: Expression
  /// The share of the table's rows that is expected to pass the query's conditions.
  package let share: Double
  package let rowCount: Double
  private let plan: SelectPlan
  private let site: Site
  private let distance: Expression
  private let catalog: CatalogSnapshot

  package var table: TableDescriptor { site.table }
  /// No row with another key belongs to the result. The filter may not say so any more.
  package var keys: KeyPlan { site.keys }
  package var mayDropRows: Bool { !site.conditions.isEmpty || !site.keys.isWhole(of: table) || !isDirect }

  /// Whether the query reads the table and nothing else.
  private var isDirect: Bool { plan.source.isTable && !plan.needsBlock }

  /// - Parameter needed: LIMIT and OFFSET together.
  package init?(_ plan: SelectPlan, needed: Int, _ estimator: RowEstimator) {
    guard let (function, operands) = plan.distanceOrder, plan.yieldsRowByRow, !plan.hasTies,
      let side = operands.firstIndex(where: { !plan.isFixed($0) }), plan.isFixed(operands[1 - side]),
      let site = Site(of: operands[side], in: plan.source, where: plan.filter?.conjuncts ?? [])
    else { return nil }
    let planner = AccessPlanner(table: site.table, catalog: estimator.catalog, parameters: estimator.context.parameters)
    let serving = site.table.indexes.filter { index in
      guard index.nearest?.orderingOperator == FunctionCatalog.operatorName(of: function),
        estimator.catalog.canRead(index), let key = index.keys.last?.expression.withoutRecord
      else { return false }
      return (key.isSame(as: site.operand) || key.foldConstants(estimator.context).isSame(as: site.operand))
        && planner.impliesPredicate(of: index, index.predicate == nil ? nil : site.condition(in: estimator.catalog))
    }
    guard let index = serving.first(where: { $0.predicate != nil }) ?? serving.first, let method = index.nearest else {
      return nil
    }
    (self.plan, self.site, self.index, self.method) = (plan, site, index, method)
    (target, catalog, rowCount) = (operands[1 - side], estimator.catalog, estimator.rowCount(of: site.table))
    distance = .call(function, [site.operand, target], .float8)

    var own = SelectPlan(allOf: .table(site.table, site.keys), [])
    own.filter = .conjunction(site.conditions.filter { !site.table.index(index, guarantees: $0) })
    let (isFiltered, joined) = (own.filter != nil || !site.keys.isWhole, plan.shareOfJoins(operands[side], estimator))
    let passing = (isFiltered ? estimator.inputRows(of: own) : rowCount) * joined
    // The search leaves other partitions out, and guesses without statistics are too low.
    let isKnown = site.table.partitioning == nil && catalog.statistics(of: site.table) != nil
    share = isKnown && rowCount > 0 ? min(1, max(1, passing) / rowCount) : 1
    // Each row that a key leads to costs one look-up. So does each row that the index proposes, and 50 of its entries do.
    let isFew = passing <= 1.5 * Double(needed) * rowCount / max(1, passing) + rowCount / 50
    if site.keys.isPoints || isFew && (joined < 1 || isFiltered && site.hasNarrowWay(planner)) { return nil }
  }

  /// The numbers of the partitions to search, as `IndexModels` has them.
  package func partitions(_ context: EvaluationContext) throws(SQLError) -> [Int16] {
    let all = table.partitions(in: index)
    guard table.partitioning != nil, case .values(let choices)? = partitionKeys.candidates.first else { return all }
    let wanted = try choices.map { choice throws(SQLError) in try choice.evaluate(row: [], context) }
    return all.filter { number in wanted.contains { $0.isIdentical(to: .int2(number)) } }
  }

  private var partitionKeys: KeyPlan {
    keys.isWhole ? KeyPlanner(table: table).plan(site.condition(in: catalog)).keys : keys
  }

  package func distanceBounds(_ context: EvaluationContext) -> DistanceBounds {
    DistanceBounds(on: distance, of: site.operand, in: site.conditions, context)
  }

  /// The query over the table's rows with these keys alone.
  /// - Parameter keys: sorted, and each once.
  package func restricted(to keys: [[UInt8]]) -> SelectPlan {
    var found = KeyPlan.whole
    found.proposed = KeyPlan.Proposed(keys: keys, index: index.name, order: distance)
    if isDirect { return plan.reading(.table(table, found)) }
    // No planner looks below a LIMIT for another way to the rows.
    var rows = SelectPlan(allOf: .table(table, found), table.columns.map { ResultColumn(name: $0.name, type: $0.type) })
    rows.limit = .constant(.int8(Int64(max(1, keys.count))), .int8)
    return plan.reading(site.replacing(.subquery(rows)))
  }
}

/// The place of a table below the joins and views of a query.
private struct Site {
  let table: TableDescriptor
  let keys: KeyPlan
  /// These two are over the table's row. The conditions hold for each row that reaches the result.
  let operand: Expression
  let conditions: [Expression]
  /// Makes the query's source with other rows in the place of the table.
  private(set) var replacing: (RowSource) -> RowSource = { $0 }

  /// Nil unless the operand reads one table, whose rows do not depend on each other on their way up.
  init?(of operand: Expression, in source: RowSource, where given: [Expression]) {
    func isWithin(_ places: Range<Int>, _ value: Expression) -> Bool { value.columnsUsed.allSatisfy(places.contains) }
    let own = 0..<SubqueryPlan.valueBase
    guard isWithin(own, operand) else { return nil }
    let conditions = given.filter { isWithin(own, $0) }
    switch source {
    case .table(let table, let keys):
      (self.table, self.keys, self.operand, self.conditions) = (table, keys, operand, conditions)
    case .index(let path): (table, keys, self.operand, self.conditions) = (path.table, .whole, operand, conditions)
    case .subquery(let view):
      guard view.yieldsRowByRow, view.limit == nil, view.offset == nil else { return nil }
      let output = view.shape.projection
      func below(_ value: Expression) -> Expression {
        value.replacing { if case .column(let place, _) = $0 { output[place] } else { nil } }
      }
      guard
        let inner = Site(
          of: below(operand), in: view.source, where: conditions.map(below) + (view.filter?.conjuncts ?? []))
      else { return nil }
      self = inner
      replacing = { .subquery(view.reading(inner.replacing($0))) }
    case .joined(let tree):
      guard let leaf = tree.leaves.first(where: { isWithin($0.range, operand) }), leaf.lateral.isEmpty,
        !tree.isNullable(leaf.offset)
      else { return nil }
      func below(_ value: Expression) -> Expression { value.mapColumns { $0 - leaf.offset } }
      let pushed = conditions.filter { isWithin(leaf.range, $0) }.map(below) + (leaf.query.filter?.conjuncts ?? [])
      guard let inner = Site(of: below(operand), in: leaf.query.source, where: pushed) else { return nil }
      self = inner
      replacing = { .joined(tree.replacing(leaf.offset, by: leaf.query.reading(inner.replacing($0)))) }
    case .nothing, .indexOnly, .view, .functions, .values, .setOperation, .common: return nil
    }
  }

  /// With the partitions that it leaves.
  func condition(in catalog: CatalogSnapshot) -> Expression? {
    var all = conditions
    if let position = table.partitionPosition, case .values(let numbers)? = keys.candidates.first {
      all.append(.inList(.column(position, Partitioning.columnType), numbers))
      return .conjunction(all)
    }
    return PartitionPruning(table: table, catalog: catalog)(.conjunction(all))
  }

  /// Whether a key or another index leads to the rows that pass.
  func hasNarrowWay(_ planner: AccessPlanner) -> Bool {
    guard keys.isWhole(of: table) else { return true }
    return switch planner.access(for: .conjunction(conditions)) {
    case .table(let keys, _): !keys.isWhole(of: table)
    case .index: true
    }
  }
}

extension SelectPlan {
  /// Whether each row of its source gives its output rows, whatever other rows there are, and no call can tell which rows were read.
  fileprivate var yieldsRowByRow: Bool {
    guard case .plain = shape else { return false }
    return !isDistinct && distinctOn.isEmpty && windows.isEmpty && sets.isEmpty && locking == nil && joinLocks.isEmpty
      && !isVolatile && !callsVolatile
  }

  /// Whether a value is the same for all rows.
  fileprivate func isFixed(_ value: Expression) -> Bool {
    let used = value.columnsUsed
    let asked = subqueries.asked(by: used)
    return used.allSatisfy { asked.contains($0 - SubqueryPlan.valueBase) }
      && asked.allSatisfy { !subqueries[$0].isCorrelated }
  }

  fileprivate func reading(_ rows: RowSource) -> SelectPlan {
    var plan = self
    (plan.source, plan.direction, plan.isPlannedLate) = (rows, nil, false)
    return plan
  }

  /// The share of the operand's rows that the conditions on other relations leave.
  fileprivate func shareOfJoins(_ operand: Expression, _ estimator: RowEstimator) -> Double {
    guard case .joined(let written) = source, let place = operand.columnsUsed.first else { return 1 }
    let conditions = filter?.conjuncts.filter { $0.columnsUsed.allSatisfy { $0 < SubqueryPlan.valueBase } } ?? []
    let tree = JoinPlanner(catalog: estimator.catalog, estimator.context).push(conditions, into: written).0
    return estimator.share(of: tree, without: tree.leaves.first { $0.range.contains(place) })
  }
}

extension JoinTree {
  fileprivate func replacing(_ offset: Int, by query: SelectPlan) -> JoinTree {
    switch self {
    case .leaf(var leaf):
      if leaf.offset == offset { leaf.query = query }
      return .leaf(leaf)
    case .join(var join):
      (join.left, join.right) = (join.left.replacing(offset, by: query), join.right.replacing(offset, by: query))
      return .join(join)
    }
  }
}
