import Expressions
import Plan
import Schema
import Values

/// Joins and correlated subqueries as nested loops: each outer row gives parameters to a look-up.
extension LeaderPlanner {
  /// A relation, and the conditions of its LEFT JOIN if it is the optional side of one.
  private struct Member {
    var leaf: JoinLeaf
    var outerConditions: [Expression]?
  }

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
    var (tree, pooled) = JoinPlanner(catalog: catalog, estimator.context).plan(
      written, conditions.filter { !hasSubquery($0) }, read: read)
    var members: [Member] = []
    while case .join(let join) = tree {
      guard let leaf = join.right.leaf, join.kind != .full else { return nil }
      members.insert(Member(leaf: leaf, outerConditions: join.kind == .left ? join.conditions : nil), at: 0)
      if join.kind == .inner { pooled += join.conditions }
      tree = join.left
    }
    members.insert(Member(leaf: tree.leaves[0]), at: 0)
    pooled += conditions.filter(hasSubquery)

    let planned = complete(plan, members, pooled, subqueries: asked)
    // The first rows of an order may come sooner from the relation that has it.
    guard let sorted = members.firstIndex(where: { order(of: plan, in: $0) != nil }), sorted > 0 else { return planned }
    members.insert(members.remove(at: sorted), at: 0)
    let candidates = [planned, complete(plan, members, pooled, subqueries: asked)].compactMap { $0 }
    return candidates.min { work(of: $0).total < work(of: $1).total }
  }

  /// The values of a relation by which a query with a LIMIT sorts; nil where it sorts by others, too.
  private func order(of plan: SelectPlan, in member: Member) -> [Expression]? {
    guard case .plain(let projection) = plan.shape, plan.limit != nil, !plan.sort.isEmpty, !plan.isDistinct,
      member.outerConditions == nil, member.leaf.lateral.isEmpty
    else { return nil }
    let keys = plan.sort.map { projection[$0.column] }
    guard keys.allSatisfy({ $0.columnsUsed.allSatisfy(member.leaf.range.contains) }) else { return nil }
    return keys.map { $0.mapColumns { $0 - member.leaf.offset } }
  }

  /// The whole query, with the first member as its outermost relation.
  private mutating func complete(
    _ query: SelectPlan, _ members: [Member], _ pooled: [Expression], subqueries: [Int]
  ) -> PlanNode? {
    var (conditions, rest) = (pooled, members)
    var joined = Joined(node: PlanNode(.result, rowCount: 1, step: newStep()))
    if members[0].leaf.lateral.isEmpty {
      guard let first = outermost(rest.removeFirst(), of: query) else { return nil }
      joined = first
    }
    while !rest.isEmpty {
      joined.test(&conditions)
      guard let place = next(of: rest, joining: joined, conditions),
        add(rest.remove(at: place), to: &joined, &conditions)
      else { return nil }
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

  private mutating func outermost(_ member: Member, of query: SelectPlan) -> Joined? {
    let leaf = member.leaf
    let places = Dictionary(uniqueKeysWithValues: leaf.yielded.enumerated().map { (leaf.offset + $1, $0) })
    if let keys = order(of: query, in: member) {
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

  /// The first member that can follow, and that a condition ties to those before it; without such a one, the first that can follow.
  private func next(of members: [Member], joining joined: Joined, _ conditions: [Expression]) -> Int? {
    func isReady(_ condition: Expression, _ member: Member) -> Bool {
      condition.columnsUsed.allSatisfy { joined.places[$0] != nil || member.leaf.range.contains($0) }
    }
    let ready = members.indices.filter { place in
      let member = members[place]
      return member.leaf.lateral.allSatisfy { joined.has($0.value) }
        && (member.outerConditions ?? []).allSatisfy { isReady($0, member) }
    }
    return ready.first { place in
      members[place].outerConditions != nil || conditions.contains { isReady($0, members[place]) }
    } ?? ready.first
  }

  private mutating func add(_ member: Member, to joined: inout Joined, _ conditions: inout [Expression]) -> Bool {
    let (leaf, known) = (member.leaf, joined.places)
    func isReady(_ condition: Expression) -> Bool {
      condition.columnsUsed.allSatisfy { known[$0] != nil || leaf.range.contains($0) }
    }
    let own = member.outerConditions ?? conditions.filter(isReady)
    if member.outerConditions == nil { conditions.removeAll(where: isReady) }
    var outer = leaf.lateral.map { OuterValue(parameter: $0.parameter, value: joined.settled($0.value)) }
    var numbers: [Int: Int] = [:]
    let tests = own.map { condition in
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
    joined.node = PlanNode(
      .nestedLoop(outer: joined.node, inner: inner, outer, member.outerConditions == nil ? .inner : .left),
      rowCount: (joined.node.rowCount ?? 1) * (inner.rowCount ?? 1), step: newStep())
    return true
  }

  private mutating func add(_ subquery: SubqueryPlan, as column: Int, to joined: inout Joined) -> Bool {
    let (width, known) = (joined.node.types.count, joined.places)
    let settled = subquery.mappingInputs { input in
      input.mapColumns { SubqueryPlan.results.contains($0) ? width + $0 - SubqueryPlan.resultBase : known[$0] ?? $0 }
    }
    guard let (query, value) = rows(of: settled) else { return false }
    let kind = NestedLoop.subplan(value, guard: Expression.conjunction(settled.guards))
    joined.node = PlanNode(
      .nestedLoop(outer: joined.node, inner: query, settled.outer, kind), rowCount: joined.node.rowCount)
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
    case .initPlan(let query, let value, let parameter, let body):
      return body.rowsInIndexOrder.map {
        PlanNode(.initPlan(query, value, parameter: parameter, body: $0), rowCount: $0.rowCount)
      }
    case .limit(let rows, _): if case .sort = rows.operation { return nil } else { return rows }
    default: return nil
    }
  }
}

extension JoinLeaf {
  fileprivate var alias: String? { name.isEmpty ? nil : name }
}
