import Expressions
import Keys
import Planner
import Schema
import Syntax
import Values

/// `CREATE TABLE … PARTITION OF`, and what a partition cannot have.
extension Definer {
  func createPartition(
    _ syntax: CreateTableSyntax, _ given: PartitionSyntax
  ) async throws(SQLError) {
    let context = bindingContext()
    var object: TableDescriptor
    let table: TableDescriptor
    let parent: TableDescriptor?
    let builder: PartitionBuilder
    do throws(SQLError) {
      guard let found = try partitioned(context.relation(given.table), context.catalog) else {
        throw SQLError("42P17", "\"\(given.table.name)\" is not partitioned", at: given.table.location)
      }
      (table, parent) = found
      try requireNothingOfItsOwn(syntax, table)
      let schema = try TableBuilder.targetSchema(syntax.relation, context)
      try table.requirePersistence(ofPartitionIn: schema, to: "create")
      if context.catalog.relation(schema: schema, name: syntax.relation.name) != nil {
        let existing = "relation \"\(syntax.relation.name)\" already exists"
        guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
        try await notice(SQLError(.duplicateTable, "\(existing), skipping"), .notice)
        return
      }
      builder = PartitionBuilder(context: context, table: table, parent: parent, name: syntax.relation.name)
      var partition = try builder.partition(given.bound)
      partition.ownDefaults = parent?.partition?.ownDefaults ?? []
      for own in syntax.columns {
        let column = table.columns[try table.requirePosition(of: own.name)]
        for case .defaultValue(let value) in own.constraints.map(\.kind) {
          partition.setDefault(try DefaultBuilder(context: context).value(value, for: column), of: column)
        }
      }
      partition.partitioning = try syntax.partitioning.map { inner throws(SQLError) in
        try self.partitioning(inner, of: table)
      }
      object = TableDescriptor(.partition(partition), schema: schema, name: syntax.relation.name)
    } catch { throw error.located(in: sourceText) }
    object.tablespace = syntax.tablespace == nil ? (parent ?? table).tablespace : TablespaceDescriptor.clusterID
    if object.tablespace == TablespaceDescriptor.clusterID {
      object.tablespace = try tablespace(named: syntax.tablespace)
    }
    let others = builder.siblings.first { $0.partition?.condition == nil }
    let changes = try schemaChanges("CREATE TABLE", isOneStep: others == nil)
    try await changes.change(.createObject(object))
    if let others, let condition = object.partition?.condition {
      try await requireNone(of: condition, in: others, of: table.id, changes)
    }
  }

  /// - Returns: a partitioned table, and which of its partitions is meant if it is one of them that is divided again.
  private func partitioned(
    _ relation: Relation, _ catalog: CatalogSnapshot
  ) -> (table: TableDescriptor, partition: TableDescriptor?)? {
    switch relation {
    case .table(let table): return table.partitioning == nil ? nil : (table, nil)
    case .query(let object, _):
      guard let partition = object.partition, partition.partitioning != nil else { return nil }
      return catalog.tables[partition.table].map { ($0, object) }
    case .view: return nil
    }
  }

  /// How a partition's rows are divided again.
  private func partitioning(
    _ syntax: PartitioningSyntax, of table: TableDescriptor
  ) throws(SQLError) -> Partitioning {
    let made = try TableBuilder.partitioning(syntax, of: table.columns, table.hasUserKey ? table.primaryKey : nil)
    for index in table.indexes where index.isUnique {
      let missing = table.positions(of: made).first { column in !index.keys.contains { $0.column == column } }
      if let missing { throw .lacksPartitionKey("UNIQUE", table.columns[missing].name) }
    }
    return made
  }

  /// Columns and keys are those of the partitioned table. They may be said again.
  private func requireNothingOfItsOwn(_ syntax: CreateTableSyntax, _ table: TableDescriptor) throws(SQLError) {
    let hint = "Say it of the partitioned table \"\(table.name)\"."
    if syntax.split != nil { throw .unsupported("SPLIT for a partition", at: syntax.relation.location) }
    if syntax.onCommit != nil { throw .unsupported("ON COMMIT for a partition", hint: hint) }
    for own in syntax.columns {
      let column = table.columns[try table.requirePosition(of: own.name)]
      for constraint in own.constraints {
        switch constraint.kind {
        case .defaultValue where !column.isGenerated: continue
        case .notNull where column.isNotNull: continue
        default: throw .unsupported("a constraint of a partition's column", hint: hint, at: own.location)
        }
      }
    }
    for constraint in syntax.constraints {
      let key = Set(table.userKeyPositions.map { table.columns[$0].name })
      if case .primaryKey(let names, _) = constraint.kind, table.hasUserKey, Set(names) == key { continue }
      throw .unsupported("a constraint of a partition", hint: hint, at: constraint.location)
    }
  }

