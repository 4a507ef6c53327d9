import SQL
import Schema
import Testing
import Values

/// What a session answers without waiting is what it answers otherwise, and it does so for a few rows of one table.
@Suite struct ImmediateAnswerTests {
  struct Query: Sendable, CustomTestStringConvertible {
    var sql: String
    var parameters: [String?] = []
    var isImmediate = true
    /// Runs before it.
    var before = ""
    var testDescription: String { "\(before) \(sql) \(parameters)" }
  }

  @Test(
    "Immediate answers are those that waiting gives",
    arguments: [
      Query(sql: "SELECT s, n FROM t WHERE id = $1", parameters: ["3"]),
      Query(sql: "SELECT s, n FROM t WHERE id = $1", parameters: ["77"]),
      Query(sql: "SELECT s, n FROM t WHERE id = $1", parameters: [nil]),
      Query(sql: "SELECT * FROM t WHERE 4 = id"),
      Query(sql: "SELECT v FROM pairs WHERE a = $1 AND b = $2", parameters: ["1", "x"]),
      // Beyond the column's type: no row has it.
      Query(sql: "SELECT id FROM t WHERE id = 5000000000"),
      Query(sql: "SELECT id + 1 FROM t WHERE id = $1", parameters: ["3"]),
      Query(sql: "SELECT id FROM t WHERE id = $1 AND n > 5", parameters: ["3"]),
      Query(sql: "SELECT v FROM pairs WHERE a = $1", parameters: ["1"]),
      Query(sql: "SELECT id FROM t WHERE id IN (1, 2)"),
      Query(sql: "SELECT id FROM t WHERE id = $1 LIMIT 0", parameters: ["3"]),
      Query(sql: "SELECT count(*) FROM t WHERE id = $1", parameters: ["3"]),
      Query(sql: "SELECT s FROM t WHERE n >= $1 ORDER BY n DESC LIMIT 2 OFFSET 1", parameters: ["30"]),
      Query(sql: "SELECT n % 3, max(s) FROM t GROUP BY 1 HAVING count(*) > 2 ORDER BY 2 DESC"),
      Query(sql: "SELECT 1"),
      Query(sql: "SELECT a.id FROM t a JOIN t b USING (id)"),
      Query(sql: "SELECT row_number() OVER () FROM t"),
      Query(sql: "SELECT n, count(*) FROM t GROUP BY ROLLUP (n)", isImmediate: false),
      // Its error comes the other way.
      Query(sql: "SELECT id / 0 FROM t WHERE id = 1", isImmediate: false),
      Query(sql: "SELECT id FROM t WHERE id = $1 FOR UPDATE", parameters: ["3"], isImmediate: false),
      Query(sql: "UPDATE t SET n = n WHERE id = $1", parameters: ["3"], isImmediate: false),
      Query(sql: "SELECT id FROM t WHERE id = $1", parameters: ["3"], before: "BEGIN"),
      // It has to wait for its snapshot.
      Query(
        sql: "SELECT id FROM t WHERE id = $1", parameters: ["3"], isImmediate: false,
        before: "BEGIN ISOLATION LEVEL REPEATABLE READ"),
      Query(
        sql: "SELECT id FROM t WHERE id = $1", parameters: ["3"], isImmediate: false,
        before: "SET apus.read_staleness = '10s'"),
    ])
  func sameAnswers(query: Query) async throws {
    let test = try await TestSession()
    for sql in [
      "CREATE TABLE t (id int PRIMARY KEY, n bigint, s varchar(5))",
      "INSERT INTO t SELECT i, i * 10, 'r' || i FROM generate_series(1, 9) i",
      "CREATE TABLE pairs (a int, b text, v date, PRIMARY KEY (a, b))",
      "INSERT INTO pairs VALUES (1, 'x', '2026-12-21'), (1, 'y', NULL)", query.before,
    ] where !sql.isEmpty { _ = await test.transcript(sql) }
    let session = test.session
    try await session.parse(name: "q", sql: query.sql, parameterTypes: [])

    test.plane.state.withLock { $0.readsAtOnce = true }
    let immediate = await immediateResult(of: query, test)
    test.plane.state.withLock { $0.readsAtOnce = false }
    #expect((immediate != nil) == query.isImmediate)
    guard let immediate else { return }

    let (expected, actual) = (TranscriptSink(), TranscriptSink())
    try await session.bind(
      portal: "", statement: "q", parameters: query.values, parameterFormats: [], resultFormats: [])
    guard case .complete(let tag) = try await session.execute(portal: "", maxRows: 0, sink: expected) else {
      Issue.record("the query did not end")
      return
    }
    try await session.sync()
    try await actual.rows(immediate.rows, columns: immediate.columns ?? [], settings: immediate.settings)
    #expect(actual.text == expected.text)
    #expect(immediate.tag == tag)
  }

