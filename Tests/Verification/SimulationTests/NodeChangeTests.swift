import Keys
import Node
import Runtime
import Simulation
import Tablet
import TestSupport
import Testing
import Values

@Suite("Nodes that come and go")
struct NodeChangeTests {
  private static func make(seed: UInt64, size: Int = 3) throws -> (SimulatedCluster, ClusterWatch) {
    let cluster = SimulatedCluster(seed: seed, size: size)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try run(
      [
        "CREATE TABLE t (k int PRIMARY KEY, v int) SPLIT INTO 3 TABLETS",
        "INSERT INTO t SELECT i, i FROM generate_series(1, 60) i",
      ], on: cluster)
    return (cluster, watch)
  }

  @discardableResult
  private static func run(_ statements: [String], on cluster: SimulatedCluster) throws -> [Row] {
    let node = try #require(cluster.members.first { cluster.registry.core(of: $0) != nil })
    return try cluster.run(on: node) { core in
      var rows: [Row] = []
      for statement in statements { rows = try await core.run(statement, timeout: "60s") }
      return rows
    }
  }

  private static func isWhole(_ cluster: SimulatedCluster) throws -> Bool {
    let row = try run(["SELECT count(*), sum(v) FROM t"], on: cluster).first ?? []
    guard row.count == 2, case .int8(60) = row[0], case .int8(1830) = row[1] else { return false }
    return true
  }

  /// Who votes on the catalog, as its leader has it.
  private static func catalogVoters(_ cluster: SimulatedCluster) throws -> Set<UInt64> {
    for node in cluster.members where cluster.registry.core(of: node) != nil {
      let voters = try cluster.run(on: node) { core -> Set<UInt64>? in
        let answer = await core.tablets.host(of: .catalog).membership(MembershipRequest(tablet: .catalog))
        if case .done(let members) = answer { return members.voters }
        return nil
      }
      if let voters { return voters }
    }
    return []
  }

  private static func reach(
    _ what: String, _ cluster: SimulatedCluster, _ condition: () throws -> Bool
  ) throws {
    for _ in 0..<1_200 {
      if try condition() { return }
      cluster.world.advance(nanoseconds: 100_000_000)
      cluster.followChanges()
    }
    throw cluster.failed("not yet after 120 s: \(what)")
  }

  @Test("A cluster of one node grows to three, which all have everything")
  func grows() throws {
    let (cluster, watch) = try Self.make(seed: 1, size: 1)
    for _ in 0..<2 {
      cluster.join()
      try cluster.awaitChanges()
    }
    try watch.settle()
    try Self.reach("three replicas of each tablet, and three voters of the catalog", cluster) {
      try cluster.run(on: 3) { $0.currentTablets.allSatisfy { $0.replicas.count == 3 } }
        && Self.catalogVoters(cluster) == [1, 2, 3]
    }
    try watch.settle()
    try watch.checkStores()
    cluster.crash(1)
    #expect(try Self.isWhole(cluster))
  }

  @Test("All nodes of a cluster burn down, each after a new one has joined, and nothing is lost", arguments: 1...4)
  func allReplaced(seed: UInt64) throws {
    let (cluster, watch) = try Self.make(seed: seed)
    for node in 1...3 {
      cluster.join()
      // In some runs it is gone while the new one still copies.
      if seed % 2 == 0 {
        try cluster.awaitChanges()
        try watch.settle()
      } else {
        try Self.reach("the new node is let in", cluster) { cluster.members.count == 4 }
      }
      cluster.loseForGood(node)
      try cluster.awaitChanges()
      try watch.settle()
      #expect(try Self.isWhole(cluster), "without node \(node), SEED=\(seed)")
    }
    #expect(cluster.members == [4, 5, 6])
    #expect(try Self.catalogVoters(cluster) == [4, 5, 6])
    try watch.checkStores()
    for node in cluster.members { cluster.crash(node, .powerCut) }
    for node in cluster.members { cluster.launch(node) }
    try watch.settle()
    try watch.checkStores()
    #expect(try Self.isWhole(cluster), "SEED=\(seed)")
  }

