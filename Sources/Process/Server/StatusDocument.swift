import Backups
import Keys
import Operations
import Schema

/// The JSON of `/status`. Field names are part of the interface: `apus status` and scripts read them.
package struct StatusDocument: Codable, Sendable {
  package struct Node: Codable, Sendable {
    package var id: UInt32
    package var cloud: String
    package var region: String
    package var zone: String
    package var sql: String
    package var rpc: String
    package var http: String
    package var live: Bool
    /// An operator has it give up its replicas.
    package var leaving: Bool
    /// Seconds since its connection was lost; 0 while there is one.
    package var silentSeconds: Double
    package var leaders: Int
    package var replicas: Int
    /// Replicas that lost data and wait to be rebuilt from other nodes.
    package var damaged: Int
    package var catalogVersion: UInt64
    /// Of the time of its busiest event loop, in its last window of measurement.
    package var busyPercent: Int
    /// Idle time of its machine: 100 for each idle core.
    package var idlePercent: Int
    /// Every statement needs a majority of the nodes that vote on the catalog.
    package var votesOnCatalog: Bool?
    /// Of a drained node: what keeps it from leaving, in sentences.
    package var drainWaitsFor: [String]?
    /// What the operator has to mend on it. This and the counts are nil where it has not answered.
    package var alarms: [String]?
    /// Since its start: the stores that turned out damaged, and the replicas that got their data back from their peers.
    package var damagedStores: UInt64?
    package var rebuiltReplicas: UInt64?
  }

  /// A rule for where replicas are. The cluster's own is listed only if it has one.
  package struct Tablespace: Codable, Sendable {
    package struct Option: Codable, Sendable {
      package var name: String
      package var value: String
    }
    package var name: String
    package var options: [Option]
  }

  /// A table, or the relation of an index.
  package struct Table: Codable, Sendable {
    package var id: UInt32
    package var schema: String
    package var name: String
    /// The table that an index belongs to.
    package var indexOf: UInt32?
    package var tablespace: String
    package var tablets: Int
    package var tabletIDs: [UInt64]
    /// Shared tablets that it has yet to be split from, since it was put into its tablespace.
    package var tabletsToLeave: [UInt64]
    /// Nil where other tables are in the same tablet.
    package var bytes: UInt64?
    /// Set where its rows or entries are those of partitions.
    package var isPartitioned: Bool?
    /// The table that a partition belongs to.
    package var partitionOf: UInt32?
    package var links: [Link]?
    /// Of a partition: the indexes whose new values it compares with those of other partitions.
    package var globalKeys: [UInt32]?
    /// Of a partition: the other global keys. It compares only the values that a client gives.
    package var generatedKeys: [UInt32]?
    /// The rule of a regional table, as JSON.
    package var placement: String?
    /// Set for a partition of a regional table.
    package var isRegion: Bool?
    package var uniqueKeys: [UniqueKey]?
    package var references: [Reference]?
  }

  package struct UniqueKey: Codable, Sendable {
    package var name: String
    /// Without its expressions.
    package var columns: [String]
    /// Whether a sequence or a random UUID fills one of them.
    package var isGenerated: Bool
  }

  /// A foreign key.
  package struct Reference: Codable, Sendable {
    package var columns: [String]
    package var table: UInt32
  }

  /// As `ForeignKeyLink`.
  package struct Link: Codable, Sendable {
    package var foreignKey: String
    package var relation: UInt32
    package var isToReferenced: Bool
    package var hasAction: Bool
    /// Set where the foreign key takes proxy locks.
    package var isByProxy: Bool?
  }

  package struct Replica: Codable, Sendable {
    package var node: UInt32
    /// Entries that the leader has committed and this replica is not known to have; nil while nobody leads.
    package var lag: UInt64?
    /// It copies the data, and has no vote yet.
    package var joining: Bool
    /// It never votes, and serves reads nearby.
    package var reader: Bool
    /// While it fetches a checkpoint.
    package var copiedBytes: UInt64?
    package var totalBytes: UInt64?
    package var secondsLeft: Double?
  }

  package struct Tablet: Codable, Sendable {
    package var id: UInt64
    /// Nil for one that tables share.
    package var table: String?
    package var tablespace: String
    package var leader: UInt32?
    package var term: UInt64
    package var commitIndex: UInt64
    package var bytes: UInt64
    package var requestsPerSecond: Int
    /// First the one that is to lead.
    package var replicas: [Replica]
    /// Its own id where it has a range of a colocation group. Nodes of earlier releases name the tablet whose nodes it follows.
    package var guide: UInt64?
    /// Set where its leader's replica does not move for balance.
    package var keepsLeader: Bool?
    /// Set where each replica serves reads under a lease.
    package var isGlobal: Bool?
  }

  /// What a table had in a tablet that it left, for readers of earlier times.
  package struct FormerRows: Codable, Sendable {
    package var table: String
    package var tablet: UInt64
  }

  /// A value of a confined relation that the catalog has, and with it every node.
  package struct ExposedValue: Codable, Sendable {
    package enum Source: String, Codable, Sendable {
      case statistics
      /// The bound of a tablet that the cluster has split by itself.
      case automaticSplit
      /// One that a statement has named, or has had sampled.
      case requestedSplit
    }
    package var relation: String
    package var source: Source
    package var tablet: UInt64?
    /// The nodes that the relation's rule forbids.
    package var nodes: [UInt32]
  }

  /// Who answered.
  package var node: UInt32
  package var catalogVersion: UInt64
  /// Why this node cannot serve, and for whom it waits; nil if it can.
  package var problem: String?
  /// The switches for tests that act on this node; nil if there are none.
  package var faultSwitches: [String]?
  /// What the operator has to mend on this node, though it serves. Earlier releases leave it out.
  package var alarms: [String]?
  /// Earlier releases leave it out.
  package var backups: BackupStatus?
  /// How many replicas a tablet has where no rule says another number.
  package var replicationFactor: Int
  /// Whether replicas and leaders move for balance.
  package var balancing: Bool
  package var nodes: [Node]
  package var tablespaces: [Tablespace]
  package var tables: [Table]
  package var tablets: [Tablet]
  package var formerRows: [FormerRows]
  /// Of dropped and emptied relations, kept for the history window where their rules allow them.
  package var droppedTablets: [UInt64]?
  package var exposedValues: [ExposedValue]?
  /// By the name of each database that has a tablespace of its own.
  package var databaseTablespaces: [String: String]?

  package init(cluster: ClusterStatus, catalog: CatalogSnapshot, node: NodeID, replicationFactor: Int) {
    self.node = node.rawValue
    self.replicationFactor = replicationFactor
    catalogVersion = catalog.version
    balancing = catalog.isBalancing
    nodes = cluster.nodes.map { status in
      Node(
        id: status.node.id.rawValue, cloud: status.node.cloud, region: status.node.region, zone: status.node.zone,
        sql: status.node.sqlAddress, rpc: status.node.rpcAddress, http: status.node.httpAddress, live: status.isLive,
        leaving: status.node.isLeaving,
        silentSeconds: Double(status.silentMicroseconds) / 1e6, leaders: status.leaderCount,
        replicas: status.replicaCount, damaged: status.damagedCount, catalogVersion: status.catalogVersion,
        busyPercent: status.load.busyPercent, idlePercent: status.load.idlePercent,
        votesOnCatalog: status.votesOnCatalog,
        drainWaitsFor: status.node.isLeaving ? status.drainWaitsFor : nil)
    }
    exposedValues = ExposedValue.all(in: catalog)
    tablespaces = catalog.tablespaces.values.sorted { $0.id < $1.id }.map { tablespace in
      Tablespace(name: tablespace.name, options: tablespace.options.map { .init(name: $0.name, value: $0.value) })
    }
    func name(of tablespace: TableID?) -> String {
      tablespace.flatMap { catalog.tablespaces[$0]?.name } ?? TablespaceDescriptor.clusterName
    }
    let placed = catalog.tables.values.filter { $0.database != nil && $0.tablespace != TablespaceDescriptor.clusterID }
    databaseTablespaces = Dictionary(placed.map { ($0.name, name(of: $0.tablespace)) }) { first, _ in first }
    let bytes = Dictionary(
      cluster.tablets.map { ($0.tablet.id, $0.sizeBytes) }, uniquingKeysWith: { first, _ in first })
    tables = catalog.tables.values.filter { $0.isStored || $0.partition != nil }.sorted { $0.id < $1.id }.map { table in
      let tablets = catalog.tablets(of: table)
      let isShared = tablets.contains { $0.table == nil }
      let isPartitioned = catalog.isPartitioned(table) || table.partition?.partitioning != nil
      let links = (isPartitioned || table.isIndex ? [] : ForeignKeyLink.all(of: table, in: catalog)).map {
        Link(
          foreignKey: $0.key.name, relation: $0.other.id.rawValue, isToReferenced: $0.isToReferenced,
          hasAction: $0.hasAction,
          isByProxy: catalog.tables[$0.key.referencedTable]?.keyLayout.hasProxyLocks == true ? true : nil)
      }
      let shape = catalog.shape(of: table)
      let globalKeys =
        table.partition.map { partition in
          catalog.globalKeys(of: shape).filter { $0.numbers.contains(partition.number) }.map(\.index)
        } ?? []
      let probed = globalKeys.filter(shape.probes).map(\.relation.rawValue)
      let generated = globalKeys.filter { !shape.probes($0) && !shape.decidesRegion($0) }.map(\.relation.rawValue)
      let uniqueKeys = (table.isTable ? table.keyAndIndexes.filter(\.isUnique) : []).map { index in
        UniqueKey(
          name: index.name, columns: index.userKeys(of: table).compactMap(\.column).map { table.columns[$0].name },
          isGenerated: GeneratedKey(index, of: table) != nil)
      }
      let references = table.foreignKeys.map { key in
        Reference(columns: key.columns.map { table.columns[$0].name }, table: key.referencedTable.rawValue)
      }
      return Table(
        id: table.id.rawValue, schema: table.schema, name: table.name, indexOf: table.indexedTable?.rawValue,
        tablespace: name(of: table.tablespace), tablets: tablets.count, tabletIDs: tablets.map(\.id.rawValue),
        tabletsToLeave: Set(catalog.sharedTablets(toBeLeftBy: table).map(\.id.rawValue)).sorted(),
        bytes: isShared ? nil : tablets.reduce(0) { $0 + (bytes[$1.id] ?? 0) },
        isPartitioned: isPartitioned ? true : nil, partitionOf: table.partition?.table.rawValue,
        links: links.isEmpty ? nil : links,
        globalKeys: probed.isEmpty ? nil : probed, generatedKeys: generated.isEmpty ? nil : generated,
        placement: RowPlacement(of: table, in: catalog)?.json, isRegion: table.isRegion ? true : nil,
        uniqueKeys: uniqueKeys.isEmpty ? nil : uniqueKeys, references: references.isEmpty ? nil : references)
    }
    droppedTablets = catalog.droppedTabletsToKeep().map(\.rawValue).sorted()
    let left = catalog.retired.values.filter { !$0.isForLostPartitions && catalog.isLeft($0.key.keyPrefix) }
    formerRows = left.flatMap { retired in
      // The rule of each partition holds for its rows and index entries, and not that of the table.
      ([retired.relation] + retired.partitions).compactMap { old -> FormerRows? in
        let range = old.partition.flatMap {
          try? retired.relation.keyRange(prefix: [.int2($0.number)], lower: nil, upper: nil)
        }
        guard let object = catalog.tables[old.id], !catalog.placedRanges(of: object).isEmpty,
          let tablet = catalog.tablet(of: range?.lower ?? retired.key.keyPrefix), tablet.table == nil
        else { return nil }
        return FormerRows(table: Table.qualifiedName(object.schema, object.name), tablet: tablet.id.rawValue)
      }
    }.sorted { ($0.table, $0.tablet) < ($1.table, $1.tablet) }
    tablets = cluster.tablets.map { status in
      Tablet(
        id: status.tablet.id.rawValue,
        table: status.tablet.table.map { id in
          // Of an index of a partitioned table, whose tablet it is says more.
          (catalog.owner(of: status.tablet) ?? catalog.tables[id]).map { "\($0.schema).\($0.name)" } ?? "?"
        },
        tablespace: name(of: catalog.tablespace(of: status.tablet)), leader: status.leader?.rawValue, term: status.term,
        commitIndex: status.commitIndex, bytes: status.sizeBytes, requestsPerSecond: status.load.requestsPerSecond,
        replicas: status.tablet.replicas.map { replica in
          let lag = status.leader.map { _ in
            status.commitIndex - min(status.commitIndex, status.matchIndexes[replica.node] ?? 0)
          }
          let copy = status.copies[replica.node]
          return Replica(
            node: replica.node.rawValue, lag: lag, joining: replica.isJoining, reader: replica.isReader,
            copiedBytes: copy?.copiedBytes, totalBytes: copy?.totalBytes, secondsLeft: copy?.secondsLeft)
        }, guide: status.tablet.group == nil ? nil : status.tablet.id.rawValue,
        keepsLeader: catalog.keepsLeader(status.tablet) ? true : nil,
        isGlobal: catalog.isGlobal(status.tablet.id) ? true : nil)
    }
  }
}
