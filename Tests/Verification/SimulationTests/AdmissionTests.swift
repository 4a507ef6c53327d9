import Keys
import Node
import RedisServer
import Runtime
import Scheduling
import Schema
import Sessions
import Simulation
import Synchronization
import Tablet
import Testing
import Transport
import Values

@Suite("A node with more clients than it can serve")
struct AdmissionTests {
  /// Calls that continue some work, so that a full queue does not refuse them.
  private final class Calls: Sendable {
    let ended = Atomic(0)
    let refused = Atomic(0)

    init(_ count: Int, of service: UInt8, from core: NodeCore, to node: Int) {
      for _ in 0..<count {
        core.runtime.loops[0].spawn {
          do throws(TransportError) {
            _ = try await core.transport.call(
              service, [], to: NodeID(UInt32(node)), timeoutNanoseconds: 70_000_000_000, origin: .unknown)
          } catch {
            if error == .overloaded { self.refused.add(1, ordering: .relaxed) }
          }
          self.ended.add(1, ordering: .relaxed)
        }
      }
    }

    var endedCount: Int { ended.load(ordering: .relaxed) }
    var refusedCount: Int { refused.load(ordering: .relaxed) }
  }

  private struct Scene {
    let cluster: SimulatedCluster
    let leader: Int

    init(seed: UInt64, queueLengthMax: Int) throws {
      cluster = SimulatedCluster(seed: seed)
      cluster.queueLengthMax = queueLengthMax
      try cluster.startAll()
      let watch = ClusterWatch(cluster)
      try watch.settle()
      let table = "CREATE TABLE t (k bigint PRIMARY KEY, v bigint); INSERT INTO t VALUES (1, 0)"
      try OpenSession(on: 1, of: cluster).run(table)
      try OpenSession(on: 1, of: cluster).run("CREATE DATABASE other")
      try OpenSession(on: 1, of: cluster, database: "other").run(table)
      try watch.settle()
      leader = try cluster.leaderOfTable()
    }

    func terms() throws -> [UInt64] { try cluster.run(on: leader) { await $0.tablets.status().map(\.term) } }

    func waiting(_ source: WorkSource) -> Int {
      cluster.registry.core(of: leader)?.scheduler.counts[source]?.waiting ?? 0
    }

    func refused(_ source: WorkSource) -> Int {
      cluster.registry.core(of: leader)?.scheduler.counts[source]?.refused ?? 0
    }

    func flood(_ sql: String, clients: Int, at node: Int? = nil) -> Flood {
      Flood(of: clients, .sql(sql, database: "apus"), at: node ?? leader, of: cluster)
    }

    func milliseconds(of sql: String, in session: OpenSession) throws -> UInt64 {
      let began = cluster.world.nowNanoseconds
      try session.run(sql)
      return (cluster.world.nowNanoseconds - began) / 1_000_000
    }

    func end(_ flood: Flood) -> Flood.Tally {
      flood.stop()
      cluster.world.starve(leader, jobNanoseconds: 0)
      cluster.world.run(until: { flood.tally.runningClients == 0 }, limitNanoseconds: 120_000_000_000)
      #expect(flood.tally.runningClients == 0)
      #expect(flood.tally.failures == [])
      return flood.tally
    }
  }

  private static let report = "SELECT count(*) FROM t, generate_series(1, 3) WHERE v::text ~ '.'"

  @Test("keeps its tablets, refuses what its queue cannot hold, and serves other databases and open transactions")
  func sqlFlood() throws {
    let scene = try Scene(seed: 1, queueLengthMax: 400)
    let other = try OpenSession(on: scene.leader, of: scene.cluster, database: "other")
    let open = try OpenSession(on: scene.leader, of: scene.cluster)
    try open.run("BEGIN")
    let terms = try scene.terms()
    scene.cluster.world.starve(scene.leader, jobNanoseconds: 500_000)
    let flood = scene.flood(Self.report, clients: 450)
    scene.cluster.advance(seconds: 6)
    #expect(scene.waiting(.sql(database: "apus")) > 300)
    #expect(try scene.milliseconds(of: "UPDATE t SET v = 1 WHERE k = 1", in: other) < 500)
    #expect(try scene.milliseconds(of: "UPDATE t SET v = 1 WHERE k = 1; COMMIT", in: open) < 500)
    #expect(try scene.terms() == terms)
    let tally = scene.end(flood)
    #expect(tally.refused > 0 && tally.answered > 0)
  }

