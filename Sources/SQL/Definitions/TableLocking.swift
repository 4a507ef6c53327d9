import Executor
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionState
import Values

/// Locks tables for a transaction without making one of their writers the victim of a deadlock, in whatever order these use them.
///
/// It waits for the present users while it holds nothing. Then it claims all tables at once, and locks them without waiting. If that
/// fails it releases them, lets the writers go on, and tries again.
struct TableLocking: Sendable {
  private let changes: SchemaChanges
  private let transaction: any Transaction
  private let plane: any CopyingPlane
  private let ingester: any Ingester

  /// How long new writers are held up, so that the present ones can end. It doubles with each attempt.
  private static let claimNanoseconds: ClosedRange<UInt64> = 250_000_000...64_000_000_000
  private static let pollNanoseconds: UInt64 = 10_000_000
  private static let renewalNanoseconds: UInt64 = 75_000_000

  /// Nil outside of a transaction.
  init?(_ changes: SchemaChanges) {
    guard let transaction = changes.transaction,
      let ingester = changes.dataPlane.ingester(for: transaction),
      let plane = changes.dataPlane.cluster as? any CopyingPlane
    else { return nil }
    self.changes = changes
    self.transaction = transaction
    self.plane = plane
    self.ingester = ingester
  }

  /// - Throws: 55P03 where the tables are in use for longer than `lock_timeout`.
  func lock(_ wanted: Set<TableID>) async throws(SQLError) {
    let pending = changes.dataPlane.catalog.pending
    let tables = wanted.filter { pending[$0]?.owner != transaction.id }.sorted()
    let limitMilliseconds = changes.options.lockTimeoutMilliseconds
    let limit = limitMilliseconds == 0 ? UInt64.max : limitMilliseconds * 1_000_000
    var timeout = Self.claimNanoseconds.lowerBound
    while true {
      for table in tables {
        changes.activity.changes(table)
        defer { changes.activity.changes(nil) }
        try await plane.awaitPresentUsers(of: table, in: transaction.id, deadline: changes.deadline)
      }
      var mark = transaction.mark()
      mark.releasesTables = true
      if try await tryLock(tables, within: min(timeout, limit)) { return }
      try await transaction.rollback(to: mark)
      // Releases the claim.
      _ = await ingester.claim([])
      guard await changes.loop.sleep(nanoseconds: Self.claimNanoseconds.lowerBound) else {
        throw SQLError(.queryCanceled, "canceling statement due to user request")
      }
      guard timeout < limit else { throw SQLError(.lockNotAvailable, "canceling statement due to lock timeout") }
      timeout = min(2 * timeout, Self.claimNanoseconds.upperBound)
    }
  }

  /// Holds up new writers until the present ones have ended. It is no wait for a lock, so it makes no client the victim of a deadlock.
  func claim(_ tables: [TableID], within timeout: UInt64) async -> Bool {
    let end = min(plane.monotonicNanoseconds + timeout, changes.deadline?.nanoseconds ?? .max)
    while await !ingester.claim(tables) {
      guard plane.monotonicNanoseconds < end, await changes.loop.sleep(nanoseconds: Self.pollNanoseconds) else {
        return false
      }
    }
    return true
  }

  private func tryLock(_ tables: [TableID], within timeout: UInt64) async throws(SQLError) -> Bool {
    transaction.setLockTimeout(milliseconds: 1)
    defer { transaction.setLockTimeout(milliseconds: changes.options.lockTimeoutMilliseconds) }
    for (place, table) in tables.enumerated() {
      // A claim lasts only for a moment. A writer that has got in since may be waiting for one of the locks.
      let wait = place == 0 ? timeout : min(timeout, Self.claimNanoseconds.lowerBound)
      let rest = Array(tables[place...])
      guard await claim(rest, within: wait) else { return false }
      // The lock may take longer than the claim lasts, and would then make a writer fail that has got in.
      let renewal = changes.loop.spawn {
        while await changes.loop.sleep(nanoseconds: Self.renewalNanoseconds) { _ = await ingester.claim(rest) }
      }
      defer { renewal.cancel() }
      do throws(SQLError) {
        if changes.catalog.tables[table] != nil { try await changes.lock(table) }
      } catch  where error.state == .lockNotAvailable { return false }
    }
    return true
  }
}
