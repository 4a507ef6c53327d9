import Keys

/// One small change that brings a tablet closer to its rule.
package enum PlacementStep: Hashable, Sendable {
  /// A new replica, which copies the data and has no vote yet; or one that only reads so far, and is to vote.
  case addLearner(NodeID)
  /// A learner that is not wanted any more.
  case removeLearner(NodeID)
  /// These replicas vote from now on, and voters that are not among them go: one joint change, so that there are never
  /// fewer voters than before, nor others than before or after.
  case changeVoters([NodeID])
  case transferLeadership(NodeID)
  /// A new replica that is never to vote.
  case addReader(NodeID)
  case removeReader(NodeID)
}

package enum PlacementDecision: Hashable, Sendable {
  case satisfied
  case step(PlacementStep)
  /// A learner is copying.
  case waiting(for: NodeID)
  /// No nodes satisfy the rule. The replicas stay as they are.
  case impossible(PlacementObstacle)
}

extension VoterChoice {
  /// What to do next for one tablet. The same function decides again after each step, from what is then true, so nothing
  /// has to be remembered between them.
  package func decide(_ replicas: TabletReplicas) -> PlacementDecision {
    let places = Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, $0.place) })
    let learners = replicas.learners.keys.sorted()
    // Also where nothing else can be done: a copy must not be where the rule forbids it.
    if let forbidden = learners.first(where: { places[$0].map(rule.admits) != true }) {
      return .step(.removeLearner(forbidden))
    }
    let readers = replicas.readers.keys.sorted()
    if let forbidden = readers.first(where: { places[$0].map { rule.admits($0, asReader: true) } != true }) {
      return .step(.removeReader(forbidden))
    }
    guard let wanted = voters(replacing: replicas) else {
      // A copy that can lead nowhere is not kept.
      return learners.first.map { .step(.removeLearner($0)) } ?? .impossible(obstacle(replacing: replicas))
    }
    if let surplus = learners.first(where: { !wanted.contains($0) }) { return .step(.removeLearner(surplus)) }
    // Its company is led from there already, and a copy may take long.
    if let first = favored.first, replicas.voters.contains(first),
      betterLeader(than: replicas.leader, among: wanted) == first
    {
      return .step(.transferLeadership(first))
    }
    if let missing = wanted.first(where: { !replicas.isMember($0) }) { return .step(.addLearner(missing)) }
    if let copying = learners.first(where: { replicas.learners[$0] == false }) { return .waiting(for: copying) }
    if replicas.voters != Set(wanted) {
      // A leader that has to go hands over first, so that no election is needed.
      if let leader = replicas.leader, !wanted.contains(leader),
        let successor = bestLeader(among: wanted.filter(replicas.voters.contains))
      {
        return .step(.transferLeadership(successor))
      }
      return .step(.changeVoters(wanted))
    }
    return betterLeader(than: replicas.leader, among: wanted).map { .step(.transferLeadership($0)) }
      ?? decideReaders(replicas)
  }

  /// The voters in the order in which they should lead: those that answer, by the rule's preference, then favored ones,
  /// then those that lead little.
  package func leadersByPreference(_ voters: [NodeID]) -> [NodeID] {
    func rank(_ node: PlacementNode) -> (Int, Int, Int, Int, NodeID) {
      (
        node.state == .live ? 0 : 1, rule.leaderPreference(at: node.place), favored.firstIndex(of: node.id) ?? .max,
        node.leaderCount, node.id
      )
    }
    return nodes.filter { voters.contains($0.id) }.sorted { rank($0) < rank($1) }.map(\.id)
  }

  /// The replica that is to lead in the end, where a step names a successor. A leader whose replica moves within its region is
  /// followed by the new replica there: its requests come from that region.
  package func heir(for successor: NodeID, of replicas: TabletReplicas) -> NodeID {
    func region(_ id: NodeID?) -> Place? { nodes.first { $0.id == id }.map { FailureDomain.region.around($0.place) } }
    if let first = favored.first, first == successor || replicas.learners[first] != nil { return first }
    let home = region(replicas.leader)
    if region(successor) == home { return successor }
    return replicas.learners.keys.filter { region($0) == home }.min() ?? successor
  }

  private func bestLeader(among voters: [NodeID]) -> NodeID? {
    leadersByPreference(voters).first { id in nodes.contains { $0.id == id && $0.state == .live } }
  }

  /// A successor at a place that is preferred to the leader's, or at one as good that is favored or leads two tablets less.
  private func betterLeader(than leader: NodeID?, among voters: [NodeID]) -> NodeID? {
    guard let leader = nodes.first(where: { $0.id == leader }), let best = bestLeader(among: voters),
      let successor = nodes.first(where: { $0.id == best }), best != leader.id
    else { return nil }
    let (current, better) = (rule.leaderPreference(at: leader.place), rule.leaderPreference(at: successor.place))
    let isEvener = evensOutLeaders && successor.leaderCount + 1 < leader.leaderCount
    let isWorthIt = better < current || (better == current && (isEvener || best == favored.first))
    return isWorthIt ? best : nil
  }
}
