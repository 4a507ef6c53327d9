import Expressions
import Keys
import Values

/// Which rows of a table a read or a mutation looks at.
package enum KeySelection: Hashable, Sendable {
  /// These document keys, sorted, each once. Missing ones are skipped.
  case points([[UInt8]])
  /// These ranges, sorted and disjoint.
  case ranges([KeyRange])

  package var firstKey: [UInt8]? {
    switch self {
    case .points(let keys): keys.first
    case .ranges(let ranges): ranges.first?.lower
    }
  }
}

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

extension KeySelection {
  /// The same keys as ranges.
  package var asRanges: [KeyRange] {
    switch self {
    case .points(let keys): keys.map { KeyRange(lower: $0, upper: $0 + [0]) }
    case .ranges(let ranges): ranges
    }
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

extension KeySelection {
  /// - Parameter scope: ranges in key order that do not overlap.
  package func isWithin(_ scope: [KeyRange]) -> Bool {
    func isCovered(_ range: KeyRange) -> Bool {
      let place = scope.count(endingBy: range.lower)
      return range.isEmpty
        || place < scope.count && !KeyRange.isLess(range.lower, scope[place].lower)
          && !KeyRange.isLess(scope[place].upper, range.upper)
    }
    switch self {
    case .points(let keys): return keys.allSatisfy { scope.contains($0) }
    case .ranges(let ranges): return ranges.allSatisfy(isCovered)
    }
  }
}
