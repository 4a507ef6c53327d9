import Expressions
import Plan
import Schema
import SessionState
import Values

/// A statement in which each query that the executor opens has its physical tree.
package struct OptimizedStatement: Sendable {
  package let plan: PhysicalStatement
  /// Set for a query that an event loop may begin.
  package let place: TreePlace?
  /// It serves only the executions for which these hold.
  package let nearPremises: NearPremises
}

/// Plans the queries of one statement: builds a logical tree for each, applies the rules, and searches the cheapest physical tree.
final class Optimizer {
  let planning: Planning
  /// The tables of WITH, by the addresses of the bound ones, which stay alive with them.
  private var tables: [ObjectIdentifier: (bound: CommonTable, planned: KeptTable)] = [:]
  /// The scans of all trees, after the rules.
  private var scans: [Relation.Scan] = []
  /// Whether the order of a join or a limit depends on how many rows these yield.
  private var comparesPlans = false

  init(_ planning: Planning) { self.planning = planning }

  func optimized(_ statement: BoundStatement) -> OptimizedStatement {
    let plan = planned(statement)
    for scan in scans { ScanProbes(scan: scan, comparesPlans: comparesPlans, planning: planning).add() }
    let nearPremises = planning.assumesNearRows ? planning.nearPremises : NearPremises()
    let run = if case .explain(let explained) = plan.body { explained.statement } else { plan }
    guard case .select(let query) = run.body, !run.writes else {
      return OptimizedStatement(plan: plan, place: nil, nearPremises: nearPremises)
    }
    return OptimizedStatement(
      plan: plan, place: Placement(planning: planning).place(of: query.tree.root), nearPremises: nearPremises)
  }

  private func planned(_ statement: BoundStatement) -> PhysicalStatement {
    let changes = statement.changes.map(planned)
    return PhysicalStatement(
      body: planned(statement.body, onlyReads: !statement.writes && !statement.runsRoutines),
      parameterTypes: statement.parameterTypes,
      userParameterCount: statement.userParameterCount, slots: statement.slots, columns: statement.columns,
      isReusable: statement.isReusable, changes: changes, runsRoutines: statement.runsRoutines,
      parameterDomains: statement.parameterDomains)
  }

  private func planned(_ body: BoundStatement.Body, onlyReads: Bool = false) -> PhysicalStatement.Body {
    switch body {
    case .select(let query):
      let share = planning.context.isOfCursor ? planning.context.settings.cursorShare : 1
      return .select(planned(query, isStatement: onlyReads, share: share))
    case .insert(let plan): return .insert(planned(plan))
    case .change(let plan): return .change(planned(plan))
    case .routine(let plan):
      return .routine(RoutinePlan(call: plan.call, arguments: planned(plan.arguments), yieldsFields: plan.yieldsFields))
    case .explain(let plan): return .explain(plan.with(planned(plan.statement)))
    case .utility(let syntax): return .utility(syntax)
    }
  }

  private func planned(_ bound: BoundInsert) -> PhysicalInsert {
    let source: PhysicalInsert.Source =
      switch bound.source {
      case .values(let rows): .values(rows)
      case .query(let query, let sources): .query(planned(query), sources)
      }
    var plan = PhysicalInsert(
      table: bound.table, source: source, onConflict: bound.onConflict, arbiter: bound.arbiter,
      subqueries: planned(bound.subqueries))
    plan.checks = planned(bound.checks)
    plan.updateMark = bound.updateMark
    plan.returning = planned(bound.returning)
    return plan
  }

  private func planned(_ given: BoundChange) -> PhysicalChange {
    var bound = given.withFixedValues(planning)
    let order = ConditionOrder(planning, subqueries: bound.subqueries)
    bound.conditions = bound.conditions.compactMap { .conjunction(order.sorted($0.conjuncts)) }
    for condition in bound.conditions { bound.removeLaterGuards(among: condition.conjuncts) }
    var plan = PhysicalChange(
      table: bound.table, command: bound.command, search: planned(bound.search), width: bound.width, clauses: [])
    plan.isJoined = bound.isJoined
    plan.continuesBody = bound.continuesBody
    plan.sourceMark = bound.sourceMark
    plan.visibility = bound.visibility
    plan.conditions = bound.conditions
    plan.foundColumns = bound.foundColumns
    plan.fixedValues = bound.fixedValues
    plan.subqueries = planned(bound.subqueries, where: given.equalities)
    plan.clauses = bound.clauses.map { own in
      var clause = PhysicalChange.Clause(own.action)
      clause.match = own.match
      clause.condition = own.condition
      clause.checks = planned(own.checks)
      return clause
    }
    plan.returning = planned(bound.returning, where: given.equalitiesOfReturnedRows)
    plan.direct = bound.direct.flatMap { planned($0, of: bound.table) }
    for (number, _) in plan.fixedValues { plan.subqueries[number].isPruned = true }
    return plan
  }

