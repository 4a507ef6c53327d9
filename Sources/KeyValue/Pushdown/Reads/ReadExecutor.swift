import Coding
import Expressions
import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// Carries out reads of one tablet: finds the rows of the selection as of a time and pushes them through the pipeline.
package struct ReadExecutor: Sendable {
  package let reader: RowReader
  /// The tablet's keys, in order: what lies outside of them is not looked at.
  package let bounds: [KeyRange]
  let context: EvaluationContext

  package init(reader: RowReader, bounds: [KeyRange], context: EvaluationContext) {
    self.reader = reader
    self.bounds = bounds
    self.context = context
  }

  /// Reads the next batch.
  ///
  /// `.rows` come batch by batch in key order or against it, until `limit` or the selection is exhausted; `.top` and `.groups` when all rows
  /// of the selection were seen, or as many as memory holds.
  /// - Parameter resume: of the batch before; nil for the first.
  /// - Throws: `statement` with 72000 below the history, 57014 when canceled, 53200 beyond `memoryMax`.
  package func execute(
    _ read: TableRead, at time: HybridTime, resume: [UInt8]? = nil, limits: BatchLimits = BatchLimits()
  ) throws(MVCCError) -> ReadBatch {
    let table = reader.codec.table
    guard read.table == table.id else { throw .wrongTablet }
    guard read.schemaVersion == table.version else { throw .schemaChanged(current: table.version) }
    try reader.requireHistory(at: time)
    if resume == nil, let found = try reader.lookUp(read, within: bounds, at: time) { return found }

    let (lower, upper) = (bounds.first?.lower ?? [], bounds.last?.upper ?? [])
    var token = ResumeToken(key: read.isBackward ? upper : lower, rowCount: 0)
    if let resume {
      do { token = try ResumeToken(decoding: resume) } catch {
        throw .statement(SQLError(.protocolViolation, "a read goes on with bytes that no read gave"))
      }
    }
    let rest = read.isBackward ? KeyRange(lower: lower, upper: token.key) : KeyRange(lower: token.key, upper: upper)
    if !read.isBackward, read.rowsOfRangeMax == nil, case .ranges(let ranges) = read.selection,
      var run = try ColumnRun(self, read, at: time, from: token, limits: limits, context)
    {
      try run.visit(ranges: ranges.flatMap { bounds.intersection(rest.intersection($0)) })
      return try run.finish()
    }
    var run = try ReadRun(self, read, at: time, from: token, limits: limits, context)
    switch read.selection {
    case .points(let keys): try run.visit(points: keys.filter { rest.contains($0) && bounds.contains($0) })
    case .ranges(let ranges): try run.visit(ranges: ranges.flatMap { bounds.intersection(rest.intersection($0)) })
    }
    return run.finish()
  }
}
