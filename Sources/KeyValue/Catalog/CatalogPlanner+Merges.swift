import CatalogChanges
import Keys
import Schema
import Values

/// Two neighbours become one tablet. How their rows get there stands on the page of `Tablet`, "A merge".
extension CatalogPlanner {
  /// Nothing to do where the tablets are others by now than the step was asked for.
  func merge(_ step: TabletMerge, counters: inout CatalogCounters) throws(SQLError) -> Plan {
    var plan = Plan()
    switch step {
    case .plan(let first, let second):
      var (left, right) = try neighbours(first, second)
      guard [first, second].flatMap(catalog.relations(leaving:)).isEmpty else {
        throw SQLError(
          .objectNotInPrerequisiteState, "a table is leaving one of the tablets", hint: "Try again in a moment.")
      }
      try requireNoLateSlot(reading: left, or: right)
      guard let tablespace = catalog.tablespace(of: left),
        // It has no keys until it has their rows.
        let new = try makeTablets(
          for: left.table, [KeyRange(lower: right.lower, upper: right.lower)], in: tablespace, beside: [left],
          counters: &counters
        ).first
      else { return plan }
      left.split = PlannedSplit(key: left.upper, child: new.id)
      right.split = PlannedSplit(key: right.upper, child: new.id)
      plan.puts = [.tablet(left), .tablet(right), .tablet(new)]
    case .finish(let id):
      let parts = catalog.predecessors(of: id)
      guard var new = catalog.tablets[id], catalog.isCurrent(new), parts.count == 2,
        parts.allSatisfy({ catalog.isCurrent($0) && $0.table == new.table })
      else { return plan }
      (new.lower, new.upper) = (parts[0].lower, parts[1].upper)
      new.hasAutomaticStart = parts[0].hasAutomaticStart
      plan.puts = [.tablet(new)]
      for var part in parts {
        (part.lower, part.upper, part.split) = ([], [], nil)
        plan.puts.append(.tablet(part))
      }
    case .giveUp(let id):
      let parts = catalog.predecessors(of: id)
      if parts.isEmpty { return plan }
      for var part in parts {
        part.split = nil
        plan.puts.append(.tablet(part))
      }
      if catalog.tablets[id] != nil { plan.removals = [.tablet(id)] }
    }
    return plan
  }

  /// The two in key order.
  /// - Throws: 42704, 55000 where they cannot be one tablet.
  private func neighbours(
    _ first: TabletID, _ second: TabletID
  ) throws(SQLError) -> (left: TabletDescriptor, right: TabletDescriptor) {
    func tablet(_ id: TabletID) throws(SQLError) -> TabletDescriptor {
      guard let tablet = catalog.tablets[id], catalog.isCurrent(tablet) else {
        throw SQLError(.undefinedObject, "there is no tablet \(id.rawValue)")
      }
      return tablet
    }
    let (first, second) = (try tablet(first), try tablet(second))
    let (left, right) = KeyRange.isLess(first.lower, second.lower) ? (first, second) : (second, first)
    guard catalog.neighbour(after: left)?.id == right.id, leavesOthersAlone(left, right)
    else {
      throw SQLError(
        .objectNotInPrerequisiteState, "tablets \(left.id.rawValue) and \(right.id.rawValue) are not neighbours",
        detail: "Tablets are merged that lie next to each other, and belong to the same table or are shared.")
    }
    guard left.split == nil, right.split == nil else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "tablet \((left.split == nil ? right : left).id.rawValue) is being split or merged",
        hint: "Try again in a moment.")
    }
    return (left, right)
  }

  /// Whether one tablet in the place of the two would have their keys and no others: a newer tablet hides the keys of older ones.
  private func leavesOthersAlone(_ left: TabletDescriptor, _ right: TabletDescriptor) -> Bool {
    var tablets = catalog.tablets
    (tablets[left.id], tablets[right.id]) = (nil, nil)
    let new = TabletDescriptor(
      id: TabletID(.max), table: left.table, lower: left.lower, upper: right.upper, replicas: [])
    tablets[new.id] = new
    return TabletMap(tablets.values).parts.filter { $0.tablet != new.id }
      == catalog.map.parts.filter { $0.tablet != left.id && $0.tablet != right.id }
  }
}
