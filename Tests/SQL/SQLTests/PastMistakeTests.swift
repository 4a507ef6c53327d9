import Glibc
import Sessions
import Testing

/// The smallest statements that once had wrong answers, or stopped a node.
@Suite struct PastMistakeTests {
  private static let unique = "CREATE TABLE o (id int PRIMARY KEY, u int UNIQUE, t text)"
  private static let serial = "CREATE TABLE s (id serial, d date)"

  /// Statements, and how a line of the last one's answer begins.
  private static let cases: [(statements: [String], line: String)] = [
    (
      [unique, "INSERT INTO o VALUES (1, 10)", "INSERT INTO o VALUES (1, 46), (2, 46) ON CONFLICT DO NOTHING"],
      "INSERT 0 1"
    ),
    (
      [unique, "INSERT INTO o VALUES (1)", "INSERT INTO o VALUES (1) ON CONFLICT (u) DO UPDATE SET t = 'new'"],
      "ERROR: 23505"
    ),
    (["SELECT (1, rank() OVER ()) = (SELECT 1, 1)"], "t"),
    (["SELECT generate_series(1, 2) > ANY (SELECT 1)"], "ERROR: 42804"),
    (["SELECT * FROM (SELECT 1, 2) s"], "1|2"),
    (["SET TIME ZONE -7", "SELECT timestamptz '2020-01-01 12:00Z'"], "2020-01-01 05:00:00-07"),
    (["SET timezone TO 'nan'"], "ERROR: 22023"),
    ([serial, "INSERT INTO s DEFAULT VALUES", "TRUNCATE s RESTART IDENTITY", "SELECT nextval('s_id_seq') = 1"], "t"),
    ([serial, "INSERT INTO s DEFAULT VALUES", "SELECT lastval(), currval('s_id_seq')"], "1|1"),
    ([serial, "INSERT INTO s (d) SELECT '2020-01-01'"], "INSERT 0 1"),
    ([#"SELECT '{"a": [1,   2]}'::json -> 'a'"#], "[1,   2]"),
    (["SELECT to_char(1.1::float4, '9.999999999') || '!'"], " 1.10000!"),
    ([#"SELECT '٣' ~ '\d'"#], "f"),
    (["SELECT octet_length(repeat('aaaaaaaaaa', 3400000) || repeat('aaaaaaaaaa', 3400000))"], "ERROR: 54000"),
    // Its body was bound without end.
    (
      [
        "CREATE FUNCTION f() RETURNS int RETURN 1", "CREATE OR REPLACE FUNCTION f() RETURNS int RETURN f()",
        "SELECT f()",
      ], "ERROR: 54001"
    ),
  ]

  @Test("They have the right answers", arguments: cases.indices)
  func answers(number: Int) async throws {
    let (statements, line) = Self.cases[number]
    let session = try await TestSession()
    var said = ""
    for statement in statements { said = await session.transcript(statement) }
    #expect(said.split(separator: "\n").contains { $0.hasPrefix(line) }, "\(statements): \(said)")
  }

  @Test("A query that only computes ends when its time is over")
  func longQuery() async throws {
    let session = try await TestSession()
    _ = await session.transcript("SET statement_timeout = '20ms'")
    // It has no expression, which would look for a cancel by itself.
    let said = await session.transcript("SELECT count(*) FROM generate_series(1, 20000000)")
    #expect(said.contains("ERROR: 57014"), "\(said)")
  }

  @Test("A long needle costs no more than a short one")
  func longNeedle() async throws {
    let session = try await TestSession()
    /// Processor time, which other processes do not stretch.
    func cost(_ length: Int) async -> Int {
      let start = Glibc.clock()
      let said = await session.transcript("SELECT strpos(repeat('a', 400000), repeat('a', \(length)) || 'b') AS p")
      #expect(said == "p:integer\n0\nSELECT 1")
      return Glibc.clock() - start
    }
    let (short, long) = (await cost(2), await cost(4_000))
    #expect(long < 20 * short)
  }

  @Test("The matches of one call share one limit of steps")
  func manyMatches() async throws {
    let said = try await TestSession().transcript("SELECT regexp_count(repeat('a', 8000), 'a.*b|a')")
    #expect(said.contains("2201B"), "\(said)")
  }
}
