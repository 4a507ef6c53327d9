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

  /// Which colocation group is not together; nil where the tablets of each range have the same bounds, voters and leader.
  package func colocationProblem() throws -> String? {
    guard let catalog = registry.running.first.flatMap(registry.core)?.catalog.current,
      !catalog.colocationGroups.all.isEmpty
    else { return nil }
    let leaders = try servingNodes()
    for group in catalog.colocationGroups.all {
      guard group.isAligned else { return "group \(group.key.number) has the ranges \(group.ranges.map(\.hashes))" }
      for range in group.ranges {
        let voters = range.tablets.map { Set(catalog.tablets[$0]?.members ?? []) }
        if Set(voters).count > 1 { return "\(range.tablets) lie on \(voters.map { $0.sorted() })" }
        let nodes = range.tablets.map { leaders[$0] ?? 0 }
        if Set(nodes).count > 1 || nodes[0] == 0 { return "\(range.tablets) are led by the nodes \(nodes)" }
      }
    }
    return nil
  }
}
