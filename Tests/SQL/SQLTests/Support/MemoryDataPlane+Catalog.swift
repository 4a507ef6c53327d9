import Catalog
import CatalogChanges
import Keys
import Schema
import Values

extension MemoryDataPlane {
  /// Three nodes, so that tables are spread as on a small cluster.
  static let nodes = (1...3).map { number in
    NodeDescriptor(
      id: NodeID(UInt32(number)), cloud: "aws", region: "eu-west-1", zone: "eu-west-1\(["a", "b", "c"][number - 1])",
      rpcAddress: "127.0.0.1:743\(number + 2)", sqlAddress: "127.0.0.1:543\(number + 2)",
      httpAddress: "127.0.0.1:843\(number + 2)", incarnation: UInt64(number))
  }

  static let emptyCatalog = CatalogSnapshot(
    version: 0, tables: [:], tablets: [:], nodes: Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, $0) }),
    clusterVersion: ClusterVersion.oldest)

  /// Gives a plane that is still empty another cluster version.
  /// - Parameter regions: one for each node, in place of the one that they share.
  func begin(atClusterVersion version: UInt32, regions: [String] = []) {
    var nodes = Self.emptyCatalog.nodes
    for (node, region) in zip(Self.nodes, regions) {
      nodes[node.id] = NodeDescriptor(
        id: node.id, cloud: node.cloud, region: region, zone: node.zone, rpcAddress: node.rpcAddress,
        sqlAddress: node.sqlAddress, httpAddress: node.httpAddress, incarnation: node.incarnation)
    }
    state.withLock { state in
      state.catalog = CatalogSnapshot(version: 0, tables: [:], tablets: [:], nodes: nodes, clusterVersion: version)
    }
  }

  /// The placement service's own planner decides; here its documents are the catalog at once.
  func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult {
    let change = change.unwrapped
    return try state.withLock { (state) throws(SQLError) in
      let plan = try state.plan(change)
      // No leader has to make the new tablet first.
      if case .splitTablet(let id, _) = change, let tablet = state.catalog.tablets[id], let split = tablet.split {
        _ = try state.plan(
          .splitTablet(id, .finish(child: split.child, replicas: tablet.replicas.map(\.replica))))
      }
      if case .mergeTablets(.plan(let id, _)) = change, let new = state.catalog.tablets[id]?.successor {
        _ = try state.plan(.mergeTablets(.finish(new)))
      }
      return .done(skipped: plan.skipped)
    }
  }
}

extension MemoryDataPlane.State {
  fileprivate mutating func plan(_ change: CatalogChange) throws(SQLError) -> CatalogPlanner.Plan {
    var planner = CatalogPlanner(
      catalog: catalog, counters: counters, liveNodes: Set(MemoryDataPlane.nodes.map(\.id)), replicationFactor: 3,
      time: .zero)
    planner.sequencePosition = { [sequences = self.sequences] in sequences[$0] }
    let plan = try planner.plan(change)
    apply(plan)
    return plan
  }

  private mutating func apply(_ plan: CatalogPlanner.Plan) {
    var (version, tables, tablets) = (catalog.version, catalog.tables, catalog.tablets)
    var (tablespaces, statistics) = (catalog.tablespaces, catalog.statistics)
    for record in plan.puts {
      switch record {
      case .version(let new): version = new
      case .counters(let new): counters = new
      case .table(let table):
        // Rows that lie elsewhere from now on were written for the new columns.
        if let old = tables[table.id], old.storage == table.storage {
          rows[table.storage] = rows[table.storage]?.filter { table.holds($0.key) }.mapValues {
            table.row(from: $0, of: old)
          }
        }
        tables[table.id] = table
      case .tablet(let tablet): tablets[tablet.id] = tablet
      case .sequence(let id, let next): sequences[id] = next
      case .tablespace(let tablespace): tablespaces[tablespace.id] = tablespace
      case .statistics(let id, let new): statistics[id] = new
      case .node, .pending, .retired, .nodeNumber, .balance, .clusterVersion, .spentToken, .note, .slot: break
      }
    }
    for key in plan.removals {
      switch key {
      case .table(let id): tables[id] = nil
      case .sequence(let id): sequences[id] = nil
      case .tablespace(let id): tablespaces[id] = nil
      case .statistics(let id): statistics[id] = nil
      default: break
      }
    }
    let current = Set(tables.values.map(\.storage))
    rows = rows.filter { current.contains($0.key) }
    let new = CatalogSnapshot(
      version: version, tables: tables, tablets: tablets, nodes: catalog.nodes, tablespaces: tablespaces)
    for case .table(let put) in plan.puts {
      for target in tables[put.id].map(new.references)?.compactMap({ tables[$0.target] }) ?? [] {
        precondition(
          new.possibleUsers(of: target).contains { $0.id == put.id },
          "no tag says that \(put.name) needs \(target.name)")
      }
    }
    catalog = CatalogSnapshot(
      version: version, tables: tables, tablets: tablets.filter { new.isCurrent($0.value) }, nodes: catalog.nodes,
      tablespaces: tablespaces, statistics: statistics, clusterVersion: catalog.clusterVersion)
  }
}

extension TableDescriptor {
  /// Stored rows name their columns by id: these are lists, so they change with the table.
  func row(from row: Row, of old: TableDescriptor) -> Row {
    if old.columns.map(\.id) == columns.map(\.id) { return row }
    return columns.map { column in old.position(ofColumn: column.id).map { row[$0] } ?? column.missingValue ?? .null }
  }
}

/// The rows of a storage that a transaction has taken from its relation, which another relation may get.
struct LeftRows {
  var relation: TableDescriptor
  var storage: StorageID
  var rows: [[UInt8]: Row]

  /// As a tablet would unpack them for the relation that has the storage now.
  func rows(in target: TableDescriptor) -> [[UInt8]: Row] {
    func columns(of table: TableDescriptor) -> [StoredColumn] {
      table.partitionStorages.number(of: storage).map(table.storedColumns)
        ?? table.columns.map { StoredColumn(id: $0.id, missingValue: $0.missingValue) }
    }
    let (old, new) = (columns(of: relation), columns(of: target))
    return rows.mapValues { row in
      new.map { column in
        old.firstIndex { $0.id == column.id && $0.id != 0 }.map { row[$0] } ?? column.missingValue ?? .null
      }
    }
  }
}
