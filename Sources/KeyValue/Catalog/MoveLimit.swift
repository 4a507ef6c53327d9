import Keys
import Schema

/// Limits the copies of stores that each node sends, and those that it fetches. So a larger cluster repairs more replicas at a time.
package struct MoveLimit: Sendable {
  private let countMax: Int
  private let liveNodes: Set<NodeID>

  package init(countMax: Int, liveNodes: Set<NodeID>) {
    self.countMax = countMax
    self.liveNodes = liveNodes
  }

  /// Whether a tablet may get a new replica on a node, beside those that other tablets are getting.
  package func allowsCopy(
    of tablet: TabletDescriptor, to node: NodeID, among tablets: some Sequence<TabletDescriptor>
  ) -> Bool {
    // A tablet that needs several new replicas holds its first ones while it waits. It waits only for older tablets, or two might wait
    // for each other.
    let hasBegun = tablet.replicas.contains(where: \.isJoining)
    let moving = tablets.filter { (!hasBegun || $0.id < tablet.id) && $0.replicas.contains(where: \.isJoining) }
    let fetched = moving.count { $0.replicas.contains { $0.isJoining && $0.node == node } }
    let source = sender(of: tablet)
    let sent = moving.count { sender(of: $0) == source }
    return fetched < countMax && sent < countMax
  }

  /// The leader sends the copy. The catalog knows only the preferred one, so the first live voter stands for it.
  private func sender(of tablet: TabletDescriptor) -> NodeID? {
    tablet.replicas.first { $0.isVoter && liveNodes.contains($0.node) }?.node
  }
}
