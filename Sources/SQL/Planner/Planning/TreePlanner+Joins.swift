import Expressions
import Plan
import Schema
import Values

/// The steps of joins in the order of `JoinPlanner`, and of correlated subqueries.
extension TreePlanner {
  /// Rows on their way through the joins.
  private struct Joined {
    var node: PlanNode
    /// Where they have the columns of the query's wide row.
    var places: [Int: Int] = [:]
    var isSorted = false

    func has(_ expression: Expression) -> Bool { expression.columnsUsed.allSatisfy { places[$0] != nil } }
    func settled(_ expression: Expression) -> Expression { expression.mapColumns { places[$0] ?? $0 } }

    /// Tests those of the conditions whose columns are there, and takes them off the list.
    mutating func test(_ conditions: inout [Expression]) {
      node = node.keeping(Expression.conjunction(conditions.filter(has).map(settled)))
      conditions.removeAll(where: has)
    }
  }

  /// A query of several relations, or with subqueries that run for each row.
  mutating func joins(of plan: SelectPlan) -> PlanNode? {
    let asked = plan.subqueriesAsked.sorted()
    guard asked.allSatisfy({ !plan.subqueries[$0].isOverGroups }) else { return nil }
    func hasSubquery(_ condition: Expression) -> Bool {
      condition.columnsUsed.contains { $0 >= SubqueryPlan.valueBase }
    }
    let conditions = plan.filter?.conjuncts ?? []
    var read = Set((plan.shape.inputExpressions + conditions.filter(hasSubquery)).flatMap(\.columnsUsed))
    for number in asked { read.formUnion(plan.subqueries[number].inputs.flatMap(\.columnsUsed)) }
    let written = plan.joinTree
    guard !written.conditions.contains(where: hasSubquery) else { return nil }
    let planner = JoinPlanner(catalog: catalog, estimator.context)
    let (tree, rest) = planner.plan(written, conditions.filter { !hasSubquery($0) }, read: read)
    let (first, joins) = tree.steps
    guard joins.allSatisfy({ $0.right.leaf != nil && $0.kind != .full }) else { return nil }
    expectations += tree.leaves
    let late = conditions.filter(hasSubquery)
    let planned = complete(plan, tree, rest + late, subqueries: asked)
    // The first rows of an order may come sooner from the relation that has it.
    guard order(of: plan, in: first) == nil,
      let sorted = joins.compactMap({ $0.kind == .inner ? $0.right.leaf : nil }).first(where: {
        order(of: plan, in: $0) != nil
      }),
      let other = planner.starting(with: sorted, tree, rest: rest)
    else { return planned }
    let candidates = [planned, complete(plan, other.0, other.rest + late, subqueries: asked)].compactMap { $0 }
    return candidates.min { work(of: $0).total < work(of: $1).total }
  }

  /// The values of a relation by which a query with a LIMIT sorts; nil where it sorts by others, too.
  private func order(of plan: SelectPlan, in leaf: JoinLeaf) -> [Expression]? {
    guard case .plain(let projection) = plan.shape, plan.limit != nil, !plan.sort.isEmpty, !plan.isDistinct,
      leaf.lateral.isEmpty
    else { return nil }
    let keys = plan.sort.map { projection[$0.column] }
    guard keys.allSatisfy({ $0.columnsUsed.allSatisfy(leaf.range.contains) }) else { return nil }
    return keys.map { $0.mapColumns { $0 - leaf.offset } }
  }

  /// The whole query.
  /// - Parameter rest: the conditions that no join tests.
  private mutating func complete(_ query: SelectPlan, _ tree: JoinTree, _ rest: [Expression], subqueries: [Int])
    -> PlanNode?
  {
    var (conditions, (first, joins)) = (rest, tree.steps)
    var joined = Joined(node: PlanNode(.result, rowCount: 1, step: newStep()))
    if first.lateral.isEmpty {
      guard let rows = outermost(first, of: query) else { return nil }
      joined = rows
    } else {
      joins.insert(JoinNode(kind: .inner, left: tree, right: .leaf(first), conditions: []), at: 0)
    }
    for join in joins {
      joined.test(&conditions)
      guard add(join, to: &joined, types: tree.types) else { return nil }
    }
    joined.test(&conditions)
    // A subquery of the output runs only for the rows that pass the conditions.
    let tested = query.subqueries.asked(by: Set(conditions.flatMap(\.columnsUsed)))
    for number in subqueries.filter(tested.contains) + subqueries.filter({ !tested.contains($0) }) {
      guard add(query.subqueries[number], as: SubqueryPlan.valueBase + number, to: &joined) else { return nil }
      joined.test(&conditions)
    }
    guard conditions.isEmpty else { return nil }
    var plan = query
    plan.direction = joined.isSorted ? .forward : nil
    if case .grouped(_, _, let having, let projection) = plan.shape,
      case .grouped(let keys, let aggregates, _, _) = plan.shape.mapped(joined.settled)
    {
      plan.shape = .grouped(by: keys, aggregates: aggregates, having: having, projection: projection)
    } else {
      plan.shape = plan.shape.mapped(joined.settled)
    }
    return finish(PlanNode.shaping(plan) { joined.node.yielding($0, where: nil) }, plan)
  }

