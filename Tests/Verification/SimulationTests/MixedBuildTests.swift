import Keys
import Node
import RedisServer
import Simulation
import Tablet
import Testing
import Transport

@Suite("Nodes of different builds")
struct MixedBuildTests {
  private static func builds(differ: Bool) -> [Int: String] { [1: "a", 2: differ ? "b" : "a", 3: differ ? "" : "a"] }

  private func start(differ: Bool) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: 5, size: 3)
    cluster.builds = Self.builds(differ: differ)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    return cluster
  }

  @Test("run queries and statements at their gateway", arguments: [false, true])
  func statements(differ: Bool) throws {
    let cluster = try start(differ: differ)
    try OpenSession(on: 1, of: cluster).run(
      """
      CREATE TABLE a (id bigint PRIMARY KEY, n bigint UNIQUE);
      CREATE TABLE b (id bigint PRIMARY KEY, a bigint REFERENCES a);
      INSERT INTO a VALUES (1, 7)
      """)
    let follower = try OpenSession(on: try cluster.leaderOfTable("b") % 3 + 1, of: cluster)
    let before = cluster.world.faults.probeCount("a statement runs at its home")
    for id in 1...3 { try follower.run("INSERT INTO b VALUES (\(id), 1)") }
    #expect((cluster.world.faults.probeCount("a statement runs at its home") == before) == differ)

    let join = "SELECT a.n FROM b JOIN a ON a.id = b.a WHERE b.id = 3"
    #expect(try follower.run(join) == "7")
    #expect((try follower.meter(of: join).count > 1) == differ)
  }

  @Test("run the parts of a query at its gateway")
  func parts() throws {
    func partCount(differ: Bool) throws -> UInt64 {
      let cluster = try start(differ: differ)
      let session = try OpenSession(on: 1, of: cluster)
      try session.run("CREATE TABLE a (tenant int, id int, PRIMARY KEY (tenant, id))")
      try session.run("CREATE TABLE b (tenant int, id int, PRIMARY KEY (tenant, id))")
      for table in ["a", "b"] {
        try session.run("SELECT create_distributed_table('\(table)', 'tenant')")
        try session.run("INSERT INTO \(table) SELECT g % 50, g FROM generate_series(1, 5000) g")
        try session.run("ANALYZE \(table)")
      }
      #expect(try session.run("SELECT count(*) FROM a JOIN b USING (tenant, id)") == "5000")
      return cluster.world.faults.probeCount("a leader runs a part of a query")
    }
    #expect(try partCount(differ: true) < partCount(differ: false))
  }

  @Test("run Redis commands in transactions", arguments: [false, true])
  func redis(differ: Bool) throws {
    let scene = try RedisScene(builds: Self.builds(differ: differ))
    let before = scene.count(.transactions)
    for node in 1...3 {
      #expect(try scene.run(["INCR n", "GET n"], on: node) == ["\(node)", "\(node)"])
      #expect(try scene.run(["GET n"], on: node) == ["\(node)"])
      #expect(try scene.run(["RPUSH jobs x"], on: node) == ["1"])
      #expect(try scene.run(["BLPOP jobs 1"], on: node) == ["jobs", "x"])
    }
    #expect((scene.count(.transactions) > before) == differ)

    try scene.sql("ALTER TABLE kv0.data SPLIT INTO 6 TABLETS")
    scene.cluster.advance(seconds: 2)
    let keys = (0..<24).map { "key:\($0)" }
    for node in 1...3 {
      #expect(try scene.run(keys.map { "INCR \($0)" }, on: node) == keys.map { _ in "\(node)" })
      #expect(try scene.run(keys.map { "GET \($0)" }, on: node) == keys.map { _ in "\(node)" })
    }
  }

  @Test(
    "decline what a node sends without looking at the build",
    arguments: [NodeService.leaderRead, .queryPart, .homeStatement])
  func declines(service: NodeService) throws {
    let answer = try start(differ: true).run(on: 3) {
      try await $0.transport.call(service.rawValue, [], to: NodeID(1), timeoutNanoseconds: 1_000_000_000)
    }
    #expect(answer == TabletAnswer<Void>.moved.encoded { _, _ in })
  }
}
