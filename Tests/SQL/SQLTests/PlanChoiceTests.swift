import Keys
import Testing

/// The optimizer chooses by cost, so the work of a statement follows its result and not its tables.
@Suite struct PlanChoiceTests {
  private static let schema = [
    "CREATE TABLE users (id int PRIMARY KEY, name text)",
    "CREATE TABLE parcels (id int PRIMARY KEY, status text, receiver int, weight int)",
    "CREATE INDEX ON parcels (status)",
    "CREATE INDEX ON parcels (receiver, id)",
    "CREATE INDEX ON parcels (weight)",
    "INSERT INTO users SELECT g, 'u' || g FROM generate_series(1, 200) g",
    """
    INSERT INTO parcels SELECT g, CASE WHEN g % 200 = 0 THEN 'lost' ELSE 'delivered' END, 1 + g % 200, nullif(g / 2, 7)
    FROM generate_series(1, 1600) g
    """,
    "ANALYZE",
  ]

  /// With the most rows and entries that each may read.
  private static let queries = [
    ("SELECT * FROM parcels WHERE status = 'delivered' AND receiver = 40 ORDER BY id LIMIT 10", 20),
    ("SELECT * FROM parcels ORDER BY weight DESC NULLS LAST, status, id LIMIT 5", 60),
    ("SELECT * FROM (SELECT id, row_number() OVER (ORDER BY id DESC) n FROM parcels) p WHERE n BETWEEN 6 AND 10", 20),
    ("SELECT id, row_number() OVER (ORDER BY id) FROM parcels ORDER BY id LIMIT 5", 20),
    ("SELECT * FROM (SELECT id, rank() OVER (ORDER BY weight) n FROM parcels) p WHERE n <= 5", 100),
    (
      "SELECT * FROM (SELECT id, weight - lag(weight) OVER (ORDER BY id) d FROM parcels) p WHERE d > 0 ORDER BY id LIMIT 2",
      100
    ),
    ("WITH p AS MATERIALIZED (SELECT * FROM parcels ORDER BY id) SELECT * FROM p LIMIT 5", 100),
    (
      "SELECT * FROM parcels ORDER BY CASE WHEN 'a' = 'b' THEN weight END, CASE WHEN 'a' = 'a' THEN id END LIMIT 5", 100
    ),
    ("SELECT * FROM parcels p WHERE 1 IS NULL OR EXISTS (SELECT FROM users u WHERE u.id = p.id AND u.id = 7)", 100),
    ("SELECT * FROM parcels ORDER BY weight, id LIMIT 5 OFFSET 300", 320),
    ("SELECT (SELECT id FROM users o WHERE o.name = u.name ORDER BY -id LIMIT 1) FROM users u", 400),
    ("SELECT * FROM parcels JOIN (VALUES (41, 20), (43, 21)) v (receiver, weight) USING (receiver, weight)", 20),
    (
      "SELECT * FROM parcels WHERE (receiver, id) IN (\((1...300).map { "(\($0 % 200 + 1), \($0 * 11))" }.joined(separator: ", ")))",
      100
    ),
    ("SELECT * FROM parcels WHERE weight < 3 OR weight > 797", 30),
    ("SELECT * FROM parcels WHERE weight IS NOT DISTINCT FROM 40", 10),
    ("SELECT * FROM users u JOIN parcels p ON p.weight IS NOT DISTINCT FROM nullif(u.id, 2) WHERE u.id < 3", 30),
    ("SELECT * FROM parcels WHERE 40 IN (receiver, weight)", 30),
    ("SELECT * FROM users u JOIN parcels p ON u.id IN (p.receiver, p.weight) WHERE u.id < 3", 60),
    ("SELECT * FROM parcels p WHERE EXISTS (SELECT FROM users WHERE id = receiver AND id < 3 AND id < weight)", 99),
    (
      "SELECT * FROM parcels WHERE (weight, id) < (SELECT weight, id FROM parcels WHERE id = 90) ORDER BY weight DESC, id DESC LIMIT 5",
      99
    ),
    ("SELECT b.* FROM parcels a JOIN parcels b ON b.id < a.weight WHERE a.id = 900 ORDER BY b.id DESC LIMIT 5", 99),
    ("SELECT * FROM parcels WHERE id NOT BETWEEN 5 AND 1595", 100),
    ("SELECT * FROM (SELECT id, dense_rank() OVER (ORDER BY weight) n FROM parcels) p WHERE 3 >= n", 100),
    ("SELECT * FROM (SELECT id, count(*) OVER (ORDER BY id) n FROM parcels) p WHERE n < 5", 100),
    ("SELECT * FROM (SELECT id FROM parcels EXCEPT SELECT weight FROM parcels) p WHERE id < 9", 100),
    ("SELECT DISTINCT ON (status) id FROM parcels WHERE status = 'delivered' ORDER BY status, id DESC", 100),
    ("SELECT * FROM users WHERE id = 5 AND (name = 'u5' OR id > (SELECT sum(weight) FROM parcels))", 100),
    (
      "SELECT (SELECT max(reverse(status)) FROM parcels WHERE id = u.id OR weight = u.id) FROM users u WHERE id < 30",
      250
    ),
    (
      """
      SELECT (WITH RECURSIVE t(n) AS (SELECT u.id UNION ALL SELECT weight / 10 FROM t JOIN parcels ON id = n) SELECT sum(n) FROM t)
      FROM users u WHERE id > 150
      """, 200
    ),
    (
      "SELECT * FROM (SELECT *, (SELECT max(weight) FROM parcels WHERE receiver = u.id) FROM users u WHERE id < 40) v ORDER BY name LIMIT 2",
      99
    ),
    ("SELECT * FROM users WHERE id < 9 AND (name > 'a' OR id IN (SELECT weight FROM parcels))", 100),
    ("SELECT * FROM parcels WHERE status SIMILAR TO 'lo_t'", 100),
    ("SELECT * FROM parcels WHERE status ~ '^(lost)$'", 100),
    ("SELECT * FROM parcels WHERE status LIKE 'lo%' ESCAPE '!'", 100),
    ("SELECT status, max(id) FROM parcels GROUP BY status", 100),
    ("SELECT * FROM parcels FULL JOIN users USING (id) WHERE id = 300", 5),
    ("SELECT * FROM parcels WHERE NOT (id > 10 OR status = 'lost')", 100),
    ("SELECT * FROM parcels WHERE ctid IN (SELECT ctid FROM parcels WHERE receiver = 7)", 100),
    (
      "SELECT * FROM users u JOIN parcels p ON p.id = (SELECT max(id) FROM parcels WHERE receiver = u.id) WHERE u.id < 6",
      60
    ),
    ("SELECT * FROM users u JOIN parcels p ON p.weight BETWEEN u.id AND u.id + 1 WHERE u.id < 6", 60),
    (
      "SELECT * FROM users u, LATERAL (SELECT * FROM parcels WHERE receiver = u.id ORDER BY id DESC LIMIT 2) p WHERE u.id <= 50",
      260
    ),
    (
      """
      SELECT (SELECT json_agg((SELECT name FROM users WHERE id = p.weight)) FROM parcels p WHERE receiver = u.id)
      FROM users u WHERE u.id <= 20
      """, 400
    ),
  ]

