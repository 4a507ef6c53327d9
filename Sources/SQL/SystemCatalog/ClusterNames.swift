import Keys
import Plan
import Schema
import SessionState
import Values

/// The databases of the cluster, and the names in them that a role may know: those of the databases that it may connect to.
struct ClusterNames {
  /// Of all databases.
  let catalog: CatalogSnapshot
  /// The cluster's own comes first, under one of its names.
  let databases: [String]
  let open: Set<String>

  init(_ input: VirtualTables.Input) {
    let (cluster, rights) = (input.dataPlane.cluster, input.rights)
    catalog = cluster.catalog
    databases = cluster.databaseNames(besides: [DatabaseDescriptor.ownName])
    open = Set(databases.filter { rights.has(.connect, on: input.facts.databaseObject($0, in: input.catalog)) })
  }

  /// The tables, partitions and indexes of users, by id.
  var relations: [TableDescriptor] {
    catalog.tables.values.filter { ($0.isStored || $0.partition != nil) && $0.schema != "sys" }.sorted { $0.id < $1.id }
  }

  static func place(of relation: TableDescriptor) -> (database: String, schema: String) {
    guard let database = relation.nameOfDatabase else { return (DatabaseDescriptor.ownName, relation.schema) }
    return (database, String(decoding: relation.schema.utf8.dropFirst(database.utf8.count + 1), as: UTF8.self))
  }

  /// Its id, database, schema and name; nil where the role may not know them.
  func columns(of relation: TableDescriptor) -> Row? {
    let (database, schema) = Self.place(of: relation)
    guard open.contains(database), schema != "sys" else { return nil }
    return [.oid(relation.id.rawValue), .text(database), .text(schema), .text(relation.name)]
  }

  /// As `schema.name`; nil where the role may not know it, and for a relation that is not committed yet.
  func name(of id: TableID) -> String? {
    guard let relation = catalog.tables[id], columns(of: relation) != nil else { return nil }
    return "\(Self.place(of: relation).schema).\(relation.name)"
  }
}
