import Keys
import MVCC
import Schema

/// One lock for the keys of a batch that no other request is near, as in a load or a large `DELETE`. It spares each key its entries
/// in the tables of single locks.
///
/// Invariants: the spans of range locks do not overlap; no key of one is in `locks` or in `awaited`.
extension LockTable {
  struct RangeLock: Sendable {
    var owner: Owner
    /// Ascending, and not empty.
    var keys: ArraySlice<[UInt8]>
    var strength: RowLockStrength
    /// Nil where the lock stays until the owner lets go of all.
    var statement: UInt32?
  }

  /// Adding or removing one moves the others.
  private static let rangesMax = 1_024

  /// Takes one lock for all keys, if none of them is held or awaited. `dissolveRanges` was called for the request.
  /// - Returns: whether the owner has the lock. If not, nothing has changed.
  package mutating func acquireRange(_ wanted: LockRequest, owner: Owner, statement: UInt32?) -> Bool {
    let keys = wanted.keys
    guard !keys.isEmpty, ranges.count < Self.rangesMax,
      (1..<keys.count).allSatisfy({ KeyRange.isLess(keys[$0 - 1], keys[$0]) }),
      locks.isEmpty || keys.allSatisfy({ locks.index(forKey: HashedKey($0)) == nil && awaited[$0] == nil })
    else { return false }
    let place = placeOfRange(endingAtOrAfter: keys[0])
    precondition(!hasRange(at: place, beginningBy: keys[keys.count - 1]), "a wish meets a range lock")
    ranges.insert(RangeLock(owner: owner, keys: keys[...], strength: wanted.strength, statement: statement), at: place)
    countRangeKeys(keys.count, of: owner)
    return true
  }

  /// Turns the range locks that a request meets into locks of their keys. It comes before every other question about the request.
  package mutating func dissolveRanges(meeting wanted: LockRequest) {
    guard !ranges.isEmpty, let (first, last) = wanted.keys.extremes else { return }
    let place = placeOfRange(endingAtOrAfter: first)
    while hasRange(at: place, beginningBy: last) { dissolveRange(at: place) }
  }

  /// The same for those that the owner has taken after a statement.
  mutating func dissolveRanges(of owner: Owner, takenAfter statement: UInt32) {
    while let place = placeOfRange(of: owner, takenAfter: statement) { dissolveRange(at: place) }
  }

  @discardableResult
  mutating func removeRange(at place: Int) -> RangeLock {
    let range = ranges.remove(at: place)
    countRangeKeys(-range.keys.count, of: range.owner)
    return range
  }

  private mutating func dissolveRange(at place: Int) {
    let range = removeRange(at: place)
    let count = takeUnheld(range.keys, range.strength, range.owner, range.statement)
    precondition(count == range.keys.count, "a key of a range lock has a lock of its own")
  }

  mutating func releaseRanges(of owner: Owner) {
    if rangeKeyCounts.removeValue(forKey: owner) != nil { ranges.removeAll { $0.owner == owner } }
  }

  /// Takes the leading keys out of the owner's range lock that begins with them. One that has them elsewhere is dissolved.
  /// - Returns: how many have left.
  mutating func giveUp(startOfRange known: ArraySlice<(key: [UInt8], strength: RowLockStrength)>, of owner: Owner)
    -> Int
  {
    guard let key = known.first?.key, let (place, _) = findInRanges(key, of: owner) else { return 0 }
    let range = ranges[place]
    var count = 0
    for (own, other) in zip(range.keys, known) {
      guard own == other.key, range.strength <= other.strength else { break }
      count += 1
    }
    countRangeKeys(-count, of: owner)
    switch count {
    case 0: dissolveRange(at: place)
    case range.keys.count: ranges.remove(at: place)
    default: ranges[place].keys = range.keys.dropFirst(count)
    }
    return count
  }

  private mutating func countRangeKeys(_ change: Int, of owner: Owner) {
    let count = rangeKeyCounts[owner, default: 0] + change
    rangeKeyCounts[owner] = count > 0 ? count : nil
  }

  // MARK: Looking

  func ranges(of owner: Owner) -> [RangeLock] {
    rangeKeyCounts[owner] == nil ? [] : ranges.filter { $0.owner == owner }
  }

  func placeOfRange(of owner: Owner, takenAfter statement: UInt32) -> Int? {
    rangeKeyCounts[owner] == nil ? nil : ranges.lastIndex { $0.owner == owner && $0.statement ?? 0 > statement }
  }

  /// The owner's range lock that has a key, and the key's index in it.
  func findInRanges(_ key: [UInt8], of owner: Owner) -> (place: Int, index: Int)? {
    let place = placeOfRange(endingAtOrAfter: key)
    guard hasRange(at: place, beginningBy: key), ranges[place].owner == owner else { return nil }
    let index = ranges[place].keys.firstIndex(notBefore: key) { $0 }
    return ranges[place].keys[index] == key ? (place, index) : nil
  }

  private func placeOfRange(endingAtOrAfter key: [UInt8]) -> Int {
    ranges.firstIndex(notBefore: key) { $0.keys[$0.keys.endIndex - 1] }
  }

  private func hasRange(at place: Int, beginningBy key: [UInt8]) -> Bool {
    place < ranges.count && !KeyRange.isLess(key, ranges[place].keys[ranges[place].keys.startIndex])
  }
}
