import Node
import Schema
import Simulation
import Tablet
import Testing

@Suite("A client that is idle or waits")
struct IdleClientTests {
  /// What one session has done before it falls idle, and the statement in which a second one then waits.
  private static let clients: [(idle: String, waiting: String?)] = [
    ("SELECT FROM pg_advisory_lock(1)", "SELECT FROM pg_advisory_lock(1)"),
    ("BEGIN; UPDATE t SET v = 1 WHERE k = 2", "UPDATE t SET v = 2 WHERE k = 2"),
    ("BEGIN; SELECT FROM t WHERE k = 2 FOR UPDATE", "BEGIN; DELETE FROM t WHERE k = 2; COMMIT"),
    ("BEGIN; INSERT INTO u VALUES (1)", "ALTER TABLE u ADD v int"),
    ("BEGIN; CREATE TABLE w (k int)", "CREATE TABLE IF NOT EXISTS w (k int)"),
    ("BEGIN ISOLATION LEVEL SERIALIZABLE; DECLARE c CURSOR FOR SELECT v FROM t; MOVE 1 IN c", nil),
  ]

  @Test("keeps no answers, log or decisions of other sessions", arguments: clients.indices)
  func pinsNothing(client: Int) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let node = try cluster.leaderOfTable()
    let (idle, writer) = (try OpenSession(on: node, of: cluster), try OpenSession(on: node, of: cluster))
    try writer.run("CREATE TABLE u (k bigint); CREATE TABLE other (k bigint)")
    try writer.run("INSERT INTO t VALUES (1, 0), (2, 0)")
    try idle.run(Self.clients[client].idle)
    let waiter = try Self.clients[client].waiting.map { try OpenSession(on: node, of: cluster).start($0) }
    // A lone statement waits for a while before it gets a transaction.
    cluster.advance(seconds: 12)
    for _ in 0..<40 {
      try writer.run("UPDATE t SET v = v + 1 WHERE k = 1")
      try writer.run("BEGIN; INSERT INTO other VALUES (1); UPDATE t SET v = v + 1 WHERE k = 1; COMMIT")
    }
    try writer.run("BEGIN")
    for _ in 0..<40 { try writer.run("UPDATE t SET v = v + 1 WHERE k = 1") }
    cluster.advance(seconds: 2)
    let kept = try cluster.run(on: node) { core in
      let tablet = try PairTable("t", at: core).tablets[0]
      let host = core.tablets.host(of: tablet)
      return (
        retryBytes: await host.rememberedRequests(of: tablet).count, answers: await host.answerCount(of: tablet),
        unresolved: await host.views { _ in 0 }.reduce(0) { $0 + $1.unresolvedCount },
        segments: core.log.metrics.segments
      )
    }
    #expect(kept.retryBytes < 120 && kept.answers < 15 && kept.unresolved < 5 && kept.segments < 6, "\(kept)")
    try writer.run("COMMIT")
    try idle.run("ROLLBACK; SELECT FROM pg_advisory_unlock_all()")
    _ = try waiter?()
  }

  @Test("keeps no old row versions for an advisory lock, a channel or a prepared statement")
  func holdsNoHistory() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let idle = try OpenSession(on: 1, of: cluster)
    try idle.run("SET default_transaction_isolation = serializable; LISTEN news; PREPARE p AS SELECT v FROM t")
    try idle.run("EXECUTE p; SELECT FROM pg_advisory_lock(1)")
    #expect(try OpenSession(on: 2, of: cluster).run("SELECT count(*) FROM sys.history_holds") == "0")
  }
}
