import Executor
import Keys
import Node
import Operations
import Schema
import Simulation
import Testing
import Values

@Suite("Tablets that are merged")
struct MergeTests {
  /// A table of two tablets with 100 rows.
  private static func cluster(seed: UInt64) throws -> (SimulatedCluster, ClusterWatch) {
    let cluster = SimulatedCluster(seed: seed)
    // Its rows come in several pieces.
    cluster.tuneTablets = { ($0.splitPauseNanoseconds, $0.takenBytesMax) = (300_000_000, 500) }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    _ = try run("CREATE TABLE t (k int PRIMARY KEY, v int) SPLIT AT VALUES ((50))", cluster)
    _ = try run("INSERT INTO t SELECT i, 0 FROM generate_series(1, 100) i", cluster)
    return (cluster, watch)
  }

  private static func run(_ sql: String, _ cluster: SimulatedCluster, on node: Int = 1) throws -> [Row] {
    try cluster.run(on: node) { try await $0.run(sql, timeout: "60s") }
  }

  private static func tablets(_ cluster: SimulatedCluster) throws -> [TabletID] {
    try cluster.run(on: 1) { try PairTable("t", at: $0).tablets }
  }

  private static func merge(_ cluster: SimulatedCluster, on node: Int = 1) throws -> [Row] {
    let first = try tablets(cluster)[0]
    return try run("SELECT apus_merge_tablet(\(first.rawValue))", cluster, on: node)
  }

  @Test("have all rows in one tablet, with their history, and statements go on", arguments: 1...4)
  func besideOthers(seed: UInt64) throws {
    let (cluster, watch) = try Self.cluster(seed: seed)
    cluster.world.advance(nanoseconds: 3_000_000_000)
    _ = try Self.run("UPDATE t SET v = 1; DELETE FROM t WHERE k % 10 = 0", cluster)
    let before = try Self.tablets(cluster)
    let merged = try cluster.run(on: 1) { core in
      let session = try await core.openSession(timeout: "60s")
      _ = try await session.run("BEGIN ISOLATION LEVEL REPEATABLE READ")
      let first = try await session.run("SELECT * FROM t ORDER BY k")
      let writer = Task(executorPreference: core.runtime.loops[0]) {
        var count = 0
        while try PairTable("t", at: core).tablets.count > 1 || count < 20 {
          // One that needs both tablets could keep them from being merged: then it would be tried again.
          _ = try await core.run("UPDATE t SET v = v + 1 WHERE k = \(count % 2 == 0 ? 1 : 99)", timeout: "60s")
          count += 1
        }
        return count
      }
      let new = try await core.run("SELECT apus_merge_tablet(\(before[0].rawValue))", timeout: "60s")
      let count = try await writer.value
      let second = try await session.run("SELECT * FROM t ORDER BY k")
      _ = try await session.run("COMMIT")
      return (new: "\(new)", count: count, isSame: "\(first)" == "\(second)")
    }
    let after = try Self.tablets(cluster)
    #expect(before.count == 2 && after.count == 1 && !before.contains(after[0]), "SEED=\(seed)")
    #expect(merged.new == "\([[Datum.int8(Int64(after[0].rawValue))]])", "SEED=\(seed)")
    #expect(merged.isSame, "a snapshot sees the same before and after, SEED=\(seed)")
    let found = try Self.run("SELECT count(*), sum(v) FROM t", cluster, on: 2)
    #expect("\(found)" == "\([[Datum.int8(90), .int8(Int64(90 + merged.count))]])", "SEED=\(seed)")
    try watch.settle()
    try watch.checkStores()
    // Those that were merged are kept for requests whose answers were lost, and then go.
    cluster.world.advance(nanoseconds: 130_000_000_000)
    try watch.settle()
    try watch.checkStores()
    let areGone = try cluster.run(on: 2) { [before] core in
      before.allSatisfy { core.catalog.current.tablets[$0] == nil }
    }
    #expect(areGone)
    #expect("\(try Self.run("SELECT count(*) FROM t", cluster, on: 3))" == "\([[Datum.int8(90)]])", "SEED=\(seed)")
  }

  @Test("can be read as they were before")
  func history() throws {
    let (cluster, watch) = try Self.cluster(seed: 9)
    cluster.world.advance(nanoseconds: 5_000_000_000)
    _ = try Self.run("DELETE FROM t WHERE k > 10", cluster)
    _ = try Self.merge(cluster)
    let past = "SELECT count(*) FROM t AS OF SYSTEM TIME '-4s'"
    #expect("\(try Self.run(past, cluster))" == "\([[Datum.int8(100)]])")
    #expect("\(try Self.run("SELECT count(*) FROM t", cluster))" == "\([[Datum.int8(10)]])")
    try watch.settle()
  }

