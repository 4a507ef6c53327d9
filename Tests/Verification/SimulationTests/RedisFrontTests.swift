import Node
import RedisServer
import Runtime
import Simulation
import Synchronization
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

  @Test("lose no element of a redelivered list when the popping node dies, and repeat none otherwise")
  func redelivery() throws {
    try OpenSession(on: 1, of: cluster).run("ALTER DATABASE apus SET redis.apus_redelivered_lists = 'queue:*'")
    let pop = [["BRPOP", "queue:a", "1"]]
    try execute([["LPUSH", "queue:a", "x"]])
    #expect(try execute(pop, on: 2) == [.aggregate(.array, [.bulk(Array("queue:a".utf8)), .bulk([120])])])
    cluster.advance(seconds: 1)
    #expect(try rowCount() == 0)
    var savedCount = 0
    for node in cluster.members {
      try execute([["DEL", "queue:a"], ["LPUSH", "queue:a", "a", "b"]])
      let before = recordCount
      try cluster.run(on: node) { [registry = cluster.registry] core in
        _ = core.runtime.loops[0].spawn { _ = try? await registry.front(of: core)?.execute(pop) }
      }
      for _ in 0..<100_000 where recordCount == before { cluster.world.advance(nanoseconds: 10_000) }
      cluster.crash(node)
      try cluster.start(node)
      cluster.advance(seconds: 6)
      if try execute([["LLEN", "queue:a"]]) == [.integer(1)] { savedCount += 1 }
      cluster.advance(seconds: 6)
      try sweep()
      #expect(try execute([["LRANGE", "queue:a", "0", "-1"]]) == [.aggregate(.array, [.bulk([98]), .bulk([97])])])
    }
    #expect(savedCount > 0)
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

  @Test(
    "run scripts on hot keys, also absent ones, in batches where they can, and publish in order",
    arguments: [false, true])
  func hotScripts(isSplit: Bool) throws {
    if isSplit { try OpenSession(on: 1, of: cluster).run("ALTER TABLE kv0.data SPLIT INTO 2 TABLETS") }
    let script = """
      redis.call('zadd', KEYS[1], 0, ARGV[1])
      local count = #redis.call('zrange', KEYS[1], 0, -1)
      return count * redis.call('publish', 'counts', count)
      """
    final class Heard: Sendable { let all = Mutex<[String]>([]) }
    let heard = Heard()
    let fronts = cluster.members.compactMap(cluster.registry.core).map {
      ($0.runtime.loops[0], cluster.registry.front(of: $0))
    }
    fronts[2].1?.subscribe(to: "counts") { text in heard.all.withLock { $0.append(text) } }
    let replies = try cluster.run(on: 1) { _ in
      let tasks = (0..<12).map { number in
        Task(executorPreference: fronts[number % 3].0) {
          try await fronts[number % 3].1?.execute([["EVAL", script, "6", "z", "a", "b", "c", "d", "e", "\(number)"]])
        }
      }
      var replies: [RedisReply] = []
      for task in tasks { replies += try await task.value ?? [] }
      return replies
    }
    #expect((1...12).allSatisfy { replies.contains(.integer($0)) })
    #expect(heard.all.withLock { $0 } == (1...12).map { "\($0)" })
    #expect(fronts.allSatisfy { $0.1?.counters[.unorderedMessages] == 0 })
    #expect(fronts.reduce(0) { $0 + ($1.1?.counters[.transactions] ?? 0) } == (isSplit ? 12 : 0))
  }

  @Test(
    "never find a key expired that a slower writer keeps, however slow they read",
    arguments: [["EXISTS"], ["EXISTS", "a", "b", "c", "d"], ["KEYS"]])
  func keptAtItsDeadline(read: [String]) throws {
    _ = try cluster.run(on: 1) { try await $0.run("ALTER TABLE kv0.data SPLIT INTO 3 TABLETS", timeout: "60s") }
    let rounds = try cluster.run(on: 2) { [registry = cluster.registry] core in
      let front = try #require(registry.front(of: core))
      var rounds: [(wasKept: Bool, wasMissed: Bool)] = []
      for round in 0..<24 {
        let key = "lease \(round)"
        let now = Int(core.clock.now().microseconds / 1000)
        _ = try await front.execute([["SET", key, "x", "PXAT", "\(now + 200)"]])
        let left = max(0, now + 200 - Int(core.clock.now().microseconds / 1000))
        await core.runtime.sleep(nanoseconds: UInt64(max(0, left * 1_000 - 1_000 * (round / 2) + 1_000)) * 1_000)
        // Odd rounds write in a transaction across tablets.
        let others = round % 2 == 0 ? [] : [["DEL", "a", "b", "c", "d"]]
        async let kept = front.execute([["PERSIST", key]] + others, atomically: true)[0]
        var wasMissed = false
        while core.clock.now().microseconds / 1000 < now + 206 {
          wasMissed =
            try await [.integer(0), .aggregate(.array, [])].contains(front.execute([read + [key]])[0]) || wasMissed
          await core.runtime.sleep(nanoseconds: 300_000)
        }
        rounds.append((try await kept == .integer(1), wasMissed))
      }
      return rounds
    }
    #expect(!rounds.contains { $0.wasKept && $0.wasMissed })
    #expect(rounds.contains { $0.wasKept } && rounds.contains { $0.wasMissed })
  }

  @Test("see no other client's key come while a MULTI that writes walks over all keys")
  func walksInWrites() throws {
    let replies = try cluster.run(on: 2) { [registry = cluster.registry] core in
      let front = try #require(registry.front(of: core))
      let writer = Task(executorPreference: core.runtime.loops[0]) {
        var count = 0
        while !Task.isCancelled { count += try await front.execute([["SET", "new \(count)", "x"]]).count }
      }
      defer { writer.cancel() }
      let commands = [["DBSIZE"], ["SET", "own", "x"]] + Array(repeating: ["DBSIZE"], count: 30)
      async let rival = front.execute([["DEL", "none"], ["RANDOMKEY"]], atomically: true)
      let replies = try await front.execute(commands, atomically: true)
      #expect(try await rival.count == 2)
      return replies
    }
    guard case .integer(let before) = replies[0] else { throw cluster.failed("DBSIZE has replied \(replies[0])") }
    #expect(replies.dropFirst(2) == Array(repeating: .integer(before + 1), count: 30)[...])
  }

  @Test(
    "leave a schema to a restore only while no user has changed it",
    arguments: [
      "GRANT USAGE ON SCHEMA kv0 TO PUBLIC", "GRANT SELECT (key) ON kv0.data TO PUBLIC",
      "COMMENT ON TABLE kv0.data IS 'ours'", "ALTER VIEW kv0.strings RENAME TO bags",
      "CREATE OR REPLACE FUNCTION kv0.get(key text) RETURNS text LANGUAGE sql AS 'SELECT $1'",
      "DROP VIEW kv0.sets; CREATE VIEW kv0.sets AS SELECT 1",
      "DROP FUNCTION kv0.delete(text); CREATE FUNCTION kv0.delete(text) RETURNS text LANGUAGE sql AS 'SELECT $1'",
    ])
  func changedSchema(change: String) throws {
    func count() throws -> Int { try cluster.run(on: 1) { RedisFront.databases(in: $0.gateway.catalog).count } }
    try OpenSession(on: 1, of: cluster).run("TRUNCATE kv0.data")
    #expect(try count() == 1)
    try OpenSession(on: 1, of: cluster).run(change)
    #expect(try count() == 0)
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
    cluster.world.advance(nanoseconds: 10_000_000_000)
    try sweep()
    #expect(try rowCount() == 4)
    #expect(try execute([["SMEMBERS", "again"]]) == [.aggregate(.set, [.bulk(Array("new".utf8))])])
  }
}
