import PostgresClient
import Testing

extension ClusterTests {
  /// What roles mean for several sessions, on several nodes.
  @Suite("Roles")
  final class RoleTests {
    private let cluster = Result { try SharedCluster.running().targets }
    private let admin: PostgresConnection

    init() throws {
      admin = try PostgresConnection(try cluster.get()[0])
      try admin.execute(
        """
        CREATE USER rt_ann; CREATE USER rt_bob; CREATE SCHEMA rt; GRANT USAGE ON SCHEMA rt TO PUBLIC;
        CREATE TABLE rt.t (id int, a int CHECK (a >= 0), secret text, PRIMARY KEY (id ASC)) SPLIT AT VALUES ((77));
        INSERT INTO rt.t VALUES (1, 1, 'hidden')
        """)
    }

    deinit {
      for sql in ["DROP SCHEMA rt CASCADE", "DROP DATABASE IF EXISTS rt_shop", "DROP ROLE IF EXISTS rt_ann, rt_bob"] {
        _ = try? admin.execute(sql)
      }
    }

    private func connect(_ user: String, node: Int = 1, database: String = "apus") throws -> PostgresConnection {
      var target = try cluster.get()[node]
      (target.user, target.database) = (user, database)
      return try PostgresConnection(target)
    }

    private func refusal(of user: String, database: String = "apus") -> String {
      do {
        _ = try connect(user, node: 2, database: database)
        return "admitted"
      } catch { return "\(error)" }
    }

    @Test("REVOKE reaches plans that were made before, on every node", arguments: ["", "BEGIN"])
    func revoke(_ begin: String) throws {
      let sessions = try (0..<3).map { try connect("rt_ann", node: $0) }
      let statements = ["SELECT a FROM rt.t WHERE id = $1", "UPDATE rt.t SET a = 2 WHERE id = $1"]
      for expected in [nil, "42501", nil] {
        try admin.execute(expected == nil ? "GRANT ALL ON rt.t TO rt_ann" : "REVOKE ALL ON rt.t FROM rt_ann")
        for session in sessions {
          for sql in statements + statements {
            try session.execute(begin)
            #expect(session.state(of: sql, ["1"]) == expected, "\(sql)")
            try session.execute("COMMIT")
          }
        }
      }
    }

    @Test("REVOKE waits for no transaction; an open cursor goes on, and the next statement is refused")
    func openTransaction() throws {
      try admin.execute("GRANT ALL ON rt.t TO rt_ann")
      let ann = try connect("rt_ann")
      try ann.execute(
        "BEGIN ISOLATION LEVEL REPEATABLE READ; UPDATE rt.t SET a = 5; DECLARE c CURSOR FOR SELECT a FROM rt.t")
      try admin.execute("REVOKE ALL ON rt.t FROM rt_ann", timeout: .seconds(10))
      #expect(try ann.execute("FETCH c").rows == [["5"]])
      try ann.execute("SAVEPOINT s")
      #expect(ann.state(of: "SELECT a FROM rt.t") == "42501")
      try ann.execute("ROLLBACK TO s; COMMIT")
      #expect(try admin.execute("SELECT a FROM rt.t").rows == [["5"]])
    }

    @Test("reads of the past need today's privileges")
    func past() throws {
      try admin.execute("GRANT SELECT ON rt.t TO rt_ann")
      let time = try #require(try admin.execute("SELECT clock_timestamp() FROM pg_sleep(0.05)").rows[0][0])
      let (ann, query) = (try connect("rt_ann"), "SELECT secret FROM rt.t AS OF SYSTEM TIME '\(time)'")
      #expect(try ann.execute(query).rows == [["hidden"]])
      try admin.execute("TRUNCATE rt.t")
      for step in ["REVOKE SELECT ON rt.t FROM rt_ann", "DROP TABLE rt.t"] {
        try admin.execute(step)
        #expect(ann.state(of: query) == "42501", "\(step)")
      }
    }

