import Keys
import MVCC

/// A set of keys that keeps the order in which they came. Statements lock in key order, so it is soon sorted: a commit does that
/// for all of them in one turn of the loop.
struct LockedKeys {
  private var known: Set<HashedKey> = []
  private var keys: [[UInt8]] = []
  private(set) var byteCount = 0

  init(_ keys: [[UInt8]] = []) { add(keys) }

  var isEmpty: Bool { keys.isEmpty }
  var sorted: [[UInt8]] { keys.sorted { KeyRange.isLess($0, $1) } }

  mutating func add(_ new: [[UInt8]]) {
    for key in new where known.insert(HashedKey(key)).inserted {
      keys.append(key)
      byteCount += key.count
    }
  }

  func filter(_ isKept: ([UInt8]) -> Bool) -> LockedKeys { LockedKeys(keys.filter(isKept)) }
}
