import Keys
import MVCC
import Schema

/// Which statement took which lock, so that an owner can go back to a savepoint, here or at another leader.
extension LockTable {
  /// The locks that a statement took, or made stronger, in this order.
  struct Taken: Sendable {
    var statement: UInt32
    /// With how strongly the owner held the key before; nil if it did not.
    var locks: [(key: [UInt8], before: RowLockStrength?)]
  }

  mutating func note(
    _ keys: some Collection<[UInt8]>, before: RowLockStrength?, takenBy statement: UInt32, of owner: Owner
  ) {
    Self.note(keys, before: before, takenBy: statement, in: &taken[owner, default: []])
  }

  private static func note(
    _ keys: some Collection<[UInt8]>, before: RowLockStrength?, takenBy statement: UInt32, in all: inout [Taken]
  ) {
    if all.isEmpty { all.reserveCapacity(8) }
    // Parts of a load overlap, but hardly ever more than a few.
    var place = all.endIndex
    while place > 0, all[place - 1].statement > statement { place -= 1 }
    if place < all.endIndex, before != nil {
      // A later statement may have the key, so there is no telling what going back would leave: everything stays.
      all = []
    } else if place > 0, all[place - 1].statement == statement {
      for key in keys { all[place - 1].locks.append((key, before)) }
    } else {
      all.insert(Taken(statement: statement, locks: keys.map { ($0, before) }), at: place)
    }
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
    return steps[first...].flatMap { $0.locks.map(\.key) }
      + ranges(of: owner).filter { $0.statement ?? 0 > statement }.flatMap(\.keys)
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
      for lock in last.locks.reversed() where isMeant(lock.key) {
        restore(lock.key, to: lock.before, of: owner)
        freed.append(lock.key)
      }
      let left = last.locks.filter { !isMeant($0.key) }
      if !left.isEmpty { kept.append(Taken(statement: last.statement, locks: left)) }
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
      for (key, before) in step.locks.reversed() {
        if let strength = strengths[key] {
          grants.append(Grant(key: key, strength: strength, statement: step.statement))
        }
        strengths[key] = before
      }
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
