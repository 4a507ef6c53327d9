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
    if let rule = owner.flatMap({ catalog.tablespaces[$0.tablespace]?.rule }) {
      let places = catalog.tablets(in: range).flatMap(\.replicas).filter(\.isVoter).map {
        catalog.nodes[$0.node]?.place
      }
      guard places.allSatisfy({ $0.map { rule.admits($0, asReader: false) } == true }) else { return }
    }
    // A partition may have got an empty one.
    plan.puts.removeAll {
      if case .tablet(let made) = $0 { made.table != nil && new.contains(made.lower) } else { false }
    }
    for part in catalog.map.parts(of: range) {
      guard let source = catalog.tablets[part.tablet] else { continue }
      var replicas: [ReplicaDescriptor] = []
      for replica in source.replicas where replica.isVoter {
        counters.replica += 1
        replicas.append(ReplicaDescriptor(number: counters.replica, on: replica.node))
      }
      counters.tablet += 1
      let bounds = part.range.moved(to: storage)
      var tablet = TabletDescriptor(
        id: TabletID(counters.tablet), table: relation.id, lower: bounds.lower, upper: bounds.upper, replicas: replicas,
        founders: [])
      (tablet.awaitsLink, tablet.hasAutomaticStart) = (true, bounds.lower != new.lower && source.hasAutomaticStart)
      plan.puts.append(.tablet(tablet))
    }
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
