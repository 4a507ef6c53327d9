import Binder
import CatalogChanges
import Executor
import Expressions
import Keys
import Operations
import Schema
import Values

/// Copies a table's rows into the partitions of a regional table, or out of them. Its indexes are built again, and its foreign keys
/// stay as they were. Readers go on meanwhile, and writers wait.
struct RegionalConversion {
  enum Target {
    case regions(Authorized<RegionLayout>)
    case tablespace(TableID)
  }

  private let definer: Definer
  private let changes: SchemaChanges
  private let old: TableDescriptor
  private let layout: RegionLayout?
  /// The table's columns, key and partitioning afterwards.
  private var new: TableDescriptor
  private var partitions: [TableDescriptor] = []

  /// - Precondition: the transaction holds the table, and those with foreign keys to it.
  init(of table: TableDescriptor, to target: Target, by definer: Definer, _ changes: SchemaChanges) throws(SQLError) {
    self.definer = definer
    self.changes = changes
    old = table
    new = table
    new.id = TableID(0)
    new.partitioning = nil
    switch target {
    case .regions(let authorized):
      let layout = authorized.value
      self.layout = layout
      try Self.requireConvertible(table, by: layout.rule)
      new.tablespace = definer.databaseTablespace
      if !table.isRegional { try layout.rule.listsPrefixes ? addPartitionToKey() : addHiddenKey() }
      new.partitioning = try layout.partitioning(of: new)
      partitions = try layout.partitions(of: new)
      new.setPartitions(partitions)
    case .tablespace(let tablespace):
      layout = nil
      new.tablespace = tablespace
      removeHiddenKey()
    }
  }

  private static func requireConvertible(_ table: TableDescriptor, by rule: RegionalRule) throws(SQLError) {
    if rule.listsPrefixes, !table.hasUserKey || rule.positions != [table.userKeyPositions[0]] {
      throw .unsupported("prefix_of for another column than the first one of the primary key")
    }
    let obstacles: [(Bool, String)] = [
      (table.isTemporary, "a temporary table"), (table.isDivided || table.partition != nil, "a table with partitions"),
      (table.keyLayout.distributionColumn != nil, "a distributed table"),
      (table.hasUserKey && table.isHashSharded && !rule.listsPrefixes, "a table with a HASH key"),
      (table.indexes.contains(where: \.isExclusion), "a table with an exclusion constraint"),
      (table.indexes.contains(where: \.deferral.isDeferrable), "a table with a deferrable unique key"),
      (table.visibleColumns.contains { $0.name == Partitioning.columnName }, "a column \(Partitioning.columnName)"),
    ]
    if let (_, what) = obstacles.first(where: \.0) { throw .unsupported("a regional placement for \(what)") }
  }

  // MARK: The new key

  private mutating func addHiddenKey() {
    if old.hasUserKey {
      new.primaryKey = TableBuilder.rowIDKey(name: "\(old.name)_rows", of: &new.columns, isSpread: false)
      new.columns[new.columns.count - 1].id = old.nextColumnID
    }
    new.primaryKey.hashColumnCount = 0
    new.addPartitionColumn()
  }

  /// The key's first column decides on the partition, so equal keys meet there.
  private mutating func addPartitionToKey() throws(SQLError) {
    new.primaryKey = try old.primaryKey.hashingTags(of: old.columns)
    new.addPartitionColumn()
    new.primaryKey.hashColumnCount += 1
  }

  private mutating func removeHiddenKey() {
    var hidden = [old.keyPositions[0]]
    new.primaryKey.removePartitionColumn()
    if let key = old.indexes.first(where: \.isPrimaryKey) {
      hidden = old.keyPositions
      let columns = key.userKeys(of: old).compactMap { key in
        key.column.map { KeyColumn(column: $0, descending: key.isDescending) }
      }
      new.primaryKey = PrimaryKey(constraintName: key.name, hashColumnCount: 0, columns: columns)
      new.primaryKey.includes = key.includes
    }
    for position in hidden { new.columns[position] = .dropped(new.columns[position], at: position) }
  }

