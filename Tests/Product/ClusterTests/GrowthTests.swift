import Foundation
import LiveWorkloads
import PostgresClient
import Testing

@Suite("Tables that grow and move, on real processes", .serialized)
struct GrowthTests {
  private static func started(_ name: String, _ environment: [String: String]) throws -> LocalCluster {
    var cluster = try SharedCluster.scratch(name)
    cluster.environment.merge(environment) { $1 }
    try cluster.start()
    return cluster
  }

  /// Rows of half a kilobyte, which hardly compress.
  private static func rows(_ count: Int) -> String {
    "SELECT i, string_agg(md5(random()::text), '') FROM generate_series(1, \(count)) i, generate_series(1, 16) GROUP BY i"
  }

  @Test("A table grows through several splits under pgbench, and no transaction fails")
  func grows() throws {
    let cluster = try Self.started("grows", ["APUS_TABLET_SPLIT_MIB": "1"])
    defer { _ = try? cluster.destroy() }
    let run = try SharedWorkload.started(on: cluster)
    let connection = try PostgresConnection(cluster.targets[1])
    _ = try connection.execute("CREATE TABLE grown (id bigserial PRIMARY KEY, n int, body text)")
    _ = try connection.execute("CREATE INDEX ON grown (n)")
    let insert = "INSERT INTO grown (n, body) \(Self.rows(10));\n"
    var count = 0
    try Wait.until("the table lies in four tablets", seconds: 120) {
      let bench = try Program.run(
        "/usr/lib/postgresql/15/bin/pgbench",
        ["-h", "127.0.0.1", "-p", "\(cluster.sqlPort)", "-U", "apus", "-n", "-c", "2", "-t", "25", "-f", "-", "apus"],
        input: "BEGIN;\n\(insert)\\sleep 10 ms\n\(insert)COMMIT;\n")
      try #require(bench.status == 0 && bench.text.contains("processed: 50/50"), "\(bench.text)")
      count += 1_000
      let tablets = try connection.execute("SELECT tablets FROM sys.tables WHERE table_name = 'grown'").rows
      return tablets.first?[0].flatMap { Int($0) } ?? 0 >= 4
    }
    let found = try connection.execute("SELECT count(*), count(DISTINCT id), count(*) FILTER (WHERE n = 7) FROM grown")
      .rows
    #expect(found == [["\(count)", "\(count)", "\(count / 10)"]])
    let report = run.finish(at: cluster.targets)
    #expect(report.isGood, "\(report.text)")
  }

  @Test(
    "Tables change their tablespace under load; a browser shows the move, and an audit finds a spill file elsewhere")
  func moves() throws {
    let cluster = try Self.started("moves", ["APUS_COPY_MIB_PER_SECOND": "1"])
    defer { _ = try? cluster.destroy() }
    let connection = try PostgresConnection(cluster.targets[0])
    func rule(_ zone: String) -> String {
      let block = #"{"cloud": "local", "region": "local", "zone": "\#(zone)", "min_num_replicas": 1}"#
      return #"(replica_placement = '{"num_replicas": 1, "placement_blocks": [\#(block)]}')"#
    }
    func audit() throws -> Program.Output {
      try Program.run(
        SharedCluster.binary.path, ["placement", "audit", "--http", "127.0.0.1:\(cluster.sqlPort + 3000)"])
    }
    func awaitAudit(_ what: String) throws {
      do { try Wait.until(what, seconds: 180) { try audit().status == 0 } } catch {
        let findings = try audit().text
        Issue.record("\(findings)")
        throw error
      }
    }
    try connection.execute("CREATE TABLESPACE narrow WITH \(rule("b"))")
    try connection.execute("CREATE TABLE large (n int PRIMARY KEY, body text)")
    try connection.execute("INSERT INTO large \(Self.rows(16_000))")
    let run = try SharedWorkload.started(on: cluster)
    // After a failure, its clients would write to the next cluster on these ports.
    defer { _ = run.finish(at: []) }
    for table in ["large", "workload_set", "workload_counter"] {
      try connection.execute("ALTER TABLE \(table) SET TABLESPACE narrow")
    }
    try awaitAudit("the tables are in zone b")

    // The browser may be too slow for one move.
    var (page, zone) = ("", "b")
    try Wait.until("the page shows the time that a move has left", seconds: 360) {
      if try audit().status == 0 {
        zone = zone == "b" ? "c" : "b"
        try connection.execute("ALTER TABLESPACE narrow SET \(rule(zone))")
      }
      page = try Browser.text(ofPageAt: cluster.sqlPort + 3000, profile: cluster.directory)
      return page.contains(" s left")
    }
    for part in ["3 nodes", "local · local", "node 3", "narrow", "✓ zone", "public.large", "copying"] {
      #expect(page.contains(part), "\(page)")
    }
    try awaitAudit("the tables have arrived")
    let places = try connection.execute("SELECT places FROM sys.tablets WHERE table_name = 'workload_set'")
    #expect(places.rows == [["local.local.\(zone)"]])
    let report = run.finish(at: cluster.targets)
    #expect(report.isGood, "\(report.text)")

    try connection.execute(
      "BEGIN; SET work_mem = '1MB'; DECLARE c CURSOR FOR SELECT * FROM large ORDER BY body; FETCH c")
    let spilled = try audit()
    #expect(spilled.status == 1 && spilled.text.contains("has read rows of narrow"), "\(spilled.text)")
  }
}
