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
    case .plan(let start, let isAutomatic):
      let key = TabletSpan.bound(at: start)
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
}
