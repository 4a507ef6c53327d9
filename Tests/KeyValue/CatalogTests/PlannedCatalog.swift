import Catalog
import CatalogChanges
import Expressions
import Keys
import Schema
import Values

/// A catalog that changes are planned for, one after the other, as its leader does.
struct PlannedCatalog {
  private(set) var catalog: CatalogSnapshot
  private(set) var counters = CatalogCounters.initial
  var liveNodes: Set<NodeID>

  /// - Parameter places: of nodes 1, 2, …, each `cloud.region.zone`.
  init(_ places: [String]) {
    var nodes: [NodeID: NodeDescriptor] = [:]
    for (position, place) in places.enumerated() {
      let names = place.split(separator: ".").map(String.init)
      let id = NodeID(UInt32(position + 1))
      nodes[id] = NodeDescriptor(
        id: id, cloud: names[0], region: names[1], zone: names[2], rpcAddress: "", sqlAddress: "", httpAddress: "",
        incarnation: 1)
    }
    catalog = CatalogSnapshot(version: 1, tables: [:], tablets: [:], nodes: nodes)
    liveNodes = Set(nodes.keys)
  }

  mutating func apply(_ change: CatalogChange) throws(SQLError) {
    let planner = CatalogPlanner(
      catalog: catalog, counters: counters, liveNodes: liveNodes, replicationFactor: 3, time: HybridTime(rawValue: 1))
    let plan = try planner.plan(change)
    var (tables, tablets, tablespaces) = (catalog.tables, catalog.tablets, catalog.tablespaces)
    for record in plan.puts {
      switch record {
      case .table(let table): tables[table.id] = table
      case .tablet(let tablet): tablets[tablet.id] = tablet
      case .tablespace(let tablespace): tablespaces[tablespace.id] = tablespace
      case .counters(let new): counters = new
      default: break
      }
    }
    for key in plan.removals {
      if case .table(let id) = key { tables[id] = nil }
      if case .tablespace(let id) = key { tablespaces[id] = nil }
      if case .tablet(let id) = key { tablets[id] = nil }
    }
    tablets = tablets.filter { $0.value.table.map { tables[$0] != nil } ?? true }
    catalog = CatalogSnapshot(
      version: catalog.version + 1, tables: tables, tablets: tablets, nodes: catalog.nodes, tablespaces: tablespaces)
  }

  mutating func record(_ replicas: [ReplicaDescriptor], of tablet: TabletID) {
    var tablets = catalog.tablets
    tablets[tablet]?.replicas = replicas
    catalog = CatalogSnapshot(
      version: catalog.version + 1, tables: catalog.tables, tablets: tablets, nodes: catalog.nodes,
      tablespaces: catalog.tablespaces)
  }

  mutating func tablespace(_ name: String, _ rule: String) throws(SQLError) {
    try apply(.tablespace(name, .create([TablespaceOption(name: "replica_placement", value: rule)])))
  }

  /// Makes a table with an index, each with two tablets.
  /// - Returns: the nodes of each tablet, preferred leader first.
  mutating func table(_ name: String, in tablespace: String, sharding: NewTable.Sharding = .hash(tabletCount: 2))
    throws(SQLError) -> [[UInt32]]
  {
    let column = ColumnDescriptor(id: 1, name: "a", type: .int4, isNotNull: true, defaultValue: nil)
    let index = NewIndex(
      name: "\(name)_a", isUnique: true, keys: [IndexKey(expression: .column(0, .int4), sql: "a", isDescending: false)],
      hashColumnCount: 1, sharding: sharding)
    try apply(
      .createTable(
        NewTable(
          name: TableName(schema: "public", name: name), columns: [column],
          primaryKey: PrimaryKey(
            constraintName: "\(name)_pkey", hashColumnCount: 1, columns: [KeyColumn(column: 0, descending: false)]),
          checks: [], sequences: [], sharding: sharding, indexes: [index],
          tablespace: catalog.tablespace(named: tablespace)?.id ?? TablespaceDescriptor.clusterID), ifNotExists: false))
    return catalog.tables.values.filter { $0.name.hasPrefix(name) }.flatMap { catalog.parts(of: $0).map(\.tablet) }
      .sorted { $0.id < $1.id }.map { $0.replicas.map(\.node.rawValue) }
  }
}
