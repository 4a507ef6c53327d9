import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// A view that a statement writes to, as a condition and expressions over the row of the table below it (PostgreSQL manual,
/// CREATE VIEW, "Updatable Views").
package struct WrittenView {
  var view: TableDescriptor
  /// The table, partition or view that its query reads.
  var source: TableDescriptor
  /// How its query names that.
  var relation: RelationSyntax
  /// In which its query is bound.
  var context: BindingContext
  var filter: StoredCondition?
  /// Each with its value.
  var columns: [ScopeColumn]
  /// For each column the source's; nil for one that is computed.
  var sourceNames: [String?]

  /// The one relation of a view's query.
  /// - Throws: 55000 where the rows of the view are not those of a relation.
  static func relation(of query: SelectSyntax, in view: TableDescriptor, _ context: BindingContext, action: String)
    throws(SQLError) -> RelationSyntax
  {
    let isPlain =
      !query.isDistinct && query.groupBy.isEmpty && query.groupingSets == nil && query.having == nil
      && query.with == nil && query.limit == nil && query.offset == nil
    let computesRows = query.items.contains { item in
      Scopes().findAggregate(in: item.value) || context.yieldsSet(item.value) || item.value.hasWindow
    }
    guard isPlain, !computesRows, query.from.count == 1, case .relation(let relation) = query.from[0],
      let source = context.object(relation), !source.isMaterializedView,
      source.isTable || source.view != nil || source.partition != nil
    else {
      throw SQLError(
        .objectNotInPrerequisiteState, "cannot \(action) view \"\(view.name)\"",
        detail: "Only views that show rows of a single table or view are automatically updatable.",
        hint: "Provide an INSTEAD OF trigger.")
    }
    return relation
  }

  /// For each column of a view whether statements can write to it; nil where they cannot write to the view.
  package static func writableColumns(of view: TableDescriptor, in context: BindingContext) -> [Bool]? {
    var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    binder.context.isForDefinition = true
    guard let views = try? binder.open(view, in: binder.context, action: "update") else { return nil }
    return view.columns.map { column in
      views.reduce(Optional(column.name)) { name, view in name.flatMap { try? view.sourceName(of: $0, action: "") } }
        != nil
    }
  }

  fileprivate func sourceName(of name: String, action: String, at location: Int? = nil) throws(SQLError) -> String {
    guard let place = columns.firstIndex(where: { $0.name == name }) else {
      throw SQLError(.undefinedColumn, "column \"\(name)\" of relation \"\(view.name)\" does not exist", at: location)
    }
    guard let own = sourceNames[place] else {
      throw SQLError(
        .featureNotSupported, "cannot \(action) column \"\(name)\" of view \"\(view.name)\"",
        detail: "View columns that are not columns of their base relation are not updatable.")
    }
    return own
  }

  /// Gives targets the names that the source has for them, and checks that the view's owner may write these.
  func lower(_ targets: inout [TargetSyntax], _ privilege: Privileges) throws(SQLError) {
    for (place, target) in targets.enumerated() {
      let action = privilege == .insert ? "insert into" : "update"
      targets[place].name = try sourceName(of: target.name ?? "", action: action, at: target.location)
      // The default of a view's column is NULL. Only an insert goes on to the table's default.
      if privilege == .update, case .defaultValue(let at) = target.value {
        targets[place].value = .constant(.null, at: at)
      }
    }
    context.authorize(privilege, on: targets.compactMap(\.name), of: source)
  }
}

extension StatementBinder {
  /// Notes how a change comes to its table. If it names a view, its targets become columns of the table.
  /// - Parameter member: the table that takes the place of its parent.
  mutating func beginWrite(_ change: StatementSyntax, of member: WrittenMember? = nil) throws(SQLError)
    -> StatementSyntax
  {
    written = WrittenRelation(change, context)
    written.member = member
    context.roles.change = written.change
    switch change {
    case .insert(var insert):
      try openViews(insert.relation, action: "insert into")
      for view in written.views {
        try view.lower(&insert.columns, .insert)
        guard var assignments = insert.onConflict?.assignments else { continue }
        try view.lower(&assignments, .update)
        insert.onConflict?.assignments = assignments
      }
      return .insert(insert)
    case .update(var update):
      try openViews(update.relation, action: "update")
      for view in written.views { try view.lower(&update.assignments, .update) }
      return .update(update)
    case .delete(let delete):
      try openViews(delete.relation, action: "delete from")
      for view in written.views where !view.context.readerRights.has(.delete, on: view.source) {
        context.refuse(.permissionDenied(for: view.source))
      }
      return change
    default: return change
    }
  }

  private mutating func openViews(_ relation: RelationSyntax, action: String) throws(SQLError) {
    guard let view = context.object(relation), case .view = view.kind, view.id != triggeredView else { return }
    _ = try context.relation(relation)
    written.views = try open(view, in: context, action: action)
    if triggeredView != nil, written.views.contains(where: { $0.view.traits.checkOption != nil }) {
      throw .unsupported("WITH CHECK OPTION over a view that has an INSTEAD OF trigger")
    }
    if let source = written.views.last?.source, source.partition != nil { written.partition = source }
    try noteRefusal(toRead: view)
  }

