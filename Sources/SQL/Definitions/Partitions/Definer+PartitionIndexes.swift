import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

/// The indexes of partitions. The table keeps them all; see `PartitionScope` and `PartitionPart`.
extension Definer {
  func createIndex(
    _ syntax: CreateIndexSyntax, onPartition object: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if let name = syntax.name, isRelation(name, in: object.schema) {
      let existing = "relation \"\(name)\" already exists"
      guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
      return try await skip(existing, .duplicateTable)
    }
    let new: NewIndex
    do throws(SQLError) {
      new = try constraintBuilder(ofPartition: object).index(syntax)
    } catch { throw error.located(in: sourceText) }
    try await requireNoPendingChecks(of: [try changes.table(of: object).id], for: "CREATE INDEX", changes)
    try await add(try new.definition(onPartition: object), to: object, isOnly: syntax.relation.isOnly, changes)
  }

  /// Also by the name of a partition's index.
  func isRelation(_ name: String, in schema: String) -> Bool {
    catalog.relation(schema: schema, name: name) != nil || catalog.partitionIndex(schema: schema, name: name) != nil
  }

  func partitionIndex(_ relation: RelationSyntax) -> (partition: TableDescriptor, held: HeldPart)? {
    for schema in bindingContext().schemas(of: relation) {
      if let found = catalog.partitionIndex(schema: schema, name: relation.name) { return found }
      if catalog.relation(schema: schema, name: relation.name) != nil { break }
    }
    return nil
  }

  // MARK: - New indexes

  /// - Parameter index: as its definition has it, over the table's columns.
  func add(
    _ index: IndexDescriptor, to object: TableDescriptor, isOnly: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let (catalog, table) = (changes.catalog, try changes.table(of: object))
    let below = catalog.partitions(below: object)
    if index.isUnique && !index.isGlobal || index.isExclusion {
      try table.requirePartitionKeys(
        catalog.partitionings(below: object), among: index.equalColumns,
        index.isPrimaryKey ? "PRIMARY KEY" : index.isUnique ? "UNIQUE" : "EXCLUDE")
    }
    // A dump makes the index of the table first, and that has all entries already.
    let unlisted = catalog.parts(ofPartition: object).first { held in
      held.part.state == .missing
        && table.index(named: held.part.source).map { $0.state.isReadable && table.asWritten($0).isSame(as: index) }
          ?? false
    }
    guard let source = unlisted?.part.source else {
      return try await build(index, for: object, isOnly: isOnly, changes)
    }
    let part = PartitionPart(partition: object.id, source: source, name: index.name, role: index.role, state: .separate)
    let covered = isOnly ? [] : below.map(\.id)
    try await changes.redefine(table.id) { table in
      table.partitionParts.removeAll {
        covered.contains($0.partition) && $0.hasSource(of: part) && $0.state == .missing
      }
      table.store(part)
    }
  }

  private func build(
    _ index: IndexDescriptor, for object: TableDescriptor, isOnly: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let table = try changes.table(of: object)
    var stored = index
    (stored.relation, stored.state, stored.isPrimaryKey) = (TableID(0), .ready, false)
    stored.name = sourceName(for: index.name, of: object, isIndex: true, in: table)
    stored.keys = table.partitionKey + index.keys
    stored.predicate = PartitionScope(of: object, in: changes.catalog).limiting(index.predicate, on: table)
    var parts = isOnly ? unlisted(stored.name, index.role, below: object) : []
    if stored.name != index.name || index.isPrimaryKey {
      parts.append(
        PartitionPart(partition: object.id, source: stored.name, name: index.name, role: index.role, state: .separate))
    }
    try await announce(parts, ofIndex: stored.name, in: table, changes)
    try await RebuiltIndex(stored, in: changes.catalog).build(on: table.id, changes)
    if !isOnly { try await adopt(stored.name, isIndex: true, below: object, changes) }
  }

  /// Builds an index of a whole table.
  /// - Returns: as `IndexBuild.run`.
  @discardableResult
  func build(
    _ new: NewIndex, on table: TableDescriptor, isOnly: Bool, ifNotExists: Bool = false, _ changes: SchemaChanges
  ) async throws(SQLError) -> Bool {
    let build = IndexBuild(changes: changes)
    guard table.partitioning != nil else {
      return try await build.run(try shardedAsDumped(new, on: table), on: table, ifNotExists: ifNotExists)
    }
    if isRelation(new.name, in: table.schema) {
      throw SQLError(.duplicateTable, "relation \"\(new.name)\" already exists")
    }
    let parts = isOnly ? unlisted(new.name, .index, below: table) : []
    try await announce(parts, ofIndex: new.name, in: table, changes)
    guard try await build.run(new, on: try changes.table(table.id), ifNotExists: ifNotExists) else { return false }
    if !isOnly { try await adopt(new.name, isIndex: true, below: table, changes) }
    return true
  }

  private func unlisted(_ source: String, _ role: PartitionPart.Role, below object: TableDescriptor) -> [PartitionPart]
  {
    catalog.partitions(below: object).map {
      PartitionPart(partition: $0.id, source: source, name: "", role: role, state: .missing)
    }
  }

  /// Stores what partitions say of an index before that is there, so that they never list it under other names.
  private func announce(
    _ parts: [PartitionPart], ofIndex name: String, in table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    func isMeant(_ part: PartitionPart) -> Bool { part.role.isIndex && part.source == name }
    if Set(table.partitionParts.filter(isMeant)) == Set(parts) { return }
    let read = basis.version
    try await changes.redefine(table.id) { $0.partitionParts = $0.partitionParts.filter { !isMeant($0) } + parts }
    guard changes.transaction == nil, read != nil else { return }
    // The statement runs again, so that the catalog can tell whether its index was made from a stale table.
    basis.version = read
    throw .staleChange
  }

