import Expressions
import Plan
import Values

/// Inside of a loop, a costly part that no outer row changes runs once. The runs read its rows, or look them up in a hash table.
struct KeptPaths {
  let search: Search

  /// The runs of the loop share the cost, and their number is not known here.
  private static let runCount = 100.0
  /// Memory should hold them.
  private static let hashedRowsMax = 200_000.0
  /// A leader may run a loop over fewer rows, and it has no place for a hash table.
  private static let manyRowsMin = 2_500.0
  /// A system relation makes the rows of one key for much less than its estimate says.
  private static let keyedRunsMin = 32

  private var planning: Planning { search.planning }

  /// - Parameter node: the plan that keeps nothing.
  func best(for relation: Relation, _ goal: Goal, otherwise node: PlanNode) -> PlanNode {
    guard goal.isRepeated, planning.context.optimizes, planning.penalty(.material) == 0, !planning.context.readsPast
    else {
      return node
    }
    let mayPay = goal.isRepeatedOften && node.estimate.total > Cost.read
    let isRisky = testsAllRows(relation, by: node)
    if mayPay || isRisky, let (hashed, building) = hashed(relation, goal) {
      let run = node.estimate.cost(of: goal.share)
      if mayPay, 2 * hashed.estimate.total < run { return hashed }
      if isRisky { return adaptive(node, then: hashed, after: building / max(1, run), goal) }
    }
    return node.estimate.total > 500 && (node.scan == nil || !node.aggregates.isEmpty) && isFixed(relation)
      ? kept(node) : node
  }

  private func isFixed(_ relation: Relation) -> Bool {
    relation.parameters.allSatisfy(planning.values.knows) && !relation.isVolatile && !relation.readsVaryingTable
  }

  /// Whether each run tests all rows of something that may be large.
  private func testsAllRows(_ relation: Relation, by node: PlanNode) -> Bool {
    if let scan = node.scan, case .table(let table, let keys) = scan.access {
      return keys.isWhole(of: table) && scan.rowsLookedAt > Self.manyRowsMin
    }
    guard case .filter = relation.operation, case .project = node.operation else { return false }
    return node.inputs[0].estimate.rows > Self.manyRowsMin / 10 || !node.inputs[0].canTravel
  }

  /// The outer rows may be far more than expected. So the loop builds the hash table once its runs have cost as much as that does.
  private func adaptive(_ plain: PlanNode, then hashed: PlanNode, after runs: Double, _ goal: Goal) -> PlanNode {
    var count = Int(min(1_000, max(2, runs)))
    if case .systemView(let view, _)? = plain.inputs.first?.operation, !view.keys.isEmpty {
      count = max(count, Self.keyedRunsMin)
    }
    let columns = plain.kept(goal.columns)
    return PlanNode(
      .adaptive(plainRuns: count), [plain.yielding(columns), hashed.yielding(columns)], columns: columns.map(\.column),
      plain.estimate)
  }

  private func kept(_ node: PlanNode) -> PlanNode {
    let query = PhysicalQuery(QueryTree(node, parameterCount: planning.parameterCount))
    let columns = node.types.map { ScopeColumn(name: "?column?", type: $0) }
    let table = KeptTable(name: "", columns: columns, rows: .query(query))
    let shared = node.estimate.total / Self.runCount
    let estimate = Estimate(rows: node.estimate.rows, startup: shared, total: shared + node.estimate.rows * Cost.passed)
    return PlanNode(.common(table), columns: node.columns, estimate)
  }

  /// For a scan or a filter with equalities of its own values and those of the outer row.
  /// - Returns: with the plan, what building its hash table costs.
  private func hashed(_ relation: Relation, _ goal: Goal) -> (node: PlanNode, building: Double)? {
    let (own, others) = relation.expressions.divided { !planning.values.lacksParameter(of: $0) && !$0.mayFail }
    let all: Relation
    switch relation.operation {
    case .scan(var scan) where !scan.isLocked && scan.proposedCount == nil:
      scan.conditions = own
      all = Relation(.scan(scan))
    case .filter where !relation.mayBeEndless: all = relation.input.filtered(by: own)
    default: return nil
    }
    let keys = others.compactMap { JoinKey(withOuterValue: $0, planning.values) }
    guard !keys.isEmpty, isFixed(all), !relation.isVolatile, search.estimator.rows(of: all) <= Self.hashedRowsMax else {
      return nil
    }
    let whole = search.plan(all, Goal(columns: goal.columns.union(others.columnsUsed)))
    let input = kept(whole)
    let rows = whole.estimate.rows / search.estimator.groupCount(keys.map(\.right), of: whole.estimate.rows)
    let building = whole.estimate.total + whole.estimate.rows * Cost.looped
    let shared = building / Self.runCount
    let found = PlanNode(
      .hashed(keys), [input], columns: input.columns, Estimate(rows: rows, startup: shared, total: shared))
    let tested = found.yielding(
      found.kept(goal.columns), where: .conjunction(others), rows: search.estimator.rows(of: relation))
    return (tested, building)
  }
}

extension Relation {
  fileprivate var mayBeEndless: Bool {
    contains {
      if case .source(let source) = $0, case .common(let table, _) = source.operation {
        table.mayBeEndless
      } else {
        false
      }
    }
  }
}
