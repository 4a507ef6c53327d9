import Expressions
import Keys
import Plan
import Schema
import Values

/// Plans a query of few rows once, as a tree that the node of its tablets or the gateway can run.
///
/// Parameters stay open, so the plan serves all executions. The values of one execution only guide the estimates.
package struct TreePlanner {
  let estimator: RowEstimator
  /// The values of that execution. Those that the plan sets while it runs are NULL.
  var parameters: [Datum]
  private var patterns: [QueryTree.LikePattern]
  private let userParameterCount: Int
  private var stepCount = 0
  /// See `QueryTree.expectations`.
  var expectations: [JoinLeaf] = []
  /// Bounds the search: a subquery is planned once for each way to run the query around it.
  private var queriesLeft = 100

  var catalog: CatalogSnapshot { estimator.catalog }

  /// The estimated work up to which a query gets such a tree, in rows.
  private static let workMax = 2_500.0
  /// A join that stops at a limit reads all of its left side where few rows have a partner.
  private static let orderedWorkMax = 20_000.0
  private static let rowsPerTerm = 20.0

  /// - Returns: nil for a statement that never gets a tree; `.some(nil)` where other parameters may change that.
  package static func tree(
    for statement: StatementPlan, in catalog: CatalogSnapshot, _ context: EvaluationContext
  ) -> QueryTree?? {
    var fitness = LeaderFitness(userParameterCount: statement.userParameterCount)
    guard case .select(let query) = statement.body, statement.changes.isEmpty, fitness.admits(query) else { return nil }
    let known = Array(context.parameters.prefix(statement.userParameterCount))
    var planner = TreePlanner(
      estimator: RowEstimator(for: statement, in: catalog, context),
      parameters: known + Array(repeating: .null, count: max(0, statement.parameterTypes.count - known.count)),
      patterns: fitness.patterns.map { QueryTree.LikePattern(condition: $0) },
      userParameterCount: statement.userParameterCount, values: context)
    guard let root = planner.plan(query), planner.work(of: root).total <= workMax else { return .some(nil) }
    let searched = fitness.searchValues.map { OuterValue(parameter: planner.newParameter(), value: $0) }
    var tree = QueryTree(root: root.reading(searched), parameterCount: planner.parameters.count)
    (tree.patterns, tree.searchValues) = (planner.patterns, searched)
    TreePlacement(catalog: catalog).place(&tree)
    (tree.expectations, tree.dependsOnValues) = (planner.expectations, planner.dependsOnValues(root))
    tree.servesGateway = !tree.dependsOnValues && servesGateway(root)
    return tree
  }

  private let values: EvaluationContext

  private init(
    estimator: RowEstimator, parameters: [Datum], patterns: [QueryTree.LikePattern], userParameterCount: Int,
    values: EvaluationContext
  ) {
    (self.estimator, self.parameters, self.patterns) = (estimator, parameters, patterns)
    (self.userParameterCount, self.values) = (userParameterCount, values)
  }

  private static func servesGateway(_ root: PlanNode) -> Bool {
    // A query of one table has its way from the binder.
    let hasParts = root.nodes.contains { $0.children.count > 1 }
    // The snapshot of a statement is right only for the partitions that its values name (`ReadScope`).
    return hasParts && root.scans.allSatisfy { !$0.access.searchesTerms && $0.access.table.partitioning == nil }
  }

  private func dependsOnValues(_ root: PlanNode) -> Bool {
    root.nodes.contains { node in
      guard case .join(let left, let join) = node.operation, join.inBatches?.keepsOrder == true else { return false }
      return work(of: left).total > Self.orderedWorkMax
    }
  }

  mutating func newParameter(_ value: Datum = .null) -> Int {
    parameters.append(value)
    return parameters.count - 1
  }

  mutating func newStep() -> String {
    stepCount += 1
    return "\(stepCount)"
  }

  // MARK: - Queries

  /// - Parameter alias: what the query around it calls its table.
  mutating func plan(_ bound: SelectPlan, alias: String? = nil) -> PlanNode? {
    queriesLeft -= 1
    guard queriesLeft >= 0 else { return nil }
    var results: [Expression?] = []
    var initPlans: [InitPlan] = []
    for written in bound.subqueries {
      let subquery = written.mappingInputs { $0.putting(results) }
      guard !subquery.isPruned, !subquery.isCorrelated, let (query, value, result) = initPlan(of: subquery) else {
        if subquery.runsFirst, !subquery.isPruned { return nil }
        results.append(nil)
        continue
      }
      initPlans.append(InitPlan(query, value, parameter: newParameter(), around: bound))
      results.append(result(.parameter(parameters.count - 1, value.type)))
    }
    guard var node = body(of: results.isEmpty ? bound : bound.putting(results), alias: alias) else { return nil }
    for first in initPlans.reversed() { node = PlanNode(.initPlan(first, body: node), rowCount: node.rowCount) }
    return node
  }

  /// A subquery that runs once, and what stands for it once its value is a parameter.
  private mutating func initPlan(of subquery: SubqueryPlan) -> (PlanNode, SubqueryValue, (Expression) -> Expression)? {
    guard case .quantified(let comparison, let isAll) = subquery.kind else {
      return rows(of: subquery).map { ($0.query, $0.value, { $0 }) }
    }
    guard case .call(let function, let operands, _) = comparison, operands.count == 2, Comparison(function) != nil,
      !operands[0].columnsUsed.contains(where: SubqueryPlan.results.contains),
      operands[1].columnsUsed.allSatisfy(SubqueryPlan.results.contains), operands[1].type.kind.element == nil,
      operands[1].type.kind.array != nil, let query = plan(subquery.query)
    else { return nil }
    let element = operands[1].mapColumns { $0 - SubqueryPlan.resultBase }
    return (
      query.yielding(.rows([element]), where: nil), .array(of: element.type.kind),
      { .quantified(function, operands[0], $0, isAll: isAll) }
    )
  }

  /// The plan of a subquery, and how its rows become its value.
  mutating func rows(of subquery: SubqueryPlan) -> (query: PlanNode, value: SubqueryValue)? {
    var query = subquery.query
    let value: SubqueryValue
    switch subquery.kind {
    case .exists:
      query = query.computing(only: [])
      query.limit = query.limit ?? .constant(.int8(1), .int8)
      value = .exists
    case .scalar: value = .scalar(subquery.type)
    case .array:
      guard let element = subquery.type.kind.element, query.columns[0].type.kind == element else { return nil }
      value = .array(of: element)
    case .quantified(let comparison, let isAll): value = .quantified(comparison, isAll: isAll)
    case .call: return nil
    }
    return plan(query).map { ($0, value) }
  }

  private mutating func body(of written: SelectPlan, alias: String?) -> PlanNode? {
    // Where a key has the order, the first distinct rows come without reading the others.
    if let ordered = written.withoutAccess.distinctByOrder, let node = body(of: ordered, alias: alias),
      !node.nodes.contains(where: { if case .sort = $0.operation { true } else { false } })
    {
      return node
    }
    let plan = chosen(written.withoutAccess).pruningSource
    if plan.needsBlock { return joins(of: plan) }
    if plan.source.isTable { return scan(of: plan, alias: alias).map { finish($0, plan) } }
    guard let source = rows(of: plan.source) else { return nil }
    return finish(PlanNode.shaping(plan) { source.yielding($0, where: plan.filter) }, plan)
  }

  /// The output rows of a query of one table, whose way to them is chosen.
  mutating func scan(of plan: SelectPlan, alias: String?) -> PlanNode? {
    guard let access = TableScan.Access(plan.source) else { return nil }
    return PlanNode.shaping(plan) { scan(access, $0, of: plan, alias: alias) }
  }

  /// Adds a query's order and limit, and names the steps that have no name of their own yet.
  mutating func finish(_ rows: PlanNode, _ plan: SelectPlan) -> PlanNode {
    var node = named(rows.finishing(plan))
    node.rowCount = node.rowCount.map { estimator.limited($0, plan) }
    return node
  }

  private mutating func named(_ written: PlanNode) -> PlanNode {
    var node = written
    if let step = node.step {
      if Int(step) != nil { return node }
      node.step = newStep()
    }
    switch node.operation {
    case .project(let input, let filter, let output): node.operation = .project(named(input), filter: filter, output)
    case .group(let input, let keys, let calls): node.operation = .group(named(input), by: keys, calls)
    case .sort(let input, let keys): node.operation = .sort(named(input), keys)
    case .unique(let input, let columns): node.operation = .unique(named(input), columns)
    case .limit(let input, let limit): node.operation = .limit(named(input), limit)
    case .scan, .result, .source, .relation, .block, .append, .join, .subplan, .initPlan: break
    }
    return node
  }

  private mutating func rows(of source: RowSource) -> PlanNode? {
    switch source {
    case .nothing: return PlanNode(.result, rowCount: 1, step: newStep())
    case .subquery(let query): return plan(query)
    case .common(let table): return table.inlined.flatMap { plan($0) }
    case .setOperation(let operation):
      let branches = operation.branches.compactMap { plan($0) }
      guard branches.count == operation.branches.count else { return nil }
      let all = PlanNode(.append(branches), rowCount: branches.compactMap(\.rowCount).reduce(0, +), step: newStep())
      return operation.isAll ? all : all.distinct(step: newStep())
    case .table, .index, .indexOnly, .joined, .view, .functions, .values: return nil
    }
  }

  // MARK: - Tables

  /// The query with the best way to its rows, unless it has keys already.
  mutating func chosen(_ query: SelectPlan) -> SelectPlan {
    var plan = query
    if case .table(let table, let keys) = plan.source {
      guard keys.isWhole else { return plan }
      if !plan.needsBlock, plan.matchesKeyWithParameter(of: table) {
        plan.filter = plan.filter.map { withPrefixBounds($0) }
      }
    }
    SelectPlanner.improve(&plan, in: catalog, isLate: true, parameters: parameters)
    return plan
  }

  /// An equal condition, except that it may be FALSE where this one is NULL.
  private mutating func withPrefixBounds(_ filter: Expression) -> Expression {
    var conditions = filter.conjuncts
    for case (let place, .or(let branches)) in conditions.enumerated() {
      conditions[place] = .or(branches.map { withPrefixBounds($0) })
    }
    return Expression.conjunction(conditions + conditions.flatMap { prefixBounds(of: $0) }) ?? filter
  }

  /// For `x LIKE $1` with a value such as `'abc%'`: the bounds of `x`, as parameters that each execution sets.
  private mutating func prefixBounds(of condition: Expression) -> [Expression] {
    guard let operand = PrefixMatch.operandMatchingParameter(in: condition), operand.type.kind == .text,
      condition.operands[1].isKnown(withParameters: userParameterCount),
      let textGreaterOrEqual = FunctionCatalog.comparison(">=", of: .text),
      let textLess = FunctionCatalog.comparison("<", of: .text),
      let (lower, upper) = PrefixMatch.bounds(of: condition.foldConstants(values))
    else { return [] }
    var pattern = QueryTree.LikePattern(condition: condition)
    let first = newParameter(.text(lower))
    pattern.boundsParameter = first
    patterns = patterns.filter { $0.boundsParameter != nil || !$0.condition.isSame(as: condition) } + [pattern]
    return [
      .call(textGreaterOrEqual, [operand, .parameter(first, .text)], .boolean),
      .call(textLess, [operand, .parameter(newParameter(.text(upper)), .text)], .boolean),
    ]
  }

  private mutating func scan(
    _ access: TableScan.Access, _ output: TableScan.Output, of plan: SelectPlan, alias: String?
  ) -> PlanNode {
    var scan = TableScan(access, filter: plan.filter, output: output, direction: plan.direction)
    scan.alias = alias
    var overRows = plan
    if case .indexOnly(_, let instead) = plan.source { overRows = instead }
    var rowCount = estimator.inputRows(of: overRows)
    let searches = access.searches
    if access.searchesTerms {
      // Terms have no statistics. Where they are frequent, a node leaves them to the gateway.
      rowCount = min(rowCount, Self.rowsPerTerm)
      scan.rowsLookedAt = rowCount
    } else if searches.contains(where: { $0.keys.isWhole(of: access.table) }) {
      scan.rowsLookedAt = estimator.rowCount(of: access.table)
    } else {
      if searches.count == 1, let count = searches[0].keys.pointCount { rowCount = min(rowCount, Double(count)) }
      scan.rowsLookedAt = rowCount
    }
    if case .groups = output { rowCount = estimator.shaped(rowCount, overRows) }
    return PlanNode(.scan(scan), rowCount: rowCount, step: newStep())
  }

  // MARK: - Work

  /// Rows that a plan looks at: before its first row comes, and in all.
  func work(of node: PlanNode) -> (first: Double, total: Double) {
    let below = node.children.map(work)
    let total = below.reduce(0) { $0 + $1.total }
    switch node.operation {
    case .scan(let scan):
      if case .groups = scan.output { return (scan.rowsLookedAt, scan.rowsLookedAt) }
      return (0, scan.rowsLookedAt)
    case .group, .sort: return (total, total)
    case .limit(let input, let limit):
      let counts = [limit.limit, limit.offset].map { (try? $0?.evaluate(row: [], estimator.context))?.integer }
      guard let count = counts[0] else { return below[0] }
      let share = min(1, (Double(count) + Double(counts[1] ?? 0)) / max(1, input.rowCount ?? 1))
      return (below[0].first, below[0].first + (total - below[0].first) * share)
    case .join(let outer, _), .subplan(let outer, _):
      return (below[0].first, below[0].total + (outer.rowCount ?? 1) * max(1, below[1].total))
    case .initPlan: return (below[0].total + below[1].first, total)
    case .result, .source, .relation, .block, .project, .unique, .append:
      return (below.reduce(0) { $0 + $1.first }, total)
    }
  }
}

