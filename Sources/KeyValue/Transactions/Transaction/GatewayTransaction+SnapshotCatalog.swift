import Catalog
import Keys
import MVCC
import Operations
import Schema
import Synchronization
import Values

/// The definitions at the time of a transaction's snapshot, which the system catalogs show.
extension GatewayTransaction {
  package var knownSnapshotCatalog: CatalogSnapshot? {
    guard let time = timeOfSnapshotCatalog else { return nil }
    if let known = state.withLock({ $0.schema.snapshotCatalog }) { return known }
    let newest = gateway.catalog
    return newest.revisions.history.latest > time ? keepSnapshotCatalog(of: newest, at: time) : nil
  }

  package func snapshotCatalog(for scope: ObjectHistory.Scope) async throws(SQLError) -> CatalogSnapshot? {
    guard let time = timeOfSnapshotCatalog else { return nil }
    let kept = state.withLock { $0.schema.snapshotCatalog }
    // Another transaction's changes may have committed before the snapshot, which then has its rows, and be on their way to this node.
    if kept == nil, case let known = gateway.catalog, !known.pending.isEmpty, known.revisions.history.latest <= time {
      try await gateway.reachCatalogVersion(at: time)
    }
    let made = kept ?? keepSnapshotCatalog(of: gateway.catalog, at: time)
    if made.version == versionBeforeSnapshot || made.revisions.history.reaches(time, in: scope) { return made }
    throw SQLError(
      options.chosenTime == nil ? .serializationFailure : SQLError.snapshotTooOld.state,
      "this node does not have the system catalogs as of the snapshot",
      detail: "It has restarted since, or many definitions have changed.",
      hint: "Run the transaction again, or read as of a later time.")
  }

  /// Nil where the transaction sees the newest definitions. Its own changes may depend on any of these.
  private var timeOfSnapshotCatalog: HybridTime? {
    guard hasFixedSnapshot else { return nil }
    return state.withLock { $0.isActive && !$0.schema.isChanged ? options.readTime ?? $0.snapshot.time : nil }
  }

  /// A snapshot includes all that the node knew before it, whichever clocks have given it its time.
  private var versionBeforeSnapshot: UInt64 { options.chosenTime == nil ? firstCatalogVersion : 0 }

  /// - Parameter newest: has all changes up to that time.
  private func keepSnapshotCatalog(of newest: CatalogSnapshot, at time: HybridTime) -> CatalogSnapshot {
    let made = newest.definitions(at: time, version: versionBeforeSnapshot)
    return state.withLock { $0.schema.keep(snapshotCatalog: made) }
  }
}

extension Gateway {
  /// Waits until this node's catalog has every change up to a time.
  /// - Returns: the catalog's version at that time.
  @discardableResult
  package func reachCatalogVersion(at time: HybridTime) async throws(SQLError) -> UInt64 {
    var ranges = [KeyRange(prefix: CatalogRecord.Key.version.encoded)].compactMap { $0 }
    var entries = VersionRun.Entries(of: try await export(firstOf: &ranges, since: nil, at: time).bytes)
    guard (try? entries.next()) == true,
      case .version(let version)? = try? CatalogRecord.decode(key: .version, value: entries.row)
    else { return 0 }
    await services.catalogReached(version)
    return version
  }
}
