import Node
import Runtime
import Schema
import Simulation
import Testing
import Values

/// Each story is a transaction on node 1 and a statement on node 2 that reads the catalog before the transaction commits.
@Suite("Two schema changes at the same time")
struct ConcurrentDefinitionTests {
  private let cluster = SimulatedCluster(seed: 11)
  private let watch: ClusterWatch

  init() throws {
    watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
  }

  /// - Returns: the first column of the rows, or the code of the error.
  @discardableResult
  private func run(_ sql: String, on node: Int = 3) throws -> String {
    try cluster.run(on: node) { await Self.answer(to: sql, at: $0) }
  }

  private static func answer(to sql: String, at core: NodeCore) async -> String {
    do {
      let rows = try await core.run(sql, timeout: "30s")
      return rows.map { if case .text(let text) = $0[0] { text } else { "\($0[0])" } }.joined(separator: " ")
    } catch { return error.state.code }
  }

  /// - Parameter meanwhile: runs on node 3 while the statement waits.
  /// - Returns: what the statement answers.
  private func race(open first: String, _ statement: String, meanwhile: [String] = []) throws -> String {
    let session = try cluster.run(on: 1) { core in
      let session = try await core.openSession(timeout: "30s")
      _ = try await session.run("BEGIN; \(first)")
      return session
    }
    let waiting = try cluster.run(on: 2) { core in
      Task(executorPreference: core.runtime.loops[0]) { await Self.answer(to: statement, at: core) }
    }
    cluster.world.advance(nanoseconds: 500_000_000)
    for sql in meanwhile { #expect(try run(sql) == "", "\(sql)") }
    try cluster.run(on: 1) { _ in _ = try await session.run("COMMIT") }
    let answer = try cluster.run(on: 2) { _ in await waiting.value }
    try watch.settle()
    return answer
  }

  @Test("give no later change the version of one that a savepoint took back", arguments: 1...4)
  func takenBack(laterChanges: Int) throws {
    try run("CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (0, 0)")
    try run("BEGIN; COMMENT ON TABLE t IS 'a'; SAVEPOINT s; ALTER TABLE t ADD x serial; ROLLBACK TO s; COMMIT")
    for change in 1...laterChanges { #expect(try run("COMMENT ON TABLE t IS '\(change)'") == "") }
    #expect(try run("INSERT INTO t VALUES (1, 1) RETURNING v::text") == "1")
  }

  @Test("commit no change that a savepoint took back while its outcome was unknown")
  func unknownOutcome() throws {
    try run("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1)")
    let session = try cluster.run(on: 3) { core in
      let session = try await core.openSession(timeout: "200ms")
      _ = try await session.run("BEGIN; CREATE VIEW w AS SELECT 1; COMMENT ON TABLE t IS 'x'; SAVEPOINT s")
      return session
    }
    for node in [1, 2] { cluster.world.network.cut(from: node, to: 3) }
    try cluster.run(on: 3) { _ in _ = try? await session.run("ALTER TABLE t RENAME TO u") }
    cluster.world.network.heal()
    for sql in ["ROLLBACK TO s", "COMMIT"] { try cluster.run(on: 3) { _ in _ = try? await session.run(sql) } }
    #expect(try run("SELECT count(*)::text FROM t", on: 1) == "1")
  }

  @Test("keep the type of a column that an open transaction's view reads", arguments: ["k", "v"])
  func typeUnderView(column: String) throws {
    try run("CREATE TABLE t (k int PRIMARY KEY, v int)")
    #expect(try race(open: "CREATE VIEW w AS SELECT * FROM t", "ALTER TABLE t ALTER \(column) TYPE bigint") == "0A000")
  }

  @Test("answer a change whose time is over only when no node serves the older catalog")
  func timedOut() throws {
    try run("CREATE TABLE t (k int PRIMARY KEY)")
    cluster.world.network.partition([[1, 2], [3]])
    try cluster.run(on: 1) { _ = try await $0.run("CREATE VIEW w AS SELECT 1", timeout: "200ms") }
    #expect(try cluster.run(on: 3) { !$0.gateway.catalogIsCurrent })
  }

  @Test("let readers see all rows while a partition is detached and attached again")
  func reattached() throws {
    try run(
      """
      CREATE TABLE p (k int PRIMARY KEY) PARTITION BY RANGE (k); CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (9);
      INSERT INTO p VALUES (1), (2)
      """)
    let readers = try (1...3).map { node in
      try cluster.run(on: node) { core in
        Task(executorPreference: core.runtime.loops[0]) {
          var answers: Set<String> = []
          for _ in 0..<100 {
            answers.insert(await Self.answer(to: "SELECT count(*)::text FROM p WHERE k < 9", at: core))
            await core.runtime.loops[0].sleep(nanoseconds: 300_000)
          }
          return answers
        }
      }
    }
    for _ in 0..<8 {
      #expect(
        try run("ALTER TABLE p DETACH PARTITION p1; ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (9)") == ""
      )
    }
    for (place, reader) in readers.enumerated() {
      #expect(try cluster.run(on: place + 1) { _ in await reader.value } == ["2"])
    }
  }

  @Test(
    "keep the tablespace and the rows of a table that moves while another change waits for a writer",
    arguments: [
      "ALTER TABLE t ALTER v SET DEFAULT 7", "COMMENT ON TABLE t IS 'x'", "ALTER TABLE t ALTER k TYPE bigint",
    ])
  func movedMeanwhile(change: String) throws {
    for name in ["old", "new"] { try run("CREATE TABLESPACE \(name)_place WITH (survive = 'zone')") }
    try run("CREATE TABLE t (k int PRIMARY KEY, v int) TABLESPACE old_place; INSERT INTO t VALUES (1, 1)")
    let move =
      ["ALTER TABLE t SET TABLESPACE new_place"] + (change.contains("TYPE") ? [] : ["DROP TABLESPACE old_place"])
    #expect(try race(open: "INSERT INTO t VALUES (2, 2)", change, meanwhile: move) == "")
    cluster.world.advance(nanoseconds: 5_000_000_000)
    #expect(try run("SELECT tablespace::text FROM pg_tables WHERE tablename = 't'") == "new_place")
    #expect(try run("SELECT k::text FROM t ORDER BY k") == "1 2")
  }

  struct Story: CustomTestStringConvertible {
    var first: String
    var second: String
    /// The code of the second one's error.
    var error = ""
    var query: String
    var result: String
    var testDescription: String { "\(first) | \(second)" }
  }

  private static let setup = """
    CREATE DOMAIN d AS int; CREATE SEQUENCE s; CREATE TYPE e AS ENUM ('a'); CREATE SCHEMA side;
    CREATE FUNCTION f(int) RETURNS int LANGUAGE sql AS 'SELECT 1';
    CREATE TABLE t (a int, b int); INSERT INTO t VALUES (1, 2); CREATE VIEW v AS SELECT 1 AS x;
    CREATE TABLE p (k int) PARTITION BY LIST (k)
    """
  private static let stories = [
    Story(
      first: "ALTER DOMAIN d ADD CHECK (VALUE > 0)", second: "ALTER DOMAIN d SET NOT NULL", query: "SELECT 0::d",
      result: "23514"),
    Story(
      first: "ALTER DOMAIN d ADD CHECK (VALUE > 0)", second: "CREATE TABLE u (x d)", query: "INSERT INTO u VALUES (0)",
      result: "23514"),
    Story(
      first: "CREATE TABLE u (x d)", second: "ALTER DOMAIN d ADD CHECK (VALUE > 0)", query: "INSERT INTO u VALUES (0)",
      result: "23514"),
    Story(
      first: "ALTER SEQUENCE s INCREMENT 5", second: "ALTER SEQUENCE s MAXVALUE 99",
      query: "SELECT increment_by || ' ' || max_value FROM pg_sequences", result: "5 99"),
    Story(
      first: "ALTER FUNCTION f STRICT", second: "ALTER FUNCTION f STABLE", query: "SELECT (f(NULL) IS NULL)::text",
      result: "true"),
    Story(
      first: "CREATE OR REPLACE VIEW v AS SELECT 1 AS x, 2 AS y", second: "CREATE OR REPLACE VIEW v AS SELECT 3 AS x",
      error: "42P16", query: "SELECT y::text FROM v", result: "2"),
    Story(
      first: "ALTER TABLE t ALTER b SET DEFAULT 7", second: "ALTER TABLE t ALTER b TYPE text",
      query: "INSERT INTO t (a) VALUES (3) RETURNING b", result: "7"),
    Story(
      first: "ALTER TABLE t DROP b", second: "CREATE INDEX ON t (b)", error: "42703",
      query: "SELECT a::text FROM t", result: "1"),
    Story(
      first: "ALTER TABLE t DROP b", second: "ALTER TABLE t ADD b text DEFAULT 'new'", query: "SELECT b FROM t",
      result: "new"),
    Story(
      first: "ALTER TABLE t DISABLE TRIGGER ALL; ALTER TABLE t ADD c int",
      second: "ALTER TABLE t ADD PRIMARY KEY (a)", query: "SELECT (c IS NULL)::text FROM t", result: "true"),
    Story(
      first: "CREATE VIEW w AS SELECT b FROM t", second: "ALTER TABLE t DROP b", error: "2BP01",
      query: "SELECT b::text FROM w", result: "2"),
    Story(
      first: "CREATE VIEW w AS SELECT b FROM t", second: "ALTER TABLE t RENAME b TO c", query: "SELECT b::text FROM w",
      result: "2"),
    Story(
      first: "DROP TABLE t; CREATE TABLE t (a int)", second: "INSERT INTO t VALUES (5)", query: "SELECT a::text FROM t",
      result: "5"),
    Story(
      first: "DROP TABLE t", second: "CREATE VIEW w AS SELECT b FROM t", error: "42P01", query: "TABLE w",
      result: "42P01"),
    Story(
      first: "CREATE TABLE u (x e)", second: "DROP TYPE e", error: "2BP01",
      query: "INSERT INTO u VALUES ('a') RETURNING x::text", result: "a"),
    Story(
      first: "CREATE TABLE u (x int DEFAULT nextval('s'))", second: "DROP SEQUENCE s", error: "2BP01",
      query: "INSERT INTO u DEFAULT VALUES RETURNING x::text", result: "1"),
    Story(
      first: "CREATE TABLE side.u (x int)", second: "ALTER SCHEMA side RENAME TO other", query: "TABLE other.u",
      result: ""),
    Story(
      first: "CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)",
      second: "CREATE TABLE p2 PARTITION OF p FOR VALUES IN (1)", error: "42P17", query: "TABLE p2", result: "42P01"),
    Story(
      first: "ALTER TABLE t RENAME TO u", second: "DROP TABLE t", error: "42P01", query: "SELECT a::text FROM u",
      result: "1"),
  ]

  @Test("have the effect of one after the other", arguments: stories)
  func inOrder(story: Story) throws {
    #expect(try run(Self.setup) == "")
    #expect(try race(open: story.first, story.second) == story.error)
    #expect(try run(story.query) == story.result)
  }
}
