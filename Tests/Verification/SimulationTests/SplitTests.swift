import Executor
import Node
import Operations
import Schema
import Simulation
import Testing
import Values

@Suite("ALTER TABLE … SPLIT")
struct SplitTests {
  @Test("cuts tablets while others write to them, and loses none of their rows")
  func besideWriters() throws {
    let cluster = SimulatedCluster(seed: 4)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    let (acknowledged, kept) = try cluster.run(on: 1) { core in
      _ = try await core.run("CREATE TABLE t (k int PRIMARY KEY) SPLIT AT VALUES ((50))", timeout: "60s")
      _ = try await core.run("INSERT INTO t SELECT generate_series(1, 100)", timeout: "60s")
      let writer = Task(executorPreference: core.runtime.loops[0]) {
        var count = 0
        while try PairTable("t", at: core).tablets.count < 3 {
          _ = try await core.run("INSERT INTO t VALUES (\(1_000 + count))", timeout: "60s")
          count += 1
        }
        return count
      }
      await core.runtime.loops[0].sleep(nanoseconds: 100_000_000)
      _ = try await core.run("ALTER TABLE t SPLIT INTO 3 TABLETS", timeout: "60s")
      let count = try await writer.value
      return (count, try await core.run("SELECT count(*) FROM t", timeout: "60s"))
    }
    #expect(acknowledged > 10)
    #expect("\(kept)" == "\([[Datum.int8(Int64(100 + acknowledged))]])")
    try watch.settle()
  }

  @Test("cuts a tablet whose writers never leave its memtable small")
  func underLoad() throws {
    let cluster = SimulatedCluster(seed: 4)
    cluster.tuneTablets = { $0.splitMemtableBytesMax = 500 }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let tabletCount = try cluster.run(on: 1) { core in
      _ = try await core.run("CREATE TABLE t (k int PRIMARY KEY, v text)", timeout: "60s")
      _ = try await core.run("INSERT INTO t VALUES (1, 'a')", timeout: "60s")
      let writer = Task(executorPreference: core.runtime.loops[0]) {
        while !Task.isCancelled {
          _ = try await core.run("UPDATE t SET v = repeat('x', 600)", timeout: "60s")
          await core.runtime.loops[0].sleep(nanoseconds: 10_000_000)
        }
      }
      defer { writer.cancel() }
      _ = try await core.run("ALTER TABLE t SPLIT AT VALUES ((50))", timeout: "30s")
      return try PairTable("t", at: core).tablets.count
    }
    #expect(tabletCount == 2)
  }

