import Node
import Runtime
import Simulation
import Testing

@Suite("A group that rests")
struct RestTests {
  @Test("elects another leader when the leader's node is lost, without any request", arguments: [true, false])
  func losesLeader(isSilent: Bool) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3)
    cluster.world.advance(nanoseconds: 45_000_000_000)
    let leader = try cluster.leaderOfTable()
    let before = cluster.world.faults.probeCount("a replica wakes")
    cluster.crash(leader, isSilent ? .powerCut : .kill)
    cluster.world.advance(nanoseconds: isSilent ? 5_000_000_000 : 1_500_000_000)
    #expect(try cluster.leaderOfTable() != leader)
    #expect(cluster.world.faults.probeCount("a replica wakes") > before)
  }
}
