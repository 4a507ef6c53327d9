import Keys
import MVCC
import Schema

/// Which statement took which lock, so that an owner can go back to a savepoint, here or at another leader.
extension LockTable {
  /// A lock that a statement took, or made stronger.
  struct Taken: Sendable {
    var statement: UInt32
    var key: [UInt8]
    /// How strongly the owner held the key before; nil if it did not.
    var before: RowLockStrength?
  }

  mutating func note(
    _ keys: some Collection<[UInt8]>, before: RowLockStrength?, takenBy statement: UInt32, of owner: Owner
  ) {
    taken.change(owner, default: []) { Self.note(keys, before: before, takenBy: statement, in: &$0) }
  }

  private static func note(
    _ keys: some Collection<[UInt8]>, before: RowLockStrength?, takenBy statement: UInt32, in all: inout [Taken]
  ) {
    if all.isEmpty { all.reserveCapacity(8) }
    guard all.last?.statement ?? 0 > statement else {
      for key in keys { all.append(Taken(statement: statement, key: key, before: before)) }
      return
    }
    // A later statement may have the key, so there is no telling what going back would leave: everything stays.
    guard before == nil else { return all = [] }
    // Parts of a load overlap.
    let place = all.lastIndex { $0.statement <= statement }.map { $0 + 1 } ?? 0
    all.insert(contentsOf: keys.map { Taken(statement: statement, key: $0, before: nil) }, at: place)
  }

  /// The owner goes back to where it was after a statement, as far as its requests named theirs. None of later statements
  /// may wait any more. Returns the requests that have all their locks now, in order.
  package mutating func release(_ owner: Owner, takenAfter statement: UInt32) -> [RequestNumber] {
    while let place = placeOfRange(of: owner, takenAfter: statement) { removeRange(at: place) }
    return release(owner, takenAfter: statement) { _ in true }
  }

  /// The keys whose locks `release(_:takenAfter:)` would give back or weaken. A key may be there twice.
  package func keys(of owner: Owner, takenAfter statement: UInt32) -> [[UInt8]] {
    let steps = taken[owner] ?? []
    let first = steps.lastIndex { $0.statement <= statement }.map { $0 + 1 } ?? 0
    return steps[first...].map(\.key) + ranges(of: owner).filter { $0.statement ?? 0 > statement }.flatMap(\.keys)
  }

  /// Gives back those of the keys that the owner holds by this statement alone, its last one.
  package mutating func release(
    _ owner: Owner, _ keys: Set<[UInt8]>, takenBy statement: UInt32
  ) -> [RequestNumber] {
    statement == 0 ? [] : release(owner, takenAfter: statement - 1) { keys.contains($0) }
  }

  private mutating func release(
    _ owner: Owner, takenAfter statement: UInt32, where isMeant: ([UInt8]) -> Bool
  ) -> [RequestNumber] {
    dissolveRanges(of: owner, takenAfter: statement)
    guard hasTaken(owner, after: statement), var all = taken.removeValue(forKey: owner) else { return [] }
    var kept: [Taken] = []
    var freed: [[UInt8]] = []
    while let last = all.last, last.statement > statement {
      all.removeLast()
      if isMeant(last.key) {
        restore(last.key, to: last.before, of: owner)
        freed.append(last.key)
      } else {
        kept.append(last)
      }
    }
    all += kept.reversed()
    taken[owner] = all
    var granted: [RequestNumber] = []
    freed.sort(by: KeyRange.isLess)
    for key in freed { serve(key, granted: &granted) }
    return granted.sorted()
  }

  /// The key is held as it was before it was taken.
  private mutating func restore(_ key: [UInt8], to before: RowLockStrength?, of owner: Owner) {
    guard var lock = locks.removeValue(forKey: HashedKey(key)) else { return }
    if let index = lock.holders.firstIndex(where: { $0.owner == owner }) {
      if let before {
        lock.holders[index].strength = before
      } else {
        lock.holders.remove(at: index)
        held[owner]?.remove(HashedKey(key))
        if held[owner]?.isEmpty == true { held[owner] = nil }
      }
    }
    put(lock, at: key)
  }

  /// From now on the owner's locks stay until it lets go of all of them.
  package mutating func keepForGood(_ owner: Owner) {
    taken[owner] = nil
    for place in ranges.indices where ranges[place].owner == owner { ranges[place].statement = nil }
    for request in waiting[owner] ?? [] { requests[request]?.statement = nil }
  }

  /// Whether a statement after this one has taken locks that can be given back.
  package func hasTaken(_ owner: Owner, after statement: UInt32) -> Bool {
    taken[owner]?.last?.statement ?? 0 > statement || placeOfRange(of: owner, takenAfter: statement) != nil
  }

  // MARK: Handing over

  /// One step by which an owner came to its locks.
  package struct Grant: Hashable, Sendable {
    package var key: [UInt8]
    package var strength: RowLockStrength
    /// Nil where the owner cannot go back to before it.
    package var statement: UInt32?
  }

  /// The grants that give an owner the same locks in another table, and the same way back.
  package func grants(of owner: Owner) -> [Grant] {
    var strengths: [[UInt8]: RowLockStrength] = [:]
    for key in held[owner, default: []].map(\.bytes) { strengths[key] = strength(of: owner, on: key) }
    var grants: [Grant] = []
    for step in (taken[owner] ?? []).reversed() {
      if let strength = strengths[step.key] {
        grants.append(Grant(key: step.key, strength: strength, statement: step.statement))
      }
      strengths[step.key] = step.before
    }
    let lasting = strengths.map { Grant(key: $0.key, strength: $0.value) }
    let ofRanges = ranges(of: owner).flatMap { range in
      range.keys.map { Grant(key: $0, strength: range.strength, statement: range.statement) }
    }
    return lasting.sorted { KeyRange.isLess($0.key, $1.key) } + grants.reversed() + ofRanges
  }

  /// Takes what `grants(of:)` has listed. No other owner holds a lock against these.
  package mutating func restore(_ grants: [Grant], of owner: Owner) {
    for grant in grants { take(grant.key, grant.strength, owner, grant.statement) }
  }
}