  @Test("A voter of the catalog that stays away loses its vote, and comes back without one, with its data or without")
  func voterReplaced() throws {
    for (seed, losesData) in [(2, false), (4, true)] as [(UInt64, Bool)] {
      // In even seeds a node counts as gone after 1.5 s.
      let (cluster, watch) = try Self.make(seed: seed, size: 5)
      cluster.crash(2)
      if losesData { cluster.lose(.folder, of: 2) }
      try Self.reach("node 2 is replaced", cluster) {
        let voters = try Self.catalogVoters(cluster)
        let isFree = try cluster.run(on: 1) { core in
          core.currentTablets.allSatisfy { tablet in
            tablet.replicas.count == 3 && tablet.replicas.allSatisfy { $0.node != NodeID(2) && !$0.isJoining }
          }
        }
        return isFree && voters.count == 3 && !voters.contains(2)
      }
      cluster.crash(1)
      #expect(try Self.isWhole(cluster), "SEED=\(seed)")
      try cluster.start(1)
      try cluster.start(2)
      try watch.settle()
      try watch.checkStores()
      #expect(try !Self.catalogVoters(cluster).contains(2))
      #expect(try Self.isWhole(cluster), "SEED=\(seed)")
    }
  }

  @Test("A replica whose rule allows no other node is not replaced, and goes on when its node is back")
  func staysWhereItMust() throws {
    // Nodes count as gone after 1.5 s.
    let (cluster, watch) = try Self.make(seed: 2, size: 5)
    let blocks = (1...3).map { #"{"cloud": "sim", "region": "r", "zone": "z\#($0)", "min_num_replicas": 1}"# }
    let rule = #"{"num_replicas": 3, "placement_blocks": [\#(blocks.joined(separator: ","))]}"#
    try Self.run(
      [
        "CREATE TABLESPACE s WITH (replica_placement = '\(rule)')",
        "CREATE TABLE u (k int PRIMARY KEY) TABLESPACE s", "INSERT INTO u VALUES (1)",
      ], on: cluster)
    func homes() throws -> Set<UInt32> {
      try cluster.run(on: 1) { core in
        let table = try #require(core.catalog.current.relation(schema: "public", name: "u"))
        return Set(core.catalog.current.parts(of: table).flatMap(\.tablet.replicas).map(\.node.rawValue))
      }
    }
    cluster.crash(3)
    for _ in 0..<100 {
      cluster.world.advance(nanoseconds: 100_000_000)
      #expect(try homes() == [1, 2, 3])
    }
    try Self.run(["INSERT INTO u VALUES (2)"], on: cluster)
    try cluster.start(3)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("A node that was decommissioned is not let in again, and says so")
  func decommissioned() throws {
    let (cluster, watch) = try Self.make(seed: 3)
    cluster.join()
    try cluster.awaitChanges()
    cluster.decommission(2)
    try cluster.awaitChanges()
    try watch.settle()
    #expect(cluster.members == [1, 3, 4])
    // Its data is still there.
    try cluster.start(2)
    cluster.world.advance(nanoseconds: 10_000_000_000)
    #expect(try cluster.run(on: 2) { await $0.absentees() }?.contains("node 2 was decommissioned") == true)
    #expect(try cluster.run(on: 2) { $0.readiness.isReady } == false)
    cluster.crash(2)
    #expect(try Self.isWhole(cluster))
  }

  private static func rule(inZone zone: Int) -> String {
    let block = #"{"cloud": "sim", "region": "r", "zone": "z\#(zone)", "min_num_replicas": 1}"#
    return #"(replica_placement = '{"num_replicas": 1, "placement_blocks": [\#(block)]}')"#
  }

  @Test(
    "The catalog survives what a rule of five replicas does, and has three voters again without it",
    arguments: [1, 3, 5])
  func fiveVoters(seed: UInt64) throws {
    let (cluster, watch) = try Self.make(seed: seed, size: 5)
    try Self.run(
      [
        #"CREATE TABLESPACE five WITH (replica_placement = '{"num_replicas": 5}')"#,
        "CREATE TABLE u (k int PRIMARY KEY) TABLESPACE five", "INSERT INTO u VALUES (1)",
      ], on: cluster)
    for node in [1, 2] { cluster.crash(node) }
    #expect(
      try Self.run(["CREATE VIEW v AS SELECT k FROM u", "SELECT * FROM v"], on: cluster).count == 1, "SEED=\(seed)")
    for node in [1, 2] { try cluster.start(node) }
    try watch.settle()
    try Self.run(["DROP TABLE u CASCADE", "DROP TABLESPACE five"], on: cluster)
    try Self.reach("three voters", cluster) { try Self.catalogVoters(cluster).count == 3 }
  }

  @Test(
    "A node whose only data was a dropped table slows no snapshot, and can leave",
    arguments: ["", "SPLIT AT VALUES ((5))"], [false, true])
  func onlyDroppedData(split: String, isDead: Bool) throws {
    let (cluster, watch) = try Self.make(seed: 1, size: 4)
    try Self.run(
      [
        "CREATE TABLESPACE s WITH \(Self.rule(inZone: 4))", "CREATE TABLE u (k int PRIMARY KEY) TABLESPACE s \(split)",
        "INSERT INTO u VALUES (1), (9)",
      ], on: cluster)
    if isDead { cluster.crash(4) }
    try Self.run(["DROP TABLE u"], on: cluster)
    try Self.reach("all tablets of t have leaders", cluster) { try Self.isWhole(cluster) }
    let before = cluster.world.nowNanoseconds
    try Self.run(["SELECT count(*) FROM t a JOIN t b ON a.k = b.v"], on: cluster)
    #expect(cluster.world.nowNanoseconds - before < 200_000_000)

    cluster.decommission(4)
    try cluster.awaitChanges(limitNanoseconds: 30_000_000_000)
    try watch.settle()
    #expect(try cluster.members == [1, 2, 3] && Self.isWhole(cluster))
    try Self.run(
      [
        "ALTER TABLESPACE s SET \(Self.rule(inZone: 3))", "CREATE TABLE u (k int) TABLESPACE s",
        "INSERT INTO u VALUES (1)",
      ],
      on: cluster)
  }

  @Test("The status of a drained node names what holds it up")
  func drainStatus() throws {
    let (cluster, _) = try Self.make(seed: 1, size: 4)
    try Self.run(
      [
        "CREATE TABLESPACE s WITH \(Self.rule(inZone: 4))", "CREATE TABLE u (k int) TABLESPACE s",
        "SELECT apus_drain_node(4)",
      ], on: cluster)
    func waitsFor() throws -> String? {
      let rows = try Self.run(["SELECT drain_waits_for FROM sys.nodes WHERE node = 4"], on: cluster)
      if case .text(let text) = rows[0][0] { return text }
      return nil
    }
    let reason = "No other node may have them. Tablespace \"s\": sim.r.z4 must have 1 replica and has no node."
    try Self.reach("the rule alone is in the way", cluster) { try waitsFor() == reason }
    try Self.run(["DROP TABLE u"], on: cluster)
    try Self.reach("nothing is in the way", cluster) { try waitsFor() == nil }
  }

  @Test("Workloads stay correct while nodes join and burn down")
  func workloads() async throws {
    let faults = FaultPlan(
      families: [.join, .join, .nodeLoss, .crash, .partition], intervalNanoseconds: 500_000_000)
    _ = try await onAllCores(Workloads.share(0)) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      (settings.scale, settings.faults) = (2, faults)
      // A short workload may be over before a node is lost.
      let seed = try (UInt64(1)...10).first {
        try SimulationRun.run(seed: $0, settings: settings).faults[.nodeLoss] ?? 0 > 0
      }
      #expect(seed != nil, "\(workload)")
    }
  }
}