extension SelectPlan {
  /// A DISTINCT with a LIMIT as DISTINCT ON its order, where rows that tie in the order are equal; nil for any other query.
  fileprivate var distinctByOrder: SelectPlan? {
    guard isDistinct, limit != nil, !hasTies, !sort.isEmpty, case .plain(let output) = shape else { return nil }
    if case .indexOnly = source { return nil }
    let sorted = sort.map(\.column)
    let hasWholeKey = joinTree.leaves.contains { leaf in
      guard case .table(let table, _) = leaf.query.source else { return false }
      return output.allSatisfy { $0.columnsUsed.allSatisfy(leaf.range.contains) }
        && table.keyPositions.allSatisfy { position in
          sorted.contains { if case .column(leaf.offset + position, _) = output[$0] { true } else { false } }
        }
    }
    guard hasWholeKey || output.indices.allSatisfy(sorted.contains) else { return nil }
    var plan = self
    (plan.isDistinct, plan.distinctOn) = (false, sorted)
    return plan
  }

  /// The query as it was before an index was chosen for it. Conditions may have been added since.
  var withoutAccess: SelectPlan {
    guard case .index(let path) = source else { return self }
    var plan = self
    (plan.source, plan.direction) = (.table(path.table, .whole), nil)
    return plan
  }
}

