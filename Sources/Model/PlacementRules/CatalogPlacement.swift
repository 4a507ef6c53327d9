import Keys

/// Chooses the voters of the catalog. Every statement needs the catalog, so it has to survive whatever a tablespace survives.
///
/// It gets as many voters as the strongest rule, and three at least. They are spread to survive the loss of the largest kind of
/// domain that the nodes allow, which covers the smaller kinds.
package struct CatalogPlacement {
  /// The voters that a cluster begins with, and the fewest that it keeps if it has the nodes.
  package static let votersMin = 3

  private let rules: [PlacementRule]
  private let nodes: [PlacementNode]

  /// - Parameter rules: of all tablespaces, the cluster's own included.
  package init(rules: [PlacementRule], nodes: [PlacementNode]) {
    self.rules = rules
    self.nodes = nodes.map { node in
      // Where one region must have the majority, it is the one that most rules use.
      var node = node
      let region = FailureDomain.region.around(node.place)
      let neighbours = nodes.filter { FailureDomain.region.around($0.place) == region }
      node.replicaCount = 2 * rules.count { rule in !neighbours.contains { rule.admits($0.place) } }
      return node
    }
  }

  /// How many voters there should be.
  package func count(replacing current: Set<NodeID>) -> Int {
    let strongest = rules.map(\.replicaCount).max() ?? 1
    return max(countMin(replacing: current), Self.odd(min(strongest, nodes.count { $0.state != .leaving })))
  }

  private func countMin(replacing current: Set<NodeID>) -> Int {
    min(Self.votersMin, max(current.count, Self.odd(nodes.count)))
  }

  /// An even number survives no more than the odd one below it.
  private static func odd(_ count: Int) -> Int { count % 2 == 0 ? count - 1 : count }

  /// The best voters; fewer than there should be while nodes are missing. Nil where there are too few even for that.
  /// - Parameter mayVote: whether a node has the catalog.
  package func voters(
    replacing current: Set<NodeID>, among mayVote: (PlacementNode) -> Bool = { _ in true }
  ) -> [NodeID]? {
    let candidates = nodes.filter(mayVote)
    for count in stride(from: count(replacing: current), through: countMin(replacing: current), by: -2) {
      for domain in [FailureDomain.cloud, .region, .zone, nil] {
        let choice = VoterChoice(rule: PlacementRule(replicaCount: count, survives: domain), nodes: candidates)
        if let voters = choice.voters(replacing: TabletReplicas(voters: current)) { return voters }
      }
    }
    return nil
  }
}

extension Survival {
  /// The kinds of domains of which any single one may fail while tablets are served: each of them, and the catalog, keeps a majority.
  /// - Parameter catalog: the places of its voters; none where they are not known.
  package static func domains(survivedBy tablets: [[Place]], catalog: [Place]) -> [FailureDomain] {
    let groups = (tablets + (catalog.isEmpty ? [] : [catalog])).map { domains(survivedBy: $0) }
    return FailureDomain.allCases.filter { domain in !tablets.isEmpty && groups.allSatisfy { $0.contains(domain) } }
  }

  /// The zones, regions and clouds whose loss leaves these voters no majority, each by its smallest name: `region aws.eu-west-1`.
  package static func fatalDomains(of voters: [Place]) -> [String] {
    var fatal: [(domain: FailureDomain, place: Place)] = []
    for domain in [FailureDomain.zone, .region, .cloud] {
      let sizes = Dictionary(voters.map { (domain.around($0), 1) }, uniquingKeysWith: +)
      for (place, size) in sizes where size > failuresMax(voters: voters.count) {
        if !fatal.contains(where: { domain.around($0.place) == place }) { fatal.append((domain, place)) }
      }
    }
    return fatal.map { domain, place in
      "\(domain) " + [place.cloud, place.region, place.zone].filter { !$0.isEmpty }.joined(separator: ".")
    }.sorted()
  }
}
