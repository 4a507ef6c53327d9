import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// `MERGE` is a query and changes of WITH. The query joins source and target, chooses a clause for each row and locks the target's.
/// Each clause then is an INSERT, UPDATE or DELETE of its rows.
extension StatementBinder {
  /// - Returns: a query with a row for each one that was changed.
  mutating func bindMerge(_ given: MergeSyntax) throws(SQLError) -> SelectPlan {
    var syntax = given
    if let with = syntax.with { try bindWith(with) }
    let object = context.object(syntax.relation)
    if let object, object.view != nil {
      throw SQLError(
        .featureNotSupported, "cannot execute MERGE on relation \"\(object.name)\"",
        detail: "This operation is not supported for views.")
    }
    for action in syntax.clauses.compactMap(\.action) { context.authorize(change: action) }
    context.roles.target = object?.id
    written = WrittenRelation()
    let partition = try partition(writtenAs: &syntax.relation)
    syntax.join.left = .relation(syntax.relation)
    (written.partition, writtenPartition, updatedPartition) = (partition, partition, partition)
    defer { (written.partition, writtenPartition, updatedPartition) = (nil, nil, nil) }
    let table = try self.table(syntax.relation)
    if changes.contains(where: { $0.changes(table, in: context.catalog) }) {
      throw .unsupported("MERGE into a table that its WITH changes", hint: "Use two statements.")
    }
    let (rows, scopes) = try bindCandidates(syntax, table)
    context.sharedTables.insert(table.id)

    // Deleted rows free their keys for the others.
    let order: [Policy.Command] = [.delete, .update, .insert]
    var parts: [SelectPlan] = []
    for command in order {
      for (number, clause) in syntax.clauses.enumerated() {
        guard let action = clause.action, WrittenRelation(action).command == command else { continue }
        var query = SelectPlan(allOf: .common(rows), [])
        query.filter = .inList(.column(rows.columns.count - 1, .int4), [.constant(.int4(Int32(number)), .int4)])
        let body = try bindAction(action, of: table, over: query, scopes)
        let isWhole = syntax.clauses.count { $0.action != nil } == 1
        mergeRefusal = mergeRefusal ?? context.secondRowRefusal(of: body, isWhole: isWhole)
        let part = CommonTable(
          name: "MERGE", columns: [ScopeColumn(name: "", type: .boolean)], rows: .change(body, nil),
          isMaterialized: true)
        changes.append(part)
        context.read(beforeChanging: body.changedTables(in: context.catalog))
        parts.append(SelectPlan(allOf: .common(part), []))
      }
    }
    guard parts.count > 1 else { return parts.first ?? SelectPlan(allOf: .common(rows), []) }
    return SelectPlan(allOf: .setOperation(SetOperationPlan(kind: .union, isAll: true, branches: parts, types: [])), [])
  }

  /// The rows of the join for which a clause does something, each with that clause's number behind it.
  private mutating func bindCandidates(_ syntax: MergeSyntax, _ table: TableDescriptor) throws(SQLError)
    -> (CommonTable, Scopes)
  {
    subqueries = []
    context.roles.isTargetNext = true
    let (source, scopes) = try bindFrom([.join(syntax.join)])
    let key = table.keyPositions[0]
    let isMissing = Expression.isNull(.column(key, table.columns[key].type))
    var choices: [WhenClause] = []
    for (number, clause) in syntax.clauses.enumerated() {
      var condition = clause.isMatched ? .not(isMissing) : isMissing
      if let own = clause.condition {
        var binder = self.binder(clause.isMatched ? scopes : scopes.ofSource, clause: "WHEN")
        binder.rowsAreMany = true
        let bound = try binder.bindCondition(own)
        binder.guardSubqueries(in: bound, skipped: choices.map(\.condition)[...], taken: condition)
        absorb(binder)
        condition = .and([condition, bound])
      }
      let chosen: Datum = clause.action == nil ? .null : .int4(Int32(number))
      choices.append(WhenClause(condition: condition, result: .constant(chosen, .int4)))
    }
    let types = source.types + [SQLType.int4]
    let columns = types.map { ResultColumn(name: "", type: $0) }
    var joined = SelectPlan(allOf: source, columns)
    joined.shape.projection[types.count - 1] = .when(choices, otherwise: nil, .int4)
    joined.subqueries = takeSubqueries()

    var chosen = SelectPlan(allOf: .subquery(joined), columns)
    chosen.filter = .not(.isNull(.column(types.count - 1, .int4)))
    chosen.joinLocks = [JoinLock(table: table, offset: 0, locking: RowLocking(strength: .noKeyUpdate, policy: .wait))]
    chosen.joinLocks[0].isOfMerge = true
    let rows = CommonTable(
      name: "MERGE", columns: types.map { ScopeColumn(name: "", type: $0) }, rows: .query(chosen), isMaterialized: true)
    return (rows, scopes)
  }

