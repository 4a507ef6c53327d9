import Keys
import Plan
import Schema
import SessionRegistry
import SessionState
import Values

/// Size, place and load of the tables in all databases. A role sees the tables of the databases that it may connect to.
enum TableViews {
  static let all = [databases, sizes, load]

  private static let databases = VirtualTable(
    schema: "sys", name: "databases", oid: 15_044,
    columns: [
      ("database", .text), ("may_connect", .boolean), ("tables", .int8), ("tablets", .int8), ("size_bytes", .int8),
    ]
  ) { input in
    let (names, sizes) = (ClusterNames(input), await MeasuredSizes(input))
    let relations = Dictionary(grouping: names.relations.filter(\.isStored)) { ClusterNames.place(of: $0).database }
    return names.databases.map { database -> Row in
      let own = relations[database] ?? []
      let tablets = Set(own.flatMap { names.catalog.parts(of: $0).map(\.tablet.id) })
      return [
        .text(database), .bool(names.open.contains(database)), .figure(own.count { !$0.isIndex }),
        .figure(tablets.count),
        .figure(sizes.bytes(of: own)),
      ]
    }
  }

  /// A row for each table, partition, materialized view and index.
  private static let sizes = VirtualTable(
    schema: "sys", name: "table_sizes", oid: 15_045,
    columns: [
      ("table_id", .oid), ("database", .text), ("schema_name", .text), ("table_name", .text), ("kind", .text),
      ("part_of", .oid), ("estimated_rows", .int8), ("size_bytes", .int8), ("index_bytes", .int8),
      ("tablespace_name", .text), ("tablet_ids", SQLType(TypeKind.int8.array ?? .int8)), ("shares_tablet", .boolean),
      ("nodes", .text),
    ]
  ) { input in
    let (names, sizes) = (ClusterNames(input), await MeasuredSizes(input))
    let catalog = names.catalog
    return names.relations.compactMap { relation -> Row? in
      guard let name = names.columns(of: relation) else { return nil }
      let tablets = catalog.allTablets(of: relation)
      let rows =
        relation.partition == nil ? catalog.statistics(of: relation)?.rowCount : catalog.rowCount(ofPartition: relation)
      let indexes = relation.isTable ? relation.indexes.compactMap { catalog.tables[$0.relation] } : nil
      let nodes = Set(tablets.flatMap(\.members)).sorted().map { "\($0.rawValue)" }
      let facts: Row = [
        .text(kind(of: relation)),
        (relation.indexedTable ?? relation.partition?.table).map { .oid($0.rawValue) } ?? .null,
        .figure(rows.map { Int64(min($0, 1e18)) }), .figure(sizes.bytes(of: [relation])),
        .figure(indexes.flatMap(sizes.bytes(of:))),
        .text(catalog.tablespaces[relation.tablespace]?.name ?? TablespaceDescriptor.clusterName),
        .array(ArrayValue(tablets.map { .figure($0.id.rawValue) }, of: .int8)),
        .bool(tablets.contains { $0.table == nil }), .text(nodes.joined(separator: ", ")),
      ]
      return name + facts
    }
  }

  private static func kind(of relation: TableDescriptor) -> String {
    if relation.isIndex { return "index" }
    if relation.partition != nil { return "partition" }
    if relation.isMaterializedView { return "materialized view" }
    return relation.declaredPartitioning == nil ? "table" : "partitioned table"
  }

  /// The tables that statements have used lately. An index counts for its table, and so does a partition.
  private static let load = VirtualTable(
    schema: "sys", name: "table_load", oid: 15_046,
    columns: [
      ("table_id", .oid), ("database", .text), ("schema_name", .text), ("table_name", .text),
      ("scans_per_second", .float8), ("rows_written_per_second", .float8),
    ]
  ) { input in
    let names = ClusterNames(input)
    let ofTables = (await input.registry.monitor?.load() ?? [:]).map {
      (names.catalog.tables[$0]?.indexedTable ?? $0, $1)
    }
    let loads: [TableID: RelationLoad] = Dictionary(ofTables, uniquingKeysWith: +)
    return loads.sorted { $0.key < $1.key }.compactMap { id, load -> [Datum]? in
      names.catalog.tables[id].flatMap(names.columns).map {
        $0 + [.float8(load.scansPerSecond), .float8(load.rowsWrittenPerSecond)]
      }
    }
  }
}

/// The sizes of relations, as far as their tablets have leaders that can tell.
private struct MeasuredSizes {
  private let catalog: CatalogSnapshot
  private let measured: [TableID: UInt64]
  private let leaderless: Set<TabletID>

  init(_ input: VirtualTables.Input) async {
    async let status = input.dataPlane.clusterStatus()
    catalog = input.dataPlane.cluster.catalog
    measured = await input.registry.monitor?.relationSizes() ?? [:]
    leaderless = Set(await status.tablets.filter { $0.leader == nil }.map(\.tablet.id))
  }

  /// A partitioned table has the rows of its partitions. A relation that is newer than the measurement is left out of a sum.
  func bytes(of relations: [TableDescriptor]) -> UInt64? {
    if !leaderless.isEmpty, relations.flatMap(catalog.allTablets).contains(where: { leaderless.contains($0.id) }) {
      return nil
    }
    let partitions = relations.filter { $0.isTable && $0.partitioning != nil }.flatMap(catalog.partitions(of:))
    let sizes = (relations + partitions).compactMap { measured[$0.id] }
    return sizes.isEmpty && !relations.isEmpty ? nil : sizes.reduce(0, &+)
  }
}

extension CatalogSnapshot {
  /// With those of its partitions.
  fileprivate func allTablets(of relation: TableDescriptor) -> [TabletDescriptor] {
    var seen: Set<TabletID> = []
    let all = relation.isStored ? parts(of: relation).map(\.tablet) : tablets(of: relation)
    return all.filter { seen.insert($0.id).inserted }
  }
}
