import PostgresClient
import Testing

extension ClusterTests {
  @Test("postgres_fdw changes rows by whole statements, and gets 0A000 where it needs their ctid")
  func foreignTable() throws {
    let cluster = try SharedCluster.running()
    let target = try cluster.targets.inDatabase("foreign_table")[0]
    try PostgresConnection(target).execute("CREATE TABLE eggs (id int PRIMARY KEY, n int)")
    let server = try PostgresConnection(try [try ReferenceServer.running()].inDatabase("foreign_table")[0])
    try server.execute(
      """
      CREATE EXTENSION postgres_fdw;
      CREATE SERVER apus FOREIGN DATA WRAPPER postgres_fdw
        OPTIONS (host '127.0.0.1', port '\(cluster.sqlPort)', dbname 'foreign_table', application_name 'nest');
      CREATE USER MAPPING FOR CURRENT_USER SERVER apus OPTIONS (user 'apus');
      CREATE FOREIGN TABLE eggs (id int, n int) SERVER apus;
      CREATE TABLE chosen AS SELECT 1 AS id;
      INSERT INTO eggs VALUES (1, 0), (2, 0), (3, 0);
      UPDATE eggs SET n = n + 5 WHERE id = 2;
      DELETE FROM eggs WHERE id = 3
      """)
    for sql in ["UPDATE eggs SET n = random()", "DELETE FROM eggs USING chosen WHERE eggs.id = chosen.id"] {
      #expect(#expect(throws: PostgresError.self) { try server.execute(sql) }?.sqlState == "0A000", "\(sql)")
    }
    #expect(try server.execute("TABLE eggs ORDER BY id FOR UPDATE").rows == [["1", "0"], ["2", "5"]])
  }
}
