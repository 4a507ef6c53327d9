import Batches
import Expressions
import Plan
import Planner
import Values

/// Starts the nodes of a tree that the gateway computes in batches of columns: relations, joins and subplans.
struct StageBuilder {
  var executor: Executor
  /// The queries in the conditions of outer joins, whose values have columns of the wide row.
  var subqueries: [AppliedSubquery] = []

  /// The rows of joins whose order is chosen, as batches of the wide row.
  /// - Parameter isAlone: whether the tree is all of a FROM.
  func open(_ tree: JoinTree, types: [SQLType], isAlone: Bool = false) async throws(SQLError) -> any BatchCursor {
    let node = PlanNode(joining: tree, types: types, isAlone: isAlone, isCounted: executor.counters != nil)
    return try await open(node, at: tree.yieldedPlaces, types: types.map(\.kind), .all)
  }

  /// The rows of a node as batches of a wider row.
  /// - Parameter places: where each of its columns goes.
  func open(_ node: PlanNode, at places: [Int], types: [TypeKind], _ demand: Demand, from progress: Progress = .none)
    async throws(SQLError) -> any BatchCursor
  {
    let (isPlain, below) = (progress.rows.isEmpty && !progress.isOver, progress[input: 0])
    switch node.operation {
    case .relation(let leaf, let isAlone):
      return try await open(
        leaf, with: isAlone ? executor : executor.within(PlanStep.relation(leaf)), at: places, types)
    case .join(let input, let step) where isPlain:
      guard let join = step.inBatches else { throw SQLError(.internalError, "a node's join at the gateway") }
      let left = try await open(
        input, at: join.leftPlaces, types: join.types.map(\.kind), demand.unbounded, from: below)
      var own = self
      // A tree that was planned ahead has the relations of several queries.
      if step.eachRow != nil, let name = node.step { own.executor = executor.within(name) }
      var rows: any BatchCursor =
        if join.isLateral {
          LateralCallStage(left, step.kind, join, own) ?? LateralStage(left, step.kind, join, own)
        } else if join.keepsOrder {
          OrderedJoinStage(left, step.kind, join, own)
        } else {
          JoinStage(left, step.kind, join, own)
        }
      if let budget = executor.budget { rows = budget.charging(rows) }
      if let counters = executor.counters, let name = node.step {
        rows = CountingStage(rows, counters, executor.part + name, executor.evaluation.clock)
      }
      return PlacingStage(rows, from: join.places, to: places, width: types.count)
    case .subplan(let input, let subplan) where isPlain:
      guard let subquery = subplan.inBatches else { throw SQLError(.internalError, "a node's subplan at the gateway") }
      let kinds = node.types.map(\.kind)
      let rows = try await open(input, at: Array(kinds.indices.dropLast()), types: kinds, demand.unbounded, from: below)
      let applied = AppliedSubquery(subquery, at: kinds.count - 1, executor.within(PlanStep.subplan(subplan))) { $0 }
      let computed = executor.computing([applied], over: rows, kinds, mayEnd: demand.expected != nil)
      return PlacingStage(computed, from: Array(kinds.indices), to: places, width: types.count)
    default: return RelationStage(try executor.run(node, demand, from: progress), at: places, types: types)
    }
  }

  private func open(_ leaf: JoinLeaf, with around: Executor, at places: [Int], _ types: [TypeKind])
    async throws(SQLError) -> any BatchCursor
  {
    var executor = around
    if !leaf.lateral.isEmpty {
      // What it reads is of queries around this one, or of a row that `LateralStage` has put there.
      var parameters = executor.evaluation.parameters
      for outer in leaf.lateral {
        parameters[outer.parameter] = try outer.value.evaluate(row: [], executor.evaluation)
      }
      executor = executor.with(parameters: parameters)
      executor.commonRows = CommonRows(around: executor.commonRows)
    }
    return try await executor.openBatches(leaf.query.improved(in: executor.catalog), at: places, types: types)
  }

  /// What has to hold for a pair beside its keys.
  func pairCondition(_ conditions: [Expression], _ kinds: [TypeKind]) -> PairCondition? {
    let context = executor.evaluation
    let places = Set(subqueries.map(\.place))
    let late = conditions.filter { !$0.columnsUsed.isDisjoint(with: places) }
    let early = Expression.conjunction(conditions.filter { $0.columnsUsed.isDisjoint(with: places) })
    guard let last = Expression.conjunction(late) else { return early.map { PairCondition($0, context) } }
    var needed = last.columnsUsed
    for subquery in subqueries.reversed() where needed.contains(subquery.place) {
      needed.formUnion(subquery.columnsUsed)
    }
    let asked = subqueries.filter { needed.contains($0.place) }
    return PairCondition(early, context, behind: last) { pairs throws(SQLError) in
      let stage = executor.computing(asked, over: BatchList([pairs]), kinds, mayEnd: false)
      var parts: [Batch] = []
      while let part = try await stage.next() { parts.append(part) }
      return Batch.concatenating(parts, types: kinds)
    }
  }
}

/// Gives the columns of each batch other places.
private final class PlacingStage: BatchCursor {
  private let input: any BatchCursor
  private let moves: [(from: Int, to: Int)]
  private let width: Int

  init(_ input: any BatchCursor, from: [Int], to: [Int], width: Int) {
    (self.input, moves, self.width) = (input, zip(from, to).map { ($0, $1) }, width)
  }

  func next() async throws(SQLError) -> Batch? {
    guard let batch = try await input.next() else { return nil }
    var columns = [Column?](repeating: nil, count: width)
    for (from, to) in moves { columns[to] = batch.columns[from] }
    return Batch(count: batch.count, columns: columns)
  }
}
