import Coding
import Schema
import Storage
import Values

/// Why a document could not be read or a mutation not be evaluated; one case for each way to react.
package enum MVCCError: Error, Sendable {
  /// The client's business: it gets this error. Every replica would say the same.
  case statement(SQLError)
  /// The request was made for another version of the table. Fetch the newer one and bind the statement again.
  case schemaChanged(current: UInt32)
  /// A key of the request is not among this tablet's: the request was routed by old bounds. Route it again.
  case wrongTablet
  /// This replica's store is closing, full or damaged (also: bytes of a row that no encoder writes). Stop this replica.
  case storage(StorageError)
}

extension SQLError {
  /// As PostgreSQL's `old_snapshot_threshold` said it.
  package static let snapshotTooOld = SQLError(
    "72000", "snapshot too old",
    hint: "Its history is not kept any more: see the settings history_window and history_hold_max.")
}

extension MVCCError {
  /// A read has reached `BatchLimits.versionsInAllMax`.
  package static let tooManyVersions = MVCCError.statement(
    SQLError(.programLimitExceeded, "a read had more to look at than it was allowed to"))

  package static func unreadableRow(of codec: RowCodec, _ error: CodingError) -> MVCCError {
    .storage(.corrupt("a row of table \"\(codec.table.name)\" cannot be read: \(error)"))
  }
}
