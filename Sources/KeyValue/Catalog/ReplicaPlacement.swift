import Keys
import PlacementRules
import Schema
import Values

/// Chooses nodes for new tablets by the rule of their tablespace: pure, so that the same catalog gives the same choice.
struct ReplicaPlacement {
  let catalog: CatalogSnapshot
  let liveNodes: Set<NodeID>
  /// Of a tablet where no rule says another number.
  let replicationFactor: Int
  let catalogVoters: [Place]

  /// The nodes of so many tablets, preferred leader first. Tablets are spread over the nodes that the rule allows.
  /// - Throws: 55000 with the reason where the rule cannot be kept.
  func nodes(forTablets count: Int, in tablespace: TableID) throws(SQLError) -> [[NodeID]] {
    let rule = try catalog.rule(of: tablespace, replicationFactor: replicationFactor)
    let all = catalog.placementNodes
    let staying = all.filter { catalog.nodes[$0.id]?.isLeaving == false }
    var choice = VoterChoice(rule: rule, nodes: staying.filter { liveNodes.contains($0.id) })
    choice.catalogVoters = catalogVoters
    // Where the rule needs them: a node that is drained, then one that is away for a moment.
    for nodes in [all.filter { liveNodes.contains($0.id) }, staying, all] where choice.voters() == nil {
      choice.nodes = nodes
    }
    var choices: [[NodeID]] = []
    for _ in 0..<count {
      guard let voters = choice.voters() else { throw unkept(choice.obstacle(), tablespace) }
      let leaders = choice.leadersByPreference(voters)
      for position in choice.nodes.indices where voters.contains(choice.nodes[position].id) {
        choice.nodes[position].replicaCount += 1
        if choice.nodes[position].id == leaders.first { choice.nodes[position].leaderCount += 1 }
      }
      choices.append(leaders)
    }
    return choices
  }

  /// The voters of a tablet, for a new one that is to lie beside it; nil where the rule or the nodes' health ask for others.
  func nodes(beside tablet: TabletDescriptor, in tablespace: TableID) -> [NodeID]? {
    guard let rule = try? catalog.rule(of: tablespace, replicationFactor: replicationFactor) else { return nil }
    let voters = tablet.replicas.filter(\.isVoter).map(\.node)
    let healthy = catalog.nodes.values.filter { liveNodes.contains($0.id) && !$0.isLeaving }
    var choice = VoterChoice(rule: rule, nodes: healthy.map { PlacementNode(id: $0.id, place: $0.place) })
    choice.favored = voters
    return choice.voters() == voters.sorted() ? choice.leadersByPreference(voters) : nil
  }

  private func unkept(_ obstacle: PlacementObstacle, _ tablespace: TableID) -> SQLError {
    guard !catalog.nodes.isEmpty else {
      return SQLError(
        .objectNotInPrerequisiteState, "no node is registered to hold the table",
        hint: "The cluster is starting; try again in a moment.")
    }
    let name = catalog.tablespaces[tablespace]?.name ?? TablespaceDescriptor.clusterName
    return .impossible(name, obstacle)
  }
}

extension CatalogSnapshot {
  /// Where replicas may be. Without a rule for the cluster they may be anywhere.
  /// - Throws: 42704 for one that was dropped.
  func rule(of tablespace: TableID, replicationFactor: Int) throws(SQLError) -> PlacementRule {
    if let known = tablespaces[tablespace] { return known.rule }
    guard tablespace == TablespaceDescriptor.clusterID else {
      throw SQLError(.undefinedObject, "the tablespace was dropped by another statement")
    }
    return .anywhere(replicationFactor: replicationFactor, nodeCount: nodes.count)
  }

  /// All nodes, as if each were live, with what they hold.
  package var placementNodes: [PlacementNode] {
    var replicas: [NodeID: Int] = [:]
    var leaders: [NodeID: Int] = [:]
    for tablet in tablets.values where isCurrent(tablet) {
      for replica in tablet.replicas { replicas[replica.node, default: 0] += 1 }
      if let leader = tablet.replicas.first { leaders[leader.node, default: 0] += 1 }
    }
    return nodes.values.sorted { $0.id < $1.id }.map { node in
      PlacementNode(
        id: node.id, place: node.place, replicaCount: replicas[node.id] ?? 0, leaderCount: leaders[node.id] ?? 0)
    }
  }
}

extension SQLError {
  static func impossible(_ tablespace: String, _ obstacle: PlacementObstacle) -> SQLError {
    SQLError(
      .objectNotInPrerequisiteState, "the rule of tablespace \"\(tablespace)\" cannot be kept: \(obstacle)",
      hint: "SELECT node, cloud, region, zone FROM sys.nodes shows where nodes are.")
  }
}
