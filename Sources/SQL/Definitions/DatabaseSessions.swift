import Executor
import Operations
import Runtime
import SessionState
import Values

/// The sessions of a database on all nodes, for a statement that drops or renames it.
///
/// The list lacks the sessions of a node that does not answer, and those that log in a moment later. These end with their next
/// statement (`DatabasePlane.isGone`).
struct DatabaseSessions {
  private let database: String
  private let definer: Definer

  /// Sessions that are ending get five seconds, as in PostgreSQL.
  private static let attemptCount = 50
  private static let pauseNanoseconds: UInt64 = 100_000_000

  init(of database: String, by definer: Definer) {
    self.database = database
    self.definer = definer
  }

  /// - Throws: 55006 where some sessions stay.
  func requireNone() async throws(SQLError) {
    let count = try await remainingCount { _ in true }
    guard count > 0 else { return }
    let subject = count == 1 ? "There is 1 other session" : "There are \(count) other sessions"
    throw SQLError(
      "55006", "database \"\(database)\" is being accessed by other users", detail: "\(subject) using the database.")
  }

  /// `WITH (FORCE)`.
  /// - Throws: 42501 where the role may not end one of the sessions. Then it ends none.
  func terminate() async throws(SQLError) {
    let processIDs = await current().map(\.processID)
    for processID in processIDs { try await definer.session.requireRight(toTerminate: processID) }
    for processID in processIDs where !definer.executor.registry.signal(.terminate, to: processID) {
      _ = await definer.dataPlane.signal(.terminate, to: processID)
    }
    // Their transactions roll back meanwhile. The statement goes on even if a session is slow to end.
    _ = try await remainingCount { processIDs.contains($0.processID) }
  }

  private func current() async -> [SessionStatus] {
    let all = await definer.dataPlane.otherSessions() + definer.session.localSessions
    // Like PostgreSQL's autovacuum, the node's own work keeps no database from being dropped.
    return all.filter { $0.database.utf8.elementsEqual(database.utf8) && !$0.isUpkeep }
  }

  /// Waits for some of the sessions to end.
  private func remainingCount(where isAwaited: (SessionStatus) -> Bool) async throws(SQLError) -> Int {
    var count = await current().count(where: isAwaited)
    for _ in 0..<Self.attemptCount where count > 0 {
      guard await definer.session.loop.sleep(nanoseconds: Self.pauseNanoseconds) else {
        throw SQLError(.queryCanceled, "canceling statement due to user request")
      }
      count = await current().count(where: isAwaited)
    }
    return count
  }
}
