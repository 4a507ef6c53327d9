import Keys
import PlacementRules
import Schema
import Tablet

/// The next thing to do about one tablet's replicas: pure, from what the catalog says and what the tablet's log says.
///
/// ```
///   catalog: joining ──▶ group: learner ──▶ copies ──▶ group: voter, others go ──▶ catalog: the group's voters
/// ```
///
/// The catalog names a replica before the group has it, and until the group does not have it any more: a node keeps what the
/// catalog names. Who votes, the log says; the catalog follows.
package enum ReplicaStep: Hashable, Sendable {
  /// The rule is satisfied, or cannot be.
  case rest
  /// A copy is under way.
  case wait
  /// The catalog's list of replicas is to be this one.
  case record([ReplicaDescriptor])
  /// The catalog is to name a new replica, on this node: one that is to vote, or never will.
  case add(NodeID, asReader: Bool)
  case change(MembershipRequest.Change)

  package static func next(for tablet: TabletDescriptor, members: Membership, choice: VoterChoice) -> ReplicaStep {
    guard members.isSettled else { return .wait }
    let listed = Set(tablet.replicas.map(\.replica))
    var followed = tablet.replicas.filter { !$0.isVoter || members.voters.contains($0.replica) }
    for position in followed.indices {
      let replica = followed[position]
      if members.voters.contains(replica.replica) {
        (followed[position].isJoining, followed[position].isReader) = (false, false)
      } else if replica.isReader, members.caughtUp.contains(replica.replica) {
        followed[position].isJoining = false
      }
    }
    for voter in members.voters.subtracting(listed).sorted() {
      followed.append(ReplicaDescriptor(node: ReplicaDescriptor.node(of: voter), replica: voter))
    }
    // The first is to lead.
    followed = followed.filter { !$0.isReader } + followed.filter(\.isReader)
    if followed != tablet.replicas { return .record(followed) }
    // Let in for a decision that was given up since.
    if let stray = members.learners.subtracting(listed).min() { return .change(.dismiss(stray)) }

    let learning = tablet.replicas.filter { !$0.isVoter }
    let decision = choice.decide(TabletReplicas(of: tablet, caughtUp: members.caughtUp))
    switch decision {
    case .step(.removeLearner(let node)), .step(.removeReader(let node)):
      guard let surplus = learning.first(where: { $0.node == node }) else { return .wait }
      if members.learners.contains(surplus.replica) { return .change(.dismiss(surplus.replica)) }
      return .record(tablet.replicas.filter { $0.replica != surplus.replica })
    default: break
    }
    if let new = learning.first(where: { !members.learners.contains($0.replica) }) {
      return .change(.admit(new.replica))
    }
    switch decision {
    case .satisfied, .impossible: return .rest
    case .waiting, .step(.removeLearner), .step(.removeReader): return .wait
    case .step(.addReader(let node)): return .add(node, asReader: true)
    case .step(.addLearner(let node)):
      guard let position = tablet.replicas.firstIndex(where: { $0.node == node }) else {
        return .add(node, asReader: false)
      }
      // It has the data, and only reads so far.
      var replicas = tablet.replicas
      (replicas[position].isJoining, replicas[position].isReader) = (true, false)
      return .record(replicas)
    case .step(.changeVoters(let nodes)):
      return .change(.vote(tablet.replicas.filter { nodes.contains($0.node) }.map(\.replica)))
    case .step(.transferLeadership(let successor)):
      let node = choice.heir(for: successor, of: TabletReplicas(of: tablet, caughtUp: members.caughtUp))
      // Leadership goes to the replica that the catalog names first, when that one is well and no transaction is in the way.
      let first = tablet.replicas.filter { $0.node == node }
      return .record(first + tablet.replicas.filter { $0.node != node })
    }
  }
}

extension TabletReplicas {
  /// As the catalog names them.
  /// - Parameter caughtUp: replicas without a vote that have nearly all of the log.
  init(of tablet: TabletDescriptor, caughtUp: Set<UInt64>) {
    self.init(voters: [], leader: tablet.replicas.first?.node)
    for replica in tablet.replicas {
      if replica.isReader {
        readers[replica.node] = !replica.isJoining || caughtUp.contains(replica.replica)
      } else if replica.isJoining {
        learners[replica.node] = caughtUp.contains(replica.replica)
      } else {
        voters.insert(replica.node)
      }
    }
  }
}
