import Keys
import Runtime
import Tablet
import Transport

/// Decides which nodes may talk to this one.
struct PeerVerifier: Sendable {
  var catalog: CatalogBox
  var members: ClusterMembers

  func verdict(on peer: NodeIdentity) -> PeerVerdict {
    if let objection = members.objection(to: peer.node) { return .refuse(reason: objection) }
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
