import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// Plants values in tables that may lie on node 3 alone, and searches all files of the other nodes for them.
@Suite("No value of a row is stored where its rule forbids it", .serialized)
struct ConfinementTests {
  private let cluster: LocalCluster
  private static let rowCount = 600

  init() throws {
    var cluster = try SharedCluster.scratch("confined")
    cluster.environment["APUS_TRANSACTION_MIB"] = "1"
    self.cluster = cluster
  }

  private static func rule(zones: String...) -> String {
    let blocks = zones.map { #"{"cloud": "local", "region": "local", "zone": "\#($0)", "min_num_replicas": 1}"# }
    return
      #"(replica_placement = '{"num_replicas": \#(zones.count), "placement_blocks": [\#(blocks.joined(separator: ","))]}')"#
  }

  /// Digests do not compress, so they show in the files of stores.
  private static func fill(_ table: String) -> String {
    """
    INSERT INTO \(table) SELECT md5('\(table)' || g), md5('\(table)' || -g), repeat('x', 2000)
    FROM generate_series(1, \(rowCount)) g
    """
  }

  private static func create(_ table: String, _ rest: String = "") -> String {
    "CREATE TABLE \(table) (k text PRIMARY KEY, v text, pad text) \(rest)"
  }

  private func run(on node: Int, _ statements: String...) throws {
    let connection = try PostgresConnection(cluster.targets[node - 1])
    for statement in statements { try connection.execute(statement, timeout: .seconds(90)) }
  }

  /// The files of some nodes that have a value of a table.
  private func files(with table: String, on nodes: Int...) throws -> [String] {
    let values = try PostgresConnection(cluster.targets[0])
      .execute("SELECT md5('\(table)' || g) FROM generate_series(-\(Self.rowCount), \(Self.rowCount)) g").rows
    let list = cluster.directory.appendingPathComponent("planted")
    try Data(values.compactMap { $0[0] }.joined(separator: "\n").utf8).write(to: list)
    let folders = nodes.map { cluster.directory.appendingPathComponent("node\($0)").path }
    let arguments = ["LC_ALL=C", "grep", "-rlsaF", "--exclude=reserve*", "-f", list.path] + folders
    return try Program.run("/usr/bin/env", arguments).text.split(separator: "\n").map(String.init)
  }

  private func awaitGoodAudit() throws {
    try Wait.until("the audit passes", seconds: 120) { try cluster.apus("placement", "audit").status == 0 }
  }

  @Test("Not by statistics, bounds, errors or spill files, nor from before the rule")
  func planted() throws {
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    // All nodes are in one region, so a writer's own tablespace is the older one.
    for zone in ["a", "c"] { try run(on: 1, "CREATE TABLESPACE only_\(zone) WITH \(Self.rule(zones: zone))") }
    try confinedFromTheStart()
    try confinedLater()
    try boundOfAStatement()
    try errorOfAJob()
    try errorOfASubscription()
    try rowsBeforeTheirRegions()
    try earlyRowsOfLargeTransactions()
    try earlyRowAtAHandOver()
    try restore()
    try commonValues()
  }

  private func confinedFromTheStart() throws {
    try run(
      on: 1, Self.create("born", "TABLESPACE only_c"), Self.fill("born"), "ANALYZE born",
      "ALTER TABLE born SPLIT INTO 2 TABLETS", "CREATE INDEX born_v ON born (v)")
    let client = try PostgresConnection(cluster.targets[0])
    try client.execute("SELECT apus_split_tablet(min(tablet_id)) FROM sys.tablets WHERE table_name = 'born'")
    let counts = try client.execute("SELECT tablets FROM sys.tables WHERE table_name LIKE 'born%' ORDER BY table_name")
    #expect(counts.rows == [["3"], ["2"]])
    #expect(throws: PostgresError.self) { try client.execute("INSERT INTO born SELECT * FROM born") }
    #expect(throws: PostgresError.self) { try client.execute("SELECT v::int FROM born") }

    // Node 3 may hold the rows, so it plans with their values. The others have the counts.
    let stats =
      "SELECT n_distinct, histogram_bounds IS NOT NULL FROM pg_stats WHERE tablename = 'born' AND attname = 'v'"
    let allowed = try PostgresConnection(cluster.targets[2])
    try Wait.until("node 3 has its sample") { try allowed.execute(stats).rows == [["-1", "t"]] }
    #expect(try client.execute(stats).rows == [["-1", "f"]])
    for connection in [client, allowed] {
      let plan = try connection.execute("EXPLAIN SELECT * FROM born WHERE v BETWEEN 'a0' AND 'a1'").rows
      #expect(plan.contains { $0[0]?.contains("born_v") == true }, "\(plan)")
    }

    try client.execute("BEGIN; SET LOCAL work_mem = '256kB'")
    try client.execute(
      "DECLARE sorted CURSOR FOR SELECT k, v, pad FROM born, generate_series(1, 5) g ORDER BY v || g; FETCH 1 FROM sorted"
    )
    let spills = cluster.directory.appendingPathComponent("node1/spill").path
    #expect(try !FileManager.default.contentsOfDirectory(atPath: spills).isEmpty)
    #expect(try files(with: "born", on: 1, 2) == [])
    #expect(try client.execute("FETCH ALL FROM sorted").rows.count == 5 * Self.rowCount - 1)
    try client.execute("COMMIT")
    #expect(try !files(with: "born", on: 3).isEmpty)
  }

  private func commonValues() throws {
    try run(
      on: 1, "CREATE TABLE skewed (id int PRIMARY KEY, v text, tags text[]) TABLESPACE only_c",
      """
      INSERT INTO skewed SELECT g, v, ARRAY[v] FROM generate_series(1, 1000) g, md5('skewed' || CASE WHEN g % 100 = 0 THEN g / 100 ELSE 0 END) v
      """, "ANALYZE skewed")
    let client = try PostgresConnection(cluster.targets[0])
    func estimate(_ condition: String) throws -> Int {
      let plan = try client.execute("EXPLAIN SELECT * FROM skewed WHERE \(condition)").rows[0][0] ?? ""
      return plan.firstMatch(of: /rows=(\d+)/).flatMap { Int($0.1) } ?? 0
    }
    func confirmsGuess() throws -> Bool {
      try ["v = md5('?')", "tags @> ARRAY[md5('?')]"].contains {
        try estimate($0.replacing("?", with: "skewed0")) != estimate($0.replacing("?", with: "other"))
      }
    }
    #expect(try !confirmsGuess())
    try run(on: 1, "ALTER TABLESPACE only_c SET (export_common_shares = on)", "ANALYZE skewed")
    for (condition, rowCounts) in [
      ("v = md5('skewed0')", 980...1_000), ("v = md5('skewed1')", 1...5),
      ("tags @> ARRAY[md5('skewed0')]", 980...1_000), ("tags @> ARRAY[md5('skewed1')]", 1...10),
    ] {
      #expect(rowCounts.contains(try estimate(condition)), "\(condition)")
    }
    #expect(try files(with: "skewed", on: 1, 2) == [])
    try run(on: 1, "ALTER TABLESPACE only_c RESET (export_common_shares)")
    try Wait.until("the catalog has dropped the shares") { try !confirmsGuess() }
  }

  private func errorOfAJob() throws {
    try run(
      on: 1, "CREATE EXTENSION pg_cron", "SELECT cron.schedule('cast', '1 second', 'SELECT v::int FROM born')",
      "SELECT cron.schedule('raise', '1 second', 'DO $$ BEGIN RAISE ''%'', min(v) FROM born; END $$')",
      "CREATE SEQUENCE chosen; CREATE TABLE counters (name text) TABLESPACE only_c; INSERT INTO counters VALUES ('chosen')",
      "SELECT cron.schedule('name', '1 second', 'SELECT currval(name::regclass) FROM counters')",
      "SELECT cron.schedule('typo', '1 second', 'TABLE bron')")
    let client = try PostgresConnection(cluster.targets[0])
    let messages =
      "SELECT DISTINCT ON (jobid) return_message FROM cron.job_run_details WHERE status = 'failed' ORDER BY jobid"
    try Wait.until("each job has failed") { try client.execute(messages).rows.count == 4 }
    #expect(
      try client.execute(messages).rows == [
        ["ERROR:  error 22P02, whose message is withheld"], ["ERROR:  error P0001, whose message is withheld"],
        ["ERROR:  error 55000, whose message is withheld"], [#"ERROR:  relation "bron" does not exist"#],
      ])
    try client.execute("SELECT cron.unschedule(jobid) FROM cron.job")
    #expect(try files(with: "born", on: 1, 2) == [])
  }

  /// Node 1 writes rows that belong on node 3. They would go to its own tablespace if nothing else decided.
  private func rowsBeforeTheirRegions() throws {
    func person(_ number: Int, _ land: String = "'c'") -> String {
      "INSERT INTO people VALUES (md5('early\(number)'), \(land))"
    }
    func letters(_ numbers: String, to person: Int) -> String {
      "INSERT INTO letters SELECT md5('early' || -g), md5('early\(person)'), repeat('x', 5000) FROM generate_series(\(numbers)) g"
    }
    try run(
      on: 1, "CREATE TABLE people (name text PRIMARY KEY, land text)",
      "CREATE TABLE letters (k text PRIMARY KEY, person text REFERENCES people DEFERRABLE, pad text); CREATE INDEX ON letters (person)",
      #"ALTER TABLE people SET (placement = '{"by": "land", "only_c": "c", "otherwise": "only_a"}')"#,
      #"ALTER TABLE letters SET (placement = '{"with": "person"}')"#,
      "WITH made AS (\(person(1))) \(letters("1, 500", to: 1))",
      "BEGIN; SET CONSTRAINTS ALL DEFERRED; \(letters("501, 502", to: 2)); \(person(2)); COMMIT",
      "SELECT pg_create_logical_replication_slot('early', 'test_decoding')",
      "BEGIN; \(person(3, "NULL")); \(letters("503, 503", to: 3)); UPDATE people SET land = 'c' WHERE land IS NULL; COMMIT"
    )
    #expect(try files(with: "early", on: 1, 2) == [])
    let client = try PostgresConnection(cluster.targets[0])
    #expect(try client.execute("SELECT count(*), apus_check('letters') FROM letters").rows == [["503", "{}"]])
    try run(on: 1, "SELECT pg_drop_replication_slot('early')")
  }

  private static let deferring = "BEGIN; SET CONSTRAINTS ALL DEFERRED"

  /// Writes one row before its parent.
  private static func earlyLetter(_ name: String) -> String {
    "INSERT INTO letters VALUES (md5('\(name)1'), md5('\(name)2'))"
  }
  private static func parent(_ name: String) -> String { "INSERT INTO people VALUES (md5('\(name)2'), 'c')" }

  private func earlyRowsOfLargeTransactions() throws {
    func drafts(_ count: Int) -> String {
      "INSERT INTO letters SELECT gen_random_uuid(), NULL, repeat('x', 5000) FROM generate_series(1, \(count))"
    }
    try run(
      on: 1, Self.deferring, drafts(500), Self.earlyLetter("large"), drafts(500), Self.parent("large"), "COMMIT",
      "DELETE FROM letters WHERE person IS NULL")
    #expect(try files(with: "large", on: 1, 2) == [])
    let limit = #expect(throws: PostgresError.self) {
      try run(on: 1, Self.deferring, Self.earlyLetter("huge"), drafts(4_000))
    }
    #expect(limit?.report.contains("came before their parents") == true)
    #expect(try files(with: "huge", on: 1, 2) == [])
    // A rollback takes the limit away.
    try run(on: 1, Self.deferring, "SAVEPOINT s", Self.earlyLetter("huge"), "ROLLBACK TO s", drafts(4_000), "ROLLBACK")
  }

