import Node
import Operations
import SessionRegistry
import Sessions
import Simulation
import Testing
import Values

@Suite("A block whose leader dies")
struct TransactionReplayTests {
  private let cluster: SimulatedCluster
  private let leader: Int
  private let gateway: Int
  private let client: OpenSession
  private let other: OpenSession

  init() throws {
    (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    try OpenSession(on: 1, of: cluster).run(
      """
      CREATE TABLE nests (id int8 PRIMARY KEY, eggs int8); INSERT INTO nests SELECT g, 0 FROM generate_series(1, 4) g;
      CREATE TABLE visits (
        id bigserial PRIMARY KEY, nest int8 REFERENCES nests INITIALLY DEFERRED, token uuid UNIQUE DEFAULT gen_random_uuid(),
        began timestamptz DEFAULT now(), written timestamptz DEFAULT clock_timestamp());
      CREATE FUNCTION lay(nest int8) RETURNS int8 LANGUAGE sql AS 'UPDATE nests SET eggs = eggs + 1 WHERE id = nest RETURNING eggs'
      """)
    cluster.advance(seconds: 1)
    leader = try cluster.leaderOfTable("nests")
    gateway = leader % 3 + 1
    client = try OpenSession(on: gateway, of: cluster, connection: 1)
    other = try OpenSession(on: gateway, of: cluster, connection: 2)
  }

  private var replayCount: UInt64 { cluster.world.faults.probeCount("a transaction is replayed") }

  private func killLeader() { cluster.crash(leader, .kill) }

  private func texts(_ sql: String, of session: OpenSession) throws -> [[String?]] {
    try cluster.run(on: gateway) { [own = session.session] _ in try await own.answer(to: sql).rows }
  }

  private func eggs() throws -> String { try other.run("SELECT eggs FROM nests ORDER BY id") }

  private func failure(of sql: String) -> SQLError? { #expect(throws: SQLError.self) { try client.run(sql) } }

  @Test("goes on, and commits once", arguments: ["COMMIT", "SELECT lay(2); SELECT lay(2) - 2; COMMIT"])
  func goesOn(rest: String) throws {
    try client.run("BEGIN")
    #expect(try client.run("UPDATE nests SET eggs = eggs + 1 WHERE id = 1 RETURNING eggs") == "1")
    killLeader()
    try client.run(rest)
    #expect(try eggs() == (rest == "COMMIT" ? "1 0 0 0" : "1 2 0 0"))
    #expect(replayCount == 1)
  }

  @Test("stores the ids, random values and times that its client was shown, also those of a home")
  func repeatsValues() throws {
    try client.run("BEGIN")
    var shown = try texts("INSERT INTO visits (nest) VALUES (1), (2) RETURNING *", of: client)
    shown += try texts("INSERT INTO visits (id, nest) VALUES (nextval('visits_id_seq'), 3) RETURNING *", of: client)
    _ = try texts("SELECT random(), statement_timestamp(), currval('visits_id_seq')", of: client)
    cluster.advance(seconds: 1)
    killLeader()
    try client.run("COMMIT")
    #expect(try texts("TABLE visits ORDER BY id", of: other) == shown)
    #expect(replayCount == 1)
  }

  @Test(
    "stores and shows the same values again",
    arguments: [
      "UPDATE visits SET written = clock_timestamp() WHERE id = 1 RETURNING *",
      "UPDATE visits SET token = gen_random_uuid(); TABLE visits",
      "DELETE FROM nests WHERE id = 4 RETURNING random()", "INSERT INTO nests VALUES (5) RETURNING random()",
      "INSERT INTO visits (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET written = clock_timestamp() RETURNING *",
      "INSERT INTO visits (token) SELECT uuidv7() FROM nests RETURNING *",
      "SELECT id, random() FROM nests ORDER BY 2 LIMIT 2", "SELECT max(clock_timestamp()) FROM nests",
      "SELECT setseed(NULL), random()",
      """
      CREATE FUNCTION listing() RETURNS text LANGUAGE plpgsql AS 'DECLARE c refcursor; BEGIN OPEN c FOR SELECT 1; RETURN c; END';
      SELECT listing()
      """,
      "UPDATE visits SET nest = length(current_setting('my.name', true)) + 1; SET LOCAL my.name = 'a'",
    ])
  func sameValues(sql: String) throws {
    try client.run("INSERT INTO visits (nest) VALUES (1)")
    _ = try texts("BEGIN; SELECT lay(1); \(sql)", of: client)
    let shown = try texts("TABLE visits ORDER BY id", of: client)
    cluster.advance(seconds: 1)
    killLeader()
    try client.run("COMMIT")
    #expect(try texts("TABLE visits ORDER BY id", of: other) == shown)
    #expect(replayCount == 1)
  }

  @Test("shows a statement that restarts no setting that its first attempt has made")
  func restartedSettings() throws {
    try client.run(
      """
      CREATE FUNCTION is_first() RETURNS int LANGUAGE plpgsql AS $$
        DECLARE former text := current_setting('my.name', true);
        BEGIN PERFORM set_config('my.name', 'a', true); RETURN (former IS NULL)::int; END $$
      """)
    try client.run("SET default_transaction_isolation = 'repeatable read'")
    try other.run("BEGIN; SELECT lay(1)")
    let outcome = try client.start("UPDATE nests SET eggs = is_first() WHERE id = 1 RETURNING eggs")
    cluster.advance(seconds: 1)
    try other.run("COMMIT")
    #expect(try outcome() == "1")
  }

  @Test(
    "does not fill a table without the definition's earlier steps",
    arguments: ["CREATE TABLE made AS TABLE slow", "REFRESH MATERIALIZED VIEW kept"])
  func definition(sql: String) throws {
    try client.run(
      """
      CREATE VIEW slow AS SELECT n::int8 FROM generate_series(1, 2) n WHERE pg_sleep(10)::text = '';
      CREATE MATERIALIZED VIEW kept AS TABLE slow
      """)
    let outcome = try client.start(sql)
    cluster.advance(seconds: 1)
    let others = cluster.members.filter { $0 != gateway }
    for node in others { cluster.crash(node, .kill) }
    cluster.advance(seconds: 3)
    for node in others { try cluster.start(node) }
    #expect(#expect(throws: SQLError.self, performing: outcome)?.state == .serializationFailure)
    #expect(try other.run("TABLE kept ORDER BY n") == "1 2")
  }

  @Test(
    "does not restart the query of a definition alone after a conflict",
    arguments: ["CREATE TABLE made AS SELECT lay(1)", "REFRESH MATERIALIZED VIEW kept"])
  func definitionInConflict(sql: String) throws {
    try client.run("CREATE MATERIALIZED VIEW kept AS SELECT lay(1)")
    try client.run("SET default_transaction_isolation = 'repeatable read'")
    try other.run("BEGIN; SELECT lay(1)")
    let outcome = try client.start(sql)
    cluster.advance(seconds: 1)
    try other.run("COMMIT")
    #expect(#expect(throws: SQLError.self, performing: outcome)?.state == .serializationFailure)
    #expect(try other.run("TABLE kept") == "1")
  }

  private func copy(_ lines: String, aborts: Bool = false) throws {
    _ = try cluster.run(on: gateway) { [own = client.session] _ in
      try await own.answer(to: "COPY nests FROM STDIN", input: Array(lines.utf8), aborts: aborts)
    }
  }

  @Test("stores each row of its COPYs once, also of the one that meets the loss", arguments: [false, true])
  func copies(isLossEarly: Bool) throws {
    try client.run("BEGIN")
    try copy("5\t5\n6\t6\n")
    try client.run("SAVEPOINT s")
    #expect(#expect(throws: SQLError.self) { try copy("9\tnine\n") }?.state.code == "22P02")
    try client.run("ROLLBACK TO s")
    if isLossEarly { killLeader() }
    try copy("7\t7\n")
    #expect(replayCount == (isLossEarly ? 1 : 0))
    try copy("8\t8\n")
    if !isLossEarly { killLeader() }
    try client.run("COMMIT")
    #expect(try eggs() == "0 0 0 0 5 6 7 8")
    #expect(replayCount == 1)
  }

  @Test("does not complete a COPY that its client has given up while rows were on their way")
  func abortedCopy() throws {
    try client.run("BEGIN; SELECT lay(1)")
    killLeader()
    #expect(throws: SQLError.self) { try copy((5..<3_100).map { "\($0)\t1\n" }.joined(), aborts: true) }
    try client.run("COMMIT")
    #expect(try other.run("SELECT count(*) FROM nests") == "4")
  }

  @Test("gets 40001 if a COPY has read too much to keep", arguments: [false, true])
  func largeCopy(isLossEarly: Bool) throws {
    try client.run("BEGIN; SELECT lay(1)")
    if isLossEarly { killLeader() }
    let error = #expect(throws: SQLError.self) {
      try copy("5\t5\(String(repeating: " ", count: 1 << 20))\n")
      if !isLossEarly { killLeader() }
      try client.run("COMMIT")
    }
    #expect(error?.detail?.contains(try #require(ReplayOutcome.tooLarge.reason)) == true)
    #expect(try eggs() == "0 0 0 0")
  }

  @Test("finds currval as it was before the block")
  func formerValue() throws {
    let former = try client.run("SELECT nextval('visits_id_seq')")
    try client.run(
      "BEGIN; UPDATE nests SET eggs = currval('visits_id_seq') WHERE id = 1; SELECT nextval('visits_id_seq')")
    killLeader()
    try client.run("COMMIT")
    #expect(try eggs() == "\(former) 0 0 0")
  }

  @Test(
    "fails if its client has seen what is no longer true",
    arguments: [
      "SELECT eggs FROM nests WHERE id = 1 FOR UPDATE", "UPDATE nests SET eggs = 5 WHERE id = 1 AND eggs = 0",
      "DO $$ BEGIN RAISE NOTICE '%', lay(1); END $$", "SELECT lay(2); COPY nests TO STDOUT",
      "DO $$ BEGIN PERFORM pg_advisory_xact_lock(lay(1)); END $$", "SELECT repeat('x', 1000) || lay(1)",
      "SELECT lay(1)::text, repeat('x', 1000)", "SELECT lay(1)::numeric",
    ])
  func changedAnswer(sql: String) throws {
    try client.run("BEGIN; SAVEPOINT s; \(sql)")
    killLeader()
    try other.run("UPDATE nests SET eggs = 7 WHERE id = 1")
    #expect(failure(of: "SELECT lay(3)")?.detail?.hasSuffix("another answer the second time.") == true)
    #expect(failure(of: "ROLLBACK TO s")?.state == .serializationFailure)
    try client.run("COMMIT")
    #expect(try eggs() == "7 0 0 0")
  }

  @Test("keeps its savepoints, local settings, cursors, prepared statements and temporary tables")
  func sessionState() throws {
    try client.run(
      """
      BEGIN; SET LOCAL my.nest = 4; CREATE TEMP TABLE scratch AS SELECT 9::int8 AS n; PREPARE one AS SELECT lay(1); EXECUTE one;
      DECLARE c CURSOR FOR SELECT id FROM nests ORDER BY id; FETCH 2 c; SAVEPOINT s; SELECT lay(2)
      """)
    #expect(failure(of: "INSERT INTO nests VALUES (1, 0)")?.state == .uniqueViolation)
    killLeader()
    #expect(
      try client.run("ROLLBACK TO s; FETCH 1 c; TABLE scratch; SELECT lay(current_setting('my.nest')::int8)") == "3 9 1"
    )
    try client.run("COMMIT")
    #expect(try eggs() == "1 0 0 1")
    #expect(replayCount == 1)
  }

