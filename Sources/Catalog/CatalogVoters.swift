import Keys
import PlacementRules
import Schema
import Tablet

/// Who votes in the catalog's own group: pure. Every node has a replica of the catalog, which goes by the node's number, so
/// nothing has to be copied first: a node that stays away, or is to leave, gives its vote to one that has the catalog already.
package struct CatalogVoters: Sendable {
  /// The catalog survives the loss of one of three voters.
  package static let votersMax = 3

  /// The nodes of the cluster.
  package var nodes: [PlacementNode]
  /// New nodes that are there, and will be among the others when they have the catalog.
  package var newcomers: [NodeID]
  /// Nodes that have left for good.
  package var gone: Set<NodeID>

  package enum Step: Hashable, Sendable {
    /// Nothing to do, or no other node could take a vote.
    case rest
    /// A change, or a copy, is under way.
    case wait
    case change(MembershipRequest.Change)
  }

  package init(nodes: [PlacementNode], newcomers: [NodeID] = [], gone: Set<NodeID>) {
    self.nodes = nodes
    self.newcomers = newcomers
    self.gone = gone
  }

  package static func replica(of node: NodeID) -> UInt64 { UInt64(node.rawValue) }

  package func next(_ members: Membership) -> Step {
    guard members.isSettled else { return .wait }
    let all = members.voters.union(members.learners)
    if let stray = members.learners.filter({ gone.contains(ReplicaDescriptor.node(of: $0)) }).min() {
      return .change(.dismiss(stray))
    }
    if let new = (nodes.map(\.id) + newcomers).map(Self.replica).filter({ !all.contains($0) }).min() {
      return .change(.admit(new))
    }
    return vote(members)
  }

  private func vote(_ members: Membership) -> Step {
    let leaving = Set(nodes.filter { $0.state == .leaving }.map { Self.replica(of: $0.id) }).union(
      gone.map(Self.replica))
    let odd = { (count: Int) in count % 2 == 0 ? count - 1 : count }
    let count = min(Self.votersMax, max(members.voters.count, odd(nodes.count)))
    func mayVote(_ node: PlacementNode) -> Bool {
      let replica = Self.replica(of: node.id)
      return members.voters.contains(replica) || members.caughtUp.contains(replica)
    }
    let current = TabletReplicas(voters: Set(members.voters.map(ReplicaDescriptor.node)))
    let choice = VoterChoice(rule: PlacementRule(replicaCount: count), nodes: nodes.filter(mayVote))
    guard let voters = choice.voters(replacing: current) else {
      // One that is live and copies may do soon.
      let isInNeed = !members.voters.isDisjoint(with: leaving) || members.voters.count != count
      return isInNeed && nodes.contains { $0.state == .live && !mayVote($0) } ? .wait : .rest
    }
    // Others than now only where one has to go, or where they fail together less easily.
    return Set(voters.map(Self.replica)) == members.voters ? .rest : .change(.vote(voters.map(Self.replica).sorted()))
  }
}
