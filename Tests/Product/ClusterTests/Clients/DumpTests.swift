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
        ("auxiliaries", "clean"), ("bodies", "plain"),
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

    @Test("read at one snapshot on all nodes")
    func snapshots() throws {
      let sessions = try SharedCluster.running().targets.map { try PostgresConnection($0) }
      let (exporter, importer, writer) = (sessions[0], sessions[1], sessions[2])
      defer { _ = try? writer.execute("DROP TABLE exported") }
      try writer.execute("CREATE TABLE exported AS SELECT 1 AS n")
      for session in [exporter, importer] { try session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ") }
      let snapshot = try #require(try exporter.execute("SELECT pg_export_snapshot()").rows[0][0])
      try writer.execute("UPDATE exported SET n = 2")
      try importer.execute("SET TRANSACTION SNAPSHOT '\(snapshot)'")
      for session in [exporter, importer] {
        #expect(try session.execute("TABLE exported").rows == [["1"]])
        try session.execute("COMMIT")
      }
    }
  }
}
