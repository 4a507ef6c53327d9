import Node
import Runtime
import Simulation
import TestSupport
import Testing

@Suite("A monotonic clock")
struct ClockRateTests {
  private static let fence = "a node is fenced for the rate of its clock"

  @Test(
    "that is off by one per cent fences no node, and no two leases overlap",
    arguments: [990_000, 1_010_000] as [UInt64])
  func withinBound(rate: UInt64) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    for key in 1...4 {
      let leader = try cluster.leaderOfTable()
      let others = cluster.members.filter { $0 != leader }
      for node in cluster.members {
        cluster.world.clock(of: node).ratePerMillion = node == leader ? rate : 2_000_000 - rate
      }
      try advance(seconds: 5, cluster, watch)
      try OpenSession(on: leader, of: cluster).run("INSERT INTO t VALUES (\(key), 0)")
      cluster.world.network.partition([[leader], others])
      try advance(seconds: 4, cluster, watch)
      #expect(try OpenSession(on: others[0], of: cluster).run("SELECT count(*) FROM t") == "\(key)")
      cluster.world.network.heal()
      try watch.settle()
    }
    #expect(cluster.world.faults.probeCount(Self.fence) == 0)
  }

  @Test(
    "that is off by more fences its node, until it is right again",
    arguments: [900_000, 970_000, 1_030_000, 1_100_000] as [UInt64], [true, false])
  func beyondBound(rate: UInt64, leads: Bool) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 2)
    let leader = try cluster.leaderOfTable()
    let sick = leads ? leader : leader % 3 + 1
    let (own, other) = (try OpenSession(on: sick, of: cluster), try OpenSession(on: sick % 3 + 1, of: cluster))
    try own.run("INSERT INTO t VALUES (1, 0)")
    cluster.world.clock(of: sick).ratePerMillion = rate
    try advance(seconds: 10, cluster, watch)
    #expect(cluster.members.filter { cluster.registry.core(of: $0)?.transport.isFenced == true } == [sick])

    try other.run("UPDATE t SET v = 1; CREATE TABLE u (k bigint)")
    #expect(try cluster.leaderOfTable() != sick)
    #expect(throws: (any Error).self) { try own.run("SELECT v FROM t") }
    #expect(cluster.world.faults.probeCount(Self.fence) == 1)

    cluster.world.clock(of: sick).ratePerMillion = 1_000_000
    try watch.settle()
    #expect(try own.run("SELECT v FROM t") == "1")
  }

  @Test("is not blamed for wall clocks that are set again and again", arguments: Seed.numbers(2))
  func jumps(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    var random = Seed(seed)
    for _ in 0..<30 {
      for node in cluster.members {
        cluster.world.clock(of: node).wallOffsetMicroseconds = .random(in: -200_000...200_000, using: &random)
      }
      cluster.advance(seconds: 1)
    }
    #expect(cluster.world.faults.probeCount(Self.fence) == 0, "SEED=\(seed)")
  }

  /// The watch fails where two replicas serve at one instant.
  private func advance(seconds: Int, _ cluster: SimulatedCluster, _ watch: ClusterWatch) throws {
    for _ in 0..<50 * seconds {
      cluster.world.advance(nanoseconds: 20_000_000)
      try watch.look()
    }
  }
}
