import Keys
import PlacementRules
import TestSupport
import Testing

@Suite("Choosing voters and the way to them")
struct VoterChoiceTests {
  @Test("Exactly the impossible rules are refused, and no other choice is better", arguments: Seed.sample(400))
  func agreesWithTryingAllChoices(seed: Seed) {
    var random = RandomPlacement(seed: seed)
    let choice = VoterChoice(rule: random.rule(), nodes: random.nodes())
    let members = Set(choice.nodes.filter { _ in Bool.random(using: &random.seed) }.map(\.id))
    let replicas = TabletReplicas(voters: members)
    let usable = choice.nodes.filter { $0.state == .live || ($0.state == .silent && members.contains($0.id)) }
    let possible = usable.choices(of: choice.rule.replicaCount).filter { choice.rule.isSatisfied(by: $0.map(\.place)) }
    let chosen = choice.voters(replacing: replicas)
    #expect((chosen == nil) == possible.isEmpty, "\(seed): \(choice.rule)")
    guard let chosen else { return }
    let voters = choice.nodes.filter { chosen.contains($0.id) }
    #expect(choice.rule.isSatisfied(by: voters.map(\.place)), "\(seed)")
    let best = possible.map { cost(of: $0, members) }.min { $0 < $1 }
    #expect(best.map { $0 == cost(of: voters, members) } == true, "\(seed)")
  }

  /// Pairs that share a zone, region or cloud; then what evens out replica counts, counted so that a move pays from a
  /// difference of two.
  private func cost(of voters: [PlacementNode], _ members: Set<NodeID>) -> (Int, Int) {
    let pairs = voters.choices(of: 2).map { pair in
      let (a, b) = (pair[0].place, pair[1].place)
      guard a.cloud == b.cloud else { return 0 }
      return a.region != b.region ? 1 : a.zone != b.zone ? 2 : 3
    }
    let load = voters.map { 2 * $0.replicaCount - (members.contains($0.id) ? 2 : -1) }
    return (pairs.reduce(0, +), load.reduce(0, +))
  }

  @Test("Steps lead to the rule, never past it", arguments: Seed.sample(400))
  func stepsNeverBreakTheRule(seed: Seed) throws {
    var random = RandomPlacement(seed: seed)
    var choice = VoterChoice(rule: random.rule(), nodes: random.nodes())
    let start = choice.nodes.filter { _ in Bool.random(using: &random.seed) }.map(\.id)
    guard !start.isEmpty else { return }
    var replicas = TabletReplicas(voters: Set(start), leader: start.randomElement(using: &random.seed))
    for id in start { choice.count(+1, on: id) }
    let places = Dictionary(uniqueKeysWithValues: choice.nodes.map { ($0.id, $0.place) })
    let isPossible = choice.voters(replacing: replicas) != nil
    var copies = 0
    for step in 0... {
      try #require(step < 30, "\(seed): it does not end")
      switch choice.decide(replicas) {
      case .satisfied:
        #expect(isPossible && choice.rule.isSatisfied(by: replicas.voters.compactMap { places[$0] }), "\(seed)")
        #expect(replicas.learners.isEmpty && copies <= choice.rule.replicaCount, "\(seed)")
        return
      case .impossible:
        #expect(!isPossible && replicas.voters == Set(start), "\(seed)")
        return
      case .waiting(let node): replicas.learners[node] = true
      case .step(.addLearner(let node)):
        #expect(places[node].map(choice.rule.admits) == true, "\(seed): \(node) is forbidden")
        #expect(!replicas.isMember(node))
        replicas.learners[node] = false
        choice.count(+1, on: node)
        copies += 1
      case .step(.removeLearner(let node)):
        Issue.record("\(seed): the copy on \(node) was for nothing")
        return
      case .step(.addReader(let node)), .step(.removeReader(let node)):
        Issue.record("\(seed): no rule asks for a read replica on \(node)")
        return
      case .step(.transferLeadership(let node)):
        #expect(replicas.voters.contains(node) && node != replicas.leader, "\(seed)")
        replicas.leader = node
      case .step(.changeVoters(let voters)):
        #expect(choice.rule.isSatisfied(by: voters.compactMap { places[$0] }), "\(seed)")
        #expect(voters.allSatisfy { replicas.voters.contains($0) || replicas.learners[$0] == true }, "\(seed)")
        for gone in replicas.voters.subtracting(voters) { choice.count(-1, on: gone) }
        replicas.voters = Set(voters)
        for node in voters { replicas.learners[node] = nil }
        if let leader = replicas.leader, !voters.contains(leader) { replicas.leader = voters.first }
      }
    }
  }

