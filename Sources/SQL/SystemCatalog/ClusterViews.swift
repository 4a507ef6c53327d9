import Keys
import Plan
import Schema
import Values

/// Schema `sys`: the cluster as its operators see it.
enum ClusterViews {
  static let all = [nodes, tables, tablets, ServerView.servers, colocation]

  static let nodes = VirtualTable(
    schema: "sys", name: "nodes", oid: 15_001,
    columns: [
      ("node", .int8), ("cloud", .text), ("region", .text), ("zone", .text), ("sql_address", .text),
      ("rpc_address", .text), ("http_address", .text), ("is_live", .boolean), ("silent_seconds", .float8),
      ("leaders", .int8), ("replicas", .int8), ("catalog_version", .int8), ("is_leaving", .boolean),
      ("votes_on_catalog", .boolean), ("drain_waits_for", .text),
    ]
  ) { input in
    await input.dataPlane.clusterStatus().nodes.map { status in
      let node = status.node
      return [
        .int8(Int64(node.id.rawValue)), .text(node.cloud), .text(node.region), .text(node.zone),
        .text(node.sqlAddress), .text(node.rpcAddress), .text(node.httpAddress), .bool(status.isLive),
        .float8(Double(status.silentMicroseconds) / 1e6), .int8(Int64(status.leaderCount)),
        .int8(Int64(status.replicaCount)), .int8(Int64(clamping: status.catalogVersion)), .bool(node.isLeaving),
        .bool(status.votesOnCatalog),
        status.drainWaitsFor.isEmpty ? .null : .text(status.drainWaitsFor.joined(separator: " ")),
      ]
    }
  }

  static let tables = VirtualTable(
    schema: "sys", name: "tables", oid: 15_002,
    columns: [
      ("table_id", .oid), ("schema_name", .text), ("table_name", .text), ("version", .int8), ("sharding", .text),
      ("primary_key", .text), ("tablets", .int8), ("size_bytes", .int8),
    ]
  ) { input in
    let status = await input.dataPlane.clusterStatus()
    let sizes = Dictionary(
      status.tablets.map { ($0.tablet.id, $0.sizeBytes) }, uniquingKeysWith: { first, _ in first })
    let measured = input.catalog.tables.ids(.colocated).isEmpty ? [:] : await input.dataPlane.relationSizes()
    return input.catalog.tables.values.filter(\.isStored).sorted { $0.id < $1.id }.map { table in
      let parts = input.catalog.parts(of: table)
      let isShared = parts.contains { $0.tablet.home != nil }
      let size: UInt64 =
        table.storage.group == nil ? parts.reduce(0) { $0 &+ (sizes[$1.tablet.id] ?? 0) } : measured[table.id] ?? 0
      return [
        .oid(table.id.rawValue), .text(table.schema), .text(table.name), .int8(Int64(table.version)),
        .text(table.isHashSharded ? "hash" : "range"), .text(keyText(table)), .int8(Int64(parts.count)),
        isShared ? .null : .int8(Int64(clamping: size)),
      ]
    }
  }

  /// As YugabyteDB writes a key: `(a) HASH, b ASC`.
  private static func keyText(_ table: TableDescriptor) -> String {
    let key = table.primaryKey
    // The rows of a partitioned table lie in the order of their partitions first.
    let names = key.columns.map { $0.column == table.partitionPosition ? "(partition)" : table.columns[$0.column].name }
    let hashed = names.prefix(key.hashColumnCount)
    let rest = key.columns.indices.dropFirst(key.hashColumnCount).map {
      "\(names[$0]) \(key.columns[$0].descending ? "DESC" : "ASC")"
    }
    return ((hashed.isEmpty ? [] : ["(\(hashed.joined(separator: ", "))) HASH"]) + rest).joined(separator: ", ")
  }

