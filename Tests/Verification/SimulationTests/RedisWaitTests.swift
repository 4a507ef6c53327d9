import Keys
import Node
import RedisServer
import Runtime
import Schema
import Simulation
import Synchronization
import Testing
import Transactions

@Suite("What Redis clients wait for, on a simulated cluster")
struct RedisWaitTests {
  private final class Log<Item: Sendable>: Sendable {
    private let items = Mutex<[Item]>([])
    var all: [Item] { items.withLock { $0 } }
    func add(_ item: Item) { items.withLock { $0.append(item) } }
  }

  private let cluster = SimulatedCluster(seed: 90, size: 5)

  init() throws {
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try execute("EXISTS creates")
    try ClusterWatch(cluster).settle()
  }

  private func front(_ node: Int) throws -> RedisFront {
    try #require(cluster.registry.core(of: node).flatMap(cluster.registry.front))
  }

  @discardableResult
  private func execute(_ lines: String..., on node: Int = 1, atomically: Bool = false) throws -> [RedisReply] {
    let front = try front(node)
    return try cluster.run(on: node) { _ in try await front.execute(lines.map(Self.words), atomically: atomically) }
  }

  /// The log gets the reply.
  @discardableResult
  private func begin(_ line: String, on node: Int, log: Log<RedisReply> = Log()) throws -> Log<RedisReply> {
    let front = try front(node)
    try cluster.run(on: node) { core in
      _ = core.runtime.loops[0].spawn { if let all = try? await front.execute([Self.words(line)]) { log.add(all[0]) } }
    }
    return log
  }

  private static func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

  private func milliseconds(of work: () throws -> Void) rethrows -> UInt64 {
    let began = cluster.world.nowNanoseconds
    try work()
    return (cluster.world.nowNanoseconds - began) / 1_000_000
  }

