import Binder
import Expressions
import Keys
import Operations
import Schema
import Syntax
import Values

/// `CREATE TABLE … PARTITION OF`.
extension Definer {
  func createPartition(
    _ syntax: CreateTableSyntax, _ given: PartitionSyntax
  ) async throws(SQLError) {
    let context = bindingContext()
    var object: TableDescriptor
    let table: TableDescriptor
    let parent: TableDescriptor?
    let builder: PartitionBuilder
    let own: [(constraint: ConstraintSyntax, column: String?)]
    do throws(SQLError) {
      guard let found = try partitioned(context.relation(given.table), context.catalog) else {
        throw SQLError("42P17", "\"\(given.table.name)\" is not partitioned", at: given.table.location)
      }
      (table, parent) = found
      _ = try authorize(changing: parent ?? table)
      own = try ownConstraints(syntax, context.catalog.presentedInTableOrder(parent ?? table))
      let schema = try schema(ofNew: syntax.relation).value
      try table.requirePersistence(ofPartitionIn: schema, to: "create")
      if context.catalog.relation(schema: schema, name: syntax.relation.name) != nil {
        let existing = "relation \"\(syntax.relation.name)\" already exists"
        guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
        try await skip(existing, .duplicateTable)
        return
      }
      builder = PartitionBuilder(context: context, table: table, parent: parent, name: syntax.relation.name)
      var partition = try builder.partition(given.bound)
      partition.ownDefaults = parent?.partition?.ownDefaults ?? []
      partition.columnOrder = parent?.partition?.columnOrder ?? []
      for own in syntax.columns {
        let column = table.columns[try table.requirePosition(of: own.name)]
        for case .defaultValue(let value) in own.constraints.map(\.kind) {
          partition.setDefault(try DefaultBuilder(context: context).value(value, for: column), of: column)
        }
      }
      partition.partitioning = try syntax.partitioning.map { inner throws(SQLError) in
        try self.partitioning(inner, below: parent ?? table)
      }
      object = TableDescriptor(.partition(partition), schema: schema, name: syntax.relation.name)
    } catch { throw error.located(in: sourceText) }
    let above = (parent ?? table).tablespace
    let follows = syntax.tablespace == nil && above != databaseTablespace
    object.tablespace = try (follows ? authorize(following: above) : tablespace(named: syntax.tablespace)).value
    let hasDefault = builder.siblings.contains { $0.partition?.condition == nil }
    // A transaction shuts out the writers that would not ask the new partition for their keys.
    let hasGlobalKey = table.indexes.contains(where: \.isGlobal)
    // The catalog passes the mark of the parent on, which would hide the triggers that are enabled there.
    let needsCopies = parent.map { $0.skipsForeignKeys && !context.catalog.rowTriggers(of: $0).isEmpty } ?? false
    let isOneStep = !hasDefault && own.isEmpty && !hasGlobalKey && !needsCopies
    let changes = try schemaChanges("CREATE TABLE", isOneStep: isOneStep)
    try await create(partition: object, besides: builder.siblings, changes)
    guard let made = changes.catalog.relation(schema: object.schema, name: object.name) else { return }
    if needsCopies { try await changes.copyTriggers(to: made.id) { _ in nil } }
    for (constraint, column) in own {
      if case .notNull = constraint.kind, let column {
        try await setNotNull(true, at: try table.requirePosition(of: column), ofPartition: made, changes)
      } else {
        try await add(constraint, of: column, toPartition: made, isOnly: false, changes)
      }
    }
  }

  func create(
    partition object: TableDescriptor, besides siblings: [TableDescriptor], _ changes: SchemaChanges
  ) async throws(SQLError) {
    try await changes.change(.createObject(object))
    guard let others = siblings.first(where: { $0.partition?.condition == nil }), let partition = object.partition,
      let condition = partition.condition
    else { return }
    try await requireNone(of: condition, in: others, of: partition.table, changes)
  }

  /// - Returns: a partitioned table, and which of its partitions is meant if it is one of them that is divided again.
  private func partitioned(
    _ relation: Relation, _ catalog: CatalogSnapshot
  ) -> (table: TableDescriptor, partition: TableDescriptor?)? {
    switch relation {
    case .table(let table): return table.isDivided ? (table, nil) : nil
    case .query(let object, _):
      guard let partition = object.partition, partition.partitioning != nil else { return nil }
      return catalog.tables[partition.table].map { ($0, object) }
    case .view: return nil
    }
  }

  /// How the rows of a new partition are divided again.
  func partitioning(_ syntax: PartitioningSyntax, below parent: TableDescriptor, isStored: Bool = false)
    throws(SQLError) -> Partitioning
  {
    let table = catalog.presentedInTableOrder(parent)
    var context = bindingContext()
    context.isStored = isStored
    let made = try PartitionKeyBuilder(context: context, table: table).partitioning(syntax)
    if table.hasUserKey { try table.requirePartitionKeys([made], among: table.keyPositions, "PRIMARY KEY") }
    for index in table.indexes where index.isUnique && !index.isGlobal || index.isExclusion {
      try table.requirePartitionKeys([made], among: index.equalColumns, index.isUnique ? "UNIQUE" : "EXCLUDE")
    }
    return made
  }

  /// What a new partition has beyond the table or partition above it, whose key and `NOT NULL` may be said again.
  private func ownConstraints(
    _ syntax: CreateTableSyntax, _ table: TableDescriptor
  ) throws(SQLError) -> [(constraint: ConstraintSyntax, column: String?)] {
    let hint = "Say it of the partitioned table \"\(table.name)\"."
    if syntax.split != nil { throw .unsupported("SPLIT for a partition", at: syntax.relation.location) }
    if syntax.onCommit != nil { throw .unsupported("ON COMMIT for a partition", hint: hint) }
    var all: [(constraint: ConstraintSyntax, column: String?)] = []
    for own in syntax.columns {
      let column = table.columns[try table.requirePosition(of: own.name)]
      for constraint in own.constraints {
        switch constraint.kind {
        case .defaultValue where !column.isGenerated, .notNull where column.isNotNull, .null, .timing: continue
        case .defaultValue, .identity, .generated:
          throw .unsupported("a generated or identity column of a single partition", hint: hint, at: own.location)
        default: all.append((constraint, own.name))
        }
      }
    }
    for constraint in syntax.constraints {
      let key = Set(table.userKeyPositions.map { table.columns[$0].name })
      if case .primaryKey(let names, _) = constraint.kind, table.hasUserKey, Set(names) == key { continue }
      all.append((constraint, nil))
    }
    return all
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

  func requireUnpartitioned(_ table: TableDescriptor) throws(SQLError) {
    guard table.partitioning != nil else { return }
    throw .unsupported(
      "another primary key for a partitioned table", hint: "Make a new table, and put the rows there.")
  }
}

extension CatalogSnapshot {
  /// - Throws: 42P16 for a column that decides on a row's partition, at any level.
  func requireOutsidePartitionKeys(_ position: Int, of table: TableDescriptor, to action: String) throws(SQLError) {
    for object in table.isDivided ? [table] + partitions(of: table) : [] {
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
