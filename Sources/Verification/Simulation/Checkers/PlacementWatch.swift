import Catalog
import Keys
import Schema
import Synchronization

/// Checks each version of the catalog, in the event in which the first node applies it. No other event changes a tablet map, or
/// gives a node a replica.
package final class PlacementWatch: Sendable {
  private struct State {
    var version: UInt64 = 0
    /// The replicas that any version has named.
    var named: [TabletID: Set<UInt64>] = [:]
  }
  private let state = Mutex(State())

  package init() {}

  /// The newest version that any node has.
  var version: UInt64 { state.withLock(\.version) }

  /// Whether a replica was checked against its rule.
  func hasAdmitted(_ replica: UInt64, of tablet: TabletID) -> Bool {
    tablet == .catalog || state.withLock { $0.named[tablet]?.contains(replica) ?? false }
  }

  /// What is wrong with a catalog; nil where nothing is, or it was checked before.
  package func problem(in catalog: CatalogSnapshot) -> String? {
    state.withLock { state in
      guard catalog.version > state.version else { return nil }
      state.version = catalog.version
      let tablets = catalog.tablets.values.sorted { $0.id < $1.id }
      for tablet in tablets {
        // A split leaves the rows on the nodes that have them.
        let known = state.named[tablet.id] ?? tablet.parent.flatMap { state.named[$0] } ?? []
        for new in tablet.replicas where !known.contains(new.replica) {
          guard let rule = catalog.rule(for: tablet),
            catalog.nodes[new.node].map({ rule.admits($0.place, asReader: new.isReader) }) != true
          else { continue }
          let owner = catalog.owner(of: tablet).map { " of \($0.name)" } ?? ""
          return "\(tablet.id)\(owner) gets a replica on \(new.node), against its rule: \(rule.words) (I-PLACE)"
        }
        state.named[tablet.id, default: []].formUnion(tablet.replicas.map(\.replica))
      }
      return Self.gapOrOverlap(among: tablets.filter(catalog.isCurrent), in: catalog) ?? Self.damage(in: catalog)
    }
  }

  /// The tablets of a dropped table stay for a moment.
  private static func damage(in catalog: CatalogSnapshot) -> String? {
    let problem = catalog.problems(in: .whole(catalog)).first { if case .unusedTablet = $0 { false } else { true } }
    return problem.map { "\($0.error(in: catalog, before: catalog).message) (I-WHOLE)" }
  }

  /// Each key of a relation lies in exactly one of its own tablets, or, where it has none, in exactly one shared tablet. The map
  /// names that one.
  private static func gapOrOverlap(among tablets: [TabletDescriptor], in catalog: CatalogSnapshot) -> String? {
    for object in catalog.tables.values.sorted(by: { $0.id < $1.id }) {
      for (relation, range) in catalog.placedRanges(of: object) {
        let touching = tablets.filter { !$0.bounds.narrowing(range).isEmpty }
        let own = touching.filter { $0.table != nil }
        let holders = (own.isEmpty ? touching : own).sorted { KeyRange.isLess($0.lower, $1.lower) }
        let parts = holders.map { $0.bounds.narrowing(range) }
        guard parts.map(\.lower) + [range.upper] == [range.lower] + parts.map(\.upper),
          own.allSatisfy({ $0.table == relation }), holders.map(\.id) == catalog.map.parts(of: range).map(\.tablet)
        else { return "\(holders.map(\.id)) do not have each key of \(object.name) exactly once (I-MAP)" }
      }
    }
    return nil
  }
}
