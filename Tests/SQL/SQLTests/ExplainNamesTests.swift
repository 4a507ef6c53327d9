import Testing

@Suite struct ExplainNamesTests {
  @Test("EXPLAIN names aliases, the partitions that a loop may read, and functions of the session")
  func names() async throws {
    let session = try await TestSession()
    for statement in [
      "CREATE TABLE birds (id bigint PRIMARY KEY, day int)",
      "CREATE TABLE flights (day int PRIMARY KEY) PARTITION BY RANGE (day)",
      "CREATE TABLE early PARTITION OF flights FOR VALUES FROM (0) TO (10)",
      "CREATE TABLE late PARTITION OF flights FOR VALUES FROM (10) TO (20)",
    ] {
      let said = await session.transcript(statement)
      try #require(!said.contains("ERROR"), "\(said)")
    }
    let loop = await session.transcript(
      "EXPLAIN SELECT (SELECT day FROM flights f WHERE f.day <= b.day ORDER BY day DESC LIMIT 1) FROM birds b")
    for name in ["on birds b", "b.day", "early", "late"] { #expect(loop.contains(name), "\(loop)") }
    let call = await session.transcript("EXPLAIN SELECT id FROM birds WHERE pg_try_advisory_xact_lock(id)")
    #expect(call.contains("pg_try_advisory_xact_lock(id)"), "\(call)")
  }
}
