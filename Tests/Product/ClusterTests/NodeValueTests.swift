import PostgresClient
import Testing

extension ClusterTests {
  @Test("A default or a check gets the zone of the writing session's node")
  func zoneInDefinitions() throws {
    let sessions = try SharedCluster.running().targets.map { try PostgresConnection($0) }
    try sessions[0].execute(
      """
      CREATE DOMAIN own_zone AS text DEFAULT apus_server_zone() CHECK (VALUE = yb_server_zone());
      CREATE TABLE zoned (a text DEFAULT yb_server_zone() CHECK (a = yb_server_zone()), b own_zone)
      """)
    defer { _ = try? sessions[0].execute("DROP TABLE zoned; DROP DOMAIN own_zone") }
    for session in sessions { try session.execute("INSERT INTO zoned DEFAULT VALUES") }
    #expect(try sessions[0].execute("SELECT count(DISTINCT a) FROM zoned WHERE a = b").rows == [["3"]])
    let error = #expect(throws: PostgresError.self) { try sessions[1].execute("INSERT INTO zoned SELECT a FROM zoned") }
    #expect(error?.sqlState == "23514")
  }
}
