import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import Values

extension Definer {
  /// Names the schema of a new table that is to be temporary.
  func place(table name: inout RelationSyntax, onCommit: CommitActionSyntax?) async throws(SQLError) {
    guard onCommit == nil || bindingContext().isTemporary(new: name) else {
      throw SQLError(.invalidTableDefinition, "ON COMMIT can only be used on temporary tables")
    }
    try await session.placeTemporary(&name)
  }

  package func createTable(_ given: CreateTableSyntax) async throws(SQLError) {
    try await noticeLogged(given.relation)
    var syntax = given
    try await place(table: &syntax.relation, onCommit: syntax.onCommit)
    if syntax.options.contains(where: \.isOfExpiry) { return try await createExpiringTable(syntax) }
    if let partition = given.partitionOf { return try await createPartition(syntax, partition) }
    let statistics = statisticsObjects(copiedBy: syntax.likes)
    let isOneStep = given.onCommit == nil && statistics.isEmpty && syntax.parents.isEmpty
    let changes = try schemaChanges("CREATE TABLE", isOneStep: isOneStep)
    let context = bindingContext()
    var table: NewTable
    let inherited: InheritedParts
    do {
      (table, inherited) = try TableBuilder.build(syntax, context: context)
    } catch { throw error.located(in: sourceText) }
    table.name.schema = try authorize(creatingIn: table.name.schema).value
    table.tablespace = try tablespace(named: syntax.tablespace, for: syntax.relation)
    if context.catalog.relation(schema: table.name.schema, name: table.name.name) != nil {
      let existing = "relation \"\(table.name.name)\" already exists"
      guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
      // No other node uses a temporary table.
      if context.isTemporary(new: syntax.relation) { return try await noticeSkipping(existing, .duplicateTable) }
      try await skip(existing, .duplicateTable)
      return
    }
    for message in inherited.notices { try await notice(SQLError("00000", message), .notice) }
    let result = try await changes.change(.createTable(table, ifNotExists: syntax.ifNotExists))
    session.note(syntax.onCommit, of: table.name)
    if case .done(let skipped) = result {
      for name in skipped {
        try await noticeSkipping("relation \"\(name.name)\" already exists", .duplicateTable)
      }
      if !skipped.isEmpty { return }
    }
    guard let made = changes.catalog.relation(schema: table.name.schema, name: table.name.name) else { return }
    if !inherited.parents.isEmpty { try await changes.redefine(made.id) { $0.traits.parents = inherited.parents } }
    for (object, comment) in statistics { try await changes.copy(object, comment: comment, to: made, context) }
  }

  /// `UNLOGGED` asks for less than there is.
  func noticeLogged(_ relation: RelationSyntax) async throws(SQLError) {
    guard relation.isUnlogged else { return }
    try await notice(
      SQLError(
        SQLState(code: "00000"), "table \"\(relation.name)\" is logged like any other, and keeps its rows after a crash"
      ),
      .notice)
  }

  package func dropTables(
    _ relations: [RelationSyntax], ifExists: Bool, cascade: Bool
  ) async throws(SQLError) {
    try session.requireWritable("DROP TABLE")
    let context = bindingContext()
    var dropped: [Authorized<TableID>] = []
    for relation in relations {
      do throws(SQLError) {
        switch try context.relation(relation) {
        case .table(let view) where view.isMaterializedView:
          throw SQLError(
            .wrongObjectType, "\"\(view.name)\" is not a table",
            hint: "Use DROP MATERIALIZED VIEW to remove a materialized view.")
        case .table(let table): dropped.append(try authorize(dropping: table))
        case .query(let object, _) where object.partition != nil: dropped.append(try authorize(dropping: object))
        case .query(let view, _):
          throw SQLError(
            .wrongObjectType, "\"\(view.name)\" is not a table", hint: "Use DROP VIEW to remove a view.")
        case .view(let view):
          throw SQLError(
            .insufficientPrivilege, "permission denied: \"\(view.schema).\(view.name)\" is a system view")
        }
      } catch {
        guard error.state == .undefinedTable else { throw error }
        guard ifExists else {
          throw SQLError(.undefinedTable, "table \"\(relation.name)\" does not exist")
        }
        try await skip("table \"\(relation.name)\" does not exist")
      }
    }
    let objects = dropped.compactMap { context.catalog.tables[$0.value] }
    let ids = objects.map(\.id)
    guard objects.allSatisfy({ $0.partition == nil }) else {
      return try await drop(dropped, cascade: cascade, by: "DROP TABLE")
    }
    if objects.isEmpty { return }
    let names = objects.map { TableName(schema: $0.schema, name: $0.name) }
    let changes = try schemaChanges("DROP TABLE")
    try await requireNoPendingEvents(ofDropped: ids, for: "DROP TABLE", changes)
    if cascade { try await noticeDependents(of: ids, context.catalog) }
    try await changes.change(.dropTables(names, ifExists: ifExists, cascade: cascade))
  }

