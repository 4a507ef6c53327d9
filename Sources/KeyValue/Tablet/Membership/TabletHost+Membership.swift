import Keys
import Raft
import Schema
import Values

extension TabletHost {
  /// The nodes whose replicas vote, as this node's replica has it in its log.
  package func voters(of tablet: TabletID) -> [NodeID] { replicas[tablet]?.raft.configuration.voters.map(\.node) ?? [] }

  /// Answers with the members of a tablet that this node's replica leads, after a change of them if one is asked for.
  package func membership(_ request: MembershipRequest) -> TabletAnswer<Membership> {
    guard let replica = replicas[request.tablet] else { return absent(request.tablet) }
    if let refusal = replica.refusal(Membership.self) { return refusal }
    guard var change = request.change else { return .done(replica.membership) }
    // A new tablet has the members that this one had at the cut, and the catalog does not name them yet.
    let planned = environment.catalog.current.tablets[request.tablet]?.split?.child
    if replica.leader?.splitting != nil || replica.cuts.contains(where: { $0.child == planned }) { return .notReady }
    if let objection = replica.objection(to: change) {
      return .failed(SQLError(.objectNotInPrerequisiteState, "\(request.tablet): \(objection)"))
    }
    defer { turns.mark(replica) }
    if case .vote(let voters) = change, !voters.contains(replica.replica.raw) {
      if replica.handsOver(to: voters) { return .notReady }
      // None of those that stay can lead yet. This leader stays with them, and hands over when they have votes.
      change = .vote(voters + [replica.replica.raw])
    }
    switch replica.raft.proposeConfiguration(replica.configurationChange(for: change), effects: &replica.effects) {
    case .accepted:
      replica.probe("a change of members is proposed")
      return .done(replica.membership)
    case .notLeader(let hint): return .notLeader(hint: hint?.node)
    case .notReady, .transferring: return .notReady
    case .invalid:
      return .failed(SQLError(.objectNotInPrerequisiteState, "\(request.tablet): its members are others by now"))
    }
  }
}

extension TabletReplica {
  /// A learner that lacks no more entries than this votes as well as the others within a moment.
  private static let entriesLackedMax: UInt64 = 256

  fileprivate var membership: Membership {
    let configuration = raft.configuration
    let caughtUp = raft.progress().filter {
      $0.isLearner && $0.isActive && $0.state == .streaming
        && $0.match.raw + Self.entriesLackedMax >= raft.lastPosition.index.raw
    }
    return Membership(
      voters: Set(configuration.voters.map(\.raw)), learners: Set(configuration.learners.map(\.raw)),
      caughtUp: Set(caughtUp.map(\.id.raw)), isSettled: raft.membershipIsSettled)
  }

  /// What speaks against a change, which may have been decided on what is not so any more.
  fileprivate func objection(to change: MembershipRequest.Change) -> String? {
    let catalog = environment.catalog.current
    if id == .catalog { return objection(to: change, of: catalog) }
    guard let tablet = catalog.tablets[id] else { return "it is in no catalog" }
    let known = membership
    func isAllowed(_ replica: UInt64, asReader: Bool = false) -> Bool {
      catalog.nodes[ReplicaDescriptor.node(of: replica)].map {
        catalog.admits($0.place, for: tablet, asReader: asReader)
      } ?? false
    }
    switch change {
    case .admit(let new):
      guard let named = tablet.replicas.first(where: { $0.replica == new }) else {
        return "the catalog has no replica \(new)"
      }
      return isAllowed(new, asReader: named.isReader)
        ? nil : "its rule forbids a replica on \(ReplicaDescriptor.node(of: new))"
    case .dismiss(let gone): return known.learners.contains(gone) ? nil : "\(gone) is no learner"
    case .vote(let voters):
      if let late = voters.first(where: { !known.voters.contains($0) && !known.caughtUp.contains($0) }) {
        return "replica \(late) has not caught up"
      }
      return voters.first { !isAllowed($0) }.map { "its rule forbids a replica on \(ReplicaDescriptor.node(of: $0))" }
    }
  }

  /// What speaks against a change of the catalog's own members: each node has one replica of it, which goes by its number.
  private func objection(to change: MembershipRequest.Change, of catalog: CatalogSnapshot) -> String? {
    func state(_ replica: UInt64) -> NodeNumber.State? {
      catalog.drawn.nodes[ReplicaDescriptor.node(of: replica)]?.state
    }
    let known = membership
    switch change {
    case .admit(let new):
      let isKnown = catalog.nodes[ReplicaDescriptor.node(of: new)] != nil || state(new) == .awaited
      return isKnown ? nil : "\(new) is no node"
    case .dismiss(let gone):
      return known.learners.contains(gone) && state(gone) == .gone ? nil : "\(gone) has not left"
    case .vote(let voters):
      let new = voters.filter { !known.voters.contains($0) }
      if let late = new.first(where: { !known.caughtUp.contains($0) }) { return "replica \(late) has not caught up" }
      return new.first { catalog.nodes[ReplicaDescriptor.node(of: $0)]?.isLeaving ?? true }.map { "\($0) is to leave" }
    }
  }

  fileprivate func configurationChange(for change: MembershipRequest.Change) -> ConfigurationChange {
    switch change {
    case .admit(let replica): .addLearner(ReplicaID(replica))
    case .dismiss(let replica): .remove(ReplicaID(replica))
    case .vote(let voters):
      // Every node keeps its replica of the catalog.
      .replace(
        voters: voters.map { ReplicaID($0) },
        learners: (raft.configuration.learners + (id == .catalog ? raft.configuration.voters : [])).filter {
          !voters.contains($0.raw)
        })
    }
  }

  /// A leader that is not to vote any more hands over first: without it there would be an election.
  /// - Returns: whether it does; the new leader is then to be asked.
  fileprivate func handsOver(to voters: [UInt64]) -> Bool {
    let heir = raft.progress().first {
      !$0.isLearner && $0.isActive && voters.contains($0.id.raw) && $0.state == .streaming
    }
    guard let heir else { return false }
    handOver(to: heir.id, isFinal: true)
    return true
  }
}
