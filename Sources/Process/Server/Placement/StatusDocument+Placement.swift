import Keys
import PlacementRules
import Schema
import Values

extension StatusDocument {
  /// Where all tablets but the catalog's are.
  package var placement: ClusterPlacement {
    let nodes = nodes.map { node in
      PlacementNode(
        id: NodeID(node.id), place: Place(cloud: node.cloud, region: node.region, zone: node.zone),
        state: node.leaving ? .leaving : node.live ? .live : .silent)
    }
    var rules = [
      TablespaceDescriptor.clusterName: PlacementRule.anywhere(
        replicationFactor: replicationFactor, nodeCount: nodes.count)
    ]
    for tablespace in ruledTablespaces { rules[tablespace.name] = tablespace.rule }
    var placement = ClusterPlacement(
      nodes: nodes, rules: rules,
      tablets: tablets.map { tablet in
        let readers = tablet.replicas.filter(\.reader)
        let joining = tablet.replicas.filter { $0.joining && !$0.reader }
        let voters = tablet.replicas.filter { !$0.joining && !$0.reader }
        var placed = PlacedTablet(
          id: TabletID(tablet.id), tablespace: tablet.tablespace,
          replicas: TabletReplicas(
            voters: Set(voters.map { NodeID($0.node) }),
            learners: Dictionary(joining.map { (NodeID($0.node), true) }, uniquingKeysWith: { first, _ in first }),
            readers: Dictionary(
              readers.map { (NodeID($0.node), !$0.joining) }, uniquingKeysWith: { first, _ in first }),
            leader: voters.first.map { NodeID($0.node) }),
          byteCount: tablet.bytes)
        placed.isOfGroup = tablet.guide != nil
        placed.keepsLeader = tablet.keepsLeader ?? false
        return placed
      })
    placement.isBalancing = balancing
    return placement
  }

  /// The placement file that describes the cluster as it is.
  package var file: PlacementFile {
    let all = tables.filter { $0.indexOf == nil && $0.isRegion != true }.sorted { $0.qualifiedName < $1.qualifiedName }
    let placed = Set(all.filter { $0.tablespace != TablespaceDescriptor.clusterName }.map(\.id))
    return PlacementFile(
      tablespaces: ruledTablespaces,
      tables: all.filter {
        $0.placement == nil && (placed.contains($0.id) || $0.partitionOf.map(placed.contains) == true)
      }.map {
        PlacementFile.Table(name: $0.nameInDatabase, database: $0.database, tablespace: $0.tablespace)
      },
      regionalTables: all.compactMap { table in
        table.rowPlacement.map {
          PlacementFile.RegionalTable(name: table.nameInDatabase, database: table.database, placement: $0)
        }
      })
  }

  private var ruledTablespaces: [PlacementFile.Tablespace] {
    tablespaces.compactMap { tablespace in
      let options = tablespace.options.map { TablespaceOption(name: $0.name, value: $0.value) }
      // The catalog has no rule that cannot be read.
      let known = try? TablespaceDescriptor(id: TableID(0), name: tablespace.name, options: options)
      return known.map { PlacementFile.Tablespace(name: $0.name, options: $0.options, rule: $0.rule) }
    }
  }

  /// A table or index by its name; its schema may be left out where it is `public`.
  /// - Parameter database: nil for the cluster's own.
  package func relation(named name: String, in database: String?) -> Table? {
    func first(where isMeant: (Table) -> Bool) -> Table? { tables.first { isMeant($0) && $0.database == database } }
    return first { $0.nameInDatabase.isSame(as: name) }
      ?? first { $0.name.isSame(as: name) && $0.schema.splitAtDatabase.schema == "public" }
      ?? first { "\($0.schema.splitAtDatabase.schema).\($0.name)".isSame(as: name) }
  }

  /// What has the rows of a table: its partitions if it is regional, or else the table itself.
  package func holders(of table: Table) -> [Table] {
    table.placement == nil ? [table] : tables.filter { $0.partitionOf == table.id }
  }

  /// The nodes that vote on the catalog.
  var catalogVoters: [NodeID] { nodes.filter { $0.votesOnCatalog == true }.map { NodeID($0.id) } }

  /// A table's indexes that follow it when it moves.
  func indexesBeside(_ table: Table) -> [Table] {
    tables.filter { $0.indexOf == table.id && $0.tablespace == table.tablespace }
  }

  /// Whether other tables may have rows in the tablet.
  func isShared(_ id: UInt64) -> Bool { tablets.contains { $0.id == id && $0.table == nil } }
}

extension StatusDocument.Table {
  package var qualifiedName: String { Self.qualifiedName(schema, name) }

  /// Nil for the cluster's own.
  var database: String? { schema.splitAtDatabase.database }

  var nameInDatabase: String { Self.qualifiedName(schema.splitAtDatabase.schema, name) }

  var rowPlacement: RowPlacement? { placement.flatMap { try? RowPlacement(JSONValue.parse($0)) } }

  /// The first dot ends the schema. So a schema with a dot in its name stands in quotes, as in SQL.
  static func qualifiedName(_ schema: String, _ name: String) -> String {
    let isPlain = !schema.utf8.contains(UInt8(ascii: ".")) && schema.utf8.first != UInt8(ascii: "\"")
    return "\(isPlain ? schema : PlacementChange.identifier(schema)).\(name)"
  }
}

extension StatusDocument.ExposedValue {
  static func all(in catalog: CatalogSnapshot) -> [Self] {
    func value(of relation: TableDescriptor, _ source: Source, _ tablet: TabletID?) -> Self {
      Self(
        relation: StatusDocument.Table.qualifiedName(relation.schema, relation.name), source: source,
        tablet: tablet?.rawValue, nodes: catalog.forbiddenNodes(of: relation).map(\.rawValue))
    }
    let bounds = catalog.exposedBounds.compactMap { part in
      catalog.relation(of: part.range.lower).map {
        value(of: $0, part.tablet.hasAutomaticStart ? .automaticSplit : .requestedSplit, part.tablet.id)
      }
    }
    return catalog.tablesWithExposedStatistics.map { value(of: $0, .statistics, nil) } + bounds
  }
}

extension String {
  /// The name of a schema in the cluster's catalog begins with that of its database.
  var splitAtDatabase: (database: String?, schema: String) {
    guard let mark = utf8.firstIndex(of: 0x1f) else { return (nil, self) }
    return (String(decoding: utf8[..<mark], as: UTF8.self), String(decoding: utf8[mark...].dropFirst(), as: UTF8.self))
  }

  /// Names are equal if their bytes are. `==` takes a letter with a combining mark for the composed one.
  func isSame(as other: String) -> Bool { utf8.elementsEqual(other.utf8) }
}