  // MARK: - ALTER TABLE … ADD PRIMARY KEY

  /// Copies the table's rows into a replacement with the new key, which then takes the table's place.
  func addPrimaryKey(
    _ relation: RelationSyntax, _ constraint: ConstraintSyntax, ifExists: Bool
  ) async throws(SQLError) {
    let changes = try schemaChanges("ALTER TABLE", isOneStep: false)
    let text = sourceText
    let binder = StatementBinder(context: bindingContext(), parameters: ParameterTypes(count: 0, given: []))
    var table: TableDescriptor
    do throws(SQLError) {
      table = try authorize(changing: try binder.table(relation)).value
    } catch {
      if ifExists, error.state == .undefinedTable {
        try await skip("relation \"\(relation.name)\" does not exist")
        return
      }
      throw error.located(in: text)
    }
    guard case .primaryKey(let names, let orders) = constraint.kind else { return }
    try requireUnpartitioned(table)
    table = try await changes.hold(table)
    if let name = constraint.name, catalog.relation(schema: table.schema, name: name) != nil {
      throw SQLError(.duplicateTable, "relation \"\(name)\" already exists")
    }
    if catalog.hasDependents(table) || table.keyLayout != KeyLayout() {
      do throws(SQLError) {
        return try await addPrimaryKey(constraint, names: names, orders: orders, to: table, changes)
      } catch { throw error.located(in: text) }
    }
    guard !table.hasPrimaryKey, let rowID = table.keyPositions.first else {
      throw SQLError(
        .invalidTableDefinition, "multiple primary keys for table \"\(table.name)\" are not allowed")
    }
    // The row id goes, and the columns behind it move up.
    func moved(_ expression: Expression) -> Expression { expression.mapColumns { $0 > rowID ? $0 - 1 : $0 } }
    var columns = table.columns
    columns.remove(at: rowID)
    for position in columns.indices {
      if case .generated(let value, let sql)? = columns[position].defaultValue {
        columns[position].defaultValue = .generated(moved(value), sql: sql)
      }
    }
    var checks = table.checks
    for place in checks.indices { checks[place].expression = moved(checks[place].expression) }
    let key: PrimaryKey
    do throws(SQLError) {
      let plain = try TableBuilder.primaryKey(
        name: constraint.name ?? DerivedName.of(table.name, [], "pkey"), columns: names, orders: orders, of: &columns,
        isSpread: false, at: constraint.location)
      key = try plain.including(constraint.keyIncludes, of: columns)
    } catch { throw error.located(in: text) }
    let replacement = TableName(schema: table.schema, name: CopyName.rewrite.of(table.id))
    let made = NewTable(
      name: replacement, columns: columns, primaryKey: key,
      checks: checks,
      sequences: [], sharding: key.hashColumnCount > 0 ? .hash(tabletCount: nil) : .range(splits: []),
      tablespace: table.tablespace)
    try await TableRewrite(
      changes: changes, evaluation: executor.evaluation, table: table, hidden: [rowID], replacement: made
    ).run()
  }
}
