import Catalog
import Keys
import Runtime
import Schema
import Synchronization

/// The tables that have just moved into other tablets of a colocation group, as far as some node may not know it yet.
///
/// Such a node still reads a table's former rows, and would miss a write. So writers wait until every node has the catalog, or has
/// no lease for an earlier one.
final class FreshMoves: Sendable {
  /// The raw time up to which all nodes know of all moves.
  private let settled = Atomic<UInt64>(0)
  /// The tables that have moved later, and the time up to which they were looked for.
  private let found = Mutex<(tables: Set<TableID>, through: HybridTime)>(([], .zero))

  func contains(_ table: TableID, in catalog: CatalogSnapshot, at gateway: Gateway) -> Bool {
    let last = catalog.lastRetired
    let known = settled.load(ordering: .acquiring)
    guard last.rawValue > known else { return false }
    let (tables, isNew) = found.withLock { found in
      let isNew = found.through < last
      if isNew { found = (Self.tables(movedAfter: known, in: catalog), last) }
      return (found.tables, isNew)
    }
    if isNew, tables.isEmpty {
      settle(through: last)
    } else if isNew {
      let loop = gateway.router.loop
      // With a margin for the drift of clocks.
      loop.schedule(after: CatalogLease.duration + CatalogLease.duration / 8) { self.settle(through: last) }
      // The task must inherit nothing from the statement that happens to ask.
      loop.execute {
        loop.spawn {
          await gateway.settleCatalog(catalog.version)
          self.settle(through: last)
        }
      }
    }
    return tables.contains(table)
  }

  private func settle(through time: HybridTime) { settled.max(time.rawValue, ordering: .releasing) }

  private static func tables(movedAfter time: UInt64, in catalog: CatalogSnapshot) -> Set<TableID> {
    let moved = catalog.retired.values.filter { old in
      guard old.until.rawValue > time, old.relation.keyLayout.distributionColumn != nil,
        let table = catalog.tables[old.relation.id]
      else { return false }
      return table.storage.group != old.key.group
    }
    return Set(moved.map(\.relation.id))
  }
}
