import PostgresClient
import Testing

extension ClusterTests {
  @Suite("The rows of a partition")
  struct PartitionRowsTests {
    @Test("are gone for a transaction that has dropped it, also from tablets of its own, and come back with a rollback")
    func ownTablets() throws {
      let session = try PostgresConnection(try SharedCluster.running().targets[0])
      defer {
        for sql in ["ROLLBACK", "DROP TABLE visits, guests", "DROP TABLESPACE apart"] { _ = try? session.execute(sql) }
      }
      for sql in [
        "CREATE TABLESPACE apart WITH (survive = 'zone')", "CREATE TABLE guests (id int PRIMARY KEY)",
        "CREATE TABLE visits (year int, guest int REFERENCES guests, n int) PARTITION BY LIST (year)",
        "CREATE TABLE visits_old PARTITION OF visits FOR VALUES IN (1) TABLESPACE apart",
        "CREATE TABLE visits_rest PARTITION OF visits DEFAULT", "INSERT INTO guests VALUES (1), (2)",
        "INSERT INTO visits VALUES (1, 1, NULL), (2, 2, 5)", "BEGIN", "DROP TABLE visits_old",
      ] { try session.execute(sql) }
      #expect(try session.execute("SELECT year FROM visits WHERE tableoid IS NULL OR year > 0").rows == [["2"]])
      #expect(try session.execute("DELETE FROM guests WHERE id = 1").affectedRows == 1)
      try session.execute("ALTER TABLE visits ALTER n SET NOT NULL")
      try session.execute("ROLLBACK")
      #expect(try session.execute("SELECT year FROM visits ORDER BY year").rows == [["1"], ["2"]])
    }

    @Test("that a snapshot does not see go with its TRUNCATE")
    func newerRows() throws {
      let targets = try SharedCluster.running().targets
      let (session, other) = (try PostgresConnection(targets[0]), try PostgresConnection(targets[1]))
      defer { for sql in ["ROLLBACK", "DROP TABLE stays"] { _ = try? session.execute(sql) } }
      for sql in [
        "CREATE TABLE stays (year int) PARTITION BY LIST (year)", "CREATE TABLE stays_all PARTITION OF stays DEFAULT",
        "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT * FROM stays",
      ] { try session.execute(sql) }
      try other.execute("INSERT INTO stays VALUES (1)")
      for sql in ["TRUNCATE stays_all", "INSERT INTO stays VALUES (2)", "COMMIT"] { try session.execute(sql) }
      #expect(try other.execute("SELECT year FROM stays").rows == [["2"]])
    }
  }
}
