import Node
import RedisWire
import Simulation
import Testing
import Values

@Suite("Redis commands on a simulated cluster")
struct RedisFrontTests {
  private let cluster = SimulatedCluster(seed: 47, size: 3)

  init() throws {
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try execute([["EXISTS", "creates the database"]])
  }

  @discardableResult
  private func execute(_ commands: [[String]], on node: Int = 1) throws -> [RedisReply] {
    try cluster.run(on: node) { [registry = cluster.registry] core in
      try await #require(registry.front(of: core)).execute(commands)
    }
  }

  private func sweep() throws {
    for node in cluster.members {
      _ = try cluster.run(on: node) { [registry = cluster.registry] in try await registry.front(of: $0)?.sweep() }
    }
  }

  private func rowCount() throws -> Int64? {
    PairTable.integer(
      try cluster.run(on: 2) { try await $0.run("SELECT count(*) FROM kv0.data", timeout: "30s") }[0][0])
  }

  private var recordCount: Int {
    cluster.members.flatMap { cluster.registry.core(of: $0)?.tablets.hosts ?? [] }.reduce(0) {
      $0 + Int($1.counters.records)
    }
  }

  @Test("share one record of the log, in a pipeline and among the clients of a node")
  func batches() throws {
    for node in cluster.members {
      let before = recordCount
      #expect(
        try execute((0..<16).map { ["SET", "key \($0)", "\(node)"] } + [["GET", "key 0"]], on: node).last
          == .bulk([48 + UInt8(node)]))
      #expect(recordCount == before + 1)
    }
    let before = recordCount
    try cluster.run(on: 2) { [registry = cluster.registry] core in
      let front = try #require(registry.front(of: core))
      await withTaskGroup { group in
        for _ in 0..<20 { group.addTask { _ = try? await front.execute([["INCR", "count"]]) } }
      }
    }
    #expect(try execute([["INCR", "count"]]) == [.integer(21)])
    #expect(recordCount - before <= 6)
  }

  @Test("leave expired keys and deleted collections to the sweeper, which keeps what lives")
  func sweeper() throws {
    let members = (0..<900).map { "\($0)" }
    try execute([
      ["SET", "brief", "x", "PX", "2000"], ["SET", "lasting", "x", "EX", "1000"], ["SADD", "again"] + members,
      ["DEL", "again"], ["SADD", "again", "new"], ["ZADD", "replaced", "1", "a"], ["SET", "replaced", "x"],
      ["RPUSH", "brief list", "a", "b"], ["PEXPIRE", "brief list", "2000"],
    ])
    #expect(try execute([["DBSIZE"]]) == [.integer(5)])
    cluster.world.advance(nanoseconds: 3_000_000_000)
    #expect(
      try execute([["DBSIZE"], ["GET", "brief"], ["LLEN", "brief list"]]) == [.integer(3), .null, .integer(0)])
    #expect(try rowCount() == 910)
    try sweep()
    #expect(try rowCount() == 4)
    #expect(try execute([["SMEMBERS", "again"]]) == [.aggregate(.set, [.bulk(Array("new".utf8))])])
  }
}
