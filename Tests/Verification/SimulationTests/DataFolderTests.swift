import Node
import Runtime
import Schema
import Simulation
import Tablet
import TestSupport
import Testing
import Values

@Suite("Data folders")
struct DataFolderTests {
  @Test("A second process on the folder of a node that runs ends, and leaves it as it was")
  func startedTwice() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    try insert(1...10, at: 1, of: cluster)
    for node in 1...2 {
      let disk = cluster.world.disk(of: node)
      let before = disk.list("\(SimulatedCluster.dataDirectory)/wal")
      #expect(try cluster.startTwice(node).message.contains("this node runs already"))
      #expect(disk.list("\(SimulatedCluster.dataDirectory)/wal") == before)
    }
    for node in cluster.members { cluster.crash(node, .kill) }
    try cluster.startAll()
    try watch.settle()
    #expect(try count(at: 1, of: cluster) == 10)
  }

  /// Rows are acknowledged by two nodes while the third is away. Then one of the two loses data, and the three come back in
  /// every order.
  @Test("A node that lost data does not vote away what it acknowledged", arguments: SimulatedCluster.Loss.allCases)
  func lostData(loss: SimulatedCluster.Loss) throws {
    // The node that has all comes last more often: only then can the others decide without it.
    let orders = [
      [0, 1, 2], [1, 0, 2], [0, 1, 2], [1, 0, 2], [0, 1, 2], [1, 0, 2], [0, 2, 1], [1, 2, 0], [2, 0, 1], [2, 1, 0],
    ]
    for (seed, order) in zip(UInt64(1)..., orders) {
      let (cluster, watch) = try SimulatedCluster.withTable(seed: seed)
      let victim = 1 + Int(seed % 3)
      let (absent, whole) = (1 + (victim % 3), 1 + ((victim + 1) % 3))
      cluster.crash(absent)
      cluster.world.advance(nanoseconds: 6_000_000_000)
      try insert(1...60, at: whole, of: cluster)
      // Long enough for flushes, which let the log go.
      cluster.world.advance(nanoseconds: 3_000_000_000)
      cluster.crash(victim)
      cluster.crash(whole)
      cluster.lose(loss, of: victim, at: seed)
      let nodes = order.map { [victim, absent, whole][$0] }
      for node in nodes[..<2] { try cluster.start(node) }
      cluster.world.advance(nanoseconds: 15_000_000_000)
      if nodes[2] == victim { #expect(try count(at: absent, of: cluster) == 60, "an intact majority serves") }
      try cluster.start(nodes[2])
      try watch.settle()
      #expect(try count(at: victim, of: cluster) == 60, "\(loss), SEED=\(seed)")
      try watch.checkStores()
    }
  }

  @Test(
    "A node whose folder was set back to an older copy ends, and does not start with it again",
    arguments: [true, false])
  func olderCopy(othersRun: Bool) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 6)
    try insert(1...10, at: 1, of: cluster)
    cluster.crash(3, .kill)
    let copy = cluster.copyFolder(of: 3)
    try cluster.start(3)
    try watch.settle()
    try insert(11...20, at: 3, of: cluster)
    // The others write down what they have heard.
    cluster.world.advance(nanoseconds: 30_000_000_000)
    for node in othersRun ? [3] : cluster.members { cluster.crash(node, .kill) }
    cluster.restoreFolder(of: 3, from: copy)
    for node in cluster.members where !cluster.isUp(node) { cluster.launch(node) }
    cluster.world.advance(nanoseconds: 5_000_000_000)
    // A failed expectation describes all that its expression names, which takes minutes for a node.
    let first = cluster.registry.takeFailure()
    #expect(first?.contains("older copy") == true)
    cluster.crash(3)
    cluster.launch(3)
    cluster.world.advance(nanoseconds: 1_000_000_000)
    while let failure = cluster.registry.takeFailure() { #expect(failure.contains("older copy")) }
    let hasStarted = cluster.registry.core(of: 3) != nil
    #expect(!hasStarted)
    // With an empty folder it is rebuilt.
    cluster.crash(3)
    cluster.lose(.folder, of: 3)
    try cluster.start(3)
    try watch.settle()
    #expect(try count(at: 3, of: cluster) == 20)
    try watch.checkStores()
  }

  @Test("Each node's disk is replaced in turn, and nothing is lost")
  func replacedInTurn() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 5)
    for node in cluster.members {
      let key = Int64(node) * 100
      try insert(key...key + 9, at: node, of: cluster)
      cluster.crash(node)
      cluster.lose(.folder, of: node)
      try cluster.start(node)
      try watch.settle()
      #expect(try count(at: node, of: cluster) == node * 10)
    }
    try watch.checkStores()
  }

  @Test(
    "Damage to a store that shows while it is in use is mended by the other nodes", arguments: 0..<9 as Range<UInt64>)
  func damagedInUse(place: UInt64) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: place + 1)
    try insert(1...20, at: 1, of: cluster)
    let node = 1 + Int(place % 3)
    cluster.lose(.storeBytes, of: node, at: place / 3)
    // The others go on, and so does the node. All of its stores are written to: the catalog's, the shared one and that of t.
    try cluster.run(on: node) { core in
      _ = try await core.gateway.change(.createTable(Pairs.table("u", tablets: 0), ifNotExists: false), deadline: nil)
      for key in Int64(1)...20 {
        _ = try await PairTable("u", at: core).insert([[.int8(key), .int8(key)]])
      }
    }
    try insert(21...40, at: node, of: cluster)
    cluster.world.advance(nanoseconds: 10_000_000_000)
    try watch.settle()
    #expect(try count(at: node, of: cluster) == 40)
    try watch.checkStores()
    #expect(cluster.world.faults.probeCount("damaged replica rebuilt") == 1)
  }

  @Test("A new cluster begins only when all of its members are there")
  func founding() throws {
    let cluster = SimulatedCluster(seed: 3)
    try cluster.start(1)
    try cluster.start(2)
    cluster.world.advance(nanoseconds: 20_000_000_000)
    for node in 1...2 {
      let (isReady, reason) = try #require(cluster.registry.core(of: node)).readiness
      #expect(!isReady && reason.contains("all members have reported an empty data directory"))
      #expect(try cluster.run(on: node) { await $0.absentees() }?.contains("node 3 is not heard") == true)
    }
    // Who is replaced before the cluster began is nobody's loss.
    cluster.crash(2)
    cluster.lose(.folder, of: 2)
    try cluster.start(3)
    try cluster.start(2)
    try ClusterWatch(cluster).settle()
  }

  @Test(
    "A new cluster begins although nodes crash or join, and links break during its first start",
    arguments: Seed.numbers(20))
  func foundingUnderFaults(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed, size: seed % 5 == 0 ? 5 : 3)
    let watch = ClusterWatch(cluster)
    let plan = FaultPlan(
      families: [.crash, .blackout, .partition, .oneWay, .reset] + (seed % 4 == 1 ? [] : [.join, .pause, .slowDisk]),
      intervalNanoseconds: 5_000_000 << (seed % 6))
    var nemesis = Nemesis(plan: plan, seed: seed, now: 0)
    for node in cluster.members { cluster.launch(node) }
    for _ in 0..<400 {
      cluster.world.advance(nanoseconds: plan.intervalNanoseconds / 20)
      try watch.look()
      nemesis.step(cluster)
    }
    try nemesis.healAll(cluster)
    try cluster.awaitChanges()
    try watch.settle()
    try OpenSession(on: 1, of: cluster).run("CREATE TABLE t AS SELECT 1")
    for node in cluster.members {
      #expect(try OpenSession(on: node, of: cluster).run("SELECT count(*) FROM t") == "1", "SEED=\(seed)")
    }
  }

  @Test("Workloads stay correct while a node loses data")
  func workloads() async throws {
    let faults = FaultPlan(families: [.dataLoss, .crash, .blackout], intervalNanoseconds: 600_000_000)
    try await Workloads.run(share: 2, seeds: 1...2, under: faults) { $0.mostlyHit("damaged replica rebuilt") }
  }

  private func insert(_ keys: ClosedRange<Int64>, at node: Int, of cluster: SimulatedCluster) throws {
    for key in keys {
      try cluster.run(on: node) { core in
        _ = try await PairTable("t", at: core).insert([[.int8(key), .int8(key)]])
      }
    }
  }

  private func count(at node: Int, of cluster: SimulatedCluster) throws -> Int {
    try cluster.run(on: node) { core in try await PairTable("t", at: core).readAll().count }
  }
}
