import Keys
import Node
import Runtime
import Simulation
import Tablet
import Testing

@Suite("The store of a dropped tablet")
struct TrashTests {
  private let cluster = SimulatedCluster(seed: 5, size: 4)

  init() throws {
    cluster.tuneTablets = { $0.historyMicroseconds = 30_000_000 }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try run("CREATE TABLESPACE here WITH (\(Self.rule(zones: [1, 2, 3])))")
    try run("CREATE TABLE t (k int PRIMARY KEY) TABLESPACE here SPLIT AT VALUES ((5)); INSERT INTO t VALUES (1), (7)")
  }

  private static func rule(zones: [Int]) -> String {
    let blocks = zones.map { #"{"cloud": "sim", "region": "r", "zone": "z\#($0)", "min_num_replicas": 1}"# }
    return #"replica_placement = '{"num_replicas": 3, "placement_blocks": [\#(blocks.joined(separator: ", "))]}'"#
  }

  private func run(_ sql: String, thenWait seconds: UInt64 = 3) throws {
    _ = try cluster.run(on: 2) { try await $0.run(sql, timeout: "9s") }
    cluster.world.advance(nanoseconds: seconds * 1_000_000_000)
  }

  /// The stores in each node's trash.
  private func counts() throws -> [Int] {
    try (1...4).map { node in
      try cluster.run(on: node) { try $0.runtime.files.list("\($0.configuration.dataDirectory)/trash").count }
    }
  }

  @Test("stays in the trash for the history window, also across a restart")
  func window() throws {
    try run("DROP TABLE t", thenWait: 45)
    #expect(try counts() == [2, 2, 2, 0])
    cluster.crash(1, .kill)
    try cluster.start(1)
    cluster.world.advance(nanoseconds: 5_000_000_000)
    #expect(try counts() == [2, 2, 2, 0])
    cluster.world.advance(nanoseconds: 30_000_000_000)
    #expect(try counts() == [0, 0, 0, 0])
  }

  @Test("goes when the disk runs short")
  func shortDisk() throws {
    try run("DROP TABLE t", thenWait: 45)
    cluster.fillDisk(of: 3, leaving: 100 << 20)
    cluster.world.advance(nanoseconds: 3_000_000_000)
    #expect(try counts() == [2, 2, 0, 0])
  }

  @Test("goes when a rule comes to forbid the node")
  func changedRule() throws {
    try run("DROP TABLE t", thenWait: 45)
    try run("ALTER TABLESPACE here SET (\(Self.rule(zones: [2, 3, 4])))")
    #expect(try counts() == [0, 2, 2, 0])
  }

  @Test("is the only one that is kept: a replica that moves is deleted at once")
  func move() throws {
    try run("ALTER TABLESPACE here SET (\(Self.rule(zones: [2, 3, 4])))", thenWait: 25)
    let left = try cluster.run(on: 1) { core in
      let tablets = try PairTable("t", at: core).tablets
      return await core.tablets.status().map(\.tablet).filter(tablets.contains)
    }
    #expect(left.isEmpty)
    #expect(try counts() == [0, 0, 0, 0])
  }
}
