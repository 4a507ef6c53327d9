import Expressions
import Plan
import Schema
import Values

/// Finds the cheapest physical tree for a logical one.
///
/// Each operator tells its inputs what it wants of them (`Goal`): which columns, which order, and which share of the rows. So a limit,
/// an order and their combinations need no patterns of their own.
final class Search {
  let planning: Planning
  let estimator: RowEstimator
  /// Whether its tree is all that the statement runs. Any other one may run many times, or beside writes.
  private let isOfStatement: Bool
  /// The plans without an order. The relations stay alive with them, so their addresses stay theirs.
  private var known: [ObjectIdentifier: [(relation: Relation, goal: Goal, node: PlanNode)]] = [:]

  /// The rows that pass a condition may lie at the far end of an order. So the search takes an ordered path to read this many times
  /// the rows that it expects.
  static let orderRisk = 2.0

  init(_ planning: Planning, isOfStatement: Bool = false) {
    self.isOfStatement = isOfStatement
    self.planning = planning
    estimator = RowEstimator(planning: planning)
  }

  /// The goal's order does not count here.
  func plan(_ relation: Relation, _ given: Goal) -> PlanNode {
    var goal = given.unordered
    goal.columns.formIntersection(relation.ids)
    let earlier = known[ObjectIdentifier(relation)]?.first {
      $0.goal.columns == goal.columns && $0.goal.share == goal.share && $0.goal.isRepeated == goal.isRepeated
        && $0.goal.isRepeatedOften == goal.isRepeatedOften
    }
    if let earlier { return earlier.node }
    guard let node = path(relation, goal)?.node else {
      planning.fail("a relation has no plan")
      return PlanNode(.values([]), columns: relation.columns)
    }
    let placed = ExchangePaths(planning: planning).best(for: relation, goal, otherwise: node)
    let kept = KeptPaths(search: self).best(for: relation, goal, otherwise: placed)
    known[ObjectIdentifier(relation), default: []].append((relation, goal, kept))
    return kept
  }

  /// Exactly these values, in their order.
  func plan(_ relation: Relation, yielding values: [Expression], _ goal: Goal) -> PlanNode {
    var own = goal
    own.columns = values.columnsUsed
    return yielding(values, of: plan(relation, own))
  }

  func yielding(_ values: [Expression], of node: PlanNode) -> PlanNode {
    var seen: Set<Int> = []
    let output = values.map { value -> Relation.Computed in
      let own = planning.column(value).flatMap { seen.insert($0.id).inserted ? $0 : nil }
      return .init(column: own ?? planning.newColumn(for: value), value: value)
    }
    return node.yielding(output, fuses: planning.context.optimizes)
  }

