import RedisServer
import Simulation
import Testing
import Values

/// All ways to a leader share one comparison with the snapshot, so the mutant `writesSeeNewerRows` fails each of these.
@Suite("A write over a row that is newer than its snapshot")
struct LostUpdateTests {
  private let cluster: SimulatedCluster

  init() throws { cluster = try SimulatedCluster.withTable(seed: 5).0 }

  private func expectConflict(on node: Int, reading: String, meanwhile: () throws -> Void, writing: String) throws {
    let session = try OpenSession(on: node, of: cluster)
    try session.run("BEGIN ISOLATION LEVEL REPEATABLE READ")
    try session.run(reading)
    try meanwhile()
    let error = #expect(throws: SQLError.self) { try session.run(writing) }
    #expect(error?.state == .serializationFailure)
  }

  private func loseRow(isAtLeader: Bool) throws {
    let other = try OpenSession(on: 1, of: cluster)
    try other.run("CREATE TABLE counts (id int8 PRIMARY KEY, n int8); INSERT INTO counts VALUES (1, 0)")
    let leader = try cluster.leaderOfTable("counts")
    let increase = "UPDATE counts SET n = n + 1 WHERE id = 1"
    try expectConflict(
      on: try #require(cluster.members.first { ($0 == leader) == isAtLeader }), reading: "SELECT n FROM counts",
      meanwhile: { try other.run(increase) }, writing: increase)
  }

  @Test("fails at the leader's node") func local() throws { try loseRow(isAtLeader: true) }

  @Test("fails at another node") func remote() throws { try loseRow(isAtLeader: false) }

  @Test("fails where a Redis client has changed the key")
  func redis() throws {
    func increase() throws {
      _ = try cluster.run(on: 1) { [registry = cluster.registry] core in
        try await #require(registry.front(of: core)).execute([["INCR", "visits"]])
      }
    }
    try increase()
    try expectConflict(
      on: 2, reading: "SELECT count(*) FROM kv0.keys", meanwhile: increase,
      writing: "SELECT count(kv0.set('visits', '0'))")
  }
}