  private mutating func outermost(_ leaf: JoinLeaf, of query: SelectPlan) -> Joined? {
    let places = Dictionary(uniqueKeysWithValues: leaf.yielded.enumerated().map { (leaf.offset + $1, $0) })
    if let keys = order(of: query, in: leaf) {
      var sorted = leaf.query
      for (key, written) in zip(keys, query.sort) {
        let known = sorted.shape.projection.firstIndex { $0.isSame(as: key) }
        if known == nil { sorted.shape.projection.append(key) }
        let column = known ?? sorted.shape.projection.count - 1
        sorted.sort.append(SortKey(column: column, descending: written.descending, nullsFirst: written.nullsFirst))
      }
      // The limit only makes the order worth an index: joins and conditions may yet drop rows.
      sorted.limit = query.limit
      sorted = sorted.withViewsMerged
      if sorted.source.isTable, let rows = plan(sorted, alias: leaf.alias)?.rowsInIndexOrder {
        return Joined(node: rows, places: places, isSorted: true)
      }
    }
    return plan(leaf.query, alias: leaf.alias).map { Joined(node: $0, places: places) }
  }

  private mutating func add(_ join: JoinNode, to joined: inout Joined, types: [SQLType]) -> Bool {
    guard let leaf = join.right.leaf else { return false }
    let known = joined.places
    var outer = leaf.lateral.map { OuterValue(parameter: $0.parameter, value: joined.settled($0.value)) }
    var numbers: [Int: Int] = [:]
    let tests = join.conditions.map { condition in
      condition.replacing { node in
        guard case .column(let place, let type) = node else { return nil }
        guard let position = known[place] else { return .column(place - leaf.offset, type) }
        if let number = numbers[place] { return .parameter(number, type) }
        let number = newParameter()
        numbers[place] = number
        outer.append(OuterValue(parameter: number, value: .column(position, type)))
        return .parameter(number, type)
      }
    }
    var query = leaf.query
    query.filter = Expression.conjunction(tests + (query.filter?.conjuncts ?? []))
    guard let inner = plan(query, alias: leaf.alias) else { return false }
    let width = joined.node.types.count
    for (number, column) in leaf.yielded.enumerated() { joined.places[leaf.offset + column] = width + number }
    var all = BatchJoin(join, behind: known.sorted { $0.value < $1.value }.map(\.key), types: types)
    all.keepsOrder = joined.isSorted
    joined.node = PlanNode(
      .join(joined.node, JoinStep(join.kind, eachRow: InnerPlan(inner, outer), inBatches: all)),
      rowCount: (joined.node.rowCount ?? 1) * (inner.rowCount ?? 1), step: newStep())
    return true
  }

  private mutating func add(_ subquery: SubqueryPlan, as column: Int, to joined: inout Joined) -> Bool {
    let (width, known) = (joined.node.types.count, joined.places)
    let settled = subquery.mappingInputs { input in input.mapColumns { known[$0] ?? $0 } }
    let beside = settled.mappingInputs { input in
      input.mapColumns { SubqueryPlan.results.contains($0) ? width + $0 - SubqueryPlan.resultBase : $0 }
    }
    guard let (query, value) = rows(of: beside) else { return false }
    let subplan = Subplan(
      InnerPlan(query, settled.outer), value, where: Expression.conjunction(settled.guards), inBatches: settled)
    joined.node = PlanNode(.subplan(joined.node, subplan), rowCount: joined.node.rowCount)
    joined.places[column] = width
    return true
  }
}

extension SelectPlan {
  /// Its relations as a tree, also where it has only one.
  package var joinTree: JoinTree {
    if case .joined(let tree) = source { return tree }
    let query = SelectPlan(
      source: source, filter: nil, shape: .plain([]), sort: [], isDistinct: false, limit: nil, offset: nil,
      visibleCount: 0, columns: [], locking: locking)
    return .leaf(JoinLeaf(offset: 0, types: source.types, name: "", columnNames: [], query: query))
  }
}

extension PlanNode {
  /// The plan of a query with ORDER BY and LIMIT, without that limit; nil where it has to sort its rows.
  fileprivate var rowsInIndexOrder: PlanNode? {
    switch operation {
    case .initPlan(var first, let body):
      first.around?.limit = nil
      return body.rowsInIndexOrder.map { PlanNode(.initPlan(first, body: $0), rowCount: $0.rowCount) }
    case .limit(let rows, let limit):
      if case .sort = rows.operation { return nil }
      let visible = rows.types.prefix(limit.visibleCount).enumerated().map { Expression.column($0.offset, $0.element) }
      return rows.yielding(.rows(visible), where: nil)
    default: return nil
    }
  }
}

extension JoinLeaf {
  fileprivate var alias: String? { name.isEmpty ? nil : name }
}