  /// - Parameter rows: those of the clause. It gets its output here.
  private mutating func bindAction(
    _ action: StatementSyntax, of table: TableDescriptor, over rows: SelectPlan, _ scopes: Scopes
  ) throws(SQLError) -> StatementPlan.Body {
    var query = rows
    func yield(_ output: [Expression], _ subqueries: [SubqueryPlan]) {
      (query.shape, query.visibleCount, query.subqueries) = (.plain(output), output.count, subqueries)
      query.columns = output.map { ResultColumn(name: "", type: $0.type) }
    }
    let counted = [Expression.constant(.bool(true), .boolean)]
    subqueries = []
    written.readsRows = false
    if case .insert(let insert) = action {
      var binder = self.binder(scopes.ofSource, clause: "VALUES")
      binder.rowsAreMany = true
      let targets = try insertTargets(insert, table)
      var sources = try bindInsertRows(insert.source?.values ?? [[]], targets, insert, table, by: binder)[0]
      var output: [Expression] = []
      for case (let position, .value(let value)) in sources.enumerated() where !value.callsRoutine {
        sources[position] = .value(.column(output.count, value.type))
        output.append(value)
      }
      yield(output, takeSubqueries())
      var plan = InsertPlan(table: table, source: .query(query, sources), onConflict: .fail, returning: counted)
      context.authorize(defaultsOf: plan.source, in: table)
      plan.checks = try checks(.proposed, of: table, for: .insert)
      if let own = writtenPartition { plan.table.requireRows(of: own, context.numbers(of: own)) }
      plan.isRowByRow = context.readsEarlierRows(plan)
      return .insert(plan)
    }
    var assignments: [Assignment]?
    if case .update(let update) = action {
      var binder = self.binder(scopes, clause: "UPDATE")
      binder.rowsAreMany = true
      assignments = try bindAssignments(update.assignments, table, &binder)
      absorb(binder)
    }
    let own = table.types.enumerated().map { Expression.column($0.offset, $0.element) }
    yield(own + (assignments ?? []).map(\.value), takeSubqueries())
    var plan = JoinedWritePlan(
      table: table, query: query, width: own.count, assigned: assignments?.map(\.column), returning: counted)
    plan.checks = try checks(.stored, of: table, for: assignments == nil ? .delete : .update)
    written.readsRows = true
    if assignments != nil { plan.checks += try checks(.updated, of: table, for: .update) }
    plan.isRowByRow = context.readsEarlierRows(plan)
    return .joinedWrite(plan)
  }
}

extension Scopes {
  /// Without the target, which a row that is not matched lacks.
  fileprivate var ofSource: Scopes { Scopes(Array(list.dropFirst())) }
}

extension CommonTable {
  fileprivate func changes(_ table: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    guard case .change(let body, _) = rows else { return false }
    return body.changedTables(in: catalog).contains { $0.id == table.id }
  }
}
