import PostgresClient
import Testing

extension ClusterTests {
  @Test("The deepest expressions that the parser takes overflow no stack")
  func deepestExpressions() throws {
    let client = try PostgresConnection(try SharedCluster.running().targets[1])
    try client.execute("CREATE TEMP TABLE deep AS SELECT 'a'::text AS c")
    for (before, behind) in [("md5(", ")"), ("coalesce(", ", c)"), ("CAST(", " AS varchar)"), ("", " || c")] {
      let nested = String(repeating: before, count: 980) + "c" + String(repeating: behind, count: 980)
      #expect(try client.execute("SELECT \(nested) FROM deep").rows.count == 1)
    }
  }
}
