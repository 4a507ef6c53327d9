import Binder
import Executor
import Keys
import Operations
import Plan
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

/// `REINDEX` builds indexes again from the rows of their tables (`IndexReplacement`). A primary key that the rows lie in has no
/// entries of its own, and neither have the system catalogs.
extension Definer {
  package func reindex(_ target: ReindexSyntax) async throws(SQLError) {
    let relations = try indexes(of: target).compactMap { catalog.tables[$0.relation] }
    if relations.isEmpty { return }
    let changes = try changesOfReindex()
    for relation in relations {
      // Once the statement has committed something, a stale change repeats only the present index.
      let repeatsIndex = changes.basis.version == nil
      while true {
        let version = changes.catalog.version
        if repeatsIndex { changes.basis.version = version }
        do throws(SQLError) {
          try await rebuild(relation, changes)
          break
        } catch  where error.isStaleChange && repeatsIndex && changes.basis.version != nil {
          try await dataPlane.awaitCatalog(after: version, on: session.loop)
        }
      }
      if changes.transaction == nil { changes.basis.version = nil }
    }
  }

  /// Does nothing where another statement has dropped the index, or has been the first to replace it.
  private func rebuild(_ relation: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    guard let id = relation.indexedTable, let table = changes.catalog.tables[id],
      let index = table.index(relation: relation.id), index.state == .ready
    else { return }
    try await requireNoPendingChecks(of: [id], for: "REINDEX", changes)
    let name = DerivedName.of(index.name, [], "ccnew") {
      isRelation($0, in: table.schema) || changes.catalog.relation(schema: table.schema, name: $0) != nil
    }
    do throws(SQLError) {
      guard index.deferral.isDeferrable else {
        return try await IndexReplacement(index: index, table: id, changes: changes).run(as: name)
      }
      // Writers have to wait: their `SET CONSTRAINTS` names the constraint, and would not defer its twin.
      try await changes.inTransaction { changes throws(SQLError) in
        try await IndexReplacement(index: index, table: id, changes: changes).run(as: name)
      }
    } catch {
      let isGone = changes.catalog.tables[id]?.index(relation: relation.id)?.state != .ready
      guard error.state == .undefinedObject, isGone, changes.transaction == nil else { throw error }
    }
  }

  /// PostgreSQL allows the statement in a read-only transaction. Such a one holds no locks, so the build runs beside it.
  private func changesOfReindex() throws(SQLError) -> SchemaChanges {
    let holdsNothing = session.openTransaction.map { $0.options.isReadOnly && !$0.hasOwnCatalog(by: .changes) } ?? true
    guard settings.isReadOnly, !settings.isOnStandby, holdsNothing else { return try schemaChanges("REINDEX") }
    let options = TransactionOptions(
      lockTimeoutMilliseconds: UInt64(settings.lockTimeoutMilliseconds), processID: facts.processID)
    return SchemaChanges(
      dataPlane: dataPlane, loop: session.loop, queryLoop: session.queryLoop, transaction: nil, isFinal: true,
      options: options, limits: executor.limits, deadline: executor.deadline, activity: session.activity,
      basis: CatalogBasis(), creator: rights, clearance: clearance)
  }

  private func indexes(of target: ReindexSyntax) throws(SQLError) -> [IndexDescriptor] {
    let context = bindingContext()
    switch target {
    case .index(let relation): return try index(named: relation).map { [$0] } ?? []
    case .table(let relation):
      if let named = context.object(relation) {
        let table = try authorize(maintaining: named).value
        if table.partition != nil { return indexes(ofPartition: table) }
      }
      // A system relation has no index. `reindexdb` names those of `information_schema`.
      if case .view = try context.relation(relation) { return [] }
      return try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        .table(relation, orMaterializedView: true).indexes
    case .schema(let name):
      guard catalog.schema(named: name) != nil || ["pg_catalog", "information_schema", "sys"].contains(name) else {
        throw SQLError("3F000", "schema \"\(name)\" does not exist")
      }
      guard let schema = catalog.schema(named: name) else { return [] }
      let tables = try authorize(maintaining: catalog.objects(in: name), in: schema)
      return tables.value.flatMap { $0.partition == nil ? $0.indexes : indexes(ofPartition: $0) }
    case .database(let name, let isSystem):
      guard facts.record(ofDatabase: name ?? facts.database) == facts.record(ofDatabase: facts.database) else {
        throw SQLError(.featureNotSupported, "can only reindex the currently open database")
      }
      let own = catalog.sortedTables.filter { table in
        !isSystem && !table.isOfOtherDatabase && table.schema != "sys"
          && (TemporarySchema.processID(of: table.schema) ?? facts.processID) == facts.processID
      }
      return try authorize(maintaining: own, in: nil).value.flatMap(\.indexes)
    }
  }

  /// The index of a partition is a part of one that its table keeps, and that is built as a whole.
  /// - Returns: nil for a primary key that the rows lie in.
  private func index(named relation: RelationSyntax) throws(SQLError) -> IndexDescriptor? {
    if let (object, held) = partitionIndex(relation) {
      return indexes(ofPartition: try authorize(maintaining: object).value).first { $0.name == held.part.source }
    }
    let context = bindingContext()
    if let named = context.object(relation) ?? primaryKeyTable(relation),
      case let found = try authorize(maintaining: named).value, let table = found.indexedTable
    {
      return catalog.tables[table]?.index(relation: found.id)
    }
    if context.schemas(of: relation).contains(where: { context.catalog.hasIndex(named: relation.name, in: $0) }) {
      return nil
    }
    _ = try context.relation(relation)
    throw SQLError(.wrongObjectType, "\"\(relation.name)\" is not an index")
  }

  private func indexes(ofPartition object: TableDescriptor) -> [IndexDescriptor] {
    guard let table = object.partition.flatMap({ catalog.tables[$0.table] }) else { return [] }
    let numbers = PartitionScope(of: object, in: catalog).numbers
    return table.indexes.filter { index in numbers.contains { table.index(index, covers: $0) } }
  }
}
