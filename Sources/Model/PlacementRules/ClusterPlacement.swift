import Keys

/// Where the tablets of a cluster are, and which rule each of them follows.
package struct ClusterPlacement: Sendable {
  package var nodes: [PlacementNode]
  /// By tablespace.
  package var rules: [String: PlacementRule]
  package var tablets: [PlacedTablet]
  /// Whether replicas move for balance, too.
  package var isBalancing = true
  package var catalogVoters: [NodeID] = []

  /// - Parameter nodes: their counts are taken from the tablets.
  package init(nodes: [PlacementNode], rules: [String: PlacementRule], tablets: [PlacedTablet]) {
    self.nodes = nodes.sorted { $0.id < $1.id }
    self.rules = rules
    self.tablets = tablets
    for position in self.nodes.indices {
      self.nodes[position].replicaCount = tablets.count { $0.replicas.isHeld(by: nodes[position].id) }
      self.nodes[position].leaderCount = tablets.count { $0.replicas.leader == nodes[position].id }
    }
  }

  package func place(of node: NodeID) -> Place? { nodes.first { $0.id == node }?.place }

  func choice(for tablespace: String) -> VoterChoice? {
    rules[tablespace].map { rule in
      var choice = VoterChoice(rule: rule, nodes: nodes)
      choice.catalogVoters = catalogVoters.compactMap(place(of:))
      choice.evensOutLeaders = false
      choice.evensOutReplicas = isBalancing
      return choice
    }
  }

  /// It foresees no moves that even out the ranges of colocation groups.
  private func choice(for tablet: PlacedTablet) -> VoterChoice? {
    guard var choice = choice(for: tablet.tablespace) else { return nil }
    if tablet.keepsLeader { choice.favored = tablet.replicas.leader.map { [$0] } ?? [] }
    if tablet.isOfGroup { choice.evensOutReplicas = false }
    return choice
  }
}

package struct PlacedTablet: Hashable, Sendable {
  package var id: TabletID
  package var tablespace: String
  package var replicas: TabletReplicas
  /// What a new replica copies.
  package var byteCount: UInt64
  /// Whether it has a range of a colocation group.
  package var isOfGroup = false
  /// Whether its leader's replica does not move for balance.
  package var keepsLeader = false

  package init(id: TabletID, tablespace: String, replicas: TabletReplicas, byteCount: UInt64) {
    self.id = id
    self.tablespace = tablespace
    self.replicas = replicas
    self.byteCount = byteCount
  }
}

// MARK: - Where it leads

extension ClusterPlacement {
  /// Adds a tablet that is split from another one: it begins on the same nodes.
  package mutating func split(_ parent: TabletID, into id: TabletID, in tablespace: String) {
    guard var tablet = tablets.first(where: { $0.id == parent }) else { return }
    (tablet.id, tablet.tablespace) = (id, tablespace)
    tablets.append(tablet)
    for node in tablet.replicas.all { count(node, replicas: 1, leaders: node == tablet.replicas.leader ? 1 : 0) }
  }

  /// Takes all steps that the rules ask for, as if each copy were complete at once.
  /// - Returns: why tablets stay as they are although their rule is not satisfied.
  package mutating func settle() -> [TabletID: PlacementObstacle] {
    var obstacles: [TabletID: PlacementObstacle] = [:]
    // Replicas that move for balance change the counts that earlier tablets were decided with.
    for _ in 0..<100 {
      var isAtRest = true
      for position in tablets.indices {
        let id = tablets[position].id
        obstacles[id] = nil
        // A move takes four steps for each replica at most.
        for _ in 0..<100 {
          guard let decision = choice(for: tablets[position])?.decide(tablets[position].replicas) else {
            break
          }
          if case .impossible(let obstacle) = decision { obstacles[id] = obstacle }
          guard case .step(let step) = decision else { break }
          take(step, for: position)
          isAtRest = false
        }
      }
      if isAtRest { break }
    }
    return obstacles
  }

  private mutating func take(_ step: PlacementStep, for position: Int) {
    var replicas = tablets[position].replicas
    switch step {
    case .addLearner(let node):
      replicas.learners[node] = true
      replicas.readers[node] = nil
    case .removeLearner(let node): replicas.learners[node] = nil
    case .changeVoters(let voters):
      replicas.voters = Set(voters)
      for voter in voters { replicas.learners[voter] = nil }
      if let leader = replicas.leader, !voters.contains(leader) {
        replicas.leader = choice(for: tablets[position])?.leadersByPreference(voters).first
      }
    case .transferLeadership(let node):
      replicas.leader = choice(for: tablets[position])?.heir(for: node, of: replicas)
    case .addReader(let node): replicas.readers[node] = true
    case .removeReader(let node): replicas.readers[node] = nil
    }
    let old = tablets[position].replicas
    tablets[position].replicas = replicas
    for node in nodes.map(\.id) {
      count(
        node, replicas: (replicas.isHeld(by: node) ? 1 : 0) - (old.isHeld(by: node) ? 1 : 0),
        leaders: (replicas.leader == node ? 1 : 0) - (old.leader == node ? 1 : 0))
    }
  }

  private mutating func count(_ node: NodeID, replicas: Int, leaders: Int) {
    guard let position = nodes.firstIndex(where: { $0.id == node }) else { return }
    nodes[position].replicaCount += replicas
    nodes[position].leaderCount += leaders
  }
}

/// What becomes of one tablet's replicas.
package struct TabletMove: Hashable, Sendable {
  package var tablet: TabletID
  /// Nodes that get a replica.
  package var added: [NodeID]
  /// Nodes that give theirs up.
  package var removed: [NodeID]
  package var oldLeader: NodeID?
  package var newLeader: NodeID?
  /// Of all new replicas together.
  package var bytesToCopy: UInt64
}

extension ClusterPlacement {
  /// The tablets that are elsewhere here than in an earlier placement, or are led from elsewhere.
  package func moves(since earlier: ClusterPlacement) -> [TabletMove] {
    let before = Dictionary(earlier.tablets.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
    return tablets.compactMap { tablet in
      let old = before[tablet.id]?.replicas ?? .none
      // A copy that has begun is still to be completed.
      let (before, after) = (old.voters.union(old.readers.filter(\.value).keys), tablet.replicas.all)
      let added = after.subtracting(before).sorted()
      let removed = old.all.subtracting(after).sorted()
      guard !added.isEmpty || !removed.isEmpty || old.leader != tablet.replicas.leader else { return nil }
      return TabletMove(
        tablet: tablet.id, added: added, removed: removed, oldLeader: old.leader, newLeader: tablet.replicas.leader,
        bytesToCopy: UInt64(added.count) * tablet.byteCount)
    }
  }
}
