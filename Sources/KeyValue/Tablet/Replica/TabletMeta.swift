import Keys
import Raft

/// What a replica saves beside its documents just before each flush, and reads when it starts.
///
/// The flush covers at least this record and everything applied before it, so the log may be cut up to `position` and
/// no further: entries behind it are applied again at start, also those whose data the flush happened to cover.
/// Applying is idempotent (the same bytes at the same hybrid time), and this way the retry table needs no write of its
/// own for each request.
///
/// Format: version byte `5` · index · term · hybrid time (8) · configuration (length-prefixed) · retry table · ledger · cuts ·
/// history cutoff (8) · handed-over transactions (optional). Version 4 ends with the cuts.
package struct TabletMeta: Sendable {
  /// The last applied entry.
  package var position: LogPosition
  /// The greatest hybrid time applied.
  package var time: HybridTime
  /// The membership as of `position`.
  package var configuration: Configuration
  package var retries: RetryTable
  /// Transactions that were not over at `position`.
  package var ledger: TransactionLedger
  /// Where it was cut in two, in the order of the log: each key is less than the one before.
  package var cuts: [TabletCut]
  /// The store may have collected history up to this time.
  package var historyCutoff: HybridTime
  /// Open transactions for the leader whose first entry follows `position` (I-HANDOVER).
  package var handedOver: [UInt8]?

  /// Where it lies in the `regular` family: table 0 is no table, and the key is shorter than any version's.
  package static let key: [UInt8] = [0, 0, 0, 0, 0x6d]

  package init(
    position: LogPosition, time: HybridTime, configuration: Configuration, retries: RetryTable,
    ledger: TransactionLedger, cuts: [TabletCut], historyCutoff: HybridTime, handedOver: [UInt8]?
  ) {
    self.historyCutoff = historyCutoff
    self.handedOver = handedOver
    self.cuts = cuts
    self.ledger = ledger
    self.position = position
    self.time = time
    self.configuration = configuration
    self.retries = retries
  }
}
