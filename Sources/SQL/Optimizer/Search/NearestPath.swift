import Expressions
import Plan
import Schema
import Values

/// The first rows of an order by a distance, through an index of one of the query's tables.
///
/// The index only proposes rows of that table. The query itself then runs over these, with its conditions, joins and policies. So it
/// yields no row that it would not yield without the index, and the executor can go on until the limit is filled.
struct NearestPath {
  private let search: Search
  private var plan: NearestScan
  /// The query over the proposed rows.
  private let restricted: Relation
  /// Whether so few rows pass that a key which leads to them beats the index.
  private let hasFewRows: Bool

  /// Nil where no index serves the order.
  init?(_ sorted: Relation, _ limit: RowLimit, _ search: Search) {
    let planning = search.planning
    guard case .sort(let keys) = sorted.operation, limit.limit != nil, limit.ties == nil, let key = keys.first,
      !key.descending, !key.nullsFirst, planning.context.optimizes, planning.penalty(.indexScan) == 0,
      case .call(let function, let operands, let type) = sorted.input.expanded(OrderKey(key, in: sorted).value),
      [.float8, .float4].contains(type.kind), operands.count == 2,
      Extension.owning(function.rawValue) != nil || FunctionCatalog.operatorName(of: function) == "<->",
      !sorted.isVolatile,
      let side = operands.firstIndex(where: \.readsColumns), !operands[1 - side].readsColumns,
      let (scan, replacing) = sorted.input.site(of: operands[side])
    else { return nil }
    let table = scan.table
    let operand = scan.onTable(operands[side])
    let conditions = scan.conditionsOnTable
    let pruned = PartitionPruning(of: table, planning)(.conjunction(conditions))
    let turned = side == 0 ? function : FunctionCatalog.commutator(of: function) ?? function
    let serving = table.indexes.filter { index in
      index.orders(by: FunctionCatalog.operatorName(of: turned), of: operand) && planning.catalog.canRead(index)
        && table.index(index, hasRowsOf: pruned?.conjuncts ?? [])
    }
    guard let index = serving.first(where: { $0.predicate != nil }) ?? serving.first else { return nil }
    let target = operands[1 - side]
    plan = NearestScan(
      table, index, distance: .call(function, [operand, target], type), of: operand, from: target, where: conditions)
    plan.keys = KeyPlanner(table: table).plan(pruned).keys
    if plan.keys.isPoints { return nil }
    plan.order = keys
    plan.rowCount = scan.facts.rowCount
    plan.mayDropRows = !conditions.isEmpty || sorted.input.scannedTable == nil || sorted.input.hasFilter
    plan.isMeasuredAbove = sorted.input.tests(operands[side].columnsUsed)
    let indexed = Selectivity(columns: scan.facts.columns, values: planning.values).fraction(
      of: table.predicateParts(of: index))
    let passing = min(plan.rowCount, search.estimator.rows(of: sorted) / indexed)
    // The search leaves other partitions out, and guesses without statistics are too low.
    if table.partitioning == nil, scan.facts.isAnalyzed { plan.share = passing / plan.rowCount }
    let needed = search.estimator.rowsRead(by: limit, of: plan.rowCount)
    // Each row that a key leads to costs one look-up. So does each row that the index proposes, and 50 of its entries do.
    hasFewRows = plan.mayDropRows && passing <= 1.5 * needed * plan.rowCount / passing + plan.rowCount / 50
    var proposed = scan
    proposed.proposedCount = needed + 6
    restricted = sorted.over(replacing(Relation(.scan(proposed))))
    self.search = search
  }

  /// - Parameter whole: the best plan without the index.
  /// - Returns: nil where that is the better one.
  func node(for goal: Goal, otherwise whole: PlanNode) -> PlanNode? {
    let scansAll = whole.nodes.compactMap(\.scan).contains {
      if case .table(let table, let keys) = $0.access {
        table.id == plan.table.id && keys.isWhole(of: table)
      } else {
        false
      }
    }
    if hasFewRows, !scansAll { return nil }
    let columns = whole.kept(goal.columns.union(plan.order.map(\.column)))
    let first = search.plan(restricted, goal.all(Set(columns.map(\.column.id))))
    let cost = 20 * Cost.read + first.estimate.total
    let estimate = Estimate(rows: whole.estimate.rows, startup: cost, total: cost)
    return PlanNode(
      .nearest(plan), [first.yielding(columns), whole.yielding(columns)], columns: columns.map(\.column), estimate)
  }
}

extension IndexDescriptor {
  /// Whether it finds the rows with the least distance.
  /// - Parameter name: the operator of the distance, with the operand on its left.
  fileprivate func orders(by name: String?, of operand: Expression) -> Bool {
    if name == "<->", extentKey(for: operand) != nil { return true }
    guard let nearest else { return ["<->", "<->>", "<->>>"].contains(name) && trigramKey(for: operand) != nil }
    return nearest.orderingOperator == name && keys.last?.expression.withoutRecord.isEquivalent(to: operand) == true
  }
}

extension Relation {
  /// A value with the definitions of computed columns in their places.
  fileprivate func expanded(_ value: Expression) -> Expression {
    switch operation {
    case .compute(let computed): input.expanded(value.putting(columns: computed.values))
    case .filter, .barrier, .join: inputs.reduce(value) { $1.expanded($0) }
    default: value
    }
  }

  /// The scan that has all columns of a value, and what makes this relation with other rows in its place. Nil unless the scan's rows
  /// do not depend on each other on their way up.
  fileprivate func site(of value: Expression) -> (Scan, (Relation) -> Relation)? {
    var places: [Int]
    switch operation {
    case .scan(let scan): return value.reads(only: ids) ? (scan, { $0 }) : nil
    case .compute, .filter, .barrier: places = [0]
    case .join(let join):
      if case .full = join.type { return nil }
      places = join.type.isInner && join.parameters.isEmpty ? [0, 1] : [0]
    default: return nil
    }
    for place in places {
      guard let (scan, replacing) = inputs[place].site(of: value) else { continue }
      return (
        scan, { other in self.over(self.inputs.indices.map { $0 == place ? replacing(other) : self.inputs[$0] }) }
      )
    }
    return nil
  }

  /// Whether a condition above the scans reads one of some columns.
  fileprivate func tests(_ columns: Set<Int>) -> Bool {
    switch operation {
    case .filter, .join: if !expressions.map(expanded).columnsUsed.isDisjoint(with: columns) { return true }
    default: break
    }
    return inputs.contains { $0.tests(columns) }
  }

  fileprivate var hasFilter: Bool { if case .filter = operation { true } else { inputs.contains(where: \.hasFilter) } }
}
