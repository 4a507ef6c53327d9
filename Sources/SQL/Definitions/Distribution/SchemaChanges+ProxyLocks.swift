import Keys
import Schema
import Values

extension CatalogSnapshot {
  /// Whether foreign keys that refer to the table should take `ProxyLocks`.
  func wantsProxyLocks(_ table: TableDescriptor) -> Bool {
    table.tablespace == globalTablespace && table.isTable && table.partitioning == nil && table.partition == nil
  }
}

extension SchemaChanges {
  /// Turns a table's proxy locks on or off, as its tablespace asks. Its new version ends the transactions that have deleted rows
  /// without them.
  func adjustProxyLocks(of id: TableID) async throws(SQLError) {
    guard transaction != nil, let table = catalog.tables[id], case let isWanted = catalog.wantsProxyLocks(table),
      isWanted != table.keyLayout.hasProxyLocks
    else { return }
    try await redefine(id) { $0.keyLayout.hasProxyLocks = isWanted }
    if isWanted { return }
    // Later deletes would not wait for the transactions that hold such locks.
    for child in catalog.referencing(id) { try await lock(child.id) }
  }
}
