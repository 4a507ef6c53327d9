import LiveWorkloads
import PostgresClient
import Testing

@Suite("A flood of clients")
struct FloodTests {
  @Test("gets answers or errors to retry, keeps its connections, and shows on the other nodes")
  func flood() throws {
    var cluster = try SharedCluster.scratch("flood")
    cluster.environment["APUS_ADMISSION_QUEUE_MAX"] = "20"
    cluster.environment["APUS_LOOPS"] = "1"
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let flood = try ClientFlood(at: 1, of: cluster)
    defer { flood.stop() }
    flood.start()
    let observer = try PostgresConnection(cluster.targets[1], timeoutSeconds: 60)
    for query in [
      "SELECT 1 FROM sys.queues WHERE node = 1 AND source = 'sql' AND database = 'flood' AND refused > 0",
      "SELECT 1 FROM sys.queues WHERE node = 1 AND source = 'redis' AND database = '1' AND refused > 0",
      "SELECT 1 FROM pg_stat_activity WHERE datname = 'flood' AND wait_event = 'Admission' AND query LIKE '%parts%'",
    ] { try Wait.until(query, seconds: 120) { try !observer.execute(query).rows.isEmpty } }
    let tally = flood.stop()
    #expect(tally.failures == [])
    #expect(tally.answered > 0)
    #expect(try cluster.sum(ofMetric: "apus_admission_refused_total") == Double(tally.refused))
  }
}
