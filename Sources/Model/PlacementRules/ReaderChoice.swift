import Keys

/// The replicas that never vote. They come after the voters, on nodes that have none, and nothing waits for them.
extension VoterChoice {
  /// What to do next about them, once the voters are as they should be.
  func decideReaders(_ replicas: TabletReplicas) -> PlacementDecision {
    guard rule.readers != nil else { return .satisfied }
    let present = replicas.readers.keys.sorted()
    guard let wanted = readers(beside: replicas.voters, replacing: present) else {
      // No data is lost with one, so it keeps no node from leaving.
      let isLeaving = { (id: NodeID) in self.nodes.contains { $0.id == id && $0.state == .leaving } }
      return present.first(where: isLeaving).map { .step(.removeReader($0)) }
        ?? .impossible(readerObstacle(beside: replicas.voters, replacing: present))
    }
    if let missing = wanted.first(where: { replicas.readers[$0] == nil }) { return .step(.addReader(missing)) }
    // The old one serves until the new one does.
    if let copying = wanted.first(where: { replicas.readers[$0] == false }) { return .waiting(for: copying) }
    return present.first { !wanted.contains($0) }.map { .step(.removeReader($0)) } ?? .satisfied
  }

  /// Why no nodes satisfy the whole rule; nil where some do.
  package var impossibility: PlacementObstacle? {
    guard let voters = voters() else { return obstacle() }
    guard rule.readers != nil, readers(beside: Set(voters), replacing: []) == nil else { return nil }
    return readerObstacle(beside: Set(voters), replacing: [])
  }

  private func readers(beside voters: Set<NodeID>, replacing present: [NodeID]) -> [NodeID]? {
    let replicas = TabletReplicas(voters: Set(present))
    guard rule.readers == .everywhere else { return choice(beside: voters)?.voters(replacing: replicas) }
    return nodes.filter { !voters.contains($0.id) && $0.mayHold(replicas) }.map(\.id)
  }

  private func readerObstacle(beside voters: Set<NodeID>, replacing present: [NodeID]) -> PlacementObstacle {
    (choice(beside: voters) ?? self).obstacle(replacing: TabletReplicas(voters: Set(present))).ofReaders
  }

  /// The same choice for the readers alone: they are spread by the same costs.
  private func choice(beside voters: Set<NodeID>) -> VoterChoice? {
    guard let readers = rule.readers else { return nil }
    var choice = self
    choice.catalogVoters = []
    (choice.rule, choice.nodes) = (readers.rule, nodes.filter { !voters.contains($0.id) })
    return choice
  }
}
