import Runtime
import Simulation
import Testing
import Values

/// Three regions of one node each, so every wait for another node is one for another region.
@Suite("A key that is unique over all regions")
struct GlobalKeyTests {
  private let cluster: SimulatedCluster
  private let eu: OpenSession
  private let us: OpenSession
  private let asia: OpenSession

  private static let oneWayMilliseconds: UInt64 = 50

  init() throws {
    var world = SimulatedWorld.Settings()
    world.network.slowOneIn = 0
    cluster = SimulatedCluster(seed: 1, size: 3, world: world)
    let regions = ["eu", "us", "asia"]
    for (node, region) in zip(cluster.members, regions) { cluster.regions[node] = region }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    eu = try OpenSession(on: 1, of: cluster, connection: 1)
    us = try OpenSession(on: 2, of: cluster, connection: 1)
    asia = try OpenSession(on: 3, of: cluster, connection: 1)
    try eu.run(
      """
      CREATE TABLE accounts (id int8 UNIQUE WITH (global), region text, email text, n int8 DEFAULT 0, PRIMARY KEY (id, region))
        PARTITION BY LIST (region);
      CREATE UNIQUE INDEX ON accounts (lower(email)) WITH (global)
      """)
    for region in regions {
      let block = #"{"cloud": "sim", "region": "\#(region)", "zone": "*", "min_num_replicas": 1}"#
      try eu.run(
        #"CREATE TABLESPACE \#(region) WITH (replica_placement = '{"num_replicas": 1, "placement_blocks": [\#(block)]}')"#
      )
      try eu.run(
        "CREATE TABLE accounts_\(region) PARTITION OF accounts FOR VALUES IN ('\(region)') TABLESPACE \(region)")
    }
    for from in cluster.members {
      for to in cluster.members where to != from { delay(from: from, to: to, milliseconds: Self.oneWayMilliseconds) }
    }
    try eu.run("INSERT INTO accounts VALUES (1, 'eu', 'Ann'), (2, 'us', 'Bob'), (3, 'asia', 'Cho')")
    cluster.advance(seconds: 1)
  }

  @Test("serves local rows while another region is lost")
  func staysLocal() throws {
    cluster.world.network.partition([[1, 2], [3]])
    cluster.advance(seconds: 5)
    for sql in [
      "SELECT id + n FROM accounts WHERE lower(email) = 'ann'", "SELECT id FROM accounts WHERE id = 1 FOR UPDATE",
      "SELECT count(*) FROM accounts a JOIN accounts b ON b.region = a.region AND b.n = a.n WHERE a.id = 1",
      "SELECT count(*) FROM accounts b JOIN accounts a ON b.region = a.region AND b.n = a.n WHERE a.id = 1",
      "SELECT count(*) FROM accounts c JOIN accounts b USING (region) JOIN accounts a USING (region) WHERE a.id = 1",
      "SELECT id FROM accounts b WHERE EXISTS (SELECT FROM accounts a WHERE a.region = b.region AND a.id = 1)",
      "SELECT id FROM accounts WHERE (n, region) IN (SELECT n, region FROM accounts WHERE lower(email) = 'ann')",
      "UPDATE accounts b SET n = 0 FROM accounts a WHERE a.region = b.region AND a.id = 1 RETURNING b.id",
      "UPDATE accounts SET n = 1 WHERE id = 1 RETURNING n",
      "UPDATE accounts SET email = 'ANN' WHERE lower(email) = 'ann' RETURNING id",
      "INSERT INTO accounts VALUES (9, 'eu', 'ann') ON CONFLICT (lower(email)) DO UPDATE SET n = 2 RETURNING id",
    ] {
      #expect(try self.trips(of: sql) == 0, "\(sql)")
      #expect(try eu.run(sql) == "1", "\(sql)")
    }
    #expect(try eu.run("UPDATE accounts SET region = 'us' WHERE id = 1 RETURNING id") == "1")
    #expect(try us.run("DELETE FROM accounts WHERE lower(email) = 'ann' RETURNING id") == "1")
  }

