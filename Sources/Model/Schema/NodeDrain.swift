import Keys
import PlacementRules

/// What keeps a node from leaving the cluster.
package struct NodeDrain {
  private let node: NodeID
  private let catalog: CatalogSnapshot
  private let liveNodes: Set<NodeID>
  private let replicationFactor: Int
  private let placementNodes: [PlacementNode]

  package init(of node: NodeID, in catalog: CatalogSnapshot, liveNodes: Set<NodeID>, replicationFactor: Int) {
    self.node = node
    self.catalog = catalog
    self.liveNodes = liveNodes
    self.replicationFactor = replicationFactor
    placementNodes = catalog.nodes.values.map {
      PlacementNode(
        id: $0.id, place: $0.place, state: $0.isLeaving ? .leaving : liveNodes.contains($0.id) ? .live : .silent)
    }
  }

  /// The tablets with a replica on the node, in order.
  package var tablets: [TabletDescriptor] {
    catalog.tablets.values.filter { $0.replicas.contains { $0.node == node } }.sorted { $0.id < $1.id }
  }

  /// Whether a tablet will never have a majority again: it needs nodes that do not answer, and that an operator has given up.
  package func isLost(_ tablet: TabletDescriptor) -> Bool {
    !hasMajority(tablet) { liveNodes.contains($0) || catalog.nodes[$0]?.isLeaving == false }
  }

  private func hasMajority(_ tablet: TabletDescriptor, of counts: (NodeID) -> Bool) -> Bool {
    let voters = tablet.replicas.filter(\.isVoter).map(\.node)
    return 2 * voters.count(where: counts) > voters.count
  }

  /// Why the rule of a tablet lets no other node have its replica; nil where it does.
  package func obstacle(toMoving tablet: TabletDescriptor) -> PlacementObstacle? {
    guard tablet.members.contains(node) else { return nil }
    let rule =
      catalog.rule(for: tablet) ?? .anywhere(replicationFactor: replicationFactor, nodeCount: catalog.nodes.count)
    let (choice, replicas) = (
      VoterChoice(rule: rule, nodes: placementNodes), TabletReplicas(voters: Set(tablet.members))
    )
    return choice.voters(replacing: replicas) == nil ? choice.obstacle(replacing: replicas) : nil
  }

  /// Each reason once, in whole sentences. Empty when the node may leave.
  /// - Parameter hasVote: whether the node is a voter of the catalog.
  package func reasons(hasVote: Bool) -> [String] {
    var reasons: [String] = []
    var waits: [String: [UInt64]] = [:]
    for tablet in tablets {
      if catalog.isCurrent(tablet), !(isLost(tablet) && !catalog.holdsRows(tablet)),
        let obstacle = obstacle(toMoving: tablet)
      {
        let name = catalog.tablespace(of: tablet).flatMap { catalog.tablespaces[$0]?.name }
        let reason =
          "No other node may have them. Tablespace \"\(name ?? TablespaceDescriptor.clusterName)\": \(obstacle)."
        if !reasons.contains(reason) { reasons.append(reason) }
        let hasOnlyDroppedRows = !catalog.holdsRows(tablet) && !catalog.retiredKeys(inShared: tablet).isEmpty
        if hasOnlyDroppedRows, !catalog.streamedDatabases.isEmpty {
          waits["only rows of dropped tables, kept until replication slots have read them", default: []].append(
            tablet.id.rawValue)
        }
      } else {
        waits[wait(of: tablet), default: []].append(tablet.id.rawValue)
      }
    }
    for (wait, ids) in waits.sorted(by: { $0.key < $1.key }) {
      let names = ids.prefix(5).map { "\($0)" } + (ids.count > 5 ? ["…"] : [])
      reasons.append("Tablet\(ids.count == 1 ? "" : "s") \(names.joined(separator: ", ")): \(wait).")
    }
    if hasVote { reasons.append("It has a vote of the catalog until another live node can take it.") }
    return reasons
  }

  private func wait(of tablet: TabletDescriptor) -> String {
    guard hasMajority(tablet, of: liveNodes.contains) else {
      if isLost(tablet), !catalog.holdsRows(tablet) {
        return "only rows of dropped tables, which go when the node is decommissioned"
      }
      let silent = tablet.members.filter { !liveNodes.contains($0) }.sorted().map { "node \($0.rawValue)" }
      return "no majority without \(silent.joined(separator: " and "))"
    }
    if tablet.isMerged { return "without keys, kept for two minutes to answer repeated requests" }
    guard catalog.isCurrent(tablet) else {
      return
        "of a dropped or emptied table, kept until earlier transactions have ended and replication slots have read it"
    }
    if let copy = tablet.replicas.first(where: \.isJoining) { return "being copied to node \(copy.node.rawValue)" }
    return tablet.split == nil ? "next to move" : "a split or a merge has to end first"
  }
}

extension CatalogSnapshot {
  /// Whether a table or an index that exists has rows in a tablet, or in another one that its tablespace shares.
  package func holdsRows(_ tablet: TabletDescriptor) -> Bool {
    guard isCurrent(tablet) else { return false }
    guard let home = tablet.home else { return true }
    func shares(_ relation: TableDescriptor) -> Bool {
      relation.storages.contains { $0.home == home } && parts(of: relation).contains { $0.tablet.home == home }
    }
    return tables.values.contains(where: shares)
      || pending.values.flatMap { $0.states.compactMap(\.table) }.contains(where: shares)
  }

  /// Voters of the tablet that has the fewest. Tablets with nothing but dropped rows do not count: no new snapshot reads them.
  func countFewestVoters() -> Int {
    let counts = tablets.values.map { tablet in
      // After a change of the rule fewer may vote before the catalog says which.
      let relation = tablet.table.flatMap { tables[$0] }
      let isPartitioned = (relation?.indexedTable.flatMap { tables[$0] } ?? relation)?.partitioning != nil
      let rule =
        isPartitioned
        ? tablespaces.values.map(\.rule).min { $0.replicaCount < $1.replicaCount }
        : tablespaces[relation?.tablespace ?? tablespace(of: tablet) ?? TablespaceDescriptor.clusterID]?.rule
      return (tablet: tablet, voters: min(tablet.replicas.count(where: \.isVoter), rule?.replicaCount ?? .max))
    }
    return counts.reduce(counts.map(\.voters).max() ?? 1) { $1.voters < $0 && holdsRows($1.tablet) ? $1.voters : $0 }
  }
}
