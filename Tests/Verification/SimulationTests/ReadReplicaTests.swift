import Keys
import Node
import Schema
import Simulation
import Testing
import Values

@Suite("Read replicas")
struct ReadReplicaTests {
  private static func block(_ zone: Int) -> String {
    #"{"cloud": "sim", "region": "r", "zone": "z\#(zone)", "min_num_replicas": 1}"#
  }

  /// Node 1 is in zone z1, and so on: the first three vote, the fourth reads.
  private static let options = """
    replica_placement = '{"num_replicas": 3, "placement_blocks": [\(block(1)), \(block(2)), \(block(3))]}',
    read_replica_placement = '{"num_replicas": 1, "placement_blocks": [\(block(4))]}'
    """

  @discardableResult
  private static func run(_ sql: String, _ cluster: SimulatedCluster, on node: Int = 2) throws -> [Row] {
    try cluster.run(on: node) { try await $0.run(sql, timeout: "60s") }
  }

  /// The replicas of each of the table's tablets.
  private static func replicas(_ cluster: SimulatedCluster) throws -> [[ReplicaDescriptor]] {
    try cluster.run(on: 2) { core in
      let catalog = core.catalog.current
      return catalog.relation(schema: "public", name: "t").map { catalog.parts(of: $0).map(\.tablet.replicas) } ?? []
    }
  }

  private static func expectOneReader(_ cluster: SimulatedCluster, tablets: Int, _ seed: UInt64) throws {
    let replicas = try replicas(cluster)
    #expect(replicas.count == tablets, "SEED=\(seed)")
    for tablet in replicas {
      #expect(Set(tablet.filter(\.isVoter).map(\.node.rawValue)) == [1, 2, 3], "SEED=\(seed)")
      #expect(tablet.filter(\.isReader).map(\.node.rawValue) == [4], "SEED=\(seed)")
    }
  }

  @Test(
    "follow without a vote, serve reads, are cut with their tablet, and go when no rule wants them", arguments: 1...3)
  func live(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed, size: 5)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try Self.run("CREATE TABLESPACE s WITH (\(Self.options))", cluster)
    try Self.run("CREATE TABLE t (k int PRIMARY KEY, v int) TABLESPACE s", cluster)
    try Self.run("INSERT INTO t SELECT i, i FROM generate_series(1, 60) i", cluster)
    try watch.settle()
    try Self.expectOneReader(cluster, tablets: 1, seed)

    // Each read makes the replica ask for a closed time, which is good for the next one.
    cluster.world.advance(nanoseconds: 2_000_000_000)
    let served = { cluster.world.faults.probeCount("a follower serves a read") }
    for _ in 0..<3 {
      cluster.world.advance(nanoseconds: 500_000_000)
      let rows = try Self.run("SET apus.read_staleness = '1s'; SELECT count(*) FROM t", cluster, on: 4)
      #expect("\(rows)" == "\([[Datum.int8(60)]])", "SEED=\(seed)")
    }
    #expect(served() > 0, "SEED=\(seed)")

    try Self.run("ALTER TABLE t SPLIT AT VALUES ((30))", cluster)
    try watch.settle()
    try Self.expectOneReader(cluster, tablets: 2, seed)
    try watch.checkStores()

    // Two of three voters are gone: the reader must not make a majority of what is left.
    for node in [1, 3] { cluster.crash(node) }
    cluster.world.advance(nanoseconds: 20_000_000_000)
    let leads = try cluster.run(on: 4) { core in
      let tablets = try PairTable("t", at: core).tablets
      return await core.tablets.status().contains { $0.isLeader && tablets.contains($0.tablet) }
    }
    #expect(!leads, "SEED=\(seed)")
    for node in [1, 3] { try cluster.start(node) }
    try watch.settle()

    try Self.run("ALTER TABLESPACE s RESET (read_replica_placement)", cluster)
    for look in 0... {
      if try Self.replicas(cluster).allSatisfy({ $0.allSatisfy(\.isVoter) }) { break }
      try #require(look < 300, "the read replicas stay, SEED=\(seed)")
      cluster.world.advance(nanoseconds: 100_000_000)
    }
    try watch.settle()
    try watch.checkStores()
    #expect("\(try Self.run("SELECT count(*) FROM t", cluster))" == "\([[Datum.int8(60)]])", "SEED=\(seed)")
  }
}
