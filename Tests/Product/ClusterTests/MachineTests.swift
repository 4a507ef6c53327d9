import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// Machines as operators have them: with many cores, with IPv6, with addresses that change, with limits.
@Suite("Nodes on real machines", .serialized)
struct MachineTests {
  private func cluster(_ name: String, nodes: Int) throws -> LocalCluster {
    var cluster = try SharedCluster.scratch(name)
    cluster.nodes = nodes
    return cluster
  }

  /// Compiles a C file of `Fixtures` for `LD_PRELOAD`, and returns the library's path.
  private func library(_ name: String, in cluster: LocalCluster) throws -> String {
    try FileManager.default.createDirectory(at: cluster.directory, withIntermediateDirectories: true)
    let source = SharedCluster.repository.appendingPathComponent("Tests/Product/ClusterTests/Fixtures/\(name).c").path
    let library = cluster.directory.path + "/\(name).so"
    let compiled = try Program.run("/usr/bin/env", ["clang", "-shared", "-fPIC", "-o", library, source])
    try #require(compiled.status == 0, "\(compiled.text)")
    return library
  }

  private func log(of node: Int, in cluster: LocalCluster) throws -> String {
    try String(contentsOf: cluster.directory.appendingPathComponent("node\(node)/apus.log"), encoding: .utf8)
  }

  @Test("Nodes with three event loops serve, and lose nothing when one is killed")
  func severalLoops() throws {
    var cluster = try cluster("loops", nodes: 3)
    cluster.environment["APUS_LOOPS"] = "3"
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let run = try SharedWorkload.started(on: cluster, [.set, .register, .counter, .bank])
    for verb in ["kill", "start"] {
      let before = run.successes
      try Wait.until("every client goes on", seconds: 30) { run.everyClient(since: before) }
      try cluster.node(1, verb)
    }
    let report = run.finish(at: cluster.targets)
    #expect(report.isGood, "\(report.text)")
  }

  private static let hasIPv6 =
    (try? Program.run("/bin/grep", ["-q", "^0*1 ", "/proc/net/if_inet6"]).status) == 0

  @Test("Nodes join without an alarm, and come back at other addresses", arguments: hasIPv6 ? ["[::1]"] : ["127.0.0.1"])
  func joinedNodesMove(host: String) throws {
    var cluster = try cluster("moved", nodes: 1)
    defer { _ = try? cluster.destroy() }
    let hosts = ["APUS_SQL_HOST": host, "APUS_RPC_HOST": host]
    cluster.environment = hosts.merging(["APUS_MEMBERS": "1=\(host):\(cluster.nodePort(of: 1))"]) { $1 }
    try cluster.start()
    cluster.environment = hosts.merging(["APUS_JOIN": "\(host):\(cluster.sqlPort)"]) { $1 }
    func ask(_ node: Int, _ statement: String) throws -> [[String?]] {
      let target = PostgresConnection.Target(host: host.filter { !"[]".contains($0) }, port: cluster.sqlPort + node - 1)
      return try PostgresConnection(target).execute(statement).rows
    }
    _ = try ask(1, "CREATE TABLE t AS SELECT 7 AS n")
    for _ in 2...3 { _ = try cluster.addNode() }
    for node in 1...3 { #expect(try !log(of: node, in: cluster).contains("critical")) }

    // Both at once: each remembers the other's old address. The data directory remembers that the node has joined.
    let ports = [cluster.nodePort(of: 1), cluster.linkPort(of: 2), cluster.linkPort(of: 3)]
    for node in 2...3 { try cluster.node(node, "stop") }
    for node in 2...3 {
      cluster.environment = hosts.merging(["APUS_JOIN": "", "APUS_RPC_PORT": "\(ports[node - 1])"]) { $1 }
      try cluster.node(node, "start", "--no-wait")
    }
    for node in 1...3 {
      try Wait.until("node \(node) hears all nodes at their new addresses", seconds: 30) {
        (try? ask(node, "SELECT rpc_address FROM sys.nodes WHERE is_live ORDER BY node"))
          == ports.map { ["\(host):\($0)"] }
      }
      #expect(try ask(node, "SELECT n FROM t") == [["7"]])
    }
    #expect(try cluster.apus("balance", "off").status == 0)
  }

  @Test("Idle clients leave the node the file descriptors that it needs")
  func idleClients() throws {
    let cluster = try cluster("descriptors", nodes: 1)
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let process = try #require(cluster.processID(of: 1))
    try #require(try Program.run("/usr/bin/prlimit", ["--pid", "\(process)", "--nofile=256:256"]).status == 0)
    let working = try PostgresConnection(cluster.targets[0])
    var (idle, refusals): ([PostgresConnection], Set<String>) = ([], [])
    // A client that asks for TLS too late on a busy machine would report its refusal in other words.
    var plain = cluster.targets[0]
    plain.parameters["sslmode"] = "disable"
    // So many, because a client that arrives while a refused one leaves must not get a higher number.
    for _ in 0..<5_000 {
      do throws(PostgresError) { idle.append(try PostgresConnection(plain)) } catch {
        refusals.insert(error.message)
      }
    }
    #expect(
      idle.count > 100 && refusals.count == 1 && refusals.allSatisfy { $0.contains("too many clients") }, "\(refusals)")
    #expect(try Wire.http(cluster.sqlPort + 3_000, "readyz").hasPrefix("HTTP/1.1 200"))
    var silent = try [0, 3_000].flatMap { offset in
      try (0..<50).map { _ in try Wire.Socket(port: cluster.sqlPort + offset) }
    }

    try working.execute("CREATE TABLE t (id int PRIMARY KEY) SPLIT AT VALUES ((100), (200))", timeout: .seconds(30))
    try working.execute("INSERT INTO t SELECT generate_series(1, 400)", timeout: .seconds(30))
    try working.execute("ALTER TABLE t SPLIT AT VALUES ((300))", timeout: .seconds(30))
    (idle, silent) = ([], [])
    try Wait.until("new clients are served") {
      (try? PostgresConnection(cluster.targets[0]).execute("SELECT count(*) FROM t").rows) == [["400"]]
    }
    #expect(try !log(of: 1, in: cluster).contains("Too many open files") && silent.isEmpty)
  }

