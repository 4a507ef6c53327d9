import Server
import Testing

@Suite("The cluster at a glance")
struct ClusterDocumentTests {
  @Test("Nodes stand in their zones and regions, and a whole cluster has no alarms")
  func groupsNodes() throws {
    let cluster = ClusterDocument(
      try SampleStatus.document(SampleStatus.euAndUS, tables: [("users", "pg_default", [1, 2, 5])]))
    #expect(cluster.regions.map(\.name) == ["eu", "us"])
    #expect(cluster.regions.allSatisfy { $0.zones.map(\.name) == ["a", "b", "c"] })
    let first = try #require(cluster.regions.first?.zones.first?.nodes.first)
    #expect(first.tablets.map(\.role) == [.leader, .leader] && first.bytes == 2000)
    #expect(cluster.alarms.isEmpty && cluster.tables == 1 && cluster.tablets == 2 && cluster.bytes == 2000)
  }

  @Test("While a node is silent, its tablespaces survive less, and an alarm says so")
  func countsWhatIsLost() throws {
    let status = try SampleStatus.document(
      ["c.r.a", "c.r.b", "c.r.c"], tablespaces: [("t", ["survive": "zone"])], tables: [("users", "t", [1, 2, 3])],
      silent: [3])
    let cluster = ClusterDocument(status)
    let tablespace = try #require(cluster.tablespaces.first { $0.name == "t" })
    #expect(tablespace.survives.isEmpty && tablespace.survivesWhenWhole == ["node", "zone"])
    #expect(
      cluster.alarms.map(\.text) == [
        "node 3 does not answer", "the data of tablespace pg_default survives no further loss of a node",
        "the data of tablespace t survives no further loss of a node",
      ])
  }

  @Test("An alarm stands until a tablet has got its further replicas")
  func awaitsReplicas() throws {
    let status = try SampleStatus.document(
      ["c.r.a", "c.r.b", "c.r.c"], tablespaces: [("t", ["survive": "zone"])], tables: [("users", "t", [1])])
    #expect(ClusterDocument(status).alarms.contains { $0.text.contains("tablespace t survives no loss of a node yet") })
  }

  @Test("A move is shown until it is complete")
  func showsMoves() throws {
    let status = try SampleStatus.document(
      SampleStatus.euAndUS, tablespaces: [("eu", ["survive": "zone", "regions": "eu"])],
      tables: [("users", "eu", [1, 2, 4])])
    let move = try #require(ClusterDocument(status).moves.first { $0.table != nil })
    #expect(move.to == 3 && move.from == [4] && move.state == .waiting)
  }
}
