import Batches
import Executor
import Expressions
import Schema
import Values

/// Queries that no tablet can answer alone: over several relations, or with queries in their expressions.
extension Executor {
  /// The output rows of such a query, before its order and its limit, and their types.
  func openBlock(_ plan: SelectPlan) async throws(SQLError) -> (any RowCursor, [SQLType]) {
    var types = plan.source.types
    var tree: JoinTree
    if case .joined(let joined) = plan.source {
      tree = joined
    } else {
      // The relation alone: everything else of the query happens here.
      let query = SelectPlan(
        source: plan.source, filter: nil, shape: .plain([]), sort: [], isDistinct: false, limit: nil, offset: nil,
        visibleCount: 0, columns: [], locking: plan.locking)
      tree = .leaf(JoinLeaf(offset: 0, types: types, name: "", columnNames: [], query: query))
    }

    // The value of each query in an expression gets a column behind those of the relations.
    // One may read the value of another that stands before it.
    var applied: [AppliedSubquery] = []
    var places: [Int: Int] = [:]
    let asked = plan.subqueriesAsked
    for (number, subquery) in plan.subqueries.enumerated() where !subquery.isOverGroups && asked.contains(number) {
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
    read = read.filter { $0 < types.count }
    let relations = types.count - applied.count
    // One that reads the value of another reads what that one does.
    let readBySubqueries = applied.reduce(into: [Int: Set<Int>]()) { known, subquery in
      let own = subquery.columnsUsed
      known[subquery.place] = own.reduce(into: own) { $0.formUnion(known[$1] ?? []) }
    }
    let (planned, rest) = JoinPlanner(catalog: catalog, evaluation, readBySubqueries: readBySubqueries).plan(
      tree, filter, read: read.union(filter.flatMap { $0.columnsUsed.filter { $0 >= relations } }))

    let input: any BatchCursor =
      filter.contains(where: \.isNeverTrue)
      ? BatchList([]) : try await JoinOpener(executor: self, types: types, subqueries: applied).open(planned)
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
      // Outer joins compute those of their conditions for each pair.
      let joined = planned.conditions.reduce(into: Set<Int>()) { $0.formUnion($1.columnsUsed) }
      let first = applied.filter { needed.contains($0.place) }
      let second = applied.filter { !needed.contains($0.place) && !joined.contains($0.place) }
      let mayEnd = plan.limit != nil && !isGrouped && (plan.sort.isEmpty || plan.isSortedBySource)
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
    let (inKeys, kinds) = (sets.filter(\.isInKey), types.map(\.kind))
    if inKeys.isEmpty { return try await output(of: shape, (windows, sets), plan, over: stages, kinds) }
    // The values of set-returning functions in GROUP BY become columns of the rows that are grouped.
    let all = kinds + inKeys.map(\.type.kind)
    stages = RelationStage(SetStage(WholeRows(stages, kinds), inKeys, evaluation), at: Array(all.indices), types: all)
    func place(_ column: Int) -> Int {
      let number = column - SetCall.valueBase
      return number < 0 ? column : number < inKeys.count ? kinds.count + number : column - inKeys.count
    }
    return try await output(
      of: shape.mapped { $0.mapColumns(place) }, (windows, sets.filter { !$0.isInKey }), plan, over: stages, all)
  }

  /// Adds the values of subqueries: for many rows at a time where that can be, else row by row.
  private func computing(
    _ subqueries: [AppliedSubquery], over input: any BatchCursor, _ types: [TypeKind], mayEnd: Bool
  ) -> any BatchCursor {
    var (stages, single) = (input, [AppliedSubquery]())
    for subquery in subqueries {
      if single.contains(where: { subquery.columnsUsed.contains($0.place) }) {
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
  private func output(
    of shape: SelectPlan.Shape, _ calls: ([WindowCall], [SetCall]), _ plan: SelectPlan, over input: any BatchCursor,
    _ inputTypes: [TypeKind]
  ) async throws(SQLError) -> (any RowCursor, [SQLType]) {
    let (windows, sets) = calls
    let hasCalls = !windows.isEmpty || !sets.isEmpty
    switch shape {
    case .plain(let projection) where hasCalls:
      let rows = extended(WholeRows(input, inputTypes), windows, sets, width: inputTypes.count)
      return (
        try projected(
          rows, projection, having: nil, callsAt: inputTypes.count, windowCount: windows.count,
          isDistinct: plan.isDistinct),
        projection.map(\.type)
      )
    case .plain(let projection):
      let types = projection.map(\.type)
      if plan.isDistinct {
        return (GroupStage(input, by: projection, aggregates: [], evaluation, limits), types)
      }
      return (ProjectStage(input, projection, evaluation), types)
    case .grouped(let keys, let aggregates, let having, let projection):
      var groups: any RowCursor =
        if let sets = plan.groupingSets {
          try GroupingSetsStage(input, sets, by: keys, aggregates, evaluation, limits)
        } else {
          GroupStage(input, by: keys, aggregates: aggregates, evaluation, limits)
        }
      var (having, projection) = (having, projection)
      let width = keys.count + aggregates.count
      var kinds = keys.map(\.type.kind) + aggregates.map(\.type.kind)
      var applied: [AppliedSubquery] = []
      var places: [Int: Int] = [:]
      let asked = plan.subqueriesAsked
      for (number, subquery) in plan.subqueries.enumerated() where subquery.isOverGroups && asked.contains(number) {
        places[SubqueryPlan.valueBase + number] = width + applied.count
        applied.append(
          AppliedSubquery(subquery, at: width + applied.count, within(PlanStep.expression)) {
            $0.mapColumns { places[$0] ?? $0 }
          })
        kinds.append(subquery.type.kind)
      }
      if !applied.isEmpty {
        having = having?.mapColumns { places[$0] ?? $0 }
        projection = projection.map { $0.mapColumns { places[$0] ?? $0 } }
        groups = RowSubqueryStage(groups, applied, kinds)
      }
      if hasCalls {
        if let condition = having {
          let all = kinds.enumerated().map { Expression.column($0.offset, SQLType($0.element)) }
          groups = try PipelineCursor(
            groups, RowPipeline(filter: condition, output: .rows(projection: all, limit: nil)), evaluation,
            memoryMax: limits.memoryBytesMax)
          having = nil
        }
        groups = extended(
          groups, windows.map { $0.mapped { $0.mapColumns { places[$0] ?? $0 } } },
          sets.map { $0.mapped { $0.mapColumns { places[$0] ?? $0 } } }, width: kinds.count)
      }
      let output = try projected(
        groups, projection, having: having, callsAt: kinds.count, windowCount: windows.count,
        isDistinct: plan.isDistinct)
      return (output, projection.map(\.type))
    }
  }

  /// Rows with the values of window functions behind them, then with those of functions that yield rows.
  private func extended(
    _ rows: any RowCursor, _ windows: [WindowCall], _ sets: [SetCall], width: Int
  ) -> any RowCursor {
    var rows = rows
    if !windows.isEmpty { rows = WindowStage(rows, windows, width: width, evaluation, limits) }
    if sets.isEmpty { return rows }
    let calls = sets.map { call in
      call.mapped { $0.mapColumns { Self.place($0, callsAt: width, windowCount: windows.count) } }
    }
    return SetStage(rows, calls, evaluation)
  }

  /// Where the value of such a function stands; other columns stay where they are.
  private static func place(_ column: Int, callsAt width: Int, windowCount: Int) -> Int {
    if column >= SetCall.valueBase { return column - SetCall.valueBase + width + windowCount }
    return column >= WindowCall.valueBase ? column - WindowCall.valueBase + width : column
  }

  /// The output over rows behind which the values of such functions stand.
  private func projected(
    _ rows: any RowCursor, _ projection: [Expression], having: Expression?, callsAt width: Int, windowCount: Int,
    isDistinct: Bool
  ) throws(SQLError) -> any RowCursor {
    let projection = projection.map { expression in
      expression.mapColumns { Self.place($0, callsAt: width, windowCount: windowCount) }
    }
    let output = try PipelineCursor(
      rows, RowPipeline(filter: having, output: .rows(projection: projection, limit: nil)), evaluation,
      memoryMax: limits.memoryBytesMax)
    return isDistinct ? try distinct(output, projection.map(\.type)) : output
  }
}

extension RowSource {
  /// Of its columns, in their places.
  var types: [SQLType] {
    switch self {
    case .nothing: []
    case .table(let table, _): table.types
    case .index(let path): path.table.types
    case .indexOnly(let path, _): path.relation.types
    case .view(let view): view.columns.map(\.type)
    case .functions(let functions, let hasOrdinality): functions.flatMap(\.types) + (hasOrdinality ? [.int8] : [])
    case .values(let rows): rows.first?.map(\.type) ?? []
    case .subquery(let plan): plan.columns.map(\.type)
    case .joined(let tree): tree.types
    case .setOperation(let operation): operation.types
    case .common(let table): table.columns.map(\.type)
    }
  }
}

extension SelectPlan {
  /// Whether the gateway has to put its rows together.
  var needsBlock: Bool {
    if case .joined = source { return true }
    return groupingSets != nil || !windows.isEmpty || !sets.isEmpty || !subqueriesAsked.isEmpty
  }

  /// The subqueries whose values its expressions still ask for, by their places in the list.
  var subqueriesAsked: Set<Int> {
    if subqueries.isEmpty { return [] }
    var columns = filter?.columnsUsed ?? []
    for expression in shape.inputExpressions + windows.flatMap(\.expressions) + sets.map(\.call) {
      columns.formUnion(expression.columnsUsed)
    }
    if case .joined(let tree) = source { for condition in tree.conditions { columns.formUnion(condition.columnsUsed) } }
    if case .grouped(_, _, let having, let projection) = shape {
      for expression in projection + (having.map { [$0] } ?? []) { columns.formUnion(expression.columnsUsed) }
    }
    return subqueries.asked(by: columns)
  }
}

extension [SubqueryPlan] {
  /// Those whose values are among these columns, and those that they ask themselves.
  func asked(by columns: Set<Int>) -> Set<Int> {
    var columns = columns
    for (number, subquery) in enumerated().reversed() where columns.contains(SubqueryPlan.valueBase + number) {
      for input in subquery.inputs { columns.formUnion(input.columnsUsed) }
    }
    return Set(
      columns.filter { $0 >= SubqueryPlan.valueBase && $0 < SubqueryPlan.resultBase }.map {
        $0 - SubqueryPlan.valueBase
      })
  }

  /// With what is known of them in the place of their values.
  func putting(_ results: [Expression?]) -> [SubqueryPlan] {
    map { $0.mappingInputs { $0.putting(results) } }
  }
}

extension SelectPlan.Shape {
  func mapped(_ map: (Expression) -> Expression) -> SelectPlan.Shape {
    switch self {
    case .plain(let projection): return .plain(projection.map(map))
    case .grouped(let keys, let aggregates, let having, let projection):
      let aggregates = aggregates.map { call in
        var call = call
        call.arguments = call.arguments.map(map)
        call.filter = call.filter.map(map)
        for index in call.order.indices { call.order[index].key = map(call.order[index].key) }
        return call
      }
      return .grouped(
        by: keys.map(map), aggregates: aggregates, having: having.map(map), projection: projection.map(map))
    }
  }

  /// What is computed over the source's rows.
  var inputExpressions: [Expression] {
    switch self {
    case .plain(let projection): projection
    case .grouped(let keys, let aggregates, _, _):
      keys + aggregates.flatMap { $0.arguments + ($0.filter.map { [$0] } ?? []) + $0.order.map(\.key) }
    }
  }
}
