import Keys
import PlacementRules
import Schema

/// Tells a `VoterChoice` which node should lead a tablet: pure, from one catalog.
///
/// | tablet | favored node |
/// |---|---|
/// | a range of a colocation group | its leader, or a voter that leads fewer ranges |
/// | one of several in key order | its leader; where that has to go, one heir for all shared tablets |
package struct FavoredLeaders {
  private let catalog: CatalogSnapshot
  /// The ranges that nodes hold and lead: of each group, and of all.
  private var counts: [GroupID: Counts] = [:]
  private var total = Counts()
  /// The shared tablets that nodes hold and lead, by tablespace.
  private var shared: [TableID: Counts] = [:]

  /// Where `LoadBalance` wants leaders.
  package var wishes: [TabletID: NodeID] = [:]
  /// Whether the leaders of ranges may move to even out their counts.
  package var isCalm = true

  private struct Counts {
    var held: [NodeID: Int] = [:]
    var led: [NodeID: Int] = [:]

    mutating func add(_ tablet: TabletDescriptor) {
      for node in tablet.members { held[node, default: 0] += 1 }
      if let leader = tablet.members.first { led[leader, default: 0] += 1 }
    }
  }

  /// A range of the same group counts this much more than another one: each group is spread first, and then all of them.
  private static let ownWeight = 8
  /// A node keeps the replicas that it leads until it has this many, and twice its share. It would end with the whole database.
  private static let crowdMin = 64

  package init(_ catalog: CatalogSnapshot) {
    self.catalog = catalog
    for tablet in catalog.tablets.values where !tablet.isMerged {
      if let home = tablet.home { shared[home, default: Counts()].add(tablet) }
      guard let group = tablet.group, catalog.isCurrent(tablet) else { continue }
      counts[group, default: Counts()].add(tablet)
      total.add(tablet)
    }
  }

  /// - Parameter choice: with the tablet's rule, and the nodes with their states and all that they hold.
  package func choice(_ choice: VoterChoice, for tablet: TabletDescriptor) -> VoterChoice {
    tablet.group.map { spreading(choice, for: tablet, in: $0) } ?? ungrouped(choice, for: tablet)
  }

  // MARK: Colocation groups

  private func spreading(_ choice: VoterChoice, for tablet: TabletDescriptor, in group: GroupID) -> VoterChoice {
    var choice = choice
    let own = counts[group] ?? Counts()
    for (position, node) in choice.nodes.enumerated() {
      choice.nodes[position].replicaCount =
        Self.ownWeight * own.held[node.id, default: 0] + total.held[node.id, default: 0]
      choice.nodes[position].leaderCount =
        Self.ownWeight * own.led[node.id, default: 0] + total.led[node.id, default: 0]
    }
    choice.weight = Self.ownWeight + 1
    guard let leader = choice.nodes.first(where: { $0.id == tablet.members.first }), leader.state != .leaving,
      choice.rule.replicaCount > 1
    else { return choice }
    choice.favored = [wishes[tablet.id] ?? leader.id]
    guard wishes[tablet.id] == nil, let evener = evenerLeader(than: leader, of: tablet, choice) else { return choice }
    var evening = choice
    evening.favored = [evener]
    // The leader is favored again as soon as a replica joins. So a copy that began for the other node's sake would be given up,
    // and begun again, without end.
    let next = evening.decide(TabletReplicas(of: tablet, caughtUp: []))
    return next == .step(.transferLeadership(evener)) ? evening : choice
  }

  /// A voter that leads fewer ranges, from which neither the rule nor the requests of a region would call the leader back.
  private func evenerLeader(than leader: PlacementNode, of tablet: TabletDescriptor, _ choice: VoterChoice) -> NodeID? {
    guard isCalm, choice.evensOutReplicas, leader.state == .live, !tablet.replicas.contains(where: \.isJoining) else {
      return nil
    }
    return choice.nodes.filter { node in
      tablet.members.contains(node.id) && node.state == .live && node.leaderCount + choice.weight < leader.leaderCount
        && node.isInRegion(of: leader)
        && choice.rule.leaderPreference(at: node.place) == choice.rule.leaderPreference(at: leader.place)
    }.min { ($0.leaderCount, $0.id) < ($1.leaderCount, $1.id) }?.id
  }

  // MARK: Other tablets

  private func ungrouped(_ choice: VoterChoice, for tablet: TabletDescriptor) -> VoterChoice {
    var choice = choice
    let staying = choice.nodes.filter { $0.state != .leaving }
    let replicasMax = max(Self.crowdMin, 2 * staying.reduce(0) { $0 + $1.replicaCount } / max(1, staying.count))
    let roomy = staying.filter { $0.replicaCount < replicasMax && choice.rule.admits($0.place) }
    if let wish = wishes[tablet.id], tablet.members.contains(wish) || roomy.contains(where: { $0.id == wish }) {
      choice.favored = [wish]
      return choice
    }
    guard catalog.keepsLeader(tablet), let leader = choice.nodes.first(where: { $0.id == tablet.members.first }) else {
      return choice
    }
    let rule = choice.rule
    let isOutranked = choice.nodes.contains { node in
      node.state == .live && tablet.members.contains(node.id)
        && rule.leaderPreference(at: node.place) < rule.leaderPreference(at: leader.place)
    }
    if leader.state != .leaving, rule.admits(leader.place), !isOutranked {
      if leader.replicaCount <= replicasMax { choice.favored = [leader.id] }
    } else if let counts = tablet.home.flatMap({ shared[$0] }) {
      // The first tablet that gets there makes the same node the best one for the next.
      func rank(_ node: PlacementNode) -> (Int, Int, Int, Int, NodeID) {
        (
          rule.leaderPreference(at: node.place), node.isInRegion(of: leader) ? 0 : 1, -counts.led[node.id, default: 0],
          -counts.held[node.id, default: 0], node.id
        )
      }
      choice.favored = roomy.filter { $0.state == .live }.min { rank($0) < rank($1) }.map { [$0.id] } ?? []
    }
    return choice
  }
}

extension PlacementNode {
  fileprivate func isInRegion(of other: PlacementNode) -> Bool {
    place.cloud == other.place.cloud && place.region == other.place.region
  }
}
