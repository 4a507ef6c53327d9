import Keys
import PlacementRules
import Raft
import Schema

/// A leader gives way to a replica that the catalog or the placement rule prefers.
extension TabletLeader {
  /// Those that should lead instead of this one while they are well: the replica that the catalog names first, then others at
  /// places that the tablet's rule prefers to this one's, or the stand-ins that rank before this one.
  var preferred: [ReplicaID] {
    let catalog = environment.catalog.current
    let current = catalog.tablets[id] ?? tablet.descriptor
    let replicas = current.replicas
    guard let first = replicas.first, ReplicaID(first.replica) != tablet.replica else { return [] }
    let remoteSessions = catalog.remoteSessions(of: current).map { ReplicaID($0.replica) }
    if !remoteSessions.isEmpty { return [ReplicaID(first.replica)] + remoteSessions.prefix { $0 != tablet.replica } }
    guard let rule = catalog.rule(for: current) else { return [ReplicaID(first.replica)] }
    func preference(_ node: NodeID) -> Int { catalog.nodes[node].map { rule.leaderPreference(at: $0.place) } ?? .max }
    let own = preference(environment.node)
    let better = replicas.dropFirst().filter { !$0.isReader && preference($0.node) < own }.sorted {
      preference($0.node) < preference($1.node)
    }
    return ([first] + better).map { ReplicaID($0.replica) }
  }

  /// Entries that an heir may lack when a hand-over begins.
  private static let lackedEntriesMax: UInt64 = 256

  /// Hands leadership to a preferred replica if one is well and has nearly everything. Returns whether it began to.
  func preferLeader() -> Bool {
    guard tablet.raft.role == .leader, !hasTriedPreference, case let preferred = preferred, !preferred.isEmpty else {
      return false
    }
    // A suspicion lapses only while the group ticks, and the member answers.
    if tablet.isResting, preferred.contains(where: { answersSince[$0.node] != nil && lag.isSuspect($0) }) {
      tablet.wake()
    }
    guard fitsHandOver,
      case let progress = tablet.raft.progress(),
      let heir = preferred.first(where: { wanted in
        progress.contains {
          $0.id == wanted && canCampaign(wanted) && $0.isActive && !$0.isLearner && $0.state == .streaming
            && !lag.isSuspect(wanted) && $0.match.raw + Self.lackedEntriesMax >= tablet.raft.lastPosition.index.raw
        }
      })
    else { return false }
    beginHandOver(to: heir, isFinal: false)
    return true
  }

  /// Whether the preferred replica was lately offered the lead and did not take it, for want of room perhaps: each offer
  /// holds up the writes for a while.
  private var hasTriedPreference: Bool {
    guard let tried = preferenceTried else { return false }
    return now < tried + environment.settings.preferencePauseNanoseconds
  }
}
