import Keys
import MVCC

/// A set of keys that keeps the order in which they came. Statements lock in key order, so it is soon sorted: a commit does that
/// for all of them in one turn of the loop.
struct LockedKeys {
  private var known: SmallSet<HashedKey> = []
  private var keys: [[UInt8]] = []
  private(set) var byteCount = 0

  init(_ keys: [[UInt8]] = []) { add(keys) }

  var isEmpty: Bool { keys.isEmpty }
  var sorted: [[UInt8]] { keys.sorted { KeyRange.isLess($0, $1) } }

  mutating func add(_ new: [[UInt8]]) {
    for key in new where known.insert(HashedKey(key)) {
      keys.append(key)
      byteCount += key.count
    }
  }

  /// Looks only at the keys from the earliest removed one on, so a rollback to a savepoint costs no more in a long transaction.
  mutating func remove(_ gone: [[UInt8]]) {
    var countLeft = gone.count { known.remove(HashedKey($0)) }
    var kept: [[UInt8]] = []
    while countLeft > 0 {
      let key = keys.removeLast()
      if known.contains(HashedKey(key)) {
        kept.append(key)
      } else {
        countLeft -= 1
        byteCount -= key.count
      }
    }
    keys += kept.reversed()
  }

  func filter(_ isKept: ([UInt8]) -> Bool) -> LockedKeys { LockedKeys(keys.filter(isKept)) }
}