extension KeyPlan {
  /// How many whole keys it names; nil where that is not known, or it names ranges.
  fileprivate var pointCount: Int? {
    guard isPoints else { return nil }
    return candidates.reduce(Optional(1)) { count, candidate in
      guard let count, case .values(let values) = candidate else { return nil }
      return KeyPlan.product(count, values.count)
    }
  }
}

extension PlanNode {
  /// The same tree, which reads these values from their parameters where it would compute them.
  fileprivate func reading(_ values: [OuterValue]) -> PlanNode {
    let computed = values.filter { !$0.value.operands.isEmpty }
    guard !computed.isEmpty else { return self }
    return mapped { expression in
      expression.replacing { node in
        computed.first { $0.value.isSame(as: node) }.map { Expression.parameter($0.parameter, node.type) }
      }
    }
  }
}

extension RowEstimator {
  /// Knows the values that the client has given for one execution. A call that may take long fails, and the estimator guesses.
  fileprivate init(for statement: StatementPlan, in catalog: CatalogSnapshot, _ context: EvaluationContext) {
    let known = Array(context.parameters.prefix(statement.userParameterCount))
    self.init(catalog: catalog, context: context.with(parameters: known).stopping { true })
  }
}

extension QueryTree {
  /// Whether the values of an execution let expect about as many rows of each relation as those did that it was made for.
  package func suits(_ context: EvaluationContext, of statement: StatementPlan, in catalog: CatalogSnapshot) -> Bool {
    let estimator = RowEstimator(for: statement, in: catalog, context)
    return expectations.allSatisfy { leaf in
      let (planned, now) = (max(leaf.rowCount, 30), max(estimator.rows(of: leaf.query), 30))
      return now <= 3 * planned && planned <= 3 * now
    }
  }
}
