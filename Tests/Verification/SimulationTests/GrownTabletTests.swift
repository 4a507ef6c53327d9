import Executor
import Keys
import Node
import Operations
import Runtime
import Schema
import Simulation
import Tablet
import TestSupport
import Testing
import Values

@Suite("Tablets that grow")
struct GrownTabletTests {
  private static func tune(_ tablets: inout TabletSettings) {
    tablets.splitBytes = 6_000
    tablets.splitTicks = 2
    tablets.splitPauseNanoseconds = 300_000_000
    tablets.garbageBytesMin = 1_000
    tablets.dropTicks = 5
    // Only in the last test transactions spill.
    tablets.spillBytes = 64 << 20
    tablets.crowdedSpillBytes = 64 << 20
  }

  private static func run(_ sql: String, _ cluster: SimulatedCluster, on node: Int = 2) throws -> [Row] {
    let before = Dictionary(uniqueKeysWithValues: cluster.world.faults.probeCounts.map { ($0.name, $0.count) })
    do {
      return try cluster.run(on: node) { try await $0.run(sql, timeout: "60s") }
    } catch {
      // What happened while it waited.
      let news = cluster.world.faults.probeCounts.filter { $0.count > before[$0.name] ?? 0 }
        .map { "\($0.name) \($0.count - (before[$0.name] ?? 0))" }
      throw cluster.failed("\(sql) at node \(node): \(error)\n  \(news.joined(separator: "\n  "))")
    }
  }

  private static func tabletCount(_ cluster: SimulatedCluster, on node: Int = 2) throws -> Int {
    try cluster.run(on: node) { $0.catalog.current.tablets.count }
  }

  private static func isWhole(_ cluster: SimulatedCluster, on node: Int = 2, rows: Int64) throws -> Bool {
    let found = try run("SELECT count(*), sum(v) FROM t", cluster, on: node)
    return "\(found)" == "\([[Datum.int8(rows), Datum.int8(rows * (rows + 1) / 2)]])"
  }

  private static func grown(
    seed: UInt64, rows: Int, spills: Bool = false, tickNanoseconds: UInt64? = nil
  ) throws -> (SimulatedCluster, ClusterWatch) {
    let cluster = SimulatedCluster(seed: seed)
    cluster.tuneTablets = { tablets in
      tune(&tablets)
      if spills { (tablets.spillBytes, tablets.crowdedSpillBytes) = (1, 1) }
      if let tickNanoseconds { (tablets.tickNanoseconds, tablets.dropTicks) = (tickNanoseconds, 1) }
    }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    _ = try run("CREATE TABLE t (k int PRIMARY KEY, v int); CREATE INDEX ON t (v)", cluster)
    for start in stride(from: 1, through: rows, by: 25) {
      _ = try run("INSERT INTO t SELECT i, i FROM generate_series(\(start), \(start + 24)) i", cluster)
    }
    return (cluster, watch)
  }

  @Test("are cut in two, again and again, while they are read and written", arguments: 1...4)
  func grows(seed: UInt64) throws {
    let (cluster, watch) = try Self.grown(seed: seed, rows: 300)
    for step in 0... {
      try #require(step < 300, "it is not cut, SEED=\(seed)")
      #expect(try Self.isWhole(cluster, on: step % 3 + 1, rows: 300), "step \(step), SEED=\(seed)")
      let update = "UPDATE t SET v = v WHERE k BETWEEN \(step) AND \(step + 40)"
      _ = try Self.run(update, cluster, on: (step + 1) % 3 + 1)
      // One that cannot run again unnoticed.
      _ = try Self.run(
        "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM t WHERE k = 1; \(update); COMMIT", cluster,
        on: (step + 2) % 3 + 1)
      cluster.world.advance(nanoseconds: 100_000_000)
      try watch.look()
      if try Self.tabletCount(cluster) >= 5 { break }
    }
    try watch.settle()
    try watch.checkStores()
    #expect(try Self.isWhole(cluster, rows: 300), "SEED=\(seed)")
    let found = try Self.run("SELECT k FROM t WHERE v = 222", cluster)
    #expect("\(found)" == "\([[Datum.int4(222)]])", "SEED=\(seed)")
  }

  /// Rows and their index entries reach a tablet in one batch. In some of these runs a split falls between the two.
  @Test("keep the rows of a statement that is under way", arguments: 1...50)
  func underWay(seed: UInt64) throws {
    let (cluster, _) = try Self.grown(seed: seed, rows: 300)
    #expect(try Self.isWhole(cluster, rows: 300), "SEED=\(seed)")
    let entries = try Self.run("SELECT count(*) FROM t WHERE v > 0", cluster)
    #expect(entries.first?.first?.integer == 300, "SEED=\(seed)")
  }

