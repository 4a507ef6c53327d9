import Batches
import Expressions
import Plan
import Planner
import Schema
import Values

/// Queries that no tablet can answer alone: over several relations, or with queries in their expressions.
extension Executor {
  /// The output rows of such a query, before its order and its limit.
  func openBlock(_ plan: SelectPlan) async throws(SQLError) -> any RowCursor {
    if let many = ManyGroups(plan) {
      let rows = try await openBatches(many.scan, at: many.places, types: plan.source.types.map(\.kind))
      return try output(of: plan.shape.mapped { $0.foldConstants(evaluation) }, plan, over: rows, inRunsOf: many.run)
    }
    var types = plan.source.types
    var tree = plan.joinTree
    // The value of each query in an expression gets a column behind those of the relations.
    // One may read the value of another that stands before it.
    var applied: [AppliedSubquery] = []
    var places: [Int: Int] = [:]
    let asked = plan.subqueriesAsked.filter { !plan.subqueries[$0].isOverGroups }
    let behindCalls = asked.filter(plan.subqueries.followsCalls)
    for (number, subquery) in plan.subqueries.enumerated() where asked.contains(number) && !behindCalls.contains(number)
    {
      places[SubqueryPlan.valueBase + number] = types.count
      applied.append(
        AppliedSubquery(subquery, at: types.count, within(PlanStep.expression)) { $0.mapColumns { places[$0] ?? $0 } })
      types.append(subquery.type)
    }
    func settled(_ expression: Expression) -> Expression {
      let folded = expression.foldConstants(evaluation)
      return places.isEmpty ? folded : folded.mapColumns { places[$0] ?? $0 }
    }
    let filter = (plan.filter?.conjuncts ?? []).map(settled)
    if filter.contains(where: \.isNeverTrue) { applied = [] }

    var read: Set<Int> = []
    for subquery in applied { read.formUnion(subquery.columnsUsed) }
    if !places.isEmpty { tree = tree.mapped(settled) }
    let shape = plan.shape.mapped(settled)
    for expression in shape.inputExpressions { read.formUnion(expression.columnsUsed) }
    let isGrouped = if case .grouped = shape { true } else { false }
    let windows = plan.windows.map { $0.mapped(settled) }
    let sets = plan.sets.map { $0.mapped(settled) }
    if !isGrouped {
      for expression in windows.flatMap(\.expressions) + sets.map(\.call) { read.formUnion(expression.columnsUsed) }
    }
    for set in sets where set.isInKey { read.formUnion(set.call.columnsUsed) }
    for input in behindCalls.flatMap({ plan.subqueries[$0].inputs }) { read.formUnion(input.columnsUsed) }
    read = read.filter { $0 < types.count }
    let relations = types.count - applied.count
    // One that reads the value of another reads what that one does.
    let readBySubqueries = applied.reduce(into: [Int: Set<Int>]()) { known, subquery in
      let own = subquery.columnsUsed
      known[subquery.place] = own.reduce(into: own) { $0.formUnion(known[$1] ?? []) }
    }
    read.formUnion(filter.flatMap { $0.columnsUsed.filter { $0 >= relations } })
    var planner = JoinPlanner(estimator, readBySubqueries: readBySubqueries)
    planner.isCanceled = { Task.isCancelled }
    let (planned, rest) = planner.plan(tree, filter, read: read)
    try Pace.checkCancellation()
    let input: any BatchCursor =
      filter.contains(where: \.isNeverTrue)
      ? BatchList([])
      : try await StageBuilder(executor: self, subqueries: applied).open(planned, types: types, isAlone: true)
    var stages: any BatchCursor = input
    // What needs no subquery is tested before any runs.
    let early = rest.filter { $0.columnsUsed.allSatisfy { $0 < relations } }
    let late = rest.filter { $0.columnsUsed.contains { $0 >= relations } }
    if !early.isEmpty { stages = FilterStage(stages, early, evaluation) }
    if !applied.isEmpty {
      var needed = Set(late.flatMap(\.columnsUsed))
      for subquery in applied.reversed() where needed.contains(subquery.place) {
        needed.formUnion(subquery.columnsUsed)
      }
      let kinds = types.map(\.kind)
      if plan.source.isTable || plan.source.queries.contains(where: \.readsTable),
        plan.subqueries.contains(where: { $0.hasEffects && ($0.routineCall != nil || !$0.isOrderedCall) })
      {
        stages = RelationStage(
          ReadAheadCursor(WholeRows(stages, kinds), limits), at: Array(kinds.indices), types: kinds)
      }
      // Outer joins compute those of their conditions for each pair.
      let joined = planned.conditions.reduce(into: Set<Int>()) { $0.formUnion($1.columnsUsed) }
      let first = applied.filter { needed.contains($0.place) }.antiJoinsFirst(among: late, over: relations)
      let second = applied.filter { !needed.contains($0.place) && !joined.contains($0.place) }
      let mayEnd = plan.mayStopEarly && !isGrouped && (plan.sort.isEmpty || plan.isSortedBySource)
      // `WHERE pg_try_advisory_lock(id) LIMIT 1` must take no lock behind its row.
      // And a row makes all its calls before the next one makes any.
      let effectCount = applied.count(where: \.hasEffects)
      let interleaves = mayEnd && effectCount > 0 || first.contains(where: \.hasEffects) && effectCount > 1
      // A call has to see the rows that its statement has written before it.
      let seesWrites = writing != nil && plan.subqueries.containsCall(where: \.isOrdered)
      if interleaves || seesWrites || applied.contains(where: \.isInPlace) { stages = RowByRowStage(stages) }
      // Each is computed for the rows only that those before it leave.
      var (known, untested) = (Set(0..<relations), late)
      for subquery in first {
        stages = computing([subquery], over: stages, kinds, mayEnd: mayEnd)
        known.insert(subquery.place)
        let ready = untested.filter { $0.columnsUsed.isSubset(of: known) }
        if ready.isEmpty { continue }
        stages = FilterStage(stages, ready, evaluation)
        untested.removeAll { $0.columnsUsed.isSubset(of: known) }
      }
      stages = computing(second, over: stages, kinds, mayEnd: mayEnd)
    }
    let kinds = types.map(\.kind)
    guard isGrouped ? sets.contains(where: \.isInKey) : !windows.isEmpty || !sets.isEmpty else {
      return try output(of: shape, plan, over: stages)
    }
    var rows = WidenedRows(WholeRows(stages, kinds), kinds, places: places, self)
    if case .plain(let projection) = shape { return try output(projection, of: plan, over: rows, with: behindCalls) }
    // The values of set-returning functions in GROUP BY become columns of the rows that are grouped.
    rows.addSets(of: plan, inKeys: true, with: behindCalls)
    stages = RelationStage(rows.rows, at: Array(rows.types.indices), types: rows.types)
    return try output(of: shape.mapped(rows.settled), plan, over: stages)
  }

