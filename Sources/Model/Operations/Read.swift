import Expressions
import Keys
import Schema
import Values

/// A read of one table: the gateway cuts it into one request per tablet.
package struct TableRead: Sendable {
  package var table: TableID
  /// The table's schema that expressions and row layout refer to.
  package var schemaVersion: UInt32
  package var selection: KeySelection
  package var pipeline: RowPipeline
  /// Whether rows must come in key order across tablets (otherwise: as the tablets answer).
  package var isOrdered: Bool
  /// Whether the rows are wanted column by column (`RowBlock.columns`).
  package var wantsColumns = false
  /// Whether a tablet may take the rows from its node's column cache, and bring them there.
  package var usesColumnCache = false
  /// Whether an ordered read goes from the last key to the first. Not for reads that lock.
  package var isBackward = false
  /// Whether it is expected to look at more rows than an event loop may. A tablet then begins it on a thread.
  package var isLong = false
  /// Set where only so many rows are wanted from the beginning of each range, in the read's direction. More of them may come, and then
  /// without a gap.
  package var rowsOfRangeMax: Int?
  /// Set where a read without locks must not see what its transaction has written after this mark.
  package var ownWritesThrough: SavepointMark?
  /// Set where the reader will probably stop after so many rows: the first batches are small then. It stays at the gateway.
  package var expectedRows: Int?
  /// Counts what the read costs. It stays at the gateway.
  package var meter: ReadMeter?
  /// The session of a read outside of transactions, for its `HistoryHold`. It stays at the gateway.
  package var processID: Int32?

  package init(
    table: TableID, schemaVersion: UInt32, selection: KeySelection, pipeline: RowPipeline, isOrdered: Bool
  ) {
    self.table = table
    self.schemaVersion = schemaVersion
    self.selection = selection
    self.pipeline = pipeline
    self.isOrdered = isOrdered
  }
}

extension TableRead {
  /// Yields one row without columns if the range has a row.
  package init(anyRowOf table: TableDescriptor, in range: KeyRange) {
    self.init(
      table: table.id, schemaVersion: table.version, selection: .ranges([range]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: [], limit: 1)), isOrdered: false)
  }
}