  @Test("apus status --check and apus check tell of the disk and the repairs of a node that they did not ask")
  func troubleOfOtherNode() throws {
    var cluster = try cluster("trouble", nodes: 3)
    let files = FileManager.default
    let data = cluster.directory.path + "/node3"
    defer {
      _ = try? cluster.destroy()
      try? files.removeItem(at: cluster.directory)
    }
    try cluster.start()
    let client = try PostgresConnection(cluster.targets[0])
    try client.execute("CREATE TABLE t (v text); INSERT INTO t VALUES ('')")
    try cluster.node(3, "stop")
    try files.removeItem(atPath: data + "/tablets")
    try files.removeItem(atPath: data + "/wal")
    cluster.environment = ["LD_PRELOAD": try library("quota", in: cluster), "QUOTA_DIRECTORY": data]
    try cluster.node(3, "start")
    try Wait.until("the check lists the repair, which is over", seconds: 60) {
      let check = try cluster.apus("check")
      return check.status == 0 && check.text.contains("node 3: since its start")
    }
    try Wait.until("there is no alarm", seconds: 30) { try cluster.apus("status", "--check").status == 0 }

    try Data("1".utf8).write(to: URL(filePath: data + ".quota"))
    try Wait.until("node 1 tells of the disk of node 3", seconds: 60) {
      _ = try? client.execute("INSERT INTO t SELECT repeat(md5(g::text), 10000) FROM generate_series(1, 10) g")
      let status = try cluster.apus("status", "--check")
      return status.status == 1 && status.text.contains("node 3: the disk is full")
    }
  }

