import KeyValueLayer
import Keys
import Operations
import Schema
import SessionState
import Values

/// Locks the rows that a command is about to change. The rule that looks ahead locks the next ones in the same request.
final class RowLocks {
  private let store: RowStore
  private unowned let writer: RowWriter
  private let counters: ExecutionCounters?
  private let aheadMax: Int
  /// Rows that are locked and not asked for yet; nil where the key has none.
  private var locked = SmallDictionary<[UInt8], (strength: RowLockStrength, row: LockedRow?)>()
  private var lockedAt = 0
  private var aheadCount: Int

  static let aheadBytesMax = 4 << 20

  init(_ store: RowStore, _ writer: RowWriter, _ executor: Executor) {
    (self.store, self.writer, counters) = (store, writer, executor.counters)
    aheadMax = executor.settings.optimizes ? executor.limits.queriedBatchRows : 0
    aheadCount = aheadMax
  }

  /// The newest version of a row, locked; nil if it is gone.
  /// - Parameters:
  ///   - changesKey: whether the row will need the strongest lock. Waiting for that with a weaker one could deadlock.
  ///   - ahead: gives at most so many keys that will be asked for next.
  func row(at key: [UInt8], _ strength: RowLockStrength, changesKey: Bool, ahead: (Int) async -> [[UInt8]])
    async throws(SQLError)
    -> LockedRow?
  {
    if lockedAt != writer.foreignWriteCount {
      // A function that writes to the table for each row would make every look ahead useless.
      if !locked.isEmpty { aheadCount = 0 }
      (locked, lockedAt) = ([:], writer.foreignWriteCount)
    } else if locked.isEmpty {
      aheadCount = min(2 * aheadCount + 1, aheadMax)
    }
    if let known = locked.removeValue(forKey: key), known.strength >= strength { return known.row }
    let next = aheadCount == 0 ? [] : await ahead(aheadCount).filter { $0 != key && locked[$0] == nil }
    if changesKey {
      let row = try await lock([key], .update)[key]
      if next.isEmpty { return row }
    }
    let rows = try await lock([key] + next, strength)
    for other in next { locked[other] = (strength, rows[other]) }
    return rows[key]
  }

  private func lock(_ keys: [[UInt8]], _ strength: RowLockStrength) async throws(SQLError) -> SmallDictionary<
    [UInt8], LockedRow
  > {
    counters?.countWrite()
    let locking = RowLocking(strength: strength, policy: .wait, followsRows: true)
    return try await store.keyValues.lock(keys, in: store.table, locking, seeing: .snapshot, since: writer.beginning)
  }
}
