import Foundation
import Keys
import SessionState
import Sessions
import TestSupport
import Testing

/// A statement sent as text gives the same with the plan of another text as with its own.
@Suite struct LiftedLiteralTests {
  private struct Node {
    let plane = MemoryDataPlane()
    let factory: SQLSessionFactory

    init(_ lifting: SessionLimits.Lifting, planBytesMax: Int = 1 << 20) {
      var limits = SessionLimits()
      (limits.lifting, limits.sharedPlanBytesMax) = (lifting, planBytesMax)
      factory = SQLSessionFactory(dataPlane: plane, clock: TestClock(), random: SeededSource(1), limits: limits)
    }

    var liftedRuns: UInt64 { factory.registry.liftedRuns }

    func session(_ processID: Int32 = 42) async throws -> TestSession {
      try await TestSession(of: factory, on: plane, processID: processID)
    }
  }

  @Test("The transcripts hold where every statement is lifted")
  func transcripts() async throws {
    var liftedRuns: UInt64 = 0
    for name in TranscriptTests.scripts.usualShare {
      let node = Node(.always)
      node.plane.state.withLock { $0.hasLeaders = true }
      let text = try String(contentsOf: TranscriptTests.directory.appending(path: name), encoding: .utf8)
      node.plane.ready(for: text)
      let session = try await node.session()
      for block in Script.blocks(text) {
        guard let statement = block.statement else { continue }
        #expect(await session.transcript(statement, copyInput: block.input) == block.expected, "\(name): \(statement)")
      }
      liftedRuns += node.liftedRuns
    }
    #expect(liftedRuns > 10)
  }

  @Test(
    "A plan outlives the changes of other objects, and no change of its own",
    arguments: [
      ("CREATE TABLE third (id int)", true), ("ALTER TABLE other ADD n int", true), ("DROP TABLE other", true),
      ("ANALYZE other", true), ("CREATE INDEX ON other (id)", true), ("CREATE ROLE guest", true),
      ("CREATE VIEW seen AS TABLE other", true), ("CREATE TEMP TABLE own (id int)", true),
      ("ANALYZE own", false), ("CREATE INDEX ON own (n)", false), ("GRANT SELECT ON own TO PUBLIC", false),
      ("ALTER TABLE other ADD FOREIGN KEY (id) REFERENCES own", false),
      ("CREATE FUNCTION abs(text) RETURNS int RETURN 1", false),
    ])
  func keptPlan(change: String, keepsPlan: Bool) async throws {
    let node = Node(.whenRepeated)
    node.plane.begin(atClusterVersion: ClusterVersion.known.upperBound)
    let reader = try await node.session()
    let definer = try await node.session(43)
    _ = await definer.transcript("CREATE TABLE own (id int PRIMARY KEY, n int); CREATE TABLE other (id int)")
    for id in 1...2 { _ = await reader.transcript("SELECT abs(n) FROM own WHERE id = \(id)") }
    #expect(await !definer.transcript(change).contains("ERROR"))
    // A shape without a plan is lifted only when it comes for the second time.
    let before = node.liftedRuns
    _ = await reader.transcript("SELECT abs(n) FROM own WHERE id = 3")
    #expect(node.liftedRuns - before == (keepsPlan ? 1 : 0))
  }