  @Test(
    "A query over few rows yields the same from rows that are there at once",
    arguments: [
      "SELECT DISTINCT n % 30 FROM t WHERE id BETWEEN 2 AND 8 ORDER BY 1", "SELECT DISTINCT c FROM t ORDER BY c",
      "SELECT n % 30, count(*), sum(id) FROM t WHERE id > 2 GROUP BY 1 ORDER BY 1",
      "SELECT max(n) FROM t WHERE id > 20",
      "SELECT c FROM t WHERE id < 6 ORDER BY n DESC LIMIT 3",
    ])
  func sameRows(sql: String) async throws {
    let test = try await TestSession()
    _ = await test.transcript("CREATE TABLE t (id int PRIMARY KEY, n bigint, c char(3))")
    _ = await test.transcript("INSERT INTO t SELECT i, i * 10, 'r' || i % 4 FROM generate_series(1, 9) i")
    let expected = await test.transcript(sql)
    _ = test.plane.takeCalls()
    test.plane.state.withLock { $0.readsAtOnce = true }
    #expect(await test.transcript(sql) == expected)
    #expect(test.plane.takeCalls() == "run at the leader")
  }

  @Test("BEGIN opens a block at once where there is none")
  func block() async throws {
    let test = try await TestSession()
    let begin = Query(sql: "BEGIN", before: "of a block")
    try await test.session.parse(name: "q", sql: begin.sql, parameterTypes: [])
    #expect(await immediateResult(of: begin, test)?.tag == "BEGIN")
    #expect(await test.session.ready().status == .inBlock)
    // Now it has something to say against it.
    #expect(await immediateResult(of: begin, test) == nil)
    #expect(await test.session.ready().status == .inBlock)
  }

  @Test("A query waits for its transaction's Sync, and keeps its portal meanwhile")
  func withoutSync() async throws {
    let test = try await TestSession()
    let query = Query(sql: "SELECT $1::int", parameters: ["7"])
    try await test.session.parse(name: "q", sql: query.sql, parameterTypes: [])
    guard case .bound = await outcome(of: query, syncFollows: false, test) else {
      Issue.record("the round has not ended behind its Bind")
      return
    }
    let sink = TranscriptSink()
    _ = try await test.session.execute(portal: "", maxRows: 0, sink: sink)
    #expect(sink.text.contains("7"))
  }

  private func outcome(of query: Query, syncFollows: Bool, _ test: TestSession) async -> RoundOutcome {
    let round = Round(
      statement: "q", parameters: query.values, parameterFormats: [], resultFormats: [], syncFollows: syncFollows)
    return await withCheckedContinuation { continuation in
      test.loop.execute { [session = test.session] in continuation.resume(returning: session.roundAtOnce(round)) }
    }
  }

  /// Bind, Execute and Sync within one turn of the session's loop.
  private func immediateResult(of query: Query, _ test: TestSession) async -> ImmediateResult? {
    switch await outcome(of: query, syncFollows: true, test) {
    case .unbound:
      Issue.record("the Bind has to wait")
      return nil
    case .bound: return nil
    case .answered(let result):
      // Only a block keeps its portals.
      if query.before.isEmpty {
        await #expect(throws: SQLError.self) { _ = try await test.session.describe(portal: "") }
      } else {
        await #expect(throws: Never.self) { _ = try await test.session.describe(portal: "") }
      }
      return result
    }
  }
}

extension ImmediateAnswerTests.Query {
  fileprivate var values: [ArraySlice<UInt8>?] { parameters.map { $0.map { Array($0.utf8)[...] } } }
}