  @Test("may be a primary key, and the target of a foreign key")
  func referenced() throws {
    try eu.run(
      """
      CREATE TABLE cards (id int8 PRIMARY KEY WITH (global), region text, account int8 REFERENCES accounts (id) ON DELETE CASCADE)
        PARTITION BY LIST (region);
      CREATE TABLE cards_eu PARTITION OF cards FOR VALUES IN ('eu') TABLESPACE eu;
      CREATE TABLE cards_us PARTITION OF cards FOR VALUES IN ('us') TABLESPACE us;
      INSERT INTO cards VALUES (1, 'eu', 1), (2, 'eu', 2), (3, 'us', 3)
      """)
    for (row, state) in [("(1, 'us', 1)", SQLState.uniqueViolation), ("(4, 'eu', 9)", .foreignKeyViolation)] {
      let error = #expect(throws: SQLError.self) { try eu.run("INSERT INTO cards VALUES \(row)") }
      #expect(error?.state == state)
    }
    try eu.run("UPDATE accounts SET region = 'us' WHERE id = 1; DELETE FROM accounts WHERE id > 1")
    #expect(try us.run("SELECT id FROM cards") == "1")
  }

  @Test("takes one round of probes for all claims, and none for a move")
  func roundTrips() throws {
    for (sql, count) in [
      ("INSERT INTO accounts VALUES (4, 'eu', 'Dan')", 1), ("UPDATE accounts SET email = 'Eve' WHERE id = 4", 1),
      ("INSERT INTO accounts VALUES (5, 'eu', 'Fay') ON CONFLICT DO NOTHING", 1),
      ("INSERT INTO accounts VALUES (6, 'eu', 'Gus'), (7, 'eu', 'Bob') ON CONFLICT DO NOTHING", 2),
      ("UPDATE accounts SET region = 'us' WHERE id = 4", 2), ("INSERT INTO accounts VALUES (8, 'us', 'Hal')", 3),
    ] {
      let trips = try self.trips(of: sql)
      #expect(trips == count, "\(sql)")
    }
  }

  @Test("makes a second writer wait for the first, which can take the value again")
  func openWriter() throws {
    for (id, end) in [(4, "COMMIT"), (5, "ROLLBACK")] {
      try eu.run("BEGIN; INSERT INTO accounts VALUES (\(id), 'eu')")
      let second = try us.start("INSERT INTO accounts VALUES (\(id), 'us') ON CONFLICT DO NOTHING RETURNING id")
      cluster.advance(seconds: 1)
      try eu.run("DELETE FROM accounts WHERE id = \(id); INSERT INTO accounts VALUES (\(id), 'asia'); \(end)")
      #expect(try second() == (end == "COMMIT" ? "" : "\(id)"))
    }
  }

  @Test("goes to one of three writers that meet each other")
  func simultaneous() throws {
    let writers = try zip([eu, us, asia], ["eu", "us", "asia"]).map {
      try $0.start(
        "INSERT INTO accounts VALUES (4, '\($1)') ON CONFLICT (id) DO UPDATE SET n = accounts.n + 1 RETURNING n")
    }
    #expect(try writers.map { try $0() }.sorted() == ["0", "1", "2"])
  }

  @Test("is found in a row that moves to a region which has answered already")
  func movingRow() throws {
    delay(from: 1, to: 2, milliseconds: 600)
    let writer = try eu.start("INSERT INTO accounts VALUES (2, 'eu')")
    cluster.world.advance(nanoseconds: 100_000_000)
    try us.run("UPDATE accounts SET region = 'asia' WHERE id = 2")
    let error = #expect(throws: SQLError.self) { try writer() }
    #expect(error?.state == .uniqueViolation)
  }

