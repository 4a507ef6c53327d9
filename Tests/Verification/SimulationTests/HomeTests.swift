import Runtime
import Simulation
import Testing
import Values

@Suite("A statement at its home")
struct HomeTests {
  private static let schema = """
    CREATE TABLE tickets (tenant bigint, id bigint, replies bigint CHECK (replies < 99), PRIMARY KEY (tenant, id));
    CREATE INDEX ON tickets (tenant, replies);
    CREATE TABLE replies (tenant bigint, id bigserial, ticket bigint, code text, PRIMARY KEY (tenant, id),
      FOREIGN KEY (tenant, ticket) REFERENCES tickets);
    CREATE FUNCTION count_reply() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      UPDATE tickets SET replies = replies + 1 WHERE tenant = NEW.tenant AND id = NEW.ticket;
      IF NEW.code IS NOT NULL THEN
        BEGIN EXECUTE NEW.code; EXCEPTION WHEN division_by_zero THEN NULL; END;
      END IF;
      RETURN NULL;
    END $$;
    CREATE TRIGGER counted AFTER INSERT ON replies FOR EACH ROW EXECUTE FUNCTION count_reply();
    INSERT INTO tickets VALUES (1, 1, 0), (1, 2, 0)
    """
  private static let reply = "INSERT INTO replies (tenant, ticket) VALUES (1, 1) RETURNING id"

  private let cluster: SimulatedCluster
  private let home: Int
  private let gateway: Int
  private let session: OpenSession

  init() throws {
    cluster = try SimulatedCluster.withTable(seed: 3) { $0.spillBytes = 1 << 20 }.0
    let first = try OpenSession(on: 1, of: cluster)
    try first.run(Self.schema)
    home = try cluster.leaderOfTable("tickets")
    gateway = home % 3 + 1
    session = try OpenSession(on: gateway, of: cluster)
    try session.run("SELECT count(*) FROM tickets")
  }

  private func count(_ probe: String) -> UInt64 { cluster.world.faults.probeCount(probe) }

  private func state(_ run: () throws -> String) throws -> String {
    do { return try run() } catch let error as SQLError { return error.state.code }
  }

  @Test("takes one round trip with its trigger, foreign key, policy and commit", arguments: [false, true])
  func oneRoundTrip(isDistributed: Bool) throws {
    for table in ["tickets", "replies"] where isDistributed {
      try session.run("SELECT 1::bigint FROM create_distributed_table('\(table)', 'tenant')")
    }
    try session.run(
      """
      CREATE ROLE agent; GRANT ALL ON tickets, replies, replies_id_seq TO agent; ALTER TABLE replies ENABLE ROW LEVEL SECURITY;
      CREATE POLICY own ON replies USING (tenant = current_setting('desk.tenant')::bigint)
      """)
    var trips: [Int] = []
    for node in 1...3 {
      let client = try OpenSession(on: node, of: cluster)
      try client.run("SET ROLE agent; SET desk.tenant = 1")
      // These find the leader, and the sequence. The session has a meter of its own for the first call of a plan.
      for _ in 0..<3 { try client.run(Self.reply) }
      trips.append(try client.remoteTrips(of: Self.reply))
      try client.run("SET desk.tenant = 2")
      #expect(try state { try client.run(Self.reply) } == "42501")
    }
    #expect(trips.sorted() == [0, 1, 1])
    #expect(try session.run("SELECT replies FROM tickets WHERE id = 1") == "12")
  }

  @Test("is found by any form of its tenant")
  func forms() throws {
    try session.run(
      """
      ALTER TABLE replies ADD FOREIGN KEY (tenant, ticket) REFERENCES tickets ON DELETE CASCADE, DROP CONSTRAINT replies_tenant_ticket_fkey
      """)
    try session.run(
      "SELECT create_distributed_table('tickets', 'tenant'), create_distributed_table('replies', 'tenant')")
    let statements = [
      "INSERT INTO tickets SELECT 1, unnest(ARRAY[3, 4]), 0",
      "INSERT INTO replies VALUES (current_setting('desk.tenant')::bigint, 1, 3)",
      "UPDATE tickets SET replies = 7 WHERE tenant = (SELECT current_setting('desk.tenant'))::bigint AND id = 3",
      "UPDATE tickets SET replies = 8 WHERE (tenant, id) IN ((1, 3), (1, 4))",
      "DELETE FROM tickets WHERE tenant = 1 AND id > 2",
    ]
    for node in 1...3 {
      let client = try OpenSession(on: node, of: cluster)
      try client.run("SET desk.tenant = 1; SELECT count(*) FROM tickets")
      for sql in statements {
        let plan = try client.run("EXPLAIN ANALYZE " + sql)
        #expect(plan.split(separator: "Storage Round Trips: ").last?.hasPrefix("1 ") == true, "\(sql): \(plan)")
      }
    }
  }

