import PostgresClient
import Testing

extension ClusterTests {
  @Test("Tables that share a tablet have sizes of their own, whichever node is asked")
  func relationSizes() throws {
    let cluster = try SharedCluster.running()
    let connection = try PostgresConnection(cluster.targets[0])
    try connection.execute("DROP TABLE IF EXISTS measured_large, measured_small, measured_empty")
    for name in ["large", "small", "empty"] {
      try connection.execute("CREATE TABLE measured_\(name) (id int PRIMARY KEY, body text)")
    }
    try connection.execute("INSERT INTO measured_large SELECT g, repeat('x', 100) FROM generate_series(1, 5000) g")
    try connection.execute("INSERT INTO measured_small VALUES (1, repeat('x', 100))")
    try connection.execute("ANALYZE measured_large")
    for target in cluster.targets {
      let sizes = try PostgresConnection(target).execute(
        "SELECT pg_table_size('measured_' || name) FROM (VALUES ('large'), ('small'), ('empty')) AS t (name)"
      ).rows.map { $0[0].flatMap { Int($0) } ?? -1 }
      // What is in memory only follows from the statistics.
      #expect((500_000...2_000_000).contains(sizes[0]) && (100...300).contains(sizes[1]) && sizes[2] == 0, "\(sizes)")
    }
  }
}
