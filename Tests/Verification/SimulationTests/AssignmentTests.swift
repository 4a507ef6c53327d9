import Catalog
import Keys
import Logging
import Node
import PlacementRules
import Runtime
import Schema
import Simulation
import Testing
import WriteAheadLog

@Suite("A node that may have lost replicas")
struct AssignmentTests {
  @Test("does not begin anew with one while it takes others away that an older catalog named")
  func doubt() throws {
    let cluster = SimulatedCluster(seed: 3)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let isDamaged = try cluster.run(on: 1) { core in
      let former = (5_000..<5_020).map { Self.tablet(UInt64($0)) }
      let lost = Self.tablet(6_000)
      var recovery = LogRecovery()
      for tablet in former { recovery.groups[tablet.id.rawValue] = RecoveredGroup() }
      let assignments = TabletAssignments(
        node: core.configuration.node, place: Place(cloud: "sim", region: "r", zone: "z1"), directory: core.tablets,
        recovery: recovery, hasAllGroups: {}, logger: Logger(label: "test"))
      await assignments.follow(Self.catalog(1, former))
      let loop = core.runtime.loops[0]
      let removal = loop.spawn { await assignments.follow(Self.catalog(2, [])) }
      await loop.sleep(nanoseconds: 1_000)
      await assignments.catalogIsCurrent(Self.catalog(3, [lost]), mayMissReplicas: true)
      await removal.value
      return await core.tablets.host(of: lost.id).isRebuilding(lost.id)
    }
    #expect(isDamaged)
  }

  private static func tablet(_ id: UInt64) -> TabletDescriptor {
    TabletDescriptor(
      id: TabletID(id), table: nil, lower: KeyRange.everything.lower, upper: KeyRange.everything.upper,
      replicas: (1...3).map { ReplicaDescriptor(number: id * 10 + UInt64($0), on: NodeID(UInt32($0))) })
  }

  private static func catalog(_ version: UInt64, _ tablets: [TabletDescriptor]) -> CatalogSnapshot {
    CatalogSnapshot(
      version: version, tables: [:], tablets: Dictionary(uniqueKeysWithValues: tablets.map { ($0.id, $0) }), nodes: [:])
  }
}