  private func planned(_ checks: [BoundCheck]) -> [PhysicalCheck] {
    checks.map { RowCheck($0.subject, condition: $0.condition, subqueries: planned($0.subqueries), error: $0.error) }
  }

  private func planned(_ returning: BoundReturning?, where equalities: [Expression] = []) -> PhysicalReturning? {
    returning.map {
      Returning($0.expressions, subqueries: planned($0.subqueries, where: equalities), readsVersions: $0.readsVersions)
    }
  }

  /// The subqueries of a write's own expressions, which run for one row after the other.
  /// - Parameter equalities: of columns with fixed values. The subqueries matter only for rows that meet them.
  private func planned(_ subqueries: [BoundSubquery], where equalities: [Expression] = []) -> [PhysicalSubquery] {
    subqueries.map { given in
      guard !given.isCall else { return given.asCall }
      var query = given.query
      if case .exists = given.kind, query.limit == nil { query.limit = .constant(.int8(1), .int8) }
      var outer: [Int: Expression] = [:]
      for own in given.outer where planning.context.optimizes && !given.isVolatile {
        if case .column(let id, _) = own.value { outer[own.parameter] = equalities.first { $0.fixedColumn == id } }
      }
      return given.with(planned(query, outer: outer))
    }
  }

  private func planned(_ table: CommonTable) -> KeptTable {
    if let known = tables[ObjectIdentifier(table)] { return known.planned }
    let rows: KeptTable.Rows
    switch table.rows {
    case .working: rows = .working
    case .query(let query): rows = .query(planned(query))
    case .change(let body): rows = .change(planned(body))
    case .recursion(let first, let next, let working, let isAll):
      let tree = recursion(.recursion(working: planned(working), isAll: isAll), of: planned(first), planned(next))
      rows = .query(PhysicalQuery(SelectPlan(allOf: .common(table), []), tree))
    }
    let own = KeptTable(
      name: table.name, columns: table.columns, rows: rows, isCorrelated: table.isCorrelated,
      mayBeEndless: table.mayBeEndless)
    tables[ObjectIdentifier(table)] = (table, own)
    return own
  }

  private func recursion(_ operation: PlanNode.Operation, of start: PhysicalQuery, _ term: PhysicalQuery) -> QueryTree {
    let first = start.tree.root
    let next = term.tree.root
    let estimate = first.estimate.streamed(
      adding: RowEstimator.recursionSteps * next.estimate.total,
      rows: first.estimate.rows + RowEstimator.recursionSteps * next.estimate.rows)
    return tree(PlanNode(operation, [first, next], columns: first.types.map { planning.newColumn($0) }, estimate))
  }

  /// After a broken invariant, a tree that only raises an error.
  private func tree(_ root: PlanNode) -> QueryTree {
    guard planning.hasFailed else { return QueryTree(root, parameterCount: planning.parameterCount) }
    let fields: [Datum] = [.text(SQLState.internalError.code), .text("a query without a plan"), .null, .null]
    let error = Expression.call(.failure, fields.map { .constant($0, .text) }, .boolean)
    return QueryTree(PlanNode(.values([[error]]), columns: root.columns), parameterCount: planning.parameterCount)
  }

  /// - Parameters:
  ///   - isStatement: whether the query is all that its statement runs.
  ///   - share: as `Goal.share`.
  ///   - outer: as for `CarriedPartitionKeys`.
  private func planned(
    _ query: SelectPlan, isStatement: Bool = false, share: Double = 1, outer: [Int: Expression] = [:]
  ) -> PhysicalQuery {
    let rows = TreeBuilder(planning, planningTables: planned).build(query)
    var relation = Rules.apply(to: rows.relation, needing: rows.output.columnsUsed, planning)
    if !outer.isEmpty { relation = CarriedPartitionKeys(catalog: planning.catalog).apply(to: relation, outer: outer) }
    note(relation)
    let root = Search(planning, isOfStatement: isStatement).plan(
      relation, yielding: rows.output, Goal(columns: [], share: share))
    return PhysicalQuery(query, tree(root))
  }

  /// Chooses the way to the rows that the tablets change themselves.
  /// - Returns: nil where the condition has a subquery that they cannot run, or needs the session's catalog.
  private func planned(_ given: DirectChange, of table: TableDescriptor) -> DirectChange? {
    guard given.filter?.hasPlaceholder() != true,
      given.filter?.mayNeedCatalog != true
    else { return nil }
    var scan = Relation.Scan(table: table, facts: TableFacts(table, in: planning.catalog), alias: nil, firstID: 0)
    let simplified = Simplifier(planning: planning).conditions(given.filter?.conjuncts ?? [])
    scan.conditions = ConditionOrder(planning).sorted(simplified)
    scan.isLocked = true
    var relation = KnownValuesAsConstants(planning).apply(to: Relation(.scan(scan)), needing: [])
    if planning.assumesNearRows { relation = NearPartitions(planning).apply(to: relation, needing: []) }
    let conditions = relation.expressions
    let access = TableAccess(
      scan, where: conditions, rows: RowEstimator(planning: planning).rows(of: relation), planning)
    guard let way = access.best(for: Goal(columns: [])) else { return nil }
    // A change of named keys ignores the snapshot, and would miss a row that has left the region since.
    if planning.assumesNearRows, case .keys(let keys) = way.access.rows, keys.isPoints,
      table.indexes.contains(where: \.isGlobal)
    {
      return nil
    }
    var direct = given
    direct.rows = way.access.rows
    direct.filter = way.filter
    direct.rowCount = way.estimate.rows
    return direct
  }

