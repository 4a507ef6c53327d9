import Operations
import Runtime
import Schema
import Values

/// Rows of one execution, pulled batch by batch; dropping it ends the execution. Lives on its session's loop.
package protocol RowCursor: AnyObject {
  /// The next rows, at least one, or nil at the end.
  func next() async throws(SQLError) -> [Row]?
}

/// Rows that are there already.
package final class ListCursor: RowCursor {
  private var rows: [Row]?
  package init(_ rows: [Row]) { self.rows = rows.isEmpty ? nil : rows }
  package func next() -> [Row]? {
    defer { rows = nil }
    return rows
  }
}

/// Rows from the tablets.
final class TabletCursor: RowCursor {
  private let batches: any RowBatches
  init(_ batches: any RowBatches) { self.batches = batches }
  func next() async throws(SQLError) -> [Row]? { try await batches.next() }
}

extension SQLError {
  /// - Parameter memory: what has just refused.
  package static func tooMuchMemory(_ what: String, _ memory: MemoryShare) -> SQLError {
    guard let budget = memory.refusing else { return .tooMuchMemory(what, memory.bytesMax) }
    return SQLError(
      .outOfMemory, "out of memory",
      detail: "\(what) needs more than is left of the \(budget.bytesMax >> 20) MiB for all that clients of "
        + "\(budget.owner) ask for.",
      hint: "Close cursors, add a WHERE or LIMIT, try again when others are done, or raise memory_mib.")
  }

  package static func tooMuchMemory(_ what: String, _ memoryMax: Int) -> SQLError {
    SQLError(
      .outOfMemory, "out of memory", detail: "\(what) needs more than \(memoryMax >> 10) kB.",
      hint: "Add a WHERE or LIMIT, or raise work_mem.")
  }
}
