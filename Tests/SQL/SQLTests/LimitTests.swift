import Executor
import Schema
import SessionState
import Sessions
import Synchronization
import Testing

/// Statements that are long and not deep, and what one client may take of a node.
@Suite struct LimitTests {
  @Test("CASE may have many branches")
  func manyBranches() async throws {
    let session = try await TestSession()
    let branches = (0..<2_000).map { "WHEN g = \($0) AND 1 + 1 = 2 THEN \($0) * 2" }.joined(separator: " ")
    let said = await session.transcript("SELECT CASE \(branches) ELSE -1 END AS c FROM generate_series(1998, 2001) g")
    #expect(said == "c:integer\n3996\n3998\n-1\n-1\nSELECT 4")
  }

  @Test("Operators may be chained", arguments: ["+", "||"])
  func longChains(name: String) async throws {
    let session = try await TestSession()
    let chain = Array(repeating: name == "+" ? "g" : "'a'", count: 900).joined(separator: name)
    let said = await session.transcript("SELECT length((\(chain))::text) AS l FROM generate_series(1, 1) g")
    #expect(said == "l:integer\n\(name == "+" ? 3 : 900)\nSELECT 1")
    // Too much is an error and no end.
    let deep = String(repeating: "(", count: 50_000) + "1" + String(repeating: ")", count: 50_000)
    #expect(await session.transcript("SELECT \(deep)").hasPrefix("ERROR: 54001"))
  }

  @Test("Long texts are searched in linear time", .timeLimit(.minutes(1)))
  func searches() async throws {
    let session = try await TestSession()
    let (text, needle) = ("repeat('a', 8000000)", "repeat('a', 4000000) || 'b'")
    let calls = [
      ("strpos(\(text), \(needle))", "0"), ("length(replace(\(text), \(needle), ''))", "8000000"),
      ("length(split_part(\(text), \(needle), 1))", "8000000"),
      ("position((\(needle))::bytea IN (\(text))::bytea)", "0"),
      ("strpos('aabaabaaab', 'aabaaa')", "4"), ("replace('aabaabaaab', 'aabaaa', '-')", "aab-b"),
      ("length(sqrt(1e131071)::text)", "65536"), ("strpos('abc', 'bc')", "2"), ("strpos('äöü', 'ü')", "3"),
    ]
    for (call, expected) in calls {
      #expect(
        await session.transcript("SELECT \(call) AS r").split(separator: "\n").dropFirst().first ?? "" == expected)
    }
  }

  @Test("What grows or runs without end is refused", .timeLimit(.minutes(1)))
  func refusals() async throws {
    let session = try await TestSession()
    let half = "repeat('a', 34000000)"
    let refused = [
      "\(half) || \(half)", "concat(\(half), \(half))", "concat_ws('-', \(half), \(half))",
      "(\(half))::bytea || (\(half))::bytea", "(repeat('a', 10000000) || 'c') LIKE '%' || repeat('_a', 5000) || 'b%'",
    ]
    for expression in refused {
      let said = await session.transcript("SELECT length((\(expression))::text)")
      #expect(said.hasPrefix("ERROR: 54000"), "\(expression.prefix(60)): \(said.prefix(200))")
    }
    // Each level holds the one inside it twice.
    for (before, behind) in [
      ("(", " BETWEEN false AND true)"), ("nullif(", ", false)"),
      ("CASE ", " WHEN true THEN true WHEN false THEN false END"),
    ] {
      let nested = String(repeating: before, count: 40) + "(g > 0)" + String(repeating: behind, count: 40)
      let said = await session.transcript("SELECT \(nested) FROM generate_series(1, 1) g")
      #expect(said.hasPrefix("ERROR: 54001"), "\(before): \(said)")
    }
  }

  @Test("A table has numbers for 32,767 partitions")
  func partitionNumbers() async throws {
    let session = try await TestSession()
    #expect(await session.transcript("CREATE TABLE t (k int PRIMARY KEY) PARTITION BY LIST (k)") == "CREATE TABLE")
    var table = try #require(session.plane.catalog.table(schema: "public", name: "t"))
    table.partitioning?.lastNumber = 32_766
    session.plane.state.withLock { [table] state in
      let old = state.catalog
      var tables = old.tables
      tables[table.id] = table
      state.catalog = CatalogSnapshot(
        version: old.version + 1, tables: tables, tablets: old.tablets, nodes: old.nodes,
        tablespaces: old.tablespaces, statistics: old.statistics, clusterVersion: old.clusterVersion)
    }
    #expect(await session.transcript("CREATE TABLE one PARTITION OF t FOR VALUES IN (1)") == "CREATE TABLE")
    let said = await session.transcript("CREATE TABLE two PARTITION OF t FOR VALUES IN (2)")
    #expect(said.hasPrefix("ERROR: 54000: table \"t\" had 32767 partitions"), "\(said)")
  }

  /// This plane takes no bulk loads, like a transaction above `READ COMMITTED`.
  @Test("A copy that is no bulk load takes a limited number of rows", arguments: [3, 4])
  func copiedRows(count: Int) async throws {
    var limits = SessionLimits()
    #expect(limits.execution.rewriteRowsMax == 20_000_000)
    limits.execution.rewriteRowsMax = 3
    let session = try await TestSession(limits: limits)
    _ = await session.transcript("CREATE TABLE t (k int)")
    _ = await session.transcript("INSERT INTO t SELECT generate_series(1, \(count))")
    let said = await session.transcript("ALTER TABLE t ADD PRIMARY KEY (k)")
    #expect(said.hasPrefix(count == 3 ? "ALTER TABLE" : "ERROR: 54000"), "\(said)")
  }

  @Test("Made-up settings have a limit together")
  func customSettings() async throws {
    let session = try await TestSession()
    var refusedAt: Int?
    for index in 0..<40 where refusedAt == nil {
      let said = await session.transcript("SELECT length(set_config('my.s\(index)', repeat('x', 100000), false))")
      if said.hasPrefix("ERROR: 53400") { refusedAt = index }
    }
    #expect(refusedAt == 10)
    #expect(await session.transcript("RESET my.s1") == "RESET")
    #expect(await session.transcript("SET my.s11 = 'y'") == "SET")
  }

  @Test("Large values are computed for few rows at a time, and not many of them for one", .timeLimit(.minutes(1)))
  func largeValues() async throws {
    let session = try await TestSession()
    let columns = (0..<30).map { "repeat('a', 60000000) AS c\($0)" }.joined(separator: ", ")
    let arguments = (0..<30).map { "repeat('a', 60000000 + \($0))" }.joined(separator: ", ")
    for refused in ["SELECT \(columns)", "SELECT concat(\(arguments)) = 'a'"] {
      #expect(await session.transcript(refused).hasPrefix("ERROR: 53200"), "\(refused.prefix(30))")
    }
    let made = "repeat('a', 3000000 + g)"
    #expect(
      await session.transcript("SELECT count(*) FROM generate_series(1, 100) g WHERE length(\(made)) > 3000090")
        == "count:bigint\n10\nSELECT 1")
    let lengths = "SELECT sum(length(r)) AS s FROM (SELECT \(made) AS r FROM generate_series(1, 100) g OFFSET 0) t"
    #expect(await session.transcript(lengths) == "s:bigint\n300005050\nSELECT 1")
  }
}
