import Coding
import Keys

/// A cluster, named by 128 random bits when it is created. Nodes of different clusters never talk.
package struct ClusterID: Hashable, Sendable, CustomStringConvertible {
  package var high: UInt64
  package var low: UInt64

  package init(high: UInt64, low: UInt64) {
    self.high = high
    self.low = low
  }

  package var description: String { hex(high) + hex(low) }

  private func hex(_ value: UInt64) -> String {
    let digits = String(value, radix: 16)
    return String(repeating: "0", count: 16 - digits.count) + digits
  }
}

/// Who a node is. A node whose disk was wiped keeps its number and comes back with another incarnation, so that it is not
/// taken for the one that remembers its votes.
package struct NodeIdentity: Hashable, Sendable, CustomStringConvertible {
  package var cluster: ClusterID
  package var node: NodeID
  package var incarnation: UInt64

  package init(cluster: ClusterID, node: NodeID, incarnation: UInt64) {
    self.cluster = cluster
    self.node = node
    self.incarnation = incarnation
  }

  package var description: String { "\(node) (incarnation \(incarnation)) of cluster \(cluster)" }
}

/// How far data folders have come: a number that grows with everything that a node has on stable storage. A node that comes
/// back with a lower one has an older copy of its folder, and has forgotten what it promised since.
package struct FolderProgress: Sendable {
  /// That of this node.
  package var own: @Sendable () -> UInt64
  /// Called on the loop with what a node says of its folder, when it introduces itself and with every ping; the most that it has
  /// ever said.
  package var heard: @Sendable (NodeIdentity, UInt64) -> UInt64
  /// Called on the loop when another node has heard of more than this one's folder has.
  package var isOlderCopy: @Sendable () -> Void

  package init(
    own: @escaping @Sendable () -> UInt64 = { 0 },
    heard: @escaping @Sendable (NodeIdentity, UInt64) -> UInt64 = { $1 },
    isOlderCopy: @escaping @Sendable () -> Void = {}
  ) {
    self.own = own
    self.heard = heard
    self.isOlderCopy = isOlderCopy
  }
}

/// Whether a node that introduced itself may talk to this one.
package enum PeerVerdict: Hashable, Sendable {
  case accept
  /// The reason goes to the other side and into the log.
  case refuse(reason: String)
}

extension NodeIdentity: Record {
  package static var blank: Self { Self(cluster: ClusterID(high: 0, low: 0), node: NodeID(0), incarnation: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&cluster.high)
    try coder.fixed(&cluster.low)
    try coder.fixed(&node)
    try coder.fixed(&incarnation)
  }
}
