import Keys
import Schema
import Synchronization

/// `LOCK` gives a table a new version with the same definition. A statement whose function or trigger takes the lock goes on under it.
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
      locks[table] = Lock(transaction: transaction, before: before, after: after)
    }
  }

  /// After a rollback to a savepoint. A real change may get the version that a lock has had.
  func forgetThose(notIn catalog: CatalogSnapshot) {
    locks.withLock { $0 = $0.filter { catalog.tables[$0.key]?.version == $0.value.after } }
  }

  func version(of table: TableID, planned: UInt32, in transaction: TransactionID) -> UInt32 {
    guard let lock = locks.withLock({ $0[table] }), lock.transaction == transaction, lock.before == planned else {
      return planned
    }
    return lock.after
  }
}