  @Test("takes the values of a sequence in the order of its session, and leaves no gap")
  func sequences() throws {
    let before = count("a statement runs at its home")
    var values: [String] = []
    for _ in 0..<3 {
      values.append(try session.run(Self.reply))
      values.append(try session.run("SELECT lastval(), nextval('replies_id_seq')"))
    }
    #expect(values == ["1", "1 2", "3", "3 4", "5", "5 6"])
    #expect(count("a statement runs at its home") == before + 3)
  }

  @Test(
    "runs once, in its own session, where it needs that one",
    arguments: [
      ("SELECT set_config(''a.b'', ''7'', false)", "SELECT current_setting('a.b')::bigint", "7"),
      ("CREATE TEMP TABLE own AS SELECT 7::bigint", "TABLE own", "7"),
      ("SELECT pg_advisory_lock(7)", "SELECT pg_advisory_unlock(7)::int::bigint", "1"),
      (
        "INSERT INTO tickets VALUES (2, pg_backend_pid(), 0)",
        "SELECT count(*) FROM tickets WHERE id = pg_backend_pid()", "1"
      ),
    ])
  func declined(code: String, query: String, result: String) throws {
    #expect(try session.run("INSERT INTO replies (tenant, ticket, code) VALUES (1, 1, '\(code)') RETURNING id") == "1")
    #expect(count("a home leaves a statement to its gateway") == 1)
    #expect(try session.run(query) == result)
    #expect(try session.run("SELECT replies FROM tickets WHERE id = 1") == "1")
  }

  @Test("runs once on every node if its trigger raises the state of a conflict", arguments: ["40001", "40P01"])
  func raisedConflict(code: String) throws {
    try session.run(
      """
      CREATE OR REPLACE FUNCTION count_reply() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE '\(code)'; END $$
      """)
    for node in 1...3 {
      let client = try OpenSession(on: node, of: cluster)
      let before = try #require(Int(try client.run("SELECT nextval('replies_id_seq')")))
      #expect(try state { try client.run(Self.reply) } == code)
      #expect(try client.run("SELECT lastval()") == "\(before + 1)")
    }
    #expect(count("a statement runs at its home") > 0)
  }

  @Test("catches its timeout in a trigger, and goes on")
  func caughtTimeout() throws {
    try OpenSession(on: home, of: cluster).run("BEGIN; SELECT FROM tickets WHERE id = 2 FOR UPDATE")
    try session.run("SET statement_timeout = '1s'")
    for (round, wait) in ["PERFORM pg_sleep(60)", "DELETE FROM tickets WHERE id = 2"].enumerated() {
      try session.run(
        """
        CREATE OR REPLACE FUNCTION count_reply() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN \(wait);
        EXCEPTION WHEN query_canceled THEN UPDATE tickets SET replies = replies + 1 WHERE tenant = 1 AND id = 1; RETURN NULL; END $$
        """)
      try session.run(Self.reply)
      #expect(try session.run("SELECT replies FROM tickets WHERE id = 1") == "\(round + 1)")
    }
  }

  @Test(
    "outlasts its timeout in a deferred event",
    arguments: [
      "ALTER TABLE replies ALTER CONSTRAINT replies_tenant_ticket_fkey INITIALLY DEFERRED",
      """
      ALTER TABLE replies DROP CONSTRAINT replies_tenant_ticket_fkey;
      CREATE CONSTRAINT TRIGGER late AFTER INSERT ON replies INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION count_reply()
      """,
    ])
  func deferredEvent(change: String) throws {
    try session.run("DROP TRIGGER counted ON replies; \(change)")
    try session.run("SET statement_timeout = '1s'")
    let holder = try OpenSession(on: home, of: cluster)
    try holder.run("BEGIN; SELECT FROM tickets WHERE id = 1 FOR UPDATE")
    let reply = try session.start(Self.reply)
    cluster.advance(seconds: 3)
    try holder.run("COMMIT")
    #expect(try reply() == "1")
  }

