import Keys
import Node
import Runtime
import Simulation
import Tablet
import Testing
import Values

@Suite("Replicas that move")
struct MoveTests {
  /// One replica in each of these zones; node 1 is in zone z1, and so on.
  private static func placement(_ zones: [Int]) -> String {
    let blocks = zones.map { #"{"cloud": "sim", "region": "r", "zone": "z\#($0)", "min_num_replicas": 1}"# }
    return
      #"replica_placement = '{"num_replicas": \#(zones.count), "placement_blocks": [\#(blocks.joined(separator: ","))]}'"#
  }

  private static func make(_ zones: [Int], seed: UInt64) throws -> (SimulatedCluster, ClusterWatch) {
    let cluster = SimulatedCluster(seed: seed, size: 5)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try run(
      [
        "CREATE TABLESPACE s WITH (\(placement(zones)))",
        "CREATE TABLE t (k int PRIMARY KEY, v int) TABLESPACE s SPLIT INTO 2 TABLETS",
        "INSERT INTO t SELECT i, i FROM generate_series(1, 60) i",
      ], on: cluster)
    return (cluster, watch)
  }

  @discardableResult
  private static func run(_ statements: [String], on cluster: SimulatedCluster) throws -> [Row] {
    try cluster.run(on: 2) { core in
      var rows: [Row] = []
      for statement in statements { rows = try await core.run(statement, timeout: "60s") }
      return rows
    }
  }

  /// Whether all rows are there.
  private static func isWhole(_ cluster: SimulatedCluster) throws -> Bool {
    let row = try run(["SELECT count(*), sum(v) FROM t"], on: cluster).first ?? []
    guard row.count == 2, case .int8(60) = row[0], case .int8(1830) = row[1] else { return false }
    return true
  }

  /// The nodes that have replicas of `t`, as they say themselves.
  private static func homes(in cluster: SimulatedCluster) throws -> Set<Int> {
    var homes: Set<Int> = []
    for node in cluster.members where cluster.registry.core(of: node) != nil {
      let holds = try cluster.run(on: node) { core in
        guard let table = core.catalog.current.relation(schema: "public", name: "t") else { return false }
        let tablets = core.catalog.current.parts(of: table).map(\.tablet.id)
        return await core.tablets.status().contains { tablets.contains($0.tablet) }
      }
      if holds { homes.insert(node) }
    }
    return homes
  }

  @Test("A table follows its tablespace's rule, with crashes on the way, and is never anywhere else", arguments: 1...6)
  func follows(seed: UInt64) throws {
    let (cluster, watch) = try Self.make([1, 2, 3], seed: seed)
    #expect(try Self.homes(in: cluster) == [1, 2, 3])
    try Self.run(["ALTER TABLESPACE s SET (\(Self.placement([2, 3, 4])))"], on: cluster)
    var random = SeededRandom(seed: seed)
    let crashed = [1, 3, 4][Int(random.below(3))]
    let crashTime = Int(random.below(30))
    for step in 0... {
      try #require(step < 600, "the table does not arrive, SEED=\(seed)")
      if step == crashTime { cluster.crash(crashed) }
      if step == crashTime + 10 { try cluster.start(crashed) }
      cluster.world.advance(nanoseconds: 100_000_000)
      let homes = try Self.homes(in: cluster)
      try #require(!homes.contains(5), "a replica is where no rule ever allowed it, SEED=\(seed)")
      if homes == [2, 3, 4], step > crashTime + 10 { break }
    }
    try watch.settle()
    try watch.checkStores()
    #expect(try Self.isWhole(cluster), "SEED=\(seed)")
  }

  @Test("A table leaves the tablet that it shares, with its indexes and those who refer to it", arguments: 1...3)
  func leaves(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed, size: 5)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try Self.run(
      [
        "CREATE TABLESPACE s WITH (\(Self.placement([2, 3, 4])))",
        "CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE)",
        "CREATE TABLE u (k int PRIMARY KEY REFERENCES t)",
        "INSERT INTO t SELECT i, i FROM generate_series(1, 60) i",
        "INSERT INTO u VALUES (7)",
        "ALTER TABLE t SET TABLESPACE s",
      ], on: cluster)
    try watch.settle()
    #expect(try Self.isWhole(cluster) && Self.homes(in: cluster) == [2, 3, 4], "SEED=\(seed)")
    let found = try Self.run(["SELECT k FROM t WHERE v = 9"], on: cluster)
    #expect("\(found)" == "\([[Datum.int4(9)]])")
    for (statement, state) in [
      ("INSERT INTO t VALUES (61, 9)", SQLState.uniqueViolation), ("DELETE FROM t WHERE k = 7", .foreignKeyViolation),
      ("INSERT INTO u VALUES (99)", .foreignKeyViolation),
    ] {
      let error = #expect(throws: SQLError.self) { try Self.run([statement], on: cluster) }
      #expect(error?.state == state, "\(statement), SEED=\(seed)")
    }
    try watch.checkStores()
  }

  @Test("A node that stays away is replaced, and comes back to what it is to have then", arguments: [2, 4, 6])
  func replaces(seed: UInt64) throws {
    // In even seeds a node counts as gone after 1.5 s.
    let cluster = SimulatedCluster(seed: seed, size: 5)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try Self.run(
      [
        "CREATE TABLE t (k int PRIMARY KEY, v int) SPLIT INTO 4 TABLETS",
        "INSERT INTO t SELECT i, i FROM generate_series(1, 60) i",
      ], on: cluster)
    cluster.crash(5, .kill)
    func isReplaced() throws -> Bool {
      try cluster.run(on: 2) { core in
        core.catalog.current.tablets.values.allSatisfy { tablet in
          tablet.replicas.count == 3 && tablet.replicas.allSatisfy { $0.node != NodeID(5) && !$0.isJoining }
        }
      }
    }
    for step in 0... {
      try #require(step < 600, "node 5 is not replaced, SEED=\(seed)")
      cluster.world.advance(nanoseconds: 100_000_000)
      if try isReplaced() { break }
    }
    try cluster.start(5)
    try watch.settle()
    try watch.checkStores()
    #expect(try Self.isWhole(cluster), "SEED=\(seed)")
  }

  /// Two of five nodes are gone for good. Some tablets had two of their three replicas there, and wait for them.
  @Test("Tablets that have lost most of their replicas hold up the repair of no other one")
  func repairsBesideLost() throws {
    let cluster = SimulatedCluster(seed: 2, size: 5)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    try Self.run(["CREATE TABLE t (k int PRIMARY KEY, v int) SPLIT INTO 20 TABLETS"], on: cluster)
    for node in [4, 5] { cluster.crash(node, .kill) }
    let alive: Set<NodeID> = [NodeID(1), NodeID(2), NodeID(3)]
    func leftToDo() throws -> (lost: Int, unrepaired: Int) {
      try cluster.run(on: 2) { core in
        let homes = core.catalog.current.tablets.values.map { Set($0.replicas.filter(\.isVoter).map(\.node)) }
        let lost = homes.count { $0.intersection(alive).count < 2 }
        return (lost: lost, unrepaired: homes.count { $0 != alive } - lost)
      }
    }
    #expect(try leftToDo().lost > 2)
    for step in 0... {
      cluster.world.advance(nanoseconds: 100_000_000)
      let left = try leftToDo()
      if left.unrepaired == 0 { break }
      try #require(step < 400, "\(left.unrepaired) tablets are not repaired")
    }
  }
}
