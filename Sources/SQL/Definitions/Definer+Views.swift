import Binder
import CatalogChanges
import Executor
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// `CREATE VIEW` and `CREATE TABLE AS`.
extension Definer {
  package func createView(_ given: CreateViewSyntax) async throws(SQLError) {
    var syntax = given
    try await session.placeTemporary(&syntax.relation)
    let changes = try schemaChanges("CREATE VIEW")
    var context = bindingContext()
    context.isForDefinition = true
    let names = NameLog()
    context.names = names
    let view: TableDescriptor
    var replaced: TableDescriptor?
    // As a table that it reads is.
    var becomesTemporary = false
    do throws(SQLError) {
      guard statement.parameterCount == 0 else {
        throw SQLError(.undefinedParameter, "there is no parameter $1")
      }
      try syntax.query.requireNoChanges()
      let plan = try await bind(query: syntax.query, in: context)
      let dependencies = names.dependencies(in: context.catalog)
      var schema = try schema(ofNew: syntax.relation).value
      if let own = context.temporarySchema, schema != own,
        dependencies.contains(where: { context.catalog.tables[$0.relation]?.isTemporary ?? false })
      {
        becomesTemporary = true
        syntax.relation.schema = own
        try await session.placeTemporary(&syntax.relation)
        schema = own
      }
      replaced = context.catalog.relation(schema: schema, name: syntax.relation.name)
      if let replaced {
        guard syntax.replaces else {
          throw SQLError(.duplicateTable, "relation \"\(syntax.relation.name)\" already exists")
        }
        _ = try authorize(changing: replaced)
        guard replaced.view != nil, !replaced.isStored else {
          throw SQLError(.wrongObjectType, "\"\(replaced.name)\" is not a view")
        }
      }
      var made = TableDescriptor(
        .view(
          ViewDefinition(
            sql: StoredQuery.text(of: [.select(syntax.query)], names), dependencies: dependencies)),
        schema: schema, name: syntax.relation.name)
      made.columns = try columns(of: plan, named: syntax.columnNames, isStored: false)
      // Dialect 15 has always taken such views.
      for column in made.columns where facts.dialect >= .postgres18 {
        try TableBuilder.requireStorable(column.type, in: column.name, at: nil)
      }
      try apply(syntax.options, to: &made)
      view = made
    } catch { throw error.located(in: sourceText) }
    if becomesTemporary {
      let state = SQLState(code: "00000")
      try await notice(SQLError(state, "view \"\(view.name)\" will be a temporary view"), .notice)
    }
    guard let replaced else {
      try await changes.change(.createObject(view))
      return
    }
    guard !view.reads(replaced, in: changes.catalog) else {
      throw SQLError("42P17", "infinite recursion detected in rules for relation \"\(view.name)\"")
    }
    try context.withDomains(replaced).requireReplaceable(by: context.withDomains(view))
    try await protectOldViews(reading: replaced, changes)
    try await changes.redefine(replaced.id) { object throws(SQLError) in
      (object.kind, object.columns, object.traits) = (view.kind, view.columns, view.traits)
    }
  }

  /// A thread for queries binds a long one.
  private func bind(query: SelectSyntax, in context: BindingContext) async throws(SQLError) -> SelectPlan {
    let count = statement.parameterCount
    return try await session.queryLoop.compute(unless: !statement.isLong) { () throws(SQLError) in
      var binder = StatementBinder(context: context, parameters: ParameterTypes(count: count, given: []))
      // A stored query outlives the trigger.
      if context.names == nil { try binder.bindTransitionTables() }
      return try binder.bindSelect(query)
    }
  }

  /// The columns that a query's result has as a relation.
  private func columns(of plan: SelectPlan, named names: [String], isStored: Bool = true) throws(SQLError)
    -> [ColumnDescriptor]
  {
    guard names.count <= plan.columns.count else {
      throw SQLError(.syntaxError, "too many column names were specified")
    }
    var columns: [ColumnDescriptor] = []
    for (index, column) in plan.columns.enumerated() {
      let name = index < names.count ? names[index] : column.name
      guard !columns.contains(where: { $0.name == name }) else {
        throw SQLError(.duplicateColumn, "column \"\(name)\" specified more than once")
      }
      guard column.type.kind != .void else {
        throw SQLError(.invalidTableDefinition, "column \"\(name)\" has pseudo-type void")
      }
      try FunctionCatalog.requireCollation(of: column.type.kind)
      // A view that yields the rows of a table does not keep it from changing.
      let rowType = column.type.composite.flatMap { catalog.tables[TableID($0)] }
      let isNamed = rowType.map { isStored || $0.isComposite } ?? false
      let kind = column.type.kind.collated(by: column.type.kind.order)
      let type = SQLType(kind, column.type.hasShape && !isNamed ? .none : column.type.modifier)
      columns.append(
        ColumnDescriptor(
          id: UInt16(index + 1), name: name, type: type.kind == .unknown ? .text : type,
          isNotNull: false, defaultValue: nil))
      columns[index].collation = column.type.kind.collation.flatMap {
        $0.oid == PredefinedCollation.defaultOID ? nil : $0.oid
      }
    }
    return columns
  }

