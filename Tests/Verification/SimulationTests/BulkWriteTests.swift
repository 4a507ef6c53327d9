import Node
import Runtime
import Schema
import SessionState
import Sessions
import Simulation
import Tablet
import Testing
import Values

@Suite("Bulk writes")
struct BulkWriteTests {
  private let cluster: SimulatedCluster
  private let watch: ClusterWatch

  init() throws {
    (cluster, watch) = try SimulatedCluster.withTable(seed: 5) { $0.filedRunBytesMin = 0 }
    try run("CREATE TABLE b (k int PRIMARY KEY, v int)")
  }

  @discardableResult
  private func run(_ sql: String, on node: Int = 1) throws -> [Row] {
    try cluster.run(on: node) { try await $0.run(sql, timeout: "60s") }
  }

  private static func run(_ sql: String, after nanoseconds: UInt64, at core: NodeCore) async -> SQLError? {
    await core.runtime.loops[0].sleep(nanoseconds: nanoseconds)
    do {
      _ = try await core.run(sql, timeout: "60s")
      return nil
    } catch { return error }
  }

  private func count(_ probe: String) -> UInt64 { cluster.world.faults.probeCount(probe) }

  private static let load = "INSERT INTO b SELECT g * 7 % 40, g FROM generate_series(1, 40) g"

  @Test("fill an index whose rows change at any moment", arguments: ["", "UNIQUE"])
  func besideWriters(kind: String) throws {
    try run(Self.load)
    for round in 0..<30 {
      let errors = try cluster.run(on: 1 + round % 3) { core in
        async let changed = Self.run(
          "UPDATE b SET v = v + 100 WHERE k % 4 = \(round % 4)", after: UInt64(round) * 2_000_000, at: core)
        return [await Self.run("CREATE \(kind) INDEX i ON b (v)", after: 0, at: core), await changed].compactMap(\.self)
      }
      #expect(errors.isEmpty, "round \(round)")
      let (entries, rows) = (
        try run("SELECT v FROM b WHERE v > 0 ORDER BY v"), try run("SELECT v + 0 FROM b ORDER BY 1")
      )
      #expect("\(entries)" == "\(rows)", "round \(round)")
      try run("DROP INDEX i")
    }
    #expect(count("a run skips keys that others have written") > 0)
  }

  @Test("find a duplicate that comes at any moment of a build")
  func lateDuplicate() throws {
    try run(Self.load)
    for round in 0..<30 {
      let errors = try cluster.run(on: 1 + round % 3) { core in
        async let added = Self.run("INSERT INTO b VALUES (99, 40)", after: UInt64(round) * 2_000_000, at: core)
        return [await Self.run("CREATE UNIQUE INDEX i ON b (v)", after: 0, at: core), await added].compactMap(\.self)
      }
      #expect(errors.map(\.state) == [.uniqueViolation], "round \(round)")
      try run("DROP INDEX IF EXISTS i; DELETE FROM b WHERE k = 99")
    }
  }

