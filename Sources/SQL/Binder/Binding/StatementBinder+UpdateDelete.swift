import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// UPDATE and DELETE.
extension StatementBinder {
  mutating func bindUpdate(_ syntax: UpdateSyntax) throws(SQLError) -> (BoundStatement.Body, [ResultColumn]?) {
    try bindChange(
      syntax.relation, syntax.from, syntax.assignments, syntax.filter, syntax.returning, syntax.versionNames)
  }

  mutating func bindDelete(_ syntax: DeleteSyntax) throws(SQLError) -> (BoundStatement.Body, [ResultColumn]?) {
    try bindChange(syntax.relation, syntax.using, nil, syntax.filter, syntax.returning, syntax.versionNames)
  }

  /// - Parameter items: nil for DELETE.
  private mutating func bindChange(
    _ relation: RelationSyntax, _ others: [FromSyntax], _ items: [TargetSyntax]?, _ filter: ExpressionSyntax?,
    _ returned: [TargetSyntax], _ names: RowVersionNames
  ) throws(SQLError) -> (BoundStatement.Body, [ResultColumn]?) {
    let table = if let member = written.member { member.table } else { try self.table(relation) }
    var relation = relation
    // A table of WITH does not hide the target.
    if !table.isStored, relation.schema == nil, relation.name == table.name, context.commonTables[table.name] != nil {
      relation.schema = table.schema
    }
    // It may lock rows of its own table: it skips those that another part has changed.
    let changed = context.changedTables
    context.changedTables.remove(table.id)
    subqueries = []
    context.roles.isTargetNext = table.isStored || !written.views.isEmpty
    let locked = others.isEmpty ? lockedRows(of: table, as: relation, where: filter) : nil
    var (source, scopes) = try bindFrom([locked ?? .relation(relation)] + others)
    if locked != nil, relation.alias == nil { scopes.list[0].schema = table.schema }
    scopes.list[0] = inWrittenOrder(scopes.list[0], of: table)
    var binder = self.binder(scopes, clause: "UPDATE")
    binder.rowsAreMany = true
    var assignments: [Assignment]?
    if let items { assignments = try bindAssignments(items, written.member?.assigned ?? table, &binder) }
    binder.clause = "WHERE"
    var condition: Expression?
    if let filter, locked == nil { condition = try binder.bindCondition(filter) }
    absorb(binder)

    var search = SelectPlan(allOf: source, [])
    (search.filter, search.subqueries) = (condition, subqueries ?? [])
    var clause = BoundChange.Clause(assignments.map { .update($0) } ?? .delete)
    let layers = table.isStored ? try visibility(of: table) : []
    let all = takeSubqueries()
    context.changedTables = changed
    if let assignments { clause.checks = try checks(ofUpdateOf: table, assignments) }
    let returning = try bindReturning(returned, names, scopes, width: source.types.count, of: table)

    var plan = BoundChange(
      table: table, command: items == nil ? .delete : .update, search: search, width: source.types.count,
      clauses: [clause])
    if let updatedPartition, items != nil {
      plan.table.requireRows(of: updatedPartition, context.numbers(of: updatedPartition))
    }
    (plan.isJoined, plan.subqueries, plan.returning) = (!others.isEmpty, all, returning?.plan)
    plan.conditions = layers.compactMap(Expression.conjunction) + (condition.map { [$0] } ?? [])
    if context.optimizes { plan.foundColumns = plan.columnsWithBatchedSubqueries }
    plan.chooseOutput(of: source.types)

    if others.isEmpty, table.isStored, written.member == nil, plan.returning?.readsVersions != true,
      !all.contains(where: { $0.isCorrelated })
    {
      let filter = Self.restricted(condition, by: layers, all)
      plan.direct = direct(DirectChange(rows: .keys(.whole), filter: filter, assignments: assignments), plan)
    }
    return (.change(plan), returning?.columns)
  }

  /// The rows that a change finds in a view whose trigger wants them locked. It then waits for other writers, as on a table.
  private func lockedRows(of view: TableDescriptor, as relation: RelationSyntax, where filter: ExpressionSyntax?)
    -> FromSyntax?
  {
    guard view.id == triggeredView, written.views.isEmpty,
      view.triggers.contains(where: { $0.arguments == [TriggerDescriptor.lockingArgument] }),
      !view.dependencies.contains(where: { context.changedTables.contains($0.relation) }),
      context.readerRights.privileges(on: view).isSuperset(of: [.select, .update])
    else { return nil }
    var query = SelectSyntax()
    query.items = [TargetSyntax(value: .star([], at: nil))]
    query.from = [.relation(relation)]
    query.filter = filter
    query.locking = [.forUpdate]
    return .subquery(query, alias: relation.alias ?? view.name, columnAliases: [], isLateral: false)
  }

  /// The rule that lets the tablets evaluate a change.
  /// - Returns: nil where something has to run at the gateway between finding a row and writing it.
  private func direct(_ given: DirectChange, _ plan: BoundChange) -> DirectChange? {
    let table = plan.table
    let assigned = plan.subqueries.asked(by: plan.assignments.map(\.value))
    // A subquery with effects runs only if there is a row, and a tablet tests a condition twice.
    guard context.optimizes, plan.clauses[0].checks.isEmpty,
      !assigned.contains(where: { plan.subqueries[$0].hasEffects }),
      given.filter?.mustBeTestedOnce != true, given.assignments == nil || !table.hasRoutineChecks,
      let direct = inliningTriggers(given, of: plan), !table.hasKeyColumn(among: direct.assignments ?? [])
    else { return nil }
    return direct
  }
}

extension BoundChange {
  /// The assigned columns whose values have a correlated subquery, and no call that could show when they are computed.
  fileprivate var columnsWithBatchedSubqueries: [Int] {
    let assignments = assignments.filter { !table.columns[$0.column].isGenerated }
    let asked = subqueries.asked(by: assignments.map(\.value)).map { subqueries[$0] }
    if asked.containsCall(where: \.isOrdered) || asked.contains(where: { $0.isVolatile }) { return [] }
    return assignments.filter { assignment in
      !assignment.value.isVolatile
        && subqueries.asked(by: [assignment.value]).contains { subqueries[$0].isCorrelated }
    }.map(\.column)
  }

  /// Has the search yield the table's columns, and those of the other relations that an expression reads.
  mutating func chooseOutput(of types: [SQLType]) {
    var expressions = conditions + assignments.map(\.value) + clauses.compactMap { $0.condition }
    for case .insert(let sources) in clauses.map({ $0.action }) {
      for case .value(let value) in sources { expressions.append(value) }
    }
    expressions += returning?.expressions ?? []
    expressions += (subqueries + (returning?.subqueries ?? [])).flatMap { $0.inputs }
    let read = Set(expressions.flatMap(\.columnsUsed)).union(table.columns.indices).union(sourceMark.map { [$0] } ?? [])
    var output: [Expression] = types.enumerated().map { read.contains($0) ? .column($0, $1) : .constant(.null, $1) }
    for column in foundColumns { output += assignments.filter { $0.column == column }.map(\.value) }
    search.setOutput(output.map { ("", $0) })
    search.pruneUnaskedSubqueries()
  }
}

extension SelectPlan {
  /// Keeps those of its subqueries from running whose values no expression reads.
  package mutating func pruneUnaskedSubqueries() {
    let asked = subqueriesAsked
    for number in subqueries.indices where !asked.contains(number) && !subqueries[number].runsFirst {
      subqueries[number].isPruned = true
    }
  }
}
