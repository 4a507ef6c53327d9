import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Suite("Dialect 18")
  struct DialectTests {
    /// All files of `Scripts/18`. They have the form that `FeatureTests` describes.
    private static let scripts: [String] = {
      let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Scripts/18")
      let files = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
      return files.filter { $0.hasSuffix(".sql") }.map { String($0.dropLast(4)) }.sorted()
    }()

    @Test("gets the answers of PostgreSQL 18", .enabled(if: ReferenceServer.offers18), arguments: scripts)
    func script(_ name: String) throws {
      let reference = try ReferenceServer.running18()
      let servers = try Comparison(with: reference)
      let database = "later_\(name)"
      try servers.prepare(["CREATE DATABASE \(database)", "ALTER DATABASE \(database) SET apus.postgres_version = 18"])
      defer { try? servers.prepare(["DROP DATABASE \(database) WITH (FORCE)"]) }
      try FeatureTests.play("18/\(name)", on: try Trial(schema: name, database: database, with: reference))
    }

    @Test(
      "is dumped and restored by the programs of release 18, in both directions", .enabled(if: ReferenceServer.offers18)
    )
    func dumps() throws {
      let script = """
        set -e -o pipefail
        PATH=$4/bin:$PATH
        sql() { psql -X -qAt -v ON_ERROR_STOP=1 "$@"; }
        facts() {
          sql "$1" -c "SELECT conrelid::regclass::text, conname, contype, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')
            FROM pg_constraint WHERE connamespace::regnamespace::text IN ('app', 'public') ORDER BY 1, 2" \\
            -c "INSERT INTO parents (name, size) VALUES ('c', 3) RETURNING id" -c 'TABLE ranks ORDER BY 1' -c 'TABLE events ORDER BY 1' \\
            -c '\\d parents' -c '\\d events_2020'
        }
        for server in "$1" "$2"; do
          for name in dumped_18 restored_18; do
            sql "$server" -c "CREATE DATABASE $name" -c "ALTER DATABASE $name SET apus.postgres_version = 18"
          done
          sql "$server dbname=dumped_18" -f "$3"
        done
        pg_dump -Fc "$1 dbname=dumped_18" | pg_restore -e -d "$2 dbname=restored_18"
        pg_dump -Fc "$2 dbname=dumped_18" | pg_restore -e -d "$1 dbname=restored_18"
        expected=$(facts "$1 dbname=dumped_18")
        for server in "$1" "$2"; do
          diff <(echo "$expected") <(facts "$server dbname=restored_18")
          sql "$server" -c 'DROP DATABASE dumped_18' -c 'DROP DATABASE restored_18'
        done
        """
      try run(script, with: "dialect-18.sql")
    }

    @Test("skips and fills in the rows of COPY as PostgreSQL 18 does", .enabled(if: ReferenceServer.offers18))
    func copyOptions() throws {
      let script = """
        PATH=$4/bin:$PATH
        said() {
          psql -Xq "$1" -c 'CREATE DATABASE copied_18' -c 'ALTER DATABASE copied_18 SET apus.postgres_version = 18'
          psql -X "$1 dbname=copied_18" -f "$2" 2>&1
          psql -Xq "$1" -c 'DROP DATABASE copied_18'
        }
        expected=$(said "$1" "$3")
        grep -q '3 rows were skipped' <<< "$expected" && diff <(echo "$expected") <(said "$2" "$3")
        """
      try run(script, with: "copy-18.sql")
    }

    /// The script gets the addresses of PostgreSQL 18 and of Apus, the fixture's path, and the home of PostgreSQL's programs.
    private func run(_ script: String, with fixture: String) throws {
      let arguments = [
        "host=\(try ReferenceServer.running18().host) user=apus dbname=postgres",
        "host=127.0.0.1 port=\(try SharedCluster.running().sqlPort) user=apus dbname=apus",
        SharedCluster.repository.appending(path: "Tests/Product/ClusterTests/Fixtures/dump/\(fixture)").path,
        ReferenceServer.home18,
      ]
      let done = try Program.run("/bin/bash", ["-c", script, "script"] + arguments)
      #expect(done.status == 0, "\(done.text)")
    }

    @Test("holds from the next login on, and for copies of the database")
    func login() throws {
      try withDatabase("chosen") { old, connect in
        try old.execute("CREATE TABLE t (k int PRIMARY KEY, v text NOT NULL)")
        try old.execute(
          "CREATE FUNCTION to_bin(int) RETURNS int RETURN 1; CREATE FUNCTION to_oct(text) RETURNS int RETURN 1")
        try old.execute("ALTER DATABASE chosen SET apus.postgres_version = 18")
        #expect(old.takeNotices().map(\.detail) == ["function to_bin(integer)"])
        let new = try connect("chosen")
        #expect(new.parameter("server_version") == "18.1")
        let facts = """
          SELECT current_setting('server_version_num'), left(version(), 15), 10.0 ^ 20,
            (SELECT string_agg(conname, ' ' ORDER BY conname) FROM pg_constraint WHERE conrelid = 't'::regclass)
          """
        // Each is asked several times, so that the node keeps the plan and the rows of the catalog.
        for _ in 0..<3 {
          #expect(
            try new.execute(facts).rows == [
              ["180001", "PostgreSQL 18.1", "100000000000000000000.0", "t_k_not_null t_pkey t_v_not_null"]
            ])
          #expect(
            try old.execute(facts).rows == [
              ["150001", "PostgreSQL 15.1", "100000000000000000000.0000000000000000", "t_pkey"]
            ])
        }
        #expect(state(of: "SELECT array_sort(ARRAY[2, 1])", in: old) == "42883")
        #expect(state(of: "SELECT '0x1F'::int", in: old) == "22P02")
        #expect(state(of: "SELECT conenforced FROM pg_constraint", in: old) == "42703")
        #expect(state(of: "SET apus.postgres_version = 15", in: new) == "55P02")
        #expect(state(of: "ALTER ROLE apus SET apus.postgres_version = 15", in: new) == "55P02")
        #expect(state(of: "ALTER DATABASE chosen SET apus.postgres_version = 17", in: new) == "22023")
        try old.execute("CREATE DATABASE chosen_copy TEMPLATE chosen")
        defer { _ = try? old.execute("DROP DATABASE chosen_copy WITH (FORCE)") }
        #expect(try connect("chosen_copy").parameter("server_version") == "18.1")
      }
    }

    @Test(
      "cannot be left while an object needs it",
      arguments: [
        "CREATE VIEW v AS SELECT array_sort(ARRAY[k]) FROM t", "CREATE INDEX ON t (to_bin(k))",
        "ALTER TABLE t ADD CHECK (erf(k) < 1)", "ALTER TABLE t ALTER k SET DEFAULT random_normal()",
        "ALTER TABLE t ADD twice int GENERATED ALWAYS AS (k * 2)", "CREATE VIEW v AS SELECT k::text IS JSON FROM t",
        "CREATE TABLE r (k int4range, at daterange, UNIQUE (k, at WITHOUT OVERLAPS))",
        "ALTER TABLE t ADD CHECK (k > 0) NOT ENFORCED", "ALTER TABLE t ADD n int NOT NULL NO INHERIT",
        "ALTER TABLE t ADD name text COLLATE pg_c_utf8",
        "CREATE POLICY p ON t USING (to_oct(k) = '1')",
        "CREATE FUNCTION f() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN to_bin(1); END'",
      ])
    func goingBack(_ definition: String) throws {
      try withDatabase("needy") { old, connect in
        try old.execute("ALTER DATABASE needy SET apus.postgres_version = 18")
        let new = try connect("needy")
        try new.execute("CREATE SCHEMA s; SET search_path = s; CREATE TABLE t (k int NOT NULL); \(definition)")
        for session in [new, try connect("apus")] {
          for change in ["SET apus.postgres_version = 15", "RESET apus.postgres_version", "RESET ALL"] {
            #expect(state(of: "ALTER DATABASE needy \(change)", in: session) == "55000")
          }
        }
        try new.execute(
          "DROP SCHEMA s CASCADE; CREATE TABLE public.kept (id uuid CONSTRAINT has_id NOT NULL DEFAULT uuidv7())")
        try new.execute("ALTER DATABASE needy RESET apus.postgres_version")
        #expect(try connect("needy").parameter("server_version") == "15.1")
      }
    }

    @Test("MERGE leaves a row alone that has left its view during a wait")
    func rowLeavesView() throws {
      try withDatabase("merging") { old, connect in
        try old.execute("ALTER DATABASE merging SET apus.postgres_version = 18")
        let merger = try connect("merging")
        try old.execute("CREATE TABLE t AS SELECT 1 AS k, 0 AS v; CREATE VIEW small AS SELECT * FROM t WHERE v < 10")
        try old.execute("BEGIN; UPDATE t SET v = 50")
        try merger.send(
          """
          MERGE INTO small USING (VALUES (1)) s (n) ON k = n
          WHEN MATCHED THEN UPDATE SET v = v + 1 WHEN NOT MATCHED BY SOURCE THEN DELETE
          """)
        try Wait.until("MERGE waits") { try old.execute("SELECT 1 FROM pg_locks WHERE NOT granted").rows.count > 0 }
        try old.execute("COMMIT")
        while try merger.nextResult(timeout: .seconds(60)) != nil {}
        #expect(try old.execute("SELECT v FROM t").rows == [["50"]])
      }
    }

    @Test(
      "of a new row and a shorter period that would leave it uncovered, the later one waits and fails",
      arguments: [false, true], ["READ COMMITTED", "REPEATABLE READ"])
    func periodRace(isInsertFirst: Bool, level: String) throws {
      try withDatabase("periods") { old, connect in
        try old.execute("ALTER DATABASE periods SET apus.postgres_version = 18")
        let first = try connect("periods")
        let second = try connect("periods")
        try first.execute(
          """
          CREATE TABLE rates (item int4range, at int4range, PRIMARY KEY (item, at WITHOUT OVERLAPS));
          CREATE TABLE offers (item int4range, at int4range, FOREIGN KEY (item, PERIOD at) REFERENCES rates);
          INSERT INTO rates VALUES ('[1,2)', '[0,10)'), ('[1,2)', '[10,20)')
          """)
        let writes = [
          "INSERT INTO offers VALUES ('[1,2)', '[5,15)')", "UPDATE rates SET at = '[12,20)' WHERE at @> 12",
        ]
        try first.execute("BEGIN ISOLATION LEVEL \(level); \(writes[isInsertFirst ? 0 : 1])")
        try second.send("BEGIN ISOLATION LEVEL \(level); \(writes[isInsertFirst ? 1 : 0]); COMMIT")
        try Wait.until("the second waits") { try old.execute("SELECT FROM pg_locks WHERE NOT granted").rows.count > 0 }
        try first.execute("COMMIT")
        let error = #expect(throws: PostgresError.self) { while try second.nextResult(timeout: .seconds(60)) != nil {} }
        #expect(error?.sqlState == "23503")
      }
    }

    @Test("a new row finds its cover, although that has got another primary key during a wait")
    func movedCover() throws {
      try withDatabase("covers") { old, connect in
        try old.execute("ALTER DATABASE covers SET apus.postgres_version = 18")
        let writer = try connect("covers")
        try writer.execute(
          """
          CREATE TABLE rates (k int PRIMARY KEY, item int4range, at int4range, UNIQUE (item, at WITHOUT OVERLAPS));
          CREATE TABLE offers (item int4range, at int4range, FOREIGN KEY (item, PERIOD at) REFERENCES rates (item, PERIOD at));
          INSERT INTO rates VALUES (1, '[1,2)', '[0,10)')
          """)
        try old.execute("BEGIN; UPDATE rates SET k = 2")
        try writer.send("INSERT INTO offers VALUES ('[1,2)', '[2,3)')")
        try Wait.until("the writer waits") { try old.execute("SELECT FROM pg_locks WHERE NOT granted").rows.count > 0 }
        try old.execute("COMMIT")
        while try writer.nextResult(timeout: .seconds(60)) != nil {}
        #expect(try old.execute("SELECT count(*) FROM offers").rows == [["1"]])
      }
    }

    @Test("a role that got CREATEROLE here has no more power in a database of dialect 15")
    func weakerCreator() throws {
      try withDatabase("creating") { old, connect in
        try old.execute("ALTER DATABASE creating SET apus.postgres_version = 18")
        try connect("creating").execute("CREATE ROLE weak_creator CREATEROLE; CREATE ROLE weak_stranger")
        defer { _ = try? old.execute("RESET ROLE; DROP ROLE IF EXISTS weak_creator, weak_stranger, weak_heir") }
        try old.execute("SET ROLE weak_creator; CREATE ROLE weak_heir CREATEROLE; GRANT weak_heir TO weak_creator")
        for role in ["weak_creator", "weak_heir"] {
          try old.execute("SET ROLE \(role)")
          for sql in ["ALTER ROLE weak_stranger LOGIN", "GRANT pg_read_all_data TO \(role)"] {
            #expect(state(of: sql, in: old) == "42501", "\(role): \(sql)")
          }
        }
      }
    }

    @Test("a body in PL/pgSQL is bound on request, as far as its variables have types")
    func boundBodies() throws {
      try withDatabase("binding") { old, _ in
        try old.execute("CREATE TABLE t (k int, v text[]); SET apus.check_plpgsql = on")
        let bodies: KeyValuePairs<String, String?> = [
          "SELECT v INTO own.v FROM t WHERE k = n; own.v[1] = f(n - 1); RETURN own.k + copy": nil,
          "FOR any_row IN TABLE t LOOP n = any_row.k; END LOOP; RETURN n": nil,
          "IF n < 0 THEN RETURN to_bin(n); END IF": "42883", "UPDATE t SET missing = copy": "42703",
          "RETURN own.missing": "42703",
        ]
        for (body, expected) in bodies {
          let sql = """
            CREATE OR REPLACE FUNCTION f(n int) RETURNS int LANGUAGE plpgsql
            AS $$DECLARE own t; copy n%TYPE = n; any_row record; BEGIN \(body); END$$
            """
          #expect(state(of: sql, in: old) == expected, "\(body)")
        }
      }
    }

    @Test("SET EXPRESSION misses no row, and MERGE no child")
    func missedRows() throws {
      try withDatabase("missing") { old, connect in
        try old.execute("ALTER DATABASE missing SET apus.postgres_version = 18")
        let new = try connect("missing")
        try new.execute("CREATE TABLE t (a int, b int GENERATED ALWAYS AS (a))")
        try new.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
        try old.execute("INSERT INTO t VALUES (1)")
        #expect(state(of: "ALTER TABLE t ALTER b SET EXPRESSION AS (a * 2)", in: new) == "40001")
        try new.execute("ROLLBACK; CREATE TABLE child () INHERITS (t); CREATE VIEW v AS TABLE t")
        #expect(state(of: "MERGE INTO v USING (SELECT) s ON true WHEN MATCHED THEN DELETE", in: new) == "0A000")
      }
    }

    private func state(of sql: String, in session: PostgresConnection) -> String? {
      do throws(PostgresError) { try session.execute(sql) } catch { return error.sqlState }
      return nil
    }

    /// - Parameter body: gets a session of a new database of dialect 15, and a way to log in to any database.
    private func withDatabase(
      _ name: String, _ body: (PostgresConnection, (String) throws -> PostgresConnection) throws -> Void
    ) throws {
      func connect(_ database: String) throws -> PostgresConnection {
        var target = try SharedCluster.running().targets[0]
        target.database = database
        return try PostgresConnection(target)
      }
      let own = try connect("apus")
      try own.execute("CREATE DATABASE \(name)")
      defer { _ = try? own.execute("DROP DATABASE \(name) WITH (FORCE)") }
      try body(try connect(name), connect)
    }
  }
}
