import Keys
import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("While one node's disk is sick")
struct SickDiskTests {
  private static let second: UInt64 = 1_000_000_000

  @Test("every statement ends within five seconds, if its syncs hang", arguments: 1...3, 1...3)
  func stalled(seed: UInt64, sick: Int) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: seed)
    let session = try OpenSession(on: sick % 3 + 1, of: cluster)
    try session.run("INSERT INTO t VALUES (1, 0)")
    cluster.world.disk(of: sick).slowFactor = 10_000_000
    // Longer than a preferred leader is left alone.
    for round in 1...8 {
      for sql in ["UPDATE t SET v = v + 1 WHERE k = 1", "SELECT v FROM t", "CREATE TABLE u\(round) (k int)"] {
        let taken = try time(of: sql, in: session, cluster)
        #expect(taken < (round == 1 ? 5 * Self.second : Self.second / 2), "\(sql), round \(round), SEED=\(seed)")
      }
      cluster.advance(seconds: 9)
    }
    #expect(try cluster.run(on: sick) { $0.tablets.isDiskStalled })
    cluster.crash(sick, .powerCut)
    cluster.world.disk(of: sick).slowFactor = 1
    try cluster.start(sick)
    try watch.settle()
    #expect(try OpenSession(on: sick, of: cluster).run("SELECT v FROM t") == "8")
  }

  @Test("it sends its own clients away and frees their rows, if its syncs hang and the catalog changes")
  func stalledGateway() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let sick = try cluster.leaderOfTable() % 3 + 1
    let (own, other) = (try OpenSession(on: sick, of: cluster), try OpenSession(on: sick % 3 + 1, of: cluster))
    try own.run("INSERT INTO t VALUES (1, 0)")
    try own.run("BEGIN; UPDATE t SET v = 1")
    cluster.world.disk(of: sick).slowFactor = 10_000_000
    try other.run("CREATE TABLE u (k int)")
    let began = cluster.world.nowNanoseconds
    let error = #expect(throws: SQLError.self) { try own.run("UPDATE t SET v = 2") }
    #expect(error?.state == .cannotConnectNow)
    try other.run("UPDATE t SET v = 3")
    #expect(cluster.world.nowNanoseconds - began < Self.second)
  }

  @Test("it refuses to change the schema, if its syncs hang")
  func stalledDefinition() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let session = try OpenSession(on: 2, of: cluster)
    cluster.world.disk(of: 2).slowFactor = 10_000_000
    try session.run("INSERT INTO t VALUES (1, 0)")
    cluster.advance(seconds: 3)
    let error = #expect(throws: SQLError.self) { try session.run("ALTER TABLE t ADD w int") }
    #expect(error?.state == .cannotConnectNow)
    try session.run("INSERT INTO t VALUES (2, 0)")
  }

  @Test("commits become fast again, if its syncs are slow", arguments: 1...3)
  func slow(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    let sick = try cluster.leaderOfTable()
    let session = try OpenSession(on: sick % 3 + 1, of: cluster)
    try session.run("INSERT INTO t VALUES (1, 0)")
    cluster.world.disk(of: sick).slowFactor = 500
    let began = cluster.world.nowNanoseconds
    var times: [UInt64] = []
    while cluster.world.nowNanoseconds < began + 30 * Self.second {
      times.append(try time(of: "UPDATE t SET v = v + 1 WHERE k = 1", in: session, cluster))
      cluster.world.advance(nanoseconds: Self.second / 10)
    }
    #expect(times.max() ?? 0 < 5 * Self.second, "SEED=\(seed)")
    #expect(times.suffix(100).allSatisfy { $0 < Self.second / 5 }, "SEED=\(seed)")
    #expect(try session.run("SELECT v FROM t") == "\(times.count)")
  }

  @Test("the node ends, and no acknowledged write is lost, if a sync fails", arguments: 1...3)
  func failedSync(sick: Int) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    let session = try OpenSession(on: sick % 3 + 1, of: cluster)
    cluster.world.disk(of: sick).syncsToFail = .max
    let write = try session.start("INSERT INTO t VALUES (1, 0)")
    cluster.advance(seconds: 1)
    #expect(cluster.registry.takeFailure()?.hasPrefix("node \(sick) ended") == true)
    cluster.crash(sick, .kill)
    while cluster.registry.takeFailure() != nil {}
    _ = try write()
    cluster.world.disk(of: sick).syncsToFail = 0
    try cluster.start(sick)
    try watch.settle()
    try watch.checkStores()
    #expect(try OpenSession(on: sick, of: cluster).run("SELECT count(*) FROM t") == "1")
  }

  @Test("no leader leaves, if all disks are as slow")
  func allSlow() throws {
    var settings = SimulatedWorld.Settings()
    (settings.disk.syncNanoseconds, settings.disk.slowSyncOneIn) = (1_000_000...1_000_000, 0)
    let cluster = SimulatedCluster(seed: 1, world: settings)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE t (k bigint)")
    for node in cluster.members { cluster.world.disk(of: node).slowFactor = 500 }
    for key in 1...20 { try session.run("INSERT INTO t VALUES (\(key))") }
    #expect(cluster.world.faults.probeCount("a leader with a slow disk hands over") == 0)
  }

  @Test("a damaged leader and a follower without its disk are both rebuilt from the third", arguments: 1...3)
  func damagedLeader(seed: UInt64) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: seed)
    let leader = try cluster.leaderOfTable()
    let (empty, sound) = (leader % 3 + 1, (leader + 1) % 3 + 1)
    try OpenSession(on: sound, of: cluster).run("INSERT INTO t SELECT g, g FROM generate_series(1, 20) g")
    cluster.advance(seconds: 2)
    cluster.crash(empty)
    cluster.lose(.folder, of: empty)
    cluster.damageStore(of: try cluster.run(on: sound) { try PairTable("t", at: $0).tablets[0] }, on: leader)
    try cluster.start(empty)
    cluster.advance(seconds: 15)
    for node in cluster.members { #expect(try cluster.run(on: node) { await $0.tablets.rebuildCount } == 0) }
    #expect(cluster.world.faults.probeCount("a leader with a damaged store hands over") > 0)
    try watch.settle()
    try watch.checkStores()
    #expect(try OpenSession(on: leader, of: cluster).run("SELECT count(*) FROM t") == "20")
  }

  @Test("the scrubber finds damage that no statement reads", arguments: 1...3)
  func scrubs(node: Int) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 2) { settings in
      (settings.scrubTicks, settings.scrubBytesPerSecond) = ((first: 100, later: 1_000), 2_000)
    }
    try OpenSession(on: 1, of: cluster).run("INSERT INTO t SELECT g, g FROM generate_series(1, 20) g")
    cluster.advance(seconds: 5)
    cluster.damageStore(of: try cluster.run(on: 1) { try PairTable("t", at: $0).tablets[0] }, on: node)
    cluster.advance(seconds: 5)
    #expect(cluster.world.faults.probeCount("damaged replica rebuilt") == 0)
    cluster.advance(seconds: 30)
    #expect(cluster.world.faults.probeCount("damaged replica rebuilt") == 1)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("the scrubber leaves the only replica open")
  func scrubsAlone() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 2, size: 1) { $0.scrubTicks = (first: 100, later: 1_000) }
    try OpenSession(on: 1, of: cluster).run("INSERT INTO t VALUES (1, 1)")
    let tablet = try cluster.run(on: 1) { try PairTable("t", at: $0).tablets[0] }
    cluster.damageStore(of: tablet, on: 1)
    cluster.advance(seconds: 30)
    #expect(try cluster.run(on: 1) { await $0.tablets.host(of: tablet).isServing(tablet) })
    #expect(try cluster.run(on: 1) { $0.tablets.host(of: tablet).counters.damagedStores } == 1)
  }

  private func time(of sql: String, in session: OpenSession, _ cluster: SimulatedCluster) throws -> UInt64 {
    let began = cluster.world.nowNanoseconds
    try session.run(sql)
    return cluster.world.nowNanoseconds - began
  }
}