  /// - Returns: nil where no path has the first key of the goal's order.
  func path(_ relation: Relation, _ goal: Goal) -> Path? {
    let rows = estimator.rows(of: relation)
    let isOrdered = !goal.order.isEmpty
    if isOrdered, !planning.mayCompare() { return nil }
    /// An operator over its only input, whose order it keeps.
    func over(_ input: Path?, _ operation: PlanNode.Operation, adding added: [PlanColumn] = [], cost: Double) -> Path? {
      guard let input else { return nil }
      let estimate = input.node.estimate.streamed(adding: input.node.estimate.rows * cost, rows: rows)
      let node = PlanNode(operation, [input.node], columns: input.node.columns + added, estimate)
      return Path(node: node, sortedCount: input.sortedCount)
    }
    switch relation.operation {
    case .scan(var scan) where scan.conditions.contains(where: \.mayNeedCatalog):
      // Only the gateway knows the names of a session's catalog. Such a condition may keep a later one from failing.
      let first = scan.conditions.prefix { !$0.mayNeedCatalog }
      let (safe, above) = Array(scan.conditions[first.count...]).divided { !$0.mayNeedCatalog && !$0.mayFail }
      scan.conditions = first + safe
      return path(Relation(.scan(scan)).filtered(by: above), goal)
    case .scan(let scan): return ScanPaths(scan, rows: rows, planning).best(for: goal)
    case .source(let source): return isOrdered ? nil : Path(node: node(of: source, where: [], goal))
    case .filter(let conditions): return path(ofFilter: relation, conditions, goal)
    case .compute(let computed): return path(of: relation, computing: computed, goal)
    case .join: return JoinGraph(relation, planning).flatMap { JoinSearch($0, goal, self).best() }
    case .call(let call, let column):
      return over(input(of: relation, goal), .call(call.asCall), adding: [column], cost: Cost.sessionCall)
    case .expand(let calls):
      return over(input(of: relation, goal), .expand(calls.map(\.call)), adding: calls.map(\.column), cost: 1)
    case .barrier: return input(of: relation, goal)
    case .present: return over(input(of: relation, goal), .present, cost: 0)
    case .readAhead:
      var all = goal
      all.share = 1
      return over(input(of: relation, all), .readAhead, cost: Cost.passed)
    case .initPlan(let values):
      guard let body = input(of: relation, goal) else { return nil }
      let first = zip(relation.inputs, values).map { plan($0, yielding: [$1.value], goal.all([])) }
      let estimate = body.node.estimate.delayed(by: first.reduce(0) { $0 + $1.estimate.total })
      let operation = PlanNode.Operation.initPlan(parameters: values.map(\.parameter))
      return Path(
        node: PlanNode(operation, first + [body.node], columns: body.node.columns, estimate),
        sortedCount: body.sortedCount)
    case .group(let group): return GroupPaths(relation, group, self).best(for: goal)
    case .window(let calls): return WindowPaths(calls, over: relation.input, self).best(for: goal)
    // An aggregate or DISTINCT ON above may rely on this order among the rows that tie in its own.
    case .sort(let keys):
      let count = relation.sortedCount(of: goal.order)
      return isOrdered && count == 0 ? nil : Path(node: sorted(relation.input, by: keys, goal), sortedCount: count)
    case .unique(let columns)
    where planning.context.optimizes && !relation.isVolatile && columns.allSatisfy(relation.hasOneValue):
      return path(Relation(.limit(.one), relation.inputs), goal)
    case .unique(let columns):
      if isOrdered, relation.input.sortedCount(of: goal.order) == 0 { return nil }
      guard let all = over(input(of: relation, goal), .unique(columns), cost: Cost.passed) else { return nil }
      guard case .sort(let keys) = relation.input.operation, columns.count == 1, columns[0] == keys.first?.column,
        let first = SkipPaths.firstRows(of: relation.input.input, by: keys, goal, self)
      else { return all }
      return [all, Path(node: first, sortedCount: all.sortedCount)].cheapest(for: goal)
    case .limit(let limit):
      let count = relation.input.sortedCount(of: goal.order)
      return isOrdered && count == 0 ? nil : Path(node: node(of: relation, limit, goal.unordered), sortedCount: count)
    case .setOperation(let operation): return path(of: relation, operation, goal)
    case .lock(let lock, let rechecked):
      if isOrdered { return nil }
      var own = goal
      own.columns = relation.columnsRead
      let found = plan(relation.inputs[0], own)
      let rechecks = zip(relation.inputs.dropFirst(), rechecked).map { plan($0, yielding: $1, Goal(columns: [])) }
      let estimate = found.estimate.streamed(adding: rows * Cost.fetch)
      return Path(node: PlanNode(.lock(lock), [found] + rechecks, columns: relation.columns, estimate))
    }
  }

  /// The path of an input whose rows an operator passes on in their order.
  private func input(of relation: Relation, _ goal: Goal) -> Path? {
    goal.adding(relation.columnsRead).ordered(within: relation.input.ids).flatMap { any(relation.input, $0) }
  }

  /// With the goal's order, if it has one.
  func any(_ relation: Relation, _ goal: Goal) -> Path? {
    goal.order.isEmpty ? Path(node: plan(relation, goal)) : path(relation, goal)
  }

  // MARK: Rows and columns

  private func node(of source: Relation.Source, where conditions: [Expression], _ goal: Goal) -> PlanNode {
    var operation = source.operation
    var estimate = Estimate(
      rows: source.rowCount, startup: source.cost, total: source.cost + source.rowCount * Cost.passed)
    if let (root, readsOuterRow) = source.recursion, isOfStatement, planning.context.optimizes,
      readsOuterRow || !goal.isRepeated
    {
      // The single run of a recursion costs the same in every plan, also where its rows are kept.
      return PlanNode(root.operation, root.inputs, columns: source.columns, readsOuterRow ? root.estimate : estimate)
    }
    if case .systemView(let view, _) = operation {
      let first = source.columns.first?.id ?? 0
      let own = conditions.filter { !$0.isVolatile }.map { condition in condition.mapColumns { $0 - first } }
      operation = .systemView(view, filter: .conjunction(own))
      estimate.rows = SystemRows(of: view, in: planning.catalog)?.count(where: own) ?? source.rowCount
      estimate.total = Cost.systemView + 3 * estimate.rows
      estimate.startup = estimate.total
    }
    return PlanNode(operation, columns: source.columns, estimate)
  }

