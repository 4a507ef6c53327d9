import Keys
import Schema

/// A relation that was put into another tablespace leaves the tablets that it shares. These are split where its keys begin and
/// end, and those in between become its own. From then on they follow its rule. No row is rewritten.
extension CatalogPlanner {
  /// The next steps for all such relations; empty where there are none, or splits are under way.
  package func separate() -> Plan {
    var (plan, counters) = (Plan(), counters)
    var cuts: [TabletID: [[UInt8]]] = [:]
    for (relation, range) in catalog.tables.objects(.placed).flatMap(catalog.rangesAwayFromHome) {
      let tablets = catalog.tablets(in: range)
      guard let first = tablets.first, let last = tablets.last, tablets.allSatisfy({ $0.table == nil }) else {
        continue
      }
      if first.lower != range.lower { cuts[first.id, default: []].append(range.lower) }
      if last.upper != range.upper { cuts[last.id, default: []].append(range.upper) }
      // All in one step: a range never lies in shared tablets and in its own at the same time.
      guard first.lower == range.lower, last.upper == range.upper, tablets.allSatisfy({ $0.split == nil }) else {
        continue
      }
      for var tablet in tablets {
        tablet.table = relation
        plan.puts.append(.tablet(tablet))
      }
    }
    for (tablet, keys) in cuts.sorted(by: { $0.key < $1.key }) {
      // In the middle, so that both halves can be split at the same time next.
      let key = keys.sorted(by: KeyRange.isLess)[keys.count / 2]
      plan.puts += split(tablet, .plan(key: key, isAutomatic: true), counters: &counters).puts
    }
    plan.puts += unusedSharedTablets.map { tablet in
      // It goes as one does that was merged. The tablespace's next relation gets a new one.
      var keyless = tablet
      (keyless.lower, keyless.upper) = ([], [])
      return .tablet(keyless)
    }
    forgetForbiddenValues(in: &plan)
    releaseDrainedNodes(in: &plan)
    return completed(plan, counters: counters)
  }

  /// Takes out what tables have left in the catalog, and in shared tablets, before they got a rule that forbids it there.
  private func forgetForbiddenValues(in plan: inout Plan) {
    for table in catalog.tablesWithExposedStatistics {
      if let known = catalog.statistics[table.id] {
        plan.puts.append(.statistics(table.id, catalog.storable(known, of: table)))
      }
    }
    // The others wait for their readers (`FormerMembers`).
    let misplaced = catalog.misplacedRetired.filter { !catalog.wasCopiedAway($0) }.map(\.key)
    let held = misplaced.isEmpty ? [] : heldBySlots
    plan.removals += misplaced.filter { !held.contains($0) }.map { .retired($0) }
  }

  /// The shared tablets of tablespaces that have no rows left in any of them. They would keep their nodes from leaving.
  private var unusedSharedTablets: [TabletDescriptor] {
    let shared = catalog.tablets.values.filter { $0.home != nil && $0.home != TablespaceDescriptor.clusterID }
    if shared.isEmpty { return [] }
    var used = Set(shared.filter { $0.split != nil }.compactMap(\.home) + [TablespaceDescriptor.clusterID])
    used.formUnion(catalog.retired.values.flatMap(\.storages).map(\.home))
    let pending = catalog.pending.values.flatMap { $0.states.compactMap(\.table) }
    for relation in catalog.tables.values + pending where !used.isSuperset(of: relation.storages.map(\.home)) {
      used.formUnion(catalog.parts(of: relation).compactMap(\.tablet.home))
    }
    return shared.filter { $0.home.map(used.contains) == false && catalog.isCurrent($0) }.sorted { $0.id < $1.id }
  }
}