  // MARK: What the plans depend on

  private func note(_ relation: Relation) {
    switch relation.operation {
    case .scan(let scan): scans.append(scan)
    case .join, .limit: comparesPlans = true
    default: break
    }
    for input in relation.inputs { note(input) }
  }
}

extension BoundChange {
  /// The binder guards a call with the conjuncts that are written before it. One that is tested later must not run for the call's sake.
  fileprivate mutating func removeLaterGuards(among conjuncts: [Expression]) {
    for (place, conjunct) in conjuncts.enumerated() {
      let later = conjuncts[(place + 1)...]
      for number in conjunct.subqueriesUsed where subqueries[number].isCall {
        subqueries[number].guards = subqueries[number].guards.compactMap { test in
          guard case .not(.isBool(.not(let operand), expected: true)) = test else { return test }
          let earlier = operand.conjuncts.filter { !later.contains(where: $0.isSame) }
          return Expression.conjunction(earlier).map { .not(.isBool(.not($0), expected: true)) }
        }
      }
    }
  }

  /// The same change, in which the search, the tablets and each recheck of a row share one run of the subqueries of its conditions.
  /// Those with one value, and short lists, become parameters. So they can choose keys.
  fileprivate func withFixedValues(_ planning: Planning) -> BoundChange {
    guard !subqueries.isEmpty else { return self }
    var plan = self
    var results = [Expression?](repeating: nil, count: subqueries.count)
    let tested = conditions.suffix(1) + [direct?.filter].compactMap { $0 }
    for number in subqueries.asked(by: Array(tested)).sorted() {
      var subquery = subqueries[number].mappingInputs { $0.putting(results) }
      let isKeyValue =
        subquery.routineCall != nil && !subquery.outer.contains { planning.values.lacksParameter(of: $0.value) }
        && tested.contains { $0.comparesColumn(withSubquery: number) }
      if subquery.hasEffects || isKeyValue || !subquery.isCall && subquery.isOfPolicy {
        subquery.guards.removeAll(where: \.readsColumns)
      }
      if subquery.isCall, subquery.routineCall == nil && !subquery.isReadingCall { continue }
      guard !subquery.isVolatile,
        !(subquery.guards + subquery.outer.map(\.value)).contains(where: { $0.readsColumns || $0.isVolatile })
      else { continue }
      var use: (Expression) -> Expression = { $0 }
      if subquery.comparison?.readsOnlySubqueryRow == false {
        guard let list = subquery.asArray else { continue }
        subquery = list.subquery
        use = list.use
      }
      let parameter = planning.newParameter()
      plan.fixedValues.append((number, parameter))
      plan.subqueries[number] = subquery
      results[number] = use(.parameter(parameter, subquery.type))
    }
    plan.put(results)
    for number in plan.subqueries.indices where results[number] == nil {
      let query = plan.subqueries[number].query
      plan.subqueries[number].keepRowsIfVolatile()
      // The search has the first subqueries, too.
      guard plan.search.subqueries.indices.contains(number), query.isVolatile || query.innermostLocking != nil else {
        continue
      }
      plan.search.subqueries[number].query = plan.subqueries[number].query
    }
    return plan
  }
}

extension BoundSubquery {
  /// `x = ANY (SELECT …)` as a subquery that yields an array, and the comparison with that array. Nil where the array may be long.
  fileprivate var asArray: (subquery: BoundSubquery, use: (Expression) -> Expression)? {
    guard case .quantified(.call(let function, let operands, _), let isAll) = kind, operands.count == 2,
      Comparison(function) != nil,
      query.limit != nil || !query.readsTable, !query.isSingleRow, !operands[0].isVolatile,
      !operands[0].hasPlaceholder(),
      operands[1].readsOnlySubqueryRow, operands[1].type.kind.element == nil,
      let array = operands[1].type.kind.array
    else { return nil }
    var list = self
    list.kind = .array
    list.type = SQLType(array)
    list.query = SelectPlan(allOf: .subquery(query), [ResultColumn(name: "?column?", type: operands[1].type)])
    list.query.shape = .plain([operands[1].overSubqueryRow])
    return (list, { .quantified(function, operands[0], $0, isAll: isAll) })
  }
}
