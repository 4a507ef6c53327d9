import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// The search joins the source and the target. Each of its rows takes the first clause that applies.
  mutating func bindMerge(_ given: MergeSyntax) throws(SQLError) -> (BoundStatement.Body, [ResultColumn]?) {
    var syntax = given
    context.isWriting = true
    try bindWith(syntax.with)
    let object = context.object(syntax.relation)
    if let object, object.view != nil, context.dialect < .postgres18 || object.isMaterializedView {
      throw SQLError(
        .featureNotSupported, "cannot execute MERGE on relation \"\(object.name)\"",
        detail: "This operation is not supported for views.")
    }
    for action in syntax.clauses.compactMap(\.action) { context.authorize(change: action) }
    context.roles.target = object?.id
    let throughViews = object?.view == nil ? WrittenRelation() : try lowerActions(of: &syntax)
    written = WrittenRelation()
    written.views = throughViews.views
    written.partition = throughViews.partition
    written.hasNoRows = throughViews.hasNoRows
    guard family(writtenAs: syntax.relation) == nil else {
      throw .unsupported("MERGE into a table with children", hint: "Use ONLY, or UPDATE and INSERT.")
    }
    context.roles.change = nil
    let partition = try partition(writtenAs: &syntax.relation)
    syntax.join.left = .relation(syntax.relation)
    // As in PostgreSQL, the conditions for rows without a match run only where such a row may be inserted.
    let keepsSource = syntax.clauses.contains { $0.match == .source && $0.action != nil }
    let keepsTarget = syntax.clauses.contains { $0.match == .target && $0.action != nil }
    syntax.join.kind = keepsTarget ? (keepsSource ? .full : .left) : keepsSource ? .right : .inner
    if keepsTarget { syntax.join.right = Self.marked(syntax.join.right) }
    (written.partition, writtenPartition, updatedPartition) = (partition, partition, partition)
    defer { (written.partition, writtenPartition, updatedPartition) = (nil, nil, nil) }
    let table = try self.table(syntax.relation)

    subqueries = []
    context.roles.isTargetNext = true
    var (source, scopes) = try bindFrom([.join(syntax.join)])
    scopes.list[0] = inWrittenOrder(scopes.list[0], of: table)
    let sourceMark = scopes.list.firstIndex { $0.name == Self.markName }.map { scopes.list.remove(at: $0).offset }
    guard case .joined(.join(let join)) = source else { throw SQLError(.internalError, "MERGE without a join") }
    var search = SelectPlan(allOf: source, [])
    search.subqueries = subqueries ?? []
    let layers = try visibility(of: table)
    var clauses: [BoundChange.Clause] = []
    for own in syntax.clauses {
      let visible = own.match == .both ? scopes : own.match == .source ? scopes.ofSource : Scopes([scopes.list[0]])
      var condition: Expression?
      if let written = own.condition {
        var binder = self.binder(visible, clause: "WHEN")
        binder.rowsAreMany = true
        condition = try binder.bindCondition(written)
        absorb(binder)
      }
      var clause = try bindAction(own.action, of: table, visible, isReturned: !syntax.returning.isEmpty)
      clause.match = own.match
      clause.condition = condition
      clauses.append(clause)
    }
    var plan = BoundChange(table: table, command: .merge, search: search, width: source.types.count, clauses: clauses)
    if let partition { plan.table.requireRows(of: partition, context.numbers(of: partition)) }
    (plan.isJoined, plan.subqueries) = (true, takeSubqueries())
    plan.conditions = (layers + [join.conditions]).compactMap(Expression.conjunction)
    plan.visibility = sourceMark == nil ? [] : layers.flatMap { $0 }
    plan.sourceMark = sourceMark
    let returning = try bindReturning(
      sourceFirst(syntax.returning, scopes), syntax.versionNames, scopes, width: plan.width, of: table, isOfMerge: true)
    plan.returning = returning?.plan
    plan.chooseOutput(of: source.types)
    return (.change(plan), returning?.columns)
  }

  /// Has the actions name the columns of the table below a view.
  private mutating func lowerActions(of syntax: inout MergeSyntax) throws(SQLError) -> WrittenRelation {
    for place in syntax.clauses.indices {
      guard let action = syntax.clauses[place].action else { continue }
      guard context.triggeredView(of: action) == nil else {
        throw .unsupported("MERGE into a view that has an INSTEAD OF trigger", at: syntax.relation.location)
      }
      syntax.clauses[place].action = try beginWrite(action)
    }
    if written.views.isEmpty { throw .unsupported("MERGE into a view without an action", at: syntax.relation.location) }
    return written
  }

  /// No statement can write this name.
  private static let markName = "\u{1f}source"

  /// The source with one more column, which is NULL only where the join has found no row of the source.
  private static func marked(_ source: FromSyntax) -> FromSyntax {
    let mark = SelectSyntax(items: [TargetSyntax(name: markName, value: .constant(.boolean(true), at: nil))])
    return .join(
      JoinSyntax(
        crossing: source, with: .subquery(mark, alias: markName, columnAliases: [], isLateral: false)))
  }

  /// `RETURNING *` has the columns of the source before those of the target.
  private func sourceFirst(_ items: [TargetSyntax], _ scopes: Scopes) throws(SQLError) -> [TargetSyntax] {
    try items.map { item throws(SQLError) -> [TargetSyntax] in
      guard case .star([], _) = item.value else { return [item] }
      guard context.names == nil else {
        throw .unsupported("RETURNING * of a MERGE in a body of standard SQL", hint: "Name the columns.")
      }
      let all = try expandStars([item], scopes)
      let ofTarget = all.prefix { if case .starColumn(0, _, _, _) = $0.value { true } else { false } }
      return Array(all.dropFirst(ofTarget.count) + ofTarget)
    }.flatMap { $0 }
  }

  private mutating func bindAction(
    _ action: StatementSyntax?, of table: TableDescriptor, _ scopes: Scopes, isReturned: Bool
  )
    throws(SQLError) -> BoundChange.Clause
  {
    var clause = BoundChange.Clause(.nothing)
    var binder = self.binder(scopes, clause: "UPDATE")
    binder.rowsAreMany = true
    written.readsRows = false
    switch action {
    case .insert(let insert)?:
      binder.clause = "VALUES"
      written.readsRows = isReturned
      let rows = try bindInsertRows(insert.source?.values ?? [[]], insert, table, by: binder)
      context.authorize(defaultsOf: .values(rows), in: table)
      clause.action = .insert(rows[0])
      clause.checks = try checks(.proposed, of: table, for: .insert) + checkOptions(.inserted)
    case .update(let update)?:
      clause.action = .update(try bindAssignments(update.assignments, table, &binder))
      absorb(binder)
      clause.checks = try checks(.stored, of: table, for: .update)
      written.readsRows = true
      clause.checks += try checks(.updated, of: table, for: .update) + checkOptions(.updated)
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