  private static let schema = """
    CREATE TYPE mood AS ENUM ('sad', 'ok');
    CREATE TABLE t (id int PRIMARY KEY, big bigint, small smallint, n numeric(4,1), v varchar(3), c char(3), s text,
      d date, m mood, j jsonb, a int[], f float8);
    CREATE INDEX ON t (s); CREATE INDEX ON t (big) WHERE v = 'ok'; CREATE INDEX ON t ((j->>'k'));
    INSERT INTO t SELECT g, g, g, g, 'ok', 'ok', 'x' || g, date '2020-01-01' + g, 'ok', '{"k": "1"}', ARRAY[g], g
      FROM generate_series(-2, 5) g
    """
  private static let literals = [
    "1", "2", "0", "-1", "- 1", "-(1)", "1.5", "-1.50", "999.99", "1e2", "1.2.3", "40000", "2147483647", "2147483648",
    "-2147483648", "9223372036854775807", "-9223372036854775808", "9223372036854775808", "'1'", "'2'", "''", "'ok'",
    "'ok '", "'sad'", "'x1'", "'x%'", "'%1'", "'long'", "'i''s'", "'o'\n'k'", "'o'\n''", "E'x\\061'", "'é'",
    "'2020-01-02'",
    "'today'", "'{1,2}'", "'{\"k\": \"1\"}'", "'k'", "'open", "NULL",
  ]
  private static let statements =
    ["id", "big", "n", "v", "c", "s", "d", "m", "f"].flatMap {
      [
        "SELECT id FROM t WHERE \($0) = ? ORDER BY 1", "UPDATE t SET \($0) = ? WHERE id = 77",
        "SELECT id FROM t WHERE \($0) IN (?, ?) OR \($0) BETWEEN ? AND ? ORDER BY 1",
      ]
    } + [
      "UPDATE t SET n = ?, small = small - ? WHERE id = 1 RETURNING n, small, ?",
      "UPDATE t SET c = ? WHERE id = 2 RETURNING c",
      "INSERT INTO t (id, v) VALUES (3, 'new') ON CONFLICT (id) DO UPDATE SET v = ? WHERE false",
      "INSERT INTO t (id, s) VALUES (?, ?) ON CONFLICT DO NOTHING RETURNING id, s", "DELETE FROM t WHERE id = ? + 1",
      "SELECT id, -id FROM t WHERE id > 0 ORDER BY ? LIMIT 3", "SELECT id FROM t ORDER BY id LIMIT ? OFFSET ?",
      "SELECT id + ?, count(*) FROM t WHERE id <> ? GROUP BY id + ? ORDER BY 1",
      "SELECT id FROM t WHERE s LIKE ? ORDER BY 1",
      "SELECT id FROM t WHERE j->>? = ? ORDER BY 1", "SELECT id FROM t WHERE j @> ? OR a && ? ORDER BY 1",
      "SELECT id FROM t WHERE id = ANY (?) OR id = ANY (ARRAY[?, 4]) ORDER BY 1", "SELECT id FROM t WHERE id = 4 / ?",
      "SELECT id FROM t WHERE s = ?::varchar(2) OR d < ?::date ORDER BY 1",
      "SELECT id FROM t WHERE upper(s) = upper('x' || ?)",
      "SELECT id FROM t WHERE d < date '2020-01-01' + interval ? day ORDER BY 1",
      "SELECT id FROM t WHERE id = (SELECT id FROM t WHERE id = 1) OR id = (SELECT id FROM t WHERE id = ?) ORDER BY 1",
      "SELECT id FROM t a WHERE id <> ? AND EXISTS (SELECT FROM t b WHERE b.big = a.id AND b.small < ?) ORDER BY 1",
      "UPDATE t a SET f = f WHERE id = ? AND NOT EXISTS (SELECT FROM t b WHERE b.big = a.id + 1 AND b.s = ?)",
      "SELECT a.id FROM t a JOIN t b ON a.id = b.big AND b.small < ? WHERE a.id > ? ORDER BY 1",
    ]

  @Test("Any literal in any place gives what it gives without lifting")
  func literalsInPlaces() async throws {
    let (node, plainNode) = (Node(.whenRepeated), Node(.never))
    let (lifting, plain) = (try await node.session(), try await plainNode.session())
    #expect(await lifting.transcript(Self.schema) == plain.transcript(Self.schema))
    for statement in Self.statements {
      for literal in Self.literals {
        let sql = statement.replacing("?", with: literal)
        #expect(await lifting.transcript(sql) == plain.transcript(sql), "\(sql)")
      }
    }
    #expect(node.liftedRuns > 200 && plainNode.liftedRuns == 0, "\(node.liftedRuns)")
  }

  @Test("Sessions share the plan of a prepared statement only where it means the same")
  func sharingPrepared() async throws {
    let node = Node(.whenRepeated)
    let (first, second) = (try await node.session(1), try await node.session(2))
    _ = await first.transcript(
      """
      CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a');
      CREATE SCHEMA s; CREATE TABLE s.t (id int PRIMARY KEY, v text); INSERT INTO s.t VALUES (1, 'other');
      CREATE ROLE guest; CREATE VIEW own AS SELECT id, pg_backend_pid() AS v FROM t
      """)
    func value(_ session: TestSession, of relation: String = "t") async -> Substring {
      _ = await session.transcript("DEALLOCATE ALL")
      do {
        try await session.session.parse(name: "p", sql: "SELECT v FROM \(relation) WHERE id = $1", parameterTypes: [])
      } catch {
        return error.message[...]
      }
      return await session.transcript("EXECUTE p(1)").split(separator: "\n").prefix(2).last ?? ""
    }
    #expect(await [value(first), value(second)] == ["a", "a"])
    #expect(await [value(first, of: "own"), value(second, of: "own")] == ["1", "2"])
    _ = await second.transcript("SET search_path = s")
    #expect(await value(second) == "other")
    _ = await second.transcript("RESET search_path; SET ROLE guest")
    #expect(await value(second).contains("permission denied"))
    _ = await second.transcript("RESET ROLE; CREATE TEMP TABLE t AS SELECT 1 AS id, 'temporary' AS v")
    #expect(await [value(first), value(second)] == ["a", "temporary"])
    _ = await first.transcript("BEGIN; ALTER TABLE t RENAME TO u; CREATE TABLE t AS SELECT 1 AS id, 'new' AS v")
    #expect(await value(first) == "new")
  }