  @Test("does the same for Redis clients")
  func redisFlood() throws {
    let scene = try Scene(seed: 2, queueLengthMax: 100)
    let first = Flood(of: 1, .redis(["INCR", "n"]), at: scene.leader, of: scene.cluster)
    scene.cluster.world.run(until: { first.tally.answered > 0 }, limitNanoseconds: 60_000_000_000)
    let earlier = scene.end(first).answered
    scene.cluster.advance(seconds: 5)
    let terms = try scene.terms()
    scene.cluster.world.starve(scene.leader, jobNanoseconds: 500_000)
    let flood = Flood(of: 200, .redis(["INCR", "n"]), at: scene.leader, of: scene.cluster)
    scene.cluster.advance(seconds: 4)
    #expect(try scene.terms() == terms)
    let tally = scene.end(flood)
    #expect(tally.refused > 0)
    // No refused command has had an effect.
    let replies = try scene.cluster.run(on: scene.leader) { [registry = scene.cluster.registry] core in
      try await registry.front(of: core)?.execute([["INCRBY", "n", "0"]])
    }
    #expect(replies == [.integer(earlier + tally.answered)])
  }

  @Test("queues the requests of other nodes by their database")
  func floodThroughPeer() throws {
    let scene = try Scene(seed: 3, queueLengthMax: 1_000)
    let gateway = scene.leader % 3 + 1
    let other = try OpenSession(on: gateway, of: scene.cluster, database: "other")
    let terms = try scene.terms()
    scene.cluster.world.starve(scene.leader, jobNanoseconds: 500_000)
    let flood = scene.flood("SELECT v FROM t WHERE k = 1", clients: 300, at: gateway)
    scene.cluster.advance(seconds: 3)
    // The requests come in waves.
    let isQueued = { scene.waiting(.peers(DatabaseTag(of: "apus"))) > 50 }
    #expect(scene.cluster.world.run(until: isQueued, limitNanoseconds: 1_000_000_000))
    #expect(try scene.milliseconds(of: "SELECT v FROM t WHERE k = 1", in: other) < 300)
    #expect(try scene.terms() == terms)
    #expect(scene.end(flood).answered > 300)
  }

  @Test("refuses new statements of other nodes, which then have no effect, and no open transaction")
  func refusalByLeader() throws {
    let scene = try Scene(seed: 6, queueLengthMax: 30)
    let gateway = scene.leader % 3 + 1
    let open = try OpenSession(on: gateway, of: scene.cluster)
    try open.run("CREATE SEQUENCE s START 10; COMMIT; BEGIN; UPDATE t SET v = v + 1 WHERE k = 1")
    let terms = try scene.terms()
    scene.cluster.world.starve(scene.leader, jobNanoseconds: 500_000)
    let writes = scene.flood("INSERT INTO t VALUES (nextval('s'), 0)", clients: 60, at: gateway)
    let reads = scene.flood("SELECT v FROM t WHERE k = 2", clients: 100, at: gateway)
    scene.cluster.advance(seconds: 2)
    for _ in 0..<10 { try open.run("UPDATE t SET v = v + 1 WHERE k = 1") }
    try open.run("COMMIT")
    #expect(try scene.terms() == terms)
    reads.stop()
    let (written, read) = (scene.end(writes), scene.end(reads))
    #expect(written.refused > 0 && read.refused > 0 && written.answered > 0)
    #expect(scene.refused(.peers(DatabaseTag(of: "apus"))) > 0)
    #expect(try open.run("SELECT count(*) - 1, sum(v)::bigint FROM t") == "\(written.answered) 11")
  }

