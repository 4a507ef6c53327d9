import Schema
import SessionRegistry
import SessionState
import Testing

@Suite("pg_stat_statements")
struct StatementStatisticsTests {
  @Test(
    "constants and comments leave the text",
    arguments: [
      (
        "SELECT a - 1, -2.5e3 FROM t WHERE b = $2 AND c IN (-4, 'x')",
        "SELECT a - $3, $4 FROM t WHERE b = $2 AND c IN ($5, $6)"
      ),
      ("select E'\\'', $q$'$q$, x'1f', U&'a', \"'\" -- 7", "select $1, $2, $3, $4, \"'\""),
      ("SELECT/* a /* b */ c */true, NULL WHERE a IS NOT NULL", "SELECT $1, $2 WHERE a IS NOT NULL"),
      (
        "SELECT 1::numeric(8, 2) ORDER BY 1, f(2, 3), 4 + a LIMIT 5",
        "SELECT $1::numeric(8, 2) ORDER BY 1, f($2, $3), $4 + a LIMIT $5"
      ),
      ("SELECT f(a ORDER BY 7) ORDER BY 1 DESC, 8 IN (a)", "SELECT f(a ORDER BY $1) ORDER BY 1 DESC, $2 IN (a)"),
      ("SELECT (SELECT a GROUP BY 1), (2, 3)", "SELECT (SELECT a GROUP BY 1), ($1, $2)"),
      ("ALTER ROLE r PASSWORD 'secret'", "ALTER ROLE r PASSWORD $1"),
      ("SELECT $99999999999999999999, 1", "SELECT $99999999999999999999, $1"),
      ("SELECT '" + String(repeating: "é", count: 40_000) + "'", "SELECT $1"), ("", ""),
    ])
  func normalization(sql: String, expected: String) { #expect(NormalizedStatement(sql).text == expected) }

  @Test("the id follows the form of a statement alone")
  func identity() {
    let id = NormalizedStatement("SELECT a FROM t WHERE k = 1").id
    for same in ["select A\nfrom T where k='x' -- c", "SELECT a FROM t WHERE k = $1", "SELECT a FROM t WHERE k = -1"] {
      #expect(NormalizedStatement(same).id == id, "\(same)")
    }
    for other in ["SELECT \"A\" FROM t WHERE k = 1", "SELECT a FROM t WHERE k > 1"] {
      #expect(NormalizedStatement(other).id != id, "\(other)")
    }
  }

  @Test("a flood of different statements stays within bounds, and evicts no frequent one", arguments: [10, 4000])
  func eviction(textBytes: Int) {
    let (meter, text) = (StatementMeter(), String(repeating: "x", count: textBytes))
    for id: Int64 in 1...12_000 {
      let key = StatementTotals.Key(id: id % 10 == 1 ? 0 : id, role: .superuser, database: "d")
      meter.count(.select, key, text: text, nanoseconds: 1000, rows: 1, isNewCall: true)
    }
    let rows = meter.totals
    #expect(rows.count <= StatementMeter.rowCountMax && (rows.count - 1) * textBytes <= StatementMeter.textBytesMax)
    #expect(rows.first { $0.key.id == 0 }?.calls == 1200)
  }

  @Test("EXECUTE counts for its statement, a portal once, and a failure not at all")
  func calls() async throws {
    let test = try await TestSession()
    _ = await test.transcript("PREPARE p AS SELECT $1::int + 1; EXECUTE p(1); EXECUTE p(2); DEALLOCATE p; SELECT 1 / 0")
    try await test.session.parse(name: "", sql: "SELECT generate_series(1, 5)", parameterTypes: [])
    try await test.session.bind(portal: "", statement: "", parameters: [], parameterFormats: [], resultFormats: [])
    for _ in 1...3 {
      _ = try await test.session.execute(
        portal: "", maxRows: 2, syncFollows: false, sink: TranscriptSink(copyInput: []))
    }
    try await test.session.sync()
    #expect(
      await test.transcript("SELECT query, calls, rows FROM pg_stat_statements ORDER BY 1").split(separator: "\n") == [
        "query:text|calls:bigint|rows:bigint", "PREPARE p AS SELECT $1::int + $2|2|2",
        "SELECT generate_series($1, $2)|1|5", "SELECT 2",
      ])
  }
}
