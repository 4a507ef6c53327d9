import DequeModule
import Keys
import MVCC
import Schema

/// Who holds what, and who waits for whom.
extension LockTable {
  /// The keys that the owner holds and a request waits for, in order.
  package func awaitedKeys(of owner: Owner) -> [[UInt8]] {
    var keys: Set<[UInt8]> = []
    for request in waiting.values.joined().compactMap({ requests[$0] }) {
      let key = request.wanted.keys[request.taken]
      if strength(of: owner, on: key) != nil { keys.insert(key) }
    }
    return keys.sorted(by: KeyRange.isLess)
  }

  /// Who stands in a request's way: the key that it waits for, and who waits right before it, or else the conflicting
  /// holders. Further ones stand in the way of those, so that chains of waiting have one edge for each. Waiting requests
  /// that hold nothing are looked through: the leader reports only the waits of transactions.
  package func blockers(of number: RequestNumber) -> (key: [UInt8], owners: [Owner])? {
    guard let request = requests[number], request.taken < request.wanted.keys.count else { return nil }
    let key = request.wanted.keys[request.taken]
    guard let lock = locks[HashedKey(key)] else { return nil }
    var strengths = [request.wanted.strength]
    let place = lock.waiters.firstIndex { $0.request == number } ?? lock.waiters.startIndex
    for waiter in lock.waiters[..<place].reversed() where waiter.owner != request.owner {
      if requests[waiter.request]?.holdsWhileWaiting == true { return (key, [waiter.owner]) }
      strengths.append(waiter.strength)
    }
    let holders = lock.holders.filter { holder in
      holder.owner != request.owner && strengths.contains { holder.strength.conflicts(with: $0) }
    }
    return (key, holders.map(\.owner))
  }

  /// The holders that have to release the key before a waiting request gets it: they conflict with the request, or with one
  /// that is served before it.
  package func holders(blocking number: RequestNumber) -> [Owner] {
    guard let request = requests[number], request.taken < request.wanted.keys.count,
      let lock = locks[HashedKey(request.wanted.keys[request.taken])]
    else { return [] }
    var strength = request.wanted.strength
    for waiter in lock.waiters {
      if waiter.request == number { break }
      strength = max(strength, waiter.strength)
    }
    return lock.holders.filter { $0.owner != request.owner && $0.strength.conflicts(with: strength) }.map(\.owner)
  }

  /// Conflicting holders of the first wanted key that is not free, for an error that names them.
  package func holders(against wanted: LockRequest, for owner: Owner) -> (key: [UInt8], owners: [Owner])? {
    let taken = wanted.keys.first { !isFree($0, wanted.strength, for: owner, passesWaiters: wanted.passesWaiters) }
    guard let key = taken, let lock = locks[HashedKey(key)] else { return nil }
    let owners = holders(of: key, against: wanted.strength, besides: owner)
    return (key, owners.isEmpty ? lock.waiters.map(\.owner) : owners)
  }

  /// The other owners whose locks on a key conflict with a strength.
  func holders(of key: [UInt8], against strength: RowLockStrength, besides owner: Owner) -> [Owner] {
    locks[HashedKey(key)]?.holders.filter { $0.owner != owner && $0.strength.conflicts(with: strength) }.map(\.owner)
      ?? []
  }

  /// The most requests that wait for one of the keys.
  package func waiterCount(on keys: [[UInt8]]) -> Int {
    // Nearly always no request waits, and the table looks at no key.
    waiting.isEmpty ? 0 : keys.reduce(0) { max($0, locks[HashedKey($1)]?.waiters.count ?? 0) }
  }

  /// Whether a request waits for a key that the owner holds.
  package func isAwaited(_ owner: Owner) -> Bool {
    if waiting.isEmpty { return false }
    return held[owner]?.contains { locks[$0]?.waiters.isEmpty == false } ?? false
  }

  /// How strongly an owner holds a key; nil if it does not.
  package func strength(of owner: Owner, on key: [UInt8]) -> RowLockStrength? {
    singleStrength(of: owner, on: key) ?? findInRanges(key, of: owner).map { ranges[$0.place].strength }
  }

  private func singleStrength(of owner: Owner, on key: [UInt8]) -> RowLockStrength? {
    locks[HashedKey(key)]?.holders.first { $0.owner == owner }?.strength
  }

  /// The same for many keys. It is quick where they come in the order of the owner's range locks.
  package func strengths(of owner: Owner, on keys: [[UInt8]]) -> [RowLockStrength?] {
    var found: [RowLockStrength?] = []
    while found.count < keys.count {
      let single = singleStrength(of: owner, on: keys[found.count])
      guard single == nil, let (place, index) = findInRanges(keys[found.count], of: owner) else {
        found.append(single)
        continue
      }
      for (own, key) in zip(ranges[place].keys[index...], keys[found.count...]) {
        guard own == key else { break }
        found.append(ranges[place].strength)
      }
    }
    return found
  }

  /// Costly; tests call it after each step.
  package func checkInvariants() {
    for (key, lock) in locks {
      precondition(!lock.holders.isEmpty, "key \(key) has waiters and no holder")
      for (index, holder) in lock.holders.enumerated() {
        precondition(held[holder.owner]?.contains(key) == true, "owner \(holder.owner) does not know of its lock")
        for other in lock.holders[(index + 1)...] {
          precondition(holder.owner != other.owner, "owner \(holder.owner) holds a key twice")
          precondition(!holder.strength.conflicts(with: other.strength), "two hold key \(key) against each other")
        }
      }
      if let first = lock.waiters.first {
        let conflicts = lock.holders.contains {
          $0.owner != first.owner && $0.strength.conflicts(with: first.strength)
        }
        precondition(conflicts, "request \(first.request) waits for no holder")
      }
      for waiter in lock.waiters {
        precondition(requests[waiter.request] != nil, "request \(waiter.request) is gone and still waits")
      }
    }
    for (owner, taken) in taken {
      precondition(
        zip(taken, taken.dropFirst()).allSatisfy { $0.statement <= $1.statement },
        "the way back of owner \(owner) is out of order")
      for lock in taken {
        precondition(
          held[owner]?.contains(HashedKey(lock.key)) == true, "owner \(owner) could give back what it does not hold")
      }
    }
    let ranged = ranges.flatMap(\.keys)
    precondition(zip(ranged, ranged.dropFirst()).allSatisfy(KeyRange.isLess), "range locks overlap")
    precondition(ranged.allSatisfy { locks[HashedKey($0)] == nil && awaited[$0] == nil }, "a range lock shares a key")
    precondition(
      rangeKeyCounts == Dictionary(ranges.map { ($0.owner, $0.keys.count) }, uniquingKeysWith: +),
      "range locks are miscounted")
    var wanted: [[UInt8]: Int] = [:]
    for request in requests.values { for key in request.wanted.keys { wanted[key, default: 0] += 1 } }
    precondition(wanted == awaited, "what is wished is not what requests wish")
    for (number, request) in requests {
      let key = request.wanted.keys[request.taken]
      precondition(
        locks[HashedKey(key)]?.waiters.count { $0.request == number } == 1,
        "request \(number) does not wait where it should")
    }
  }
}