  @Test("leads a trigger at another node to the row that its transaction has written before")
  func ownRowAtHome() throws {
    try eu.run(
      """
      CREATE TABLE visits (id int8 PRIMARY KEY, n int8) TABLESPACE us;
      CREATE FUNCTION look_up() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        SELECT sum(n) INTO NEW.n FROM accounts WHERE id = NEW.id; RETURN NEW; END $$;
      CREATE TRIGGER look_up BEFORE INSERT ON visits FOR EACH ROW EXECUTE FUNCTION look_up()
      """)
    try eu.run("BEGIN ISOLATION LEVEL REPEATABLE READ")
    try eu.run("SELECT count(*) FROM accounts")
    // The snapshot keeps this row, which lies in the home's region.
    try us.run("DELETE FROM accounts WHERE id = 2")
    try eu.run("INSERT INTO accounts VALUES (2, 'eu', 'Dan', 7)")
    let homeRuns = { cluster.world.faults.probeCount("a statement runs at its home") }
    let before = homeRuns()
    #expect(try eu.run("INSERT INTO visits VALUES (2) RETURNING n") == "7")
    #expect(homeRuns() == before + 1)
  }

  @Test("treats a row that a policy hides as a missing one")
  func hiddenRow() throws {
    try eu.run(
      """
      INSERT INTO accounts VALUES (4, 'eu', 'Dan', 7);
      ALTER TABLE accounts ENABLE ROW LEVEL SECURITY;
      CREATE POLICY own ON accounts USING (n = current_setting('app.n')::int8);
      CREATE ROLE reader; GRANT SELECT, UPDATE ON accounts TO reader
      """)
    try eu.run("SET ROLE reader; SET app.n = 7")
    for sql in [
      "SELECT id FROM accounts WHERE id = ?", "SELECT id FROM accounts WHERE id = ? FOR UPDATE",
      "UPDATE accounts SET email = email WHERE id = ?",
    ] {
      #expect(try plan(of: sql, for: "1") == plan(of: sql, for: "9"), "\(sql)")
      #expect(try trips(of: sql.replacing("?", with: "1")) > 0, "\(sql)")
      #expect(try trips(of: sql.replacing("?", with: "4")) == 0, "\(sql)")
    }
  }

  @Test(
    "shows a role the same plan for a row that it may not read as for a missing one",
    arguments: [
      """
      CREATE TABLE members (id int8 PRIMARY KEY); ALTER TABLE accounts ENABLE ROW LEVEL SECURITY;
      CREATE POLICY own ON accounts USING (EXISTS (SELECT FROM members m WHERE m.id = accounts.n));
      CREATE VIEW shown WITH (security_invoker) AS TABLE accounts; GRANT SELECT ON accounts, members, shown TO reader
      """,
      "CREATE VIEW shown WITH (security_barrier) AS SELECT * FROM accounts WHERE n > 0; GRANT SELECT ON shown TO reader",
      "CREATE VIEW shown AS SELECT * FROM accounts WHERE n > 0; GRANT SELECT ON shown TO reader",
      "CREATE VIEW shown WITH (security_invoker) AS SELECT id, email FROM accounts; GRANT SELECT ON shown TO reader;"
        + "GRANT SELECT (id, email) ON accounts TO reader",
    ])
  func unreadableRow(definitions: String) throws {
    try eu.run("CREATE ROLE reader")
    try eu.run(definitions)
    let sql = "SELECT id FROM shown WHERE id = ?"
    let onTable = sql.replacing("shown", with: "accounts")
    #expect(try plan(of: onTable, for: "1") != plan(of: onTable, for: "7"))
    try eu.run("SET ROLE reader")
    #expect(try plan(of: sql, for: "1") == plan(of: sql, for: "7"))
  }

  /// The plan for a value in the place of `?`, without digits and without that value.
  private func plan(of sql: String, for value: String) throws -> String {
    try eu.run("EXPLAIN (COSTS OFF) " + sql.replacing("?", with: value)).replacing(value, with: "").filter {
      !$0.isNumber
    }
  }

  /// Runs a statement in Europe, and counts the round trips that fit into its time.
  private func trips(of sql: String) throws -> Int {
    let start = cluster.world.nowNanoseconds
    try eu.run(sql)
    return Int((cluster.world.nowNanoseconds - start) / (2_000_000 * Self.oneWayMilliseconds))
  }

  private func delay(from: Int, to: Int, milliseconds: UInt64) {
    cluster.world.network.setLatency(from: from, to: to, milliseconds * 1_000_000...milliseconds * 1_000_000)
  }
}