  // MARK: - CREATE TABLE AS

  /// - Returns: how many rows the table got; nil where it was not to be filled, or was there already.
  package func createTable(
    as given: CreateTableAsSyntax
  ) async throws(SQLError) -> Int? {
    var syntax = given
    if syntax.isMaterializedView, bindingContext().isTemporary(new: syntax.relation) {
      throw SQLError(.insufficientPrivilege, "cannot create temporary table within security-restricted operation")
    }
    try await place(table: &syntax.relation, onCommit: syntax.onCommit)
    let changes = try schemaChanges("CREATE TABLE AS", isOneStep: false)
    var context = bindingContext()
    context.isForDefinition = true
    let names = NameLog()
    if syntax.isMaterializedView {
      try syntax.query.requireNoChanges()
      context.names = names
    }
    let table: NewTable
    var view: ViewDefinition?
    var domains: [Int: ColumnDomain] = [:]
    do throws(SQLError) {
      let schema = try schema(ofNew: syntax.relation).value
      if context.catalog.relation(schema: schema, name: syntax.relation.name) != nil {
        let existing = "relation \"\(syntax.relation.name)\" already exists"
        guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
        try await skip(existing, .duplicateTable)
        return nil
      }
      let plan = try await bind(query: syntax.query, in: context)
      var columns = try columns(of: plan, named: syntax.columnNames)
      for (place, column) in plan.columns.enumerated() where !syntax.isMaterializedView {
        guard let declared = column.domain, let domain = context.catalog.tables[declared.id]?.domain else { continue }
        domains[place] = context.catalog.columnDomain(declared)
        columns[place].type.modifier = domain.type.modifier
      }
      for column in columns { try TableBuilder.requireStorable(column.type, in: column.name, at: nil) }
      let key = TableBuilder.rowIDKey(name: "\(syntax.relation.name)_pkey", of: &columns, isSpread: false)
      table = NewTable(
        name: TableName(schema: schema, name: syntax.relation.name), columns: columns, primaryKey: key, checks: [],
        sequences: [], sharding: .range(splits: []),
        tablespace: try tablespace(named: syntax.tablespace, for: syntax.relation))
      if syntax.isMaterializedView { view = try materializedView(syntax.query, names, context.catalog) }
    } catch { throw error.located(in: sourceText) }
    try await changes.change(.createTable(table, ifNotExists: false))
    session.note(syntax.onCommit, of: table.name)
    var query = syntax.query
    if let view {
      guard let made = changes.catalog.table(schema: table.name.schema, name: table.name.name) else {
        throw SQLError(.internalError, "the materialized view is not in the catalog")
      }
      try await changes.redefine(made.id) { $0.kind = .materializedView(view, isPopulated: syntax.isFilled) }
      query = try StoredQuery.parse(view.sql)
      session.goOn(as: context.roles.current)
    }
    let count =
      syntax.isFilled
      ? try await fill(table.name, from: query, stored: view?.dependencies, before: context.catalog) : nil
    // As in PostgreSQL, no domain tests the first rows: an outer join may yield NULL for one that forbids it.
    if !domains.isEmpty, let made = changes.catalog.table(schema: table.name.schema, name: table.name.name) {
      try await changes.redefine(made.id) { object in
        for (place, domain) in domains { object.columns[place].domain = domain }
      }
    }
    return count
  }

  private func materializedView(
    _ query: SelectSyntax, _ names: NameLog, _ catalog: CatalogSnapshot
  ) throws(SQLError) -> ViewDefinition {
    let dependencies = names.dependencies(in: catalog)
    guard !dependencies.contains(where: { catalog.tables[$0.relation]?.isTemporary ?? false }) else {
      throw SQLError(.featureNotSupported, "materialized views must not use temporary tables or views")
    }
    return ViewDefinition(sql: StoredQuery.text(of: [.select(query)], names), dependencies: dependencies)
  }

