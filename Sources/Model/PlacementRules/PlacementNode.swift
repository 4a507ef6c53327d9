import Keys

/// A node as placement sees it.
package struct PlacementNode: Hashable, Sendable {
  package enum State: Hashable, Sendable {
    case live
    /// Not heard for a while: it keeps its replicas and gets no new ones.
    case silent
    /// It is to give up its replicas: an operator wants it empty, or it has been silent for too long.
    case leaving
  }

  package var id: NodeID
  package var place: Place
  package var state: State
  /// Replicas of all tablets that it holds.
  package var replicaCount: Int
  /// Tablets that it leads.
  package var leaderCount: Int

  package init(id: NodeID, place: Place, state: State = .live, replicaCount: Int = 0, leaderCount: Int = 0) {
    self.id = id
    self.place = place
    self.state = state
    self.replicaCount = replicaCount
    self.leaderCount = leaderCount
  }
}

/// The replicas of one tablet.
package struct TabletReplicas: Hashable, Sendable {
  package var voters: Set<NodeID>
  /// Each with whether it has nearly all of the log.
  package var learners: [NodeID: Bool]
  /// Those that are never to vote, each with whether its copy is complete.
  package var readers: [NodeID: Bool]
  package var leader: NodeID?

  package init(
    voters: Set<NodeID>, learners: [NodeID: Bool] = [:], readers: [NodeID: Bool] = [:], leader: NodeID? = nil
  ) {
    self.voters = voters
    self.learners = learners
    self.readers = readers
    self.leader = leader
  }

  package static let none = TabletReplicas(voters: [])

  /// Whether a node has a replica that votes, or is to.
  package func isMember(_ node: NodeID) -> Bool { voters.contains(node) || learners[node] != nil }

  /// Whether a node has any replica.
  package func isHeld(by node: NodeID) -> Bool { isMember(node) || readers[node] != nil }

  /// The nodes that have any.
  var all: Set<NodeID> { voters.union(learners.keys).union(readers.keys) }
}
