import Runtime
import Sessions
import Simulation
import Testing
import Values

/// Europe and America have one node each, and a third node votes on the catalog.
@Suite("A regional table")
struct RegionalTableTests {
  private let cluster: SimulatedCluster
  private let eu: OpenSession
  private let us: OpenSession

  private static let byCountry = #"'{"by": "country", "eu": ["DE", "FR"], "otherwise": "us"}'"#
  private static let tables = ["accounts", "orders", "lines"]

  init() throws {
    var world = SimulatedWorld.Settings()
    world.network.slowOneIn = 0
    cluster = SimulatedCluster(seed: 1, size: 3, world: world)
    for (node, region) in zip(cluster.members, ["eu", "us", "asia"]) { cluster.regions[node] = region }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    eu = try OpenSession(on: 1, of: cluster, connection: 1)
    us = try OpenSession(on: 2, of: cluster, connection: 1)
    for region in ["eu", "us"] {
      let block = #"{"cloud": "sim", "region": "\#(region)", "zone": "*", "min_num_replicas": 1}"#
      let rule = #"{"num_replicas": 1, "placement_blocks": [\#(block)]}"#
      try eu.run("CREATE TABLESPACE \(region) WITH (replica_placement = '\(rule)')")
    }
    try eu.run(
      """
      CREATE TABLE accounts (id bigserial PRIMARY KEY, country text, email text UNIQUE);
      CREATE TABLE orders (id bigserial PRIMARY KEY, account int8 REFERENCES accounts ON DELETE CASCADE DEFERRABLE);
      CREATE TABLE lines (
        id uuid PRIMARY KEY DEFAULT gen_random_uuid(), "order" int8 REFERENCES orders ON DELETE CASCADE, item int,
        UNIQUE ("order", item));
      INSERT INTO accounts (country, email) VALUES ('DE', 'ann'), ('US', 'bob');
      INSERT INTO orders (account) VALUES (1), (2), (1); INSERT INTO lines ("order", item) SELECT id, 1 FROM orders;
      ALTER TABLE accounts SET (placement = \(Self.byCountry));
      ALTER TABLE orders SET (placement = '{"with": "account"}'); ALTER TABLE lines SET (placement = '{"with": "order"}')
      """)
    cluster.advance(seconds: 1)
  }

