import Expressions
import Keys
import Plan
import Schema
import SessionState
import SystemCatalog
import Values

extension SQLSession {
  /// - Parameter object: an id, or the name of a database or tablespace.
  func size(_ function: SizeFunction, of object: Datum) async throws(SQLError) -> Datum {
    if object.isNull { return .null }
    switch function {
    case .database:
      guard let database = try databaseName(object) else { return .null }
      let catalog = dataPlane.cluster.catalog
      let isOwn = facts.clusterDatabases.contains(database)
      let prefix = DatabaseName(name: database).prefix
      return await size { id in
        guard let relation = catalog.tables[id] else { return false }
        return isOwn ? !relation.isOfOtherDatabase : relation.schema.utf8.starts(with: prefix.utf8)
      }
    case .tablespace:
      guard let tablespace = try tablespaceID(object) else { return .null }
      let catalog = dataPlane.cluster.catalog
      return await size { catalog.tables[$0]?.tablespace == tablespace }
    case .relation, .table, .indexes, .total:
      guard case .oid(let oid) = object else { return .null }
      guard let relation = catalog.tables[TableID(oid)], relation.isRelation else {
        // The index of a primary key is the table itself, and system relations take no room.
        return names.isVisible(relation: oid) == nil ? .null : .int8(0)
      }
      let own: Set<TableID> = function == .indexes ? [] : [relation.id]
      let indexes = function == .indexes || function == .total ? relation.indexes.map(\.relation) : []
      let counted = own.union(indexes)
      return await size(where: counted.contains)
    }
  }

  private func size(where isCounted: (TableID) -> Bool) async -> Datum {
    let sizes = await relationSizes()
    return .int8(Int64(clamping: sizes.reduce(0) { isCounted($1.key) ? $0 &+ $1.value : $0 }))
  }

  /// All nodes are asked once for a statement, whatever number of rows it shows sizes of.
  private func relationSizes() async -> [TableID: UInt64] {
    if let known = knownSizes, known.statementTime == statementTime { return known.sizes }
    let sizes = await dataPlane.relationSizes()
    knownSizes = (statementTime, sizes)
    return sizes
  }

  /// - Returns: nil for an id that no database has.
  private func databaseName(_ object: Datum) throws(SQLError) -> String? {
    switch object {
    case .text(let name):
      guard dataPlane.cluster.databaseNames(besides: facts.clusterDatabases).contains(name) else {
        throw SQLError(.invalidCatalogName, "database \"\(name)\" does not exist")
      }
      return name
    case .oid(let oid): return ServerCatalog.databases(dataPlane, facts).first { $0.oid == oid }?.name
    default: return nil
    }
  }

  private func tablespaceID(_ object: Datum) throws(SQLError) -> TableID? {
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