  @Test("A node that has begun a cluster of its own with an empty disk raises an alarm while the others call it")
  func loneNode() throws {
    var cluster = try cluster("lone", nodes: 3)
    let (files, home) = (FileManager.default, cluster.directory.appendingPathComponent("node1"))
    defer {
      _ = try? cluster.destroy()
      try? files.removeItem(at: cluster.directory)
    }
    try cluster.start()
    try cluster.node(1, "stop")
    let settings = home.appendingPathComponent("apus.yaml")
    let alone = try String(contentsOf: settings, encoding: .utf8).split(separator: "\n").filter {
      !$0.hasPrefix("members:")
    }
    try files.removeItem(at: home)
    try files.createDirectory(at: home, withIntermediateDirectories: false)
    try alone.joined(separator: "\n").write(to: settings, atomically: false, encoding: .utf8)
    // The others then call before its catalog has a leader.
    cluster.environment["LD_PRELOAD"] = try library("slow_syncs", in: cluster)
    try cluster.node(1, "start")
    try Wait.until("its status says so", seconds: 60) {
      let status = try cluster.apus("status", "--check")
      return status.status == 1 && status.text.contains("it is a cluster of its own")
    }
  }

  @Test("A node that began alone rebuilds a damaged catalog from the nodes that have joined")
  func grownNode() throws {
    var cluster = try cluster("grown", nodes: 1)
    defer {
      _ = try? cluster.destroy()
      try? FileManager.default.removeItem(at: cluster.directory)
    }
    try cluster.start()
    for _ in 1...2 { _ = try cluster.addNode() }
    try PostgresConnection(cluster.targets[0]).execute("CREATE TABLE t (k int); INSERT INTO t VALUES (7)")
    try Wait.until("every tablet has three voters", seconds: 120) {
      let replicas = try PostgresConnection(cluster.targets[0]).execute("SELECT replicas FROM sys.tablets").rows
      let status = try cluster.apus("status", "--check")
      return replicas == [["n1, n2, n3"]] && status.status == 0 && !status.text.contains("being copied")
    }
    try cluster.node(1, "stop")
    let catalog = cluster.directory.appendingPathComponent("node1/tablets/t1").path
    try #require(try Program.run("/usr/bin/find", [catalog, "-name", "MANIFEST-*", "-delete"]).status == 0)
    try cluster.node(1, "start")
    #expect(try PostgresConnection(cluster.targets[0]).execute("TABLE t").rows == [["7"]])
  }

  @Test("A full quota is a full disk: the node reads, starts again, and writes when there is room")
  func fullQuota() throws {
    var cluster = try cluster("quota", nodes: 1)
    let files = FileManager.default
    let data = cluster.directory.path + "/node1"
    defer {
      _ = try? cluster.destroy()
      try? files.removeItem(at: cluster.directory)
    }
    cluster.environment = [
      "LD_PRELOAD": try library("quota", in: cluster), "QUOTA_DIRECTORY": data, "APUS_TABLET_SPLIT_MIB": "0",
    ]
    try cluster.start()
    func count() -> [[String?]]? {
      try? PostgresConnection(cluster.targets[0]).execute("SELECT count(*) FROM t", timeout: .seconds(10)).rows
    }
    func fillQuota() throws {
      let used = try Program.run("/bin/sh", ["-c", #"find "$0" -type f -printf '%b\n'"#, data]).text.split(
        separator: "\n")
      try Data("\(used.compactMap { Int($0) }.reduce(0, +) * 512)".utf8).write(to: URL(filePath: data + ".quota"))
    }
    let client = try PostgresConnection(cluster.targets[0])
    try client.execute("CREATE TABLE t (id int PRIMARY KEY, v text) SPLIT AT VALUES ((100))")
    try client.execute("INSERT INTO t SELECT g, md5(g::text) FROM generate_series(1, 1000) g")

    // The log has room for a few more entries; the flush that a split needs has none.
    try fillQuota()
    try client.send("ALTER TABLE t SPLIT AT VALUES ((500))")
    try Wait.until("the node says that it has no room", seconds: 30) {
      try cluster.metric("apus_disk_full", of: 1) == 1
    }
    try files.removeItem(atPath: data + ".quota")
    try Wait.until("the node has room again", seconds: 30) { try cluster.metric("apus_disk_full", of: 1) == 0 }
    try Wait.until("the node takes writes", seconds: 30) {
      _ = try? PostgresConnection(cluster.targets[0]).execute("INSERT INTO t VALUES (0, '')", timeout: .seconds(10))
      return count() == [["1001"]]
    }

    try cluster.node(1, "kill")
    try fillQuota()
    try cluster.node(1, "start")
    #expect(count() == [["1001"]])
  }
}