  /// The owners of written views need `SELECT` only if the statement reads a column. Then they need all that a query of the view needs.
  private mutating func noteRefusal(toRead view: TableDescriptor) throws(SQLError) {
    guard let definition = view.view,
      written.views.contains(where: { !$0.context.readerRights.has(.select, on: $0.source) })
    else { return }
    var reader = self
    reader.context.roles.separateVerdict()
    _ = try reader.bindView(view, definition)
    context.roles.unreadableViews[view.id.rawValue] = reader.context.refusal
  }

  /// - Returns: the view, and those below it, down to one that a trigger writes.
  fileprivate mutating func open(_ view: TableDescriptor, in outer: BindingContext, action: String) throws(SQLError)
    -> [WrittenView]
  {
    guard let definition = view.view, view.id != triggeredView else { return [] }
    try outer.depth.enter(BindingDepth.levelsOfQuery)
    defer { outer.depth.leave(BindingDepth.levelsOfQuery) }
    var inner = outer.ofStored(definition)
    inner.enter(view: view)
    let query = try StoredQuery.parse(definition.sql)
    let relation = try WrittenView.relation(of: query, in: view, inner, action: action)
    guard let source = inner.object(relation) else { return [] }
    if inner.namesNoRows(relation) { written.hasNoRows = true }
    try inner.requireAttachedRows(of: relation)
    let below = try open(source, in: inner, action: action)
    var shape = inner.catalog.shape(of: source)
    (shape.id, shape.schema, shape.name) = (source.id, source.schema, source.name)
    var scope = try Scope(table: shape, alias: relation.alias, at: nil)
    if let next = below.first { scope.columns = next.columns }
    scope = try inner.entry(scope, for: relation, source.id)
    if below.isEmpty, let member = written.member { scope = member.scope(scope) }
    let scopes = Scopes([scope])

    var binder = ExpressionBinder(context: inner, scopes: scopes, parameters: parameters)
    binder.clause = "a column of a view that is written to"
    binder.rowsAreMany = true
    var own = WrittenView(view: view, source: source, relation: relation, context: inner, columns: [], sourceNames: [])
    let items = try StatementBinder(context: inner, parameters: parameters).expandStars(query.items, scopes)
    for (column, item) in zip(view.columns, items) {
      let needsSubquery = item.value.hasSubquery || scopes.column(of: item.value)?.needsSubquery == true
      let value = needsSubquery ? .constant(.null, column.type) : try binder.bind(item.value)
      own.sourceNames.append(needsSubquery ? nil : scopes.column(of: item.value)?.catalogName)
      own.columns.append(
        ScopeColumn(
          name: column.name, type: value.type, tableOID: view.id.rawValue,
          attributeNumber: Int16(own.columns.count + 1), value: value))
      own.columns[own.columns.count - 1].needsSubquery = needsSubquery
      own.columns[own.columns.count - 1].domain = binder.domain(of: item.value)
    }
    parameters = binder.parameters
    own.filter = query.filter.map { StoredCondition(syntax: $0, scope: scopes.list[0], context: inner) }
    return [own] + below
  }

  var tableBelowViews: TableDescriptor? {
    written.views.last.map { written.member?.table ?? context.catalog.shape(of: $0.source) }
  }

  /// The columns of the view that the statement names, behind those of the table, which it cannot name.
  func scopeOfWrittenView(_ relation: RelationSyntax) -> Scope? {
    guard let top = written.views.first, let table = tableBelowViews else { return nil }
    let hidden = table.columns.map {
      ScopeColumn(name: "", type: $0.type, isHidden: true, tableOID: top.view.id.rawValue)
    }
    return context.authorized(
      target: Scope(
        name: relation.alias ?? top.view.name, schema: relation.alias == nil ? top.view.schema : nil,
        columns: hidden + top.columns))
  }

  /// That view as an entry of FROM.
  mutating func entryOfWrittenView(_ relation: RelationSyntax) throws(SQLError) -> (RowSource, Scope)? {
    guard let scope = scopeOfWrittenView(relation), let table = tableBelowViews else { return nil }
    var source = RowSource.table(table)
    if table.id == triggeredView, let definition = table.view {
      var query = try bindView(table, definition)
      if table.traits.isSecurityBarrier == true { query.isBarrier = true }
      source = .subquery(query)
    }
    let rows = try writtenRows(source, of: table)
    var plan = SelectPlan(allOf: rows, scope.columns.map { ResultColumn(name: $0.name, type: $0.type) })
    for place in table.columns.count..<scope.columns.count {
      plan.shape.projection[place] = .constant(.null, scope.columns[place].type)
    }
    return (.subquery(plan), scope)
  }
}

extension ExpressionSyntax {
  fileprivate var hasWindow: Bool {
    if case .call(let call) = self, call.window != nil { return true }
    return parts.contains(where: \.hasWindow)
  }
}
