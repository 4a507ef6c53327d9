import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// What transactions cost in consensus, which is steadier than what they cost in time.
extension ClusterTests {
  /// Of all nodes.
  func total(_ counter: String, _ cluster: LocalCluster) throws -> Double {
    try (1...3).reduce(0) { try $0 + cluster.metric(counter, of: $1) }
  }

  @Test("A transaction over several small tables, their indexes and foreign keys takes one record of one tablet")
  func smallTablesTakeOneRound() throws {
    let cluster = try SharedCluster.running()
    let client = try PostgresConnection(cluster.targets[1])
    for statement in [
      "DROP TABLE IF EXISTS cheap_line, cheap_order, cheap_customer",
      "CREATE TABLE cheap_customer (id int PRIMARY KEY, email text UNIQUE)",
      "CREATE TABLE cheap_order (id int PRIMARY KEY, customer int REFERENCES cheap_customer, note text)",
      "CREATE INDEX ON cheap_order (customer)",
      "CREATE TABLE cheap_line (cheap_order int REFERENCES cheap_order, line int, PRIMARY KEY (cheap_order, line))",
    ] { try client.execute(statement) }
    let before = try total("apus_consensus_records_total", cluster)
    for id in 0..<50 {
      for statement in [
        "BEGIN", "INSERT INTO cheap_customer VALUES (\(id), 'c\(id)')", "INSERT INTO cheap_order VALUES (\(id), \(id))",
        "SAVEPOINT s", "INSERT INTO cheap_line VALUES (\(id), 1), (\(id), 2)", "ROLLBACK TO s",
        "INSERT INTO cheap_line VALUES (\(id), 3)", "UPDATE cheap_order SET customer = \(id / 2) WHERE id = \(id)",
        "COMMIT",
      ] { try client.execute(statement) }
    }
    let count = try total("apus_consensus_records_total", cluster) - before
    #expect(try client.execute("SELECT count(*) FROM cheap_line JOIN cheap_order ON cheap_order = id").rows == [["50"]])
    // Sessions of other tests may write a little meanwhile.
    #expect((50..<75).contains(count), "\(count) records")
  }
}
