import Keys
import Schema
import Testing

@Suite("Objects from before cluster version 12") struct EarlierObjectTests {
  /// Its distributed tables are in no group, as those releases have left them.
  private func upgraded(after definitions: String) async throws -> TestSession {
    let session = try await TestSession()
    let said = await session.transcript(definitions)
    try #require(!said.contains("ERROR"), "\(said)")
    for var table in session.plane.catalog.tables.values where table.keyLayout.colocation != nil {
      table.keyLayout.colocation = nil
      _ = try await session.plane.change(.redefine(table), deadline: nil)
    }
    return session
  }

  @Test("The indexes and constraints of a partition keep their ids")
  func partitionParts() async throws {
    let parts = """
      SELECT indexrelid AS id, indexrelid::regclass::name AS name FROM pg_index WHERE indrelid = 'low'::regclass
      UNION SELECT oid, conname FROM pg_constraint WHERE conrelid = 'low'::regclass
      """
    let session = try await upgraded(
      after: """
        CREATE TABLE whole (id int PRIMARY KEY, a int CHECK (a > 0), b int) PARTITION BY HASH (id);
        CREATE TABLE low PARTITION OF whole FOR VALUES WITH (MODULUS 1, REMAINDER 0);
        CREATE INDEX by_a ON whole (a); CREATE INDEX ON low (a, b); CREATE INDEX ON whole (b); CREATE TABLE earlier AS \(parts)
        """)
    let changed = "SELECT name FROM (TABLE earlier EXCEPT (\(parts))) changed"
    #expect(await session.transcript(changed) == "name:name\nSELECT 0")
    #expect(await session.transcript("DROP INDEX by_a") == "DROP INDEX")
    // Vacant places are taken again before the ids of a partition run out.
    for _ in 0..<140 {
      _ = await session.transcript(
        "ALTER TABLE whole ADD CONSTRAINT c CHECK (true) NOT VALID; ALTER TABLE whole DROP CONSTRAINT c")
    }
    #expect(await session.transcript(changed) == "name:name\nlow_a_idx\nSELECT 1")
    #expect(session.plane.catalog.tables.values.map(\.partPlaces.count).max() == 4 + 128)
  }

  @Test("Only its owner puts a distributed table into a group")
  func colocation() async throws {
    let session = try await upgraded(
      after: """
        CREATE TABLE old (k int); SELECT create_distributed_table('old', 'k', shard_count => 2); CREATE ROLE other;
        CREATE TABLE theirs (k int); CREATE TABLE ours (k int); ALTER TABLE theirs OWNER TO other
        """)
    let groups = """
      SELECT string_agg(table_name, ' ' ORDER BY table_name) AS tables FROM sys.colocation WHERE first_hash = 0
      GROUP BY group_id ORDER BY 1
      """
    _ = await session.transcript("SET ROLE other")
    let said = await session.transcript("SELECT create_distributed_table('theirs', 'k', colocate_with => 'old')")
    #expect(said.hasPrefix("WARNING: 01000: table \"old\" is in no colocation group"))
    let refused = await session.transcript(
      "SELECT update_distributed_table_colocation('theirs', colocate_with => 'old')")
    #expect(refused.hasPrefix("ERROR: 42501"))
    _ = await session.transcript("RESET ROLE; SELECT create_distributed_table('ours', 'k', colocate_with => 'old')")
    #expect(await session.transcript(groups) == "tables:text\nold ours\ntheirs\nSELECT 2")
  }
}
