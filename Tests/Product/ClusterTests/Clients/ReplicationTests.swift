import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Suite("Logical replication")
  struct ReplicationTests {
    private static let files = SharedCluster.repository.appending(path: "Tests/Product/ClusterTests/Fixtures/changes")
      .path

    /// Runs a test in a new database of each server. Apus is reached through its last node.
    private func inDatabases(
      _ test: (_ postgres: PostgresConnection.Target, _ apus: PostgresConnection.Target) throws -> Void
    ) throws {
      var targets = [try ReferenceServer.running(), try #require(try SharedCluster.running().targets.last)]
      let sessions = try targets.map { try PostgresConnection($0) }
      defer { for session in sessions { _ = try? session.execute("DROP DATABASE replicated WITH (FORCE)") } }
      for (place, session) in sessions.enumerated() {
        try session.execute("CREATE DATABASE replicated")
        targets[place].database = "replicated"
      }
      try test(targets[0], targets[1])
    }

    private func text(of target: PostgresConnection.Target) -> String {
      "host=\(target.host) port=\(target.port) user=apus dbname=\(target.database)"
    }

    @Test("decodes changes as PostgreSQL does", arguments: ["decoding.sql", "steps.sql"])
    func decoding(script: String) throws {
      try inDatabases { postgres, apus in
        let outputs = try [postgres, apus].map {
          try Program.run(
            "/usr/bin/psql", ["-XqAt", "-v", "ON_ERROR_STOP=1", "-f", "\(Self.files)/\(script)", text(of: $0)])
        }
        #expect(outputs.map(\.status) == [0, 0] && outputs[0].text == outputs[1].text, "\(outputs[1].text)")
      }
    }

    @Test("lets a transaction write at an imported snapshot")
    func importedSnapshot() throws {
      try inDatabases { postgres, apus in
        for target in [postgres, apus] {
          let sessions = try (0..<3).map { _ in try PostgresConnection(target) }
          try sessions[0].execute("CREATE TABLE birds (id int PRIMARY KEY); INSERT INTO birds VALUES (1)")
          let begin = "BEGIN ISOLATION LEVEL REPEATABLE READ"
          let snapshot = try #require(try sessions[0].execute("\(begin); SELECT pg_export_snapshot()").rows[0][0])
          try sessions[1].execute("UPDATE birds SET id = 2")
          for copy in ["one", "two"] {
            try sessions[2].execute(
              "\(begin); SET TRANSACTION SNAPSHOT '\(snapshot)'; CREATE TABLE \(copy) AS TABLE birds; COMMIT")
            #expect(try sessions[1].execute("TABLE \(copy)").rows == [["1"]])
          }
          let conflict = #expect(throws: PostgresError.self) {
            try sessions[2].execute("\(begin); SET TRANSACTION SNAPSHOT '\(snapshot)'; DELETE FROM birds")
          }
          #expect(conflict?.sqlState == "40001")
        }
      }
    }

    @Test("feeds a PostgreSQL subscriber, which goes on through another node when its own is killed")
    func subscriber() throws {
      let cluster = try SharedCluster.running()
      defer { _ = try? cluster.start() }
      try inDatabases { postgres, apus in
        let (copy, source) = (try PostgresConnection(postgres), try PostgresConnection(apus))
        func awaitEqual(_ what: String) throws {
          let all = "SELECT * FROM seats ORDER BY id"
          let expected = try source.execute(all).rows
          try Wait.until(what, seconds: 60) { try copy.execute(all).rows == expected }
        }
        for session in [copy, source] {
          try session.execute("CREATE TABLE seats (id int PRIMARY KEY, seat int UNIQUE, note text)")
        }
        try source.execute(
          "INSERT INTO seats SELECT g, g FROM generate_series(1, 200) g; CREATE PUBLICATION seats FOR TABLE seats")
        let hosts = "host=127.0.0.1,127.0.0.1 port=\(cluster.targets[0].port),\(apus.port) user=apus dbname=replicated"
        try copy.execute("CREATE SUBSCRIPTION seats CONNECTION '\(hosts)' PUBLICATION seats")
        defer { _ = try? copy.execute("DROP SUBSCRIPTION seats") }
        try source.execute("UPDATE seats SET note = 'beside the copy' WHERE id % 3 = 0")
        try awaitEqual("the first copy")
        // The subscriber checks its unique key at each row.
        try source.execute("UPDATE seats SET seat = -seat; UPDATE seats SET seat = 201 + seat")
        try source.execute("DELETE FROM seats WHERE id < 10; INSERT INTO seats VALUES (500, 200)")
        cluster.signal(1, SIGKILL)
        try Wait.until("a write without the node", seconds: 60) {
          (try? source.execute("UPDATE seats SET note = 'later' WHERE id > 100")) != nil
        }
        try awaitEqual("the changes around the kill")
        try source.execute("TRUNCATE seats; INSERT INTO seats VALUES (1, 1)")
        try awaitEqual("TRUNCATE")
      }
    }

    @Test("gives pg_recvlogical and apus changes the rows as JSON, once each")
    func programs() throws {
      try inDatabases { _, apus in
        let script = #"""
          set -e
          sql() { psql -XqAt -v ON_ERROR_STOP=1 "$server" "$@"; }
          receive() { /usr/lib/postgresql/15/bin/pg_recvlogical -d "$server" -S received "$@"; }
          follow() { "$program" changes t --slot followed --once --port "$port" --database replicated; }
          server=$1 program=$2 port=$3
          sql -c 'CREATE TABLE t (k int PRIMARY KEY)'
          receive --create-slot -P wal2json
          follow
          for k in 1 2; do
            sql -c "INSERT INTO t VALUES ($k)"
            receive --start -n -f - -E "$(sql -c 'SELECT pg_current_wal_lsn()')"
            follow | grep -o '"columns".*'
          done
          """#
        let done = try Program.run(
          "/bin/bash", ["-c", script, "programs", text(of: apus), SharedCluster.binary.path, "\(apus.port)"])
        let expected = [1, 2].map {
          """
          {"change":[{"kind":"insert","schema":"public","table":"t","columnnames":["k"],"columntypes":["integer"],"columnvalues":[\($0)]}]}
          "columns":[{"name":"k","value":\($0)}]}

          """
        }
        #expect(done.status == 0 && done.text == expected.joined(), "\(done.text)")
      }
    }

    @Test("refuses roles without the attribute, and what it cannot do")
    func refusals() throws {
      try inDatabases { _, apus in
        let session = try PostgresConnection(apus)
        func state(of statement: String) -> String? {
          do throws(PostgresError) { try session.execute(statement) } catch { return error.sqlState }
          return nil
        }
        defer { _ = state(of: "RESET ROLE; DROP ROLE follower") }
        let steps: KeyValuePairs<String, String?> = [
          "SELECT pg_create_logical_replication_slot('Bad name', 'pgoutput')": "42602",
          "SELECT pg_create_logical_replication_slot('s', 'pgoutput', false, true)": "0A000",
          "SELECT pg_create_physical_replication_slot('s')": "0A000",
          "SELECT pg_create_logical_replication_slot('s', 'wal2json')": nil,
          "SELECT pg_create_logical_replication_slot('s', 'wal2json')": "42710",
          "SELECT pg_replication_slot_advance('s', '0/1')": "55000",
          "SELECT * FROM pg_logical_slot_peek_changes('s', NULL, NULL, 'colour', 'red')": "22023",
          "CREATE ROLE follower; SET ROLE follower": nil,
          "SELECT * FROM pg_logical_slot_peek_changes('s', NULL, NULL)": "42501",
          "SELECT pg_drop_replication_slot('s')": "42501", "CREATE PUBLICATION p FOR ALL TABLES": "42501",
          "RESET ROLE; ALTER ROLE follower REPLICATION; SET ROLE follower": nil,
          "SELECT pg_drop_replication_slot('s')": nil,
          "SELECT pg_drop_replication_slot('s')": "42704",
        ]
        for (statement, expected) in steps { #expect(state(of: statement) == expected, "\(statement)") }
      }
    }
  }
}