  /// All nodes lose power at some moment of a merge. It goes on, or the two tablets do.
  @Test("survive a power cut at every step of that", arguments: 0..<24)
  func crashes(step: Int) throws {
    let seed = UInt64(step + 1)
    let (cluster, watch) = try Self.cluster(seed: seed)
    let world = cluster.world
    let first = try Self.tablets(cluster)[0]
    _ = try cluster.run(on: 1) { core in
      core.runtime.loops[0].spawn {
        _ = try? await core.run("SELECT apus_merge_tablet(\(first.rawValue))", timeout: "60s")
      }
    }
    let count = { world.faults.probeCount("a tablet is surrendered to another one") }
    try #require(world.run(until: { count() > 0 }, limitNanoseconds: 60_000_000_000), "no merge, SEED=\(seed)")
    world.advance(nanoseconds: UInt64(step) * UInt64(step) * 500_000)
    for node in cluster.members { cluster.crash(node, .powerCut) }
    for node in cluster.members { cluster.launch(node) }
    try watch.settle()
    func isWhole(_ rows: Int64) throws {
      let found = try Self.run("SELECT count(*), sum(k) FROM t", cluster, on: 2)
      #expect("\(found)" == "\([[Datum.int8(rows), .int8(rows * (rows + 1) / 2)]])", "SEED=\(seed)")
    }
    try isWhole(100)
    _ = try Self.run("INSERT INTO t SELECT i, 0 FROM generate_series(101, 120) i; UPDATE t SET v = 7", cluster)
    try isWhole(120)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("go on as two where a transaction has something there for long, and it loses nothing")
  func busy() throws {
    let (cluster, watch) = try Self.cluster(seed: 5)
    let first = try Self.tablets(cluster)[0]
    let error = try cluster.run(on: 1) { core -> SQLError? in
      let transaction = core.gateway.begin(TransactionOptions())
      let table = try PairTable("t", at: core).table
      _ = try await transaction.write(
        TableMutation(
          table: table.id, schemaVersion: table.version,
          mutation: .insert(rows: [[.int4(1_000), .int4(0)]], onConflict: .fail), returning: nil), deadline: nil)
      var refusal: SQLError?
      do {
        _ = try await core.run("SELECT apus_merge_tablet(\(first.rawValue))", timeout: "60s")
      } catch let error as SQLError { refusal = error }
      try await transaction.commit(deadline: nil)
      return refusal
    }
    #expect(error?.message.hasSuffix("could not be merged now") == true, "\(String(describing: error))")
    #expect("\(try Self.run("SELECT count(*) FROM t", cluster))" == "\([[Datum.int8(101)]])")
    #expect(try Self.tablets(cluster).count == 2)
    // Nothing is in the way any more.
    cluster.world.advance(nanoseconds: 1_000_000_000)
    _ = try Self.merge(cluster, on: 3)
    #expect("\(try Self.run("SELECT count(*) FROM t", cluster))" == "\([[Datum.int8(101)]])")
    #expect(try Self.tablets(cluster).count == 1)
    try watch.settle()
    try watch.checkStores()
  }

  @Test("are merged by themselves once they are small and quiet, unless a user has split them")
  func quiet() throws {
    let cluster = SimulatedCluster(seed: 3)
    cluster.tuneTablets = { ($0.workTicks, $0.mergeQuietLooks) = (5, 3) }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    _ = try Self.run("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)", cluster)
    _ = try Self.run("CREATE TABLE own (k int PRIMARY KEY) SPLIT AT VALUES ((5))", cluster)
    _ = try Self.run("ALTER TABLE t SPLIT AT VALUES ((30))", cluster)
    try cluster.run(on: 1) { core in
      for name in ["t", "own"] {
        let table = try PairTable(name, at: core)
        let key = try table.table.documentKey(keyValues: [.int4(60)])
        _ = try await core.gateway.change(
          .splitTablet(table.tablets[1], .plan(key: key, isAutomatic: true)), deadline: nil)
      }
    }
    try watch.settle()
    #expect(try Self.tablets(cluster).count == 3)
    cluster.world.advance(nanoseconds: 20_000_000_000)
    #expect(try Self.tablets(cluster).count == 2)
    #expect(try cluster.run(on: 1) { try PairTable("own", at: $0).tablets }.count == 2, "it was asked for")
    #expect("\(try Self.run("SELECT count(*) FROM t", cluster))" == "\([[Datum.int8(100)]])")
    try watch.settle()
    try watch.checkStores()
  }

  @Test("are right whatever else happens", arguments: Workloads.share(1))
  func besideFaults(workload: WorkloadKind) throws {
    let index = try #require(WorkloadKind.allCases.firstIndex(of: workload))
    var settings = SimulationRun.Settings(workload: workload)
    settings.families = [.merge, .merge, .split, .crash, .partition]
    _ = try SimulationRun.run(seed: UInt64(index + 1), settings: settings)
  }

  @Test("are all tablets of a table, if it is asked for")
  func wholeTable() throws {
    let (cluster, watch) = try Self.cluster(seed: 6)
    _ = try Self.run("ALTER TABLE t SPLIT INTO 4 TABLETS", cluster)
    #expect("\(try Self.run("SELECT apus_merge_tablets('t'::regclass)", cluster))" == "\([[Datum.int8(1)]])")
    #expect("\(try Self.run("SELECT count(*) FROM t", cluster))" == "\([[Datum.int8(100)]])")
    try watch.settle()
    try watch.checkStores()
  }
}
