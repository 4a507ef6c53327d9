import Keys
import Schema
import Synchronization

/// The newest catalog of this node, replaced as a whole, and the lease that says until when it may be answered from.
package final class CatalogBox: Sendable {
  private let snapshot = Mutex(CatalogSnapshot.empty)
  /// On the monotonic clock, in nanoseconds; 0 before the first lease.
  private let end = Atomic<UInt64>(0)

  private let dependents = Mutex<(catalog: CatalogSnapshot, tables: [TableID: TableDependents])>((.empty, [:]))

  package init() {}

  package var current: CatalogSnapshot { snapshot.withLock { $0 } }
  package func replace(with new: CatalogSnapshot) { snapshot.withLock { $0 = new } }

  /// Nil where the catalog has another version of the table.
  package func dependents(of id: TableID, version: UInt32, in catalog: CatalogSnapshot) -> TableDependents? {
    let found = dependents.withLock { known -> TableDependents? in
      if known.catalog !== catalog || known.tables.count > Self.dependentsMax { known = (catalog, [:]) }
      if let found = known.tables[id] { return found }
      known.tables[id] = catalog.tables[id].flatMap { TableDependents($0, in: catalog) }
      return known.tables[id]
    }
    return found?.table.version == version ? found : nil
  }

  private static let dependentsMax = 1_000

  // MARK: The lease

  package var leaseEnd: UInt64 { end.load(ordering: .acquiring) }

  /// Whether every change that any client was told of before `now` is in `current`.
  package func isCurrent(at now: UInt64) -> Bool { now < leaseEnd }

  /// Call it only once `current` has what the lease is about.
  package func extendLease(to time: UInt64) { end.max(time, ordering: .releasing) }
}
