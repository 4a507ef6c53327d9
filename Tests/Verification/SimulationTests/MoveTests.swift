import Keys
import Node
import Operations
import Runtime
import Schema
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

  private static func make(_ zones: [Int], seed: UInt64, tune: @escaping (inout TabletSettings) -> Void = { _ in })
    throws -> (SimulatedCluster, ClusterWatch)
  {
    let cluster = SimulatedCluster(seed: seed, size: 5)
    cluster.tuneTablets = tune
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
        "ALTER TABLESPACE pg_default SET (\(Self.placement([1, 2, 3])))",
        "CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE)",
        "CREATE TABLE u (k int PRIMARY KEY REFERENCES t)",
        "INSERT INTO t SELECT i, i FROM generate_series(1, 60) i",
        "INSERT INTO u VALUES (7)",
      ], on: cluster)
    let before = try cluster.run(on: 1) { try PairTable("t", at: $0).table.storage }
    try Self.run(["BEGIN; UPDATE t SET v = 1 WHERE k = 1; ALTER TABLE t SET TABLESPACE s; COMMIT"], on: cluster)
    try watch.settle()
    #expect(try cluster.run(on: 1) { try PairTable("t", at: $0).table.storage } == before, "no row is rewritten")
    #expect(try Self.storages(on: 4, cluster).count == 2, "u stays where it may be")
    cluster.world.advance(nanoseconds: 12_000_000_000)
    #expect(try !Self.storages(on: 1, cluster).contains(before.keyPrefix), "no row of t stays behind")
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

  @Test(
    "The relations of a tablespace share a tablet, which outlives the tablespace until the last has left",
    arguments: 1...3)
  func sharing(seed: UInt64) throws {
    let (cluster, watch) = try Self.make([3, 4, 5], seed: seed)
    func homes() throws -> [[UInt32]] {
      try cluster.run(on: 1) { core in
        core.catalog.current.tablets.values.filter {
          $0.home ?? TablespaceDescriptor.clusterID != TablespaceDescriptor.clusterID
        }
        .map { $0.members.map(\.rawValue).sorted() }
      }
    }
    try Self.run(
      [
        "DROP TABLE t", "CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE) TABLESPACE s", "TRUNCATE t",
        "CREATE TABLE u (k int REFERENCES t) TABLESPACE s", "CREATE INDEX ON u (k)",
        "INSERT INTO t SELECT i, i FROM generate_series(1, 60) i",
      ], on: cluster)
    try watch.settle()
    #expect(try homes() == [[3, 4, 5]] && Self.homes(in: cluster) == [3, 4, 5])
    #expect(
      try Self.run(["SELECT DISTINCT tablet_id FROM sys.tablets WHERE table_name IS NOT NULL"], on: cluster).count == 1)
    try Self.run(
      [
        "ALTER TABLESPACE pg_default SET (\(Self.placement([1, 2, 3])))", "DROP TABLE u",
        "ALTER TABLE t SET TABLESPACE pg_default",
        "DROP TABLESPACE s",
      ], on: cluster)
    try watch.settle()
    cluster.world.advance(nanoseconds: 10_000_000_000)
    try watch.checkStores()
    #expect(try homes() == [] && Self.homes(in: cluster) == [1, 2, 3] && Self.isWhole(cluster))
    #expect(try Self.run(["SELECT FROM t WHERE v = 9"], on: cluster).count == 1)
  }

  @Test(
    "A tablespace that its last table has left keeps no node from leaving, and takes tables again", arguments: 1...3)
  func emptied(seed: UInt64) throws {
    let (cluster, watch) = try Self.make([3, 4, 5], seed: seed)
    let fill = [
      "CREATE TABLE t (k int PRIMARY KEY, v int) TABLESPACE s",
      "INSERT INTO t SELECT i, i FROM generate_series(1, 60) i",
    ]
    try Self.run(
      ["ALTER TABLESPACE pg_default SET (\(Self.placement([1, 2, 3])))", "DROP TABLE t"] + fill, on: cluster)
    // This replica has yet to make its part of the splits when the shared tablets lose their keys.
    cluster.crash(3, .kill)
    try Self.run(["ALTER TABLE t SET TABLESPACE pg_default"], on: cluster)
    cluster.world.advance(nanoseconds: 15_000_000_000)
    try cluster.start(3)
    cluster.world.advance(nanoseconds: 130_000_000_000)
    // Those of the dropped table keep no node either: they go when it is drained.
    let held = try cluster.run(on: 5) { core in
      Set(await core.tablets.status().map(\.tablet)).subtracting(core.catalog.current.droppedTabletsToKeep())
    }
    #expect(try held == [.catalog] && Self.isWhole(cluster))
    try Self.run(["ALTER TABLE t RENAME TO u"] + fill, on: cluster)
    try watch.settle()
    try watch.checkStores()
    #expect(try Self.homes(in: cluster) == [3, 4, 5] && Self.isWhole(cluster))
  }

  /// The relations of which the stores of a node have any row.
  private static func storages(on node: Int, _ cluster: SimulatedCluster) throws -> Set<[UInt8]> {
    try cluster.run(on: node) { core in
      var found: Set<[UInt8]> = []
      for tablet in await core.tablets.status().map(\.tablet) where tablet != .catalog {
        found.formUnion(try await core.tablets.host(of: tablet).versions(of: tablet).map { Array($0.key.prefix(8)) })
      }
      return found
    }
  }

  @Test("An index and a partition leave shared tablets, and what is left of these becomes one again")
  func partsLeave() throws {
    let (cluster, watch) = try Self.make([3, 4, 5], seed: 1) { ($0.workTicks, $0.mergeQuietLooks) = (5, 5) }
    try Self.run(
      [
        "CREATE TABLE u (k int PRIMARY KEY, v int)", "CREATE INDEX u_v ON u (v)", "INSERT INTO u VALUES (1, 2)",
        "CREATE TABLE p (k int PRIMARY KEY) PARTITION BY LIST (k)",
      ] + (1...4).map { "CREATE TABLE p\($0) PARTITION OF p FOR VALUES IN (\($0))" } + [
        "INSERT INTO p VALUES (1), (2), (3), (4)", "ALTER INDEX u_v SET TABLESPACE s",
        "ALTER TABLE p2 SET TABLESPACE s",
        "BEGIN; ALTER TABLE p4 SET TABLESPACE s; DROP TABLE p4; COMMIT",
      ], on: cluster)
    try watch.settle()
    func owners() throws -> [String] {
      try cluster.run(on: 1) { core in
        let catalog = core.catalog.current
        return catalog.tablets.values.filter(catalog.isCurrent).map { catalog.owner(of: $0)?.name ?? "" }.sorted()
      }
    }
    func sum() throws -> String { "\(try Self.run(["SELECT sum(k) FROM p"], on: cluster))" }
    #expect(try owners().filter { !$0.isEmpty } == ["p2", "t", "t", "u_v"] && sum() == "\([[Datum.int8(6)]])")
    try Self.run(["DROP TABLE p2"], on: cluster)
    for pause: UInt64 in [0, 2, 30] {
      cluster.world.advance(nanoseconds: pause * 1_000_000_000)
      #expect(try sum() == "\([[Datum.int8(4)]])", "after \(pause) s")
    }
    #expect(try owners() == ["", "t", "t", "u_v"] && Self.run(["SELECT FROM u WHERE v = 2"], on: cluster).count == 1)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("A move ends with its tablet, where that is merged before the new replica has come")
  func mergedInAMove() throws {
    let (cluster, watch) = try Self.make([1, 2, 3], seed: 1) { $0.takenBytesMax = 1 }
    let first = try cluster.run(on: 1) { try PairTable("t", at: $0).tablets[0] }
    _ = try cluster.run(on: 1) { core in
      core.runtime.loops[0].spawn {
        _ = try? await core.run("SELECT apus_merge_tablet(\(first.rawValue))", timeout: "60s")
      }
    }
    let surrenders = { cluster.world.faults.probeCount("a tablet is surrendered to another one") }
    let isSurrendered = cluster.world.run(until: { surrenders() > 0 }, limitNanoseconds: 10_000_000_000)
    try #require(isSurrendered)
    try Self.run(["ALTER TABLESPACE s SET (\(Self.placement([2, 3, 4])))"], on: cluster)
    try watch.settle(limitNanoseconds: 30_000_000_000)
    try watch.checkStores()
    #expect(try Self.isWhole(cluster) && Self.homes(in: cluster) == [2, 3, 4])
  }

  @Test("The catalog strikes a voter that has left a group just before its tablet was retired")
  func formerVoter() throws {
    let (cluster, watch) = try Self.make([1, 2, 3, 4, 5], seed: 1)
    try watch.settle()
    cluster.advance(seconds: 5)
    let first = try cluster.run(on: 1) { try PairTable("t", at: $0).tablets[0] }
    let catalog = try #require(cluster.registry.core(of: 2)).catalog
    let voters = try #require(catalog.current.tablets[first]).replicas.dropLast().map(\.replica)
    // The last step of a move. The mover rests until the catalog changes, so it does not record it.
    var voterCount = 5
    for _ in 0..<50 where voterCount == 5 {
      cluster.world.advance(nanoseconds: 20_000_000)
      guard let leader = try cluster.servingNodes()[first] else { continue }
      voterCount = try cluster.run(on: leader) { core in
        let host = core.tablets.host(of: first)
        _ = await host.membership(MembershipRequest(tablet: first, change: .vote(voters)))
        return await host.voters(of: first).count
      }
    }
    try #require(voterCount == 4 && catalog.current.tablets[first]?.replicas.count == 5)
    // A merge retires it, too, but takes several changes of the catalog.
    try Self.run(["DROP TABLE t"], on: cluster)
    let isStruck = cluster.world.run(
      until: { catalog.current.tablets[first]?.replicas.map(\.replica) == voters }, limitNanoseconds: 10_000_000_000)
    #expect(isStruck)
  }

  @Test("A copy keeps to its rate, tells the time that is left, and goes on where its connection broke")
  func resumes() throws {
    let (cluster, watch) = try Self.make([1, 2, 3], seed: 1) { tablets in
      (tablets.copyBytesPerSecond, tablets.chunkBytes, tablets.logTailBytes) = (400, 50, 0)
    }
    cluster.world.advance(nanoseconds: 1_000_000_000)
    try Self.run(["ALTER TABLESPACE s SET (\(Self.placement([2, 3, 4])))"], on: cluster)
    func copies() throws -> [CopyProgress] { try cluster.run(on: 4) { await $0.tablets.status().compactMap(\.copy) } }
    func copied() throws -> UInt64 { try copies().reduce(0) { $0 + $1.copiedBytes } }
    cluster.world.advance(nanoseconds: 3_000_000_000)
    let before = try copied()
    #expect(try (600...1_300).contains(before) && copies().allSatisfy { $0.secondsLeft ?? 0 > 1 })
    for node in 1...3 { cluster.world.network.reset(node, 4) }
    cluster.world.advance(nanoseconds: 1_200_000_000)
    #expect(try copied() > before)
    try watch.settle()
    try watch.checkStores()
    #expect(cluster.world.faults.probeCount("the copy of a checkpoint is resumed") > 0)
    #expect(try Self.isWhole(cluster))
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
        core.currentTablets.allSatisfy { tablet in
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
