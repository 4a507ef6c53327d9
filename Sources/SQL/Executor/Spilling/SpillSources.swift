import Keys
import Schema
import Synchronization

/// The tablets that a statement has read: its spill files may hold their rows. An audit holds them against the tablets' rules.
package final class SpillSources: Sendable {
  private struct State {
    var tablets: Set<TabletID> = []
    /// Few statements spill, so the tablets of these keys are looked up only on demand.
    var recent: [(keys: KeySelection, catalog: CatalogSnapshot)] = []

    mutating func lookUp() {
      for (keys, catalog) in exchange(&recent, with: []) {
        tablets.formUnion(keys.asRanges.flatMap(catalog.map.parts).map(\.tablet))
      }
    }
  }

  private let state = Mutex(State())

  private static let recentMax = 8

  package init() {}

  package var tablets: [TabletID] {
    state.withLock { state in
      state.lookUp()
      return state.tablets.sorted()
    }
  }

  package func add(_ selection: KeySelection, in catalog: CatalogSnapshot) {
    state.withLock { state in
      if state.recent.count == Self.recentMax { state.lookUp() }
      state.recent.append((selection, catalog))
    }
  }
}