  @Test("is undone by a savepoint, between statements of its gateway")
  func savepoint() throws {
    let statements = [
      "BEGIN", Self.reply, "SAVEPOINT s", Self.reply, "SELECT id FROM tickets FOR UPDATE", Self.reply, "ROLLBACK TO s",
      Self.reply, "COMMIT",
    ]
    for sql in statements { try session.run(sql) }
    #expect(try session.run("SELECT id FROM replies; SELECT replies FROM tickets WHERE id = 1") == "1 4 2")
  }

  @Test("counts once and returns its rows, though answers are lost", arguments: [false, true])
  func lostAnswers(isInBlock: Bool) throws {
    cluster.world.faults.set("lose an answer of a tablet", probability: 0.3)
    if isInBlock { try session.run("BEGIN") }
    let ids = try (0..<20).map { _ in try session.run(Self.reply) }
    if isInBlock { try session.run("COMMIT") }
    #expect(try session.run("SELECT id FROM replies ORDER BY id") == ids.joined(separator: " "))
    #expect(try session.run("SELECT replies FROM tickets WHERE id = 1") == "20")
    #expect(count(isInBlock ? "the answer of a home is lost" : "the answer of a lost home comes from the log") > 0)
  }

  @Test("runs again without what a lost home has written to another tablet")
  func otherTablet() throws {
    try session.run(
      "CREATE TABLE jobs (k bigint PRIMARY KEY) SPLIT AT VALUES ((100)); INSERT INTO jobs SELECT generate_series(1, 24)"
    )
    cluster.world.faults.set("lose an answer of a tablet", probability: 0.3)
    for last in stride(from: 2, through: 24, by: 2) {
      // One session would soon keep a statement that leaves its home.
      try OpenSession(on: gateway, of: cluster).run(
        "INSERT INTO replies (tenant, ticket, code) VALUES (1, 1, 'DELETE FROM jobs WHERE k BETWEEN \(last - 1) AND \(last)')"
      )
    }
    #expect(try session.run("SELECT count(*) FROM jobs") == "0")
    #expect(count("the answer of a home is lost") > 0)
  }

  @Test("counts once, though its home dies", arguments: [false, true])
  func lostHome(hasCommitted: Bool) throws {
    for _ in 0..<2 { try session.run(Self.reply) }
    for other in 1...3 where other == gateway || !hasCommitted && other != home {
      cluster.world.network.cut(from: home, to: other)
    }
    let result = try session.start(Self.reply)
    cluster.world.advance(nanoseconds: 300_000_000)
    cluster.crash(home, .powerCut)
    let id = try result()
    #expect(
      try session.run("SELECT id FROM replies WHERE id > 2; SELECT replies FROM tickets WHERE id = 1") == "\(id) 3")
    #expect(count("the answer of a lost home comes from the log") == (hasCommitted ? 1 : 0))
  }

  @Test("keeps the earlier writes of its transaction, where its tablet splits while it waits")
  func split() throws {
    let holder = try OpenSession(on: home, of: cluster)
    for sql in ["BEGIN", "UPDATE tickets SET replies = 5 WHERE tenant = 1 AND id = 1"] { try holder.run(sql) }
    for sql in ["BEGIN", "INSERT INTO tickets VALUES (9, 1, 7)"] { try session.run(sql) }
    let waiting = try session.start(Self.reply)
    cluster.advance(seconds: 1)
    try OpenSession(on: home, of: cluster).run("ALTER TABLE tickets SPLIT AT VALUES ((5), (20))")
    try holder.run("COMMIT")
    #expect(try waiting() == "1")
    try session.run("COMMIT")
    #expect(try session.run("SELECT replies FROM tickets WHERE id = 1 ORDER BY tenant") == "6 7")
    #expect(count("a split divides a transaction") > 0 && count("a home leaves a statement to its gateway") == 0)
  }

  @Test("is the victim of a deadlock")
  func deadlock() throws {
    let older = try OpenSession(on: home, of: cluster)
    let update = { "UPDATE tickets SET replies = 5 WHERE tenant = 1 AND id = \($0 as Int)" }
    for sql in ["BEGIN", update(1)] { try older.run(sql) }
    cluster.advance(seconds: 1)
    for sql in ["BEGIN", update(2)] { try session.run(sql) }
    let victim = try session.start(Self.reply)
    try older.run(update(2))
    #expect(try state(victim) == "40P01")
    try older.run("COMMIT")
    #expect(try older.run("SELECT count(*) FROM replies; SELECT sum(replies)::bigint FROM tickets") == "0 10")
  }
}
