import Keys
import MVCC

/// One lock for the keys of a batch that no other owner is near.
extension LockTable {
  /// Takes one lock for many keys, if no key between the first and the last is held or wished for. That is so in a load.
  /// The owner has no other locks, and `dissolveRanges` was called for the wish.
  /// - Returns: whether it has the lock. If not, nothing has changed.
  package mutating func acquireRange(_ wish: Wish, owner: Owner) -> Bool {
    guard wish.keys.count >= max(Self.rangeKeysMin, locks.count + wished.count),
      !locks.keys.contains(where: { wish.meets($0.bytes, through: $0.bytes) }),
      !wished.keys.contains(where: { wish.meets($0, through: $0) })
    else { return false }
    ranges[owner] = wish
    return true
  }

  private static let rangeKeysMin = 8

  /// Turns the range locks that a wish meets into locks of their keys. It comes before every other question about the wish.
  package mutating func dissolveRanges(meeting wish: Wish) {
    guard !ranges.isEmpty, let first = wish.keys.first, let last = wish.keys.last else { return }
    for (owner, range) in ranges where range.meets(first, through: last) {
      ranges[owner] = nil
      for key in range.keys { take(key, range.strength, owner, nil) }
    }
  }
}

extension LockTable.Wish {
  /// Whether the span from its first key to its last overlaps another one.
  fileprivate func meets(_ first: [UInt8], through last: [UInt8]) -> Bool {
    !keys.isEmpty && !KeyRange.isLess(last, keys[0]) && !KeyRange.isLess(keys[keys.count - 1], first)
  }
}
