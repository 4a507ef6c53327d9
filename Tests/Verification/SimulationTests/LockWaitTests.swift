import Node
import Simulation
import Tablet
import Testing
import Values

@Suite("Waits for row locks")
struct LockWaitTests {
  @Test("are no deadlock when leadership transfers reorder their queue", arguments: 1...3)
  func reorderedQueue(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    let holder = try OpenSession(on: 1, of: cluster)
    try holder.run("INSERT INTO t VALUES (1, 0)")
    try holder.run("BEGIN; UPDATE t SET v = v + 1 WHERE k = 1")
    let waiters = try (0..<6).map { number in
      defer { cluster.world.advance(nanoseconds: 50_000_000) }
      return try OpenSession(on: number % 3 + 1, of: cluster).start("BEGIN; UPDATE t SET v = v + 1 WHERE k = 1; COMMIT")
    }
    for _ in 0..<3 {
      cluster.advance(seconds: 2)
      cluster.handOver(from: try cluster.leaderOfTable())
    }
    cluster.advance(seconds: 2)
    try holder.run("COMMIT")
    for waiter in waiters { _ = try waiter() }
    #expect(try holder.run("SELECT v FROM t") == "7", "SEED=\(seed)")
  }

  @Test("that form a cycle over two nodes end within two seconds", arguments: 1...3)
  func deadlock(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    let (older, younger) = (try OpenSession(on: 1, of: cluster), try OpenSession(on: 2, of: cluster))
    try older.run("CREATE TABLE u AS SELECT 0 v; INSERT INTO t VALUES (1, 0)")
    try older.run("BEGIN; UPDATE t SET v = 1")
    // Each node's own clock tells the age of its transactions, and the clocks differ.
    cluster.advance(seconds: 1)
    try younger.run("BEGIN; UPDATE u SET v = 2")
    let survivor = try older.start("UPDATE u SET v = 1; COMMIT")
    let began = cluster.world.nowNanoseconds
    let error = #expect(throws: SQLError.self) { try younger.run("UPDATE t SET v = 2") }
    #expect(error?.state == SQLState(code: "40P01"))
    #expect(cluster.world.nowNanoseconds - began < 2_000_000_000, "SEED=\(seed)")
    try younger.run("ROLLBACK")
    _ = try survivor()
  }

  @Test("behind a migration end in its refusal if that revokes the privilege")
  func revoked() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let owner = try OpenSession(on: 1, of: cluster)
    let user = try OpenSession(on: 1, of: cluster)
    try owner.run("INSERT INTO t VALUES (1, 0); CREATE ROLE app; GRANT ALL ON t TO app")
    try user.run("SET ROLE app")
    try owner.run("BEGIN; ALTER TABLE t ADD COLUMN w int; REVOKE UPDATE ON t FROM app")
    let update = try user.start("UPDATE t SET v = v + 1 WHERE k = 1")
    cluster.advance(seconds: 1)
    try owner.run("COMMIT")
    let error = #expect(throws: SQLError.self) { try update() }
    #expect(error?.state == .insufficientPrivilege)
  }

  @Test("keep no answers of other sessions in the retry table")
  func retryTable() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let (holder, writer) = (try OpenSession(on: 1, of: cluster), try OpenSession(on: 1, of: cluster))
    try writer.run("INSERT INTO t VALUES (1, 0)")
    try holder.run("SELECT FROM pg_advisory_lock(1)")
    let waiter = try OpenSession(on: 1, of: cluster).start("SELECT FROM pg_advisory_lock(1)")
    cluster.advance(seconds: 1)
    for _ in 0..<30 {
      try writer.run("UPDATE t SET v = v + 1 WHERE k = 1")
      try writer.run("BEGIN; UPDATE t SET v = v + 1 WHERE k = 1; COMMIT")
    }
    let remembered = try cluster.run(on: try cluster.leaderOfTable()) { core in
      let tablet = try PairTable("t", at: core).tablets[0]
      return await core.tablets.host(of: tablet).rememberedRequests(of: tablet).count
    }
    #expect(remembered < 80, "bytes")
    try holder.run("SELECT FROM pg_advisory_unlock(1)")
    _ = try waiter()
  }

  @Test("have no end without lock_timeout, at the leader's node and elsewhere")
  func withoutTimeout() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 4)
    let holder = try OpenSession(on: 1, of: cluster)
    try holder.run("INSERT INTO t SELECT generate_series(1, 3), 0")
    try holder.run("BEGIN; UPDATE t SET v = 1; INSERT INTO t VALUES (4, 1)")
    let statements = [
      "UPDATE t SET v = v + 1 WHERE k = 1", "UPDATE t SET v = v + 1 WHERE k BETWEEN 2 AND 2",
      "DELETE FROM t WHERE k = 3", "INSERT INTO t VALUES (4, 0) ON CONFLICT (k) DO UPDATE SET v = t.v + 1",
      "INSERT INTO t VALUES (4, 0) ON CONFLICT DO NOTHING", "SELECT FROM t WHERE k = 1 FOR SHARE",
    ]
    let waiters = try cluster.members.flatMap { node in
      try statements.map { try OpenSession(on: node, of: cluster).start($0) }
    }
    // Longer than a router insists on one request.
    cluster.advance(seconds: 75)
    #expect(try holder.run("SELECT count(*) FROM sys.transactions WHERE is_waiting") == "\(waiters.count)")
    try holder.run("COMMIT")
    for waiter in waiters { _ = try waiter() }
    #expect(try holder.run("SELECT k, v FROM t ORDER BY k") == "1 4 2 4 4 4")
  }
}