  /// Adds the values of subqueries: for many rows at a time where that can be, else row by row.
  func computing(
    _ subqueries: [AppliedSubquery], over input: any BatchCursor, _ types: [TypeKind], mayEnd: Bool
  ) -> any BatchCursor {
    var (stages, single) = (input, [AppliedSubquery]())
    for subquery in subqueries {
      if !subquery.isCall, single.contains(where: { subquery.columnsUsed.contains($0.place) }) {
        stages = SubqueryStage(stages, single, types)
        single = []
      }
      if let batch = subquery.batch(behind: types.count) {
        stages = SubqueryBatchStage(
          stages, batch, at: subquery.place, types, subquery.executor, mayEnd: mayEnd)
      } else if let membership = subquery.membership {
        stages = MembershipStage(stages, membership, at: subquery.place, types, subquery.executor)
      } else {
        single.append(subquery)
      }
    }
    return single.isEmpty ? stages : SubqueryStage(stages, single, types)
  }

  /// Groups and projects.
  /// - Parameter run: a key whose equal values follow each other in the input.
  private func output(
    of shape: SelectPlan.Shape, _ plan: SelectPlan, over input: any BatchCursor, inRunsOf run: Expression? = nil
  ) throws(SQLError) -> any RowCursor {
    switch shape {
    case .plain(let projection):
      guard plan.isDistinct else { return ProjectStage(input, projection, evaluation) }
      let groups = GroupStage(
        input, by: projection, aggregates: [], inRunsOf: run, evaluation, limits, threads: threads)
      return WholeRows(groups, groups.types)
    case .grouped(let keys, let aggregates, var having, let projection):
      let types = keys.map(\.type.kind) + aggregates.map(\.type.kind)
      let groups: any RowCursor
      if let sets = plan.groupingSets {
        groups = try GroupingSetsStage(input, sets, by: keys, aggregates, evaluation, limits)
      } else {
        var batches: any BatchCursor = GroupStage(
          input, by: keys, aggregates: aggregates, inRunsOf: run, evaluation, limits, threads: threads)
        if let plain = having, plain.columnsUsed.allSatisfy(types.indices.contains), !plain.isVolatile {
          (batches, having) = (FilterStage(batches, [plain.foldConstants(evaluation)], evaluation), nil)
        }
        groups = WholeRows(batches, types)
      }
      var rows = WidenedRows(groups, types, self)
      if let having {
        rows.add(subqueries: plan.subqueries.asked(by: having.columnsUsed), of: plan)
        rows.keep(where: having)
      }
      return try output(
        projection, of: plan, over: rows, with: plan.subqueriesAsked.filter { plan.subqueries[$0].isOverGroups })
    }
  }

  /// Computes window functions, set-returning functions and these subqueries, and then the output.
  private func output(
    _ projection: [Expression], of plan: SelectPlan, over input: WidenedRows, with subqueries: Set<Int>
  ) throws(SQLError) -> any RowCursor {
    var rows = input
    rows.add(subqueries: subqueries, of: plan)
    rows.add(plan.windows)
    rows.addSets(of: plan, inKeys: false, with: subqueries)
    let output = rows.projected(projection)
    return plan.isDistinct ? try distinct(output, projection.map(\.type)) : output
  }
}

extension [AppliedSubquery] {
  /// Subqueries mostly follow a foreign key, where most rows have a partner. So NOT EXISTS leaves fewer rows for the next one than
  /// EXISTS does.
  /// - Parameter width: of the relations' row. A subquery that reads more keeps the order as it is.
  fileprivate func antiJoinsFirst(among conditions: [Expression], over width: Int) -> Self {
    guard allSatisfy({ $0.isExistenceTest && $0.columnsUsed.allSatisfy { $0 < width } }) else { return self }
    let negated = conditions.compactMap { if case .not(.column(let place, _)) = $0 { place } else { nil } }
    return filter { negated.contains($0.place) } + filter { !negated.contains($0.place) }
  }
}
