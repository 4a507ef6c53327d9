import Node
import Simulation
import Testing

@Suite("A leader preference")
struct LeaderPreferenceTests {
  /// The option of a tablespace whose leaders prefer the zones of these nodes, in this order.
  private static func preferring(_ nodes: [Int]) -> String {
    let blocks = zip(1..., nodes).map {
      #"{"cloud": "sim", "region": "r", "zone": "z\#($1)", "min_num_replicas": 1, "leader_preference": \#($0)}"#
    }
    return #"replica_placement = '{"num_replicas": 3, "placement_blocks": [\#(blocks.joined(separator: ", "))]}'"#
  }

  @Test("moves the leader within ten seconds of a new rule, a crash and a return", arguments: 1...3)
  func moves(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    func leaderAfterTenSeconds() throws -> Int {
      cluster.world.advance(nanoseconds: 10_000_000_000)
      return try cluster.leaderOfTable()
    }
    for order in [[2, 3, 1], [1, 2, 3], [3, 2, 1]] {
      _ = try cluster.run(on: 1) {
        try await $0.run("ALTER TABLESPACE pg_default SET (\(Self.preferring(order)))", timeout: "10s")
      }
      #expect(try leaderAfterTenSeconds() == order[0])
    }
    cluster.crash(3)
    #expect(try leaderAfterTenSeconds() == 2)
    try cluster.start(3)
    #expect(try leaderAfterTenSeconds() == 3)
  }
}
