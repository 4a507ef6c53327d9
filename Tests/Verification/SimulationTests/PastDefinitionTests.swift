import Node
import Runtime
import Simulation
import Testing
import Values

@Suite("Reads of the past, just after a schema change")
struct PastDefinitionTests {
  /// Above `READ COMMITTED` the rows get their new values where they are.
  private static let inPlace = "BEGIN ISOLATION LEVEL REPEATABLE READ; ALTER TABLE t"
  private let cluster = SimulatedCluster(seed: 4)

  init() throws {
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let setup = """
      CREATE TABLE t (k int PRIMARY KEY, v int); CREATE TABLE p (k int) PARTITION BY RANGE (k); CREATE TABLE p1 (k int);
      CREATE TABLE fresh (k int); CREATE VIEW w AS SELECT k FROM t; INSERT INTO t VALUES (1, 1); INSERT INTO p1 VALUES (1)
      """
    #expect(try run(setup) == "")
    cluster.world.advance(nanoseconds: 6_000_000_000)
  }

  /// - Returns: the first column of the rows, or the code of the error.
  private func run(_ sql: String, stale: Bool = false) throws -> String {
    try cluster.run(on: stale ? 2 : 1) { core in
      do throws(SQLError) {
        let session = try await core.openSession(timeout: "30s")
        if stale { _ = try await session.run("SET apus.read_staleness = '4s'") }
        return try await session.run(sql).map { if case .text(let text) = $0[0] { text } else { "null" } }.joined()
      } catch { return error.state.code }
    }
  }

  @Test(
    "show a state that there was, where they may be stale",
    arguments: [
      ["ALTER TABLE t ADD x uuid NOT NULL DEFAULT gen_random_uuid()", "SELECT (x IS NULL)::text FROM t", "false"],
      ["ALTER TABLE t ADD x serial", "BEGIN READ ONLY; SELECT ''; SELECT x::text FROM t; COMMIT", "1"],
      ["ALTER TABLE t ALTER v TYPE text", "SELECT v FROM t", "1"],
      ["ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (9)", "SELECT count(*)::text FROM p1", "1"],
      [
        "INSERT INTO fresh VALUES (2); ALTER TABLE t RENAME TO old; ALTER TABLE fresh RENAME TO t",
        "SELECT k::text FROM t", "2",
      ],
      ["INSERT INTO fresh VALUES (2); CREATE OR REPLACE VIEW w AS TABLE fresh", "SELECT k::text FROM w", "2"],
      // The change of another table leaves a query as stale as it may be.
      ["UPDATE t SET v = 2; ALTER TABLE fresh ADD x serial", "SELECT v::text FROM t", "1"],
    ])
  func stale(story: [String]) throws {
    #expect(try run(story[0]) == "")
    #expect(try run(story[1], stale: true) == story[2])
  }

  @Test(
    "go on with the other columns of a table in which one was written after their snapshot",
    arguments: [
      "ADD x serial", "ADD x float8 DEFAULT random()", "ADD x int GENERATED ALWAYS AS (k + 1) STORED",
      "ALTER y TYPE numeric; ALTER TABLE t RENAME y TO x", "ADD x int DEFAULT 7; ALTER TABLE t ALTER x TYPE numeric",
    ])
  func repeatable(change: String) throws {
    #expect(try run("ALTER TABLE t ADD y int DEFAULT 1; CREATE TABLE child (k int REFERENCES t)") == "")
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM fresh")
    #expect(try run("ALTER TABLE t \(change); UPDATE t SET v = 2") == "")
    #expect(try session.run("INSERT INTO t VALUES (2, 5); INSERT INTO child VALUES (1); SELECT sum(v) FROM t") == "6")
    let error = #expect(throws: SQLError.self) { try session.run("DELETE FROM t WHERE x = 1") }
    #expect(error?.state == .serializationFailure)
  }