  private func nodes(storingKeys: Bool) throws -> [Int] {
    let catalog = try cluster.run(on: 1) { $0.gateway.catalog }
    let stores = catalog.parts(of: try #require(catalog.table(schema: "kv0", name: "data"))).flatMap(\.tablet.members)
    return cluster.members.filter { stores.contains(NodeID(UInt32($0))) == storingKeys }
  }

  @Test("Blocked clients run no command while they wait")
  func idleClients() throws {
    try execute("XGROUP CREATE events readers $ MKSTREAM")
    let log = Log<RedisReply>()
    for number in 0..<10 {
      try begin("BRPOP high low\(number) 0", on: 2, log: log)
      try begin("XREADGROUP GROUP readers \(number) BLOCK 0 STREAMS events >", on: 2, log: log)
    }
    cluster.advance(seconds: 3)
    let counters = try front(2).counters
    let before = counters[.batches] + counters[.transactions]
    cluster.advance(seconds: 5)
    #expect(counters[.batches] + counters[.transactions] == before)
    try execute("RPUSH high a b", "RPUSH low7 c", "XADD events * d e")
    cluster.advance(seconds: 1)
    #expect(log.all.count == 4)
    try OpenSession(on: 1, of: cluster).run("SELECT kv0.delete('events')")
    cluster.advance(seconds: 2)
    #expect(log.all.count == 13)
  }

  @Test(
    "A blocked client gets its element although the node that pushed it dies before it tells others",
    arguments: [("BLPOP key 0", "RPUSH key a"), ("XREAD BLOCK 0 STREAMS key $", "XADD key * a b")])
  func lostMessage(read: String, write: String) throws {
    let others = try nodes(storingKeys: false)
    let log = try begin(read, on: others[0])
    cluster.advance(seconds: 3)
    cluster.world.network.cut(from: others[1], to: others[0])
    try execute(write, on: others[1])
    cluster.crash(others[1])
    #expect(log.all.isEmpty)
    cluster.advance(seconds: 2)
    #expect(log.all.count == 1)
  }

  @Test(
    "A push does not wait for a transaction that holds another key of its worker",
    arguments: ["BLPOP list held 0", "BLPOP held list 0", "BLMOVE list held LEFT LEFT 0"])
  func heldKey(pop: String) throws {
    let log = Log<RedisReply>()
    for _ in 0..<8 { try begin(pop, on: 1, log: log) }
    cluster.advance(seconds: 2)
    let session = try OpenSession(on: 2, of: cluster)
    try session.run("BEGIN; SELECT kv0.set('held', 'x')")
    for _ in 0..<2 { #expect(try milliseconds { try execute("RPUSH list job") } < 6_000) }
    try session.run("ROLLBACK")
    cluster.advance(seconds: 2)
    #expect(log.all.count == 2)
  }

  @Test("A client that waits to move an element into a list does not stand before those who wait for that list")
  func chainOfLists() throws {
    try begin("BLMOVE todo done LEFT LEFT 0", on: 1)
    let log = try begin("BLPOP done 0", on: 1)
    cluster.advance(seconds: 1)
    try execute("RPUSH done job")
    #expect(log.all.count == 1)
  }

  @Test("A pop gets its turn among transactions that keep its list locked", arguments: ["list", "list other"])
  func contendedList(keys: String) throws {
    try execute("RPUSH list job")
    let lock = "SELECT FROM kv0.data WHERE key = 'list' AND generation = 0 FOR UPDATE; SELECT pg_sleep(0.6)"
    try cluster.run(on: 2) { core in
      for _ in 0..<3 {
        core.runtime.loops[0].spawn { for _ in 0..<20 { _ = try? await core.run(lock, timeout: "60s") } }
      }
    }
    cluster.advance(seconds: 1)
    let log = try begin("BLPOP \(keys) 0", on: 1)
    cluster.advance(seconds: 8)
    #expect(log.all == [.aggregate(.array, [.bulk(Array("list".utf8)), .bulk(Array("job".utf8))])])
  }

  @Test("A subscription is confirmed only when a slow publisher knows of it")
  func slowPublisher() throws {
    let publish = "EVAL return(redis.call('publish',ARGV[1],1)) 1 a"
    let publisher = try nodes(storingKeys: false)[0]
    let ear = try nodes(storingKeys: false)[1]
    let front = try front(ear)
    front.subscribe(to: "first") { _ in }
    try execute(publish + " first", on: publisher)
    cluster.advance(seconds: 1)
    cluster.world.network.stall(from: ear, to: publisher, nanoseconds: 1_300_000_000)
    let heard = Log<String>()
    for channel in ["second", "third"] {
      front.subscribe(to: channel, heard.add)
      try cluster.run(on: ear) { _ in await front.confirmSubscriptions() }
    }
    try execute(publish + " third", on: publisher)
    #expect(heard.all == ["1"])
  }

  @Test("A publisher waits only for the nodes that have a subscriber, or that store its keys")
  func farNode() throws {
    let near = try nodes(storingKeys: true)
    let far = try nodes(storingKeys: false)[0]
    // A slow packet takes up to 50 times a link's latency, which would make the far node a silent one.
    cluster.world.settings.network.slowOneIn = 0
    for node in cluster.members where node != far {
      cluster.world.network.setLatency(from: node, to: far, 100_000_000...100_000_000)
    }
    func publish() throws -> (audience: RedisReply?, waits: Bool) {
      var audience: RedisReply?
      let times = try (0..<3).map { _ in
        try milliseconds { audience = try execute("EVAL return(redis.call('publish','news',1)) 1 a", on: near[0])[0] }
      }
      return (audience, times.allSatisfy { $0 >= 100 })
    }
    let heard = Log<String>()
    try front(far).subscribe(to: "other news", heard.add)
    _ = try publish()
    cluster.advance(seconds: 1)
    #expect(try publish() == (.integer(0), false))
    try front(near[1]).subscribe(to: "news", heard.add)
    cluster.advance(seconds: 1)
    #expect(try publish() == (.integer(1), false))
    try front(far).subscribe(to: "news", heard.add)
    cluster.advance(seconds: 1)
    #expect(try publish() == (.integer(2), true))
    cluster.crash(far)
    try cluster.start(far)
    try front(far).subscribe(to: "news", heard.add)
    cluster.advance(seconds: 3)
    #expect(try publish() == (.integer(2), true))
    #expect(heard.all.count == 15)
  }

  @Test(
    "A client that caches a key hears of its change, and of no other",
    arguments: [
      "SET key new", "DEL key", "SELECT kv0.set('key', 'new')", "TRUNCATE kv0.data", "expiry", "expiry of a field",
      "partition",
    ])
  func invalidation(change: String) throws {
    try execute("HSET key a 1 b 2", "EXPIRE key \(change == "expiry" ? 4 : 1_000)")
    if change == "expiry of a field" { try execute("HEXPIRE key 4 FIELDS 1 a") }
    let log = Log<[String]?>()
    let front = try front(2)
    try cluster.run(on: 2) { _ in try await front.track(["HGETALL", "key"], cache: { _ in }, invalidate: log.add) }
    try execute("SET other 1", "HLEN key")
    cluster.advance(seconds: 2)
    #expect(log.all.isEmpty)
    switch change.prefix(3) {
    case "exp": break
    case "par": cluster.world.network.partition([[2], [1, 3, 4, 5]])
    case "SEL", "TRU": try OpenSession(on: 1, of: cluster).run(change)
    default: try execute(change)
    }
    cluster.advance(seconds: 3)
    #expect(log.all == [change == "partition" || change.hasPrefix("TRU") ? nil : ["key"]])
  }
}
