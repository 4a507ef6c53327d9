import Expressions
import Keys
import Planner
import Schema
import Syntax
import Values

/// `CREATE TABLE … PARTITION OF`, and the end of a partition.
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
      if context.catalog.relation(schema: schema, name: syntax.relation.name) != nil {
        let existing = "relation \"\(syntax.relation.name)\" already exists"
        guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
        try await notice(SQLError(.duplicateTable, "\(existing), skipping"), .notice)
        return
      }
      builder = PartitionBuilder(context: context, table: table, parent: parent, name: syntax.relation.name)
      var partition = try builder.partition(given.bound)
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
    if syntax.relation.schema == TemporarySchema.alias {
      throw .unsupported("a temporary partition", at: syntax.relation.location)
    }
    if let own = syntax.columns.first(where: { !$0.constraints.isEmpty }) {
      throw .unsupported("a constraint of a partition's column", hint: hint, at: own.location)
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

  /// Drops partitions with their rows. Those that lie in tablets of their own go with these.
  func dropPartitions(
    _ objects: [TableDescriptor], cascade: Bool
  ) async throws(SQLError) {
    let changes = try schemaChanges("DROP TABLE", isOneStep: false)
    for object in objects { try await dropKeys(to: object, cascade: cascade, changes) }
    let leaves = objects.flatMap { changes.catalog.leaves(of: $0) }.filter { leaf in
      leaf.tablespace == TablespaceDescriptor.clusterID || !changes.catalog.sharedTablets(toBeLeftBy: leaf).isEmpty
    }
    try await changes.change(.dropObjects(objects.map(\.id), cascade: cascade))
    for object in leaves {
      guard let partition = object.partition, let table = changes.catalog.tables[partition.table],
        let transaction = changes.transaction
      else { continue }
      _ = try await transaction.mutate(
        TableMutation(
          table: table.id, schemaVersion: table.version,
          mutation: .delete(.ranges([try table.range(of: partition)]), filter: nil), returning: nil),
        deadline: changes.deadline)
    }
  }
}

extension Definer {
  /// A partition has no storage of its own that could be replaced, so its rows are deleted.
  package func truncate(partition object: TableDescriptor) async throws(SQLError) {
    guard let table = object.partition?.table, catalog.referencing(table).isEmpty else {
      throw .unsupported("TRUNCATE of a partition that a foreign key refers to", hint: "Use DELETE.")
    }
    try await session.runPart("DELETE FROM \(Deparser.quoted(object.schema)).\(Deparser.quoted(object.name))")
  }

  /// A partition is dropped without a look at its rows, so no foreign key may refer to them.
  private func dropKeys(
    to object: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard let table = object.partition?.table else { return }
    for user in changes.catalog.referencing(table) {
      for key in user.foreignKeys where key.referencedTable == table {
        let shown = "constraint \(key.name) on table \(user.name)"
        guard cascade else { throw .hasDependents("table \(object.name)", dependents: [shown]) }
        try await notice(SQLError(SQLState(code: "00000"), "drop cascades to \(shown)"), .notice)
        try await changes.change(.alterTable(user.id, .dropForeignKey(key.name)))
      }
    }
  }

  func requireUnpartitioned(_ table: TableDescriptor) throws(SQLError) {
    guard table.partitioning != nil else { return }
    throw .unsupported(
      "another primary key for a partitioned table", hint: "Make a new table, and put the rows there.")
  }
}

extension TableDescriptor {
  /// The keys of a partition's rows.
  package func range(of partition: Partition) throws(SQLError) -> KeyRange {
    try keyRange(prefix: [.int2(partition.number)], lower: nil, upper: nil)
  }
}
