import Node
import Schema
import Simulation
import Tablet

extension SimulatedCluster {
  /// A cluster that has settled, with a table `t` of one tablet.
  static func withTable(
    seed: UInt64, size: Int = 3, tune: ((inout TabletSettings) -> Void)? = nil
  ) throws -> (SimulatedCluster, ClusterWatch) {
    let cluster = SimulatedCluster(seed: seed, size: size)
    if let tune { cluster.tuneTablets = tune }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try cluster.run(on: 1) { core in
      _ = try await core.gateway.change(.createTable(Pairs.table("t", tablets: 1), ifNotExists: false), deadline: nil)
    }
    try watch.settle()
    return (cluster, watch)
  }

  /// The node that leads the tablet of `t`; fails where none does.
  func leaderOfTable(_ name: String = "t") throws -> Int {
    for node in members where registry.core(of: node) != nil {
      let leads = try run(on: node) { core in
        let tablet = try PairTable(name, at: core).tablets[0]
        return await core.tablets.host(of: tablet).isServing(tablet)
      }
      if leads { return node }
    }
    throw failed("nobody leads the table")
  }
}

extension NodeCore {
  /// Without those of dropped and emptied relations, whose replicas do not move.
  var currentTablets: [TabletDescriptor] {
    let catalog = catalog.current
    return catalog.tablets.values.filter(catalog.isCurrent)
  }
}
