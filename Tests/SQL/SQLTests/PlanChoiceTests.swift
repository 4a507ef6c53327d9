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
    let plane = MemoryDataPlane()
    plane.begin(atClusterVersion: ClusterVersion.physicalPlans)
    let session = try await TestSession(plane: plane)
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
      for rule in ["filter_pushdown", "decorrelation", "known_values", "pruning", "limit_below_window"]
      where rowsMax < 100 {
        let found = await session.transcript("BEGIN; SET LOCAL apus.disabled_rule = \(rule); \(query); COMMIT")
        #expect(found.split(separator: "\n").dropFirst(2).dropLast().sorted() == expected, "\(rule): \(query)")
      }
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
