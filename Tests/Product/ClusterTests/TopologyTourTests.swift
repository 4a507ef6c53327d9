import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// One tour, since a start takes longer than most steps. Nodes 1 and 3 are in one cloud, 2 and 4 in another.
@Suite("A cluster in two clouds, on real processes")
struct TopologyTourTests {
  private var cluster: LocalCluster
  private let topology = SharedCluster.repository.appendingPathComponent("cluster/topologies/two-clouds.yaml").path
  private var file: String { cluster.directory.path + ".yaml" }

  init() throws {
    cluster = try SharedCluster.scratch("tour")
    cluster.nodes = 4
    while !Ports.areFree(of: cluster) { cluster.sqlPort += 10 }
    cluster.environment["APUS_MAX_CLOCK_SKEW_MS"] = "1500"
  }

  @Test("follows its files, its settings and the commands of an operator")
  func tour() throws {
    defer {
      cluster.killAll()
      _ = try? cluster.destroy()
      unlink(file)
    }
    try validate()
    let options = ["--nodes", "4", "--sql-port", "\(cluster.sqlPort)", "--topology", topology, "--placement", file]
    try require(cluster.run("start", ["--no-build"] + options), says: "there is no table")
    try sql("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)")
    try interruptAndResume()
    for prefix in ["yb", "apus"] { try askWhere(prefix) }
    try balance()
    try drain()
    // After the drains, which would wait two minutes for the merged tablets to go.
    try splitAndMerge()
    try waitForSilentClock()
  }

  private func validate() throws {
    func validated(region: String) throws -> Program.Output {
      try """
      tablespaces:
        near: {num_replicas: 1, placement_blocks: [{cloud: gcp, region: \(region), zone: "*", min_num_replicas: 1}]}
      tables: {t: near}
      """.write(toFile: file, atomically: false, encoding: .utf8)
      return try Program.run(cluster.binary.path, ["placement", "validate", file, "--topology", topology])
    }
    try require(validated(region: "nowhere"), says: "line 2, column 9", status: 1)
    try require(validated(region: "europe-west3"), says: "is good")
  }

  private func interruptAndResume() throws {
    // The table cannot leave its tablet before this transaction ends.
    let writer = try PostgresConnection(cluster.targets[2])
    try writer.execute("BEGIN; DELETE FROM t WHERE k > 90")
    let interrupted = try cluster.apus("placement", "apply", file, interruptedAt: "ALTER TABLE ")
    #expect(interrupted.status == 128 + SIGTERM, "\(interrupted.text)")
    try writer.execute("ROLLBACK")
    try require(cluster.apus("placement", "apply", file), says: "everything is where")
    #expect(try tablets("left(places, 4)") == ["gcp."])
  }

  private func askWhere(_ prefix: String) throws {
    let places = [
      "aws eu-central-1 eu-central-1a", "gcp europe-west3 europe-west3-a", "aws eu-central-1 eu-central-1b",
      "gcp europe-west3 europe-west3-b",
    ]
    let servers = zip(cluster.sqlPort..., places).map { "127.0.0.1 \($0) primary \($1)" }
    try Wait.until("\(prefix)_servers() lists \(servers)") {
      try sql("SELECT host, port, node_type, cloud, region, zone FROM \(prefix)_servers() ORDER BY port") == servers
    }
    for (node, place) in zip(1..., places) {
      let own = "SELECT \(prefix)_server_cloud(), \(prefix)_server_region(), \(prefix)_server_zone()"
      #expect(try sql(own, on: node) == [place])
      let local =
        "SELECT count(*), \(prefix)_is_local_table('t'::regclass) FROM t WHERE \(prefix)_is_local_table(tableoid)"
      #expect(try sql(local, on: node) == [place.hasPrefix("gcp") ? "100 t" : "0 f"])
    }
  }

  private func balance() throws {
    for state in ["off", "on", "off"] {
      try require(cluster.apus("balance", state), says: "balancing is \(state)")
      try require(cluster.apus("balance", "status"), says: "balancing is \(state);")
    }
  }

  private func splitAndMerge() throws {
    try require(cluster.apus("tablet", "split", "t", "--at", "(50)"), says: "ALTER TABLE")
    #expect(try tablets("tablet_id").count == 2)
    try require(cluster.apus("check"), says: "; findings: 0")
    try require(cluster.apus("tablet", "merge", "t"), says: "tablets_left")
    #expect(try tablets("tablet_id").count == 1)
  }

  /// The second drain ends only if the first node takes replicas again: the rule allows no other.
  private func drain() throws {
    for (node, zone) in [("4", "a"), ("2", "b"), ("4", "a")] {
      try require(cluster.apus("node", "drain", node), says: "node \(node) is empty")
      #expect(try tablets("places") == ["gcp.europe-west3.europe-west3-\(zone)"])
      try require(cluster.apus("node", "recommission", node), says: "may have replicas again")
    }
    try Wait.until("the audit finds nothing", seconds: 60) { try cluster.apus("placement", "audit").status == 0 }
  }

  /// A snapshot needs the clock of a tablet's only voter, or else waits for `max_clock_skew_ms`.
  private func waitForSilentClock() throws {
    try cluster.node(try tablets("places") == ["gcp.europe-west3.europe-west3-a"] ? 2 : 4, "kill")
    let start = ContinuousClock.now
    #expect(try sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1") == ["1"])
    #expect(start.duration(to: .now) > .milliseconds(1400))
  }

  private func require(
    _ output: Program.Output, says text: String, status: Int32 = 0, at place: SourceLocation = #_sourceLocation
  ) throws {
    try #require(output.status == status && output.text.contains(text), "\(output.text)", sourceLocation: place)
  }

  private func tablets(_ column: String) throws -> [String] {
    try sql("SELECT \(column) FROM sys.tablets WHERE table_name = 't'")
  }

  /// - Returns: each row with blanks between its values.
  @discardableResult
  private func sql(_ text: String, on node: Int = 1) throws -> [String] {
    try PostgresConnection(cluster.targets[node - 1]).execute(text, timeout: .seconds(60)).rows
      .map { $0.map { $0 ?? "null" }.joined(separator: " ") }
  }
}
