import Node
import SessionState
import Sessions
import Simulation
import Tablet
import Testing
import Values

@Suite("Bind and Execute at a tablet's leader")
struct RoundTests {
  @Test("A second Execute of a write with RETURNING changes no row")
  func secondExecute() throws {
    let cluster = try SimulatedCluster.withTable(seed: 3) { $0 = TabletSettings() }.0
    cluster.world.faults.set("carry out a statement in steps", probability: 0)
    try OpenSession(on: 1, of: cluster).run("CREATE TABLE n (id int PRIMARY KEY, n int); INSERT INTO n VALUES (1, 0)")
    let tags = try cluster.run(on: try cluster.leaderOfTable("n")) { core in
      let session = try await core.openSession(timeout: "0")
      try await session.parse(name: "q", sql: "UPDATE n SET n = n + 1 WHERE id = 1 RETURNING n", parameterTypes: [])
      _ = try await session.run("BEGIN; UPDATE n SET n = 1 WHERE id = 1")
      try await session.bind(portal: "", statement: "q", parameters: [], parameterFormats: [], resultFormats: [])
      var tags: [String] = []
      for syncFollows in [false, true] {
        let outcome = try await session.execute(portal: "", maxRows: 0, syncFollows: syncFollows, sink: RowSink())
        if case .complete(let tag) = outcome { tags.append(tag) }
      }
      return tags
    }
    #expect(tags == ["UPDATE 1", "UPDATE 0"])
  }
}
