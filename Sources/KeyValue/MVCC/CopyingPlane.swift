import Keys
import Schema
import Values

/// A data plane whose stored rows can be copied while clients write.
package protocol CopyingPlane: Sendable {
  var monotonicNanoseconds: UInt64 { get }

  /// Whether every node has disk space to spare.
  var hasSpareDisk: Bool { get }

  /// Whether this node leads a tablet, and has its lease.
  func serves(_ tablet: TabletID) async -> Bool

  /// A time after every commit so far. History is kept from there for as long as `hold` lives.
  func heldTime() async throws(SQLError) -> (time: HybridTime, hold: any Sendable)

  /// Reads the first batch of sorted ranges, and takes what that covers off them.
  /// - Parameter since: nil for the rows as of `time`. Otherwise it yields the later versions, with the former rows.
  /// - Returns: the bytes of a `VersionRun`.
  /// - Throws: 72000 where that history is gone.
  func versions(firstOf ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime) async throws(SQLError)
    -> [UInt8]

  /// Commits documents unread, tablet by tablet. No other transaction may see their relations yet.
  func overwrite(_ documents: [DocumentWrite], deadline: Deadline?) async throws(SQLError)

  /// Has a transaction wait for those that use or change a table now. Later ones go on.
  /// - Throws: 55P03, 57014 or 40P01, as a wait for a lock does.
  func awaitPresentUsers(of table: TableID, in transaction: TransactionID, deadline: Deadline?) async throws(SQLError)
}