  @Test("are cut in a distributed table, too")
  func distributed() throws {
    let (cluster, _) = try Self.grown(seed: 1, rows: 0)
    _ = try Self.run("SELECT create_distributed_table('t', 'k', shard_count => 1)", cluster)
    _ = try Self.run("INSERT INTO t SELECT i, i FROM generate_series(1, 300) i", cluster)
    for step in 0... {
      try #require(step < 300, "it is not cut")
      if try !Self.run("SELECT FROM sys.tables WHERE table_name = 't' AND tablets > 1", cluster).isEmpty { break }
      cluster.world.advance(nanoseconds: 100_000_000)
    }
    #expect(try Self.isWhole(cluster, rows: 300))
  }

  /// All nodes lose power at some moment of a cut: nothing that was there may be missing, and the cut goes on.
  @Test("survive a power cut at every step of that", arguments: 0..<16)
  func crashes(step: Int) throws {
    let seed = UInt64(step + 1)
    let (cluster, watch) = try Self.grown(seed: seed, rows: 200)
    let world = cluster.world
    let count = { world.faults.probeCount("a tablet is cut in two") }
    let before = count()
    let isCut = world.run(until: { count() > before }, limitNanoseconds: 60_000_000_000)
    try #require(isCut, "no cut, SEED=\(seed)")
    world.advance(nanoseconds: UInt64(step) * UInt64(step) * 1_000_000)
    for node in cluster.members { cluster.crash(node, .powerCut) }
    for node in cluster.members { cluster.launch(node) }
    try watch.settle()
    #expect(try Self.isWhole(cluster, rows: 200), "SEED=\(seed)")
    _ = try Self.run("INSERT INTO t SELECT i, i FROM generate_series(201, 250) i", cluster)
    for look in 0... {
      try #require(look < 300, "there is one tablet, SEED=\(seed)")
      world.advance(nanoseconds: 100_000_000)
      if try Self.tabletCount(cluster) > 1 { break }
    }
    try watch.settle()
    try watch.checkStores()
    #expect(try Self.isWhole(cluster, rows: 250), "SEED=\(seed)")
  }

  /// Its catalog is current sooner than its logs are. What it needs for the replicas that it has yet to make must stay until then.
  @Test("are cut at a node that was away, too, and it has all rows", arguments: 1...6)
  func away(seed: UInt64) throws {
    let (cluster, watch) = try Self.grown(seed: seed, rows: 150, tickNanoseconds: 10_000_000)
    func awaitTablets(_ count: Int) throws {
      for look in 0... {
        let found = try Self.tabletCount(cluster)
        if found >= count { return }
        try #require(look < 600, "there are \(found) tablets, not \(count), SEED=\(seed)")
        cluster.world.advance(nanoseconds: 100_000_000)
      }
    }
    try awaitTablets(2)
    try watch.settle()
    let before = try Self.tabletCount(cluster)
    cluster.crash(3, .kill)
    for start in stride(from: 151, through: 400, by: 25) {
      _ = try Self.run("INSERT INTO t SELECT i, i FROM generate_series(\(start), \(start + 24)) i", cluster)
    }
    try awaitTablets(before + 1)
    try cluster.start(3)
    try watch.settle()
    try watch.checkStores()
    #expect(try Self.isWhole(cluster, on: 3, rows: 400), "SEED=\(seed)")
  }

  @Test("cost a transaction nothing that is open meanwhile")
  func waits() throws {
    let (cluster, watch) = try Self.grown(seed: 7, rows: 25)
    try cluster.run(on: 1) { core in
      let session = try await core.openSession(timeout: "60s")
      _ = try await session.run("BEGIN; INSERT INTO t VALUES (1000, 0)")
      // Others let it grow meanwhile.
      for start in stride(from: 26, through: 276, by: 25) {
        let rows = "generate_series(\(start), \(start + 24)) i"
        _ = try await core.run("INSERT INTO t SELECT i, i FROM \(rows)", timeout: "60s")
      }
      _ = await core.runtime.loops[0].sleep(nanoseconds: 3_000_000_000)
      _ = try await session.run("COMMIT")
    }
    #expect("\(try Self.run("SELECT v FROM t WHERE k = 1000", cluster))" == "\([[Datum.int4(0)]])")
    for look in 0... {
      try #require(look < 300, "there is one tablet")
      cluster.world.advance(nanoseconds: 100_000_000)
      if try Self.tabletCount(cluster) > 1 { break }
    }
    try watch.settle()
    try watch.checkStores()
  }

  @Test(
    "go on where transactions spill", arguments: Seed.numbers(1))
  func spills(seed: UInt64) throws {
    let (cluster, watch) = try Self.grown(seed: seed, rows: 300, spills: true)
    for step in 0..<60 {
      #expect(try Self.isWhole(cluster, on: step % 3 + 1, rows: 300), "step \(step), SEED=\(seed)")
      _ = try Self.run("UPDATE t SET v = v WHERE k BETWEEN \(step) AND \(step + 40)", cluster)
      cluster.world.advance(nanoseconds: 100_000_000)
    }
    try watch.settle()
    try watch.checkStores()
  }
}
