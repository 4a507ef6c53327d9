import Batches
import Values

/// The rows of one stage of a query, pulled batch by batch. Dropping it ends the stage and what is below it.
package protocol BatchCursor: AnyObject {
  /// The next rows, at least one, or nil at the end.
  func next() async throws(SQLError) -> Batch?
}

/// Batches that are there already.
package final class BatchList: BatchCursor {
  private var batches: ArraySlice<Batch>
  package init(_ batches: [Batch]) { self.batches = batches[...] }
  package func next() -> Batch? { batches.popFirst() }
}

/// Batches that are there already, and then those of a cursor.
package final class ResumedCursor: BatchCursor {
  private var first: ArraySlice<Batch>
  private let rest: any BatchCursor
  package init(_ first: [Batch], then rest: any BatchCursor) {
    self.first = first[...]
    self.rest = rest
  }
  package func next() async throws(SQLError) -> Batch? {
    if let batch = first.popFirst() { return batch }
    return try await rest.next()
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
