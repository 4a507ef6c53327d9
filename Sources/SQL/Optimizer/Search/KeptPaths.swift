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

  private var planning: Planning { search.planning }

  /// - Parameter node: the plan that keeps nothing.
  func best(for relation: Relation, _ goal: Goal, otherwise node: PlanNode) -> PlanNode {
    guard goal.isRepeated, planning.context.optimizes, planning.penalty(.material) == 0, !planning.context.readsPast
    else {
      return node
    }
    if goal.isRepeatedOften, node.estimate.total > Cost.read, let hashed = hashed(relation, goal),
      2 * hashed.estimate.total < node.estimate.cost(of: goal.share)
    {
      return hashed
    }
    return node.estimate.total > 500 && (node.scan == nil || !node.aggregates.isEmpty) && isFixed(relation)
      ? kept(node) : node
  }

  private func isFixed(_ relation: Relation) -> Bool {
    relation.parameters.allSatisfy(planning.values.knows) && !relation.isVolatile && !relation.readsVaryingTable
  }

  private func kept(_ node: PlanNode) -> PlanNode {
    var query = SelectPlan(allOf: .nothing, [])
    query.tree = QueryTree(node, parameterCount: planning.parameterCount)
    let columns = node.types.map { ScopeColumn(name: "?column?", type: $0) }
    let table = CommonTable(name: "", columns: columns, rows: .query(query), isMaterialized: true)
    let shared = node.estimate.total / Self.runCount
    let estimate = Estimate(rows: node.estimate.rows, startup: shared, total: shared + node.estimate.rows * Cost.passed)
    return PlanNode(.common(table), columns: node.columns, estimate)
  }

  /// For a table, or a table of WITH, with equalities of its columns and values of the outer row.
  private func hashed(_ relation: Relation, _ goal: Goal) -> PlanNode? {
    let (own, others) = relation.expressions.divided { !planning.values.lacksParameter(of: $0) && !$0.mayFail }
    let all: Relation
    switch (relation.operation, relation.inputs.first?.operation) {
    case (.scan(var scan), _) where !scan.isLocked && scan.proposedCount == nil:
      scan.conditions = own
      all = Relation(.scan(scan))
    case (.filter, .source(let source)?):
      guard case .common(let table) = source.operation, !table.mayBeEndless else { return nil }
      all = relation.input.filtered(by: own)
    default: return nil
    }
    let keys = others.compactMap(JoinKey.init(withOuterValue:))
    guard !keys.isEmpty, isFixed(all), !relation.isVolatile, search.estimator.rows(of: all) <= Self.hashedRowsMax else {
      return nil
    }
    let input = kept(search.plan(all, Goal(columns: goal.columns.union(others.columnsUsed))))
    let rows = input.estimate.rows / search.estimator.groupCount(keys.map(\.right), of: input.estimate.rows)
    let shared = input.estimate.startup + input.estimate.rows * Cost.looped / Self.runCount
    let found = PlanNode(
      .hashed(keys), [input], columns: input.columns, Estimate(rows: rows, startup: shared, total: shared))
    return found.yielding(
      found.kept(goal.columns), where: .conjunction(others), rows: search.estimator.rows(of: relation))
  }
}
