import Expressions
import Keys
import Schema
import Values

/// Functions that say how many bytes objects take (PostgreSQL manual, 9.26.7).
enum SizeFunction: String, Sendable {
  case relation = "pg_relation_size"
  case table = "pg_table_size"
  case indexes = "pg_indexes_size"
  case total = "pg_total_relation_size"
  case database = "pg_database_size"
  case tablespace = "pg_tablespace_size"
}

extension ExpressionBinder {
  mutating func size(_ function: SizeFunction, _ call: FunctionCallSyntax) throws(SQLError) -> Expression {
    var type = SQLType(.regclass)
    if function == .database || function == .tablespace {
      // By name or by id: what is no number is a name.
      var copy = self
      let given = try copy.bindUnsettled(call.arguments[0]).type.kind
      type = FunctionCatalog.canCoerce(given, to: .oid, .implicit) && given != .unknown ? .oid : .text
    }
    let object = try argument(call, 0, type)
    if call.arguments.count > 1 {
      // A relation has further files in PostgreSQL, as for the map of free room.
      switch try argument(call, 1, .text) {
      case .constant(.text("main"), _): break
      case .constant(.null, _): return .constant(.null, .int8)
      case .constant(.text(let fork), _) where ["fsm", "vm", "init"].contains(fork): return .constant(.int8(0), .int8)
      default:
        throw SQLError(
          .invalidParameterValue, "invalid fork name",
          hint: "Valid fork names are \"main\", \"fsm\", \"vm\", and \"init\".")
      }
    }
    return try slot(.size(function, object), .int8, call)
  }
}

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
        return isOwn ? !relation.isOfOtherDatabase : relation.schema.hasPrefix(prefix)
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
      guard databaseNames.contains(name) else {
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
