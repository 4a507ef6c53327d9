import Keys
import Simulation
import Tablet
import Testing
import Values

@Suite("History holds")
struct HistoryHoldTests {
  /// A window of 2 s, and 20 rows in each of three tables: in two tablets, in a shared one, and in tablets of its own.
  private static func cluster(limitSeconds: UInt64 = 3_600) throws -> (SimulatedCluster, writer: OpenSession) {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 2) { tablets in
      (tablets.historyMicroseconds, tablets.historyHoldMicroseconds) = (2_000_000, limitSeconds * 1_000_000)
      (tablets.garbageBytesMin, tablets.dropTicks) = (1, 5)
    }
    let writer = try OpenSession(on: 2, of: cluster)
    for (table, split) in [("a", "SPLIT AT VALUES ((10))"), ("shared", ""), ("own", "SPLIT INTO 2 TABLETS")] {
      try writer.run("CREATE TABLE \(table) (k bigint PRIMARY KEY, v bigint) \(split)")
      try writer.run("INSERT INTO \(table) SELECT generate_series(1, 20), 0")
    }
    // Snapshots are later than the tables by more than the clocks differ.
    cluster.advance(seconds: 1)
    return (cluster, writer)
  }

  private static func overwrite(seconds: Int, _ cluster: SimulatedCluster, _ writer: OpenSession) throws {
    for _ in 0..<2 * seconds {
      try writer.run("UPDATE a SET v = v + 1")
      cluster.world.advance(nanoseconds: 500_000_000)
    }
  }

  private static func isTooOld(_ sql: String, in session: OpenSession) -> Bool {
    do {
      try session.run(sql)
      return false
    } catch {
      return (error as? SQLError)?.state == "72000"
    }
  }

  @Test("end with the transaction that has exported a snapshot, which others can take within the window")
  func exported() throws {
    let (cluster, writer) = try Self.cluster()
    let reader = try OpenSession(on: 1, of: cluster)
    try reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ")
    let snapshot = try reader.run("SELECT pg_export_snapshot()")
    let taking = "ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '\(snapshot)'"
    try reader.run("COMMIT")
    try writer.run("UPDATE a SET v = v + 1")
    try reader.run(taking)
    #expect(try reader.run("SELECT count(*) FROM a WHERE v = 0") == "20")
    try reader.run("COMMIT")
    try Self.overwrite(seconds: 20, cluster, writer)
    #expect(Self.isTooOld("\(taking); SELECT count(*) FROM a", in: reader))
  }

  @Test("keep a snapshot's rows through restarts, a split, a merge and drops, and no longer than it is open")
  func snapshot() throws {
    let (cluster, writer) = try Self.cluster()
    let reader = try OpenSession(on: 1, of: cluster)
    try reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT FROM t")
    try writer.run("DROP TABLE shared; TRUNCATE own")
    try Self.overwrite(seconds: 5, cluster, writer)
    try writer.run("ALTER TABLE a SPLIT AT VALUES ((15))")
    let first = try cluster.run(on: 2) { try PairTable("a", at: $0).tablets[0] }
    try writer.run("SELECT apus_merge_tablet(\(first.rawValue))")
    cluster.crash(3, .powerCut)
    try cluster.start(3)
    try Self.overwrite(seconds: 5, cluster, writer)
    for node in cluster.members {
      cluster.handOver(from: node)
      try Self.overwrite(seconds: 1, cluster, writer)
      for table in ["a", "shared", "own"] {
        #expect(try reader.run("SELECT count(*) FROM \(table) WHERE v = 0") == "20")
      }
    }
    let holds = "SELECT node FROM sys.history_holds WHERE kind = 'snapshot' AND pid IS NOT NULL AND age_seconds > 10"
    #expect(try writer.run(holds) == "1")
    try reader.run("COMMIT")
    try Self.overwrite(seconds: 5, cluster, writer)
    #expect(try writer.run("SELECT count(*) FROM sys.history_holds WHERE age_seconds > 1") == "0")
    #expect(Self.isTooOld("SELECT count(*) FROM a AS OF SYSTEM TIME '-10s'", in: reader))
    #expect(try cluster.run(on: 1) { $0.catalog.current.retired.isEmpty })
  }

  @Test("keep the rows of a READ COMMITTED cursor", arguments: ["k < 10", "true"])
  func cursor(condition: String) throws {
    let (cluster, writer) = try Self.cluster()
    let reader = try OpenSession(on: 1, of: cluster)
    try writer.run("INSERT INTO a SELECT generate_series(-5000, 0), 1; COMMIT")
    try reader.run("BEGIN; DECLARE c CURSOR FOR SELECT v FROM a WHERE \(condition) ORDER BY k; MOVE 1 IN c")
    try reader.run("SELECT FROM t")
    try writer.run("ALTER TABLE a SPLIT AT VALUES ((0))")
    for _ in 0..<20 {
      try writer.run("UPDATE a SET v = v + 1 WHERE k > 0")
      cluster.world.advance(nanoseconds: 500_000_000)
    }
    #expect(try reader.run("MOVE 5000 IN c; FETCH 9 FROM c") == "0 0 0 0 0 0 0 0 0")
  }

  @Test("end at their limit")
  func limit() throws {
    let (cluster, writer) = try Self.cluster(limitSeconds: 4)
    let reader = try OpenSession(on: 1, of: cluster)
    try reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM t")
    try Self.overwrite(seconds: 10, cluster, writer)
    #expect(try writer.run("SELECT count(*) FROM sys.history_holds WHERE is_expired AND limit_seconds = 4") == "1")
    #expect(Self.isTooOld("SELECT count(*) FROM a", in: reader))
  }

  @Test("end with their node")
  func lostNode() throws {
    let (cluster, writer) = try Self.cluster()
    try OpenSession(on: 1, of: cluster).run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM t")
    try Self.overwrite(seconds: 2, cluster, writer)
    cluster.crash(1, .kill)
    try Self.overwrite(seconds: 12, cluster, writer)
    #expect(Self.isTooOld("SELECT count(*) FROM a AS OF SYSTEM TIME '-8s'", in: writer))
  }
}
