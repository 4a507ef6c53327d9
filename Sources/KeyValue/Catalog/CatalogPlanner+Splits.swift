import Keys
import PlacementRules
import Schema

/// Tablets that have grown are cut in two. Why the catalog comes first and last stands on the page of `Tablet`, "A split".
extension CatalogPlanner {
  /// Nothing to do where the tablet is another one by now than the step was asked for.
  func split(_ id: TabletID, _ step: TabletSplit, counters: inout CatalogCounters) -> Plan {
    var plan = Plan()
    guard var tablet = catalog.tablets[id], tablet.successor == nil else { return plan }
    switch step {
    case .plan(let key, let isAutomatic):
      let isInside = KeyRange.isLess(tablet.lower, key) && KeyRange.isLess(key, tablet.upper)
      guard catalog.isCurrent(tablet), tablet.split?.key.isEmpty ?? true, isInside || key.isEmpty && tablet.split == nil
      else { return plan }
      counters.tablet += 1
      tablet.split = PlannedSplit(key: key, child: TabletID(counters.tablet), isAutomatic: isAutomatic)
      plan.puts = [.tablet(tablet)]
    case .giveUp(let child):
      guard let split = tablet.split, split.child == child, split.key.isEmpty else { return plan }
      tablet.split = nil
      plan.puts = [.tablet(tablet)]
    case .renew(let child):
      guard let split = tablet.split, split.child == child else { return plan }
      counters.tablet += 1
      tablet.split?.child = TabletID(counters.tablet)
      plan.puts = [.tablet(tablet)]
    case .finish(let child, let replicas):
      guard let split = tablet.split, split.child == child else { return plan }
      let order = leaders(ofTabletFrom: tablet, among: replicas.map { ReplicaDescriptor.node(of: $0) })
      let sorted = replicas.sorted {
        let (a, b) = (ReplicaDescriptor.node(of: $0), ReplicaDescriptor.node(of: $1))
        return (order.firstIndex(of: a) ?? .max, $0) < (order.firstIndex(of: b) ?? .max, $1)
      }
      var new = TabletDescriptor(
        id: child, table: tablet.table, lower: split.key, upper: tablet.upper,
        replicas: sorted.map { ReplicaDescriptor(node: ReplicaDescriptor.node(of: $0), replica: $0) }
          + tablet.replicas.filter(\.isReader), founders: [])
      new.parent = id
      new.hasAutomaticStart = split.isAutomatic
      tablet.upper = split.key
      tablet.split = nil
      plan.puts = [.tablet(tablet), .tablet(new)]
    }
    return plan
  }

  /// Who should lead a new tablet: where its rule prefers it, and near to the leader of the tablet that it comes from, as the
  /// work is there. Among those, the node that leads the fewest, so that several machines serve what has grown.
  private func leaders(ofTabletFrom tablet: TabletDescriptor, among voters: [NodeID]) -> [NodeID] {
    let rule = catalog.tablespace(of: tablet).flatMap {
      try? catalog.rule(of: $0, replicationFactor: replicationFactor)
    }
    let leader = tablet.replicas.first.flatMap { catalog.nodes[$0.node]?.place }
    func rank(_ node: PlacementNode) -> (Int, Int, Int, Int, NodeID) {
      let isNear = node.place.cloud == leader?.cloud && node.place.region == leader?.region
      return (
        liveNodes.contains(node.id) ? 0 : 1, rule?.leaderPreference(at: node.place) ?? 0, isNear ? 0 : 1,
        node.leaderCount, node.id
      )
    }
    return catalog.placementNodes.filter { voters.contains($0.id) }.sorted { rank($0) < rank($1) }.map(\.id)
  }
}
