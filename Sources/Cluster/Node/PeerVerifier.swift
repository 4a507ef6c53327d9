import Keys
import Runtime
import Synchronization
import Tablet
import Transport

/// Decides which nodes may talk to this one.
final class PeerVerifier: Sendable {
  private let catalog: CatalogBox
  private let members: ClusterMembers
  private let runtime: Runtime
  /// The node that was refused last as no member, and when.
  private let stranger = Mutex<(node: NodeID, at: UInt64)?>(nil)

  init(catalog: CatalogBox, members: ClusterMembers, runtime: Runtime) {
    (self.catalog, self.members, self.runtime) = (catalog, members, runtime)
  }

  /// A node that has called within the last minute by this one's number and cluster id, though this one is alone. It has probably
  /// begun a cluster of its own with an empty disk.
  var nodeOfFormerCluster: NodeID? {
    guard members.nodes.count == 1, let (node, time) = stranger.withLock({ $0 }) else { return nil }
    return runtime.clock.monotonicNanoseconds() - time < 60_000_000_000 ? node : nil
  }

  func verdict(on peer: NodeIdentity) -> PeerVerdict {
    if let objection = members.objection(to: peer.node) {
      stranger.withLock { $0 = (peer.node, runtime.clock.monotonicNanoseconds()) }
      return .refuse(reason: objection)
    }
    // What is in there is old: the node has promised more since.
    if catalog.current.nodes[peer.node]?.formerIncarnations.contains(peer.incarnation) == true {
      return .refuse(reason: "\(peer.node) came back with a data directory that was replaced by a newer one")
    }
    return .accept
  }
}

/// The nodes that this one hears.
struct LiveNodes: Sendable {
  var node: NodeID
  var transport: Transport

  var nodes: Set<NodeID> {
    var live: Set<NodeID> = [node]
    for (peer, status) in transport.peerStatus() where status.isConnected { live.insert(peer) }
    return live
  }

  /// Without the nodes whose clocks are further off than this, in microseconds: their connections stand, and carry nothing.
  func nodes(within skew: UInt64) -> Set<NodeID> {
    let peers = transport.peerStatus()
    return nodes.filter { peers[$0]?.clockOffsetMicroseconds?.magnitude ?? 0 <= skew }
  }
}
