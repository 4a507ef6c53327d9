import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Suite("Dumps")
  struct DumpTests {
    private static let files = SharedCluster.repository.appending(path: "Tests/Product/ClusterTests/Fixtures/dump").path

    private func servers() throws -> (postgres: String, apus: String) {
      (
        "host=\(try ReferenceServer.running().host) user=apus dbname=postgres",
        "host=127.0.0.1 port=\(try SharedCluster.running().sqlPort) user=apus dbname=apus"
      )
    }

    /// PostgreSQL cannot `--clean` the keys of partitions either.
    @Test(
      "go from PostgreSQL to Apus, to Apus again and back, with equal definitions and rows",
      arguments: [
        ("partitions", "inserts"), ("partitions", "parallel"), ("partitions", "sections"), ("tables", "clean"),
        ("auxiliaries", "clean"), ("bodies", "plain"), ("publications", "clean"),
        ("large_objects", "plain"), ("large_objects", "clean"), ("large_objects", "parallel"),
      ])
    func roundTrip(schema: String, form: String) throws {
      let (postgres, apus) = try servers()
      let done = try Program.run("\(Self.files)/round-trip", [postgres, apus, "\(Self.files)/\(schema).sql", form])
      #expect(done.status == 0, "\(done.text)")
    }

    /// The workers of `pg_restore -j` do this. Those that wait for one writer race for the table when it ends.
    @Test("fill the partitions of one table from several sessions, without a deadlock")
    func partitionsSideBySide() throws {
      let session = try PostgresConnection(try SharedCluster.running().targets[0])
      defer { _ = try? session.execute("DROP TABLE refilled") }
      try session.execute("CREATE TABLE refilled (part int) PARTITION BY LIST (part)")
      for part in 0...4 {
        try session.execute("CREATE TABLE refilled_\(part) PARTITION OF refilled FOR VALUES IN (\(part))")
      }
      let script = """
        pgbench -n -c 4 -t 60 --random-seed=rand --failures-detailed "$1" \
          -f <(echo 'BEGIN; TRUNCATE ONLY refilled_:client_id; INSERT INTO refilled VALUES (:client_id); COMMIT;') \
          -f <(echo 'BEGIN; INSERT INTO refilled VALUES (4); SELECT pg_sleep(0.03); COMMIT;')
        """
      let done = try Program.run("/bin/bash", ["-c", script, "refill", try servers().apus])
      #expect(done.status == 0 && done.text.contains("\nnumber of deadlock failures: 0 "), "\(done.text)")
    }

    @Test("keep hash keys and split points, also on the way through PostgreSQL")
    func sharding() throws {
      let (postgres, apus) = try servers()
      let script = """
        set -e
        sql() { psql -X -q -v ON_ERROR_STOP=1 "$@"; }
        sql "$1" -c 'CREATE DATABASE sharded'
        sql "$2" -c 'CREATE DATABASE sharded' -c 'CREATE DATABASE restored'
        sql "$2 dbname=sharded" -f "$3/sharding.sql" >/dev/null
        pg_dump "$2 dbname=sharded" | sql "$1 dbname=sharded" >/dev/null
        pg_dump "$1 dbname=sharded" | sql "$2 dbname=restored" >/dev/null
        diff <(pg_dump -s "$2 dbname=sharded" | grep -v restrict) <(pg_dump -s "$2 dbname=restored" | grep -v restrict)
        pg_dump -s "$2 dbname=restored"
        sql "$1" -c 'DROP DATABASE sharded'
        sql "$2" -c 'DROP DATABASE sharded' -c 'DROP DATABASE restored'
        """
      let done = try Program.run("/bin/bash", ["-c", script, "sharding", postgres, apus, Self.files])
      #expect(done.status == 0, "\(done.text)")
      for text in ["(device HASH, at DESC)) SPLIT INTO 4", "SPLIT AT VALUES ((10), (20,", "shard_count => 3"] {
        #expect(done.text.contains(text), "\(done.text)")
      }
    }

    @Test("of all databases take the cluster's own once", arguments: ["apus", "postgres"])
    func allDatabases(name: String) throws {
      let visited = "SELECT datname FROM pg_database WHERE datallowconn AND datname IN ('apus', 'postgres', 'yugabyte')"
      let done = try Program.run("/usr/bin/psql", ["-XAt", "\(try servers().apus) dbname=\(name)", "-c", visited])
      #expect(done.text.split(separator: "\n") == ["\(name)"])
    }

    @Test("of pg_dumpall and with --create move roles and databases")
    func rolesAndDatabases() throws {
      var cluster = try SharedCluster.scratch("dumps")
      cluster.nodes = 1
      defer { _ = try? cluster.destroy() }
      try cluster.start()
      let apus = "host=127.0.0.1 port=\(cluster.sqlPort) user=apus dbname=apus"
      let done = try Program.run("\(Self.files)/all-databases", [try servers().postgres, apus])
      #expect(done.status == 0, "\(done.text)")
    }

    @Test("leave out tablespaces, sharding and split points as their options and roles say")
    func options() throws {
      let (postgres, apus) = try servers()
      let script = #"""
        set -e
        sql() { psql -X -q -v ON_ERROR_STOP=1 "$@" >/dev/null; }
        trap 'sql "$1" -c "DROP DATABASE placed"; sql "$2" -c "DROP DATABASE placed" -c "DROP TABLESPACE dumped" -c "DROP ROLE dumper"' EXIT
        sql "$1" -c 'CREATE DATABASE placed'
        sql "$2" -c 'CREATE DATABASE placed' -c "CREATE TABLESPACE dumped WITH (survive = 'zone')" -c 'CREATE ROLE dumper IN ROLE pg_read_all_data'
        sql "$2 dbname=placed" -c 'CREATE TABLE ranges (k int PRIMARY KEY) TABLESPACE dumped SPLIT AT VALUES ((4711))'
        for option in --no-owner --no-comments --role=dumper --no-tablespaces; do
          pg_dump -s $option "$2 dbname=placed" | grep -o '4711\|default_tablespace = dumped' | sort -u | paste -s
        done
        if pg_dump "$2 dbname=placed" | sql "$1 dbname=placed" 2>/dev/null; then echo 'PostgreSQL has the tablespace'; fi
        pg_dump --no-tablespaces "$2 dbname=placed" | sql "$1 dbname=placed"
        """#
      let done = try Program.run("/bin/bash", ["-c", script, "options", postgres, apus])
      let tablespace = "default_tablespace = dumped"
      #expect(
        done.status == 0 && done.text == "4711\t\(tablespace)\n\(tablespace)\n\(tablespace)\n4711\n", "\(done.text)")
    }

    @Test(
      "with what Apus lacks are refused by name",
      arguments: [
        ("CREATE TABLE heir () INHERITS (pg_class)", "inheriting from a system relation"),
        ("CREATE RULE r AS ON INSERT TO t DO NOTHING", "RULE"),
        ("CREATE FOREIGN TABLE t () SERVER s", "FOREIGN TABLE"),
        ("CREATE TABLE t (x xml)", "xml"), ("CREATE TABLE t (x circle)", "circle"),
        ("CREATE EXTENSION timescaledb", "timescaledb"),
        ("CREATE EXTENSION pgagent", "pgagent"),
        ("CREATE DATABASE bytes TEMPLATE template0 ENCODING 'SQL_ASCII'", "sql_ascii"),
        ("CREATE EVENT TRIGGER e ON table_rewrite EXECUTE FUNCTION f()", "table_rewrite"),
      ])
    func refused(statement: String, name: String) throws {
      let session = try PostgresConnection(try SharedCluster.running().targets[0])
      let error = #expect(throws: PostgresError.self) { try session.execute(statement) }
      #expect(error?.sqlState == "0A000" && error?.message.contains(name) == true)
    }

    private static func state(of statement: String, in session: PostgresConnection) -> String? {
      do throws(PostgresError) {
        try session.execute(statement)
        return nil
      } catch { return error.sqlState }
    }

    @Test("of Citus load, and need its extension for nothing else")
    func citus() throws {
      let session = try PostgresConnection(try SharedCluster.running().targets[0])
      defer { _ = try? session.execute("RESET ROLE; DROP SCHEMA tenants CASCADE; DROP ROLE tenant") }
      try session.execute(
        """
        CREATE SCHEMA tenants; SET search_path = tenants; CREATE EXTENSION citus; CREATE ROLE tenant;
        CREATE TABLE a (k int); CREATE TABLE b (k int); CREATE TABLE c (k int); CREATE TABLE d (k int);
        GRANT ALL ON SCHEMA tenants TO tenant; GRANT ALL ON a TO tenant
        """)
      for call in ["create_distributed_table('a', 'k')", "create_reference_table('a')"] {
        #expect(Self.state(of: "SET ROLE tenant; SELECT \(call)", in: session) == "42501")
      }
      for lacking in ["SELECT citus_version()", "TABLE citus_tables"] {
        #expect(Self.state(of: lacking, in: session)?.hasPrefix("42") == true)
      }
      for statement in [
        "SELECT create_distributed_table('a', 'k')", "SET citus.shard_count = 5",
        "SELECT create_distributed_table('b', 'k')",
        "DROP EXTENSION citus", "SELECT create_distributed_table('c', 'k', shard_count => 2)",
        "SELECT create_reference_table('d')",
      ] { try session.execute(statement) }
      let tablets =
        "SELECT tablets FROM sys.tables WHERE schema_name = 'tenants' AND sharding = 'hash' ORDER BY table_name"
      #expect(try session.execute(tablets).rows == [["3"], ["5"], ["2"]])
      let tablespace = "SELECT tablespace FROM pg_tables WHERE schemaname = 'tenants' AND tablename = 'd'"
      #expect(try session.execute(tablespace).rows == [["pg_reference"]])
      let voters = "SELECT spcoptions[1] FROM pg_tablespace WHERE spcname = 'pg_reference'"
      #expect(try session.execute(voters).rows == [[#"replica_placement={"num_replicas": 3}"#]])
    }

    @Test("of Citus have their reference tables on a node that joins later")
    func referenceTables() throws {
      var cluster = try SharedCluster.scratch("reference")
      cluster.nodes = 1
      defer { _ = try? cluster.destroy() }
      try cluster.start()
      let first = try PostgresConnection(cluster.targets[0])
      let made = "SELECT count(*) FROM pg_tablespace WHERE spcname = 'pg_reference'"
      #expect(try first.execute(made).rows == [["0"]])
      try first.execute(#"ALTER TABLESPACE pg_default SET (replica_placement = '{"num_replicas":1}')"#)
      try first.execute("CREATE TABLE countries AS SELECT 'se' AS code")
      try first.execute("SELECT create_reference_table('countries')")
      let rules = "SELECT DISTINCT spcoptions[1] FROM pg_tablespace WHERE spcname IN ('pg_default', 'pg_reference')"
      #expect(try first.execute(rules).rows.count == 1)
      // The balancer chooses which node votes.
      func awaitReplicas(_ pattern: String) throws {
        let matching = "SELECT 1 FROM sys.tablets WHERE table_name = 'countries' AND replicas ~ '^\(pattern)$'"
        try Wait.until("the replicas are \(pattern)", seconds: 120) { try !first.execute(matching).rows.isEmpty }
      }
      _ = try cluster.addNode()
      try awaitReplicas("(n., n. reading|n. reading, n.)")
      let later = try PostgresConnection(cluster.targets[1])
      try later.execute("SET apus.read_staleness = '5s'")
      try Wait.until("the later node serves the table", seconds: 120) {
        try later.execute("EXPLAIN ANALYZE TABLE countries").rows.contains(["Storage Nodes: 2"])
      }
      #expect(try later.execute("TABLE countries").rows == [["se"]])
      try first.execute(#"ALTER TABLESPACE pg_reference SET (replica_placement = '{"num_replicas": 2}')"#)
      try awaitReplicas("n., n.")
    }

    @Test("read at one snapshot on all nodes")
    func snapshots() throws {
      let sessions = try SharedCluster.running().targets.map { try PostgresConnection($0) }
      let (exporter, importer, writer) = (sessions[0], sessions[1], sessions[2])
      defer { _ = try? writer.execute("DROP TABLE IF EXISTS exported, exported_late") }
      try writer.execute("CREATE TABLE exported AS SELECT 1 AS n")
      for session in [exporter, importer] { try session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ") }
      let snapshot = try #require(try exporter.execute("SELECT pg_export_snapshot()").rows[0][0])
      try writer.execute("UPDATE exported SET n = 2")
      try writer.execute("CREATE TABLE exported_late (id serial PRIMARY KEY, n int UNIQUE); TRUNCATE exported_late")
      try importer.execute("SET TRANSACTION SNAPSHOT '\(snapshot)'")
      #expect(try importer.execute("SELECT relname FROM pg_class WHERE relname ~ '^exported'").rows == [["exported"]])
      for session in [exporter, importer] {
        #expect(try session.execute("TABLE exported").rows == [["1"]])
        try session.execute("COMMIT")
      }
      // It can be taken after its transaction.
      try importer.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '\(snapshot)'")
      try exporter.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '\(snapshot)'")
      #expect(try exporter.execute("SELECT relname FROM pg_class WHERE relname ~ '^exported'").rows == [["exported"]])
      try exporter.execute("COMMIT")
      #expect(try importer.execute("TABLE exported").rows == [["1"]])
      #expect(Self.state(of: "UPDATE exported SET n = 3", in: importer) == "40001")
      for (level, name, state) in [
        ("READ COMMITTED", snapshot, "0A000"), ("SERIALIZABLE; SELECT 1", snapshot, "25001"),
        ("SERIALIZABLE", "x", "22023"),
      ] {
        let statements = "ROLLBACK; BEGIN ISOLATION LEVEL \(level); SET TRANSACTION SNAPSHOT '\(name)'"
        #expect(Self.state(of: statements, in: importer) == state)
      }
      try importer.execute("ROLLBACK")
    }
  }
}
