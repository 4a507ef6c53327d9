import Keys
import MVCC
import Schema
import Storage

/// Intents in the store stand for the locks of a large transaction until they are resolved.
extension TabletLeader {
  // MARK: Locks

  /// A lock of a large transaction that was taken into the lock table because a request wants the row.
  struct AdoptedLock {
    var key: [UInt8]
    var strength: RowLockStrength
    var owner: LockTable.Owner
  }

  /// Makes the lock table know of the locks on these rows that only intents stand for. It skips the requester's own; other
  /// requesters load them.
  func adoptLocksOfIntents(on keys: [[UInt8]], for owner: LockTable.Owner) throws(StorageError) -> [AdoptedLock] {
    let spilled = holdersOfIntents.filter { $0.owner != owner }
    guard !spilled.isEmpty, let store = tablet.store else { return [] }
    var adopted: [AdoptedLock] = []
    var holders = try IntentHolders(store)
    for key in keys where spilled.contains(where: { $0.writes.range.contains(key) }) {
      for holder in try holders.holders(of: key) {
        guard let owner = spilled.first(where: { $0.writes.mark == holder.mark })?.owner else { continue }
        locks.adopt(key, holder.strength, of: owner)
        adopted.append(AdoptedLock(key: key, strength: holder.strength, owner: owner))
      }
    }
    if !adopted.isEmpty { probe("an intent is a lock") }
    return adopted
  }

  /// Those that no request waits for are left to the intents again.
  func giveUp(_ adopted: [AdoptedLock]) {
    for lock in adopted { locks.giveUp([(lock.key, lock.strength)], of: lock.owner) }
  }

  /// The transactions that hold locks by intents. One that can no longer be prepared holds none.
  var holdersOfIntents: [(writes: SpilledWrites, owner: LockTable.Owner)] {
    tablet.ledger.staged.compactMap { id, staged in
      guard let spill = staged.spill, let known = transactions[id], staged.prepareTime != nil || known.epoch != 0 else {
        return nil
      }
      return (spill, known.owner)
    }
  }

  // MARK: Resolution

  /// What the next entry of the log is to resolve of a transaction's intents: first what a request waits for.
  func nextPart(of spill: SpilledWrites, _ id: TransactionID) -> SpilledPart? {
    guard let store = tablet.store else { return nil }
    var left = spill
    let awaited = transactions[id].map { locks.awaitedKeys(of: $0.owner) } ?? []
    if let first = awaited.first(where: { spill.range.contains($0) }) { left.range.lower = first }
    left.range = transactions[id]?.earlyParts.limited(left.range) ?? left.range
    do {
      var part = try SpilledPart(
        of: left, documentsMax: environment.settings.resolvedIntentsMax,
        bytesMax: environment.settings.resolvedIntentBytesMax, reading: store)
      if left.range.lower != spill.range.lower {
        probe("rows that somebody waits for are resolved first")
        transactions[id]?.earlyParts.add(part.range)
      }
      if left.range != spill.range { part.isLast = false }
      return part
    } catch StorageError.closed {
      return nil
    } catch {
      tablet.storeFailed(error, "cannot read its store")
      return nil
    }
  }
}
