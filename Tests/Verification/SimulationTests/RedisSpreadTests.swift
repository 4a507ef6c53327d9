import Node
import RedisServer
import Simulation
import Testing
import Values

@Suite("A Redis database in several tablets")
struct RedisSpreadTests {
  private static let keys = (0..<24).map { "key:\($0)" }

  private func splitScene() throws -> RedisScene {
    let scene = try RedisScene()
    try scene.sql("ALTER TABLE kv0.data SPLIT INTO 6 TABLETS")
    scene.cluster.advance(seconds: 2)
    return scene
  }

  @Test("runs a command on keys with one tag at one leader")
  func tags() throws {
    let scene = try splitScene()
    let transactions = scene.count(.transactions)
    for tag in 0..<8 {
      let keys = (0..<8).map { "job:\($0):{\(tag)}" }
      #expect(try scene.run(["MSET \(keys.map { "\($0) v" }.joined(separator: " "))"]) == ["OK"])
      #expect(try scene.run(["DEL \(keys.dropFirst().joined(separator: " "))"], on: 2) == ["7"])
    }
    #expect(scene.count(.transactions) == transactions)
    #expect(try scene.sql("SELECT length(kv0.get('job:0:{5}'))::int8") == "1")
  }

  @Test("has the pipelines of a node's clients share their batches", arguments: [1, 2, 3])
  func pipelines(node: Int) throws {
    let scene = try splitScene()
    let before = scene.count(.batches)
    let transactions = scene.count(.transactions)
    let pipeline = Self.keys.flatMap { [["INCR", $0], ["GET", $0]] }
    let replies = try scene.cluster.run(on: node) { [registry = scene.cluster.registry] core in
      let front = try #require(registry.front(of: core))
      let tasks = (0..<8).map { _ in
        Task(executorPreference: core.runtime.loops[0]) { try await front.execute(pipeline) }
      }
      var all: [[RedisReply]] = []
      for task in tasks { all.append(try await task.value) }
      return all
    }
    for (number, own) in zip(1..., replies) {
      #expect(own == Self.keys.flatMap { _ in [.integer(number), .bulk(Array("\(number)".utf8))] })
    }
    #expect(scene.count(.batches) - before <= 4 * 6)
    #expect(try scene.run(Self.keys.map { "GET \($0)" }, on: node) == Self.keys.map { _ in "8" })
    #expect(scene.count(.transactions) == transactions)
  }

  @Test("reads a pipeline at the nodes that lead its tablets")
  func spreadLeaders() throws {
    let scene = try RedisScene()
    try scene.sql("ALTER TABLE kv0.data SPLIT INTO 6 TABLETS")
    try scene.sql("ALTER TABLE kv0.data SPLIT INTO 5 TABLETS")
    scene.cluster.advance(seconds: 2)
    let leaderCount =
      Int(try scene.sql("SELECT count(DISTINCT leader) FROM sys.tablets WHERE table_name = 'data'")) ?? 0
    try #require(leaderCount > 1)
    try scene.run(Self.keys.map { "SET \($0) \($0)" })
    let before = (batches: scene.count(.batches), transactions: scene.count(.transactions))
    #expect(try scene.run(Self.keys.map { "GET \($0)" }, on: 2) == Self.keys)
    #expect(scene.count(.batches) == before.batches + leaderCount)
    #expect(scene.count(.transactions) == before.transactions)
  }

  @Test("shows no later write of a pipeline that waits for a lock, and holds up no other one")
  func lockedKey() throws {
    let scene = try splitScene()
    let holder = try OpenSession(on: 2, of: scene.cluster)
    try holder.run("BEGIN; SELECT kv0.set('key:1', '5')")
    let waiting = try scene.start(Self.keys.map { "INCR \($0)" })
    #expect(try scene.run((0..<24).map { "INCR other:\($0)" }) == Self.keys.map { _ in "1" })
    #expect(try scene.run(Self.keys.dropFirst().map { "GET \($0)" }, on: 3) == Self.keys.dropFirst().map { _ in "nil" })
    try holder.run("COMMIT")
    #expect(try waiting() == Self.keys.map { $0 == "key:1" ? "6" : "1" })
  }

