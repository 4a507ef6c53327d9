import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import SystemCatalog
import Values

/// `pg_table_size` and its kin.
final class RelationSizes {
  /// All nodes are asked once for a statement, whatever number of rows it shows sizes of.
  private var known: (statementTime: Int64, sizes: [TableID: UInt64])?

  /// - Parameter object: an id, or the name of a database or tablespace.
  func size(_ function: SizeFunction, of object: Datum, fork: String, in session: isolated SQLSession)
    async throws(SQLError) -> Datum
  {
    if object.isNull { return .null }
    // A relation has further files in PostgreSQL, such as its map of free space.
    if ["fsm", "vm", "init"].contains(fork) { return .int8(0) }
    guard fork == "main" else {
      throw SQLError(
        .invalidParameterValue, "invalid fork name",
        hint: "Valid fork names are \"main\", \"fsm\", \"vm\", and \"init\".")
    }
    switch function {
    case .database:
      guard let database = try databaseName(object, session) else { return .null }
      let catalog = session.dataPlane.cluster.catalog
      let isOwn = session.facts.clusterDatabases.contains(database)
      let prefix = DatabaseName(name: database).prefix
      return await size(session) { id in
        guard let relation = catalog.tables[id] else { return false }
        return isOwn ? !relation.isOfOtherDatabase : relation.schema.utf8.starts(with: prefix.utf8)
      }
    case .tablespace:
      guard let tablespace = try tablespaceID(object, in: session.catalog) else { return .null }
      let catalog = session.dataPlane.cluster.catalog
      return await size(session) { catalog.tables[$0]?.tablespace == tablespace }
    case .relation, .table, .indexes, .total:
      guard case .oid(let oid) = object else { return .null }
      guard let relation = session.catalog.tables[TableID(oid)], relation.isRelation else {
        // The index of a primary key is the table itself, and system relations take no room.
        return session.names.isVisible(relation: oid) == nil ? .null : .int8(0)
      }
      let regions = relation.isRegional ? session.catalog.partitions(of: relation).map(\.id) : []
      let own: Set<TableID> = function == .indexes ? [] : Set([relation.id] + regions)
      let indexes = function == .indexes || function == .total ? relation.indexes.map(\.relation) : []
      let counted = own.union(indexes)
      return await size(session, where: counted.contains)
    }
  }

  private func size(_ session: isolated SQLSession, where isCounted: (TableID) -> Bool) async -> Datum {
    let sizes = await all(session)
    return .int8(Int64(clamping: sizes.reduce(0) { isCounted($1.key) ? $0 &+ $1.value : $0 }))
  }

  private func all(_ session: isolated SQLSession) async -> [TableID: UInt64] {
    if let known, known.statementTime == session.statementTime { return known.sizes }
    let sizes = await session.dataPlane.relationSizes()
    known = (session.statementTime, sizes)
    return sizes
  }

  /// - Returns: nil for an id that no database has.
  private func databaseName(_ object: Datum, _ session: isolated SQLSession) throws(SQLError) -> String? {
    switch object {
    case .text(let name):
      guard session.dataPlane.cluster.databaseNames(besides: session.facts.clusterDatabases).contains(name) else {
        throw SQLError(.invalidCatalogName, "database \"\(name)\" does not exist")
      }
      return name
    case .oid(let oid): return ServerCatalog.databases(session.dataPlane, session.facts).first { $0.oid == oid }?.name
    default: return nil
    }
  }

  private func tablespaceID(_ object: Datum, in catalog: CatalogSnapshot) throws(SQLError) -> TableID? {
    switch object {
    case .text(TablespaceDescriptor.clusterName): return TablespaceDescriptor.clusterID
    case .text(let name):
      guard let found = catalog.tablespace(named: name) else {
        throw SQLError(.undefinedObject, "tablespace \"\(name)\" does not exist")
      }
      return found.id
    case .oid(let oid):
      let id = TableID(oid)
      return catalog.hasTablespace(id) ? id : nil
    default: return nil
    }
  }
}
