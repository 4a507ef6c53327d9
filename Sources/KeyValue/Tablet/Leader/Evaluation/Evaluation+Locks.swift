import Keys
import MVCC
import Runtime
import Schema
import Values

/// The first step: the locks of the statement's rows.
extension Evaluation {
  private static var fewLocks: Int { 1_000 }

  /// What keeps a statement from asking for these keys at all.
  /// - Parameter searched: where it has found them, if it does not name them.
  func admit(_ keys: [[UInt8]], foundIn searched: KeySelection? = nil, isRead: Bool) throws(Obstacle) {
    if leader.tablet.hasGivenAway(searched ?? .points(keys)) { throw .otherTablet }
    if leader.isBeingIngested(oneOf: keys) { throw .bulkWrite }
    let countMax = leader.environment.settings.rowLocksMax
    guard let transaction, leader.locks.lockedCount + keys.count > min(Self.fewLocks, countMax) else { return }
    // Those of rows that it has written go with the rows when it spills.
    let count = leader.locks.heldCount(of: owner) - transaction.overlay.count + keys.count
    // A transaction at its limit can still write.
    if count > (isRead ? countMax : countMax + countMax / 10) { throw .limit(.tooManyLocks(countMax)) }
    // Transactions of a few rows go on where the others have taken all.
    let memory = leader.environment.runtime.memory
    if count > Self.fewLocks, memory.isSpent { throw .limit(.noMemory(for: "the row locks of a transaction", memory)) }
  }

  /// Whether the statement could have these locks now. It takes none.
  func areFree(_ wanted: LockRequest) -> Bool {
    guard leader.locks.admits(wanted, for: owner) else { return false }
    if leader.tablet.ledger.staged.isEmpty { return true }
    guard let adopted = try? leader.adoptLocksOfIntents(on: wanted.keys, for: owner) else { return false }
    leader.giveUp(adopted)
    return adopted.isEmpty && !leader.tablet.hasCommittedIntents(among: wanted.keys)
  }

  /// Takes locks that `areFree`.
  /// - Parameter mayBeRange: whether many keys may share one lock.
  func take(free wanted: LockRequest, mayBeRange: Bool) {
    assert(leader.locks.isFree(wanted, for: owner), "a lock was taken during an evaluation")
    if mayBeRange, takeAsRange(wanted) { return }
    leader.locks.take(free: wanted, owner: owner, statement: undoingStatement)
  }

  /// Takes the locks that are free, and joins the queue of the first other one.
  /// - Returns: whether it has all. Otherwise the lock table grants the request later.
  func take(_ wanted: LockRequest, orQueue request: LockTable.RequestNumber, mayBeRange: Bool) -> Bool {
    if mayBeRange, takeAsRange(wanted) { return true }
    return leader.locks.acquire(
      wanted, request: request, owner: owner, holdsWhileWaiting: transaction != nil, statement: undoingStatement)
  }

  private func takeAsRange(_ wanted: LockRequest) -> Bool {
    guard wanted.keys.count >= leader.environment.settings.rangeLockKeysMin,
      leader.locks.acquireRange(wanted, owner: owner, statement: undoingStatement)
    else { return false }
    leader.probe("many rows have one lock")
    return true
  }

  /// The statement whose rollback releases the locks. A transaction that has spilled keeps all of them.
  private var undoingStatement: UInt32? { transaction?.hasSpilled == false ? context?.statement : nil }
}
