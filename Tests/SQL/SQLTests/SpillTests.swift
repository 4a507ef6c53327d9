import Executor
import Foundation
import Runtime
import Sessions
import Testing

@Suite("Queries that need more than their memory", .timeLimit(.minutes(2)))
struct SpillTests {
  private static let queries = [
    // Of so many runs that they are merged in several steps.
    "SELECT g % 977, repeat('x', 20) || g FROM generate_series(1, 15000) g ORDER BY 1 DESC, 2",
    "SELECT g % 7 FROM generate_series(1, 8000) g ORDER BY 1 LIMIT 3000 OFFSET 3000",
    "SELECT nullif(g % 5, 0), g FROM generate_series(1, 4000) g ORDER BY 1 NULLS FIRST, 2 DESC",
    "SELECT g % 2801, count(*), sum(g), min(g::text), string_agg(g::text, ',' ORDER BY g DESC)"
      + " FROM generate_series(1, 6000) g GROUP BY 1",
    "SELECT nullif(g % 2000, 7), avg(g / 4.0), count(DISTINCT g % 3) FROM generate_series(1, 5000) g GROUP BY 1",
    "SELECT count(DISTINCT g / 2), sum(DISTINCT g % 3000 / 2.0), count(*), max(DISTINCT g) FROM generate_series(1, 8000) g",
    "SELECT nullif(g % 3, 0), count(DISTINCT nullif(g / 2, 5)::text), sum(g) FROM generate_series(1, 8000) g GROUP BY 1",
    // The window streams, and the sort has to hold its values.
    "SELECT g, string_agg(md5(g::text), ',') OVER (ROWS 3 PRECEDING) FROM generate_series(1, 4000) g ORDER BY 1 DESC",
    "SELECT count(*), sum(n), max(word) FROM numbers(3000)",
    "SELECT * FROM numbers(3000)",
    "SELECT DISTINCT g / 2, (g / 2)::text FROM generate_series(1, 8000) g",
    "SELECT DISTINCT nullif(g, 5), g / 8.0, g::float8, date '2024-01-01' + g, ARRAY[g, NULL], g % 2 = 0, g::text::jsonb"
      + " FROM generate_series(1, 2000) g",
    "SELECT DISTINCT count(*) FROM generate_series(1, 8000) g GROUP BY g % 3007",
    "SELECT a, b FROM generate_series(1, 5000) a LEFT JOIN generate_series(1, 20000, 3) b ON a = b",
    "SELECT a, b FROM generate_series(1, 5000) a FULL JOIN generate_series(5, 20000, 3) b ON a = b AND a % 2 = 0",
    "SELECT a % 2003, count(b) FROM generate_series(1, 6000) a JOIN generate_series(1, 15000, 2) b ON a = b GROUP BY 1",
    "SELECT a, nullif(b, 4) FROM generate_series(1, 5000) a LEFT JOIN generate_series(1, 20000, 3) b"
      + " ON nullif(a % 4000, 1) = b AND b > 1000",
    "SELECT a % 1000, b % 3, count(*), sum(a), grouping(b % 3) FROM generate_series(1, 4000) a, generate_series(1, 2) b"
      + " GROUP BY ROLLUP (a % 1000, b % 3)",
    "SELECT g, sum(g) OVER (PARTITION BY g % 300 ORDER BY g), ntile(3) OVER (ORDER BY -g), lag(g, 900) OVER (ORDER BY g % 7, g)"
      + " FROM generate_series(1, 4000) g",
    "SELECT g, count(*) OVER (), rank() OVER w, cume_dist() OVER w, last_value(g) OVER (w ROWS 1 PRECEDING),"
      + " max(g) OVER (ORDER BY g RANGE BETWEEN 5 PRECEDING AND 2 FOLLOWING)"
      + " FROM generate_series(1, 3000) g WINDOW w AS (ORDER BY g / 4)",
    "WITH w AS MATERIALIZED (SELECT g, repeat('x', 9) t FROM generate_series(1, 3000) g)"
      + " SELECT a.g, b.t FROM w a JOIN w b ON a.g = b.g + 1",
    "WITH RECURSIVE r AS (SELECT g, 0 n FROM generate_series(1, 1500) g UNION ALL SELECT g, n + 1 FROM r WHERE n < 2)"
      + " SELECT n, count(*), sum(g) FROM r GROUP BY n",
    "SELECT g FROM generate_series(1, 12000) g WHERE g * 3 IN (SELECT nullif(h, 33) FROM generate_series(1, 15000) h)",
    "SELECT g FROM generate_series(1, 4000) g INTERSECT SELECT 2 * g FROM generate_series(1, 4000) g",
    "SELECT g % 3000 FROM generate_series(1, 7000) g EXCEPT ALL SELECT 2 * g FROM generate_series(1, 4000) g",
    "SELECT g FROM generate_series(1, 4000) g UNION SELECT 2 * g FROM generate_series(1, 4000) g",
  ]