  private func begin() async throws -> TestSession {
    let session = try await TestSession()
    for statement in Self.schema { try #require(await !session.transcript(statement).contains("ERROR")) }
    return session
  }

  private func figure(_ name: String, in plan: String) -> Int {
    let line = plan.split(separator: "\n").last { $0.hasPrefix(name) }
    return line.flatMap { Int($0.drop { !$0.isNumber }) } ?? .max
  }

  @Test("A query of few rows reads few, in few round trips, and no rule changes its rows")
  func work() async throws {
    let session = try await begin()
    for (query, rowsMax) in Self.queries {
      let plan = await session.transcript("EXPLAIN ANALYZE \(query)")
      #expect(figure("Storage Rows Read", in: plan) <= rowsMax, "\(plan)")
      #expect(figure("Storage Round Trips", in: plan) <= 6, "\(plan)")
      let expected = await session.transcript(query).split(separator: "\n").sorted()
      for rule in [
        "filter_pushdown", "decorrelation", "known_values", "pruning", "limit_below_window", "late_subqueries",
      ]
      where rowsMax < 100 {
        let found = await session.transcript("BEGIN; SET LOCAL apus.disabled_rule = \(rule); \(query); COMMIT")
        #expect(found.split(separator: "\n").dropFirst(2).dropLast().sorted() == expected, "\(rule): \(query)")
      }
    }
  }

  @Test("A loop that meets far more rows than expected builds a hash table")
  func wrongEstimate() async throws {
    let plan = try await begin().transcript(
      """
      EXPLAIN ANALYZE WITH p AS MATERIALIZED (SELECT * FROM parcels)
      SELECT (SELECT b.id FROM p b WHERE b.weight + 1 = a.id ORDER BY b.id LIMIT 1) FROM p a
      WHERE greatest(id, receiver) = id AND least(id, receiver) = receiver
      """)
    let scans = plan.matches(of: /CTE Scan on p b .* loops=(\d+)/).compactMap { Int($0.1) }
    #expect(plan.contains("Hash Key") && !scans.isEmpty && scans.reduce(0, +) < 10, "\(plan)")
  }

  @Test("The loops through an inverted index, and those above a recursion, share their reads")
  func sharedReads() async throws {
    let session = try await begin()
    _ = await session.transcript("CREATE INDEX ON parcels USING gist (int4range(id, id + 2))")
    for (query, tripsMax) in [
      ("SELECT (SELECT sum(weight) FROM parcels WHERE int4range(id, id + 2) @> u.id) FROM users u", 10),
      (
        """
        WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT id + 1 FROM t JOIN users ON id = n WHERE n < 30)
        SELECT (SELECT max(weight) FROM parcels WHERE receiver = n) FROM t UNION ALL SELECT n FROM t
        """, 40
      ),
    ] {
      let plan = await session.transcript("EXPLAIN ANALYZE \(query)")
      #expect(figure("Storage Round Trips", in: plan) <= tripsMax, "\(plan)")
    }
  }

  @Test("The nearest texts come by their trigrams")
  func nearestTexts() async throws {
    let session = try await begin()
    _ = await session.transcript(
      "CREATE EXTENSION pg_trgm; CREATE INDEX ON parcels USING gist (md5(id::text) gist_trgm_ops)")
    let plan = await session.transcript(
      "EXPLAIN ANALYZE SELECT id FROM parcels ORDER BY md5(id::text) <-> md5('77') LIMIT 1")
    #expect(plan.contains("Order By") && figure("Storage Rows Read", in: plan) < 1_000, "\(plan)")
  }

  /// Each table doubles the ways to the first one, so a walk along all of them would never end.
  @Test("Tables of WITH that read each other twice are planned")
  func sharedTables() async throws {
    let tables = (1...60).map { "t\($0) AS (SELECT a.id FROM t\($0 - 1) a JOIN t\($0 - 1) b USING (id))" }
    let query =
      "WITH t0 AS (SELECT id FROM users WHERE id < 4), \(tables.joined(separator: ", ")) SELECT sum(id) FROM t60"
    #expect(try await begin().transcript(query) == "sum:bigint\n6\nSELECT 1")
  }

  @Test("A condition that no row can meet reads none")
  func contradiction() async throws {
    let plan = try await begin().transcript("EXPLAIN ANALYZE SELECT * FROM parcels WHERE id IS NULL")
    #expect(plan.contains("Execution Time") && !plan.contains("Storage Rows Read"), "\(plan)")
  }

  @Test("A skip scan stops seeking where the values are many more than its statistics say")
  func staleSkipScan() async throws {
    let session = try await begin()
    _ = await session.transcript("UPDATE parcels SET status = id WHERE id <= 200")
    let plan = await session.transcript("EXPLAIN ANALYZE SELECT DISTINCT status FROM parcels")
    #expect(plan.contains("Recursive Union") && plan.contains("rows=202 "), "\(plan)")
    #expect(plan.matches(of: /loops=(\d+)/).allSatisfy { Int($0.1) ?? .max < 30 }, "\(plan)")
  }

  @Test("Estimates follow statistics objects, and the rows of their own transaction")
  func statisticsObjects() async throws {
    let session = try await begin()
    func estimate(_ query: String, in session: TestSession) async throws -> Int {
      let plan = await session.transcript("EXPLAIN \(query)")
      return try #require(plan.firstMatch(of: /rows=(\d+)/).flatMap { Int($0.1) }, "\(plan)")
    }
    let before = (1...24).map { "g % 2 AS c\($0)" }.joined(separator: ", ")
    let setup = """
      CREATE TABLE wide AS SELECT \(before), g % 40 AS city, g % 40 / 4 AS country, g % 10 AS x, g / 10 % 10 AS y,
        (g % 10 + g / 10 % 10) % 10 AS z FROM generate_series(1, 400) g; ANALYZE wide
      """
    try #require(await !session.transcript(setup).contains("ERROR"))
    let cases = [
      ("(dependencies) ON city, country", "SELECT * FROM wide WHERE city = 9 AND country = 2", 10),
      ("(ndistinct) ON x, y, z", "SELECT x, y, z FROM wide GROUP BY x, y, z", 100),
      ("ON (x / 5 + y / 5)", "SELECT * FROM wide WHERE x / 5 + y / 5 = 1", 200),
    ]
    for (number, (definition, query, rows)) in cases.enumerated() {
      #expect(try await !(rows / 2...2 * rows).contains(estimate(query, in: session)), "\(query)")
      _ = await session.transcript("CREATE STATISTICS s\(number) \(definition) FROM wide")
      _ = await session.transcript("ANALYZE wide")
      #expect(try await (rows * 9 / 10...rows * 11 / 10).contains(estimate(query, in: session)), "\(query)")
    }
    let query = "SELECT * FROM users"
    for (end, rows) in [("ROLLBACK", 200), ("COMMIT", 300)] {
      _ = await session.transcript("BEGIN; INSERT INTO users SELECT generate_series(201, 300); ANALYZE users")
      #expect(try await estimate(query, in: session) == 300)
      _ = await session.transcript(end)
      #expect(try await estimate(query, in: session) == rows)
    }
  }

  @Test("Estimates know indexed expressions, common terms and dependent columns")
  func estimates() async throws {
    let session = try await begin()
    let setup = """
      CREATE TABLE places (id int PRIMARY KEY, city int, country int, floor int, name text, tags text[], facts jsonb);
      CREATE INDEX ON places (upper(name));
      INSERT INTO places SELECT g, g % 40, g % 40 / 4, g / 40 % 10, CASE WHEN g % 10 = 0 THEN 'n' || g ELSE 'Home' END,
        ARRAY['all', 't' || g % 4, 'own' || g], jsonb_build_object('open', g % 2 = 0) FROM generate_series(1, 800) g
      """
    try #require(await !session.transcript(setup).contains("ERROR"))
    _ = await session.transcript("ANALYZE places")
    let conditions = [
      ("upper(name) = 'HOME'", 720), ("tags @> '{all}'", 800), ("'t1' = ANY (tags)", 200), ("tags && '{own7}'", 1),
      (#"facts @> '{"open": true}'"#, 400), ("city = 9 AND country = 2", 20), ("city = 9 AND floor = 2", 2),
    ]
    for (condition, rows) in conditions {
      let plan = await session.transcript("EXPLAIN SELECT * FROM places WHERE \(condition)")
      let estimate = try #require(plan.firstMatch(of: /rows=(\d+)/).flatMap { Int($0.1) }, "\(plan)")
      #expect((rows / 2...2 * rows).contains(estimate), "\(plan)")
    }
    _ = await session.transcript("CREATE VIEW shown WITH (security_barrier) AS SELECT * FROM places WHERE id % 4 <> 1")
    var estimates: Set<Substring> = []
    for tag in ["t1", "t9"] {
      let plan = await session.transcript("EXPLAIN SELECT * FROM shown WHERE tags @> '{\(tag)}'")
      estimates.insert(try #require(plan.firstMatch(of: /rows=\d+/)).0)
    }
    #expect(estimates.count == 1, "the estimates tell of hidden rows")
  }

  @Test("A range with an unknown bound takes the index for few rows, and the table for many")
  func unknownBound() async throws {
    let session = try await begin()
    _ = await session.transcript("INSERT INTO parcels SELECT g, 'new', 1, g FROM generate_series(1601, 3000) g")
    _ = await session.transcript("ANALYZE parcels")
    for (distance, count, rowsMax) in [(5, 5, 20), (4_000, 2_998, 3_200)] {
      let query = "SELECT count(status) FROM parcels WHERE weight > (SELECT max(weight) FROM parcels) - \(distance)"
      let plan = await session.transcript("EXPLAIN ANALYZE \(query)")
      #expect(figure("Storage Rows Read", in: plan) <= rowsMax, "\(plan)")
      #expect(await session.transcript(query).split(separator: "\n").contains("\(count)"))
    }
  }

  @Test("A prepared statement has one plan for a rare value, and one for a common one")
  func values() async throws {
    let session = try await begin()
    _ = await session.transcript("PREPARE q AS SELECT count(weight) FROM parcels WHERE status = $1")
    func usesIndex(_ status: String) async -> Bool {
      let scans = "SELECT idx_scan FROM pg_stat_user_tables WHERE relname = 'parcels'"
      let before = await session.transcript(scans)
      _ = await session.transcript("EXECUTE q ('\(status)')")
      return await session.transcript(scans) != before
    }
    for _ in 0..<2 {
      #expect(await usesIndex("lost"))
      #expect(await !usesIndex("delivered"))
    }
    _ = await session.transcript("SET enable_seqscan = off")
    #expect(await usesIndex("delivered"))
  }
}