  // MARK: - ALTER INDEX … ATTACH PARTITION

  func attachIndex(_ relation: RelationSyntax, to above: RelationSyntax) async throws(SQLError) {
    for name in [relation, above] { try bindingContext().requireUsage(ofSchema: name.schema) }
    let (owner, source, role) = try divided(index: above)
    let parent = try authorize(changing: owner).value
    let changes = try schemaChanges("ALTER INDEX", isOneStep: false)
    let table = try await changes.lock(parent.partition?.table ?? parent.id)
    func refusal(_ state: SQLState, _ detail: String) -> SQLError {
      SQLError(
        state, "cannot attach index \"\(relation.name)\" as a partition of index \"\(above.name)\"", detail: detail)
    }
    guard let (authorized, held) = try target(partitionIndex: relation), case let object = authorized.value,
      catalog.parent(of: object)?.id == parent.id
    else {
      guard isKnownIndex(relation) else { throw missingIndex(relation) }
      throw refusal(
        .objectNotInPrerequisiteState,
        "Index \"\(relation.name)\" is not an index on any partition of table \"\(parent.name)\".")
    }
    if held.part.state == .attached {
      if held.part.source == source { return }
      throw refusal(.objectNotInPrerequisiteState, "Index \"\(relation.name)\" is already attached to another index.")
    }
    let parts = catalog.parts(ofPartition: object).map(\.part)
    if parts.contains(where: { $0.role.isIndex && $0.source == source && $0.state == .attached }) {
      throw refusal(
        .objectNotInPrerequisiteState, "Another index is already attached for partition \"\(object.name)\".")
    }
    guard table.hasSameDefinition(held.part, as: source) else {
      throw refusal("42P17", "The index definitions do not match.")
    }
    guard role == .index || held.part.role != .index else {
      throw refusal(
        "42P17",
        "The index \"\(above.name)\" belongs to a constraint in table \"\(parent.name)\" but no constraint exists for "
          + "index \"\(relation.name)\".")
    }
    try await link(held, of: object, to: source, changes)
  }

  /// An index of a partitioned table, or of a partition that is divided again.
  private func divided(
    index relation: RelationSyntax
  ) throws(SQLError) -> (owner: TableDescriptor, source: String, role: PartitionPart.Role) {
    if let (object, held) = partitionIndex(relation) {
      if object.isDivided { return (object, held.part.source, held.part.role) }
    } else if let table = bindingContext().object(relation)?.indexedTable.flatMap({ catalog.tables[$0] })
      ?? primaryKeyTable(relation), table.isDivided,
      let index = table.keyAndIndexes.first(where: { $0.name == relation.name })
    {
      return (table, index.name, index.role)
    }
    guard isKnownIndex(relation) else { throw missingIndex(relation) }
    throw SQLError(
      .wrongObjectType, "ALTER action ATTACH PARTITION cannot be performed on relation \"\(relation.name)\"")
  }

  private func isKnownIndex(_ relation: RelationSyntax) -> Bool {
    partitionIndex(relation) != nil || bindingContext().object(relation) != nil || primaryKeyTable(relation) != nil
  }

  private func missingIndex(_ relation: RelationSyntax) -> SQLError {
    SQLError(.undefinedTable, "relation \"\(relation.name)\" does not exist")
  }

  // MARK: - DROP INDEX

  /// - Throws: 2BP01 where another index or a constraint needs it.
  func requireDroppable(_ held: HeldPart, of object: TableDescriptor) throws(SQLError) {
    let name = held.part.name
    if held.part.state == .attached, let parent = catalog.parent(of: object) {
      let above = catalog.parts(ofPartition: parent).first { $0.part.hasSource(of: held.part) }?.part.name
      let shown = "index \(above ?? held.part.source)"
      throw SQLError(
        "2BP01", "cannot drop index \(name) because \(shown) requires it", hint: "You can drop \(shown) instead.")
    }
    if held.part.role != .index { throw .neededByConstraint(name, on: object) }
  }

  /// Before an index goes: the indexes of partitions that it serves, and that are not attached to it, get their own entries.
  func separateIndexes(from index: IndexDescriptor, of id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let table = try changes.table(id)
    for object in changes.catalog.partitions(of: table) {
      let served = changes.catalog.parts(ofPartition: object).first { held in
        held.part.role.isIndex && held.part.source == index.name && held.part.state == .separate && !held.isOwn
      }
      guard let part = served?.part else { continue }
      var own = table.asWritten(index)
      (own.name, own.isConstraint, own.isPrimaryKey) = (part.name, part.role != .index, part.role == .primaryKey)
      try await unlist(part, of: object, changes)
      try await build(own, for: object, isOnly: false, changes)
    }
  }
}

extension NewIndex {
  /// - Throws: 0A000 for what would put the entries of a partition elsewhere than its rows.
  func definition(onPartition object: TableDescriptor) throws(SQLError) -> IndexDescriptor {
    guard case .range(let splits) = sharding, splits.isEmpty, tablespace ?? object.tablespace == object.tablespace
    else {
      throw .unsupported(
        "HASH, SPLIT or another TABLESPACE for the index of a partition", hint: "Its entries lie where the rows do.")
    }
    return descriptor(relation: TableID(0), state: .ready)
  }
}

extension TableDescriptor {
  /// What leads the keys of its indexes; nothing without partitions.
  var partitionKey: [IndexKey] {
    guard let position = partitionPosition else { return [] }
    return [
      IndexKey(
        expression: .column(position, Partitioning.columnType), sql: Partitioning.columnName, isDescending: false)
    ]
  }
}