  private func path(ofFilter relation: Relation, _ given: [Expression], _ goal: Goal) -> Path? {
    if case .join = relation.input.operation, let graph = JoinGraph(relation, planning) {
      return JoinSearch(graph, goal, self).best()
    }
    let conditions = ConditionOrder(planning).sorted(given)
    var below: Path?
    if case .source(let source) = relation.input.operation, goal.order.isEmpty {
      below = Path(node: node(of: source, where: conditions, goal))
    }
    guard var path = below ?? input(of: relation, goal) else { return nil }
    let rows = min(estimator.rows(of: relation), path.node.estimate.rows)
    path.node = path.node.yielding(path.node.kept(goal.columns), where: .conjunction(conditions), rows: rows)
    return path
  }

  private func path(of relation: Relation, computing all: [Relation.Computed], _ goal: Goal) -> Path? {
    let computed = all.filter { goal.columns.contains($0.column.id) || $0.value.isVolatile }
    var below = goal.adding(computed.map(\.value).columnsUsed)
    below.order = goal.order.map { $0.putting(columns: all.values) }
    guard !below.order.contains(where: \.value.isVolatile), var path = any(relation.input, below) else { return nil }
    if computed.isEmpty { return path }
    path.node = path.node.yielding(path.node.kept(goal.columns) + computed, fuses: planning.context.optimizes)
    return path
  }

  // MARK: Orders and limits

  /// The rows of a relation in an order: by a path that has all or a part of it, or else by a sort.
  func sorted(_ relation: Relation, by given: [SortKey], _ goal: Goal) -> PlanNode {
    var own = goal.unordered.adding(Set(given.map(\.column)))
    var seen: Set<Int> = []
    let keys = given.filter { seen.insert($0.column).inserted && !relation.hasOneValue(in: $0.column) }
    if keys.isEmpty { return plan(relation, own) }
    let rows = estimator.rows(of: relation)
    var input = plan(relation, own.all(own.columns))
    if own.share < 1, planning.context.optimizes { input = firstRowsAtTablets(of: input, by: keys, share: own.share) }
    let cost = Cost.sort(of: rows, keeping: rows * own.share) + planning.penalty(.sort)
    let whole = PlanNode(
      .sort(keys, presortedCount: 0), [input], columns: input.columns, input.estimate.gathered(adding: cost))
    own.order = keys.map { OrderKey($0, in: relation) }
    own.share = min(1, own.share * Self.orderRisk)
    guard let ordered = path(relation, own) else { return whole }
    var node = ordered.node
    var hasFewTies = true
    if ordered.sortedCount < keys.count {
      // The first row comes when all rows have come that tie with it.
      let groups = estimator.groupCount(own.order.prefix(ordered.sortedCount).map(\.value), of: rows)
      hasFewTies = 2 * groups >= rows
      var estimate = node.estimate.streamed(adding: Cost.sort(of: rows, keeping: rows / groups))
      let first = ordered.sortedCount == 1 ? shareOfFirstValue(of: own.order[0], in: relation) : nil
      estimate.startup = estimate.cost(of: first.flatMap { $0 >= goal.share ? $0 : nil } ?? 1 / groups)
      estimate = estimate.delayed(by: planning.penalty(.incrementalSort))
      node = PlanNode(.sort(keys, presortedCount: ordered.sortedCount), [node], columns: node.columns, estimate)
    }
    // The ordered path may end before a row whose key fails, while a hash table hands that row to each run.
    if goal.isRepeated, goal.share < 1, input.nodes.contains(where: \.hashesFailingKey) { return node }
    // Where the rows are more than expected, the sort reads all of them, and the ordered path still only the first.
    let margin = goal.share < 1 && hasFewTies ? Cost.read + Cost.ofUnwanted(rows * (1 - own.share)) : 0
    return node.estimate.cost(of: own.share) <= whole.estimate.cost(of: own.share) + margin ? node : whole
  }

