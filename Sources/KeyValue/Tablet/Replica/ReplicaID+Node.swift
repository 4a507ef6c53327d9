import Keys
import Raft
import Schema

extension ReplicaID {
  /// Where the replica is.
  var node: NodeID { ReplicaDescriptor.node(of: raw) }
}
