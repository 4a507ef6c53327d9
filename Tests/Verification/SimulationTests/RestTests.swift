import Keys
import Node
import Runtime
import Simulation
import Tablet
import Testing
import Values

@Suite("A group that rests")
struct RestTests {
  /// The Raft messages of all running nodes in the next second. The catalog's group has about 20.
  private func messageRate(of cluster: SimulatedCluster) -> UInt64 {
    func count() -> UInt64 {
      cluster.members.compactMap(cluster.registry.core).flatMap(\.tablets.hosts).reduce(0) { $0 + $1.counters.messages }
    }
    let before = count()
    cluster.advance(seconds: 1)
    return count() - before
  }

  private func writeToTwelveTablets(of cluster: SimulatedCluster) throws {
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE IF NOT EXISTS u (k int, PRIMARY KEY (k HASH)) SPLIT INTO 12 TABLETS")
    try session.run("INSERT INTO u SELECT (SELECT count(*) FROM u) + g FROM generate_series(1, 60) g")
  }

  @Test("does so beside a lost node, too, and brings it up to date without a request when it is back")
  func absentMember() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 3) { $0.restTicks = 10 }
    try writeToTwelveTablets(of: cluster)
    cluster.crash(3, .kill)
    try writeToTwelveTablets(of: cluster)
    cluster.advance(seconds: 10)
    #expect(messageRate(of: cluster) < 30)
    try cluster.start(3)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("keeps its leader where one follower reaches only the other")
  func partialPartition() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3) { $0.restTicks = 10 }
    let leader = try cluster.leaderOfTable()
    func term() throws -> UInt64? {
      try cluster.run(on: leader) { core in
        let tablet = try PairTable("t", at: core).tablets[0]
        return await core.tablets.status().first { $0.tablet == tablet }?.term
      }
    }
    let before = try term()
    cluster.world.network.cutBoth(leader, leader % 3 + 1)
    cluster.advance(seconds: 20)
    #expect(try term() == before)
  }

  @Test("shares its frames with all other groups until then", arguments: [12, 96])
  func sharedFrames(count: Int) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3) { $0 = TabletSettings() }
    try OpenSession(on: 1, of: cluster).run("CREATE TABLE u (k int, PRIMARY KEY (k HASH)) SPLIT INTO \(count) TABLETS")
    cluster.advance(seconds: 8)
    let hosts = cluster.members.compactMap(cluster.registry.core).flatMap(\.tablets.hosts)
    let before = hosts.reduce(0) { $0 + $1.counters.frames }
    let messages = messageRate(of: cluster)
    let frames = hosts.reduce(0) { $0 + $1.counters.frames } - before
    // Each of five ticks has one frame and its answer for each of six directions.
    #expect(messages > 16 * count && frames < 80, "\(messages) messages in \(frames) frames")
  }

  @Test("gets each tick again when it wakes, also where so many rest that they take turns")
  func wakesOutOfTurn() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3) { settings in
      settings = TabletSettings()
      settings.restTicks = 15
    }
    let session = try OpenSession(on: 1, of: cluster)
    let tables = ["u", "v", "w"]
    for table in tables { try session.run("CREATE TABLE \(table) (k int, PRIMARY KEY (k HASH)) SPLIT INTO 90 TABLETS") }
    cluster.advance(seconds: 10)
    #expect(messageRate(of: cluster) < 30)
    try session.run("SELECT count(*) FROM u")
    #expect(messageRate(of: cluster) > 16 * 90)
    cluster.crash(3, .kill)
    try session.run("SET statement_timeout = '10s'")
    #expect(try session.run(tables.map { "TABLE \($0)" }.joined(separator: " UNION ALL ")) == "")
  }

  @Test("answers its first read after one round, and none without a majority", arguments: [false, true])
  func firstRead(isCutOff: Bool) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3) { $0.restTicks = 10 }
    cluster.advance(seconds: 10)
    let leader = try cluster.leaderOfTable()
    for other in cluster.members where isCutOff && other != leader { cluster.world.network.cutBoth(leader, other) }
    let isServed = try cluster.run(on: leader) { core in
      let tablet = try PairTable("t", at: core).tablets[0]
      // The leader's old horizon covers this time.
      let time = core.clock.now().subtracting(microseconds: 10_000_000)
      let request = ExportRequest(tablet: tablet, ranges: [], since: nil, time: time)
      return if case .done = await core.tablets.host(of: tablet).export(request) { true } else { false }
    }
    #expect(isServed == !isCutOff)
  }

  @Test("does so early where many are awake", arguments: [false, true])
  func manyAwake(isCrowded: Bool) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3) { $0.awakeReplicasMax = isCrowded ? 1 : 256 }
    try writeToTwelveTablets(of: cluster)
    cluster.advance(seconds: 8)
    let rate = messageRate(of: cluster)
    #expect(isCrowded ? rate < 30 : rate > 240, "\(rate) messages")
  }

  @Test("elects another leader when the leader's node is lost, without any request", arguments: [true, false])
  func losesLeader(isSilent: Bool) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3)
    cluster.world.advance(nanoseconds: 45_000_000_000)
    let leader = try cluster.leaderOfTable()
    let before = cluster.world.faults.probeCount("a replica wakes")
    cluster.crash(leader, isSilent ? .powerCut : .kill)
    cluster.world.advance(nanoseconds: isSilent ? 5_000_000_000 : 1_500_000_000)
    #expect(try cluster.leaderOfTable() != leader)
    #expect(cluster.world.faults.probeCount("a replica wakes") > before)
  }
}
