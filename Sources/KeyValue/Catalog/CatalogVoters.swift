import Keys
import PlacementRules
import Schema
import Tablet

/// Who votes in the catalog's own group: pure. Every node has a replica of the catalog, which goes by the node's number, so
/// nothing has to be copied first: a node that stays away, or is to leave, gives its vote to one that has the catalog already.
package struct CatalogVoters: Sendable {
  /// The nodes of the cluster.
  package var nodes: [PlacementNode]
  /// New nodes that are there, and will be among the others when they have the catalog.
  package var newcomers: [NodeID]
  /// Nodes that have left for good.
  package var gone: Set<NodeID>
  /// Of all tablespaces: the catalog has to survive what they do.
  package var rules: [PlacementRule]

  package enum Step: Hashable, Sendable {
    /// Nothing to do, or no other node could take a vote.
    case rest
    /// A change, or a copy, is under way.
    case wait
    case change(MembershipRequest.Change)
  }

  package init(nodes: [PlacementNode], newcomers: [NodeID] = [], gone: Set<NodeID>, rules: [PlacementRule] = []) {
    self.rules = rules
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
    func mayVote(_ node: PlacementNode) -> Bool {
      let replica = Self.replica(of: node.id)
      return members.voters.contains(replica) || members.caughtUp.contains(replica)
    }
    let current = Set(members.voters.map(ReplicaDescriptor.node))
    let placement = CatalogPlacement(rules: rules, nodes: nodes)
    let voters = placement.voters(replacing: current, among: mayVote)
    // Others than now only where one has to go, where the rules need more or fewer, or where they fail together less easily.
    if let voters, Set(voters) != current {
      // A change to voters that have no majority would stop the catalog.
      let liveCount = nodes.count { $0.state == .live && voters.contains($0.id) }
      return 2 * liveCount > voters.count ? .change(.vote(voters.map(Self.replica).sorted())) : .rest
    }
    // One that is live and copies may do soon, or be at a better place.
    let isInNeed =
      !members.voters.isDisjoint(with: leaving) || placement.voters(replacing: current).map(Set.init) != current
    return isInNeed && nodes.contains { $0.state == .live && !mayVote($0) } ? .wait : .rest
  }
}
