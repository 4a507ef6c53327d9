import Foundation
import LiveWorkloads
import PostgresClient
import Testing

@Suite("A table that grows, on real processes", .serialized)
struct GrowthTests {
  @Test("is cut in two, and no statement fails")
  func grows() throws {
    var cluster = try SharedCluster.scratch("grows", sqlPort: 27_000 + Int(getpid()) % 900)
    while !Ports.areFree(of: cluster) { cluster.sqlPort += 10 }
    cluster.environment["APUS_TABLET_SPLIT_MIB"] = "1"
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let run = try SharedWorkload.started(on: cluster)
    let connection = try PostgresConnection(cluster.targets[1])
    _ = try connection.execute("CREATE TABLE grown (id bigserial PRIMARY KEY, n int, body text)")
    _ = try connection.execute("CREATE INDEX ON grown (n)")
    let row =
      "SELECT i, string_agg(md5(random()::text), '') FROM generate_series(1, 500) i, generate_series(1, 16) GROUP BY i"
    var count = 0
    try Wait.until("the table lies in two tablets", seconds: 90) {
      _ = try connection.execute("INSERT INTO grown (n, body) \(row)")
      count += 500
      let tablets = try connection.execute("SELECT tablets FROM sys.tables WHERE table_name = 'grown'").rows
      return tablets.first?[0].flatMap { Int($0) } ?? 0 >= 2
    }
    let found = try connection.execute("SELECT count(*), count(DISTINCT id), count(*) FILTER (WHERE n = 7) FROM grown")
      .rows
    #expect(found == [["\(count)", "\(count)", "\(count / 500)"]])
    let report = run.finish(at: cluster.targets)
    #expect(report.isGood, "\(report.text)")
  }
}