  private func earlyRowAtAHandOver() throws {
    let client = try PostgresConnection(cluster.targets[0])
    for sql in [Self.deferring, Self.earlyLetter("handed")] { try client.execute(sql) }
    try run(on: 1, "ALTER TABLESPACE only_a SET \(Self.rule(zones: "b"))")
    let elsewhere =
      "SELECT count(*) FROM sys.tablets WHERE table_name LIKE 'letters%@only_a' AND places <> 'local.local.b'"
    let watcher = try PostgresConnection(cluster.targets[0])
    try Wait.until("the tablets have moved", seconds: 120) { try watcher.execute(elsewhere).rows == [["0"]] }
    #expect(try files(with: "handed", on: 1, 2) == [])
    _ = try? client.execute("ROLLBACK")
  }

  private func errorOfASubscription() throws {
    let source = try PostgresConnection(try ReferenceServer.running())
    let client = try PostgresConnection(cluster.targets[0])
    try source.execute(
      "CREATE TABLE mailed AS SELECT 1 k, md5('mailed1') v; CREATE PUBLICATION mailed FOR TABLE mailed")
    defer { _ = try? source.execute("DROP PUBLICATION mailed; DROP TABLE mailed") }
    try run(
      on: 1, "CREATE TABLE mailed (k int, v text) TABLESPACE only_c",
      "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'not %', NEW.v; END $$",
      "CREATE TRIGGER refuse BEFORE INSERT ON mailed FOR EACH ROW EXECUTE FUNCTION refuse()",
      "ALTER TABLE mailed ENABLE ALWAYS TRIGGER refuse",
      "CREATE SUBSCRIPTION mailed CONNECTION $$\(source.target.connectionString)$$ PUBLICATION mailed")
    defer { _ = try? client.execute("DROP SUBSCRIPTION mailed") }
    let shown = "SELECT error FROM sys.subscriptions WHERE error LIKE '%P0001%'"
    try Wait.until("the subscription has failed", seconds: 60) { try !client.execute(shown).rows.isEmpty }
    #expect(try files(with: "mailed", on: 1, 2) == [])
  }

