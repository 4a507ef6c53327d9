/// Says why no nodes satisfy a rule. `VoterChoice` decides whether that is so; this looks for the plainest reason.
package struct PlacementObstacle: Error, Hashable, Sendable, CustomStringConvertible {
  package var description: String

  init(rule: PlacementRule, places: [Place]) { description = Self.reason(rule, places) }

  /// The same reason, where it is about the replicas that never vote.
  var ofReaders: PlacementObstacle {
    var obstacle = self
    obstacle.description = "for read replicas, on nodes that have no voter: \(description)"
    return obstacle
  }

  private static func reason(_ rule: PlacementRule, _ places: [Place]) -> String {
    for block in rule.blocks {
      let count = places.count(where: block.matches)
      if count < block.replicasMin {
        return "\(block.placeName) must have \(replicas(block.replicasMin)) and has \(nodes(count))"
      }
    }
    let allowed = places.filter(rule.admits)
    if allowed.isEmpty, rule.replicaCount == 1 {
      return "1 replica needs a node, and there is none\(rule.blocks.isEmpty ? "" : " at the places that it names")"
    }
    if allowed.count < rule.replicaCount {
      let place = rule.blocks.isEmpty ? "the cluster has" : "the places that it names have"
      return "\(replicas(rule.replicaCount)) need as many nodes, and \(place) \(nodes(allowed.count))"
    }
    if let domain = rule.survives {
      let most = Survival.failuresMax(voters: rule.replicaCount)
      let sizes = Dictionary(allowed.map { (domain.around($0), 1) }, uniquingKeysWith: +).values
      if sizes.reduce(0, { $0 + min($1, most) }) < rule.replicaCount {
        return "to survive the loss of any one \(domain), at most \(most) of \(replicas(rule.replicaCount)) may be in "
          + "the same \(domain), and there are nodes in \(sizes.count) only"
      }
    }
    let room = rule.blocks.reduce(0) { $0 + min($1.replicasMax ?? rule.replicaCount, places.count(where: $1.matches)) }
    if !rule.blocks.isEmpty, room < rule.replicaCount {
      return "its placement blocks have room for \(replicas(room)), and it wants \(rule.replicaCount)"
    }
    return "no choice of nodes gives each placement block its replicas at the same time"
  }

  private static func replicas(_ count: Int) -> String { count == 1 ? "1 replica" : "\(count) replicas" }
  private static func nodes(_ count: Int) -> String {
    count == 0 ? "no node" : count == 1 ? "1 node" : "\(count) nodes"
  }
}

extension VoterChoice {
  /// Why `voters(replacing:)` finds none.
  package func obstacle(replacing replicas: TabletReplicas = .none) -> PlacementObstacle {
    PlacementObstacle(rule: rule, places: nodes.filter { $0.mayHold(replicas) }.map(\.place))
  }
}
