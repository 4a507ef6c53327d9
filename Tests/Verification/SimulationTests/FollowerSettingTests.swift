import Node
import Simulation
import Testing

@Suite("YugabyteDB's settings for follower reads")
struct FollowerSettingTests {
  @Test("have a follower answer read-only transactions, as stale as they say, and no others")
  func staleness() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let follower = try cluster.leaderOfTable() % 3 + 1
    // The rows are then 40, 20 and 2 seconds old.
    for (key, seconds) in [(1, 20), (2, 18), (3, 2)] as [(Int, UInt64)] {
      _ = try cluster.run(on: 1) { try await $0.run("INSERT INTO t VALUES (\(key), 0)", timeout: "10s") }
      cluster.world.advance(nanoseconds: seconds * 1_000_000_000)
    }
    func count(after statements: String...) throws -> Int {
      cluster.world.advance(nanoseconds: 200_000_000)
      return try cluster.run(on: follower) { core in
        let session = try await core.openSession(timeout: "10s")
        for statement in statements { _ = try await session.run(statement) }
        return try await session.run("SELECT k FROM t; COMMIT").count
      }
    }
    let (on, tenSeconds) = ("SET yb_read_from_followers = on", "SET yb_follower_read_staleness_ms = 10000")
    #expect(try count(after: tenSeconds, "BEGIN READ ONLY") == 3)
    #expect(try count(after: on, "BEGIN") == 3)
    #expect(cluster.world.faults.probeCount("a follower serves a read") == 0)
    #expect(try count(after: on, "BEGIN READ ONLY") == 1)
    #expect(try count(after: on, tenSeconds, "BEGIN READ ONLY") == 2)
    #expect(try count(after: on, tenSeconds, "SET default_transaction_read_only = on") == 2)
    #expect(cluster.world.faults.probeCount("a follower serves a read") > 0)
  }
}