  @Test(
    "do not misread a dropped table whose composite type has lost a field",
    arguments: [
      ["pair", "(1, 2)", "(y).b"], ["holder", "ROW((1, 2))", "((y).p).b"],
      ["pair[]", "ARRAY[(1, 2)::pair]", "(y[1]).b"],
    ], ["", "COMMIT; BEGIN;"])
  func droppedField(column: [String], between: String) throws {
    #expect(try run("CREATE TYPE pair AS (a int8, b int8); CREATE TABLE holder (p pair)") == "")
    let setup =
      "CREATE TABLE d (y \(column[0])); INSERT INTO d VALUES (\(column[1]))"
    #expect(try run(setup) == "")
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM fresh")
    #expect(
      try run("BEGIN; DROP TABLE d; DROP TABLE holder; \(between) ALTER TYPE pair DROP ATTRIBUTE a; COMMIT") == "")
    #expect(try session.run("SELECT count(*) FROM d") == "1")
    let error = #expect(throws: SQLError.self) { try session.run("SELECT \(column[2]) FROM d") }
    #expect(error?.state == .serializationFailure)
  }

  @Test(
    "are refused where they would take a column for one of another type",
    arguments: [
      ["ALTER TABLE t ALTER v TYPE text", "UPDATE t SET v = 'y'"],
      ["DROP VIEW w; ALTER TABLE t ALTER k TYPE numeric", "ALTER TABLE t ADD CHECK (k > 0) NOT VALID"],
      ["ALTER TYPE pair DROP ATTRIBUTE a", "SELECT (y).b FROM t"],
    ])
  func converted(story: [String]) throws {
    #expect(try run("CREATE TYPE pair AS (a int8, b int8); ALTER TABLE t ADD y pair; UPDATE t SET y = (1, 2)") == "")
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM fresh")
    #expect(try run(story[0]) == "")
    let error = #expect(throws: SQLError.self) { try session.run(story[1]) }
    #expect(error?.state == .serializationFailure)
  }

  @Test("need today's privileges too, also on a converted column")
  func privileges() throws {
    #expect(try run("CREATE ROLE reader; GRANT SELECT (v) ON t TO reader") == "")
    cluster.world.advance(nanoseconds: 6_000_000_000)
    #expect(try run("ALTER TABLE t ALTER v TYPE text") == "")
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("SET ROLE reader")
    let query = "SELECT v::int8 FROM t AS OF SYSTEM TIME '-4s'"
    #expect(try session.run(query) == "1")
    #expect(try run("REVOKE SELECT (v) ON t FROM reader") == "")
    let error = #expect(throws: SQLError.self) { try session.run(query) }
    #expect(error?.state == .insufficientPrivilege)
  }

  @Test(
    "miss no rows of a partition that was attached after their snapshot",
    arguments: ["REPEATABLE READ", "REPEATABLE READ READ ONLY", "SERIALIZABLE"])
  func attached(mode: String) throws {
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("BEGIN ISOLATION LEVEL \(mode); SELECT count(*) FROM fresh")
    #expect(try run("ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (9)") == "")
    if mode != "SERIALIZABLE" { #expect(try session.run("SELECT count(*) FROM p1") == "1") }
    let error = #expect(throws: (any Error).self) { try session.run("SELECT count(*) FROM p") }
    #expect(String(describing: error).contains("newer than the snapshot"))
  }

  @Test(
    "show the state of their time or are refused, where they name a time",
    arguments: [
      ["ALTER TABLE t ADD x uuid NOT NULL DEFAULT gen_random_uuid()", "SELECT x::text FROM t", "42703"],
      ["\(Self.inPlace) ADD x int GENERATED ALWAYS AS (v + 1) STORED; COMMIT", "SELECT x::text FROM t", "40001"],
      ["\(Self.inPlace) ADD x serial; COMMIT", "SELECT x::text FROM t", "40001"],
      ["ALTER TABLE t ADD x serial", "SELECT x::text FROM t", "42703"],
      ["DELETE FROM t; ALTER TABLE t ADD x int NOT NULL", "SELECT x::text FROM t", "40001"],
      ["\(Self.inPlace) ADD x serial; COMMIT", "SELECT count(*) FILTER (WHERE x = 1)::text FROM t", "40001"],
      ["ALTER TABLE t ADD x serial; UPDATE t SET v = 2", "SELECT v::text FROM t", "1"],
      ["ALTER TABLE t ALTER v TYPE text USING 'new'", "SELECT (v + 1)::text FROM t", "2"],
      ["\(Self.inPlace) ALTER v TYPE text; COMMIT", "SELECT v FROM t", "40001"],
      ["UPDATE t SET v = 2; ALTER TABLE t ADD x int DEFAULT 7, ADD y int", "SELECT v::text FROM t", "1"],
      ["ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (9)", "SELECT count(*)::text FROM p1", "1"],
      ["ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (9)", "SELECT count(*)::text FROM p", "0"],
    ])
  func asOf(story: [String]) throws {
    #expect(try run(story[0]) == "")
    #expect(try run("\(story[1]) AS OF SYSTEM TIME '-4s'") == story[2])
  }
}
