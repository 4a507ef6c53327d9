import Keys
import PlacementRules
import Testing

@Suite("Where the catalog's voters are")
struct CatalogPlacementTests {
  /// Regions `r0`, `r1`, … with so many nodes, each in a zone of its own.
  private static func nodes(_ sizes: [Int]) -> [PlacementNode] {
    let places = sizes.enumerated().flatMap { region, size in
      (0..<size).map { Place(cloud: "c", region: "r\(region)", zone: "z\($0)") }
    }
    return places.enumerated().map { PlacementNode(id: NodeID(UInt32($0 + 1)), place: $1) }
  }

  private static func places(_ rules: [PlacementRule], on nodes: [PlacementNode]) throws -> [Place] {
    let founders = Set(nodes.prefix(3).map(\.id))
    let placement = CatalogPlacement(rules: rules, nodes: nodes)
    let voters = try #require(placement.voters(replacing: founders))
    #expect(placement.voters(replacing: Set(voters)) == voters, "the choice stays")
    return nodes.filter { voters.contains($0.id) }.map(\.place)
  }

  @Test("They survive as many nodes as a rule does, and each kind of domain", arguments: [3, 4, 5, 7])
  func survivesWhatRulesDo(count: Int) throws {
    let shapes = (1...4).flatMap { a in (0...3).flatMap { b in (0...3).map { [a, b, $0] } } }
    for nodes in shapes.map(Self.nodes) {
      let rule = PlacementRule(replicaCount: count)
      guard let voters = VoterChoice(rule: rule, nodes: nodes).voters() else { continue }
      let data = nodes.filter { voters.contains($0.id) }.map(\.place)
      let catalog = try Self.places([rule], on: nodes)
      #expect(Survival.failuresMax(voters: catalog.count) == Survival.failuresMax(voters: count))
      #expect(Survival.domains(survivedBy: [data], catalog: catalog) == Survival.domains(survivedBy: data), "\(nodes)")
    }
  }

  @Test("Where five voters cannot survive a region, neither does a table of three regions")
  func conflict() throws {
    let rules = [PlacementRule(replicaCount: 5), PlacementRule(replicaCount: 3, survives: .region)]
    let nodes = Self.nodes([3, 1, 1])
    let catalog = try Self.places(rules, on: nodes)
    #expect(Survival.domains(survivedBy: [nodes[2...].map(\.place)], catalog: catalog) == [.node, .zone])
    #expect(Survival.fatalDomains(of: catalog) == ["region c.r0"])
  }

  @Test("Of two regions, the one with the tables has the majority")
  func twoRegions() throws {
    let rule = try PlacementRule(survive: "zone", regions: "r1")
    #expect(Survival.fatalDomains(of: try Self.places([rule], on: Self.nodes([3, 3]))) == ["region c.r1"])
  }
}
