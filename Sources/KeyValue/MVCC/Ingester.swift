import Keys
import Operations
import Schema
import Values

/// A data plane that takes bulk writes.
package protocol IngestingPlane: Sendable {
  /// - Returns: nil where the cluster version has no bulk writes, or the transaction is over.
  func ingester(for transaction: TransactionID) -> (any Ingester)?

  /// The keys of a table that other nodes lead, sorted, by these nodes. Empty where one node builds the table's indexes alone.
  func indexShares(of table: TableDescriptor) async -> [NodeID: [KeyRange]]

  /// Has another node fill its share of an index.
  /// - Returns: what its handler has returned; nil where no answer has come.
  func fill(indexShare: [UInt8], at node: NodeID, deadline: Deadline?) async -> [UInt8]?

  func acceptIndexShares(by handler: @escaping @Sendable ([UInt8]) async throws -> [UInt8])
}

/// The bulk writes of one transaction.
package protocol Ingester: Sendable {
  /// Commits the documents of a run, tablet by tablet. A rollback does not undo that. So no other transaction may read the relation
  /// yet: it is an index that is being built, or the transaction has made or emptied it.
  ///
  /// A tablet skips each key that it knows: one that has a version, even a tombstone, an intent or a lock. Where the transaction has a
  /// snapshot, the tablet must know all that was written since.
  /// - Returns: the entries that were skipped.
  /// - Throws: 40001 where the relation has other keys by now; 72000 where a tablet may have forgotten a tombstone.
  func ingest(_ run: SortedRun, into relation: TableID, deadline: Deadline?) async throws(SQLError) -> [SortedRun]

  /// The same in small pieces where the tablet serves other clients, whose writes wait behind each piece.
  func ingestPaced(_ run: SortedRun, into relation: TableID, deadline: Deadline?) async throws(SQLError) -> [SortedRun]

  /// Waits for a change of the table that is under way. Later ones wait for the transaction, as if it had written to the table.
  func willLoad(_ table: TableID, deadline: Deadline?) async throws(SQLError)

  /// Whether the transaction has written to a table, or locked rows of it.
  func hasRows(in table: TableID) -> Bool

  /// Whether a table has no committed row. It may be one that only the transaction sees.
  func isEmpty(_ table: TableDescriptor, deadline: Deadline?) async throws(SQLError) -> Bool

  /// Has transactions that come to these tables wait for a moment, in which this one can lock the tables.
  /// - Returns: false where another transaction uses one of them.
  func claim(_ tables: [TableID]) async -> Bool
}

extension RowCodec {
  /// The error of an insert of this row where another one has its key.
  package func uniqueViolation(by row: Row, _ settings: FormatSettings) -> SQLError {
    table.uniqueViolation(by: row, settings)
  }
}
