import Keys
import Schema
import Synchronization

/// `LOCK` gives a table a new version with the same definition, and so does the rollback that releases it. A statement whose function
/// or trigger does either goes on under the new version.
final class LockedVersions: Sendable {
  private struct Lock {
    var transaction: TransactionID
    var before: UInt32
    var after: UInt32
  }

  private let locks = Mutex<[TableID: Lock]>([:])

  func note(_ table: TableID, from before: UInt32, to after: UInt32, in transaction: TransactionID) {
    locks.withLock { locks in
      locks = locks.filter { $0.value.transaction == transaction }
      let first = locks[table].flatMap { $0.after == before ? $0.before : nil } ?? before
      locks[table] = Lock(transaction: transaction, before: first, after: after)
    }
  }

  /// Takes the catalogs before and after a rollback to a savepoint.
  func followRelease(from before: CatalogSnapshot, to after: CatalogSnapshot) {
    locks.withLock { locks in
      for (table, lock) in locks where after.holder(of: table) != lock.transaction {
        guard let held = before.pending[table], held.owner == lock.transaction else { continue }
        locks[table]?.after = held.restoredVersion
      }
    }
  }

  /// After a rollback to a savepoint. A real change may get the version that a lock has had.
  func forgetThose(notIn catalog: CatalogSnapshot) {
    locks.withLock { $0 = $0.filter { catalog.tables[$0.key]?.version == $0.value.after } }
  }

  func version(of table: TableID, planned: UInt32, in transaction: TransactionID) -> UInt32 {
    guard let lock = locks.withLock({ $0[table] }), lock.transaction == transaction,
      lock.before <= planned, planned < lock.after
    else { return planned }
    return lock.after
  }
}
