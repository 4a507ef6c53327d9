import Testing

/// Wherever a node stops a query, the gateway runs it with the same answer.
@Suite struct ContinuedQueryTests {
  private static let shortTables = [
    "CREATE TABLE a (k int PRIMARY KEY, g int, s text)",
    "INSERT INTO a SELECT i, i % 4, 's' || i % 7 FROM generate_series(1, 24) i",
    "CREATE TABLE b (k int PRIMARY KEY, owner int, n numeric)",
    "INSERT INTO b SELECT i, i % 20, i / 4.0 FROM generate_series(1, 40) i",
    "CREATE INDEX ON a (g, s)", "CREATE INDEX ON b (owner)", "ANALYZE",
  ]

  private static let longTable = [
    "CREATE TABLE long (k int PRIMARY KEY, g int, n int, tags text[])",
    "INSERT INTO long SELECT i, i % 3, i % 50, ARRAY['t' || i % 2] FROM generate_series(1, 1300) i",
    "CREATE INDEX ON long (g, n)",
    "CREATE INDEX ON long USING gin (tags)", "ANALYZE",
  ]

  private static let joins = [
    "SELECT a.k, b.n FROM a JOIN b ON b.owner = a.k WHERE a.g = 1 ORDER BY 1, 2",
    "SELECT a.k, b.owner FROM a LEFT JOIN b ON b.k = a.k * 3 ORDER BY a.k DESC LIMIT 7 OFFSET 9",
    "SELECT a.k FROM a JOIN b ON b.k = a.k AND b.owner % 3 = 0 ORDER BY a.k LIMIT 4",
    "SELECT a.k FROM a JOIN b ON b.owner = a.k ORDER BY a.k FETCH FIRST 5 ROWS WITH TIES",
    "SELECT DISTINCT ON (a.k) a.k FROM a JOIN b ON b.owner = a.k ORDER BY a.k LIMIT 6",
    "SELECT g, count(DISTINCT s), json_agg(b.n ORDER BY b.n) FROM a JOIN b ON b.owner = a.k GROUP BY g ORDER BY g",
    "SELECT k, (SELECT sum(n) FROM b WHERE owner = a.k), EXISTS (SELECT FROM b WHERE k = a.k * 2) FROM a ORDER BY k",
    "SELECT k FROM a WHERE k IN (SELECT owner FROM b WHERE k < 9) AND g > (SELECT min(g) FROM a) ORDER BY k",
    "SELECT k, (SELECT max(n) FROM b), (SELECT n FROM b WHERE k = a.k) FROM a WHERE k < 9 ORDER BY k",
    "SELECT k FROM a WHERE k < 5 UNION ALL SELECT k FROM b WHERE k > 35 UNION ALL SELECT 7 ORDER BY 1",
    "(SELECT k FROM a ORDER BY k LIMIT 3) UNION ALL (SELECT k FROM b ORDER BY n DESC LIMIT 3) LIMIT 5",
    "SELECT count(*), sum(x.k) FROM (SELECT k FROM a ORDER BY s, k LIMIT 9) x JOIN b ON b.owner = x.k",
    "SELECT a.k, x.n FROM a, LATERAL (SELECT n FROM b WHERE owner = a.k ORDER BY n LIMIT 1) x WHERE g = 2 ORDER BY 1",
    "SELECT a.k, 1 / (9 - a.k) FROM a JOIN b ON b.k = a.k ORDER BY a.k LIMIT 8",
    "SELECT a.k, 1 / (9 - a.k) FROM a JOIN b ON b.k = a.k ORDER BY a.k LIMIT 9",
  ]

  private static let scans = [
    "SELECT k FROM long WHERE n = 7 ORDER BY k DESC", "SELECT k FROM long ORDER BY n, k DESC LIMIT 5",
    "SELECT g, count(*), avg(n), max(k) FROM long GROUP BY g ORDER BY g",
    "SELECT k, tags FROM long WHERE g = 1 AND k % 40 = 0 ORDER BY n, k",
    "SELECT k, 1 / (1201 - k) FROM long WHERE n = 0 OR k > 1200 ORDER BY k LIMIT 24",
    "SELECT count(*), sum(k) FROM long WHERE tags @> '{t1}'",
    "SELECT count(*), sum(k) FROM long WHERE g = 1 OR k < 100",
  ]

  @Test("Each point of a join or a subquery")
  func joinsAndSubqueries() async throws {
    try await compare(Self.joins, over: Self.shortTables, stoppingAt: [1, 2, 5, 12, 30, 60])
  }

  @Test("Each step of a long scan")
  func longScans() async throws { try await compare(Self.scans, over: Self.longTable, stoppingAt: [10, 600, 1_250]) }

  private func compare(_ queries: [String], over schema: [String], stoppingAt points: [Int]) async throws {
    let test = try await TestSession()
    for statement in schema { try #require(await !test.transcript(statement).contains("ERROR")) }
    for query in queries {
      test.plane.state.withLock { $0.hasLeaders = false }
      let expected = await test.transcript(query)
      for point in points {
        test.plane.state.withLock { ($0.hasLeaders, $0.leaderRowsMax, $0.readsAtOnce) = (true, point, point % 2 == 0) }
        // A new statement has no failures behind it, and begins at the node.
        let found = await test.transcript("PREPARE q AS \(query); EXECUTE q")
        _ = await test.transcript("DEALLOCATE q")
        #expect(found == "PREPARE\n" + expected, "\(query), stopped at \(point)")
      }
      #expect(test.plane.takeCalls().contains("stop at the leader"), "\(query)")
    }
  }
}
