import Node
import Runtime
import Simulation
import Testing
import Values

@Suite("Statements beside another transaction's migration")
struct BesideMigrationTests {
  private let cluster = SimulatedCluster(seed: 4)
  private let migrator: OpenSession
  private let client: OpenSession

  init() throws {
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    migrator = try OpenSession(on: 1, of: cluster)
    client = try OpenSession(on: 2, of: cluster)
    try migrator.run(
      """
      CREATE TABLE t (id int PRIMARY KEY, name text CONSTRAINT once UNIQUE, n int8); INSERT INTO t VALUES (1, 'a', 0);
      CREATE TABLE cash (n int8); INSERT INTO cash VALUES (100);
      CREATE FUNCTION saved(text) RETURNS int8 LANGUAGE plpgsql STABLE SET enable_seqscan = off
        AS 'BEGIN RETURN (SELECT n FROM t WHERE n >= 0); END'
      """)
  }

  @Test(
    "wait where they need a key that it builds anew",
    arguments: [
      "INSERT INTO t VALUES (2, 'a') ON CONFLICT (name) DO UPDATE SET n = 7 RETURNING n",
      "INSERT INTO t VALUES (2, 'a') ON CONFLICT ON CONSTRAINT once DO UPDATE SET n = 7 RETURNING n",
      "CREATE TABLE child (name text REFERENCES t (name)); SELECT 7::int8",
    ], ["COMMIT", "ROLLBACK"])
  func keys(statement: String, end: String) throws {
    try migrator.run("BEGIN; ALTER TABLE t ALTER id TYPE int8")
    let answer = try client.start(statement)
    cluster.advance(seconds: 2)
    try migrator.run(end)
    #expect(try answer() == "7")
  }

  @Test(
    "share one snapshot with their STABLE functions",
    arguments: ["ALTER TABLE t ADD note text", "CREATE INDEX ON t (n)", "ALTER TABLE t ALTER id TYPE int8"])
  func stableFunction(change: String) throws {
    let total = try client.start("SELECT n + saved(pg_sleep(8)::text) FROM cash")
    cluster.advance(seconds: 1)
    try migrator.run("UPDATE cash SET n = n - 40; UPDATE t SET n = n + 40")
    try migrator.run(change)
    #expect(try total() == "100")
  }

  @Test("fail where they have sent rows, and their STABLE function meets a truncated table")
  func stableFunctionAfterRows() throws {
    // The cursor computes its last row only when that is fetched.
    let rows = "SELECT CASE g WHEN 20000 THEN saved(g::text) ELSE g END FROM generate_series(1, 20000) g"
    #expect(try client.run("BEGIN; DECLARE c CURSOR FOR \(rows); FETCH c") == "1")
    try migrator.run("TRUNCATE t; INSERT INTO t VALUES (1, 'a', 40)")
    let error = #expect(throws: SQLError.self) { try client.run("FETCH ALL c") }
    #expect(error?.state == .serializationFailure)
  }
}
