import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// The search joins the source and the target. Each of its rows takes the first clause that applies.
  mutating func bindMerge(_ given: MergeSyntax) throws(SQLError) -> BoundChange {
    var syntax = given
    context.isWriting = true
    if let with = syntax.with { try bindWith(with) }
    let object = context.object(syntax.relation)
    if let object, object.view != nil {
      throw SQLError(
        .featureNotSupported, "cannot execute MERGE on relation \"\(object.name)\"",
        detail: "This operation is not supported for views.")
    }
    if let object, !context.descendants(of: object, named: syntax.relation).isEmpty {
      throw .unsupported("MERGE into a table with children", hint: "Use ONLY, or UPDATE and INSERT.")
    }
    for action in syntax.clauses.compactMap(\.action) { context.authorize(change: action) }
    context.roles.target = object?.id
    (written, context.roles.change) = (WrittenRelation(), nil)
    let partition = try partition(writtenAs: &syntax.relation)
    syntax.join.left = .relation(syntax.relation)
    // As in PostgreSQL, the conditions for rows without a match run only where such a row may be inserted.
    if syntax.clauses.allSatisfy({ $0.isMatched || $0.action == nil }) { syntax.join.kind = .inner }
    (written.partition, writtenPartition, updatedPartition) = (partition, partition, partition)
    defer { (written.partition, writtenPartition, updatedPartition) = (nil, nil, nil) }
    let table = try self.table(syntax.relation)

    subqueries = []
    context.roles.isTargetNext = true
    var (source, scopes) = try bindFrom([.join(syntax.join)])
    scopes.list[0] = inWrittenOrder(scopes.list[0], of: table)
    guard case .joined(.join(let join)) = source else { throw SQLError(.internalError, "MERGE without a join") }
    var search = SelectPlan(allOf: source, [])
    search.subqueries = subqueries ?? []
    let layers = try visibility(of: table)
    var clauses: [BoundChange.Clause] = []
    for own in syntax.clauses {
      let visible = own.isMatched ? scopes : scopes.ofSource
      var condition: Expression?
      if let written = own.condition {
        var binder = self.binder(visible, clause: "WHEN")
        binder.rowsAreMany = true
        condition = try binder.bindCondition(written)
        absorb(binder)
      }
      var clause = try bindAction(own.action, of: table, visible)
      (clause.isMatched, clause.condition) = (own.isMatched, condition)
      clauses.append(clause)
    }
    var plan = BoundChange(table: table, command: .merge, search: search, width: source.types.count, clauses: clauses)
    if let partition { plan.table.requireRows(of: partition, context.numbers(of: partition)) }
    (plan.isJoined, plan.subqueries) = (true, takeSubqueries())
    plan.conditions = (layers + [join.conditions]).compactMap(Expression.conjunction)
    plan.chooseOutput(of: source.types)
    return plan
  }

  private mutating func bindAction(_ action: StatementSyntax?, of table: TableDescriptor, _ scopes: Scopes)
    throws(SQLError) -> BoundChange.Clause
  {
    var clause = BoundChange.Clause(.nothing)
    var binder = self.binder(scopes, clause: "UPDATE")
    binder.rowsAreMany = true
    written.readsRows = false
    switch action {
    case .insert(let insert)?:
      binder.clause = "VALUES"
      let targets = try insertTargets(insert, table)
      let rows = try bindInsertRows(insert.source?.values ?? [[]], targets, insert, table, by: binder)
      context.authorize(defaultsOf: .values(rows), in: table)
      clause.action = .insert(rows[0])
      clause.checks = try checks(.proposed, of: table, for: .insert)
    case .update(let update)?:
      clause.action = .update(try bindAssignments(update.assignments, table, &binder))
      absorb(binder)
      clause.checks = try checks(.stored, of: table, for: .update)
      written.readsRows = true
      clause.checks += try checks(.updated, of: table, for: .update)
    case .delete?:
      clause.action = .delete
      clause.checks = try checks(.stored, of: table, for: .delete)
    default: break
    }
    return clause
  }
}

extension Scopes {
  /// Without the target, which a row that is not matched lacks.
  fileprivate var ofSource: Scopes { Scopes(Array(list.dropFirst())) }
}
