import PlacementRules

/// The members and tablets of a cluster, as a ready node sees them.
package struct ClusterView: Sendable {
  package struct Member: Sendable {
    /// Nil while it is heard.
    package var silentSeconds: Double?
    package var isDrained = false
    /// It has no replica, and no vote in the catalog.
    package var isEmpty = true
    package var drainWaitsFor: [String] = []

    package init() {}
  }

  /// A tablet, or the catalog.
  package struct Group: Sendable {
    var name: String
    var voters: Set<Int>
    /// The voters that are heard, have their data, and keep up with a leader.
    var current: Set<Int>
    var joining: Set<Int>

    package init(name: String, voters: Set<Int>, current: Set<Int>, joining: Set<Int> = []) {
      self.name = name
      self.voters = voters
      self.current = current
      self.joining = joining
    }

    var hasMajority: Bool { 2 * current.count > voters.count }

    /// During a move the voters may change before the node is back.
    func canSpare(_ node: Int) -> Bool {
      !voters.union(joining).contains(node) || joining.isEmpty && 2 * current.subtracting([node]).count > voters.count
    }
  }

  package var members: [Int: Member] = [:]
  package var groups: [Group] = []
  package var places: [Int: Place] = [:]
  package var alarms: [String] = []

  package init() {}

  /// The largest kind of domain of which any one may fail now.
  /// - Parameter machines: of the nodes. Those that share one fail together.
  package func survives(on machines: [Int: String]) -> String? {
    for group in groups {
      let together =
        Dictionary(grouping: group.current.compactMap { machines[$0] }) { $0 }.values.map(\.count).max() ?? 0
      if 2 * (group.current.count - together) <= group.voters.count { return nil }
    }
    let survived = groups.map { group in
      Survival.domains(
        survivedBy: group.current.compactMap { places[$0] }, lost: group.voters.count - group.current.count)
    }
    return [FailureDomain.cloud, .region, .zone, .node].first { domain in survived.allSatisfy { $0.contains(domain) } }?
      .rawValue
  }

  func hears(_ node: Int) -> Bool { members[node].map { $0.silentSeconds == nil } ?? false }
}
