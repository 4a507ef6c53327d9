import Catalog
import Encryption
import Keys
import Runtime
import Scheduling
import Schema
import Tablet
import Transactions
import Transport
import WriteAheadLog

/// What one node is told at start; the same kind of thing in production and under simulation.
package struct NodeCoreConfiguration: Sendable {
  package var node: NodeID
  /// Tells this cluster from others; equal on all its nodes.
  package var cluster: ClusterID
  package var cloud: String
  package var region: String
  package var zone: String
  /// Absolute.
  package var dataDirectory: String
  /// Where this node listens for other nodes.
  package var listen: Address
  /// Where the others reach it.
  package var advertise: Address
  package var sqlAddress: Address
  package var httpAddress: Address
  /// All nodes of the cluster, this one included. The first three (in number order) hold the catalog's voters.
  package var members: [NodeID: Address]
  /// Whether `members` are those that the cluster named when this node joined it, and not an operator's list.
  package var hasJoined = false
  /// The program's version, and the cluster versions that it knows.
  package var release = ""
  package var versions = ClusterVersion.known
  /// As in `NodeVersions`.
  package var build = ""
  package var replicationFactor = 3
  package var maxSkewMicroseconds: UInt64 = 500_000
  /// How often the node writes down how far it has heard that the others' folders have come.
  package var folderRecordNanoseconds: UInt64 = 10_000_000_000
  /// Room on the disk that is kept for the node's next start.
  package var reserveBytes = 64 << 20
  /// Nil for a plain node. The node's engine has to use its `fileKeys`.
  package var encryption: DirectoryKeys?
  /// How many statements of one database may wait for admission.
  package var queueLengthMax = Scheduler.standardQueueLengthMax
  package var tablets = TabletSettings()
  package var log = WriteAheadLog.Settings()
  package var transport = TransportSettings()
  package var router = RouterSettings()
  package var moves = ReplicaMover.Settings()
  /// Asked on each event loop. A node whose loops never compute is never overloaded.
  package var processorTimes: @Sendable () -> ProcessorTimes = { ProcessorTimes() }
  /// Told of each catalog that this node gets, before its replicas follow it.
  package var catalogObserver: (@Sendable (CatalogSnapshot) -> Void)?

  package init(
    node: NodeID, cluster: ClusterID, cloud: String, region: String, zone: String, dataDirectory: String,
    listen: Address, advertise: Address, sqlAddress: Address, httpAddress: Address, members: [NodeID: Address]
  ) {
    self.node = node
    self.cluster = cluster
    self.cloud = cloud
    self.region = region
    self.zone = zone
    self.dataDirectory = dataDirectory
    self.listen = listen
    self.advertise = advertise
    self.sqlAddress = sqlAddress
    self.httpAddress = httpAddress
    self.members = members
  }
}
