import Node
import Simulation
import Testing

@Suite("The status of a node that has just died")
struct SilenceTests {
  @Test("does not count the time in which the node ran")
  func justDied() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    cluster.world.advance(nanoseconds: 60_000_000_000)
    cluster.crash(3, .powerCut)
    for _ in 0..<3 {
      let status = try cluster.run(on: 1) { await $0.gateway.clusterStatus().nodes[2] }
      #expect(!status.isLive && status.silentMicroseconds < 20_000_000)
    }
  }
}
