import Keys
import PlacementRules
import TestSupport
import Testing

@Suite("Replicas that never vote")
struct ReaderChoiceTests {
  @Test("Steps lead to them where some nodes will do, and never past the rule", arguments: Seed.sample(400))
  func comeAfterTheVoters(seed: Seed) throws {
    var random = RandomPlacement(seed: seed)
    var rule = random.rule()
    let readerRule = random.rule()
    rule.readers = ReadReplicas(count: min(readerRule.replicaCount, 3), blocks: readerRule.blocks)
    while rule.readers.map({ readers in readers.blocks.reduce(0) { $0 + $1.replicasMin } > readers.count }) ?? false {
      rule.readers?.blocks.removeLast()
    }
    let choice = VoterChoice(rule: rule, nodes: random.nodes())
    var replicas = TabletReplicas(voters: [])
    for node in choice.nodes {
      switch Int.random(in: 0...3, using: &random.seed) {
      case 0, 1: replicas.voters.insert(node.id)
      case 2: replicas.readers[node.id] = Bool.random(using: &random.seed)
      default: break
      }
    }
    guard !replicas.voters.isEmpty else { return }
    replicas.leader = replicas.voters.min()
    let places = Dictionary(uniqueKeysWithValues: choice.nodes.map { ($0.id, $0.place) })
    for step in 0... {
      try #require(step < 60, "\(seed): it does not end")
      switch choice.decide(replicas) {
      case .satisfied:
        #expect(replicas.voters.isDisjoint(with: replicas.readers.keys), "\(seed)")
        #expect(rule.isSatisfied(by: replicas.voters.compactMap { places[$0] }), "\(seed)")
        #expect(readers(of: rule).isSatisfied(by: replicas.readers.keys.compactMap { places[$0] }), "\(seed)")
        return
      case .impossible:
        if choice.voters(replacing: replicas) == nil { return }
        let free = choice.nodes.filter { node in
          !replicas.voters.contains(node.id)
            && (node.state == .live || node.state == .silent && replicas.readers[node.id] != nil)
        }
        let readers = readers(of: rule)
        let possible = free.choices(of: readers.replicaCount).filter { readers.isSatisfied(by: $0.map(\.place)) }
        #expect(possible.isEmpty, "\(seed): \(possible[0].map(\.id)) would do")
        return
      case .waiting(let node):
        if replicas.readers[node] != nil { replicas.readers[node] = true } else { replicas.learners[node] = true }
      case .step(.addReader(let node)):
        #expect(places[node].map { rule.admits($0, asReader: true) } == true, "\(seed): \(node) is forbidden")
        #expect(!replicas.isHeld(by: node), "\(seed): \(node) has one")
        replicas.readers[node] = false
      case .step(.removeReader(let node)): replicas.readers[node] = nil
      case .step(.addLearner(let node)):
        #expect(places[node].map { rule.admits($0) } == true, "\(seed): \(node) is forbidden")
        replicas.learners[node] = replicas.readers.removeValue(forKey: node) ?? false
      case .step(.removeLearner(let node)): replicas.learners[node] = nil
      case .step(.transferLeadership(let node)):
        #expect(replicas.voters.contains(node), "\(seed): \(node) does not vote")
        replicas.leader = node
      case .step(.changeVoters(let voters)):
        replicas.voters = Set(voters)
        for node in voters { replicas.learners[node] = nil }
        if let leader = replicas.leader, !voters.contains(leader) { replicas.leader = voters.first }
      }
    }
  }

  private func readers(of rule: PlacementRule) -> PlacementRule {
    PlacementRule(replicaCount: rule.readers?.count ?? 0, blocks: rule.readers?.blocks ?? [])
  }

  private static func node(_ id: UInt32, _ region: String, _ state: PlacementNode.State = .live) -> PlacementNode {
    PlacementNode(id: NodeID(id), place: Place(cloud: "c", region: region, zone: "z\(id)"), state: state)
  }

  @Test("One of them votes when a voter is gone and no other node is left; it keeps no node from leaving")
  func giveWay() {
    var rule = PlacementRule(replicaCount: 3)
    rule.readers = ReadReplicas(count: 1)
    let replicas = TabletReplicas(
      voters: [NodeID(1), NodeID(2), NodeID(3)], readers: [NodeID(4): true], leader: NodeID(1))
    func decide(_ states: [PlacementNode.State]) -> PlacementDecision {
      let nodes = states.enumerated().map { Self.node(UInt32($0.offset + 1), "r", $0.element) }
      return VoterChoice(rule: rule, nodes: nodes).decide(replicas)
    }
    #expect(decide([.live, .live, .live, .live]) == .satisfied)
    #expect(decide([.live, .live, .leaving, .live]) == .step(.addLearner(NodeID(4))))
    #expect(decide([.live, .live, .live, .leaving]) == .step(.removeReader(NodeID(4))))
  }

  @Test("The reason why there is no place for them says so")
  func sayWhy() {
    var rule = PlacementRule(replicaCount: 3)
    let block = PlacementBlock(cloud: "c", region: "far", zone: nil, replicasMin: 1)
    rule.readers = ReadReplicas(count: 1, blocks: [block])
    let near = (1...4).map { Self.node($0, "near") }
    #expect(
      VoterChoice(rule: rule, nodes: near).impossibility?.description
        == "for read replicas, on nodes that have no voter: c.far.* must have 1 replica and has no node")
    #expect(VoterChoice(rule: rule, nodes: near + [Self.node(5, "far"), Self.node(6, "far")]).impossibility == nil)
  }
}