  @Test("serves a customer of the client's region while another region is lost")
  func staysLocal() throws {
    try cutOffAmerica()
    let join = #"FROM lines l JOIN orders o ON o.id = l."order""#
    for (sql, answer) in [
      ("SELECT id FROM accounts WHERE email = 'ann'", "1"), ("SELECT count(*) FROM orders WHERE account = 1", "2"),
      ("SELECT count(*) \(join) JOIN accounts a ON a.id = o.account WHERE a.email = 'ann'", "2"),
      ("SELECT count(*) \(join) WHERE o.account = 1", "2"),
      (#"SELECT count(*) FROM lines WHERE "order" IN (1, 3)"#, "2"),
      ("SELECT email FROM accounts a WHERE EXISTS (SELECT FROM orders WHERE id = 3 AND account = a.id)", "ann"),
      ("SELECT (SELECT count(*) FROM orders WHERE account = a.id) FROM accounts a WHERE id = 1", "2"),
      (#"SELECT count(*) FROM lines WHERE "order" = 1 AND item = 9"#, "0"),
      (
        "UPDATE orders SET account = 1 WHERE id IN (SELECT id FROM orders WHERE account = 1 AND id < 2) RETURNING id",
        "1"
      ),
      ("INSERT INTO orders (account) VALUES (1) RETURNING account", "1"),
      (#"INSERT INTO lines ("order", item) VALUES (1, 2), (1, 1) ON CONFLICT DO NOTHING RETURNING item"#, "2"),
      (#"UPDATE lines SET item = 5 WHERE "order" = 3 RETURNING item"#, "5"),
      ("UPDATE accounts SET country = 'FR', email = 'ann' WHERE id = 1 RETURNING id", "1"),
      ("DELETE FROM orders WHERE id = 3 RETURNING id", "3"), ("DELETE FROM accounts WHERE id = 1 RETURNING id", "1"),
    ] {
      #expect(try eu.run(sql) == answer, "\(sql)")
    }
    for sql in ["INSERT INTO accounts (country, email) VALUES ('DE', 'cho')", "INSERT INTO orders VALUES (900, NULL)"] {
      let error = #expect(throws: SQLError.self) { try eu.run(sql) }
      #expect(error?.message.contains("sim.us") == true, "\(sql)")
    }
  }

  @Test("waits for no other node to draw ids, or to check a row that is gone again")
  func noWaits() throws {
    try eu.run("INSERT INTO orders (account) VALUES (1)")
    for other in [2, 3] { cluster.world.network.setLatency(from: 1, to: other, 200_000_000...200_000_000) }
    let undone = """
      BEGIN; SET CONSTRAINTS ALL DEFERRED; INSERT INTO orders (account) VALUES (1);
      DELETE FROM orders WHERE account = 1; DELETE FROM accounts WHERE id = 1; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK
      """
    let twenty = "INSERT INTO orders (account) SELECT 1 FROM generate_series(1, 20)"
    for sql in [undone] + repeatElement(twenty, count: 15) {
      let start = cluster.world.nowNanoseconds
      try eu.run(sql)
      #expect(cluster.world.nowNanoseconds - start < 200_000_000, "\(sql)")
      cluster.advance(seconds: 1)
    }
  }

  @Test("lets no statement wait for a row of which its condition is not true")
  func unmatchedRow() throws {
    try us.run("BEGIN; UPDATE accounts SET country = 'FR' WHERE id = 1")
    #expect(
      try eu.run("SET lock_timeout = '5s'; DELETE FROM accounts WHERE id = 1 AND country = 'FR' RETURNING id") == "")
  }

  @Test("moves the rows that follow a moved row")
  func move() throws {
    try us.run("UPDATE accounts SET country = 'FR' WHERE id = 2")
    try requireSound()
    try cutOffAmerica()
    #expect(try eu.run(#"SELECT count(*) FROM orders o JOIN lines ON "order" = o.id WHERE account = 2"#) == "1")
  }

  @Test("brings a row to a parent that comes later in its transaction")
  func deferredParent() throws {
    try eu.run("BEGIN; SET CONSTRAINTS ALL DEFERRED; INSERT INTO orders VALUES (50, 7)")
    try eu.run(#"INSERT INTO lines ("order", item) VALUES (50, 1); INSERT INTO accounts VALUES (7, 'US')"#)
    for sql in ["SELECT 1", "COMMIT"] {
      try eu.run(sql)
      #expect(try us.run("SELECT count(*) FROM orders WHERE account = 7") == (sql == "COMMIT" ? "1" : "0"))
      #expect(try eu.run(#"SELECT count(*) FROM orders o JOIN lines ON "order" = o.id WHERE account = 7"#) == "1")
    }
    try requireSound()
  }

  @Test("keeps its rule when a label of its column gets another name")
  func renamedLabel() throws {
    func place(_ label: String) throws {
      try eu.run(#"ALTER TABLE t SET (placement = '{"by": "side", "eu": "\#(label)", "otherwise": "us"}')"#)
    }
    try eu.run("CREATE TYPE side AS ENUM ('a', 'b'); CREATE TABLE t (side side); INSERT INTO t VALUES ('a')")
    try place("a")
    try eu.run("ALTER TYPE side RENAME VALUE 'a' TO 'c'; ALTER TYPE side RENAME VALUE 'b' TO 'a'")
    try place("a")
    #expect(try eu.run("SELECT apus_partition FROM t") == "2")
  }

  @Test("finds the children that a snapshot has of a key which has come back in another region")
  func formerChildren() throws {
    try us.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM orders")
    try eu.run("DELETE FROM accounts WHERE id = 1")
    try us.run("INSERT INTO accounts VALUES (1, 'CA')")
    #expect(try us.run("SELECT count(*) FROM accounts a JOIN orders ON account = a.id WHERE country = 'CA'") == "2")
  }

  @Test("does not generate a key that a client has supplied in another region")
  func suppliedKey() throws {
    let last = try #require(Int(try eu.run("INSERT INTO orders (account) VALUES (1) RETURNING id")))
    try us.run("INSERT INTO orders VALUES (\(last + 1), 2)")
    let error = #expect(throws: SQLError.self) { try eu.run("INSERT INTO orders (account) VALUES (1)") }
    #expect(error?.constraint == "orders_pkey")
  }

  @Test(
    "does not generate a key twice after its sequence went back",
    arguments: ["SELECT setval('orders_id_seq', ? - 1)", "ALTER SEQUENCE orders_id_seq RESTART WITH ?"])
  func sequenceGoesBack(sql: String) throws {
    let taken = try us.run("INSERT INTO orders (account) VALUES (2) RETURNING id")
    try eu.run(sql.replacing("?", with: taken))
    let error = #expect(throws: SQLError.self) { try eu.run("INSERT INTO orders (account) VALUES (1)") }
    #expect(error?.constraint == "orders_pkey")
  }

  @Test("has the catalogs and the rows of the ordinary table, and becomes one again")
  func conversion() throws {
    let sql = """
      SELECT string_agg(line, '; ' ORDER BY line) FROM (
        SELECT concat_ws(' ', relname, relkind, relispartition) FROM pg_class WHERE relnamespace = 'public'::regnamespace
        UNION ALL SELECT concat_ws(' ', table_name, column_name, ordinal_position) FROM information_schema.columns
          WHERE table_schema = 'public'
        UNION ALL SELECT conname || pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 'public'::regnamespace
        UNION ALL SELECT indexdef FROM pg_indexes WHERE schemaname = 'public'
        UNION ALL SELECT a::text FROM accounts a UNION ALL SELECT o::text FROM orders o UNION ALL SELECT l::text FROM lines l
      ) t (line)
      """
    let regional = try eu.run(sql)
    for table in Self.tables.reversed() { try eu.run("ALTER TABLE \(table) SET TABLESPACE pg_default") }
    #expect(try eu.run(sql) == regional)
    try eu.run("ALTER TABLE accounts SET (placement = \(Self.byCountry))")
    #expect(try us.run(sql) == regional)
    try requireSound()
  }

  @Test(
    "refuses what would break its rule, its keys or a query",
    arguments: [
      ("ALTER TABLE accounts SET TABLESPACE eu", "2BP01"), ("ALTER TABLE accounts RESET (placement)", "0A000"),
      (#"ALTER TABLE accounts SET (placement = '{"by": "country", "eu": ["DE"]}')"#, "22023"),
      (
        #"ALTER TABLE accounts SET (placement = '{"by": "country", "eu": "DE", "us": "DE", "otherwise": "us"}')"#,
        "22023"
      ),
      (#"ALTER TABLE accounts SET (placement = '{"by": "city", "eu": "Bonn", "otherwise": "us"}')"#, "42703"),
      (#"ALTER TABLE orders SET (placement = '{"with": "id"}')"#, "42704"),
      (
        #"""
        CREATE ROLE tenant; GRANT CREATE ON SCHEMA public TO tenant; GRANT REFERENCES ON accounts TO tenant; SET ROLE tenant;
        CREATE TABLE t (a int8 REFERENCES accounts); ALTER TABLE t SET (placement = '{"with": "a"}')
        """#, "42501"
      ),
      (
        #"""
        CREATE TABLE t (a int8, b int8 GENERATED ALWAYS AS (a) STORED REFERENCES accounts);
        ALTER TABLE t SET (placement = '{"with": "b"}')
        """#, "0A000"
      ),
      (#"CREATE TABLE t (a int, PRIMARY KEY (a HASH)); ALTER TABLE t SET (placement = '{"by": "writer"}')"#, "0A000"),
      (
        "DECLARE c CURSOR FOR TABLE orders FOR UPDATE; UPDATE accounts SET country = 'US' WHERE id = 1; FETCH ALL c",
        "0A000"
      ),
      (
        """
        CREATE FUNCTION move() RETURNS int8 LANGUAGE sql AS $$ UPDATE accounts SET country = 'US' WHERE id = 1 RETURNING id $$;
        DELETE FROM orders WHERE account = move()
        """, "27000"
      ),
      ("CREATE VIEW v AS SELECT item FROM lines GROUP BY id; ALTER TABLE lines DROP CONSTRAINT lines_pkey", "2BP01"),
      (
        """
        CREATE FUNCTION twin() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          INSERT INTO lines VALUES (NEW.id, 2, 7); RETURN NEW; END $$;
        CREATE TRIGGER twin BEFORE INSERT ON lines FOR EACH ROW WHEN (NEW.item = 6) EXECUTE FUNCTION twin();
        INSERT INTO lines ("order", item) VALUES (1, 6)
        """, "23505"
      ),
    ])
  func refusals(sql: String, state: String) throws {
    let error = #expect(throws: SQLError.self) { try eu.run(sql) }
    #expect(error?.state.code == state)
  }

  @Test("probes for a random key that a replay repeats")
  func repeatedKey() throws {
    let client = try OpenSession(on: 3, of: cluster, connection: 1)
    let key = try cluster.run(on: 3) { [session = client.session] _ in
      try await session.answer(to: #"BEGIN; INSERT INTO lines ("order", item) VALUES (1, 7) RETURNING id"#).rows[0][0]
    }
    cluster.crash(1, .kill)
    try cluster.start(1)
    try us.run("INSERT INTO lines VALUES ('\(try #require(key))', 2, 7)")
    #expect(#expect(throws: SQLError.self) { try client.run("COMMIT") }?.state == .serializationFailure)
    #expect(try us.run(#"SELECT "order" FROM lines WHERE item = 7"#) == "2")
  }

  private func cutOffAmerica() throws {
    cluster.world.network.partition([[1, 3], [2]])
    cluster.advance(seconds: 10)
  }

  private func requireSound() throws {
    for table in Self.tables { #expect(try eu.run("SELECT unnest(apus_check('\(table)'))") == "") }
  }
}
