import CatalogChanges
import Keys
import MVCC
import Operations
import Schema
import SessionState
import Syntax
import Values

extension Definer {
  /// Tablespaces belong to no transaction: a change is there for everybody when it is answered.
  /// - Returns: the command's tag.
  func changeTablespace(
    _ name: String, _ change: TablespaceChange, ifExists: Bool
  ) async throws(SQLError) -> String {
    let command = change.command
    try session.requireWritable(command)
    try session.requireNoBlock(command)
    do throws(SQLError) {
      _ = try await dataPlane.change(.tablespace(name, change), deadline: executor.deadline)
    } catch {
      guard ifExists, error.state == .undefinedObject else { throw error }
      try await skip(error.message)
    }
    return command
  }

  /// Has a table or index lie elsewhere from now on. Outside of colocation groups its replicas move while it is used, and no row is
  /// rewritten.
  func setTablespace(
    of relation: TableDescriptor, to authorized: Authorized<TableID>, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let tablespace = authorized.value
    guard relation.isStored || relation.partition != nil else {
      throw SQLError(.wrongObjectType, "\"\(relation.name)\" is not a table or index")
    }
    if relation.isRegional {
      return try await RegionalDefiner(definer: self).move(relation.id, to: tablespace, changes)
    }
    if relation.storage.group != nil, relation.tablespace != tablespace {
      return try await move(member: relation, to: tablespace, changes)
    }
    // A table that this transaction has made gets its tablets at once: no split can come before the commit.
    if dataPlane.catalog.tables[relation.id] == nil, relation.isStored, relation.partitioning == nil, !relation.isIndex,
      relation.tablespace != tablespace, changes.catalog.parts(of: relation).contains(where: { $0.tablet.table == nil })
    {
      return try await move(relation, to: tablespace, .range(splits: []), changes)
    }
    try await changes.change(.alterTable(relation.id, .setTablespace(tablespace)))
  }

  /// Copies a table into other tablets, with the indexes that lie beside it. Writers go on where `TableMove` can do it.
  func move(
    _ table: TableDescriptor, to tablespace: TableID, _ sharding: NewTable.Sharding, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard table.indexes.allSatisfy({ $0.state == .ready }) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "an index of table \"\(table.name)\" is being built or dropped",
        hint: "Run the statement again when that has ended.")
    }
    let evaluation = executor.evaluation
    try await changes.inTransaction { changes throws(SQLError) in
      if table.keyLayout.distributionColumn != nil, let move = TableMove(of: table, to: tablespace, changes) {
        return try await move.run(sharding)
      }
      let elsewhere = table.indexes.filter { changes.catalog.tables[$0.relation]?.tablespace != table.tablespace }
      let copy = table.emptyCopy(in: tablespace, sharding, changes.catalog)
      try await TableRewrite(
        changes: changes, evaluation: evaluation, table: table, hidden: [], replacement: copy, isMove: true
      ).run()
      for index in elsewhere where index.mayHaveTies(in: table) {
        try await IndexReplacement(index: index, table: table.id, changes: changes)
          .run(as: CopyName.rewrite.of(index.relation))
      }
    }
  }

  var databaseTablespace: TableID { facts.databaseObject(in: catalog).tablespace }

  /// Where a new table goes. A temporary one goes to its session's region, if a tablespace lies there.
  func tablespace(named given: String?, for table: RelationSyntax) throws(SQLError) -> TableID {
    let usual = try tablespace(named: given).value
    guard given == nil, usual == databaseTablespace, bindingContext().isTemporary(new: table),
      let node = catalog.nodes[ProcessID.node(of: facts.processID)],
      catalog.nodes.values.contains(where: { $0.regionName != node.regionName })
    else { return usual }
    let near = catalog.tablespaces.values.filter { $0.rule.stays(inRegionOf: node.place) }.map(\.id)
    return near.contains(usual) ? usual : near.min() ?? usual
  }
}

extension TablespaceChange {
  fileprivate var command: String {
    switch self {
    case .create: "CREATE TABLESPACE"
    case .set, .reset: "ALTER TABLESPACE"
    case .drop: "DROP TABLESPACE"
    }
  }
}

extension TableDescriptor {
  /// A table for the same rows, in another tablespace. Constraints that rows are known to keep are left out.
  /// - Parameter relations: those of the indexes that it gets; nil for all that lie in the table's tablespace.
  func emptyCopy(
    _ name: CopyName = .rewrite, with relations: [TableID]? = nil, in tablespace: TableID,
    _ sharding: NewTable.Sharding, _ catalog: CatalogSnapshot
  ) -> NewTable {
    var moved = self
    moved.tablespace = tablespace
    let indexes = self.indexes.compactMap { index -> NewIndex? in
      guard let relation = catalog.tables[index.relation] else { return nil }
      let isBeside = relation.tablespace == self.tablespace
      guard relations?.contains(relation.id) ?? isBeside else { return nil }
      let isMember = (isBeside ? self : moved).isColocated(with: relation)
      var copy = NewIndex(
        name: name.of(index.relation), isUnique: index.isUnique, nullsAreEqual: index.nullsAreEqual,
        keys: index.keys, includes: index.includes, predicate: index.predicate,
        hashColumnCount: relation.primaryKey.hashColumnCount,
        sharding: isMember ? sharding : catalog.sharding(like: relation) ?? .range(splits: []))
      copy.method = index.method
      if !isBeside { copy.tablespace = relation.tablespace }
      return copy
    }
    return NewTable(
      name: TableName(schema: schema, name: name.of(id)), columns: columns, primaryKey: primaryKey,
      checks: [], sequences: [], sharding: sharding, indexes: indexes, tablespace: tablespace)
  }
}

extension CatalogSnapshot {
  /// What gives a new relation tablets with the bounds that this one has; nil where no sharding does.
  func sharding(like relation: TableDescriptor) -> NewTable.Sharding? {
    if relation.storage.group != nil { return .like(relation.id) }
    let parts = parts(of: relation)
    guard !isPartitioned(relation), parts.count <= TableBuilder.tabletCountMax,
      parts.count > 1 || parts.allSatisfy({ $0.tablet.table == nil })
    else { return nil }
    return parts.count > 1 ? .like(relation.id) : .range(splits: [])
  }

  /// - Throws: 42704 where there is no such tablespace.
  package func tablespaceID(named name: String) throws(SQLError) -> TableID {
    if name == TablespaceDescriptor.clusterName { return TablespaceDescriptor.clusterID }
    guard let tablespace = tablespace(named: name) else { throw .undefinedTablespace(name) }
    return tablespace.id
  }
}
