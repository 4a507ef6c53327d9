import Catalog
import Keys
import MVCC
import Node
import Operations
import Schema
import Transactions
import Values

/// The objects of a catalog as all sessions saw them at one time, without what was unfinished or temporary.
package struct CatalogImage: Sendable {
  package let time: HybridTime
  package private(set) var catalog: CatalogSnapshot
  package let positions: [TableID: SequencePosition]
  /// When each object's definition was written.
  private(set) var changeTimes: [TableID: HybridTime] = [:]
  /// Which formats the nodes have written.
  private(set) var clusterVersion = ClusterVersion.initial
  /// The greatest id that a tablet has ever had.
  private(set) var newestTablet = TabletID.catalog

  /// - Parameters:
  ///   - runs: versions of the catalog's records, newer runs first.
  ///   - objects: those that the image is to have; nil for all.
  package init(at time: HybridTime, from runs: [[UInt8]], only objects: Set<TableID>? = nil) throws {
    var (tables, positions): ([TableID: TableDescriptor], [TableID: SequencePosition]) = ([:], [:])
    var (tablets, pending): ([TabletID: TabletDescriptor], [TableID: PendingTable]) = ([:], [:])
    var (tablespaces, statistics): ([TableID: TablespaceDescriptor], [TableID: TableStatistics]) = ([:], [:])
    var nodes: [NodeID: NodeDescriptor] = [:]
    var seen: Set<CatalogRecord.Key> = []
    for run in runs {
      var entries = VersionRun.Entries(of: run)
      while try entries.next() {
        guard entries.time <= time, let key = CatalogRecord.Key(decoding: entries.key), seen.insert(key).inserted,
          !entries.row.isEmpty
        else { continue }
        if case .table(let id) = key, objects?.contains(id) == false { continue }
        switch try CatalogRecord.decode(key: key, value: entries.row) {
        case .table(let table): (tables[table.id], changeTimes[table.id]) = (table, entries.time)
        case .sequence(let id, let position): positions[id] = position
        case .tablet(let tablet): tablets[tablet.id] = tablet
        case .pending(let id, let states): pending[id] = states
        case .tablespace(let tablespace): tablespaces[tablespace.id] = tablespace
        case .statistics(let id, let found): statistics[id] = found
        case .node(let node): nodes[node.id] = node
        case .counters(let counters): newestTablet = TabletID(counters.tablet)
        case .clusterVersion(let version): clusterVersion = version
        default: break
        }
      }
    }
    for (id, own) in pending { positions[id] = own.formerValues.first?.position ?? positions[id] }
    for var table in tables.values where table.isStored {
      // An open transaction keeps writers away from the indexes that it drops.
      let hidden = pending[table.id]?.hiddenIndexes ?? []
      for index in table.indexes where index.state != .ready && !hidden.contains(index.relation) {
        tables[index.relation] = nil
        table.indexes.removeAll { $0.relation == index.relation }
      }
      for place in table.indexes.indices {
        (table.indexes[place].state, table.indexes[place].readableFrom) = (.ready, .zero)
      }
      for place in table.columns.indices { table.columns[place].readableFrom = .zero }
      (table.isFrozen, table.readableFrom) = (false, .zero)
      if tables[table.id] != nil { tables[table.id] = table }
    }
    (self.time, self.positions) = (time, positions)
    catalog = CatalogSnapshot(
      version: 0, tables: ObjectTable(tables.values.filter(\.isLasting).map(\.withoutSlot)), tablets: tablets,
      nodes: nodes,
      tablespaces: tablespaces,
      statistics: statistics)
  }

  /// Changes the objects.
  mutating func edit(_ change: (inout ObjectTable) throws -> Void) rethrows {
    var tables = catalog.tables
    try change(&tables)
    catalog = CatalogSnapshot(
      version: 0, tables: tables, tablets: catalog.tablets, nodes: catalog.nodes, tablespaces: catalog.tablespaces,
      statistics: catalog.statistics)
  }

  /// Where the tablets begin that a relation has of its own or in its colocation group, and that the cluster has not split by itself.
  package func splits(of relation: TableDescriptor) -> [[UInt8]]? {
    let own = catalog.parts(of: relation).dropFirst().filter { $0.tablet.home == nil && !$0.tablet.hasAutomaticStart }
    return own.isEmpty ? nil : own.map { Array($0.range.lower.dropFirst(PrimaryKey.storageIDSize)) }
  }
}

extension TableDescriptor {
  /// Of a schema its own name; of any other object that of its schema.
  var space: String {
    get { isSchema ? name : schema }
    set { if isSchema { name = newValue } else { schema = newValue } }
  }

  /// Whether it outlives sessions, and is a user's.
  package var isLasting: Bool { space != "sys" && TemporarySchema.processID(of: space) == nil }

  /// - Parameter database: nil for the cluster's own.
  func isIn(_ database: DatabaseName?) -> Bool {
    database.map { space.utf8.starts(with: $0.prefix.utf8) } ?? !isOfOtherDatabase
  }
}

extension Gateway {
  /// The catalog's definitions as of a time, or their changes, as the bytes of a `VersionRun`.
  package func exportCatalog(
    since: HybridTime?, at time: HybridTime, in keys: [KeyRange] = [CatalogRecord.definitions]
  ) async throws -> (run: [UInt8], isWhole: Bool) {
    var (ranges, run): ([KeyRange], [UInt8]) = (keys, [])
    while !ranges.isEmpty {
      let batch = try await export(firstOf: &ranges, since: since, at: time)
      if batch.isWhole, since != nil { return try await exportCatalog(since: nil, at: time, in: keys) }
      run += batch.bytes
    }
    return (run, since == nil)
  }
}

extension NodeCore {
  /// This node's catalog, once it has every change up to a time.
  package func catalog(asNewAs time: HybridTime) async throws(SQLError) -> CatalogSnapshot {
    try await gateway.reachCatalogVersion(at: time)
    return catalog.current
  }
}