  @Test("holds its advisory locks throughout, and a savepoint releases the later ones")
  func advisoryLocks() throws {
    func isFree(_ key: Int) throws -> Bool {
      try other.run("SELECT pg_try_advisory_xact_lock(\(key))::int::int8") == "1"
    }
    try client.run(
      "BEGIN; SELECT pg_advisory_xact_lock(1); SELECT lay(1); SAVEPOINT s; SELECT pg_advisory_xact_lock(2)")
    killLeader()
    try client.run("SELECT lay(2)")
    #expect(try [isFree(1), isFree(2)] == [false, false])
    try client.run("ROLLBACK TO s")
    #expect(try [isFree(1), isFree(2)] == [false, true])
    try client.run("COMMIT")
    #expect(try isFree(1) && eggs() == "1 0 0 0")
  }

  @Test("goes on with a portal that is half read, and with the commit of a Sync", arguments: [true, false])
  func extendedProtocol(isBlock: Bool) throws {
    let rows = RowSink()
    @Sendable func bind(_ sql: String, as name: String, _ session: any Session) async throws {
      try await session.parse(name: "", sql: sql, parameterTypes: [])
      try await session.bind(portal: name, statement: "", parameters: [], parameterFormats: [], resultFormats: [])
    }
    if isBlock { try client.run("BEGIN") }
    try cluster.run(on: gateway) { [session = client.session] _ in
      try await bind("UPDATE nests SET eggs = eggs + 1", as: "", session)
      _ = try await session.execute(portal: "", maxRows: 0, syncFollows: false, sink: rows)
      try await bind("SELECT id FROM nests ORDER BY id", as: "half", session)
      _ = try await session.execute(portal: "half", maxRows: 2, syncFollows: false, sink: rows)
      try await bind("SELECT lay(1)", as: "later", session)
    }
    killLeader()
    try cluster.run(on: gateway) { [session = client.session] _ in
      for portal in isBlock ? ["later", "half"] : [] {
        _ = try await session.execute(portal: portal, maxRows: 0, syncFollows: false, sink: rows)
      }
      try await session.sync()
    }
    if isBlock { try client.run("COMMIT") }
    #expect(rows.rows.compactMap { PairTable.integer($0[0]) } == (isBlock ? [1, 2, 2, 3, 4] : [1, 2]))
    #expect(try eggs() == (isBlock ? "2 1 1 1" : "1 1 1 1"))
    #expect(replayCount == 1)
  }