  /// A row for each relation in each tablet of the colocation groups of this database.
  static let colocation = VirtualTable(
    schema: "sys", name: "colocation", oid: 15_007,
    columns: [
      ("group_id", .int8), ("first_hash", .int4), ("last_hash", .int4), ("schema_name", .text), ("table_name", .text),
      ("distribution_column", .text), ("tablet_id", .int8), ("leader", .int8), ("replicas", .text),
    ]
  ) { input in
    let status = await input.dataPlane.clusterStatus()
    let leaders = Dictionary(status.tablets.map { ($0.tablet.id, $0.leader) }) { first, _ in first }
    let catalog = input.catalog
    var rows: [(order: (UInt32, Int, Int), row: Row)] = []
    for table in catalog.tables.objects(.colocated) where !table.isOfOtherDatabase {
      guard let number = table.colocationKey?.number else { continue }
      for relation in [table] + table.indexes.compactMap({ catalog.tables[$0.relation] }).filter(table.isColocated) {
        for part in catalog.parts(of: relation) {
          let first = HashBound.hash(of: part.range.lower)
          let end = part.range.upper
          let behind = relation.holds(end) ? HashBound.hash(at: end) ?? HashBound.hash(of: end) + 1 : HashBound.count
          let row: Row = [
            .int8(Int64(number)), .int4(Int32(first)), .int4(Int32(behind - 1)), .text(relation.schema),
            .text(relation.name), .text(relation.columns[relation.keyPositions[0]].name),
            .int8(Int64(clamping: part.tablet.id.rawValue)),
            leaders[part.tablet.id]?.map { .int8(Int64($0.rawValue)) } ?? .null,
            .text(part.tablet.members.sorted().map { "\($0)" }.joined(separator: ", ")),
          ]
          rows.append(((number, first, rows.count), row))
        }
      }
    }
    return rows.sorted { $0.order < $1.order }.map(\.row)
  }

  /// A row for each relation of each tablet. Size, leader and replicas are those of the whole tablet.
  static let tablets = VirtualTable(
    schema: "sys", name: "tablets", oid: 15_003,
    columns: [
      ("tablet_id", .int8), ("table_id", .oid), ("schema_name", .text), ("table_name", .text), ("lower_bound", .text),
      ("upper_bound", .text), ("leader", .int8), ("replicas", .text), ("places", .text), ("term", .int8),
      ("commit_index", .int8),
      ("size_bytes", .int8), ("is_splitting", .boolean), ("requests_per_second", .int8),
    ]
  ) { input in
    let rights = input.rights
    var held: [TabletID: [(relation: TableDescriptor, range: KeyRange)]] = [:]
    for relation in input.catalog.tables.values.sorted(by: { $0.storage < $1.storage }) {
      for part in input.catalog.parts(of: relation) { held[part.tablet.id, default: []].append((relation, part.range)) }
    }
    return await input.dataPlane.clusterStatus().tablets.flatMap { status -> [Row] in
      let replicas = status.tablet.replicas.map { replica in
        "\(replica.node)\(replica.isJoining ? " joining" : replica.isReader ? " reading" : "")"
      }.joined(separator: ", ")
      let places = status.tablet.replicas.map { input.catalog.nodes[$0.node]?.place.description ?? "?" }
      let tablet: Row = [
        status.leader.map { .int8(Int64($0.rawValue)) } ?? .null, .text(replicas),
        .text(places.joined(separator: ", ")),
        .int8(Int64(clamping: status.term)), .int8(Int64(clamping: status.commitIndex)),
        .int8(Int64(clamping: status.sizeBytes)), .bool(status.tablet.split != nil),
        .int8(Int64(status.load.requestsPerSecond)),
      ]
      let id = Datum.int8(Int64(clamping: status.tablet.id.rawValue))
      let relations = (held[status.tablet.id] ?? []).map { relation, range -> Row in
        let partition = relation.isIndex ? nil : input.catalog.owner(of: status.tablet)
        let shown = partition ?? relation
        let bound = ShownBound(relation: relation)
        // Bounds are values of rows.
        let table = relation.indexedTable.flatMap { input.catalog.tables[$0] } ?? relation
        let isReadable =
          rights.isSuperuser
          || !table.isOfOtherDatabase && rights.has(.select, on: table) && !rights.isLimited(byPoliciesOf: table)
        return [id, .oid(shown.id.rawValue), .text(shown.schema), .text(shown.name)]
          + [range.lower, range.upper].map { isReadable ? bound($0) : .null }
      }
      return (relations.isEmpty ? [[id, .null, .null, .null, .null, .null]] : relations).map { $0 + tablet }
    }
  }
}
