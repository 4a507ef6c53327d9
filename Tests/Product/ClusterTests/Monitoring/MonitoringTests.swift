import Foundation
import LiveWorkloads
import PostgresClient
import Testing

@Suite("What operators see of a cluster", .serialized)
struct MonitoringTests {
  private static let files = SharedCluster.repository.appendingPathComponent("cluster/monitoring")
  private let cluster: LocalCluster

  init() throws { cluster = try SharedCluster.running() }

  private func connect(_ node: Int = 1) throws -> PostgresConnection {
    try PostgresConnection(cluster.targets[node - 1])
  }

  /// The sum over all nodes of one series.
  private func total(_ series: String) throws -> Double {
    try (1...cluster.nodes).reduce(0) { sum, node in
      let lines = try Wire.http(cluster.sqlPort + 2999 + node, "metrics").split(separator: "\n")
      return sum + (lines.first { $0.hasPrefix(series + " ") }.flatMap { Double($0.dropFirst(series.count + 1)) } ?? 0)
    }
  }

  private func growth(of series: [String], during work: () throws -> Void) throws -> [Double] {
    let before = try series.map(total)
    try work()
    return zip(try series.map(total), before).map(-)
  }

  private func json(_ text: String) throws -> [String: Any] {
    try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any], "\(text)")
  }

  @Test("Each statement counts once, by any protocol and on any node", arguments: ["simple", "extended", "prepared"])
  func statementsCountOnce(mode: String) throws {
    let session = try connect()
    let table = "counted_\(mode)"
    _ = try session.execute("CREATE EXTENSION IF NOT EXISTS pg_stat_statements")
    _ = try session.execute("CREATE TABLE \(table) (k int PRIMARY KEY, v int); INSERT INTO \(table) VALUES (1, 0)")
    defer { _ = try? session.execute("DROP TABLE \(table)") }
    let script = """
      \\set n random(1000, 9000)
      SELECT v FROM \(table) WHERE k = 1;
      UPDATE \(table) SET v = :n WHERE k = 1;
      BEGIN;
      SELECT v FROM \(table) WHERE k = 1;
      UPDATE \(table) SET v = :n WHERE k = 1;
      COMMIT;
      """
    let series =
      ["select", "update", "transaction"].map { "apus_sql_statements_total{kind=\"\($0)\"}" }
      + ["apus_sql_commit_duration_seconds_count"]
    let counted = try growth(of: series) {
      for target in 0..<cluster.nodes {
        let arguments = [
          "-h127.0.0.1", "-p\(cluster.sqlPort + target)", "-Uapus", "-n", "-t10", "-M", mode, "-f-", "apus",
        ]
        let output = try Program.run("/usr/bin/pgbench", arguments, input: script)
        try #require(output.status == 0, "\(output.text)")
      }
    }
    #expect(counted == [60, 60, 60, 60])
    let rows = try session.execute(
      """
      SELECT query, calls, rows, min_exec_time <= mean_exec_time AND mean_exec_time <= max_exec_time
      FROM public.pg_stat_statements WHERE query LIKE '% \(table) %WHERE%' ORDER BY 1
      """
    ).rows
    #expect(
      rows == [
        ["SELECT v FROM \(table) WHERE k = $1", "60", "60", "t"],
        ["UPDATE \(table) SET v = $1 WHERE k = $2", "60", "60", "t"],
      ])
  }

  @Test("A reset reaches all nodes, and can name one statement")
  func reset() throws {
    let names = "SELECT query FROM pg_stat_statements WHERE query LIKE '%AS reset%' ORDER BY 1"
    _ = try connect(2).execute("SELECT 'secret' AS reset_one /* secret */; SELECT 2 AS reset_two")
    let session = try connect()
    #expect(try session.execute(names).rows == [["SELECT $1 AS reset_one"], ["SELECT $1 AS reset_two"]])
    _ = try session.execute(
      "SELECT pg_stat_statements_reset(0, 0, queryid) FROM pg_stat_statements WHERE query LIKE '%_one'")
    #expect(try session.execute(names).rows == [["SELECT $1 AS reset_two"]])
    _ = try session.execute("SELECT pg_stat_statements_reset()")
    #expect(
      try connect(3).execute("SELECT query FROM pg_stat_statements").rows == [["SELECT pg_stat_statements_reset()"]])
  }

  @Test("A role sees the texts of others only as a member of pg_read_all_stats, and steers neither view nor log")
  func privileges() throws {
    let session = try connect()
    _ = try session.execute("CREATE ROLE watcher; SELECT pg_stat_statements_reset()")
    defer { _ = try? session.execute("RESET ROLE; DROP ROLE watcher") }
    _ = try session.execute("SET ROLE watcher; SELECT 1 AS own")
    let own = "SELECT query FROM pg_stat_statements WHERE queryid IS NOT NULL"
    #expect(try session.execute(own).rows == [["SELECT $1 AS own"]])
    let hidden = "SELECT DISTINCT query FROM pg_stat_statements WHERE queryid IS NULL"
    #expect(try session.execute(hidden).rows == [["<insufficient privilege>"]])
    for sql in [
      "SELECT pg_stat_statements_reset()", "SET log_min_duration_statement = 0",
      "ALTER ROLE watcher SET log_min_duration_statement = -1",
    ] {
      let error = #expect(throws: PostgresError.self) { try session.execute(sql) }
      #expect(error?.sqlState == "42501", "\(sql)")
    }
    _ = try session.execute("RESET ROLE; GRANT pg_read_all_stats TO watcher")
    _ = try session.execute("SET ROLE watcher")
    #expect(try session.execute(hidden).rows.isEmpty)
  }

  @Test("Errors and waits for locks are counted")
  func errorsAndWaits() throws {
    let (holder, waiter) = (try connect(), try connect(2))
    _ = try holder.execute("CREATE TABLE contended (k int PRIMARY KEY); INSERT INTO contended VALUES (1)")
    defer { _ = try? holder.execute("ROLLBACK; DROP TABLE contended") }
    _ = try holder.execute("BEGIN; DELETE FROM contended WHERE k = 1")
    _ = try waiter.execute("SET lock_timeout = 100")
    let series =
      ["42601", "22012", "55P03"].map { "apus_sql_errors_total{code=\"\($0)\"}" }
      + ["row", "table"].map { "apus_lock_wait_duration_seconds_sum{lock=\"\($0)\"}" }
    let counted = try growth(of: series) {
      for sql in ["SELEC", "SELECT 1 / 0", "DELETE FROM contended WHERE k = 1", "TRUNCATE contended"] {
        #expect(throws: PostgresError.self) { try waiter.execute(sql) }
      }
      #expect(throws: PostgresError.self) { try waiter.execute("SELEC $1", ["1"]) }
    }
    #expect(counted.prefix(3) == [2, 1, 2])
    #expect(counted.suffix(2).allSatisfy { $0 > 0.05 }, "\(counted)")
  }

  @Test("/activity has the latencies and the costliest statements of other nodes")
  func activity() throws {
    _ = try connect(2).execute("SELECT pg_stat_statements_reset(); SELECT pg_sleep(0.1) AS costly")
    let text = try Wire.http(cluster.sqlPort + 3000, "activity")
    #expect(text.contains("SELECT pg_sleep($1) AS costly") && text.contains("statementMedianSeconds"), "\(text)")
  }

  @Test("Prometheus evaluates every alert, and has data for every panel of the dashboard")
  func prometheus() throws {
    var settings = try String(contentsOf: Self.files.appendingPathComponent("prometheus.yml"), encoding: .utf8)
    settings = settings.replacing("10s", with: "200ms").replacing("alerts.yml", with: "\(Self.files.path)/alerts.yml")
    settings = settings.replacing(/:(843\d)/) { ":\((Int($0.1) ?? 0) - 8433 + cluster.sqlPort + 3000)" }
    let file = cluster.directory.appendingPathComponent("prometheus.yml")
    try settings.write(to: file, atomically: true, encoding: .utf8)
    let prometheus = try Daemon(
      ["prometheus", "--config.file=\(file.path)", "--storage.tsdb.path=\(cluster.directory.path)/prometheus"],
      logFile: cluster.directory.appendingPathComponent("prometheus.log"))
    defer { prometheus.stop() }
    func hasData(_ query: String) throws -> Bool {
      try prometheus.get("api/v1/query", "query=\(query)").contains("\"value\"")
    }
    try Wait.until("all nodes are scraped twice", seconds: 40) { try hasData("count(rate(apus_info[1m])) == 3") }

    let dashboard = try json(
      try String(contentsOf: Self.files.appendingPathComponent("dashboard.json"), encoding: .utf8))
    let targets = try #require(dashboard["panels"] as? [[String: Any]]).flatMap {
      $0["targets"] as? [[String: String]] ?? []
    }
    #expect(targets.count >= 19)
    for query in targets.compactMap({ $0["expr"] }) {
      #expect(
        try hasData(query.replacing("$instance", with: ".*").replacing("$__rate_interval", with: "1m")), "\(query)")
    }

    let rules = try String(contentsOf: Self.files.appendingPathComponent("alerts.yml"), encoding: .utf8)
    // This cluster is not secure, and has no backup and no slot.
    let absent = [
      "apus_certificate_expiry_timestamp_seconds", "apus_security_files_invalid", "apus_logins_refused_total",
      "apus_backup_age_seconds", "apus_slot_lag_seconds",
    ]
    for name in Set(rules.matches(of: /(?:apus|process)_[a-z_]+/).map { String($0.0) }).subtracting(absent) {
      #expect(try hasData(name), "\(name)")
    }
    try Wait.until("all alerts are evaluated") {
      try prometheus.get("api/v1/rules").ranges(of: #""health":"ok""#).count == rules.ranges(of: "- alert:").count
    }
  }

  @Test("promtool accepts the metrics, and each alert fires for its trouble alone")
  func promtool() throws {
    let page = try Wire.http(cluster.sqlPort + 3000, "metrics").components(separatedBy: "\r\n\r\n")[1]
    let lint = try Program.run("/usr/bin/promtool", ["check", "metrics"], input: page)
    #expect(lint.status == 0, "\(lint.text)")
    let cases = SharedCluster.repository.appendingPathComponent("Tests/Product/ClusterTests/Monitoring/alerts-test.yml")
    let test = try Program.run("/usr/bin/promtool", ["test", "rules", cases.path])
    #expect(test.status == 0, "\(test.text)")
  }

  @Test("Each fault that lasts has an alert, and those of a killed node fire on what the nodes say")
  func alertsOfFaults() throws {
    let rules = try String(contentsOf: Self.files.appendingPathComponent("alerts.yml"), encoding: .utf8)
    for alert in ChaosFault.allCases.compactMap(\.alert) { #expect(rules.contains("- alert: \(alert)\n")) }
    let watch = try AlertWatch(of: cluster)
    defer { watch.stop() }
    watch.begin(minutes: 1)
    try cluster.node(3, "kill")
    defer { _ = try? cluster.node(3, "start") }
    for alert in [AlertWatch.Alert("ApusNodeDown", node: 3), AlertWatch.Alert("ApusPeerUnreachable", node: 1)] {
      #expect(try watch.wait(for: alert).contains(alert))
    }
  }

  @Test("postgres_exporter scrapes a node without errors")
  func postgresExporter() throws {
    let exporter = try Daemon(
      ["prometheus-postgres-exporter"],
      environment: ["DATA_SOURCE_NAME": "postgresql://apus@127.0.0.1:\(cluster.sqlPort)/apus?sslmode=disable"],
      logFile: cluster.directory.appendingPathComponent("exporter.log"))
    defer { exporter.stop() }
    let lines = try exporter.get("metrics").split(separator: "\n")
    #expect(lines.contains("pg_up 1") && lines.contains("pg_exporter_last_scrape_error 0"))
    #expect(Set(lines.filter { $0.hasPrefix("pg_scrape_collector_success") }.map(\.last)) == ["1"])
    #expect(lines.contains { $0.hasPrefix("pg_stat_database_xact_commit{") })
    #expect(!exporter.log.contains("err"), "\(exporter.log)")
  }
}