  /// - Throws: 23514 where the default partition has rows of a new one.
  private func requireNone(
    of condition: Expression, in others: TableDescriptor, of id: TableID, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard let table = changes.catalog.tables[id] else { return }
    var ranges: [KeyRange] = []
    for partition in changes.catalog.leaves(of: others).compactMap(\.partition) {
      ranges.append(try table.range(of: partition))
    }
    let rows = try await changes.read(
      TableRead(
        table: id, schemaVersion: table.version,
        selection: .ranges(ranges.sorted { KeyRange.isLess($0.lower, $1.lower) }),
        pipeline: RowPipeline(filter: condition, output: .rows(projection: [], limit: 1)), isOrdered: false))
    guard try await rows.next() == nil else {
      throw SQLError(
        .checkViolation,
        "updated partition constraint for default partition \"\(others.name)\" would be violated by some row")
    }
  }

  /// In PostgreSQL each partition has indexes of its own, named after it. Here it has a part of its table's.
  /// - Throws: 0A000 for such a name.
  func requireNoIndexOfPartition(_ relation: RelationSyntax) throws(SQLError) {
    guard ["_pkey", "_key", "_idx"].contains(where: relation.name.hasSuffix) else { return }
    let schemas = bindingContext().schemas(of: relation)
    for object in catalog.tables.values.sorted(by: { $0.id < $1.id })
    where object.partition != nil && schemas.contains(object.schema) {
      let table = catalog.shape(of: object)
      let names = (table.hasUserKey ? [table.primaryKey.constraintName] : []) + table.indexes.map(\.name)
      let own = names.filter { $0.hasPrefix(table.name) }.map { object.name + $0.dropFirst(table.name.count) }
      guard own.contains(relation.name) else { continue }
      throw .unsupported("an index of the partition \"\(object.name)\"", hint: "Name that of the partitioned table.")
    }
  }

  func requireUnpartitioned(_ table: TableDescriptor) throws(SQLError) {
    guard table.partitioning != nil else { return }
    throw .unsupported(
      "another primary key for a partitioned table", hint: "Make a new table, and put the rows there.")
  }
}

extension CatalogSnapshot {
  /// - Throws: 42P16 for a column that decides on a row's partition, at any level.
  func requireOutsidePartitionKeys(_ position: Int, of table: TableDescriptor, to action: String) throws(SQLError) {
    for object in table.partitioning == nil ? [] : [table] + partitions(of: table) {
      guard let key = object.partitioning ?? object.partition?.partitioning, table.positions(of: key).contains(position)
      else { continue }
      throw SQLError(
        .invalidTableDefinition,
        "cannot \(action) column \"\(table.columns[position].name)\" because it is part of the partition key of relation "
          + "\"\(object.name)\"")
    }
  }
}

extension TableDescriptor {
  func requireNoPartition() throws(SQLError) {
    guard partition != nil else { return }
    throw .unsupported("this for the partition \"\(name)\"", hint: "Do it to the partitioned table.")
  }

  /// - Throws: 42809 unless the table and its partition are both temporary, or both permanent.
  func requirePersistence(ofPartitionIn schema: String, to action: String) throws(SQLError) {
    if isTemporary == (TemporarySchema.processID(of: schema) != nil) { return }
    let (own, other) = isTemporary ? ("temporary", "permanent") : ("permanent", "temporary")
    throw SQLError(.wrongObjectType, "cannot \(action) a \(other) relation as partition of \(own) relation \"\(name)\"")
  }

  /// The keys of a partition's rows.
  package func range(of partition: Partition) throws(SQLError) -> KeyRange {
    try keyRange(prefix: [.int2(partition.number)], lower: nil, upper: nil)
  }
}
