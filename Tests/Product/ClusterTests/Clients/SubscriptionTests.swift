import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Suite("Subscriptions")
  struct SubscriptionTests {
    private static let files = SharedCluster.repository.appending(path: "Tests/Product/ClusterTests/Fixtures/changes")
      .path

    /// Runs a test in a new database of each server.
    private func inDatabases(_ test: (_ source: PostgresConnection, _ apus: PostgresConnection) throws -> Void) throws {
      var targets = [try ReferenceServer.running(), try #require(try SharedCluster.running().targets.last)]
      let own = targets
      defer {
        for target in own { _ = try? PostgresConnection(target).execute("DROP DATABASE subscribed WITH (FORCE)") }
      }
      for place in targets.indices {
        try PostgresConnection(targets[place]).execute("CREATE DATABASE subscribed")
        targets[place].database = "subscribed"
      }
      try test(try PostgresConnection(targets[0]), try PostgresConnection(targets[1]))
    }

    private func subscribe(_ apus: PostgresConnection, to source: PostgresConnection, with options: String) throws {
      try apus.execute(
        "CREATE SUBSCRIPTION feed CONNECTION $$\(source.target.connectionString) password=canary$$ PUBLICATION feed WITH (\(options))"
      )
    }

    private func awaitAnswer(_ query: String, _ expected: [[String?]], in session: PostgresConnection) throws {
      try Wait.until("\(expected) for \(query)", seconds: 60) { (try? session.execute(query).rows) == expected }
    }

    @Test("apply each change once, while the worker's node is killed")
    func kill() throws {
      let cluster = try SharedCluster.running()
      try inDatabases { source, apus in
        defer { _ = try? cluster.start() }
        for session in [source, apus] { try session.execute("CREATE TABLE log (n int)") }
        try source.execute("INSERT INTO log SELECT generate_series(1, 100); CREATE PUBLICATION feed FOR TABLE log")
        try subscribe(apus, to: source, with: "binary")
        try awaitAnswer("SELECT srsubstate FROM pg_subscription_rel", [["r"]], in: apus)
        let node = try #require(try apus.execute("SELECT node FROM sys.subscriptions").rows[0][0].flatMap { Int($0) })
        var other = cluster.targets[node % cluster.targets.count]
        other.database = apus.target.database
        let survivor = try PostgresConnection(other)
        try apus.execute(
          "CREATE TABLE logs (n int) PARTITION BY LIST (n); ALTER TABLE logs ATTACH PARTITION log DEFAULT")
        for number in 1...200 {
          try source.execute("INSERT INTO log VALUES (\(number))")
          if number == 150 { cluster.signal(node, SIGKILL) }
        }
        let all = "SELECT count(*), sum(n) FROM log"
        try awaitAnswer(all, try source.execute(all).rows, in: survivor)
        try survivor.execute("DROP SUBSCRIPTION feed")
        #expect(try source.execute("SELECT slot_name FROM pg_replication_slots").rows.isEmpty)
      }
    }

    @Test("fill other tables than the publisher's, and stop at a conflict until it is skipped")
    func conflict() throws {
      try inDatabases { source, apus in
        try source.execute(
          """
          CREATE TABLE t (k int PRIMARY KEY, v text, hidden text); INSERT INTO t VALUES (0, 'out'), (1, 'a'), (2, 'b');
          CREATE PUBLICATION feed FOR TABLE t (k, v) WHERE (k > 0)
          """)
        try apus.execute(
          """
          CREATE TABLE t (own int DEFAULT 7, v text, k bigint PRIMARY KEY) PARTITION BY HASH (k);
          CREATE TABLE part PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0);
          CREATE TABLE fired (what text);
          CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
            $$BEGIN INSERT INTO public.fired VALUES (TG_NAME); RETURN NULL; END$$;
          CREATE TRIGGER ordinary AFTER UPDATE ON t FOR EACH ROW EXECUTE FUNCTION note();
          CREATE TRIGGER of_row AFTER UPDATE ON t FOR EACH ROW EXECUTE FUNCTION note();
          CREATE TRIGGER of_statement AFTER UPDATE ON t EXECUTE FUNCTION note();
          ALTER TABLE t ENABLE REPLICA TRIGGER of_row, ENABLE ALWAYS TRIGGER of_statement
          """)
        try subscribe(apus, to: source, with: "disable_on_error")
        defer { _ = try? apus.execute("DROP SUBSCRIPTION feed") }
        let all = "SELECT string_agg(concat(k, v, own), ' ' ORDER BY k) FROM t"
        try awaitAnswer(all, [["1a7 2b7"]], in: apus)
        try apus.execute("DELETE FROM t WHERE k = 2; INSERT INTO t VALUES (8, 'ours', 3)")
        for change in ["UPDATE t SET v = 'c'", "INSERT INTO t VALUES (4), (3)", "INSERT INTO t VALUES (5)"] {
          try source.execute(change)
        }
        try awaitAnswer("SELECT subenabled FROM pg_subscription", [["f"]], in: apus)
        #expect(try apus.execute(all).rows == [["1c7 3ours8"]])
        #expect(try apus.execute("SELECT what FROM fired").rows == [["of_row"]])
        #expect(try apus.execute("SELECT apply_error_count FROM pg_stat_subscription_stats").rows == [["1"]])
        let status = try Program.run(SharedCluster.binary.path, ["status", "--port", "\(apus.target.port)"]).text
        let position = try #require(status.firstMatch(of: /feed .* finished at (\w+\/\w+).*23505/)?.1, "\(status)")
        try apus.execute("ALTER SUBSCRIPTION feed SKIP (lsn = '\(position)'); ALTER SUBSCRIPTION feed ENABLE")
        try awaitAnswer(all, [["1c7 3ours8 57"]], in: apus)
        #expect(try apus.execute("SELECT error FROM sys.subscriptions").rows == [[nil]])

        try apus.execute("CREATE DATABASE branched TEMPLATE subscribed")
        #expect(
          try apus.execute("SELECT subenabled, subslotname FROM pg_subscription ORDER BY 1").rows == [
            ["f", nil], ["t", "feed"],
          ])
        try apus.execute("DROP DATABASE branched")
        let dump = try Program.run("/usr/bin/pg_dump", ["-s", apus.target.connectionString]).text
        #expect(
          dump.contains("PUBLICATION feed WITH (connect = false, slot_name = 'feed', disable_on_error = true)"),
          "\(dump)")
      }
    }

    private func move(
      _ source: PostgresConnection, _ apus: PostgresConnection, _ options: [String], succeeds: Bool,
      saying texts: String...
    ) throws {
      let done = try Program.run(
        SharedCluster.binary.path,
        ["import", source.target.connectionString, "--database", apus.target.connectionString] + options)
      try #require((done.status == 0) == succeeds && texts.allSatisfy { done.text.contains($0) }, "\(done.text)")
    }

    @Test("copy other tables while one waits, also where their rows refer to missing ones")
    func sideBySide() throws {
      try inDatabases { source, apus in
        try source.execute(
          """
          CREATE TABLE a AS SELECT 1 n; CREATE TABLE b AS SELECT generate_series(1, 6000) n; CREATE PUBLICATION feed FOR TABLE a, b
          """)
        try apus.execute(
          "CREATE TABLE a (n int); CREATE TABLE keys (n int PRIMARY KEY); CREATE TABLE b (n int REFERENCES keys)")
        let holder = try PostgresConnection(apus.target)
        try holder.execute("BEGIN; LOCK a IN EXCLUSIVE MODE")
        try subscribe(apus, to: source, with: "copy_data")
        defer { _ = try? apus.execute("DROP SUBSCRIPTION feed") }
        try awaitAnswer("SELECT count(*) FROM b", [["6000"]], in: apus)
        try holder.execute("COMMIT")
        try awaitAnswer("SELECT count(*) FROM a", [["1"]], in: apus)
      }
    }

    @Test("let apus import keep the rights of a database, and finish only when the definitions are alike")
    func definitions() throws {
      defer {
        for target in [try? ReferenceServer.running(), try? SharedCluster.running().targets[0]].compactMap(\.self) {
          _ = try? PostgresConnection(target).execute("DROP ROLE shop_clerk, shop_guest, shop_owner")
        }
      }
      try inDatabases { source, apus in
        try source.execute(
          """
          CREATE ROLE shop_owner; CREATE ROLE shop_clerk LOGIN IN ROLE shop_owner; ALTER ROLE shop_clerk SET search_path = 'a, b', c;
          ALTER DATABASE subscribed OWNER TO shop_owner; REVOKE CONNECT ON DATABASE subscribed FROM PUBLIC;
          ALTER ROLE shop_clerk IN DATABASE subscribed SET timezone = 'Asia/Tokyo'; CREATE ROLE shop_guest IN ROLE shop_owner;
          CREATE TABLE visits (month int PRIMARY KEY) PARTITION BY LIST (month);
          CREATE TABLE visits_1 PARTITION OF visits FOR VALUES IN (1); CREATE TABLE visits_2 PARTITION OF visits DEFAULT;
          CREATE TABLE people (id int PRIMARY KEY); INSERT INTO visits VALUES (1), (2); INSERT INTO people VALUES (1)
          """)
        try move(source, apus, [], succeeds: true, saying: "follows the source")
        let migration =
          "DROP TABLE visits_1; CREATE POLICY own ON people USING (id > 0); ALTER TABLE people DROP CONSTRAINT people_pkey;"
          + "REVOKE shop_owner FROM shop_guest"
        try source.execute(migration)
        try awaitAnswer("SELECT error ~ 'definitions have changed' FROM sys.subscriptions", [["t"]], in: apus)
        // A published table without a key would refuse this.
        try awaitAnswer("UPDATE people SET id = 2 RETURNING id", [["2"]], in: source)
        try move(
          source, apus, ["--finish"], succeeds: false, saying: "table public.visits_1 is only in Apus",
          "Apus lacks policy own of public.people", "membership of shop_guest in shop_owner is only in Apus")
        try apus.execute(migration)
        try move(source, apus, ["--finish"], succeeds: true, saying: "All 2 tables are equal")
        let facts = """
          SELECT datdba::regrole, has_database_privilege('public', oid, 'CONNECT'), has_database_privilege('shop_clerk', oid, 'CONNECT'),
            setconfig, (SELECT id FROM people)
          FROM pg_database, pg_db_role_setting WHERE datname = current_database() AND setrole = 'shop_clerk'::regrole ORDER BY setdatabase
          """
        #expect(try apus.execute(facts).rows == source.execute(facts).rows)
      }
    }

    @Test("let apus import name what no dump has, and fill materialized views as the source does")
    func beyondTheDump() throws {
      try inDatabases { source, apus in
        try source.execute(
          """
          CREATE TABLE days (day date PRIMARY KEY, next date REFERENCES days); ALTER TABLE days DISABLE TRIGGER ALL;
          CREATE MATERIALIZED VIEW z AS SELECT day::text FROM days; CREATE MATERIALIZED VIEW a AS TABLE z;
          ALTER DATABASE subscribed SET datestyle = German; ALTER ROLE CURRENT_USER IN DATABASE subscribed SET intervalstyle = iso_8601
          """)
        try move(
          source, apus, [], succeeds: false, saying: "disabled triggers of constraint days_next_fkey",
          "IntervalStyle = iso_8601")
        try source.execute(
          "ALTER TABLE days ENABLE TRIGGER ALL; ALTER ROLE CURRENT_USER IN DATABASE subscribed RESET ALL")
        try move(source, apus, [], succeeds: true)
        try apus.execute("REFRESH MATERIALIZED VIEW z")
        try source.execute("INSERT INTO days VALUES ('2020-02-03')")
        try PostgresConnection(source.target).execute("REFRESH MATERIALIZED VIEW z; REFRESH MATERIALIZED VIEW a")
        try move(source, apus, ["--finish"], succeeds: true)
        #expect(try apus.execute("TABLE a").rows == source.execute("TABLE a").rows)
      }
    }

    @Test("let apus import notice late writes that the stream lacks")
    func lateWrites() throws {
      try inDatabases { source, apus in
        for name in ["a", "b", "c"] {
          try source.execute("CREATE TABLE \(name) (n int UNIQUE); INSERT INTO \(name) VALUES (0)")
        }
        try source.execute("CREATE SEQUENCE numbers")
        try move(source, apus, [], succeeds: true)
        let targets = [source.target, apus.target]
        for write in ["INSERT INTO a VALUES (1)", "SELECT nextval('numbers')"] {
          try source.execute("UPDATE b SET n = n + 1; UPDATE c SET n = n + 1")
          let locked = DispatchSemaphore(value: 0)
          _ = try onThreads([true, false]) { finishes in
            let source = try PostgresConnection(targets[0])
            let apus = try PostgresConnection(targets[1])
            if finishes {
              try #require(locked.wait(timeout: .now() + 60) == .success)
              return try move(source, apus, ["--finish"], succeeds: false, saying: "still being written to")
            }
            // The command is done with `a` once it has copied `b`, and then waits for `c`.
            try apus.execute("BEGIN; LOCK c IN EXCLUSIVE MODE")
            locked.signal()
            try awaitAnswer("TABLE b", try source.execute("TABLE b").rows, in: apus)
            try source.execute(write)
            try apus.execute("COMMIT")
          }
        }
        try move(source, apus, ["--finish"], succeeds: true, saying: "All 3 tables are equal")
      }
    }

    @Test("let apus import move a database that is being written to")
    func moving() throws {
      try inDatabases { source, apus in
        func load(_ file: String) throws {
          let done = try Program.run(
            "/usr/bin/psql",
            ["-Xq", "-v", "ON_ERROR_STOP=1", "-f", "\(Self.files)/\(file).sql", source.target.connectionString])
          try #require(done.status == 0, "\(done.text)")
        }
        try load("shop")
        try source.execute("CREATE TABLE pages (id int PRIMARY KEY, body xml); CREATE VIEW ids AS SELECT id FROM pages")
        try move(
          source, apus, [], succeeds: false, saying: "table public.pages\n    the type xml is not supported",
          "were not tried: 2.")
        #expect(try apus.execute("SELECT to_regclass('orders')").rows == [[nil]])
        try source.execute("DROP TABLE pages CASCADE")
        try move(source, apus, ["--pg-dump", "/nonexistent"], succeeds: false, saying: "is missing")
        try move(source, apus, [], succeeds: true, saying: "follows the source")
        try load("shop-writes")
        try move(source, apus, [], succeeds: true, saying: "follows the source")
        try apus.execute("UPDATE codes SET note = 'other' WHERE code = 'D'")
        try move(source, apus, ["--finish"], succeeds: false, saying: "public.codes has 2 rows")
        try apus.execute("UPDATE codes SET note = 'x' WHERE code = 'D'")
        try move(source, apus, ["--finish"], succeeds: true, saying: "All 11 tables are equal")
        let next = "SELECT nextval('orders_id_seq'), (SELECT count(*) FROM carts), (SELECT count(*) FROM totals)"
        #expect(try apus.execute(next).rows == source.execute(next).rows)
        let left = "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication"
        #expect(try source.execute(left).rows.isEmpty && apus.execute("SELECT 1 FROM pg_subscription").rows.isEmpty)
      }
    }
  }
}