    @Test("reads of the past also need the privileges of that time", arguments: ["rt_ann", "rt_bob"])
    func grantedLater(grantee: String) throws {
      func now() throws -> String {
        try #require(try admin.execute("SELECT clock_timestamp() FROM pg_sleep(0.05)").rows[0][0])
      }
      if grantee == "rt_bob" { try admin.execute("GRANT SELECT ON rt.t TO rt_bob") }
      let before = try now()
      try admin.execute("UPDATE rt.t SET secret = 'masked'")
      try admin.execute(grantee == "rt_ann" ? "GRANT SELECT ON rt.t TO rt_ann" : "GRANT rt_bob TO rt_ann")
      let (after, ann) = (try now(), try connect("rt_ann"))
      #expect(ann.state(of: "SELECT secret FROM rt.t AS OF SYSTEM TIME '\(before)'") == "42501")
      #expect(try ann.execute("SELECT secret FROM rt.t AS OF SYSTEM TIME '\(after)'").rows == [["masked"]])
      try ann.execute("SELECT secret FROM rt.t")
      try ann.execute("BEGIN AS OF SYSTEM TIME '\(before)'")
      #expect(ann.state(of: "SELECT secret FROM rt.t") == "42501")
    }

    @Test("a policy judges rows of the past by the present")
    func pastUnderPolicy() throws {
      try admin.execute(
        """
        CREATE TABLE rt.members (id int); INSERT INTO rt.members VALUES (1); GRANT SELECT ON rt.t, rt.members TO rt_ann;
        ALTER TABLE rt.t ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON rt.t USING (id IN (SELECT id FROM rt.members));
        CREATE FUNCTION rt.is_member(n int) RETURNS boolean LANGUAGE plpgsql STABLE
          AS 'BEGIN RETURN EXISTS (SELECT FROM rt.members WHERE id = n); END'
        """)
      let time = try #require(try admin.execute("SELECT clock_timestamp() FROM pg_sleep(0.05)").rows[0][0])
      let (ann, query) = (try connect("rt_ann"), "SELECT secret FROM rt.t AS OF SYSTEM TIME '\(time)'")
      try admin.execute("UPDATE rt.t SET secret = 'masked'")
      #expect(try ann.execute(query).rows == [["hidden"]])
      try admin.execute("DELETE FROM rt.members")
      #expect(try ann.execute(query).rows == [])
      try admin.execute("ALTER POLICY own ON rt.t USING (EXISTS (SELECT FROM rt.members m WHERE m.id = t.id))")
      #expect(try ann.execute(query).rows == [])
      try admin.execute("ALTER POLICY own ON rt.t USING (rt.is_member(id))")
      #expect(ann.state(of: query) == "42501")
    }

