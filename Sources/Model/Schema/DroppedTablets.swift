import Keys

/// The tablets of dropped and emptied relations stay for the history window, so that a branch or a backup can undo that.
extension CatalogSnapshot {
  /// Each costs an open store on its nodes. The tablets of the drop that passes this number are the last to stay.
  private static let droppedTabletsMax = 256

  /// Those that may stay. Their replicas do not move, so they go early where a rule forbids one, or a node is drained.
  /// - Parameter crampedNodes: those that need the room on their disks.
  package func droppedTabletsToKeep(crampedNodes: Set<NodeID> = []) -> Set<TabletID> {
    var drops: [HybridTime: [TabletID]] = [:]
    for tablet in tablets.values where !isCurrent(tablet) {
      guard let old = retiredOwner(of: tablet.id), !tablet.awaitsLink,
        TemporarySchema.processID(of: old.relation.schema) == nil,
        tablet.replicas.allSatisfy({ nodes[$0.node]?.isLeaving == false && !crampedNodes.contains($0.node) }),
        keepsRules(tablet, of: old)
      else { continue }
      drops[old.until, default: []].append(tablet.id)
    }
    var kept: Set<TabletID> = []
    var weight = 0
    for (_, ids) in drops.sorted(by: { $0.key > $1.key }) where weight < Self.droppedTabletsMax {
      kept.formUnion(ids)
      // A load drops the empty tablets of its table. However many these are, earlier drops have to stay.
      weight += min(ids.count, Self.droppedTabletsMax / 4)
    }
    return kept
  }

  /// The retired relations that have rows in a shared tablet.
  package func retiredKeys(inShared tablet: TabletDescriptor) -> [StorageID] {
    guard let home = tablet.home, !tablet.isMerged else { return [] }
    let bounds = KeyRange(lower: tablet.lower, upper: tablet.upper)
    return retiredKeys(in: home).filter { key in
      retired[key]?.storages.contains { !$0.wholeRange.intersection(bounds).isEmpty } == true
    }
  }

  /// Whether a tablet of a dropped or emptied relation has a replica where a rule forbids it by now.
  package func isMisplaced(dropped tablet: TabletDescriptor) -> Bool {
    guard hasConfiningRule, !isCurrent(tablet), let old = retiredOwner(of: tablet.id) else { return false }
    return !keepsRules(tablet, of: old)
  }

  /// Both rules count: that of its rows when they were dropped, and that of an emptied relation now.
  private func keepsRules(_ tablet: TabletDescriptor, of old: RetiredRelation) -> Bool {
    let own = old.number(of: StorageID(startOf: tablet.lower))
    let keeper = own == nil ? lastKeeper(of: tablet) : nil
    let parts = keeper?.partitions ?? old.partitions + partitions(of: old.relation)
    let number = own ?? Partitioning.number(in: tablet.lower)
    guard let owner = parts.isEmpty ? old.relation : parts.first(where: { $0.partition?.number == number }) else {
      return !hasConfiningRule
    }
    // A table with another placement has other partitions.
    if owner.isRegion, tables[owner.id] == nil, tables[old.relation.id] != nil { return !hasConfiningRule }
    let places = tablet.replicas.compactMap { nodes[$0.node]?.place }
    let now = tables[owner.id] ?? owner.indexedTable.flatMap { tables[$0] } ?? owner
    return [owner.tablespace, now.tablespace].allSatisfy { id in
      hasTablespace(id) && !places.contains { tablespaces[id]?.rule.forbids($0) == true }
    }
  }
}
