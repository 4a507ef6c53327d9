import Schema
import Sessions
import Testing
import Values

/// A query gives the same answer whether or not it has to wait for its leader.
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
      Query(sql: "SELECT s, id, s FROM t WHERE id > $1", parameters: ["3"]),
      Query(sql: "SELECT s FROM t WHERE id > $1 ORDER BY id LIMIT 2 OFFSET 1", parameters: ["3"]),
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
      // A transaction in memory has its snapshot from its start.
      Query(sql: "SELECT id FROM t WHERE id = $1", parameters: ["3"], before: "BEGIN ISOLATION LEVEL REPEATABLE READ"),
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
    try await test.session.parse(name: "q", sql: query.sql, parameterTypes: [])

    test.plane.state.withLock { $0.readsAtOnce = true }
    let here = try await answer(to: query, test)
    test.plane.state.withLock { $0.readsAtOnce = false }
    #expect(here.isImmediate == query.isImmediate)
    #expect(here.text == (try await answer(to: query, test).text))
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
    #expect(try await answer(to: begin, test) == Answer(isImmediate: true, text: "BEGIN"))
    #expect(await test.session.ready().status == .inBlock)
    // Now it has a warning to send.
    #expect(try await !answer(to: begin, test).isImmediate)
    #expect(await test.session.ready().status == .inBlock)
  }

  @Test("A query keeps its portal until its transaction's Sync")
  func withoutSync() async throws {
    let test = try await TestSession()
    let query = Query(sql: "SELECT $1::int", parameters: ["7"])
    try await test.session.parse(name: "q", sql: query.sql, parameterTypes: [])
    #expect(try await answer(to: query, syncs: false, test) == Answer(isImmediate: true, text: "7\nSELECT 1"))
    await #expect(throws: Never.self) { _ = try await test.session.describe(portal: "") }
    try await test.session.sync()
    await #expect(throws: SQLError.self) { _ = try await test.session.describe(portal: "") }
  }

  private struct Answer: Equatable {
    /// Whether Execute has ended within the call that began it.
    var isImmediate: Bool
    var text: String
  }

  private func answer(to query: Query, syncs: Bool = true, _ test: TestSession) async throws -> Answer {
    let session = test.session
    try await session.bind(
      portal: "", statement: "q", parameters: query.values, parameterFormats: [], resultFormats: [])
    let sink = TranscriptSink()
    let (isImmediate, result): (Bool, Result<SessionReply, SQLError>) = await withCheckedContinuation { continuation in
      let requester = Requester(sink: sink, needsAdmission: false) { continuation.resume(returning: (false, $0)) }
      test.loop.execute {
        let request = SessionRequest.execute(portal: "", maxRows: 0, syncFollows: syncs)
        if let reply = session.begin(request, for: requester) {
          continuation.resume(returning: (true, .success(reply)))
        }
      }
    }
    switch result {
    case .success(.execute(.complete(let tag))): sink.add(tag)
    case .success(let other): Issue.record("Execute has ended with \(other)")
    case .failure(let error): sink.add(error, severity: "ERROR")
    }
    if syncs { try await session.sync() }
    return Answer(isImmediate: isImmediate, text: sink.text)
  }
}

extension ImmediateAnswerTests.Query {
  fileprivate var values: [ArraySlice<UInt8>?] { parameters.map { $0.map { Array($0.utf8)[...] } } }
}