  @Test("refuses any request of another node that has waited for 3 s")
  func expiry() throws {
    let scene = try Scene(seed: 9, queueLengthMax: 10)
    let gateway = try #require(scene.cluster.registry.core(of: scene.leader % 3 + 1))
    let leader = try #require(scene.cluster.registry.core(of: scene.leader))
    let service = NodeService.queryPart.rawValue
    let loop = leader.runtime.loops[0]
    leader.transport.handle(service, on: loop) { _, _, _ in
      for _ in 0..<10 { loop.execute {} }
      return []
    }
    scene.cluster.world.starve(scene.leader, jobNanoseconds: 500_000)
    let calls = Calls(2_000, of: service, from: gateway, to: scene.leader)
    scene.cluster.advance(seconds: 2)
    #expect(calls.refusedCount == 0)
    scene.cluster.advance(seconds: 3)
    #expect(calls.refusedCount > 0 && calls.endedCount == 2_000)
    #expect(scene.refused(.peers(.unknown)) == calls.refusedCount && scene.waiting(.peers(.unknown)) == 0)
  }

  @Test("keeps a quarter of its calls for commits, and gives up on a transaction's statement after a minute")
  func fullLink() throws {
    let scene = try Scene(seed: 10, queueLengthMax: 1_000)
    let gateway = scene.leader % 3 + 1
    let committing = try OpenSession(on: gateway, of: scene.cluster)
    let continuing = try OpenSession(on: gateway, of: scene.cluster)
    try committing.run("BEGIN; INSERT INTO t VALUES (2, 0); SELECT * FROM t")
    try continuing.run("BEGIN; INSERT INTO t VALUES (3, 0); SELECT * FROM t")
    let leader = try #require(scene.cluster.registry.core(of: scene.leader))
    let slowService = UInt8.max
    leader.transport.handle(slowService, on: leader.runtime.loops[0]) { [runtime = leader.runtime] _, _, _ in
      await runtime.sleep(nanoseconds: 65_000_000_000)
      return []
    }
    let core = try #require(scene.cluster.registry.core(of: gateway))
    let calls = Calls(4_096, of: slowService, from: core, to: scene.leader)
    scene.cluster.advance(seconds: 1)
    #expect(calls.refusedCount == 1_024)
    #expect(try scene.milliseconds(of: "COMMIT", in: committing) < 500)

    func secondsToRefusal(in session: OpenSession) -> UInt64 {
      let began = scene.cluster.world.nowNanoseconds
      let error = #expect(throws: SQLError.self) { try session.run("UPDATE t SET v = 1 WHERE k = 1") }
      #expect(error?.state == .insufficientResources)
      return (scene.cluster.world.nowNanoseconds - began) / 1_000_000_000
    }
    #expect(secondsToRefusal(in: committing) == 0)
    #expect((59...61).contains(secondsToRefusal(in: continuing)))
    scene.cluster.world.run(until: { calls.endedCount == 4_096 }, limitNanoseconds: 20_000_000_000)
    try continuing.run("ROLLBACK")
    #expect(try continuing.run("SELECT max(k), max(v) FROM t") == "2 0")
  }

