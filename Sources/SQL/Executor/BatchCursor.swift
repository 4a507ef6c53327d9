import Batches
import Values

/// The rows of one stage of a query, pulled batch by batch. Dropping it ends the stage and what is below it.
protocol BatchCursor: AnyObject {
  /// The next rows, at least one, or nil at the end.
  func next() async throws(SQLError) -> Batch?
}

/// The rows of an operator, for a stage that works on columns.
final class BatchDriver: BatchCursor {
  private let root: any Operator
  private let types: [TypeKind]

  init(_ root: any Operator, _ types: [TypeKind]) {
    self.root = root
    self.types = types
  }

  func next() async throws(SQLError) -> Batch? {
    switch try await root.nextResult() {
    case .rows(let rows): Batch(rows, types: types)
    case .columns(let batch): batch
    default: nil
    }
  }
}

/// The rows of a large batch, some at a time.
final class BatchParts: BatchCursor {
  private let batch: Batch
  private var start = 0

  init(_ batch: Batch) { self.batch = batch }

  func next() -> Batch? {
    let rows = start..<min(batch.count, start + Batch.usualCount)
    start = rows.upperBound
    return rows.isEmpty ? nil : batch.taking(rows)
  }
}
