import LiveWorkloads
import PostgresClient
import Testing

@Suite("Reports on several query threads")
struct ReportThreadsTests {
  private static let joined = "FROM facts JOIN kinds USING (kind)"
  private static let queries = [
    "SELECT count(*), sum(price), avg(id), min(name), bool_or(id = 99999) \(joined)",
    "SELECT name, count(price) FILTER (WHERE id % 3 = 0), sum(price * 2), max(id) \(joined) GROUP BY 1 ORDER BY 1",
    "SELECT DISTINCT name, id / 30000 \(joined) ORDER BY 1, 2",
    // The groups become many behind the first rows.
    "SELECT count(*), sum(n * g) FROM (SELECT greatest(id, 70000) AS g, count(*) AS n \(joined) GROUP BY 1) groups",
    "SELECT md5(string_agg(name, '' ORDER BY id)), count(DISTINCT price) \(joined)",
  ]

  @Test("give the answers of one thread, also where they spill")
  func sameAnswers() throws {
    var cluster = try SharedCluster.scratch("report-threads")
    (cluster.nodes, cluster.environment["APUS_LOOPS"]) = (1, "3")
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let connection = try PostgresConnection(cluster.targets[0])
    for statement in [
      "CREATE TABLE kinds AS SELECT kind, nullif('k' || kind % 9, 'k0') AS name FROM generate_series(0, 40) kind",
      "CREATE TABLE facts (id int PRIMARY KEY, kind int, price numeric(9, 2))",
      "INSERT INTO facts SELECT n, n % 43, nullif(n % 977, 5) / 4.0 FROM generate_series(1, 120000) n", "ANALYZE",
    ] { _ = try connection.execute(statement) }
    func answers(after setting: String) throws -> [[[String?]]] {
      _ = try connection.execute("SET \(setting)")
      return try Self.queries.map { try connection.execute($0).rows }
    }
    let plain = try answers(after: "apus.optimize = off")
    #expect(try answers(after: "apus.optimize = on") == plain)
    _ = try connection.execute("SET work_mem = '1MB'")
    #expect(try connection.execute(Self.queries[3]).rows == plain[3])
  }
}
