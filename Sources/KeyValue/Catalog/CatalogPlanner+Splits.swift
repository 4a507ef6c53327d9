import CatalogChanges
import Keys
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
      // One node leads both halves, as statements may use them together. `LoadBalance` parts them where that helps.
      let order = tablet.replicas.map(\.node)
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

  /// The next splits that give all relations of each colocation group the bounds that any of them has.
  package func alignGroups() -> Plan {
    var (plan, counters) = (Plan(), counters)
    for group in catalog.colocationGroups.all where !group.isAligned {
      let bounds = group.bounds
      for relation in group.relations {
        let own = Set(catalog.parts(of: relation).compactMap { HashBound.hash(at: $0.range.lower) })
        let missing = bounds.filter { !own.contains($0) }.map { HashBound.key($0, in: relation.storage) }
        let cuts = Dictionary(grouping: missing) { catalog.map.tablet(of: $0) }
        for tablet in cuts.keys.compactMap(\.self).sorted() {
          guard let keys = cuts[tablet], catalog.tablets[tablet]?.split == nil else { continue }
          plan.puts += split(tablet, .plan(key: keys[keys.count / 2], isAutomatic: true), counters: &counters).puts
        }
      }
    }
    return completed(plan, counters: counters)
  }
}