  /// Writes the rows of a query into a new table.
  /// - Parameter stored: what the query depends on, if it is that of a view.
  /// - Returns: how many they are.
  private func fill(
    _ table: TableName, from query: SelectSyntax, stored: [ViewDefinition.Dependency]?, before: CatalogSnapshot? = nil
  ) async throws(SQLError) -> Int? {
    // Only the WITH of a whole statement may change data.
    var source = query
    source.with = nil
    let insert = InsertSyntax(
      relation: RelationSyntax(schema: table.schema, name: table.name), columns: [], source: source,
      onConflict: nil, returning: [], with: query.with)
    var filling = ParsedScript.Statement(syntax: .insert(insert), text: statement.text, parameterCount: 0)
    filling.isLong = statement.isLong
    guard let count = try await session.runLast(filling, stored: stored, before: before)?.split(separator: " ").last
    else {
      throw SQLError(.internalError, "an INSERT that answers with rows")
    }
    return Int(count)
  }

  // MARK: - REFRESH MATERIALIZED VIEW

  /// Empties a materialized view and runs its query again, in one transaction. Others read the rows of before until it
  /// commits, with CONCURRENTLY or without.
  func refresh(
    _ relation: RelationSyntax, isConcurrent: Bool, isFilled: Bool
  ) async throws(SQLError) {
    let changes = try schemaChanges("REFRESH MATERIALIZED VIEW", isOneStep: false)
    guard let named = bindingContext().object(relation) else {
      throw SQLError(.undefinedTable, "relation \"\(relation.name)\" does not exist")
    }
    let found = try authorize(maintaining: named).value
    guard case .materializedView(let view, let wasPopulated) = found.kind else {
      throw SQLError(.featureNotSupported, "\"\(found.name)\" is not a materialized view")
    }
    if isConcurrent {
      guard wasPopulated else {
        throw SQLError(
          .featureNotSupported, "CONCURRENTLY cannot be used when the materialized view is not populated")
      }
      guard isFilled else {
        throw SQLError(.syntaxError, "CONCURRENTLY and WITH NO DATA options cannot be used together")
      }
      guard
        found.indexes.contains(where: { $0.isUnique && $0.predicate == nil && $0.keys.allSatisfy { $0.column != nil } })
      else {
        throw SQLError(
          .objectNotInPrerequisiteState,
          "cannot refresh materialized view \"\(found.schema).\(found.name)\" concurrently",
          hint: "Create a unique index with no WHERE clause on one or more columns of the materialized view.")
      }
    }
    try await changes.change(.truncate([found.id]))
    if wasPopulated != isFilled {
      try await changes.redefine(found.id) { $0.kind = .materializedView(view, isPopulated: isFilled) }
    }
    guard isFilled else { return }
    session.goOn(as: found.access.owner)
    _ = try await fill(
      TableName(schema: found.schema, name: found.name), from: try StoredQuery.parse(view.sql),
      stored: view.dependencies)
  }
}

extension TableDescriptor {
  /// Whether a view reads a relation, by way of others or itself.
  fileprivate func reads(_ other: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    var (left, seen): ([TableID], Set<TableID>) = (dependencies.map(\.relation), [])
    while let id = left.popLast() {
      if id == other.id { return true }
      if seen.insert(id).inserted { left += catalog.tables[id]?.dependencies.map(\.relation) ?? [] }
    }
    return false
  }

  /// - Throws: 42P16 unless the new view has all columns of this one, and perhaps more behind them.
  fileprivate func requireReplaceable(by view: TableDescriptor) throws(SQLError) {
    guard view.columns.count >= columns.count else {
      throw SQLError(.invalidTableDefinition, "cannot drop columns from view")
    }
    for (old, new) in zip(columns, view.columns) {
      guard old.name == new.name else {
        throw SQLError(
          .invalidTableDefinition, "cannot change name of view column \"\(old.name)\" to \"\(new.name)\"",
          hint: "Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.")
      }
      guard old.type == new.type, old.domain?.type == new.domain?.type else {
        let types = [old, new].map { $0.domain?.type.mark ?? TypeCatalog.format($0.type) }
        throw SQLError(
          .invalidTableDefinition,
          "cannot change data type of view column \"\(old.name)\" from \(types[0]) to \(types[1])")
      }
    }
  }
}
