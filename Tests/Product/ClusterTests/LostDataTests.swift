import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// A node loses its data folder, or a part of it. Until it is rebuilt by nodes that have theirs, it must decide nothing.
extension ClusterTests {
  /// What is lost of node 2, below its folder; all of it but the settings for nil.
  private static let losses: [(name: String, path: String?)] = [
    ("the folder", nil), ("the log", "wal"), ("the stores", "tablets"), ("one store", "tablets/t1001"),
  ]

  @Test("After a loss, every order of starting brings back every acknowledged row")
  func restartOrders() throws {
    let cluster = try SharedCluster.scratch("lost")
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    try PostgresConnection(cluster.targets[0]).execute("CREATE TABLE kept (id int PRIMARY KEY) SPLIT INTO 1 TABLETS")
    var rows = 0
    // Node 3 lags, and node 1 has everything: only the orders in which node 1 comes last can go wrong.
    let orders = [[2, 3, 1], [3, 2, 1], [1, 2, 3], [3, 1, 2], [2, 1, 3], [1, 3, 2]]
    for (number, order) in (orders[..<2] + orders[..<2] + orders).enumerated() {
      let loss = Self.losses[number % Self.losses.count]
      let what = "\(loss.name) lost, started in the order \(order)"
      try cluster.node(3, "kill")
      let client = try PostgresConnection(cluster.targets[0])
      try Wait.until("\(what): two nodes serve", seconds: 30) {
        (try? client.execute("SELECT count(*) FROM kept").rows) == [["\(rows)"]]
      }
      try client.execute("INSERT INTO kept SELECT g FROM generate_series(\(rows + 1), \(rows + 500)) g")
      rows += 500
      cluster.killAll()
      try Wait.until("all processes have ended") { (1...3).allSatisfy { !cluster.isRunning($0) } }
      try lose(loss.path, of: cluster.directory.appendingPathComponent("node2"))
      for node in order {
        // Two nodes without a majority of intact data wait; then they say for whom.
        if node == order[2], node == 1 { try awaitComplaint(about: 1, at: order[1], of: cluster, what) }
        try cluster.node(node, "start", "--no-wait")
      }
      for target in cluster.targets {
        try Wait.until("\(what): \(rows) rows on \(target.port)", seconds: 60) {
          guard let found = try? PostgresConnection(target).execute("SELECT count(*) FROM kept").rows else {
            return false
          }
          if found != [["\(rows)"]] { throw Wait.TimeIsOver(description: "\(what): \(found), not \(rows)") }
          return true
        }
      }
      try Wait.until("\(what): node 2 is rebuilt", seconds: 60) {
        try !Wire.http(cluster.sqlPort + 3001, "readyz?verbose").contains("data damaged")
      }
    }
  }

  @Test("A node that runs is not started twice")
  func startedTwice() throws {
    let cluster = try SharedCluster.running()
    let config = cluster.directory.appendingPathComponent("node1/apus.yaml").path
    let output = try Program.run("/usr/bin/timeout", ["20", cluster.binary.path, "start", "--config", config])
    #expect(output.status == 1 && output.text.contains("this node runs already"), "\(output.text)")
    #expect(try PostgresConnection(cluster.targets[0]).execute("SELECT 1").rows == [["1"]])
  }

  private func lose(_ path: String?, of folder: URL) throws {
    let files = FileManager.default
    if let path { return try files.removeItem(at: folder.appendingPathComponent(path)) }
    for name in try files.contentsOfDirectory(atPath: folder.path) where !name.hasPrefix("apus.") {
      try files.removeItem(at: folder.appendingPathComponent(name))
    }
  }

  private func awaitComplaint(about absent: Int, at node: Int, of cluster: LocalCluster, _ what: String) throws {
    try Wait.until("\(what): node \(node) says for whom it waits", seconds: 30) {
      guard let page = try? Wire.http(cluster.sqlPort + 2999 + node, "readyz?verbose") else { return false }
      return page.contains("node \(absent) is not heard")
    }
  }
}
