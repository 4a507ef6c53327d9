import PostgresClient
import Testing

extension ClusterTests {
  @Test("A repeated query follows what another session does to privileges, roles and policies, as on PostgreSQL")
  func keptPlans() throws {
    let setup = """
      CREATE ROLE kept_reader; CREATE ROLE kept_group; CREATE SCHEMA front;
      CREATE TABLE nests AS SELECT generate_series(1, 5) AS id;
      CREATE TABLE front.nests AS SELECT 50 AS id;
      CREATE FUNCTION most() RETURNS int STABLE RETURN 2;
      GRANT SELECT ON nests, front.nests TO kept_group
      """
    let changes = [
      "GRANT kept_group TO kept_reader", "ALTER ROLE kept_reader NOINHERIT", "ALTER ROLE kept_reader INHERIT",
      "GRANT USAGE ON SCHEMA front TO kept_group", "ALTER SCHEMA front RENAME TO back",
      "ALTER TABLE nests ENABLE ROW LEVEL SECURITY", "CREATE POLICY low ON nests TO kept_group USING (id <= most())",
      "CREATE OR REPLACE FUNCTION most() RETURNS int STABLE RETURN 3", "REVOKE ALL ON FUNCTION most FROM PUBLIC",
      "ALTER ROLE kept_reader BYPASSRLS", "REVOKE SELECT ON nests FROM kept_group", "ALTER ROLE kept_reader SUPERUSER",
      "ALTER ROLE kept_reader NOSUPERUSER", "GRANT pg_read_all_data TO kept_group",
      "REVOKE kept_group FROM kept_reader",
    ]
    let answers = try [try ReferenceServer.running(), try SharedCluster.running().targets[0]].map { server in
      let target = try [server].inDatabase("kept_plans")[0]
      let definer = try PostgresConnection(target)
      let reader = try PostgresConnection(target)
      try definer.execute(setup)
      defer { _ = try? definer.execute("DROP OWNED BY kept_reader, kept_group; DROP ROLE kept_reader, kept_group") }
      try reader.execute("SET ROLE kept_reader; SET search_path = front, public")
      func answer(_ bound: String, _ parameters: [String?] = []) -> String? {
        let sql = "SELECT sum(id) FROM nests WHERE id < \(bound)"
        do throws(PostgresError) {
          return try (parameters.isEmpty ? reader.execute(sql) : reader.execute(sql, parameters)).rows[0][0]
        } catch { return error.sqlState }
      }
      return try changes.map { change in
        try definer.execute(change)
        // The second text has a lifted plan.
        return [answer("98"), answer("99"), answer("$1", ["99"])]
      }
    }
    #expect(zip(answers[0], answers[0].dropFirst()).allSatisfy { $0 != $1 }, "each change has an effect")
    for (change, (expected, found)) in zip(changes, zip(answers[0], answers[1])) {
      #expect(found == expected, "\(change)")
    }
  }
}