  @Test("refuses Redis commands that wait for a slow leader, where each database has a queue")
  func redisFloodThroughPeer() throws {
    let scene = try Scene(seed: 7, queueLengthMax: 20)
    let first = Flood(of: 1, .redis(["INCR", "n"]), at: 1, of: scene.cluster)
    scene.cluster.world.run(until: { first.tally.answered > 0 }, limitNanoseconds: 60_000_000_000)
    let earlier = scene.end(first).answered
    scene.cluster.advance(seconds: 5)
    let leader = try scene.cluster.run(on: 1) { core in
      let catalog = core.catalog.current
      let table = try #require(catalog.table(schema: "kv0", name: "data"))
      let leaders = await core.gateway.leaders()
      return Int(try #require(leaders[catalog.parts(of: table)[0].tablet.id]).rawValue)
    }
    let gateway = leader % 3 + 1
    scene.cluster.world.starve(leader, jobNanoseconds: 50_000_000)
    let flood = Flood(of: 100, .redis(["INCR", "n"]), at: gateway, of: scene.cluster)
    scene.cluster.world.run(until: { flood.tally.refused > 0 }, limitNanoseconds: 2_000_000_000)
    scene.cluster.world.starve(leader, jobNanoseconds: 0)
    let tally = scene.end(flood)
    #expect(tally.refused > 0)
    let counts = scene.cluster.registry.core(of: leader)?.scheduler.counts
    #expect(counts?[.peers(DatabaseTag(ofRedis: 0))] != nil)
    let replies = try scene.cluster.run(on: gateway) { [registry = scene.cluster.registry] core in
      try await registry.front(of: core)?.execute([["INCRBY", "n", "0"]])
    }
    #expect(replies == [.integer(earlier + tally.answered)])
  }

  @Test("lets no statement wait without overload, at its node or at its leader")
  func noOverload() throws {
    let scene = try Scene(seed: 8, queueLengthMax: 1_000)
    let flood = scene.flood("SELECT v FROM t WHERE k = 1", clients: 10, at: scene.leader % 3 + 1)
    func waitCount() -> Int {
      scene.cluster.members.compactMap(scene.cluster.registry.core).flatMap(\.scheduler.counts.values)
        .reduce(0) { $0 + $1.waiting }
    }
    scene.cluster.world.run(until: { flood.tally.answered > 600 || waitCount() > 0 }, limitNanoseconds: 9_000_000_000)
    #expect(waitCount() == 0)
    #expect(scene.end(flood).answered > 600)
  }

  @Test("ends a statement's wait at its timeout")
  func timeout() throws {
    let scene = try Scene(seed: 4, queueLengthMax: 1_000)
    let session = try OpenSession(on: scene.leader, of: scene.cluster)
    try session.run("SET statement_timeout = 100")
    scene.cluster.world.starve(scene.leader, jobNanoseconds: 500_000)
    let flood = scene.flood("SELECT 1", clients: 200)
    scene.cluster.advance(seconds: 2)
    let error = #expect(throws: SQLError.self) { try session.run("DELETE FROM t") }
    #expect(error?.message == "canceling statement due to statement timeout")
    _ = scene.end(flood)
    #expect(try session.run("SELECT count(*) FROM t") == "1")
  }

  @Test("does not count statements that sleep or wait for a lock")
  func waiters() throws {
    let scene = try Scene(seed: 5, queueLengthMax: 10)
    let holder = try OpenSession(on: scene.leader, of: scene.cluster)
    try holder.run("BEGIN; UPDATE t SET v = 0 WHERE k = 1")
    let blocked = scene.flood("UPDATE t SET v = v + 1 WHERE k = 1", clients: 50)
    let sleeping = scene.flood("SELECT pg_sleep(3)", clients: 300)
    scene.cluster.advance(seconds: 1)
    #expect(try scene.milliseconds(of: "SELECT v FROM t", in: OpenSession(on: scene.leader, of: scene.cluster)) < 100)
    blocked.stop()
    sleeping.stop()
    try holder.run("COMMIT")
    #expect(scene.end(blocked).refused + scene.end(sleeping).refused == 0)
    #expect(try holder.run("SELECT v FROM t") == "50")
  }

  @Test("keeps a workload's promises")
  func asFault() throws {
    var settings = SimulationRun.Settings(workload: .bank)
    settings.faults = FaultPlan(families: [.overload], intervalNanoseconds: 500_000_000)
    #expect(try SimulationRun.run(seed: 1, settings: settings).faults[.overload] != nil)
  }
}
