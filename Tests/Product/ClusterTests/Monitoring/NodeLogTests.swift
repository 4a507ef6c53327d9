import Foundation
import LiveWorkloads
import PostgresClient
import Testing

@Suite("The log of a running node", .serialized)
struct NodeLogTests {
  private func node(_ name: String, _ environment: [String: String]) throws -> LocalCluster {
    var cluster = try SharedCluster.scratch(name)
    (cluster.nodes, cluster.environment) = (1, environment)
    return cluster
  }

  @Test("Slow statements are logged as JSON, by the node's setting or the session's")
  func slowStatements() throws {
    let cluster = try node("slow", ["APUS_LOG_FORMAT": "json", "APUS_LOG_MIN_DURATION_STATEMENT": "1h"])
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let session = try PostgresConnection(cluster.targets[0])
    #expect(try session.execute("SHOW log_min_duration_statement").rows == [["1h"]])
    _ = try session.execute("SELECT pg_sleep(0.06) AS too_fast; SET log_min_duration_statement = 50")
    _ = try session.execute("SELECT pg_sleep(0.06),\n'\"}'")
    _ = try session.execute("SET log_min_duration_statement = 0")
    _ = try session.execute("CREATE ROLE logged PASSWORD 'planted'")
    _ = try session.execute("CREATE TABLESPACE confined WITH (replica_placement = '{\"num_replicas\": 1}')")
    _ = try? session.execute("SELECT 'planted', 1 / 0")
    try cluster.stop()
    let log = try String(contentsOf: cluster.directory.appendingPathComponent("node1/apus.log"), encoding: .utf8)
    let lines = try log.split(separator: "\n").map {
      try JSONDecoder().decode([String: String].self, from: Data($0.utf8))
    }
    let slow = lines.filter { $0["message"] == "slow statement" }
    let sleep = try #require(slow.first { $0["statement"] == "SELECT pg_sleep(0.06),\n'\"}'" }, "\(log)")
    #expect(try #require(sleep["duration_ms"].flatMap(Double.init)) >= 60 && sleep["rows"] == "1")
    #expect(slow.last?["statement"] == "SELECT $1, $2 / $3" && slow.last?["sqlstate"] == "22012", "\(log)")
    #expect(!log.contains("too_fast") && !log.contains("planted"), "\(log)")
    #expect(lines.last?["message"] != nil && lines.contains { $0["message"] == "stopping" })
  }

  @Test("A node serves while nothing reads its log")
  func blockedReader() throws {
    let cluster = try node("unread", ["APUS_LOG_MIN_DURATION_STATEMENT": "0"])
    let path = cluster.directory.appendingPathComponent("node1/apus.log").path
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    try cluster.stop()
    try #require(unlink(path) == 0 && mkfifo(path, 0o600) == 0)
    let reader = open(path, O_RDWR | O_NONBLOCK)
    defer { close(reader) }
    try cluster.start()
    let session = try PostgresConnection(cluster.targets[0])
    let long = "SELECT '\(String(repeating: "x", count: 8000))'"
    for _ in 0..<600 { _ = try session.execute(long, timeout: .seconds(10)) }
    #expect(try cluster.metric("apus_log_lines_dropped_total", of: 1) > 0)
    var (buffer, end) = ([UInt8](repeating: 0, count: 1 << 16), Data())
    try Wait.until("the log tells of the dropped lines") {
      let count = read(reader, &buffer, buffer.count)
      if count > 0 { end = end.suffix(100) + buffer[..<count] }
      return end.range(of: Data("log lines were dropped".utf8)) != nil
    }
  }

  @Test("yb_servers() gives addresses at which clients reach the node")
  func servers() throws {
    var cluster = try node("servers", [:])
    defer { _ = try? cluster.destroy() }
    for (advertised, host, port) in [("db.example:6000", "db.example", "6000"), ("[fd00::1]:6001", "fd00::1", "6001")] {
      cluster.environment["APUS_SQL_ADVERTISE"] = advertised
      try cluster.start()
      let session = try PostgresConnection(cluster.targets[0])
      try Wait.until("the node is listed at \(advertised)") {
        try session.execute("SELECT host, port, node_type, public_ip FROM yb_servers()").rows == [
          [host, port, "primary", ""]
        ]
      }
      try cluster.stop()
    }
  }
}
