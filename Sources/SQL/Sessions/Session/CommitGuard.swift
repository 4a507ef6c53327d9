import Operations
import SessionState
import Values

/// Runs before a session's first commit that may write. It can add writes to the transaction, or keep it from committing.
/// `isLast` says whether the commit ends the session's query.
package typealias CommitGuard = @Sendable (any Transaction, _ isLast: Bool) async throws(SQLError) -> Void

extension SQLSession {
  package func guardFirstCommit(by action: @escaping CommitGuard) { commitGuard = action }

  func guardCommit(of data: any Transaction) async throws(SQLError) {
    if !data.options.isReadOnly { try await commitGuard?(data, place.isLast && routines.frames.isEmpty) }
  }

  /// Runs a statement, with this idle session's role and database, in the transaction of another session of the same loop.
  package func run(_ sql: String, within other: any Transaction, sink: any ResultSink) async throws(SQLError) {
    beginImplicitTransaction()
    transaction?.join(dataPlane.adopting(other))
    defer {
      transaction = nil
      activity.tableLocks.release()
    }
    try await simpleQuery(sql, sink: sink)
  }
}