  @Test("go in pieces to a tablet that serves clients, and only to such a one", arguments: [false, true])
  func paced(isBusy: Bool) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 5) { $0 = TabletSettings() }
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE w (k int PRIMARY KEY, v text)")
    try session.run("INSERT INTO w SELECT g, repeat(md5(g::text), 30) FROM generate_series(1, 100) g")
    for node in cluster.members {
      cluster.advance(seconds: 2)
      let before = cluster.world.faults.probeCount("a piece of a run goes to a busy tablet")
      let findings = try cluster.run(on: node) { core in
        let loop = core.runtime.loops[0]
        let client = Task(executorPreference: loop) {
          while isBusy, await loop.sleep(nanoseconds: 5_000_000) {
            _ = try? await core.run("UPDATE w SET v = md5(v) WHERE k = 7", timeout: "60s")
          }
        }
        await loop.sleep(nanoseconds: 500_000_000)
        // With runs of the usual size.
        let builder = try await SQLSessionFactory(
          dataPlane: core.gateway, runtime: core.runtime, scheduler: core.scheduler, limits: SessionLimits()
        ).makeSession(for: .client("apus"), database: "apus", settings: [], processID: 1, loop: loop)
        _ = try await builder.run("CREATE UNIQUE INDEX ON w (v)")
        client.cancel()
        await client.value
        let table = try #require(core.catalog.current.table(schema: "public", name: "w"))
        return try await core.gateway.inconsistencies(of: table.id, deadline: nil)
      }
      #expect(findings == [])
      let pieces = cluster.world.faults.probeCount("a piece of a run goes to a busy tablet") - before
      #expect(isBusy ? pieces > 3 : pieces == 0, "\(pieces) pieces from node \(node)")
    }
  }

  private func spreadTable() throws {
    try run("CREATE TABLE s (k int PRIMARY KEY, v int) SPLIT AT VALUES ((10), (20), (30))")
    try run("INSERT INTO s SELECT g * 7 % 40, g FROM generate_series(1, 40) g")
    try watch.settle()
    cluster.world.faults.set("build a small index at the leaders", probability: 0.999_999)
  }

  private func expectEntriesOfAllRows(on node: Int = 1) throws {
    let findings = try cluster.run(on: node) { core in
      let table = try #require(core.catalog.current.table(schema: "public", name: "s"))
      return try await core.gateway.inconsistencies(of: table.id, deadline: nil)
    }
    #expect(findings.filter { !$0.contains("did not answer") } == [])
    #expect(try run("SELECT v FROM s WHERE v > 0 ORDER BY v", on: node).count == 40)
  }

  @Test("fill an index at the leaders of its table, whose rows change meanwhile")
  func atLeaders() throws {
    try spreadTable()
    for round in 0..<12 {
      let errors = try cluster.run(on: 1 + round % 3) { core in
        async let changed = Self.run(
          "UPDATE s SET v = v + 100 WHERE k % 4 = \(round % 4)", after: UInt64(round) * 4_000_000, at: core)
        return [await Self.run("CREATE UNIQUE INDEX i ON s (v)", after: 0, at: core), await changed].compactMap(\.self)
      }
      #expect(errors.isEmpty, "round \(round)")
      try expectEntriesOfAllRows()
      try run("DROP INDEX i")
    }
    #expect(count("another node fills its share of an index") >= 12)
  }

  @Test("find a duplicate whose rows have different leaders")
  func duplicateAcrossLeaders() throws {
    try spreadTable()
    for (round, key) in [15, 25, 35].enumerated() {
      try run("UPDATE s SET v = CASE WHEN k IN (5, \(key)) THEN 99 ELSE k END")
      let error = #expect(throws: SQLError.self) { try run("CREATE UNIQUE INDEX i ON s (v)", on: round + 1) }
      #expect(error?.detail == "Key (v)=(99) is duplicated.")
    }
    #expect(count("another node fills its share of an index") > 0)
  }

  @Test("take over the share of a leader that dies during an index build")
  func lostShare() throws {
    try spreadTable()
    let leaders = try cluster.run(on: 1) { core in
      await core.gateway.indexShares(of: try #require(core.catalog.current.table(schema: "public", name: "s"))).keys
        .sorted()
    }
    let ingested = count("a run is ingested as a file")
    let built = try OpenSession(on: 1, of: cluster).start("CREATE UNIQUE INDEX i ON s (v)")
    cluster.world.run(until: { count("a run is ingested as a file") > ingested }, limitNanoseconds: 9_000_000_000)
    cluster.crash(Int(try #require(leaders.first).rawValue))
    _ = try built()
    #expect(count("another node fills its share of an index") < leaders.count)
    try expectEntriesOfAllRows()
  }

  @Test("load a table of many tablets, where the rows are worth it")
  func manyTablets() throws {
    try run("CREATE TABLE m (k int, v int, PRIMARY KEY (k HASH)) SPLIT INTO 65 TABLETS")
    try run("INSERT INTO m SELECT g, g FROM generate_series(1, 20) g")
    #expect(count("a run is ingested as a file") == 0)
    try run("DELETE FROM m")
    try run("INSERT INTO m SELECT g, g FROM generate_series(1, 200) g")
    #expect(count("a run is ingested as a file") > 64)
    #expect(try OpenSession(on: 2, of: cluster).run("SELECT count(*), sum(v) FROM m") == "200 20100")
  }

  @Test("load a table beside the rows of one that refers to it")
  func referenced() throws {
    try run("CREATE TABLE c (k int REFERENCES b); INSERT INTO c VALUES (NULL)")
    try run(Self.load)
    #expect(count("a run is ingested as a file") > 0)
    try run("INSERT INTO c VALUES (7)")
    #expect(#expect(throws: SQLError.self) { try run("DELETE FROM b") }?.state == .foreignKeyViolation)
    #expect(#expect(throws: SQLError.self) { try run("TRUNCATE b") }?.state == .featureNotSupported)
    #expect(try run("SELECT FROM c").count == 2)
  }

  @Test(
    "give each index of a loaded table the entries of its rows",
    arguments: ["", "PARTITION BY HASH (k)"])
  func entriesOfLoad(partitioning: String) throws {
    try run("CREATE TABLE s (k int PRIMARY KEY, v int, w int, tags int[]) \(partitioning)")
    for number in 0..<2 where !partitioning.isEmpty {
      try run("CREATE TABLE s\(number) PARTITION OF s FOR VALUES WITH (MODULUS 2, REMAINDER \(number))")
      try run("CREATE INDEX ON s\(number) (w DESC) WHERE v > \(number)")
    }
    for index in ["INDEX ON s (v) INCLUDE (w)", "UNIQUE INDEX ON s (w, k)", "INDEX ON s USING gin (tags)"] {
      try run("CREATE \(index)")
    }
    try run("INSERT INTO s SELECT g * 7 % 40, g, nullif(g % 20, 19), ARRAY[g % 3, g] FROM generate_series(1, 40) g")
    #expect(count("a run is ingested as a file") > 0)
    try expectEntriesOfAllRows()
  }

  @Test(
    "report the first row of a load that an index refuses",
    arguments: [([5, 20, 30], "c_pkey"), ([20, 5, 30], "c_u_key"), ([20, 30, 5], nil)] as [([Int], String?)])
  func firstRefusedRow(rows: [Int], constraint: String?) throws {
    try run("CREATE TABLE c (k int PRIMARY KEY, u int UNIQUE, v int); CREATE INDEX ON c ((1 / v))")
    let key = "CASE g WHEN \(rows[0]) THEN 1 ELSE g END"
    let unique = "CASE g WHEN \(rows[1]) THEN 1 WHEN 2 THEN NULL ELSE g END"
    let error = #expect(throws: SQLError.self) {
      try run("INSERT INTO c SELECT \(key), \(unique), g - \(rows[2]) FROM generate_series(1, 40) g")
    }
    #expect(error?.state == (constraint == nil ? .divisionByZero : .uniqueViolation) && error?.constraint == constraint)
  }

  @Test("name the first row of a load that lacks its key", arguments: [(3, 30), (30, 3)])
  func firstAbsentKey(rowOfV: Int, rowOfW: Int) throws {
    try run(Self.load)
    try run("CREATE TABLE c (k int PRIMARY KEY, v int REFERENCES b, w bigint REFERENCES b)")
    let values = [rowOfV, rowOfW].map { "CASE WHEN g >= \($0) THEN 200 - g ELSE g % 2 END" }.joined(separator: ", ")
    let error = #expect(throws: SQLError.self) {
      try run("INSERT INTO c SELECT -g, \(values) FROM generate_series(1, 40) g")
    }
    #expect(error?.detail == #"Key (\#(rowOfV == 3 ? "v" : "w"))=(197) is not present in table "b"."#)
  }

  @Test("delete no row that takes a key while a delete through an index waits")
  func replacedRow() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 5) { $0 = TabletSettings() }
    let holder = try OpenSession(on: 1, of: cluster)
    let other = try OpenSession(on: 2, of: cluster)
    let deleter = try OpenSession(on: 3, of: cluster)
    try other.run("CREATE TABLE w (k int8 PRIMARY KEY, v int); CREATE INDEX ON w (v)")
    try other.run("INSERT INTO w SELECT g, g FROM generate_series(1, 5010) g")
    try holder.run("BEGIN; SELECT FROM w WHERE k = 1 FOR UPDATE")
    let waits = { cluster.world.faults.probeCount("write waits for a row lock") }
    let before = waits()
    let deleted = try deleter.start("SET enable_seqscan = off; DELETE FROM w WHERE v BETWEEN 0 AND 9000")
    for _ in 0..<60 where waits() == before { cluster.advance(seconds: 1) }
    try other.run("DELETE FROM w WHERE k = 5005")
    try other.run("INSERT INTO w VALUES (5005, 5005)")
    try holder.run("COMMIT")
    _ = try deleted()
    let left = try other.run("SELECT k FROM w")
    #expect(left == "5005")
  }

  @Test("keep a row that comes at any moment of a load")
  func lateRow() throws {
    for round in 0..<30 {
      let errors = try cluster.run(on: 1 + round % 3) { core in
        async let added = Self.run("INSERT INTO b VALUES (99, 0)", after: UInt64(round) * 500_000, at: core)
        return [await Self.run(Self.load, after: 3_000_000, at: core), await added].compactMap(\.self)
      }
      #expect(errors.isEmpty, "round \(round)")
      #expect(try run("SELECT FROM b").count == 41, "round \(round)")
      try run("TRUNCATE b")
    }
    #expect(count("a run is ingested as a file") > 0)
  }

  @Test("convert a column beside a writer, and keep the splits of the table and its index")
  func rewrite() throws {
    try run("CREATE TABLE r (k int PRIMARY KEY, v int, w int) SPLIT AT VALUES ((10), (20))")
    try run("CREATE UNIQUE INDEX ON r (w) SPLIT AT VALUES ((15))")
    try run("INSERT INTO r SELECT g, 0, nullif(g, 3) FROM generate_series(1, 30) g")
    let session = try OpenSession(on: 2, of: cluster)
    let tablets = try session.run("SELECT count(*) FROM sys.tablets")
    for round in 1...10 {
      let ingested = count("a run is ingested as a file")
      let errors = try cluster.run(on: 1 + round % 3) { core in
        async let changed = Self.run("UPDATE r SET v = v + 1, w = w + 100", after: UInt64(round) * 4_000_000, at: core)
        return [await Self.run("ALTER TABLE r ALTER v TYPE int USING v + 1", after: 0, at: core), await changed]
      }
      #expect(errors.compactMap(\.self).isEmpty, "round \(round)")
      #expect(count("a run is ingested as a file") > ingested)
      #expect(try session.run("SELECT count(*) FROM r WHERE v = \(2 * round)") == "30")
      #expect(try session.run("SELECT k FROM r WHERE w = \(100 * round + 7) OR w IS NULL ORDER BY k") == "3 7")
    }
    #expect(try session.run("SELECT count(*) FROM sys.tablets") == tablets)
  }

  @Test("leave the table as it was where the gateway fails", arguments: [0.2, 0.999])
  func failure(probability: Double) throws {
    cluster.world.faults.set("a gateway dies before it sends a run", probability: probability)
    #expect(throws: (any Error).self) { try run("INSERT INTO b SELECT g, g FROM generate_series(1, 1000) g") }
    #expect(try run("SELECT FROM b", on: 2).isEmpty)
    try run("INSERT INTO b VALUES (1, 1)", on: 2)
    // A build goes on row by row.
    try run("CREATE INDEX ON b (v)")
    #expect(try run("SELECT k FROM b WHERE v = 1").count == 1)
  }

  @Test("wait for room on a disk")
  func fullDisk() throws {
    cluster.world.faults.set("a store has no room for a run", probability: 0.3)
    try run(Self.load)
    #expect(try run("SELECT FROM b", on: 2).count == 40)
    try watch.settle()
  }
}