  @Test("Many tablets come to rest, evenly spread over nodes that are alike", arguments: Seed.sample(20))
  func comesToRest(seed: Seed) throws {
    var seed = seed
    let nodeCount = Int.random(in: 3...6, using: &seed)
    var nodes = (1...nodeCount).map {
      PlacementNode(id: NodeID(UInt32($0)), place: Place(cloud: "c", region: "r", zone: "z\($0)"))
    }
    // All tablets lie on the first three nodes, as if the others had just joined.
    var tablets = (0..<20).map { _ in
      TabletReplicas(voters: Set(nodes[..<3].map(\.id)), leader: nodes[0].id)
    }
    let rule = PlacementRule(replicaCount: 3)
    var steps = 0
    var isAtRest = false
    while !isAtRest {
      isAtRest = true
      for position in tablets.indices.shuffled(using: &seed) {
        for index in nodes.indices {
          nodes[index].replicaCount = tablets.count { $0.isMember(nodes[index].id) }
          nodes[index].leaderCount = tablets.count { $0.leader == nodes[index].id }
        }
        switch VoterChoice(rule: rule, nodes: nodes).decide(tablets[position]) {
        case .satisfied: continue
        case .waiting(let node): tablets[position].learners[node] = true
        case .step(.addLearner(let node)): tablets[position].learners[node] = false
        case .step(.removeLearner(let node)): tablets[position].learners[node] = nil
        case .step(.transferLeadership(let node)): tablets[position].leader = node
        case .step(.changeVoters(let voters)):
          tablets[position] = TabletReplicas(
            voters: Set(voters),
            leader: tablets[position].leader.flatMap { voters.contains($0) ? $0 : nil } ?? voters[0])
        case .step(.addReader), .step(.removeReader): Issue.record("\(seed): no rule asks for a read replica")
        case .impossible(let obstacle): Issue.record("\(obstacle)")
        }
        isAtRest = false
        steps += 1
        try #require(steps < 1000, "\(seed): replicas move for ever")
      }
    }
    let counts = nodes.map { node in tablets.count { $0.voters.contains(node.id) } }
    let leaders = nodes.map { node in tablets.count { $0.leader == node.id } }
    #expect(counts.max()! - counts.min()! <= 1, "\(seed): \(counts)")
    #expect(leaders.max()! - leaders.min()! <= 2, "\(seed): \(leaders)")
  }

  @Test("Leaders go where the rule prefers them, and on to the next best place when that is away")
  func prefersLeaders() {
    func node(_ id: UInt32, _ zone: String, _ state: PlacementNode.State = .live) -> PlacementNode {
      PlacementNode(id: NodeID(id), place: Place(cloud: "c", region: "r", zone: zone), state: state)
    }
    func block(_ zone: String, _ preference: Int?) -> PlacementBlock {
      PlacementBlock(cloud: "c", region: "r", zone: zone, replicasMin: 1, leaderPreference: preference)
    }
    let rule = PlacementRule(replicaCount: 3, blocks: [block("a", nil), block("b", 2), block("c", 1)])
    let replicas = TabletReplicas(voters: [NodeID(1), NodeID(2), NodeID(3)], leader: NodeID(1))
    let all = VoterChoice(rule: rule, nodes: [node(1, "a"), node(2, "b"), node(3, "c")])
    #expect(all.decide(replicas) == .step(.transferLeadership(NodeID(3))))
    let without = VoterChoice(rule: rule, nodes: [node(1, "a"), node(2, "b"), node(3, "c", .silent)])
    #expect(without.decide(replicas) == .step(.transferLeadership(NodeID(2))))
  }

  @Test("The reason says what is missing")
  func saysWhy() {
    let places = ["a", "a", "b"].map { Place(cloud: "c", region: "r", zone: $0) }
    let nodes = places.enumerated().map { PlacementNode(id: NodeID(UInt32($0.offset + 1)), place: $0.element) }
    func reason(_ rule: PlacementRule) -> String { VoterChoice(rule: rule, nodes: nodes).obstacle().description }
    func block(_ zone: String?, _ least: Int, _ most: Int? = nil) -> PlacementBlock {
      PlacementBlock(cloud: "c", region: "r", zone: zone, replicasMin: least, replicasMax: most)
    }
    #expect(
      reason(PlacementRule(replicaCount: 3, blocks: [block("z", 1), block("a", 1)]))
        == "c.r.z must have 1 replica and has no node")
    #expect(reason(PlacementRule(replicaCount: 5)) == "5 replicas need as many nodes, and the cluster has 3 nodes")
    #expect(
      reason(PlacementRule(replicaCount: 3, survives: .zone))
        == "to survive the loss of any one zone, at most 1 of 3 replicas may be in the same zone, "
        + "and there are nodes in 2 only")
    #expect(
      reason(PlacementRule(replicaCount: 3, blocks: [block("a", 1, 1), block("b", 1)]))
        == "its placement blocks have room for 2 replicas, and it wants 3")
  }
}

extension VoterChoice {
  fileprivate mutating func count(_ change: Int, on id: NodeID) {
    guard let position = nodes.firstIndex(where: { $0.id == id }) else { return }
    nodes[position].replicaCount += change
  }
}
