import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// `UPDATE … FROM`, `DELETE … USING`, and either with a subquery that reads the row: a query finds the rows and computes the
/// new values.
extension StatementBinder {
  mutating func bindJoinedUpdate(_ syntax: UpdateSyntax) throws(SQLError) -> (StatementPlan.Body, [ResultColumn]?) {
    let table = try self.table(syntax.relation)
    return try bindJoined(table, syntax.relation, syntax.from, syntax.filter, syntax.returning, clause: "UPDATE") {
      (binder, table, clauseBinder) throws(SQLError) in
      try binder.bindAssignments(syntax.assignments, table, &clauseBinder)
    }
  }

  mutating func bindJoinedDelete(_ syntax: DeleteSyntax) throws(SQLError) -> (StatementPlan.Body, [ResultColumn]?) {
    let table = try self.table(syntax.relation)
    return try bindJoined(table, syntax.relation, syntax.using, syntax.filter, syntax.returning, clause: "DELETE") {
      _, _, _ in nil
    }
  }

  private mutating func bindJoined(
    _ table: TableDescriptor, _ relation: RelationSyntax, _ others: [FromSyntax], _ filter: ExpressionSyntax?,
    _ returned: [TargetSyntax], clause: String,
    _ assign: (StatementBinder, TableDescriptor, inout ExpressionBinder) throws(SQLError) -> [Assignment]?
  ) throws(SQLError) -> (StatementPlan.Body, [ResultColumn]?) {
    let isShared = context.sharedTables.contains(table.id)
    let changed = context.changedTables
    defer { context.changedTables.formUnion(changed) }
    // Its rows are found before any part of the statement has changed such a table.
    if isShared { context.changedTables.subtract(context.sharedTables) }
    subqueries = []
    context.roles.isTargetNext = table.isStored
    let (source, scopes) = try bindFrom([.relation(relation)] + others)
    var binder = self.binder(scopes, clause: clause)
    binder.rowsAreMany = true
    let assignments = try assign(self, table, &binder)
    binder.clause = "WHERE"
    let condition = try filter.map { condition throws(SQLError) in try binder.bindCondition(condition) }
    absorb(binder)
    let subqueries = takeSubqueries()
    let checks = try assignments.map { own throws(SQLError) in try self.checks(ofUpdateOf: table, own) } ?? []
    let types = source.types
    let returning = try bindReturning(
      returned, scopes, over: types,
      changing: context.catalog.tablesChanged(with: table, isDelete: assignments == nil))

    // The table's own columns are all needed; of the others, those that RETURNING reads.
    var read = Set(table.columns.indices)
    for expression in returning?.expressions ?? [] { read.formUnion(expression.columnsUsed) }
    var output = types.enumerated().map { position, type in
      read.contains(position) ? Expression.column(position, type) : .constant(.null, type)
    }
    output += (assignments ?? []).map(\.value)
    var query = SelectPlan(
      source: source, filter: condition, shape: .plain(output), sort: [], isDistinct: false, limit: nil, offset: nil,
      visibleCount: output.count, columns: output.map { ResultColumn(name: "", type: $0.type) })
    query.subqueries = subqueries
    if table.isStored { listFewMatches(of: &query) }
    if subqueries.isEmpty, others.isEmpty { SelectPlanner.improve(&query, in: context.catalog) }
    let keepsKeys = assignments.map { !table.hasKeyColumn(among: $0) } ?? false
    query.joinLocks = [
      JoinLock(
        table: table, offset: 0, locking: RowLocking(strength: keepsKeys ? .noKeyUpdate : .update, policy: .wait))
    ]
    if !table.isStored { query.joinLocks = [] }
    var plan = JoinedWritePlan(
      table: table, query: query, width: types.count, assigned: assignments?.map(\.column),
      returning: returning?.expressions)
    (plan.isShared, plan.checks) = (isShared, checks)
    plan.isRowByRow = context.readsEarlierRows(plan)
    return (.joinedWrite(plan), returning?.columns)
  }
}
