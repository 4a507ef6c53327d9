import Foundation
import LiveWorkloads
import PostgresClient
import Synchronization
import Testing

extension ClusterTests {
  @Test("A directory that has run alone refuses members and join, and apus recover only reads it")
  func ranAlone() throws {
    var cluster = try SharedCluster.scratch("alone")
    cluster.nodes = 1
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    try PostgresConnection(cluster.targets[0]).execute("CREATE TABLE kept AS SELECT 1 AS n")
    #expect(try cluster.apus("status", "--check").status == 0)
    try cluster.stop()
    let directory = cluster.directory.appendingPathComponent("node1").path
    func apus(_ arguments: String...) throws -> Program.Output {
      try Program.run("/usr/bin/timeout", ["60", cluster.binary.path] + arguments)
    }
    let members = (1...3).map { "\($0)=127.0.0.1:\(cluster.nodePort(of: $0))" }.joined(separator: ",")
    let grown = try apus("start", "--config", "\(directory)/apus.yaml", "--set", "members=\(members)")
    #expect(grown.status == 1 && grown.text.contains("does not have: 2, 3"), "\(grown.text)")
    let joined = try apus(
      "start", "--config", "\(directory)/apus.yaml", "--set", "members=", "--join",
      "127.0.0.1:\(cluster.nodePort(of: 2))")
    #expect(joined.status == 1 && joined.text.contains("a cluster of its own"), "\(joined.text)")

    func files() throws -> String { try Program.run("/usr/bin/find", [directory, "-printf", "%p %s %T@\n"]).text }
    let (before, recovered) = (try files(), cluster.directory.appendingPathComponent("recovered").path)
    defer { try? FileManager.default.removeItem(atPath: recovered) }
    #expect(try apus("recover", directory).text.contains("What survives: 1 table"))
    #expect(try apus("recover", directory, "--into", recovered, "--yes").status == 0)
    #expect(try files() == before)
    #expect(try FileManager.default.attributesOfItem(atPath: recovered)[.posixPermissions] as? Int == 0o700)

    func open(in path: String) throws -> String {
      try Program.run("/usr/bin/find", [path, "-perm", "/077", "!", "-name", "apus.*"]).text
    }
    #expect(try open(in: directory) + open(in: recovered) == "")
    // Earlier releases left the directory open.
    try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: directory)
    try cluster.start()
    #expect(try open(in: directory) == "")
    #expect(try PostgresConnection(cluster.targets[0]).execute("TABLE kept").rows == [["1"]])
  }

  @Test("A node of one cluster refuses a join that names another one, and takes one that names its own")
  func joinsForeignCluster() throws {
    let foreign = try SharedCluster.running()
    var cluster = try SharedCluster.scratch("foreign")
    cluster.nodes = 1
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let added = try cluster.addNode()
    try cluster.node(added, "stop")
    let config = cluster.directory.appendingPathComponent("node\(added)/apus.yaml").path
    for port in [foreign.nodePort(of: 2), foreign.sqlPort] {
      let joined = try Program.run(
        "/usr/bin/timeout", ["20", cluster.binary.path, "start", "--config", config, "--join", "127.0.0.1:\(port)"])
      #expect(joined.status == 1 && joined.text.contains("belongs to another cluster"), "\(joined.text)")
    }
    #expect(try PostgresConnection(foreign.targets[0]).execute("SELECT count(*) FROM sys.nodes").rows == [["3"]])
    cluster.environment["APUS_JOIN"] = "127.0.0.1:\(cluster.nodePort(of: 1))"
    try cluster.node(added, "start")
  }

  @Test("A client that connects while a node with several loops starts is served or refused, and does not hang")
  func connectsDuringStart() throws {
    var scratch = try SharedCluster.scratch("starting")
    (scratch.nodes, scratch.environment["APUS_LOOPS"]) = (1, "2")
    let cluster = scratch
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    for _ in 0..<3 {
      try cluster.node(1, "stop")
      let hasStarted = Atomic(false)
      _ = try onThreads([true, false]) { starts in
        guard !starts else {
          defer { hasStarted.store(true, ordering: .relaxed) }
          try cluster.node(1, "start")
          return
        }
        // Without a pause, so that the first ones come as soon as anything listens.
        var clients: [Wire.Socket] = []
        while clients.count < 5, clients.isEmpty || !hasStarted.load(ordering: .relaxed) {
          let isLast = hasStarted.load(ordering: .relaxed)
          guard let client = try? Wire.Socket(port: cluster.sqlPort) else {
            if isLast { throw Wire.SocketError() }
            continue
          }
          client.send(Wire.startup())
          clients.append(client)
        }
        try Wait.until("each client has an answer", seconds: 60) { clients.allSatisfy(\.isReadable) }
      }
    }
  }

  @Test("tcp_keepalives_idle sets the timer of the session's socket")
  func keepalive() throws {
    let cluster = try SharedCluster.running()
    let session = try PostgresConnection(cluster.targets[0])
    let client = try #require(try session.execute("SELECT inet_client_port()").rows[0][0].flatMap { Int($0) })
    let ends = String(format: ":%04X 0100007F:%04X 01", cluster.sqlPort, client)
    /// Nil while another timer runs.
    func seconds() throws -> Int? {
      // The file has no size, and each read gives one page of it.
      let file = try FileHandle(forReadingFrom: URL(filePath: "/proc/net/tcp"))
      var bytes = Data()
      while let page = try file.read(upToCount: 1 << 16), !page.isEmpty { bytes += page }
      let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
      let timer = lines.first { $0.contains(ends) }?.split(separator: " ")[5]
      return timer.flatMap { $0.hasPrefix("02:") ? Int($0.dropFirst(3), radix: 16) : nil }.map { $0 / 100 }
    }
    try session.execute("SET tcp_keepalives_idle = 30")
    try Wait.until("the first probe is due within 30 s") { try seconds() ?? .max <= 30 }
    try session.execute("RESET tcp_keepalives_idle")
    try Wait.until("the system's default holds again") { try seconds() ?? 0 > 30 }
  }
}
