import Keys
import PlacementRules
import TestSupport
import Testing

@Suite("Where a whole cluster's replicas are going")
struct ClusterPlacementTests {
  private static let places = ["a", "b", "c", "d"].map { Place(cloud: "c", region: $0 < "c" ? "eu" : "us", zone: $0) }

  private static func node(_ number: UInt32) -> PlacementNode {
    PlacementNode(id: NodeID(number), place: places[Int(number - 1)])
  }

  private static func tablet(_ id: UInt64, _ voters: [UInt32], in tablespace: String) -> PlacedTablet {
    PlacedTablet(
      id: TabletID(id), tablespace: tablespace,
      replicas: TabletReplicas(voters: Set(voters.map { NodeID($0) }), leader: voters.first.map { NodeID($0) }),
      byteCount: 10)
  }

  @Test("A new rule moves replicas and leaders, and nothing else")
  func followsRules() {
    let us = PlacementBlock(cloud: nil, region: "us", zone: nil, replicasMin: 2)
    let before = ClusterPlacement(
      nodes: (1...4).map(Self.node),
      rules: ["all": PlacementRule(replicaCount: 2), "us": PlacementRule(replicaCount: 2, blocks: [us])],
      tablets: [Self.tablet(2, [1, 3], in: "all"), Self.tablet(3, [2, 4], in: "us")])
    var after = before
    #expect(after.settle().isEmpty)
    let moves = after.moves(since: before)
    #expect(moves.map(\.tablet) == [TabletID(3)] && moves.first?.bytesToCopy == 10)
    #expect(moves.first?.added == [NodeID(3)] && moves.first?.removed == [NodeID(2)])
    #expect(moves.first?.oldLeader == NodeID(2) && moves.first?.newLeader == NodeID(4))
    #expect(after.nodes.map(\.replicaCount) == [1, 0, 2, 1] && after.nodes.map(\.leaderCount) == [1, 0, 0, 1])
  }

  @Test("What no nodes can satisfy stays, with the reason")
  func saysWhatIsImpossible() {
    var placement = ClusterPlacement(
      nodes: (1...4).map(Self.node), rules: ["all": PlacementRule(replicaCount: 5)],
      tablets: [Self.tablet(2, [1, 2, 3], in: "all")])
    let before = placement
    let obstacles = placement.settle()
    #expect(obstacles[TabletID(2)]?.description == "5 replicas need as many nodes, and the cluster has 4 nodes")
    #expect(placement.moves(since: before).isEmpty)
  }

  @Test("A cluster comes to rest, with each rule satisfied that can be", arguments: Seed.sample(40))
  func comesToRest(seed: Seed) {
    var random = seed
    let nodes = (1...UInt32.random(in: 3...9, using: &random)).map { number in
      PlacementNode(
        id: NodeID(number),
        place: Place(
          cloud: "c", region: ["eu", "us", "ap"].randomElement(using: &random) ?? "eu",
          zone: ["a", "b"].randomElement(using: &random) ?? "a"),
        state: number == 9 ? .leaving : .live)
    }
    let block = PlacementBlock(
      cloud: nil, region: "eu", zone: nil, replicasMin: Int.random(in: 1...3, using: &random), leaderPreference: 1)
    let rules = [
      "all": PlacementRule(replicaCount: 3), "eu": PlacementRule(replicaCount: 3, blocks: [block]),
      "far": PlacementRule(replicaCount: 3, survives: .region),
    ]
    let tablets = (2...UInt64.random(in: 3...20, using: &random)).map { id in
      Self.tablet(
        id, Array(nodes.map(\.id.rawValue).shuffled(using: &random).prefix(3)),
        in: rules.keys.sorted().randomElement(using: &random) ?? "all")
    }
    var placement = ClusterPlacement(nodes: nodes, rules: rules, tablets: tablets)
    let obstacles = placement.settle()
    let settled = placement
    #expect(placement.settle().keys.sorted() == obstacles.keys.sorted())
    #expect(placement.moves(since: settled).isEmpty, "\(seed): it moves on after it has come to rest")
    for tablet in settled.tablets where obstacles[tablet.id] == nil {
      let rule = rules[tablet.tablespace] ?? PlacementRule(replicaCount: 0)
      #expect(tablet.replicas.voters.count == rule.replicaCount && tablet.replicas.learners.isEmpty)
      #expect(tablet.replicas.voters.compactMap(settled.place(of:)).allSatisfy(rule.admits))
      #expect(tablet.replicas.leader.map(tablet.replicas.voters.contains) == true)
    }
  }
}