  /// The primary key is among them unless the rows lie in it.
  private var newIndexes: [IndexDescriptor] {
    old.keyAndIndexes.filter { !$0.isPrimaryKey || !new.hasUserKey }.map { stored in
      var index = old.asWritten(stored)
      index.relation = TableID(0)
      if index.isUnique { index.method = IndexMethod.btree(index.method, of: index.keys, isGlobal: layout != nil) }
      index.keys = new.partitionKey + index.keys
      return index
    }
  }

  // MARK: The steps

  func run() async throws(SQLError) {
    guard old.indexes.allSatisfy({ $0.state == .ready }) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "an index of table \"\(old.name)\" is being built or dropped",
        hint: "Run the statement again when that has ended.")
    }
    let before = changes.catalog
    let referring = before.referencing(old.id).flatMap { user in
      user.foreignKeys.filter { $0.referencedTable == old.id }.map { (user: user, key: $0) }
    }
    try await changes.redefine(old.id) { $0.foreignKeys = [] }
    for (user, key) in referring where user.id != old.id {
      try await changes.change(.alterTable(user.id, .dropForeignKey(key.name)))
    }
    for index in old.indexes { try await changes.change(.alterTable(old.id, .dropIndex(relation: index.relation))) }
    try await copyRows()
    try await changes.redefine(old.id) { [old] table in
      table.foreignKeys = old.foreignKeys.filter { $0.referencedTable != old.id }
    }
    for index in newIndexes { try await RebuiltIndex(index, in: changes.catalog).build(on: old.id, changes) }
    // The values are the same, so the keys hold as they did.
    for (user, key) in referring {
      var definition = key.definition(to: old)
      definition.referencedIndex = indexName(of: key)
      try await changes.addAgain(key, as: definition, from: user.id)
      if key.isValidated { try await changes.change(.alterTable(user.id, .validateForeignKey(key.name))) }
    }
    for id in Set([old.id] + referring.map(\.user.id)).sorted() {
      let former = before.tables[id]?.partIDs ?? [:]
      try await changes.redefine(id) { $0.partIDs.merge(former) { $1 } }
    }
    try await passOnTraitsOfIndexes(from: before)
  }

  /// That of the index which a foreign key refers to from now on; nil for the key of the rows.
  private func indexName(of key: ForeignKey) -> String? {
    let index = key.referencedIndex.flatMap(old.index) ?? old.keyAndIndexes[0]
    return index.isPrimaryKey && new.hasUserKey ? nil : index.name
  }

  private func copyRows() async throws(SQLError) {
    var replacement = NewTable(
      name: TableName(schema: old.schema, name: CopyName.rewrite.of(old.id)), columns: new.columns,
      primaryKey: new.primaryKey, checks: old.checks, sequences: [],
      sharding: layout == nil && new.isHashSharded ? .hash(tabletCount: 1) : .range(splits: []),
      tablespace: new.tablespace)
    replacement.partitioning = new.partitioning
    var rewrite = TableRewrite(
      changes: changes, evaluation: definer.executor.evaluation, table: try changes.table(old.id), hidden: [],
      replacement: replacement)
    rewrite.partitions = partitions
    let rows = ConvertedRows(from: old, to: new, in: layout?.tablespaces ?? [], changes, definer.executor.evaluation)
    rewrite.completion = rows.completed
    try await rewrite.run()
  }

  /// The comments on the indexes, and the one that is the replica identity.
  private func passOnTraitsOfIndexes(from before: CatalogSnapshot) async throws(SQLError) {
    let formerKey = old.partIDs[.primaryKeyIndex]
    for index in old.keyAndIndexes {
      let isKey = index.relation == TableID(0)
      let comment = isKey ? old.comments[.primaryKeyIndex] : before.tables[index.relation]?.comments[.whole]
      let isIdentity = old.traits.replicaIdentity == .index(isKey ? formerKey ?? 0 : index.relation.rawValue)
      guard comment != nil || isIdentity else { continue }
      let made = try changes.table(old.id).index(named: index.name)?.relation
      if let made { try await changes.redefine(made) { $0.comments[.whole] = comment } }
      try await changes.redefine(old.id) { table in
        if index.isPrimaryKey { table.comments[.primaryKeyIndex] = made == nil ? comment : nil }
        if isIdentity { table.traits.replicaIdentity = .index(made?.rawValue ?? table.partIDs[.primaryKeyIndex] ?? 0) }
      }
    }
  }
}
