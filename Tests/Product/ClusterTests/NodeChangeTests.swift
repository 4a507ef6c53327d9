import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// Machines that are gone for good, and new ones, while clients write.
@Suite("Nodes that come and go, on real processes", .serialized)
struct NodeChangeTests {
  private static func cluster(_ name: String, nodes: Int) throws -> LocalCluster {
    var cluster = try SharedCluster.scratch(name)
    cluster.nodes = 6
    while !Ports.areFree(of: cluster) { cluster.sqlPort += 10 }
    cluster.nodes = nodes
    return cluster
  }

  private static func burn(_ node: Int, of cluster: LocalCluster) throws {
    try cluster.node(node, "kill")
    try FileManager.default.removeItem(at: cluster.directory.appendingPathComponent("node\(node)"))
  }

  private static func target(_ node: Int, of cluster: LocalCluster) -> PostgresConnection.Target {
    PostgresConnection.Target(port: cluster.sqlPort + node - 1)
  }

  @Test("A node that stays away is replaced: each tablet has three replicas again, and no client loses a row")
  func repaired() throws {
    var cluster = try Self.cluster("repaired", nodes: 4)
    cluster.environment["APUS_NODE_DEAD_AFTER"] = "5"
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let run = try SharedWorkload.started(on: cluster)
    let start = run.successes
    try Wait.until("the clients are under way") { run.everyClient(since: start) }
    try Self.burn(2, of: cluster)
    try Wait.until("all tablets have three replicas on the other nodes", seconds: 90) {
      guard let connection = try? PostgresConnection(Self.target(1, of: cluster)),
        let rows = try? connection.execute("SELECT replicas FROM sys.tablets").rows
      else { return false }
      return !rows.isEmpty
        && rows.allSatisfy { row in
          guard let text = row[0], !text.contains("joining") else { return false }
          let nodes = text.split { !$0.isNumber }.compactMap { Int($0) }
          return Set(nodes) == [1, 3, 4]
        }
    }
    let replaced = run.successes
    try Wait.until("every client goes on", seconds: 30) { run.everyClient(since: replaced) }
    let report = run.finish(at: [1, 3, 4].map { Self.target($0, of: cluster) })
    #expect(report.isGood, "\(report.text)")
  }

  @Test("All three nodes burn down, one after the other, each after a new one has joined: no acknowledged row is lost")
  func allReplaced() throws {
    var cluster = try Self.cluster("replaced", nodes: 3)
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let targets = (1...6).map { Self.target($0, of: cluster) }
    let run = WorkloadRun(WorkloadOptions(targets: targets, seed: 1, kinds: [.set, .register, .counter]))
    try run.start()
    for node in 1...3 {
      let new = try cluster.addNode()
      try Self.burn(node, of: cluster)
      let left = try cluster.apusNode("decommission", "\(node)", askedOf: new)
      try #require(left.status == 0, "\(left.text)")
      let before = run.successes
      try Wait.until("every client goes on without node \(node)", seconds: 30) { run.everyClient(since: before) }
    }
    let report = run.finish(at: Array(targets[3...]))
    #expect(report.isGood, "\(report.text)")
    let list = try cluster.apusNode("list", askedOf: 5)
    #expect(list.text.contains("(3 rows)"), "\(list.text)")
  }
}
