import DequeModule
import Keys
import MVCC
import Schema

/// The row locks of one tablet, in its leader's memory.
///
/// An owner is a transaction, or a write outside of one. It asks for locks by *requests*; a request takes its keys one
/// after the other, in key order, and waits for the first that somebody else holds. Locks stay until the owner lets go
/// of all of them, or goes back to before the statement that took them.
///
/// Who waits for a key is served in the order of arrival, also where a later one could share the lock with its holders:
/// so nobody starves. Only an owner that holds the key already goes ahead of those who do not.
///
/// The table need not know of all locks: of a transaction that has written very many rows, the intents in the store say
/// which ones it holds. Such locks are given up here (`giveUp`), and are taken up again (`adopt`) before somebody asks for
/// these rows. What a waiting request still wants stays, since that looks at its next key without asking anybody.
///
/// Invariants: the holders of a key do not conflict; the first that waits for a key conflicts with a holder; a request
/// waits for one key at most.
package struct LockTable: Sendable {
  package typealias Owner = UInt64
  package typealias RequestNumber = UInt64

  /// Keys, sorted, each once, and how strongly each is wanted.
  package struct Wish: Sendable {
    package var keys: [[UInt8]]
    package var strength: RowLockStrength
    package init(keys: [[UInt8]], strength: RowLockStrength) {
      self.keys = keys
      self.strength = strength
    }

    /// Whether the span from its first key to its last overlaps another one.
    fileprivate func meets(_ first: [UInt8], through last: [UInt8]) -> Bool {
      !keys.isEmpty && !KeyRange.isLess(last, keys[0]) && !KeyRange.isLess(keys[keys.count - 1], first)
    }
  }

  private struct Holder: Sendable {
    var owner: Owner
    var strength: RowLockStrength
  }

  private struct Waiter: Sendable {
    var request: RequestNumber
    var owner: Owner
    var strength: RowLockStrength
  }

  private struct Lock: Sendable {
    var holders = MostlyOne<Holder>()
    var waiters: Deque<Waiter> = []

    /// - Returns: how strongly the owner held the key before; nil if it did not.
    mutating func hold(_ strength: RowLockStrength, by owner: Owner) -> RowLockStrength? {
      guard let index = holders.firstIndex(where: { $0.owner == owner }) else {
        holders.append(Holder(owner: owner, strength: strength))
        return nil
      }
      let before = holders[index].strength
      holders[index].strength = max(before, strength)
      return before
    }
  }

  private struct Request: Sendable {
    var owner: Owner
    var wish: Wish
    /// Nil where its locks stay until the owner lets go of all.
    var statement: UInt32?
    /// How many keys it has; the next one is what it waits for.
    var taken = 0
    /// Whether it lets go of everything before it waits (`acquire`).
    var holdsWhileWaiting: Bool
    /// Whether its keys are in `wished`.
    var isWaiting = false
  }

  /// The locks that a statement took, or made stronger, in this order.
  private struct Taken: Sendable {
    var statement: UInt32
    /// With how strongly the owner held the key before; nil if it did not.
    var locks: [(key: [UInt8], before: RowLockStrength?)]
  }

  private var locks: [HashedKey: Lock] = [:]
  private var requests: [RequestNumber: Request] = [:]
  /// By owner: the keys that it holds, and the requests of it that wait.
  private var held: [Owner: Set<HashedKey>] = [:]
  /// By owner, in the order of the statements: the way back.
  private var taken: [Owner: [Taken]] = [:]
  private var waiting: [Owner: [RequestNumber]] = [:]
  /// The keys of all requests that wait, and how many want each.
  private var wished: [[UInt8]: Int] = [:]
  /// By owner: many keys under one lock, from the first of them to the last (`acquireRange`).
  private var ranges: [Owner: Wish] = [:]

  package init() {}

  package var isEmpty: Bool { locks.isEmpty && ranges.isEmpty }
  /// Keys that somebody holds.
  package var lockedCount: Int { ranges.values.reduce(locks.count) { $0 + $1.keys.count } }
  /// About how many bytes the locks take: each key is in three tables.
  package var memoryEstimate: Int { locks.count * 300 }
  package func heldCount(of owner: Owner) -> Int { held[owner]?.count ?? 0 }
  /// The keys that the owner holds.
  package func keys(of owner: Owner) -> Set<HashedKey> { held[owner] ?? [] }

  /// The keys in a range that are held, or that a waiting request will ask for.
  package func keys(in range: KeyRange) -> [[UInt8]] {
    locks.keys.lazy.map(\.bytes).filter(range.contains) + wished.keys.filter(range.contains)
      + ranges.values.flatMap { $0.keys.filter(range.contains) }
  }

  // MARK: Asking

  /// Asks for locks. Returns whether all are held now; otherwise `request` turns up later in what `release` returns.
  /// - Parameters:
  ///   - holdsWhileWaiting: false for an owner that has nothing else: it gives back what it has before it waits, and begins
  ///     anew when it is its turn. Such an owner is never part of a deadlock.
  ///   - statement: the owner may go back to before it (`release(_:takenAfter:)`).
  package mutating func acquire(
    _ wish: Wish, request: RequestNumber, owner: Owner, holdsWhileWaiting: Bool, statement: UInt32? = nil
  ) -> Bool {
    precondition(requests[request] == nil, "lock request \(request) came twice")
    if wish.keys.count == 1, isFree(wish, for: owner) {
      take(free: wish, owner: owner, statement: statement)
      return true
    }
    requests[request] = Request(
      owner: owner, wish: wish, statement: statement, holdsWhileWaiting: holdsWhileWaiting)
    var granted: [RequestNumber] = []
    let isDone = advance(request, granted: &granted)
    if !isDone {
      requests[request]?.isWaiting = true
      for key in wish.keys { wished[key, default: 0] += 1 }
    }
    // What it gave back before it waits was free a moment ago, so nobody waits for it.
    precondition(granted.isEmpty, "lock request \(request) let others run while it asked")
    return isDone
  }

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

  /// The keys among the wished ones that the owner holds, or could have at once: what `SKIP LOCKED` leaves over.
  package func free(_ wish: Wish, for owner: Owner) -> [[UInt8]] {
    wish.keys.filter { isFree($0, wish.strength, for: owner) }
  }

  /// Whether the owner could have all of the keys at once.
  package func isFree(_ wish: Wish, for owner: Owner) -> Bool {
    wish.keys.allSatisfy { isFree($0, wish.strength, for: owner) }
  }

  /// Takes keys for which `isFree` holds.
  package mutating func take(free wish: Wish, owner: Owner, statement: UInt32?) {
    for key in wish.keys { take(key, wish.strength, owner, statement) }
  }

  private func isFree(_ key: [UInt8], _ strength: RowLockStrength, for owner: Owner) -> Bool {
    guard let lock = locks[HashedKey(key)] else { return true }
    if let own = lock.holders.first(where: { $0.owner == owner }), own.strength >= strength { return true }
    let conflicts = lock.holders.contains { $0.owner != owner && $0.strength.conflicts(with: strength) }
    if conflicts { return false }
    return lock.waiters.isEmpty || lock.holders.contains { $0.owner == owner }
  }

  /// Takes key after key until one is not free. Returns whether the request has all of them.
  private mutating func advance(_ number: RequestNumber, granted: inout [RequestNumber]) -> Bool {
    guard var request = requests[number] else { return false }
    while request.taken < request.wish.keys.count {
      request.taken += takeUnheld(
        request.wish.keys[request.taken...], request.wish.strength, request.owner, request.statement)
      if request.taken == request.wish.keys.count { break }
      let key = request.wish.keys[request.taken]
      if !isFree(key, request.wish.strength, for: request.owner) {
        if !request.holdsWhileWaiting, request.taken > 0 {
          request.taken = 0
          // Waits for this key first when its turn comes.
          if let index = request.wish.keys.firstIndex(of: key) { request.wish.keys.swapAt(0, index) }
          requests[number] = request
          letGo(of: request.owner, granted: &granted)
        } else {
          requests[number] = request
        }
        enqueue(number, request, on: key)
        return false
      }
      take(key, request.wish.strength, request.owner, request.statement)
      request.taken += 1
    }
    forget(number, request)
    return true
  }

  /// Takes the first keys, up to one that an owner holds. Nearly all keys of a large statement are such.
  /// - Returns: how many.
  private mutating func takeUnheld(
    _ keys: ArraySlice<[UInt8]>, _ strength: RowLockStrength, _ owner: Owner, _ statement: UInt32?
  ) -> Int {
    // Taken out of the dictionary, so that it is looked up once.
    var own = held.removeValue(forKey: owner) ?? []
    defer { if !own.isEmpty { held[owner] = own } }
    var (lock, count) = (Lock(), 0)
    lock.holders.append(Holder(owner: owner, strength: strength))
    for key in keys {
      let hashed = HashedKey(key)
      guard locks.index(forKey: hashed) == nil else { break }
      locks[hashed] = lock
      own.insert(hashed)
      if let statement { note(key, before: nil, takenBy: statement, of: owner) }
      count += 1
    }
    return count
  }

  private mutating func forget(_ number: RequestNumber, _ request: Request) {
    requests[number] = nil
    guard request.isWaiting else { return }
    for key in request.wish.keys {
      let count = wished[key] ?? 0
      wished[key] = count > 1 ? count - 1 : nil
    }
  }

  private mutating func take(_ key: [UInt8], _ strength: RowLockStrength, _ owner: Owner, _ statement: UInt32?) {
    let hashed = HashedKey(key)
    let before = locks[hashed, default: Lock()].hold(strength, by: owner)
    if before == nil { held[owner, default: []].insert(hashed) }
    if let statement, before.map({ $0 < strength }) ?? true {
      note(key, before: before, takenBy: statement, of: owner)
    }
  }

  private mutating func note(_ key: [UInt8], before: RowLockStrength?, takenBy statement: UInt32, of owner: Owner) {
    // Taken out of the dictionary, so that it changes in place.
    var all = taken.removeValue(forKey: owner) ?? []
    defer { taken[owner] = all }
    // Parts of a load overlap, but hardly ever more than a few.
    var place = all.endIndex
    while place > 0, all[place - 1].statement > statement { place -= 1 }
    if place < all.endIndex, before != nil {
      // A later statement may have the key, so there is no telling what going back would leave: everything stays.
      all = []
    } else if place > 0, all[place - 1].statement == statement {
      all[place - 1].locks.append((key, before))
    } else {
      all.insert(Taken(statement: statement, locks: [(key, before)]), at: place)
    }
  }

  private mutating func enqueue(_ number: RequestNumber, _ request: Request, on key: [UInt8]) {
    var lock = locks.removeValue(forKey: HashedKey(key)) ?? Lock()
    let waiter = Waiter(request: number, owner: request.owner, strength: request.wish.strength)
    waiting[request.owner, default: []].append(number)
    if lock.holders.contains(where: { $0.owner == request.owner }) {
      lock.waiters.prepend(waiter)
    } else {
      lock.waiters.append(waiter)
    }
    locks[HashedKey(key)] = lock
  }

  // MARK: Letting go

  /// Lets go of everything that `owner` holds or waits for. Returns the requests that have all their locks now, in order.
  package mutating func release(_ owner: Owner) -> [RequestNumber] {
    if ranges.removeValue(forKey: owner) != nil { return [] }
    var granted: [RequestNumber] = []
    let own = waiting[owner] ?? []
    for number in own {
      if let request = requests[number] { withdraw(number, request, granted: &granted) }
    }
    letGo(of: owner, granted: &granted)
    // One of its requests may have stood in the way of another.
    return own.count < 2 ? granted.sorted() : granted.filter { !own.contains($0) }.sorted()
  }

  /// The owner goes back to where it was after a statement, as far as its requests named theirs. None of later statements
  /// may wait any more. Returns the requests that have all their locks now, in order.
  package mutating func release(_ owner: Owner, takenAfter statement: UInt32) -> [RequestNumber] {
    release(owner, takenAfter: statement) { _ in true }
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
    taken[owner] = all + kept.reversed()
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
    for request in waiting[owner] ?? [] { requests[request]?.statement = nil }
  }

  /// Whether a statement after this one has taken locks that can be given back.
  package func hasTaken(_ owner: Owner, after statement: UInt32) -> Bool {
    taken[owner]?.last.map { $0.statement > statement } ?? false
  }

  /// Stops waiting. What the owner holds it keeps.
  package mutating func cancel(_ number: RequestNumber) -> [RequestNumber] {
    var granted: [RequestNumber] = []
    if let request = requests[number] { withdraw(number, request, granted: &granted) }
    return granted.sorted()
  }

  private mutating func withdraw(_ number: RequestNumber, _ request: Request, granted: inout [RequestNumber]) {
    forget(number, request)
    doneWaiting(number, of: request.owner)
    let key = request.wish.keys[request.taken]
    guard var lock = locks.removeValue(forKey: HashedKey(key)) else { return }
    lock.waiters.removeAll { $0.request == number }
    put(lock, at: key)
    serve(key, granted: &granted)
  }

  /// The request has got what it waited for, or does not want it any more.
  private mutating func doneWaiting(_ number: RequestNumber, of owner: Owner) {
    guard var numbers = waiting.removeValue(forKey: owner) else { return }
    numbers.removeAll { $0 == number }
    if !numbers.isEmpty { waiting[owner] = numbers }
  }

  private mutating func letGo(of owner: Owner, granted: inout [RequestNumber]) {
    taken[owner] = nil
    guard let keys = held.removeValue(forKey: owner) else { return }
    var wanted: [[UInt8]] = []
    for key in keys {
      guard var lock = locks.removeValue(forKey: key) else { continue }
      // Hardly any lock has another holder or somebody who waits; there may be very many of them.
      if lock.holders.count == 1, lock.waiters.isEmpty { continue }
      lock.holders.removeAll { $0.owner == owner }
      put(lock, at: key.bytes)
      if !lock.waiters.isEmpty { wanted.append(key.bytes) }
    }
    // In order, so that the same steps give the same grants in every process.
    wanted.sort(by: KeyRange.isLess)
    for key in wanted { serve(key, granted: &granted) }
  }

  private mutating func put(_ lock: Lock, at key: [UInt8]) {
    if !lock.holders.isEmpty || !lock.waiters.isEmpty { locks[HashedKey(key)] = lock }
  }

  /// Gives a key to those who wait for it, as far as they go together.
  private mutating func serve(_ key: [UInt8], granted: inout [RequestNumber]) {
    while let first = locks[HashedKey(key)]?.waiters.first {
      let conflicts = locks[HashedKey(key)]!.holders.contains {
        $0.owner != first.owner && $0.strength.conflicts(with: first.strength)
      }
      if conflicts { return }
      locks[HashedKey(key)]!.waiters.removeFirst()
      doneWaiting(first.request, of: first.owner)
      take(key, first.strength, first.owner, requests[first.request]!.statement)
      requests[first.request]!.taken += 1
      if advance(first.request, granted: &granted) { granted.append(first.request) }
    }
  }

  // MARK: Locks that are known elsewhere

  /// A lock that is not in the table, though `owner` has it. Nobody else has one against it.
  package mutating func adopt(_ key: [UInt8], _ strength: RowLockStrength, of owner: Owner) {
    take(key, strength, owner, nil)
  }

  /// Forgets locks up to these strengths, which intents stand for from now on. A lock stays where another owner shares its key,
  /// or a request waits for it.
  package mutating func giveUp(_ known: [(key: [UInt8], strength: RowLockStrength)], of owner: Owner) {
    guard var own = held.removeValue(forKey: owner) else { return }
    for (key, strength) in known {
      let hashed = HashedKey(key)
      guard let place = locks.index(forKey: hashed), case let lock = locks.values[place], lock.holders.count == 1,
        lock.holders[0].owner == owner, lock.holders[0].strength <= strength, lock.waiters.isEmpty, wished[key] == nil
      else { continue }
      locks.remove(at: place)
      own.remove(hashed)
    }
    if !own.isEmpty { held[owner] = own }
  }

  /// Lets go of the keys of a range that the owner holds and somebody waits for. Returns the requests that have all their
  /// locks now, in order.
  package mutating func release(_ owner: Owner, awaitedIn range: KeyRange) -> [RequestNumber] {
    var granted: [RequestNumber] = []
    for key in awaitedKeys(of: owner) where range.contains(key) {
      guard var lock = locks.removeValue(forKey: HashedKey(key)) else { continue }
      held[owner]?.remove(HashedKey(key))
      lock.holders.removeAll { $0.owner == owner }
      put(lock, at: key)
      serve(key, granted: &granted)
    }
    if held[owner]?.isEmpty == true { held[owner] = nil }
    return granted.sorted()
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
    for key in keys(of: owner).map(\.bytes) { strengths[key] = strength(of: owner, on: key) }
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
    return lasting.sorted { KeyRange.isLess($0.key, $1.key) } + grants.reversed()
  }

  /// Takes what `grants(of:)` has listed. No other owner holds a lock against these.
  package mutating func restore(_ grants: [Grant], of owner: Owner) {
    for grant in grants { take(grant.key, grant.strength, owner, grant.statement) }
  }

  // MARK: Looking

  /// The keys that the owner holds and somebody waits for, in order.
  package func awaitedKeys(of owner: Owner) -> [[UInt8]] {
    var keys: Set<[UInt8]> = []
    for request in waiting.values.joined().compactMap({ requests[$0] }) {
      let key = request.wish.keys[request.taken]
      if strength(of: owner, on: key) != nil { keys.insert(key) }
    }
    return keys.sorted(by: KeyRange.isLess)
  }

  /// Who stands in a request's way: the key that it waits for, and who waits right before it, or else the conflicting
  /// holders. Further ones stand in the way of those, so that chains of waiting have one edge for each. Waiting requests
  /// that hold nothing are looked through: nobody reports for whom they wait.
  package func blockers(of number: RequestNumber) -> (key: [UInt8], owners: [Owner])? {
    guard let request = requests[number], request.taken < request.wish.keys.count else { return nil }
    let key = request.wish.keys[request.taken]
    guard let lock = locks[HashedKey(key)] else { return nil }
    var strengths = [request.wish.strength]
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
    guard let request = requests[number], request.taken < request.wish.keys.count,
      let lock = locks[HashedKey(request.wish.keys[request.taken])]
    else { return [] }
    var strength = request.wish.strength
    for waiter in lock.waiters {
      if waiter.request == number { break }
      strength = max(strength, waiter.strength)
    }
    return lock.holders.filter { $0.owner != request.owner && $0.strength.conflicts(with: strength) }.map(\.owner)
  }

  /// Conflicting holders of the first wished key that is not free, for an error that names them.
  package func holders(against wish: Wish, for owner: Owner) -> (key: [UInt8], owners: [Owner])? {
    guard let key = wish.keys.first(where: { !isFree($0, wish.strength, for: owner) }), let lock = locks[HashedKey(key)]
    else {
      return nil
    }
    let owners = lock.holders.filter { $0.owner != owner && $0.strength.conflicts(with: wish.strength) }.map(\.owner)
    return (key, owners.isEmpty ? lock.waiters.map(\.owner) : owners)
  }

  /// The most requests that wait for one of the keys.
  package func waiterCount(on keys: [[UInt8]]) -> Int {
    // Where nobody waits, as nearly always, no key has to be looked at.
    waiting.isEmpty ? 0 : keys.reduce(0) { max($0, locks[HashedKey($1)]?.waiters.count ?? 0) }
  }

  /// Whether somebody waits for a key that the owner holds.
  package func isAwaited(_ owner: Owner) -> Bool {
    if waiting.isEmpty { return false }
    return held[owner]?.contains { locks[$0]?.waiters.isEmpty == false } ?? false
  }

  /// How strongly an owner holds a key; nil if it does not.
  package func strength(of owner: Owner, on key: [UInt8]) -> RowLockStrength? {
    locks[HashedKey(key)]?.holders.first { $0.owner == owner }?.strength
  }

  /// Costly; tests call it after each step.
  package func checkInvariants() {
    for (key, lock) in locks {
      precondition(!lock.holders.isEmpty, "nobody holds key \(key), and somebody waits for it")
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
        precondition(conflicts, "request \(first.request) waits for nobody")
      }
      for waiter in lock.waiters {
        precondition(requests[waiter.request] != nil, "request \(waiter.request) is gone and still waits")
      }
    }
    for (owner, taken) in taken {
      precondition(
        zip(taken, taken.dropFirst()).allSatisfy { $0.statement < $1.statement },
        "the way back of owner \(owner) is out of order")
      for lock in taken.flatMap(\.locks) {
        precondition(
          held[owner]?.contains(HashedKey(lock.key)) == true, "owner \(owner) could give back what it does not hold")
      }
    }
    var wanted: [[UInt8]: Int] = [:]
    for request in requests.values { for key in request.wish.keys { wanted[key, default: 0] += 1 } }
    precondition(wanted == wished, "what is wished is not what requests wish")
    for (number, request) in requests {
      let key = request.wish.keys[request.taken]
      precondition(
        locks[HashedKey(key)]?.waiters.count { $0.request == number } == 1,
        "request \(number) does not wait where it should")
    }
  }
}