  private func restore() throws {
    try run(
      on: 1, "CREATE DATABASE restored", "CREATE TABLE visits (k int)",
      #"ALTER TABLE visits SET (placement = '{"by": "writer", "in": ["only_c", "only_a"]}')"#,
      "INSERT INTO visits VALUES (1)")
    let dump = cluster.directory.appendingPathComponent("dump").path
    let tables = ["people", "letters", "visits"]
    _ = try Program.run(
      "/usr/bin/pg_dump", ["-f", dump, cluster.targets[0].connectionString] + tables.map { "-t\($0)" })
    var target = cluster.targets[0]
    target.database = "restored"
    func load(_ settings: String) throws -> (refusalCount: Int, rows: [[String?]]) {
      let text = try Program.run("/usr/bin/psql", ["-X", "-c", settings, "-f", dump, target.connectionString]).text
      let counts = tables.map { "(SELECT count(*) FROM \($0))" }.joined(separator: ", ")
      return (
        text.ranges(of: "in which regions").count, try PostgresConnection(target).execute("SELECT \(counts)").rows
      )
    }
    #expect(try load("RESET ALL") == (2, [["4", "0", "0"]]))
    #expect(try load("DROP TABLE people, letters, visits; SET apus.restore_anywhere = on") == (0, [["4", "504", "1"]]))
  }

