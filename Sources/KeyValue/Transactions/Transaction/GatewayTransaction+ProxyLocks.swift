import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

extension GatewayTransaction {
  func take(_ locks: ProxyLocks, deadline: Deadline?) async throws(SQLError) -> Bool {
    try requireActive()
    try await gateway.awaitWritable(locks.referenced, for: self, deadline: deadline)
    try await gateway.awaitWritable(locks.held.table, for: self, deadline: deadline)
    let child = try table(locks.held.table, version: locks.held.schemaVersion)
    let parts = locks.held.proxyParts(of: child, in: catalog)
    state.withLock { state in
      // A new version of the referring table may have other tablets, which lack the locks.
      if locks.held.locking.strength == .update { state.relations.note(writing: child, by: state.statements.last + 1) }
      // A change of the referenced table waits for the transaction, as if that had locked its rows.
      state.relations.note(using: locks.referenced, writes: false, by: state.statements.last + 1)
      if let first = parts.first { state.participants.touch(locks.referenced, writes: false, in: first.tablet) }
    }
    _ = try await TabletStatement.run(parts, of: child, in: self, searches: false, isNewest: true, deadline: deadline)
    // No fence stops the read that follows. With an old catalog it could find a key in rows that a rewrite has left behind.
    try await gateway.requireCurrentCatalog(deadline: deadline)
    return !parts.isEmpty
  }
}

extension HeldKeys {
  /// One request for each tablet that has some of `proxyRanges`.
  func proxyParts(of table: TableDescriptor, in catalog: CatalogSnapshot) -> [TabletStatement.Part] {
    let shares = TabletShares(of: table, in: catalog).shares(of: .ranges(proxyRanges))
    return Dictionary(grouping: shares, by: \.tablet.id).sorted { $0.key < $1.key }.map { _, shares in
      var part = self
      part.proxyRanges = shares.flatMap(\.selection.asRanges)
      return (shares[0].tablet, .hold(part))
    }
  }
}
