import PostgresClient
import Testing

extension ClusterTests {
  @Test("A new partition needs CREATE on the tablespace that it takes from its table")
  func inheritedTablespace() throws {
    let session = try PostgresConnection(try SharedCluster.running().targets[0])
    try session.execute("CREATE TABLESPACE it_space WITH (survive = 'zone')")
    defer {
      for sql in ["RESET ROLE", "DROP SCHEMA it CASCADE", "DROP TABLESPACE it_space", "DROP ROLE it_owner"] {
        _ = try? session.execute(sql)
      }
    }
    try session.execute(
      """
      CREATE ROLE it_owner; CREATE SCHEMA it AUTHORIZATION it_owner;
      CREATE TABLE it.whole (id int) PARTITION BY LIST (id) TABLESPACE it_space; ALTER TABLE it.whole OWNER TO it_owner;
      SET ROLE it_owner
      """)
    let create = "CREATE TABLE it.part PARTITION OF it.whole DEFAULT"
    let refusal = #expect(throws: PostgresError.self) { try session.execute(create) }
    #expect(refusal?.sqlState == "42501")
    try session.execute("RESET ROLE; GRANT CREATE ON TABLESPACE it_space TO it_owner; SET ROLE it_owner")
    try session.execute(create)
  }
}