  private func confinedLater() throws {
    try run(
      on: 1, "CREATE TABLESPACE wide WITH (survive = 'zone')", Self.create("stays"), Self.fill("stays"),
      Self.create("moved"), "CREATE INDEX ON moved (v)", "BEGIN", Self.fill("moved"), "COMMIT", "TRUNCATE moved",
      Self.fill("moved"), Self.create("tightened", "TABLESPACE wide"), Self.fill("tightened"),
      "ALTER TABLE tightened SPLIT INTO 2 TABLETS", "ANALYZE moved, tightened")
    // Its answer is remembered.
    try run(on: 2, "UPDATE moved SET pad = '' WHERE k = md5('moved1') RETURNING k, v")
    // What is in the files of stores has to go as well as what is in the log.
    try cluster.node(2, "stop")
    try cluster.node(2, "start")
    for table in ["moved", "tightened"] { #expect(try !files(with: table, on: 1, 2).isEmpty) }

    try run(on: 1, "ALTER TABLE moved SET TABLESPACE only_c", "ALTER TABLESPACE wide SET \(Self.rule(zones: "c"))")
    try awaitGoodAudit()
    for table in ["moved", "tightened"] { #expect(try files(with: table, on: 1, 2) == [], "\(table)") }
    let counts = try PostgresConnection(cluster.targets[1]).execute(
      "SELECT (SELECT count(v) FROM moved), (SELECT count(v) FROM tightened), (SELECT count(v) FROM stays)")
    #expect(counts.rows == [["600", "600", "600"]])
  }

  private func boundOfAStatement() throws {
    try run(on: 1, Self.create("named", "TABLESPACE only_c SPLIT AT VALUES (('a name'))"))
    let audit = try cluster.apus("placement", "audit")
    #expect(audit.status == 0 && audit.text.contains("begins at a value of public.named"), "\(audit.text)")
  }
}
