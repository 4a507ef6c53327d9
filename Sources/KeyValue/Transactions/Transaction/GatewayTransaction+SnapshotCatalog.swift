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

  package func snapshotCatalog() async throws(SQLError) -> CatalogSnapshot? {
    guard let time = timeOfSnapshotCatalog else { return nil }
    if let known = state.withLock({ $0.schema.snapshotCatalog }) { return known }
    // Another transaction's changes may have committed before the snapshot, which then has its rows, and be on their way to this node.
    if case let known = gateway.catalog, !known.pending.isEmpty, known.revisions.history.latest <= time {
      try await gateway.reachCatalogVersion(at: time)
    }
    if let made = keepSnapshotCatalog(of: gateway.catalog, at: time) { return made }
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

  /// - Parameter newest: has all changes up to that time.
  /// - Returns: nil where its history does not reach back so far.
  private func keepSnapshotCatalog(of newest: CatalogSnapshot, at time: HybridTime) -> CatalogSnapshot? {
    // A snapshot includes all that the node knew before it, whichever clocks have given it its time.
    let version = options.chosenTime == nil ? firstCatalogVersion : 0
    var made = newest.asDefined
    if newest.revisions.history.latest > time, newest.version != version {
      let past = PastCatalog(newest, at: time, version: version)
      guard past.isComplete else { return nil }
      made = past.catalog
    }
    return state.withLock { [made] in $0.schema.keep(snapshotCatalog: made) }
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