    @Test("COPY, errors and system views show no value that the role may not read")
    func values() throws {
      try admin.execute("GRANT SELECT (a), UPDATE (a), INSERT (a) ON rt.t TO rt_ann; ANALYZE rt.t")
      let ann = try connect("rt_ann")
      for sql in [
        "COPY rt.t TO STDOUT", "COPY (SELECT secret FROM rt.t) TO STDOUT", "COPY rt.t (id, a) FROM STDIN",
        "EXPLAIN SELECT secret FROM rt.t", "SELECT xmin FROM rt.t", "SELECT * FROM sys.transactions",
        "ALTER TABLE \"\u{1f}databases\".other RENAME TO apus",
      ] { #expect(ann.state(of: sql) == "42501", "\(sql)") }
      let error = #expect(throws: PostgresError.self) { try ann.execute("UPDATE rt.t SET a = -1") }
      #expect(error?.sqlState == "23514" && error?.detail == nil)
      let bounds = "SELECT count(*) FROM sys.tablets WHERE schema_name = 'rt' AND lower_bound LIKE '%77%'"
      #expect(try [admin, ann].map { try $0.execute(bounds).rows } == [[["1"]], [["0"]]])
      #expect(try ann.execute("SELECT pg_try_advisory_lock(4711)").rows == [["t"]])
    }

    @Test("only a superuser changes the cluster")
    func operations() throws {
      let ann = try connect("rt_ann")
      for sql in [
        "SELECT apus_drain_node(3)", "SELECT apus_check('rt.t')", "SELECT apus_set_balance(false)",
        "SELECT apus_split_tablet(1)",
        "SELECT apus_finalize_upgrade(10)", "CREATE TABLESPACE rt WITH (survive = 'zone')",
        "ALTER TABLESPACE pg_default SET (survive = 'zone')", "CREATE DATABASE rt_shop",
      ] { #expect(ann.state(of: sql) == "42501", "\(sql)") }
    }

    @Test("a role sees and signals only its own sessions, and nobody sees a password")
    func sessions() throws {
      let (ann, bob) = (try connect("rt_ann"), try connect("rt_bob", node: 2))
      let pids = try [bob, admin].map { try $0.execute("SELECT pg_backend_pid()").rows[0][0] ?? "" }
      try bob.execute("ALTER ROLE rt_bob PASSWORD 'canary'")
      let query = "SELECT query FROM pg_stat_activity WHERE pid = \(pids[0])"
      #expect(try ann.execute(query).rows == [["<insufficient privilege>"]])
      #expect(ann.state(of: "SELECT pg_cancel_backend(\(pids[0]))") == "42501")
      try admin.execute("GRANT pg_monitor, pg_signal_backend TO rt_ann")
      #expect(try ann.execute(query).rows == [["ALTER ROLE rt_bob PASSWORD '********'"]])
      #expect(ann.state(of: "SELECT pg_terminate_backend(\(pids[1]))") == "42501")
      #expect(try ann.execute("SELECT pg_terminate_backend(\(pids[0]))").rows == [["t"]])
    }

    @Test("a session whose role is dropped has no rights, also when another role takes the name")
    func droppedRole() throws {
      try admin.execute("GRANT SELECT ON rt.t TO PUBLIC")
      let ann = try connect("rt_ann")
      #expect(ann.state(of: "SELECT * FROM rt.t") == nil)
      for step in ["DROP ROLE rt_ann", "CREATE USER rt_ann SUPERUSER"] {
        try admin.execute(step)
        for sql in ["SELECT * FROM rt.t", "SET ROLE rt_bob", "CREATE TEMP TABLE x (a int)"] {
          #expect(ann.state(of: sql) == "42501", "\(sql)")
        }
      }
    }

    @Test("a login needs LOGIN, CONNECT and room, and gets the stored settings")
    func login() throws {
      try admin.execute("CREATE DATABASE rt_shop OWNER rt_ann")
      let ann = try connect("rt_ann", database: "rt_shop")
      try ann.execute("CREATE TABLE mine (a int); REVOKE CONNECT ON DATABASE rt_shop FROM PUBLIC")
      #expect(refusal(of: "rt_bob", database: "rt_shop").contains("permission denied for database \"rt_shop\""))
      try ann.execute("GRANT CONNECT ON DATABASE rt_shop TO rt_bob; ALTER DATABASE rt_shop SET work_mem = '1MB'")
      try admin.execute("ALTER ROLE rt_bob CONNECTION LIMIT 1; ALTER ROLE rt_bob SET lock_timeout = '7s'")
      let bob = try connect("rt_bob", database: "rt_shop")
      #expect(
        try bob.execute("SELECT current_setting('work_mem'), current_setting('lock_timeout')").rows == [["1MB", "7s"]])
      for sql in ["CREATE TABLE other (a int)", "SELECT * FROM mine", "ALTER DATABASE rt_shop OWNER TO rt_bob"] {
        #expect(bob.state(of: sql) == "42501", "\(sql)")
      }
      #expect(refusal(of: "rt_bob").contains("too many connections for role \"rt_bob\""))
      #expect(bob.isUsable)
      let error = #expect(throws: PostgresError.self) { try self.admin.execute("DROP ROLE rt_ann") }
      #expect(error?.detail == "owner of database rt_shop\n1 object in database rt_shop")
      try admin.execute("ALTER ROLE rt_ann NOLOGIN")
      #expect(refusal(of: "rt_ann").contains("role \"rt_ann\" is not permitted to log in"))
    }
  }
}

extension PostgresConnection {
  /// The SQLSTATE with which a statement fails; nil if it does not.
  func state(of sql: String, _ parameters: [String?] = []) -> String? {
    do throws(PostgresError) {
      _ = try parameters.isEmpty ? execute(sql, timeout: .seconds(20)) : execute(sql, parameters)
      return nil
    } catch { return error.sqlState ?? error.message }
  }
}
