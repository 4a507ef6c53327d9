import Executor
import Plan
import SessionState
import Values

/// What a statement gives when it has begun.
enum StatementResult {
  case command(tag: String)
  /// `count` where the tag's number is not that of the rows.
  case rows(any Operator, columns: [ResultColumn]?, CommandTag, count: Int?)

  /// Whether all that it yields is here.
  var isComplete: Bool {
    switch self {
    case .command: true
    case .rows(_, _, let tag, _): tag != .select && tag != .fetch
    }
  }

  /// The same, with the first rows fetched. A `LockingCursor` has found them, and must not lock them yet.
  func withFirstRows() async throws(SQLError) -> StatementResult {
    guard case .rows(let cursor, let columns, let tag, let count) = self, tag == .select, !(cursor is ListedRows),
      !(cursor is LockingCursor)
    else { return self }
    return .rows(try await cursor.started(), columns: columns, tag, count: count)
  }
}
