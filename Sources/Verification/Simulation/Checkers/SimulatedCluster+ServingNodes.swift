import Keys
import Node
import Runtime
import Schema

extension SimulatedCluster {
  /// The nodes that serve tablets now.
  package func servingNodes() throws -> [TabletID: Int] {
    var leaders: [TabletID: Int] = [:]
    for node in registry.running {
      let led = try run(on: node) { await $0.tablets.status().filter(\.isLeader).map(\.tablet) }
      for tablet in led { leaders[tablet] = node }
    }
    return leaders
  }
}
