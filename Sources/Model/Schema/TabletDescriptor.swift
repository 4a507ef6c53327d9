import Keys
import PlacementRules

/// A tablet as the catalog holds it: which keys, where, who should lead.
package struct TabletDescriptor: Sendable, Hashable {
  package var id: TabletID
  /// The relation that it was made for, and goes away with; nil for one that relations share.
  package var table: TableID?
  /// The first position of its `TabletSpan`. A newer tablet may have some of its keys (`TabletMap`).
  package var lower: [UInt8] {
    get { box.parts.lower }
    set { ownBox().parts.lower = newValue }
  }
  /// The first position behind it.
  package var upper: [UInt8] {
    get { box.parts.upper }
    set { ownBox().parts.upper = newValue }
  }
  /// One per replica, leader-preferred first, those that never vote last.
  package var replicas: [ReplicaDescriptor] {
    get { box.parts.replicas }
    set { ownBox().parts.replicas = newValue }
  }
  /// The replicas, by number, that voted when its log began. They stay what they were when others take their places: who
  /// votes now stands in the log alone.
  package var founders: [UInt64] {
    get { box.parts.founders }
    set { ownBox().parts.founders = newValue }
  }
  /// The tablet that this one was cut out of, whose replicas have made this one's; nil for one that began empty.
  package var parent: TabletID? {
    get { box.parts.parent }
    set { ownBox().parts.parent = newValue }
  }
  /// Where its leader is to cut it in two. At its end for one that is to be merged: see `successor`.
  package var split: PlannedSplit? {
    get { box.parts.split }
    set { ownBox().parts.split = newValue }
  }
  /// Whether the cluster has chosen where it begins, and may merge it with the tablet before it. A user's split stays.
  package var hasAutomaticStart = false
  /// Its replicas are being linked to the files of another tablet, for a branch. No node opens one until that is done.
  package var awaitsLink = false
  /// Each request copies a descriptor several times, so its lists lie behind one reference.
  private var box: Box

  private struct Parts: Hashable {
    var lower: [UInt8]
    var upper: [UInt8]
    var replicas: [ReplicaDescriptor]
    var founders: [UInt64]
    var parent: TabletID?
    var split: PlannedSplit?
  }

  private final class Box: Hashable, @unchecked Sendable {
    // `@unchecked`: a descriptor changes only a box that no other one has.
    var parts: Parts

    init(_ parts: Parts) { self.parts = parts }

    static func == (a: Box, b: Box) -> Bool { a === b || a.parts == b.parts }
    func hash(into hasher: inout Hasher) { hasher.combine(parts) }
  }

  private mutating func ownBox() -> Box {
    if !isKnownUniquelyReferenced(&box) { box = Box(box.parts) }
    return box
  }

  /// - Parameter founders: nil for a new tablet, whose replicas found it.
  package init(
    id: TabletID, table: TableID?, lower: [UInt8], upper: [UInt8], replicas: [ReplicaDescriptor],
    founders: [UInt64]? = nil
  ) {
    self.id = id
    self.table = table
    box = Box(Parts(lower: lower, upper: upper, replicas: replicas, founders: founders ?? replicas.map(\.replica)))
  }

  /// Whether its first replicas were made of another tablet's files, by a split or for a branch. They name the first voters.
  package var beginsWithFiles: Bool { parent != nil || founders.isEmpty && id != .catalog }

  /// The nodes of those replicas that may lead it, now or soon: one of them is asked for whatever needs the leader.
  package var members: [NodeID] { replicas.lazy.filter { !$0.isReader }.map(\.node) }

  /// The tablet that is to take over all that this one has: the two are there side by side until that is done.
  package var successor: TabletID? { split.flatMap { $0.key == upper ? $0.child : nil } }
  /// Its successor has all keys by now. It only answers for requests and transactions that came before.
  package var isMerged: Bool { upper.isEmpty }
}

/// A tablet is to leave what is at or behind a key to a new one.
package struct PlannedSplit: Sendable, Hashable {
  /// A bound of a `TabletSpan`. Empty until the tablet's leader has found where it is best cut.
  package var key: [UInt8]
  package var child: TabletID
  /// Whether the cluster has decided on it, and no user.
  package var isAutomatic: Bool
  package init(key: [UInt8], child: TabletID, isAutomatic: Bool = false) {
    self.isAutomatic = isAutomatic
    self.key = key
    self.child = child
  }
}

package struct ReplicaDescriptor: Sendable, Hashable {
  package var node: NodeID
  /// Names this replica in its Raft group; never used again, so that a replica that lost its disk cannot come back
  /// under its old name.
  package var replica: UInt64
  /// It is to copy the data, or does so, and has no vote yet.
  package var isJoining: Bool
  /// It never votes: it serves reads nearby that may be a little old.
  package var isReader: Bool
  package init(node: NodeID, replica: UInt64, isJoining: Bool = false, isReader: Bool = false) {
    self.node = node
    self.replica = replica
    self.isJoining = isJoining
    self.isReader = isReader
  }

  /// Whether the catalog counts on its vote.
  package var isVoter: Bool { !isJoining && !isReader }

  /// A replica's number says on which node it is, so that its peers find it whatever the catalog says by then.
  package init(number: UInt64, on node: NodeID, isJoining: Bool = false, isReader: Bool = false) {
    self.init(
      node: node, replica: number << Self.nodeBits | UInt64(node.rawValue), isJoining: isJoining, isReader: isReader)
  }

  package static func node(of replica: UInt64) -> NodeID {
    NodeID(UInt32(truncatingIfNeeded: replica & (1 << nodeBits - 1)))
  }

  /// Enough for the greatest number that a node may have.
  private static let nodeBits: UInt64 = 11
}

/// A node as the catalog knows it.
package struct NodeDescriptor: Sendable, Hashable {
  package var id: NodeID
  package var cloud: String
  package var region: String
  package var zone: String
  /// `host:port` for other nodes, SQL clients and HTTP.
  package var rpcAddress: String
  package var sqlAddress: String
  package var httpAddress: String
  /// Drawn when the node's data directory was made. A node that comes back with another one has lost its data.
  package var incarnation: UInt64
  /// Of data directories that the node had before: should one come back, it must not take part with what is in it.
  package var formerIncarnations: [UInt64]
  /// An operator wants it empty: its replicas go elsewhere, and it gets no new ones.
  package var isLeaving = false
  /// The node's read leases hold while this stays as it was when the node asked for them.
  package var readLeaseEpoch: UInt64 = 0

  package init(
    id: NodeID, cloud: String, region: String, zone: String, rpcAddress: String, sqlAddress: String,
    httpAddress: String, incarnation: UInt64, formerIncarnations: [UInt64] = []
  ) {
    self.id = id
    self.cloud = cloud
    self.region = region
    self.zone = zone
    self.rpcAddress = rpcAddress
    self.sqlAddress = sqlAddress
    self.httpAddress = httpAddress
    self.incarnation = incarnation
    self.formerIncarnations = formerIncarnations
  }
}

extension NodeDescriptor {
  package var place: Place { Place(cloud: cloud, region: region, zone: zone) }
}

extension NodeDescriptor {
  /// As messages name its region: `aws.eu-west-1`.
  package var regionName: String { "\(cloud).\(region)" }
}