  /// Node 3 is away while the tablet is cut, and gets a copy from behind the cut. Node 2 goes for good before it has said that it
  /// has the new tablet. The two that are left are a majority, and one of them has all rows.
  @Test("goes on where one node has missed the cut and another one is lost", arguments: 1...3)
  func lostWithItsCopy(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed)
    cluster.tuneTablets = { settings in
      settings.logTailBytes = 0
      settings.backlogNanoseconds = 0
    }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    _ = try cluster.run(on: 1) { core in
      try await core.run(
        "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 50)", timeout: "60s")
    }
    cluster.crash(3, .kill)
    let cuts = { cluster.world.faults.probeCount("a tablet is cut in two") }
    try cluster.run(on: 1) { core in
      _ = try await core.run("INSERT INTO t SELECT generate_series(51, 100)", timeout: "60s")
      core.runtime.loops[0].spawn { _ = try? await core.run("ALTER TABLE t SPLIT AT VALUES ((50))", timeout: "60s") }
    }
    let isCut = cluster.world.run(until: { cuts() == 2 }, limitNanoseconds: 60_000_000_000)
    try #require(isCut, "SEED=\(seed)")
    cluster.crash(2, .kill)
    try cluster.start(3)
    let kept = try cluster.run(on: 3) { try await $0.run("SELECT count(*) FROM t", timeout: "60s") }
    #expect("\(kept)" == "\([[Datum.int8(100)]])", "SEED=\(seed)")
    #expect(
      cluster.world.faults.probeCount("a tablet is cut anew, since too few replicas have made the new one") > 0,
      "SEED=\(seed)")
  }

  @Test(
    "does not hide from a transaction that a crash has cost it its writes",
    arguments: ["SELECT v FROM t", "DELETE FROM t"])
  func afterLostWrites(statement: String) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    _ = try cluster.run(on: 1) {
      try await $0.run("DROP TABLE t; CREATE TABLE t (k int PRIMARY KEY, v int)", timeout: "60s")
    }
    let leader = try cluster.leaderOfTable()
    let session = try cluster.run(on: leader % 3 + 1) { core in
      let session = try await core.openSession(timeout: "60s")
      _ = try await session.run("SET apus.replay = off; BEGIN; INSERT INTO t VALUES (9, 1)")
      return session
    }
    cluster.crash(leader, .kill)
    let error = #expect(throws: SQLError.self) {
      try cluster.run(on: leader % 3 + 1) { core in
        _ = try await core.run("ALTER TABLE t SPLIT AT VALUES ((5))", timeout: "60s")
        return try await session.run("\(statement) WHERE k = 9")
      }
    }
    #expect(error?.state == .serializationFailure)
  }

  @Test("gets its turn among slow transactions that always overlap, and fails none")
  func amongSlowTransactions() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3)
    try cluster.run(on: 1) { core in
      let writers = (1...3).map { key in
        Task(executorPreference: core.runtime.loops[0]) {
          await core.runtime.loops[0].sleep(nanoseconds: UInt64(key) * 400_000_000)
          let write = "INSERT INTO t VALUES (\(key), 0) ON CONFLICT (k) DO UPDATE SET v = 1"
          while try PairTable("t", at: core).tablets.count == 1 {
            _ = try await core.run("BEGIN; \(write); SELECT pg_sleep(1.2); COMMIT", timeout: "60s")
          }
        }
      }
      await core.runtime.loops[0].sleep(nanoseconds: 2_000_000_000)
      _ = try await core.run("ALTER TABLE t SPLIT INTO 2 TABLETS", timeout: "30s")
      for writer in writers { try await writer.value }
    }
  }

  @Test("can be had of any tablet, however small, and a transaction that is open goes on")
  func ofOneTablet() throws {
    let cluster = SimulatedCluster(seed: 5)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    func run(_ sql: String) throws -> [Row] { try cluster.run(on: 2) { try await $0.run(sql, timeout: "60s") } }
    _ = try run("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 200)")
    let before = try cluster.run(on: 2) { core in try PairTable("t", at: core).tablets }
    let rows = try cluster.run(on: 2) { core in
      let transaction = core.gateway.begin(TransactionOptions())
      let table = try PairTable("t", at: core).table
      _ = try await transaction.write(
        TableMutation(
          table: table.id, schemaVersion: table.version, mutation: .insert(rows: [[.int4(1_000)]], onConflict: .fail),
          returning: nil), deadline: nil)
      let split = Task(executorPreference: core.runtime.loops[0]) {
        try await core.run("SELECT apus_split_tablet(\(before[0].rawValue))", timeout: "60s")
      }
      await core.runtime.loops[0].sleep(nanoseconds: 2_000_000_000)
      try await transaction.commit(deadline: nil)
      return try await split.value
    }
    let after = try cluster.run(on: 2) { core in try PairTable("t", at: core).tablets }
    #expect(before.count == 1 && after.count == 2)
    #expect("\(rows)" == "\([[Datum.int8(Int64(after[1].rawValue))]])")
    #expect("\(try run("SELECT count(*) FROM t"))" == "\([[Datum.int8(201)]])")
    try watch.settle()
    try watch.checkStores()

    _ = try run("CREATE TABLE bare (k int PRIMARY KEY) SPLIT INTO 2 TABLETS")
    let empty = try cluster.run(on: 2) { core in try PairTable("bare", at: core).tablets[0] }
    let error = #expect(throws: SQLError.self) { try run("SELECT apus_split_tablet(\(empty.rawValue))") }
    #expect(error?.message == "tablet \(empty.rawValue) has too little data to be cut in two")
  }
}