  @Test(
    "A plan with a relative time in a literal is not used again",
    arguments: [
      "'now'::timestamptz", "'today 10:00'::timestamp", "'[Now,)'::tstzrange", "'{2020-01-01,today}'::date[]",
    ])
  func relativeTimes(literal: String) async throws {
    let node = Node(.always)
    let session = try await node.session()
    _ = await session.transcript("CREATE TABLE t (id int PRIMARY KEY)")
    #expect(await session.transcript("SELECT \(literal) FROM t WHERE id = 1").contains("SELECT 0"))
    #expect(node.liftedRuns == 0)
  }

  @Test("Sessions share a plan only where it means the same")
  func sharing() async throws {
    let node = Node(.whenRepeated)
    let (first, second) = (try await node.session(1), try await node.session(2))
    _ = await first.transcript(
      """
      CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c');
      CREATE SCHEMA s; CREATE TABLE s.t (id int PRIMARY KEY, v text); INSERT INTO s.t VALUES (3, 'other');
      CREATE ROLE guest; CREATE VIEW own AS SELECT id, pg_backend_pid() AS v FROM t
      """)
    func value(_ session: TestSession, _ id: Int, of relation: String = "t") async -> Substring {
      await session.transcript("SELECT v FROM \(relation) WHERE id = \(id)").split(separator: "\n").suffix(2).first
        ?? ""
    }
    #expect(await [value(first, 1), value(first, 2), value(second, 3)] == ["a", "b", "c"])
    #expect(node.liftedRuns == 2)
    #expect(
      await [value(first, 1, of: "own"), value(first, 2, of: "own"), value(second, 3, of: "own")] == ["1", "1", "2"])
    _ = await second.transcript("SET search_path = s")
    #expect(await value(second, 3) == "other")
    _ = await second.transcript("RESET search_path; SET ROLE guest")
    for id in 4...6 { #expect(await value(second, id).contains("permission denied")) }
    _ = await first.transcript("GRANT SELECT ON t TO guest")
    #expect(await [value(second, 1), value(second, 2), value(second, 3)] == ["a", "b", "c"])
    _ = await first.transcript("REVOKE SELECT ON t FROM guest")
    #expect(await value(second, 3).contains("permission denied"))
    _ = await second.transcript("RESET ROLE; CREATE TEMP TABLE t AS SELECT 3 AS id, 'temporary' AS v")
    #expect(await [value(first, 1), value(first, 3), value(second, 3)] == ["a", "c", "temporary"])
  }

  @Test("The unnamed statement without parameters is lifted, and follows a change of its table")
  func unnamedStatement() async throws {
    let node = Node(.whenRepeated)
    let test = try await node.session()
    let (session, other) = (test.session, try await node.session(2))
    _ = await other.transcript("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'), (2, 'b')")
    func rows(parameters: [ArraySlice<UInt8>?] = []) async throws -> String {
      let sink = TranscriptSink()
      try await session.bind(portal: "", statement: "", parameters: parameters, parameterFormats: [], resultFormats: [])
      _ = try await session.execute(portal: "", maxRows: 0, sink: sink)
      try await session.sync()
      return sink.text
    }
    for (id, value) in [(1, "a"), (2, "b")] {
      try await session.parse(name: "", sql: "SELECT v FROM t WHERE id = \(id)", parameterTypes: [])
      #expect(try await session.describe(statement: "").parameterTypes.isEmpty)
      #expect(try await rows() == value)
    }
    #expect(node.liftedRuns == 1)
    await #expect(throws: (any Error).self) { try await rows(parameters: [[0x31]]) }
    _ = await other.transcript("DROP TABLE t; CREATE TABLE t AS SELECT 2.0 AS id, 'new' AS v")
    #expect(try await rows() == "new")
  }

  @Test("The node forgets plans beyond its limit")
  func bound() async throws {
    let node = Node(.whenRepeated, planBytesMax: 100_000)
    let (first, second) = (try await node.session(1), try await node.session(2))
    _ = await first.transcript("CREATE TABLE t (id int PRIMARY KEY)")
    for shape in 0..<100 {
      for id in 1...2 { _ = await first.transcript("SELECT id AS c\(shape) FROM t WHERE id = \(id)") }
    }
    #expect(node.liftedRuns == 100)
    _ = await second.transcript("SELECT id AS c0 FROM t WHERE id = 3")
    #expect(node.liftedRuns == 100)
    _ = await second.transcript("SELECT id AS c99 FROM t WHERE id = 3")
    #expect(node.liftedRuns == 101)
  }
}
