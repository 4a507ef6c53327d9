import Node
import RedisServer
import Runtime
import Schema
import Simulation
import Testing

/// SQL sessions lock heads, and so stop a command at a chosen key while simulated time passes.
@Suite("Redis reads across an expiry")
struct RedisExpiryTests {
  private let cluster = SimulatedCluster(seed: 47, size: 3)

  init() throws {
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try execute([["SET", "gate", "x"], ["MOVE", "gate", "1"]])
    try OpenSession(on: 1, of: cluster).run("ALTER TABLE kv0.data SPLIT INTO 3 TABLETS")
  }

  /// - Returns: what waits for the replies.
  private func start(_ commands: [[String]], atomically: Bool = false) throws -> () throws -> [RedisReply] {
    let task = try cluster.run(on: 2) { [registry = cluster.registry] core in
      let front = try #require(registry.front(of: core))
      return Task(executorPreference: core.runtime.loops[0]) {
        try await front.execute(commands, atomically: atomically)
      }
    }
    return { try cluster.run(on: 2) { _ in try await task.value } }
  }

  @discardableResult
  private func execute(_ commands: [[String]]) throws -> [RedisReply] { try start(commands)() }

  private func lock(_ key: String, in database: Int = 0) throws -> OpenSession {
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("BEGIN")
    try session.run("SELECT version FROM kv\(database).data WHERE key = '\(key)' FOR UPDATE")
    return session
  }

  /// Each table lock raises it.
  private func tableVersion() throws -> UInt32? {
    try cluster.run(on: 2) { $0.gateway.catalog.table(schema: "kv0", name: "data")?.version }
  }

  @Test(
    "show all of a MULTI that has found the key alive",
    arguments: [
      [["DEL", "lease"]], [["RENAME", "lease", "moved"]], [["EXISTS", "lease"]], [["PERSIST", "lease"]],
      [["DEL", "lease"], ["SET", "lease", "anew"]], [["DBSIZE"]],
    ])
  func writerAcrossTheDeadline(first: [[String]]) throws {
    try execute([["SET", "lease", "x", "EX", "2"], ["SET", "gate", "x"]])
    let gate = try lock("gate", in: 1)
    let writer = try start(first + [["SET", "done", "x"], ["MOVE", "gate", "1"]], atomically: true)
    cluster.advance(seconds: 3)
    let reads = [["KEYS", "*"], ["SCAN", "0"], ["DBSIZE"], ["EXISTS", "lease", "done", "a", "b", "c", "d"]]
    let readers = try reads.map { try start([$0]) }
    cluster.advance(seconds: 1)
    try gate.run("ROLLBACK")
    #expect(try writer().last == .integer(0))
    #expect(try readers.flatMap { try $0() } == reads.flatMap { try execute([$0]) })
  }

  @Test(
    "show all of a MULTI that has found a field alive",
    arguments: [["HPERSIST", "h", "FIELDS", "1", "lease"], ["HGET", "h", "lease"], ["HLEN", "h"]])
  func writerAcrossTheDeadlineOfAField(first: [String]) throws {
    try execute([
      ["HSET", "h", "a", "1"], ["HSETEX", "h", "EX", "2", "FIELDS", "1", "lease", "x"], ["SET", "gate", "x"],
    ])
    let gate = try lock("gate", in: 1)
    let writer = try start([first, ["SET", "done", "x"], ["MOVE", "gate", "1"]], atomically: true)
    cluster.advance(seconds: 3)
    let own = [["HGET", "h", "lease"], ["HLEN", "h"], ["HKEYS", "h"]]
    let reads = own.map { [$0] } + own.map { [$0, ["EXISTS", "done", "a", "b", "c", "d"]] }
    let readers = try reads.map { try start($0, atomically: true) }
    cluster.advance(seconds: 1)
    try gate.run("ROLLBACK")
    #expect(try writer().last == .integer(0))
    #expect(try readers.flatMap { try $0() } == reads.flatMap { try start($0, atomically: true)() })
  }

  @Test("show all keys of one deadline or none, however slow they are")
  func slowRead() throws {
    let keys = ["a", "b", "c", "d"]
    try execute([["SET", "old", "x", "PX", "1"]])
    _ = try start(keys.map { ["SET", $0, "x", "EX", "3"] }, atomically: true)()
    let old = try lock("old")
    cluster.advance(seconds: 1)
    let reader = try start([["EXISTS"] + keys, ["GET", "old"], ["EXISTS"] + keys, ["DBSIZE"]], atomically: true)
    cluster.advance(seconds: 4)
    #expect(try execute([["EXISTS"] + keys]) == [.integer(0)])
    try old.run("ROLLBACK")
    #expect(try reader() == [.integer(4), .null, .integer(4), .integer(4)])
  }

  @Test("lock no table while keys keep expiring, and are set anew")
  func steadyExpiries() throws {
    let version = try tableVersion()
    try cluster.run(on: 2) { [registry = cluster.registry] core in
      let front = try #require(registry.front(of: core))
      let writer = Task(executorPreference: core.runtime.loops[0]) {
        for count in 0..<100 {
          _ = try await front.execute([["SET", "once \(count)", "x", "PX", "1"]])
          _ = try await front.execute([["SET", "again \(count % 20)", "x", "PX", "1"]])
          await core.runtime.sleep(nanoseconds: 2_000_000)
        }
      }
      await core.runtime.sleep(nanoseconds: 100_000_000)
      for _ in 0..<20 { _ = try await front.execute([["DBSIZE"]]) }
      try await writer.value
    }
    #expect(try tableVersion() == version)
  }

  @Test("take the table's lock after four stale snapshots", arguments: [3, 4])
  func staleSnapshots(count: Int) throws {
    let (keys, version) = ((0..<count).map { "key \($0)" }, try tableVersion())
    try execute(keys.enumerated().map { ["SET", $1, "x", "EX", "\(2 + 4 * $0)"] } + [["SET", "lasting", "x"]])
    let sessions = try keys.map { try lock($0) }
    cluster.advance(seconds: 3)
    let reader = try start([["DBSIZE"]])
    // Each snapshot waits for one key, and the next key expires meanwhile.
    for (key, session) in zip(keys, sessions) {
      cluster.advance(seconds: 4)
      try session.run("DELETE FROM kv0.data WHERE key = '\(key)'; COMMIT")
    }
    #expect(try reader() == [.integer(1)])
    #expect(try (tableVersion() == version) == (count == 3))
  }
}