  /// Nil unless the key is a table's column with few values, of which no condition leaves any out.
  private func shareOfFirstValue(of key: OrderKey, in relation: Relation) -> Double? {
    guard case .scan(let scan) = relation.operation, scan.conditions.columnsUsed.isDisjoint(with: key.value.columnsUsed)
    else { return nil }
    return planning.selectivity.statistics(of: key.value)?.fraction(ofFirst: key)
  }

  /// Lets each tablet of a scan send only its first rows.
  private func firstRowsAtTablets(of node: PlanNode, by keys: [SortKey], share: Double) -> PlanNode {
    guard var scan = node.scan, case .rows(let projection) = scan.output else { return node }
    let ids = node.columns.map(\.id)
    let order = keys.map {
      SortKey(column: ids.firstIndex(of: $0.column) ?? 0, descending: $0.descending, nullsFirst: $0.nullsFirst)
    }
    scan.output = .top(projection, order)
    return PlanNode(.scan(scan), columns: node.columns, node.estimate)
  }

  private func node(of relation: Relation, _ limit: RowLimit, _ goal: Goal) -> PlanNode {
    let all = estimator.rows(of: relation.input)
    var own = goal.adding(relation.columnsRead)
    // With a limit the share stays below 1, as the estimate of the rows may be too low.
    if limit.limit != nil { own.share = min(0.99, estimator.rowsRead(by: limit, of: all) / all) }
    let share = limit.limit == nil ? 1 : own.share
    if limit.limit != nil, limit.offset == nil { own.share *= goal.share }
    var input = plan(relation.input, own)
    if let nearest = NearestPath(relation.input, limit, self)?.node(for: own, otherwise: input) { input = nearest }
    let estimate = Estimate(
      rows: estimator.rows(of: relation), startup: input.estimate.startup, total: input.estimate.cost(of: share))
    return PlanNode(.limit(limit), [input], columns: input.columns, estimate)
  }

  private func path(of relation: Relation, _ operation: Relation.SetOperation, _ goal: Goal) -> Path? {
    let isUnion = operation.kind == .union
    let order = Array(goal.order.map(\.sortKey).prefix { $0 != nil }.compactMap { $0 })
    // Sorting each branch pays only for the first rows.
    if !goal.order.isEmpty, !isUnion || order.isEmpty || goal.share >= 1 { return nil }
    let wanted = goal.columns.union(order.map(\.column))
    let places = operation.columns.indices.filter { !isUnion || wanted.contains(operation.columns[$0].id) }
    let columns = places.map { operation.columns[$0] }
    let branches = zip(relation.inputs, operation.branches).map { input, branch -> PlanNode in
      let values = places.map { branch[$0] }
      if order.isEmpty { return plan(input, yielding: values, isUnion ? goal : goal.all([])) }
      let computed = values.map { Relation.Computed(column: planning.newColumn(for: $0), value: $0) }
      let ids = Dictionary(uniqueKeysWithValues: zip(columns.map(\.id), computed.map(\.column.id)))
      let keys = order.map {
        SortKey(column: ids[$0.column] ?? 0, descending: $0.descending, nullsFirst: $0.nullsFirst)
      }
      var own = goal
      own.columns = Set(ids.values)
      return yielding(computed.map(\.column.value), of: sorted(input.computing(computed), by: keys, own))
    }
    let all = PlanNode.append(branches, columns: columns, order: order)
    if isUnion { return Path(node: all, sortedCount: order.count) }
    let estimate = all.estimate.gathered(adding: all.estimate.rows * Cost.looped, rows: estimator.rows(of: relation))
    return Path(
      node: PlanNode(
        .setOperation(isExcept: operation.kind == .except, isAll: operation.isAll), branches, columns: columns, estimate
      ))
  }
}

extension PlanNode {
  fileprivate var hashesFailingKey: Bool {
    if case .hashed(let keys) = operation { keys.contains(where: \.right.mayFail) } else { false }
  }

  static func append(_ branches: [PlanNode], columns: [PlanColumn], order: [SortKey]) -> PlanNode {
    let all = branches.map(\.estimate)
    let startup = order.isEmpty ? all.first?.startup ?? 0 : all.reduce(0) { $0 + $1.startup }
    let estimate = Estimate(
      rows: all.reduce(0) { $0 + $1.rows }, startup: startup, total: all.reduce(0) { $0 + $1.total })
    return PlanNode(.append(order: order), branches, columns: columns, estimate)
  }
}