  @Test("answers a pipeline in order that meets an expired key, a wrong type and a large value")
  func declinedRequests() throws {
    let scene = try splitScene()
    try scene.run(Self.keys.map { "SET \($0) 1" } + ["PEXPIRE key:2 1", "SETRANGE large 2000000 x", "LPUSH list x"])
    scene.cluster.advance(seconds: 1)
    #expect(try scene.run(Self.keys.map { "GET \($0)" }) == Self.keys.map { $0 == "key:2" ? "nil" : "1" })
    let replies = try scene.run(
      Self.keys.prefix(3).map { "INCR \($0)" } + ["INCR list", "COPY large {large}2"]
        + Self.keys.map { "INCR \($0)" })
    #expect(replies.prefix(5).map { $0.prefix(9) } == ["2", "2", "1", "WRONGTYPE", "1"])
    #expect(Array(replies.dropFirst(5)) == ["3", "3", "2"] + Self.keys.dropFirst(3).map { _ in "2" })
  }

  @Test("pages, counts and draws among many keys with one tag")
  func largeTag() throws {
    let scene = try splitScene()
    let names = (0..<1_500).map { "{queue}:\($0)" }
    try scene.run(names.map { "SET \($0) v" })
    let pages = try scene.pages()
    #expect(pages.joined().sorted() == names.sorted())
    #expect(pages.allSatisfy { $0.count < 30 })
    #expect(try scene.run(["DBSIZE"]) == ["1500"])
    try scene.run(["DEL {queue}:7", "SET other v", "SET {queue}:new v PX 3000"])
    let before = scene.count(.readRows)
    #expect(try scene.run(["DBSIZE"]) == ["1501"])
    #expect(scene.count(.readRows) - before < 300)
    scene.cluster.advance(seconds: 4)
    #expect(try scene.run(["DBSIZE"]) == ["1500"])
    #expect(try Set((0..<100).flatMap { _ in try scene.run(["RANDOMKEY"]) }).count > 66)
  }

  @Test("of cluster version 13 gets its tags, while clients write and scan")
  func conversion() throws {
    let scene = try RedisScene(hashesTags: false)
    // An open writer keeps the conversion away until the keys are there.
    let blocker = try OpenSession(on: 1, of: scene.cluster)
    try scene.sql("ALTER TABLE kv0.data SPLIT INTO 3 TABLETS")
    try blocker.run("BEGIN; SELECT count(kv0.set('blocker', 'x'))")
    let names = (0..<200).map { $0 % 2 == 0 ? "{a}\($0)" : "plain\($0)" }
    try scene.run(names.map { "SET \($0) 0" } + ["SADD old \(names.joined(separator: " "))", "RENAME old {a}set"])
    let first = try scene.run(["SCAN 0 COUNT 100"])
    try #require(scene.table?.primaryKey.hashesTags == false)
    try blocker.run("ROLLBACK")
    var count = 0
    while scene.table?.primaryKey.hashesTags != true {
      count += 1
      try #require(count < 5_000)
      let pipeline = ["INCR {a}0", "INCR plain1", "SET {a}new\(count) v", "DEL {a}new\(count - 1)"]
      #expect(try scene.run(pipeline, on: 1 + count % 3) == ["\(count)", "\(count)", "OK", count > 1 ? "1" : "0"])
    }
    let all = Set(names + ["{a}set", "{a}new\(count)"])
    #expect(try Set(first.dropFirst()).union(scene.pages(from: first[0]).joined()) == all)
    let before = scene.count(.transactions)
    #expect(try scene.run(["EXISTS \(names.filter { $0.hasPrefix("{") }.joined(separator: " "))"]) == ["100"])
    #expect(scene.count(.transactions) == before)
    #expect(try scene.run(["SCARD {a}set", "DBSIZE", "GET {a}0"]) == ["200", "202", "\(count)"])
    #expect(try scene.sql("SELECT count(*) FROM kv0.sets") == "200")
    #expect(try scene.sql("SELECT count(*) FROM sys.tablets WHERE table_name = 'data'") == "3")
    #expect(try scene.sql("SELECT cardinality(apus_check('kv0.data'))::int8") == "0")
  }
}
