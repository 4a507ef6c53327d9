import Keys
import Node
import Operations
import RedisServer
import Simulation
import Testing

@Suite("Redis's functions in several regions")
struct RedisFunctionTests {
  /// Nodes 1 and 2 are in the west. Node 3 is in the east, and has database 0.
  private struct Scene {
    let cluster = SimulatedCluster(seed: 47, size: 3)

    init(east: String = "east") throws {
      for node in cluster.members {
        cluster.regions[node] = node == 3 ? east : "west"
      }
      try cluster.startAll()
      try ClusterWatch(cluster).settle()
      for region in Set([east, "west"]).sorted() { try sql("CREATE TABLESPACE \(region) WITH (\(Self.rule(region)))") }
      _ = try front(of: 3) { try await $0.execute([["EXISTS", "creates the database"]]) }
      try sql("ALTER TABLE kv0.data SET TABLESPACE \(east)")
    }

    static func rule(_ region: String) -> String {
      """
      replica_placement = '{"num_replicas": 1, "placement_blocks":
        [{"cloud": "sim", "region": "\(region)", "zone": "*", "min_num_replicas": 1}]}'
      """
    }

    func front<Value: Sendable>(of node: Int, _ use: @escaping @Sendable (RedisFront) async throws -> Value) throws
      -> Value
    {
      try cluster.run(on: node) { [registry = cluster.registry] in try await use(#require(registry.front(of: $0))) }
    }

    @discardableResult
    func sql(_ text: String) throws -> String { try OpenSession(on: 1, of: cluster).run(text) }

    func load(edition: Int, on node: Int = 1) throws {
      let source = "#!lua name=shop\nredis.register_function('edition', function() return \(edition) end)"
      try front(of: node) { try await $0.replaceLibraries(by: source) }
    }

    /// - Returns: the reply, and how often the call has waited for another node.
    @discardableResult
    func call(on node: Int) throws -> (reply: RedisReply, trips: Int) {
      let meter = RoundTripMeter()
      let replies = try front(of: node) { front in
        try await RoundTripMeter.$current.withValue(meter) {
          try await front.execute([["FCALL", "edition", "1", "k"]])
        }
      }
      return (replies[0], meter.remoteCount)
    }

    func expect(_ reply: RedisReply, sourceLocation: SourceLocation = #_sourceLocation) throws {
      for node in cluster.members { #expect(try call(on: node).reply == reply, sourceLocation: sourceLocation) }
    }

    /// Once a call has had the time to move the libraries.
    func tablespace() throws -> String? {
      try call(on: 3)
      cluster.advance(seconds: 15)
      return try cluster.run(on: 3) { core in
        let catalog = core.gateway.catalog
        let table = try #require(catalog.table(schema: "kv_functions", name: "data"))
        return catalog.tablespaces[table.tablespace]?.name ?? "pg_default"
      }
    }
  }

  @Test("are called without another node, and each change is seen by the next call on every node")
  func areLocal() throws {
    let scene = try Scene()
    try scene.load(edition: 1, on: 3)
    let catalog = try scene.cluster.run(on: 3) { $0.gateway.catalog }
    let table = try #require(catalog.table(schema: "kv_functions", name: "data"))
    #expect(table.tablespace == catalog.globalTablespace)
    try scene.expect(.integer(1))
    #expect(try scene.tablespace() == "pg_reference")
    #expect(try scene.call(on: 3).trips == 0)
    try scene.sql("CREATE TABLE saved AS SELECT * FROM kv_functions.data")
    for node in scene.cluster.members {
      try scene.load(edition: 10 + node, on: node)
      try scene.expect(.integer(10 + node))
    }
    let restore = "INSERT INTO kv_functions.data SELECT * FROM saved"
    try scene.sql("DELETE FROM kv_functions.data; \(restore)")
    try scene.expect(.integer(1))
    try scene.sql("TRUNCATE kv_functions.data")
    try scene.expect(.error("ERR Function not found"))
    // Unlike the schema that a user has placed, this one is still no obstacle to a restore.
    #expect(try scene.cluster.run(on: 1) { RedisFront.databases(in: $0.gateway.catalog).count } == 1)
    try scene.sql(restore)
    try scene.expect(.integer(1))
    scene.cluster.advance(seconds: 5)
    #expect(try scene.call(on: 3).trips == 0)
  }

  @Test("move to every node, unless a user has placed them")
  func placed() throws {
    let scene = try Scene()
    try scene.load(edition: 1)
    #expect(try scene.tablespace() == "pg_reference")
    try scene.sql("ALTER TABLE kv_functions.data SET TABLESPACE west")
    #expect(try scene.tablespace() == "west")
    #expect(try scene.call(on: 3).trips == 1)
    try scene.sql("ALTER TABLE kv_functions.data SET TABLESPACE pg_default")
    #expect(try scene.tablespace() == "pg_reference")
    #expect(try scene.call(on: 3) == (.integer(1), 0))
  }

  @Test("stay where they are in one region, and under a rule that names places", arguments: ["west", "east"])
  func stay(east: String) throws {
    let scene = try Scene(east: east)
    if east != "west" { try scene.sql("ALTER TABLESPACE pg_default SET (\(Scene.rule("west")))") }
    try scene.load(edition: 1)
    #expect(try scene.tablespace() == "pg_default")
  }
}
