import Node
import Runtime
import Simulation
import Tablet
import Testing

@Suite("A node that has more work than time")
struct OverloadTests {
  @Test("does not give up on the catalog for a time in which it could not ask")
  func catalogLease() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let session = try OpenSession(on: 3, of: cluster)
    cluster.world.network.partition([[1, 2], [3]])
    cluster.advance(seconds: 4)
    let count = try session.start("SELECT count(*) FROM t")
    cluster.advance(seconds: 1)
    cluster.world.pause(3)
    cluster.world.network.heal()
    cluster.advance(seconds: 15)
    cluster.world.resume(3)
    #expect(try count() == "0")
  }

  @Test("holds the elections for a lost node's tablets a few at a time, and all of them", arguments: 1...2)
  func elections(seed: UInt64) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: seed) { $0.campaignsPerTick = 1 }
    try cluster.run(on: 1) { core in
      _ = try await core.gateway.change(.createTable(Pairs.table("u", tablets: 36), ifNotExists: false), deadline: nil)
    }
    try watch.settle()
    let waits = cluster.world.faults.probeCount("an election waits for its turn")
    cluster.crash(3, .kill)
    try OpenSession(on: 1, of: cluster).run("INSERT INTO u SELECT g, g FROM generate_series(1, 400) g")
    #expect(cluster.world.faults.probeCount("an election waits for its turn") > waits)
    #expect(try OpenSession(on: 2, of: cluster).run("SELECT count(*) FROM u") == "400")
  }
}
