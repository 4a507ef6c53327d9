import CatalogChanges
import Executor
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Another primary key for a table, or none. Rows are kept by their keys, so they are copied to where they lie from then on.
extension Definer {
  // MARK: - ADD PRIMARY KEY

  func addPrimaryKey(
    _ constraint: ConstraintSyntax, names: [String], orders: [ShardingSyntax.KeyOrder], to table: TableDescriptor,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    try requireUnpartitioned(table)
    guard !table.hasPrimaryKey, let rowID = table.keyPositions.last else {
      throw SQLError(
        .invalidTableDefinition, "multiple primary keys for table \"\(table.name)\" are not allowed")
    }
    let key = try ShardedKey(names: names, orders: orders, of: table, in: changes.catalog)
    try await rekey(table, as: key, changes) { columns throws(SQLError) in
      // The row id stays behind as a dropped column, so that the others keep their places.
      columns[rowID] = .dropped(columns[rowID], at: rowID)
      return try TableBuilder.primaryKey(
        name: constraint.name ?? DerivedName.of(table.name, [], "pkey"), columns: key.names, orders: key.orders,
        of: &columns,
        isSpread: false,
        at: constraint.location
      ).including(constraint.keyIncludes, of: table.columns)
    }
    try await RegionalDefiner(definer: self).settle(around: table.id, changes)
  }

  // MARK: - DROP CONSTRAINT

  func dropPrimaryKey(
    of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    try requireUnpartitioned(table)
    let name = table.primaryKey.constraintName
    var users: [(table: TableDescriptor, key: ForeignKey)] = []
    for user in changes.catalog.referencing(table.id) {
      for key in user.foreignKeys where key.referencedTable == table.id && key.referencedIndex == nil {
        users.append((user, key))
      }
    }
    let dependents = users.map { "constraint \($0.key.name) on table \($0.table.name)" }
    guard cascade || users.isEmpty else {
      throw .hasDependents(
        "constraint \(name) on table \(table.name)", dependents: dependents, on: "index \(name)")
    }
    for (user, shown) in zip(users, dependents) {
      try await notice(SQLError(SQLState(code: "00000"), "drop cascades to \(shown)"), .notice)
      try await changes.change(.alterTable(user.table.id, .dropForeignKey(user.key.name)))
    }
    guard let current = changes.catalog.tables[table.id] else { return }
    try await droppingKey(of: table, cascade: cascade, changes) { () async throws(SQLError) in
      try await rekey(current, as: ShardedKey(without: current, in: changes.catalog), changes) { columns in
        var key = TableBuilder.rowIDKey(name: "\(table.name)_rows", of: &columns, isSpread: false)
        columns[columns.count - 1].id = current.nextColumnID
        key.constraintName = name
        return current.keyLayout.distributionColumn.map { key.led(byHashOf: $0) } ?? key
      }
    }
  }

  // MARK: - Copying

  /// - Parameter key: makes the new key, and brings the columns in line with it.
  func rekey(
    _ table: TableDescriptor, as sharded: ShardedKey, _ changes: SchemaChanges,
    _ key: (inout [ColumnDescriptor]) throws(SQLError) -> PrimaryKey
  ) async throws(SQLError) {
    let catalog = changes.catalog
    let referring = catalog.referencing(table.id).flatMap { user in
      user.foreignKeys.filter { $0.referencedTable == table.id }.map { (user: user, key: $0) }
    }
    for (user, key) in referring {
      guard key.referencedIndex != nil else {
        throw .unsupported(
          "another primary key for a table that constraint \"\(key.name)\" of table \"\(user.name)\" refers to",
          hint: "Drop the constraint first.")
      }
      try await requireNoPendingChecks(of: key.name, in: user, changes)
    }
    var columns = table.columns
    let plain = try key(&columns)
    let key = try HashTagOption(sharded.options).key(plain, of: columns, in: catalog)
    // Indexes lead to rows by their keys: they are made again.
    let indexes = table.indexes.map { RebuiltIndex($0, in: catalog) }
    // First of all: from here on others wait, and the new columns are made from those that the table has.
    try await changes.redefine(table.id) { newest throws(SQLError) in
      guard newest.version == table.version else {
        throw SQLError(
          .serializationFailure,
          "could not change the key of table \"\(table.name)\", which another statement has changed",
          detail: "Nothing was changed.", hint: "Run the statement again.")
      }
      newest.foreignKeys = []
    }
    for (user, key) in referring where user.id != table.id {
      try await changes.change(.alterTable(user.id, .dropForeignKey(key.name)))
    }
    for index in table.indexes {
      try await changes.change(.alterTable(table.id, .dropIndex(relation: index.relation)))
    }
    guard let bare = changes.catalog.tables[table.id] else { return }
    var sharding: NewTable.Sharding =
      if let model = sharded.model { .like(model) } else {
        try sharded.split.sharding(of: key, columns, bindingContext())
      }
    if case .hash(let count) = sharding { sharding = catalog.sharding(of: sharded.layout, tabletCount: count) }
    let replacement = NewTable(
      name: TableName(schema: table.schema, name: CopyName.rewrite.of(table.id)), columns: columns,
      primaryKey: key, checks: table.checks, sequences: [],
      sharding: sharding, tablespace: table.tablespace)
    var rewrite = TableRewrite(
      changes: changes, evaluation: executor.evaluation, table: bare, hidden: [], replacement: replacement)
    if columns.count > table.columns.count {
      let (random, time) = (session.random, session.now())
      let rowIDs = RowIDs()
      rewrite.rowID = { .uuid(rowIDs.next(at: time, random: { random.next() })) }
    }
    try await rewrite.run()
    let outgoing = table.foreignKeys.filter { $0.referencedTable != table.id }
    try await changes.redefine(table.id) { ($0.foreignKeys, $0.keyLayout) = (outgoing, sharded.layout) }
    for index in indexes { try await index.build(on: table.id, changes) }
    // The values are the same, so the keys hold as they did.
    for (user, key) in referring {
      try await changes.addAgain(key, as: key.definition(to: table), from: user.id)
      if key.isValidated { try await changes.change(.alterTable(user.id, .validateForeignKey(key.name))) }
    }
  }
}