  /// Runs a statement by the extended protocol, and sends no Sync.
  private func execute(_ sql: String, with texts: [String] = []) throws {
    try cluster.run(on: gateway) { [session = client.session] _ in
      try await session.parse(name: "", sql: sql, parameterTypes: [])
      try await session.bind(
        portal: "", statement: "", parameters: texts.map { ArraySlice($0.utf8) }, parameterFormats: [],
        resultFormats: [])
      _ = try await session.execute(portal: "", maxRows: 0, syncFollows: false, sink: RowSink())
    }
  }

  private func failureOfSync() -> SQLError? {
    #expect(throws: SQLError.self) {
      try cluster.run(on: gateway) { [session = client.session] _ in try await session.sync() }
    }
  }

  @Test("lets no procedure commit in the second run")
  func procedure() throws {
    try execute("DO $$ BEGIN IF lay(1) > 1 THEN COMMIT; END IF; END $$")
    killLeader()
    try other.run("SELECT lay(1)")
    #expect(failureOfSync()?.state == .serializationFailure)
    #expect(try eggs() == "1 0 0 0")
  }

  @Test("does not store the id that a new table had in the first run")
  func objectID() throws {
    try client.run("BEGIN; CREATE TABLE names (name regclass); SELECT lay(1)")
    try execute("INSERT INTO names VALUES ($1)", with: ["names"])
    killLeader()
    #expect(failure(of: "COMMIT")?.state == .serializationFailure)
  }

  @Test("goes on with a cursor that an Execute has read, or that the failed call has closed")
  func cursors() throws {
    try client.run(
      """
      BEGIN; DECLARE c CURSOR WITH HOLD FOR SELECT id FROM nests ORDER BY id; DECLARE d CURSOR FOR SELECT 1; SELECT lay(1)
      """)
    try cluster.run(on: gateway) { [session = client.session] _ in
      _ = try await session.execute(portal: "c", maxRows: 2, syncFollows: false, sink: RowSink())
    }
    killLeader()
    try client.run("DO $$ BEGIN EXECUTE 'CLOSE d'; PERFORM lay(2); END $$; COMMIT")
    #expect(try client.run("FETCH ALL c") == "3 4")
  }

  @Test(
    "does not repeat a call that has sent a notice or prepared a statement",
    arguments: [("RAISE NOTICE 'once'", ReplayOutcome.partialResult), ("PREPARE p AS SELECT 1", .sideEffect)])
  func failedCall(command: String, outcome: ReplayOutcome) throws {
    try client.run("BEGIN; SELECT lay(1)")
    killLeader()
    let error = failure(of: "DO $$ BEGIN \(command); PERFORM lay(2); END $$")
    #expect(error?.detail?.contains(try #require(outcome.reason)) == true)
  }

  @Test("loses the cursors that its failed commit was to hold")
  func heldCursor() throws {
    try client.run("BEGIN; SET LOCAL apus.replay = off; SELECT lay(1); DECLARE c CURSOR WITH HOLD FOR SELECT 1")
    killLeader()
    #expect(failure(of: "COMMIT")?.state == .serializationFailure)
    #expect(failure(of: "FETCH c")?.state.code == "34000")
  }

  @Test("is replayed from the start of its chain")
  func chained() throws {
    try client.run("BEGIN; SELECT lay(1); COMMIT AND CHAIN; SELECT lay(2)")
    killLeader()
    try client.run("COMMIT")
    #expect(try eggs() == "1 1 0 0")
  }

  @Test(
    "gets 40001 with the reason where it cannot be replayed",
    arguments: [
      ("BEGIN ISOLATION LEVEL REPEATABLE READ", ReplayOutcome.isolation),
      ("BEGIN; SET LOCAL apus.replay = off", .disabled),
      ("BEGIN; SELECT setval('visits_id_seq', 5)", .sideEffect), ("BEGIN; SELECT pg_advisory_lock(1)", .sideEffect),
      ("BEGIN; PREPARE p AS SELECT 1; EXECUTE p; DEALLOCATE p", .sideEffect),
      ("BEGIN; DECLARE c CURSOR WITH HOLD FOR TABLE nests; COMMIT; BEGIN; FETCH c", .sideEffect),
      (
        "BEGIN; DO $$ BEGIN ALTER SEQUENCE visits_id_seq RESTART; PERFORM nextval('visits_id_seq'); END $$", .sideEffect
      ),
      ("BEGIN; CREATE TYPE bird AS ENUM ('swift'); PREPARE p (bird) AS SELECT $1", .sideEffect),
      ("BEGIN; SELECT length('\(String(repeating: "a", count: 3 << 20))')", .tooLarge),
    ].map { (Script($0), $1) })
  func refusals(start: Script, outcome: ReplayOutcome) throws {
    try client.run("\(start.sql); SELECT lay(1)")
    killLeader()
    let error = failure(of: "COMMIT")
    #expect(error?.state == .serializationFailure)
    #expect(error?.detail?.contains(try #require(outcome.reason)) == true)
    #expect(try eggs() == "0 0 0 0" && client.run("SELECT lay(1)") == "1")
  }

  @Test("gives way to a migration in a deadlock", arguments: ["READ COMMITTED", "REPEATABLE READ"])
  func deadlockWithMigration(level: String) throws {
    try client.run("BEGIN ISOLATION LEVEL \(level); INSERT INTO visits (nest) VALUES (1)")
    try other.run("BEGIN; CREATE TABLE feathers (nest int8 REFERENCES nests)")
    let commit = try client.start("COMMIT")
    cluster.advance(seconds: 1)
    try other.run("ALTER TABLE visits ADD note text; COMMIT")
    let isReplayed = level == "READ COMMITTED"
    if isReplayed {
      _ = try commit()
    } else {
      #expect(#expect(throws: SQLError.self, performing: commit)?.state == .deadlockDetected)
    }
    #expect(try other.run("SELECT count(*) FROM visits") == (isReplayed ? "1" : "0"))
  }

  @Test("does not hide the 40001 that a function raises")
  func raised() throws {
    try client.run("BEGIN; SELECT lay(1)")
    #expect(failure(of: "DO $$ BEGIN RAISE serialization_failure; END $$")?.state == .serializationFailure)
    #expect(replayCount == 0)
  }

  @Test("is not replayed while its commit may have happened")
  func unknownOutcome() throws {
    try client.run(
      "BEGIN; UPDATE nests SET eggs = eggs + 1 WHERE id = 1; INSERT INTO t VALUES (1, 1) ON CONFLICT DO NOTHING")
    for point in ["hold back the last binding prepare", "a gateway dies between prepare and commit"] {
      cluster.world.faults.set(point, probability: 0.999)
    }
    #expect(failure(of: "COMMIT")?.state == .statementCompletionUnknown)
    #expect(replayCount == 0 && cluster.world.faults.probeCount("a replay gets another answer") == 0)
  }

  @Test("is told of its lost locks, and not of a duplicate that they had kept out")
  func duplicateAfterLoss() throws {
    try client.run("BEGIN; SET LOCAL apus.replay = off; SELECT FROM nests WHERE id = 1 FOR UPDATE")
    killLeader()
    try other.run("SELECT FROM nests WHERE id = 1 FOR UPDATE; INSERT INTO t VALUES (1, 1)")
    #expect(failure(of: "INSERT INTO t VALUES (1, 1)")?.state == .serializationFailure)
  }

  @Test("ends a replay at the statement's timeout")
  func timeout() throws {
    try client.run("BEGIN; SET LOCAL statement_timeout = '5s'; SELECT lay(1)")
    killLeader()
    try other.run("BEGIN; SELECT FROM nests WHERE id = 1 FOR UPDATE")
    #expect(failure(of: "COMMIT")?.state == .queryCanceled)
    try other.run("COMMIT")
    #expect(try client.run("SELECT lay(1)") == "1")
  }

  /// Keeps a long text out of the test's name.
  struct Script: CustomTestStringConvertible {
    let sql: String
    init(_ sql: String) { self.sql = sql }
    var testDescription: String { String(sql.prefix(60)) }
  }
}
