import Keys
import Schema
import Synchronization

/// The tablets that a statement has read: its spill files may hold their rows. An audit holds them against the tablets' rules.
package final class SpillSources: Sendable {
  private let read = Mutex<Set<TabletID>>([])

  package var tablets: [TabletID] { read.withLock { $0.sorted() } }

  package func add(_ selection: KeySelection, in catalog: CatalogSnapshot) {
    let tablets = selection.asRanges.flatMap(catalog.map.parts).map(\.tablet)
    read.withLock { $0.formUnion(tablets) }
  }
}
