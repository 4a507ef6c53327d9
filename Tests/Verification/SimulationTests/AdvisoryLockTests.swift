import Node
import Sessions
import Simulation
import Testing
import Values

@Suite("Advisory locks")
struct AdvisoryLockTests {
  @Test("go on when the leader of their tablet is lost, and end with their own node", arguments: 1...3)
  func holders(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    // The first lock brings the table.
    _ = try cluster.run(on: 1) { try await $0.run("SELECT pg_advisory_lock(1)", timeout: "20s") }
    let leader = try #require(try cluster.members.first { try Self.leads($0, cluster) })
    let (holder, other) = (leader % 3 + 1, (leader + 1) % 3 + 1)
    let session = try cluster.run(on: holder) { core in
      let session = try await core.openSession(timeout: "20s")
      _ = try await session.run("SELECT pg_advisory_lock(7)")
      return session
    }
    #expect(try !Self.isFree(on: other, cluster))
    #expect(try OpenSession(on: other, of: cluster).run("SELECT count(*) FROM sys.advisory_locks") == "0")
    cluster.crash(leader)
    #expect(try !Self.isFree(on: other, cluster), "SEED=\(seed)")
    // Longer than a silent transaction is left alone.
    cluster.world.advance(nanoseconds: 10_000_000_000)
    #expect(try !Self.isFree(on: other, cluster), "SEED=\(seed)")
    try cluster.start(leader)
    cluster.crash(holder)
    var seconds = 0
    while try !Self.isFree(on: other, cluster) {
      cluster.world.advance(nanoseconds: 1_000_000_000)
      seconds += 1
      try #require(seconds < 30, "SEED=\(seed)")
    }
    withExtendedLifetime(session) {}
  }

  @Test("of two sessions that wait for each other are a deadlock")
  func deadlock() throws {
    let cluster = SimulatedCluster(seed: 2)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let states = try cluster.run(on: 1) { core in
      let sessions = [try await core.openSession(timeout: "30s"), try await core.openSession(timeout: "30s")]
      _ = try await sessions[0].run("SELECT pg_advisory_lock(1)")
      _ = try await sessions[1].run("SELECT pg_advisory_lock(2)")
      return await withTaskGroup(of: String.self) { group in
        for (session, key) in zip(sessions, [2, 1]) {
          group.addTask {
            do throws(SQLError) {
              _ = try await session.run("SELECT pg_advisory_lock(\(key))")
              return "has it"
            } catch {
              // The other one may go on.
              await session.terminate()
              return error.state == .deadlockDetected ? "deadlock" : "\(error)"
            }
          }
        }
        return await group.reduce(into: [String]()) { $0.append($1) }
      }
    }
    #expect(states.sorted() == ["deadlock", "has it"])
  }

  @Test("keep their modes when the leader is lost, and two shared ones that both become exclusive are a deadlock")
  func modes() throws {
    let cluster = SimulatedCluster(seed: 5)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    _ = try cluster.run(on: 1) { try await $0.run("SELECT pg_advisory_lock(1)", timeout: "20s") }
    let leader = try #require(try cluster.members.first { try Self.leads($0, cluster) })
    let first = try OpenSession(on: leader % 3 + 1, of: cluster)
    let second = try OpenSession(on: (leader + 1) % 3 + 1, of: cluster)
    func call(_ name: String, in session: OpenSession) throws -> Bool {
      try session.run("SELECT pg_\(name)(7)::int::int8") == "1"
    }
    #expect(try call("try_advisory_lock_shared", in: first) && call("try_advisory_lock", in: first))
    cluster.crash(leader)
    cluster.advance(seconds: 10)
    #expect(try !call("try_advisory_lock_shared", in: second))
    #expect(try call("advisory_unlock", in: first))
    #expect(try !call("try_advisory_lock", in: second) && call("try_advisory_lock_shared", in: second))

    let upgrade = """
      DO $$ BEGIN PERFORM pg_advisory_lock(7);
      EXCEPTION WHEN deadlock_detected THEN PERFORM pg_advisory_unlock_shared(7); END $$
      """
    for answer in [try first.start(upgrade), try second.start(upgrade)] { _ = try answer() }
    #expect(try call("advisory_unlock", in: first) != call("advisory_unlock", in: second))
  }

  @Test("keep no table from being split, however long they are held")
  func splits() throws {
    let cluster = SimulatedCluster(seed: 3)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let tabletCount = try cluster.run(on: 1) { core in
      let holder = try await core.openSession(timeout: "30s")
      _ = try await holder.run("SELECT pg_advisory_lock(1), pg_advisory_lock(1, 1)")
      _ = try await core.run("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1), (2)", timeout: "30s")
      _ = try await core.run("ALTER TABLE t SPLIT AT VALUES ((2))", timeout: "30s")
      await holder.terminate()
      return try PairTable("t", at: core).tablets.count
    }
    #expect(tabletCount == 2)
  }

  @Test("belong to a database")
  func databases() throws {
    let cluster = SimulatedCluster(seed: 4)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let first = try OpenSession(on: 1, of: cluster)
    try first.run("CREATE DATABASE other")
    let (second, third) = (
      try OpenSession(on: 2, of: cluster, database: "other"), try OpenSession(on: 3, of: cluster, database: "other")
    )
    let attempt = "SELECT pg_try_advisory_lock(7)::int::int8"
    #expect(try [first, second, third].map { try $0.run(attempt) } == ["1", "1", "0"])
  }

  private static func isFree(on node: Int, _ cluster: SimulatedCluster) throws -> Bool {
    let rows = try cluster.run(on: node) { core in
      try await core.run("SELECT pg_try_advisory_xact_lock(7)", timeout: "20s")
    }
    return "\(rows)" == "\([[Datum.bool(true)]])"
  }

  private static func leads(_ node: Int, _ cluster: SimulatedCluster) throws -> Bool {
    try cluster.run(on: node) { core in
      guard let table = core.gateway.catalog.table(schema: "sys", name: "advisory_locks"),
        let tablet = core.gateway.catalog.parts(of: table).first?.tablet.id
      else { return false }
      return await core.tablets.host(of: tablet).isServing(tablet)
    }
  }
}
