import Node
import PlacementRules

extension NodeCore {
  /// How many replicas the rules ask for and no node has that this one hears.
  var missingReplicaCount: Int {
    let catalog = catalog.current
    let heard = Set(transport.peerStatus().filter(\.value.isConnected).keys).union([configuration.node])
    let standard = PlacementRule.anywhere(
      replicationFactor: configuration.replicationFactor, nodeCount: catalog.nodes.count)
    return catalog.tablets.values.reduce(0) { count, tablet in
      guard catalog.isCurrent(tablet) else { return count }
      let rule = catalog.rule(for: tablet) ?? standard
      let wanted = rule.replicaCount + (rule.readers?.count ?? 0)
      return count + max(0, wanted - tablet.replicas.count { !$0.isJoining && heard.contains($0.node) })
    }
  }
}
