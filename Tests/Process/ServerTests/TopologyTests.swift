import Foundation
import PlacementRules
import Server
import Testing

@Suite("Topologies of local clusters")
struct TopologyTests {
  private static let folder = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../cluster/topologies")

  @Test(
    "The files that come with Apus are good",
    arguments: [
      ("one-zone", 3, 1), ("three-zones", 3, 3), ("three-regions", 6, 6), ("two-clouds", 5, 5), ("eu-and-us", 7, 7),
    ])
  func isRead(name: String, nodes: Int, zones: Int) throws {
    let text = try String(contentsOf: Self.folder.appending(path: "\(name).yaml"), encoding: .utf8)
    let topology = try Topology(yaml: text, named: name)
    #expect(topology.places.count == nodes)
    #expect(Set(topology.places).count == zones)
  }

  @Test("Messages wait for half of a round trip, both ways")
  func delays() throws {
    let topology = try Topology(
      yaml: """
        nodes:
          - {cloud: a, region: eu, zone: x}
          - {cloud: b, region: eu, zone: x}
          - {cloud: a, region: us, zone: x}
        round_trips:
          - {between: [eu, us], ms: 80}
          - {between: [b.eu, us], ms: 100}
        """, named: "f")
    #expect((1...3).map { topology.linkDelays(of: $0) } == ["3=40", "3=50", "1=40,2=50"])
  }

  @Test(
    "An error says where it is",
    arguments: [
      ("", "f is empty"), ("nodes: 3", "f, line 1, column 8: a list is expected"),
      ("node: []", "f, line 1, column 1: there is no field \"node\"; it may be nodes, round_trips"),
      ("nodes:\n  - {cloud: a, region: b}", "f, line 2, column 5: zone is missing"),
      ("nodes:\n  - {cloud: a, region: b, zone: c d}", "f, line 2, column 33: a name without blanks is expected"),
      (
        "nodes:\n  - {cloud: a, region: b, zone: c}\nround_trips:\n  - {between: [b, c], ms: 1}",
        "f, line 4, column 19: no node is in region c"
      ),
    ])
  func saysWhere(text: String, message: String) {
    let error = #expect(throws: ConfigurationError.self) { try Topology(yaml: text, named: "f") }
    #expect(error?.description == message)
  }
}