  /// A place for files, and sessions with little memory that use it.
  private final class Space {
    let directory = "\(FileManager.default.temporaryDirectory.path)/apus-spill-\(UUID().uuidString)"
    let space: SpillSpace
    init(byteCountMax: Int = 1 << 30, freeByteCountMin: Int = 0) throws {
      // As a node leaves it that was killed.
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
      try Data("rows".utf8).write(to: URL(fileURLWithPath: directory + "/1"))
      space = SpillSpace(
        directory, files: PosixFileSystem(), blocking: ThreadWorkers(), loop: TestLoop(), byteCountMax: byteCountMax,
        freeByteCountMin: freeByteCountMin)
    }
    deinit { try? FileManager.default.removeItem(atPath: directory) }

    func session() async throws -> TestSession { try await TestSession(limits: SpillTests.limits(space)) }

    /// Waits until nothing is left.
    func becomesEmpty() async throws {
      while space.byteCount > 0 { await Task.yield() }
      #expect(try FileManager.default.contentsOfDirectory(atPath: directory) == [])
    }
  }

  private static func limits(_ space: SpillSpace?) -> SessionLimits {
    var limits = SessionLimits()
    limits.execution.memoryBytesMax = 36 << 10
    limits.execution.spillSpace = space
    return limits
  }

  @Test("They give the same through files, of which none stays")
  func sameRows() async throws {
    let space = try Space()
    let refused = try await TestSession(limits: Self.limits(nil))
    let small = try await space.session()
    let large = try await TestSession()
    let numbers = """
      CREATE FUNCTION numbers(last int) RETURNS TABLE (n int, word text) LANGUAGE plpgsql
      AS 'BEGIN RETURN QUERY SELECT g, md5(g::text) FROM generate_series(1, last) g; END'
      """
    for session in [refused, small, large] { #expect(await !session.transcript(numbers).contains("ERROR")) }
    for query in Self.queries {
      #expect(await refused.transcript(query).contains("ERROR: 53200"), "\(query)")
      let said = await small.transcript(query).split(separator: "\n")
      let expected = await large.transcript(query).split(separator: "\n")
      let isOrdered = query.contains("ORDER BY 1")
      #expect(isOrdered ? said == expected : said.sorted() == expected.sorted(), "\(query)")
    }
    try await space.becomesEmpty()
  }

  @Test("The rows of RETURNING go through files, too")
  func returned() async throws {
    let space = try Space()
    let sessions = [
      try await TestSession(limits: Self.limits(nil)), try await space.session(), try await TestSession(),
    ]
    var said: [[Substring]] = []
    for session in sessions {
      _ = await session.transcript("CREATE TABLE t (k int PRIMARY KEY)")
      let insert = "INSERT INTO t SELECT generate_series(1, 500) RETURNING k, repeat('x', 500)"
      said.append(await session.transcript(insert).split(separator: "\n"))
    }
    #expect(said[0].contains { $0.hasPrefix("ERROR: 53200") })
    #expect(said[1] == said[2] && said[1].last == "INSERT 0 500")
    try await space.becomesEmpty()
  }

  @Test("EXPLAIN shows what went through files")
  func explained() async throws {
    let space = try Space()
    let session = try await space.session()
    let said = await session.transcript(
      "EXPLAIN (ANALYZE, BUFFERS) SELECT g FROM generate_series(1, 5000) g ORDER BY -g")
    #expect(said.contains("Buffers: temp read=") && said.contains("Spilled Bytes: "))
    try await space.becomesEmpty()
  }

  @Test("Files of queries that fail, stop early or are cancelled go as well")
  func ends() async throws {
    let space = try Space()
    let session = try await space.session()
    let series = "FROM generate_series(1, 20000) g"
    let failed = await session.transcript("SELECT 1 / (g - 19000) \(series) ORDER BY 1")
    #expect(failed.contains("ERROR: 22012"))
    let first = await session.transcript("SELECT g \(series) ORDER BY g DESC LIMIT 2 OFFSET 12000")
    #expect(first == "g:integer\n8000\n7999\nSELECT 2")
    try await space.becomesEmpty()

    async let cancelled = session.transcript("SELECT g FROM generate_series(1, 100000000) g ORDER BY -g")
    while space.space.byteCount == 0 { await Task.yield() }
    session.session.cancel()
    #expect(await cancelled.contains("ERROR: 57014"))
    try await space.becomesEmpty()
  }

  @Test("What all queries write together is limited, and leaves room for the data")
  func full() async throws {
    for space in [try Space(byteCountMax: 200 << 10), try Space(freeByteCountMin: 1 << 60)] {
      let session = try await space.session()
      let said = await session.transcript("SELECT repeat('x', 20) || g FROM generate_series(1, 20000) g ORDER BY 1")
      #expect(said.contains("ERROR: 53100"))
      try await space.becomesEmpty()
    }
  }
}
