import Expressions
import Keys
import MVCC
import Operations
import Schema
import Tablet
import Values

/// One mutation under evaluation.
struct MutationRun {
  let target: WriteTarget
  let rules: RowRules
  let context: EvaluationContext
  let reader: RowReader
  /// What the table's checks see.
  let checkContext: EvaluationContext
  private let returning: [CompiledExpression]?
  private(set) var pending: PendingWrites
  private var memoryEstimate = 0
  private var returnedBytes = 0
  private var rowCount = 0
  private var result = MutationResult(affectedCount: 0, returned: [])

  private let wantsChanges: Bool
  private let movesRows: Bool

  init(
    _ mutation: TableMutation, reading reader: RowReader, in target: WriteTarget, _ rules: RowRules,
    _ context: EvaluationContext
  ) {
    self.target = target
    self.reader = reader
    self.rules = rules
    self.context = context
    checkContext = context.of(mutation.session)
    returning = mutation.returning?.map { CompiledExpression($0) }
    wantsChanges = mutation.wantsChanges
    movesRows = mutation.movesRows
    pending = PendingWrites(limits: target.limits)
  }

  var table: TableDescriptor { target.codec.table }

  func finish() -> EvaluatedMutation { EvaluatedMutation(writes: pending.writes, result: result) }

  // MARK: - Rows in

  /// The row at a key as the mutation sees it: as committed. What it wrote itself is in `pending`.
  func storedRow(at key: [UInt8]) throws(MVCCError) -> Row? {
    try reader.get(key, at: .max)
  }

  /// As `storedRow(at:)`, by a cursor that serves many of them.
  func storedRow(at key: [UInt8], by cursor: inout DocumentCursor) throws(MVCCError) -> Row? {
    var row = Row(nulls: target.codec.columnCount)
    return try reader.get(key, by: &cursor, at: .max, columns: nil, into: &row) ? row : nil
  }

  /// Calls `body` with each stored row of the selection for which `filter` is true.
  mutating func forEachRow(
    of selection: KeySelection, filter: Expression?,
    _ body: (inout Self, [UInt8], Row) throws(MVCCError) -> Void
  ) throws(MVCCError) {
    let filter = filter.map { CompiledExpression(condition: $0) }
    switch selection {
    case .points(let keys) where keys.count == 1:
      guard let row = try storedRow(at: keys[0]), try passes(row, filter) else { return }
      try countRow()
      try body(&self, keys[0], row)
    case .points(let keys):
      var cursor = try reader.documentCursor(over: keys)
      for key in keys {
        guard let row = try storedRow(at: key, by: &cursor), try passes(row, filter) else { continue }
        try countRow()
        try body(&self, key, row)
      }
    case .ranges(let ranges):
      var row = Row(nulls: table.columns.count)
      for range in ranges where !range.isEmpty {
        var scan = try RowScan(reader.store, range, at: .max, overlay: reader.overlay)
        while try scan.next() {
          try scan.unpack(target.codec, columns: nil, into: &row)
          guard try passes(row, filter) else { continue }
          try countRow()
          try body(&self, scan.documentKey, row)
        }
      }
    }
  }

  private mutating func countRow() throws(MVCCError) {
    rowCount += 1
    guard rowCount <= target.limits.writesMax else { throw .statement(target.limits.error) }
  }

  private func passes(_ row: Row, _ filter: CompiledExpression?) throws(MVCCError) -> Bool {
    guard let filter else { return true }
    return try Self.checking { () throws(SQLError) in try filter.isTrue(row, context) }
  }

  // MARK: - Rows out

  /// Writes a row, in the place of another one or of none, and counts it.
  mutating func put(_ row: Row, at key: [UInt8], replacing old: Row?) throws(MVCCError) {
    try Self.checking { () throws(SQLError) in
      try pending.put(target.write(of: row, at: key))
      try affected(row, RowChange(old: old, new: row))
    }
  }

  mutating func putTombstone(at key: [UInt8]) throws(MVCCError) {
    try Self.checking { () throws(SQLError) in
      try pending.put(DocumentWrite(documentKey: key, packedRow: nil, fate: movesRows ? .moved : .deleted))
    }
  }

  /// Counts a row, and evaluates `RETURNING` over it.
  mutating func affected(_ row: Row, _ change: RowChange) throws(SQLError) {
    result.affectedCount += 1
    if wantsChanges {
      try keep(row)
      result.changes.append(change)
    }
    guard let returning else { return }
    var returned: Row = []
    returned.reserveCapacity(returning.count)
    for expression in returning { returned.append(try expression.evaluate(row, context)) }
    try keep(returned)
    returnedBytes += returned.sizeEstimate
    guard returnedBytes <= target.limits.resultBytesMax else { throw target.limits.error }
    result.returned.append(returned)
  }

  /// Counts a row that stays in memory until the mutation is evaluated.
  /// - Throws: 54000 beyond the limit.
  mutating func keep(_ row: Row) throws(SQLError) {
    memoryEstimate += row.sizeEstimate
    guard memoryEstimate <= target.limits.memoryMax else { throw target.limits.error }
  }

  // MARK: - Errors

  static func checking<T>(_ body: () throws(SQLError) -> T) throws(MVCCError) -> T {
    do { return try body() } catch { throw .statement(error) }
  }
}
