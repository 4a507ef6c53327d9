import Keys
import Node
import Runtime
import Simulation
import Tablet
import Testing
import Values

@Suite("A global table")
struct GlobalTableTests {
  /// Three regions of one node each. The orders lie on `near`, which does not lead the prices.
  private struct Scene {
    let cluster = SimulatedCluster(seed: 1, size: 3)
    let leader: Int
    let near: Int
    let third: Int

    init(loops: Int = 1) throws {
      for node in cluster.members {
        cluster.regions[node] = "r\(node)"
      }
      cluster.loops = { _ in loops }
      cluster.tuneTablets = {
        $0.restTicks = 10
        $0.spillBytes = 1 << 20
      }
      cluster.tuneRouter = { $0.inlineCommitBytesMax = 1 << 20 }
      try cluster.startAll()
      try ClusterWatch(cluster).settle()
      let session = try OpenSession(on: 1, of: cluster)
      try session.run(
        """
        CREATE TABLE prices (id int8 PRIMARY KEY, v int8); INSERT INTO prices VALUES (1, 10), (2, 20);
        SELECT create_reference_table('prices')
        """)
      leader = try cluster.leaderOfTable("prices")
      near = leader % 3 + 1
      third = near % 3 + 1
      try session.run(
        """
        CREATE TABLESPACE near WITH (replica_placement = '{"num_replicas": 1, "placement_blocks":
          [{"cloud": "sim", "region": "r\(near)", "zone": "*", "min_num_replicas": 1}]}')
        """)
      try session.run("CREATE TABLE orders (id int8 PRIMARY KEY, price int8 REFERENCES prices) TABLESPACE near")
      cluster.advance(seconds: 2)
    }

    func session(on node: Int) throws -> OpenSession { try OpenSession(on: node, of: cluster) }

    var messageCount: UInt64 {
      cluster.members.compactMap(cluster.registry.core).flatMap(\.tablets.hosts).reduce(0) { $0 + $1.counters.messages }
    }

    /// The waits for other nodes of a statement whose plan is known. `$` stands for a new number.
    func trips(of sql: String, on node: Int) throws -> Int {
      let session = try session(on: node)
      var trips = 0
      for _ in 0..<3 {
        cluster.world.advance(nanoseconds: 1_000)
        trips = try session.remoteTrips(of: sql.replacing("$", with: "\(cluster.world.nowNanoseconds)"))
      }
      return trips
    }
  }

  private static let price = "SELECT v FROM prices WHERE id = 1"
  private static let order = "INSERT INTO orders VALUES ($, 1)"

  private func state(_ run: () throws -> String) throws -> String {
    do { return try run() } catch let error as SQLError { return error.state.code }
  }

  @Test("is read, joined and referred to without another node, while its group rests", arguments: [1, 3])
  func isLocal(loops: Int) throws {
    let scene = try Scene(loops: loops)
    scene.cluster.advance(seconds: 5)
    for sql in [
      Self.price, Self.order, "SELECT sum(v) FROM orders JOIN prices p ON p.id = price",
      "INSERT INTO orders SELECT $, id FROM prices WHERE v = 20",
    ] { #expect(try scene.trips(of: sql, on: scene.near) == 0, "\(sql)") }
    #expect(try scene.trips(of: Self.order, on: scene.third) == 1)
    let session = try scene.session(on: scene.near)
    try session.run("SET apus.home_region_only = on")
    let block = """
      BEGIN ISOLATION LEVEL SERIALIZABLE; \(Self.price); INSERT INTO orders VALUES (1, 1); DELETE FROM orders WHERE id = 1; COMMIT
      """
    for _ in 0..<2 { try session.run(block) }
    #expect(try session.remoteTrips(of: block) == 0)
    let before = scene.messageCount
    scene.cluster.advance(seconds: 1)
    // Those of the catalog's group.
    #expect(scene.messageCount - before < 30)
  }

  @Test("is not stale on a node that the next leader cannot reach")
  func isFresh() throws {
    let scene = try Scene()
    func raise(on node: Int) throws -> String {
      try scene.session(on: node).run("UPDATE prices SET v = v + 1 WHERE id = 1 RETURNING v")
    }
    scene.cluster.crash(scene.leader)
    #expect(try raise(on: scene.third) == scene.session(on: scene.near).run(Self.price))
    let next = try scene.cluster.leaderOfTable("prices")
    let holder = next == scene.near ? scene.third : scene.near
    try scene.cluster.start(scene.leader)
    scene.cluster.advance(seconds: 2)
    let reader = try scene.session(on: holder)
    try reader.run("SET statement_timeout = '1s'")
    scene.cluster.world.network.partition([[holder], [scene.leader, next]])
    try #require(try raise(on: next) == "12")
    #expect(try state { try reader.run(Self.price) }.hasPrefix("57"))
    scene.cluster.world.network.heal()
    scene.cluster.advance(seconds: 6)
    #expect(try reader.run(Self.price) == "12" && scene.trips(of: Self.price, on: holder) == 0)
  }

  @Test("is written without a wait after a planned stop", arguments: [false, true])
  func plannedStop(isOfLeader: Bool) throws {
    let scene = try Scene()
    let stopped = isOfLeader ? scene.leader : scene.third
    try scene.cluster.run(on: stopped) { core in for host in core.tablets.hosts { await host.handOverAll() } }
    scene.cluster.crash(stopped)
    let session = try scene.session(on: scene.near)
    try session.run("UPDATE prices SET v = 11 WHERE id = 1")
    #expect(try session.run(Self.price) == "11")
    #expect(scene.cluster.world.faults.probeCount("a leader revokes the read lease of a silent node") == 0)
  }

  @Test("loses no row that an open transaction refers to, also across a split")
  func keepsReferences() throws {
    let scene = try Scene()
    let child = try scene.session(on: scene.near)
    let parent = try scene.session(on: scene.third)
    try child.run("BEGIN; INSERT INTO orders VALUES (1, 1)")
    #expect(try state { try parent.run(Self.price + " FOR UPDATE NOWAIT") } == "55P03")
    let delete = try parent.start("DELETE FROM prices WHERE id = 1")
    scene.cluster.advance(seconds: 1)
    try child.run("COMMIT")
    #expect(try state(delete) == "23503")

    #expect(try parent.run("BEGIN; SELECT v FROM prices WHERE id = 2 FOR UPDATE") == "20")
    try child.run("ALTER TABLE orders SPLIT AT VALUES ((5))")
    try child.run("INSERT INTO orders VALUES (6, 1)")
    let insert = try child.start("INSERT INTO orders VALUES (7, 2)")
    scene.cluster.advance(seconds: 1)
    try parent.run("DELETE FROM prices WHERE id = 2; COMMIT")
    #expect(try state(insert) == "23503")
  }
}
