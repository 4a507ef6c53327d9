import Keys
import Schema
import Values

/// The tablets of a branch that share the files of its origin ("A link" on the page of `Tablet`).
extension CatalogPlanner {
  /// Gives a storage of a new relation one tablet for each that has some of an old range, on the same nodes.
  ///
  /// It gives none where the new relation's rule forbids one of these nodes (I-PLACE), as while the origin still moves after a change
  /// of its rule. The branch then finds no tablet to link, and copies its rows.
  func link(
    _ storage: StorageID, of relation: TableDescriptor, to range: KeyRange, in plan: inout Plan,
    counters: inout CatalogCounters
  ) {
    let new = range.moved(to: storage)
    let owner = catalog.isPartitioned(relation) ? catalog.partition(of: relation, beginningAt: new.lower) : relation
    guard owner.map({ admitsLinks(to: catalog.tablets(in: range), in: $0.tablespace) }) ?? true else { return }
    // A partition may have got an empty one.
    plan.puts.removeAll {
      if case .tablet(let made) = $0 { made.table != nil && new.contains(made.lower) } else { false }
    }
    for part in catalog.map.parts(of: range) {
      guard let source = catalog.tablets[part.tablet] else { continue }
      let keys = part.range.moved(to: storage)
      var tablet = tablet(
        TabletSpan(lower: keys.lower, upper: keys.upper), of: relation.id, linkedTo: source, &counters)
      if keys.lower == new.lower { tablet.hasAutomaticStart = false }
      plan.puts.append(.tablet(tablet))
    }
  }

  /// The same for all tablets of a colocation group.
  /// - Returns: the new group.
  func link(_ origin: GroupID, for tablespace: TableID, in plan: inout Plan, counters: inout CatalogCounters)
    -> GroupID?
  {
    let sources = catalog.map.tablets(of: origin).compactMap { catalog.tablets[$0] }
    // The tablets of a dropped group go one by one.
    guard sources.map(\.lower) + [origin.keys.upper] == [origin.keys.lower] + sources.map(\.upper),
      admitsLinks(to: sources, in: tablespace)
    else { return nil }
    let group = counters.drawGroup()
    plan.puts += sources.map { .tablet(tablet($0.bounds.moved(to: group), of: nil, linkedTo: $0, &counters)) }
    return group
  }

  private func admitsLinks(to sources: [TabletDescriptor], in tablespace: TableID) -> Bool {
    guard let rule = catalog.tablespaces[tablespace]?.rule else { return true }
    return sources.flatMap(\.replicas).filter(\.isVoter).allSatisfy { replica in
      catalog.nodes[replica.node].map { rule.admits($0.place, asReader: false) } == true
    }
  }

  private func tablet(
    _ bounds: TabletSpan, of relation: TableID?, linkedTo source: TabletDescriptor, _ counters: inout CatalogCounters
  ) -> TabletDescriptor {
    var replicas: [ReplicaDescriptor] = []
    for replica in source.replicas where replica.isVoter {
      counters.replica += 1
      replicas.append(ReplicaDescriptor(number: counters.replica, on: replica.node))
    }
    counters.tablet += 1
    var tablet = TabletDescriptor(
      id: TabletID(counters.tablet), table: relation, lower: bounds.lower, upper: bounds.upper, replicas: replicas,
      founders: [])
    tablet.awaitsLink = true
    tablet.hasAutomaticStart = source.hasAutomaticStart
    return tablet
  }

  func open(linked ids: [TabletID]) throws(SQLError) -> Plan {
    var plan = Plan()
    for id in ids {
      guard var tablet = catalog.tablets[id] else { throw .transactionLost }
      tablet.awaitsLink = false
      plan.puts.append(.tablet(tablet))
    }
    return plan
  }
}
