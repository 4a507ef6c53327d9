import Keys

/// Chooses the nodes whose replicas should vote, as a flow of minimum cost: exact, and quick for hundreds of nodes.
///
/// ```
///          at least, at most      where it may be        once      sharing: each more costs more
///   source ────────────────▶ block ─────────────▶ node ──────▶ zone ──────▶ region ──────▶ cloud ──────▶ sink
/// ```
///
/// One unit is one replica. What the rule demands are capacities. What is merely better are costs, each kind far above the
/// next: blocks get their least number; replicas share zones, regions and clouds with few others; a majority lies with the
/// catalog's; favored nodes get them; replicas stay where they are, unless another node holds two less; nodes that hold few replicas are taken first.
package struct VoterChoice {
  package var rule: PlacementRule
  package var nodes: [PlacementNode]
  /// Whether leadership moves just to even out how many tablets each node leads. It ends the transactions that a leader has.
  package var evensOutLeaders = true
  /// Whether a replica moves just to even out how many replicas each node holds.
  package var evensOutReplicas = true
  /// Nodes that should have the replicas where the rule leaves a choice, whatever they hold. The first one should lead.
  package var favored: [NodeID] = []
  /// What one replica of this tablet adds to a node's `replicaCount`.
  package var weight = 1
  /// Nothing serves without a region or cloud that has the catalog's majority. So a rule that names no places has its majority
  /// there too, if it must have it in one: otherwise the loss of either would stop the tablet.
  package var catalogVoters: [Place] = []

  package init(rule: PlacementRule, nodes: [PlacementNode]) {
    self.rule = rule
    self.nodes = nodes.sorted { $0.id < $1.id }
  }

  /// The best voters that satisfy the rule, by node; nil if none do.
  package func voters(replacing replicas: TabletReplicas = .none) -> [NodeID]? {
    guard rule.replicaCount <= nodes.count else { return nil }
    var network = Network(rule: rule)
    for node in nodes where node.mayHold(replicas) { network.add(node, cost: cost(of: node, for: replicas)) }
    network.addBlocks()
    return network.solve()
  }

  private static let loadMax = 1 << 20

  /// What it costs that a node has a replica. A move pays only if it evens out replica counts, so moves come to an end.
  private func cost(of node: PlacementNode, for replicas: TabletReplicas) -> Int {
    let isMember = replicas.isMember(node.id)
    let others = min(node.replicaCount, Self.loadMax) - (isMember ? weight : 0)
    // A copy that has begun is not given up because counts changed a little meanwhile.
    let begun = replicas.learners[node.id] != nil ? 2 * weight : 0
    // One that only reads is made a voter where no other node will do.
    let reading = replicas.readers[node.id] != nil ? 4 * Self.loadMax : 0
    let copying = evensOutReplicas ? 1 : 2 * Self.loadMax
    let apart = favored.isEmpty || favored.contains(node.id) ? 0 : 16 * Self.loadMax
    return 2 * others + (isMember ? 0 : copying) - begun + reading + apart + distanceCost(of: node.place)
  }

  private func distanceCost(of place: Place) -> Int {
    guard rule.blocks.isEmpty, rule.replicaCount > 1 else { return 0 }
    let missed = [FailureDomain.region, .cloud].count { domain in
      2 * catalogVoters.count { domain.around($0) == domain.around(place) } <= catalogVoters.count
    }
    return missed * 32 * Self.loadMax
  }
}

extension PlacementNode {
  /// Whether it may hold a replica of this tablet from now on.
  func mayHold(_ replicas: TabletReplicas) -> Bool {
    switch state {
    case .live: true
    case .silent: replicas.isMember(id)
    case .leaving: false
    }
  }
}

/// The flow's network, from the cloud's side to the blocks.
private struct Network {
  /// A replica that a block must have outweighs everything else, and one that shares a domain all loads.
  private static let blockReward = 1 << 50
  private static let sharingCost = 1 << 30

  private let rule: PlacementRule
  private var flow = MinimumCostFlow(pointCount: 2)
  private let source = 0
  private let sink = 1
  private var domains: [FailureDomain: [Place: Int]] = [:]
  private var nodes: [(node: PlacementNode, point: Int, use: Int)] = []

  init(rule: PlacementRule) { self.rule = rule }

  mutating func add(_ node: PlacementNode, cost: Int) {
    let zone = point(of: .zone, around: node.place)
    let point = flow.addPoint()
    nodes.append((node, point, flow.connect(point, zone, capacity: 1, cost: cost)))
  }

  /// Each replica more in a domain costs more, as it would fail together with the others there. Where the rule is to survive
  /// the loss of such a domain, only a minority may be in it.
  private mutating func point(of domain: FailureDomain, around place: Place) -> Int {
    let name = domain.around(place)
    if let known = domains[domain]?[name] { return known }
    let outer = domain.outer.map { self.point(of: $0, around: place) } ?? sink
    let point = flow.addPoint()
    domains[domain, default: [:]][name] = point
    let count = rule.replicaCount
    let most = rule.survives == domain ? Survival.failuresMax(voters: count) : count
    for others in 0..<most { flow.connect(point, outer, capacity: 1, cost: others * Self.sharingCost) }
    return point
  }

  mutating func addBlocks() {
    let anywhere = PlacementBlock(cloud: nil, region: nil, zone: nil, replicasMin: 0)
    for block in rule.blocks.isEmpty ? [anywhere] : rule.blocks {
      let point = flow.addPoint()
      let most = min(block.replicasMax ?? rule.replicaCount, rule.replicaCount)
      flow.connect(source, point, capacity: block.replicasMin, cost: -Self.blockReward)
      flow.connect(source, point, capacity: most - block.replicasMin)
      for (node, nodePoint, _) in nodes where block.matches(node.place) { flow.connect(point, nodePoint, capacity: 1) }
    }
  }

  /// The nodes that got a replica; nil if not all replicas have a place, or a block lacks some.
  mutating func solve() -> [NodeID]? {
    let (sent, cost) = flow.send(rule.replicaCount, from: source, to: sink)
    let needed = rule.blocks.reduce(0) { $0 + $1.replicasMin }
    // All other costs together are less than half a reward, so the cost tells how many rewards were had.
    guard sent == rule.replicaCount, needed == 0 || cost < -(needed * Self.blockReward - Self.blockReward / 2) else {
      return nil
    }
    return nodes.filter { flow.flow(on: $0.use) > 0 }.map(\.node.id)
  }
}
