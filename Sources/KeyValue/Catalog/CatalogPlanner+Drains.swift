import Keys
import Schema

/// Rows of dropped tables are kept for readers of earlier times, but they keep a node in the cluster only for a slot.
extension CatalogPlanner {
  func drain(of node: NodeID) -> NodeDrain {
    NodeDrain(of: node, in: catalog, liveNodes: liveNodes, replicationFactor: replicationFactor)
  }

  /// Gives up the shared tablets of tablespaces without tables, where their rule lets them move from a drained node to no other.
  func releaseDrainedNodes(in plan: inout Plan) {
    var homes: Set<TableID> = []
    for node in catalog.nodes.values where node.isLeaving {
      // A node that is away for a moment will take a replica.
      let drain = NodeDrain(
        of: node.id, in: catalog, liveNodes: Set(catalog.nodes.keys), replicationFactor: replicationFactor)
      for tablet in drain.tablets where catalog.isCurrent(tablet) && !catalog.holdsRows(tablet) {
        guard let home = tablet.home, catalog.tablespaces[home] != nil, drain.obstacle(toMoving: tablet) != nil else {
          continue
        }
        homes.insert(home)
      }
    }
    for home in homes.sorted() where heldBySlots.isDisjoint(with: catalog.retiredKeys(in: home)) {
      giveUpSharedTablets(of: home, in: &plan)
    }
  }

  /// Removes tablets without rows of any table that will never have a leader again. No transaction can ask them for anything.
  func remove(lost tablets: [TabletDescriptor], in plan: inout Plan) {
    for home in Set(tablets.filter(catalog.isCurrent).compactMap(\.home)).sorted() {
      giveUpSharedTablets(of: home, in: &plan)
    }
    let keys = tablets.map { CatalogRecord.Key.tablet($0.id) }
    plan.puts.removeAll { keys.contains($0.key) }
    let storages = Set(tablets.flatMap { catalog.retiredKeys(needing: $0.id) })
    plan.removals += keys + storages.sorted().map { .retired($0) }.filter { !plan.removals.contains($0) }
  }

  /// The tablespace's next relation gets a new shared tablet.
  private func giveUpSharedTablets(of home: TableID, in plan: inout Plan) {
    // A relation that has moved out of them may still have requests repeated there.
    let hasMovedOut = catalog.tables.values.contains { $0.isStored && $0.storages.contains { $0.home == home } }
    for var tablet in catalog.tablets.values.sorted(by: { $0.id < $1.id }) where tablet.home == home && !tablet.isMerged
    {
      // With no keys it goes as a merged tablet does. Behind all keys it belongs to no tablespace, and goes as a dropped one does.
      let nowhere: [UInt8] = hasMovedOut ? [] : [0xff, 0xff, 0xff, 0xff]
      (tablet.lower, tablet.upper, tablet.split) = (nowhere, nowhere, nil)
      plan.puts.removeAll { $0.key == .tablet(tablet.id) }
      plan.puts.append(.tablet(tablet))
    }
    let retired = catalog.retiredKeys(in: home).map { CatalogRecord.Key.retired($0) }
    plan.removals += retired.filter { !plan.removals.contains($0) }
  }
}
