import Keys
import PlacementRules

extension CatalogSnapshot {
  /// The voters that should lead a tablet while its first replica is away, best first. The parts of a tablespace's shared tablet get
  /// the same order, so they meet again without a change of the catalog. Empty for any other tablet.
  package func remoteSessions(of tablet: TabletDescriptor) -> [ReplicaDescriptor] {
    guard tablet.isPartOfSharedKeys, let home = tablet.replicas.first.flatMap({ nodes[$0.node]?.place }) else {
      return []
    }
    let rule = rule(for: tablet)
    func rank(_ replica: ReplicaDescriptor) -> (Int, Int, UInt16, NodeID) {
      guard let place = nodes[replica.node]?.place else { return (.max, 0, 0, replica.node) }
      // Nodes of earlier releases rank by this hash. With another order, two nodes would pass the lead back and forth.
      let name = "0 \(replica.node.rawValue)"
      let isNear = place.cloud == home.cloud && place.region == home.region
      return (rule?.leaderPreference(at: place) ?? 0, isNear ? 0 : 1, KeyHash.hash16(of: name.utf8), replica.node)
    }
    return tablet.replicas.dropFirst().filter(\.isVoter).sorted { rank($0) < rank($1) }
  }

  /// Whether a tablet is one of several in key order. Its leader's replica does not move for balance, so it stays beside those of the
  /// others. A hash is the user's way to ask for rows that are spread.
  package func keepsLeader(_ tablet: TabletDescriptor) -> Bool {
    guard tablet.replicas.count(where: \.isVoter) > 1 else { return false }
    guard let relation = tablet.table.flatMap({ tables[$0] }) else { return tablet.isPartOfSharedKeys }
    return !relation.isHashSharded && !isPartitioned(relation) && tablet.bounds.hull != relation.wholeRange
  }
}

extension TabletDescriptor {
  /// Whether it comes from a split of the tablet that the relations of a tablespace share.
  package var isPartOfSharedKeys: Bool { id != .catalog && home.map { bounds.hull != StorageID.keys(of: $0) } ?? false }
}
