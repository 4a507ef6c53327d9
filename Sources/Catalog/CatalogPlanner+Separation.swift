import Keys
import Schema

/// A relation that was put into another tablespace leaves the tablets that it shares. These are split where its keys begin and
/// end, and those in between become its own. From then on they follow its rule. No row is rewritten.
extension CatalogPlanner {
  /// The next steps for all such relations; empty where there are none, or splits are under way.
  package func separate() -> Plan {
    var (plan, counters) = (Plan(), counters)
    var cuts: [TabletID: [[UInt8]]] = [:]
    let placed = catalog.tables.values.filter { $0.tablespace != $0.storage.home }
    for (relation, range) in placed.sorted(by: { $0.id < $1.id }).flatMap(catalog.placedRanges) {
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
    return completed(plan, counters: counters)
  }
}
