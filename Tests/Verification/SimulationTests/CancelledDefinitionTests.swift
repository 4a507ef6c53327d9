import Simulation
import Testing
import Values

@Suite("A definition that times out before the catalog's leader answers")
struct CancelledDefinitionTests {
  @Test("leaves the earlier writes of its transaction to the commit")
  func earlierWrites() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 5)
    var timeoutCount = 0
    for node in cluster.members {
      let session = try OpenSession(on: node, of: cluster)
      try session.run("BEGIN; INSERT INTO t VALUES (\(node), 0); SAVEPOINT s; SET LOCAL statement_timeout = 50")
      for other in cluster.members where other != node {
        cluster.world.network.stall(from: node, to: other, nanoseconds: 100_000_000)
      }
      do { try session.run("CREATE TABLE u (id bigint)") } catch let error as SQLError {
        #expect(error.state == .queryCanceled)
        timeoutCount += 1
      }
      try session.run("ROLLBACK TO s")
      try session.run("COMMIT")
      #expect(try session.run("SELECT count(*) FROM t") == "\(node)")
    }
    #expect(timeoutCount >= 2)
  }
}
