import PostgresClient
import Testing

extension ClusterTests {
  @Test("A role reaches no object by its id, and no forbidden column through an error")
  func hiddenValues() throws {
    var target = try SharedCluster.running().targets[0]
    let admin = try PostgresConnection(target)
    try admin.execute(
      """
      CREATE ROLE prober LOGIN; CREATE SCHEMA closed;
      CREATE FUNCTION closed.reveal() RETURNS text LANGUAGE sql SECURITY DEFINER AS $$SELECT 'secret'$$;
      CREATE TABLE probed (id int PRIMARY KEY, hidden text) PARTITION BY RANGE (id);
      CREATE TABLE probed_low PARTITION OF probed FOR VALUES FROM (0) TO (5)
      """)
    defer {
      _ = try? admin.execute("DROP TABLE probed; DROP SCHEMA closed CASCADE; DROP OWNED BY prober; DROP ROLE prober")
    }
    try admin.execute("INSERT INTO probed VALUES (1, 'secret'); GRANT SELECT (id), UPDATE (id) ON probed_low TO prober")
    let id = try #require(try admin.execute("SELECT oid FROM pg_proc WHERE proname = 'reveal'").rows[0][0])
    target.user = "prober"
    let prober = try PostgresConnection(target)
    let bound = #expect(throws: PostgresError.self) { try prober.execute("UPDATE probed_low SET id = 9") }
    #expect(bound?.sqlState == "23514" && bound?.report.contains("secret") == false)
    let call = #expect(throws: PostgresError.self) {
      try prober.execute("SET check_function_bodies = off")
      try prober.execute("CREATE FUNCTION pg_temp.by_id() RETURNS text LANGUAGE sql AS $$SELECT \"#\(id)\"()$$")
      try prober.execute("SELECT pg_temp.by_id()")
    }
    #expect(call?.sqlState == "42883")
    try prober.execute("DISCARD TEMP")
  }
}
