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
/// The table serves the requests for a key in the order of arrival, also where a later one could share the lock with its holders. So
/// no request starves. A request goes ahead only if its owner holds the key already, or if it conflicts with no holder and no waiting
/// request: the check of a foreign key passes a queue of updates.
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

  struct Holder: Sendable {
    var owner: Owner
    var strength: RowLockStrength
  }

  struct Waiter: Sendable {
    var request: RequestNumber
    var owner: Owner
    var strength: RowLockStrength
  }

  struct Lock: Sendable {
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

  struct Request: Sendable {
    var owner: Owner
    var wanted: LockRequest
    /// Nil where its locks stay until the owner lets go of all.
    var statement: UInt32?
    /// How many keys it has; the next one is what it waits for.
    var taken = 0
    /// Whether it lets go of everything before it waits (`acquire`).
    var holdsWhileWaiting: Bool
    /// Whether its keys are in `awaited`.
    var isWaiting = false
  }

  var locks: [HashedKey: Lock] = [:]
  var requests: [RequestNumber: Request] = [:]
  /// By owner: the keys that it holds, and the requests of it that wait.
  var held: SmallDictionary<Owner, SmallSet<HashedKey>> = [:]
  /// By owner, in the order of the statements: the way back.
  var taken: SmallDictionary<Owner, [Taken]> = [:]
  var waiting: [Owner: [RequestNumber]] = [:]
  /// The keys of all requests that wait, and how many want each.
  var awaited: [[UInt8]: Int] = [:]
  /// Many keys under one lock each, in key order (`acquireRange`).
  var ranges: [RangeLock] = []
  /// By owner: how many keys its range locks have.
  var rangeKeyCounts: [Owner: Int] = [:]

  package init() {}

  package var isEmpty: Bool { locks.isEmpty && ranges.isEmpty }
  /// Keys that somebody holds.
  @inline(__always)
  package var lockedCount: Int { rangeKeyCounts.isEmpty ? locks.count : rangeKeyCounts.values.reduce(locks.count, +) }
  /// About how many bytes the locks take once all are single ones: each key is in three tables.
  package var memoryEstimate: Int { lockedCount * 300 }
  package func heldCount(of owner: Owner) -> Int { (held[owner]?.count ?? 0) + (rangeKeyCounts[owner] ?? 0) }
  /// The keys that the owner holds.
  package func keys(of owner: Owner) -> Set<HashedKey> {
    ranges(of: owner).reduce(into: Set(held[owner] ?? [])) { $0.formUnion($1.keys.map { HashedKey($0) }) }
  }

  /// The keys in a range that are held, or that a waiting request will ask for.
  package func keys(in range: KeyRange) -> [[UInt8]] {
    locks.keys.lazy.map(\.bytes).filter(range.contains) + awaited.keys.filter(range.contains)
      + ranges.flatMap { $0.keys.filter(range.contains) }
  }

  // MARK: Asking

  /// Asks for locks. Returns whether all are held now; otherwise `request` turns up later in what `release` returns.
  /// - Parameters:
  ///   - holdsWhileWaiting: false for an owner that has nothing else: it gives back what it has before it waits, and begins
  ///     anew when it is its turn. Such an owner is never part of a deadlock.
  ///   - statement: the owner may go back to before it (`release(_:takenAfter:)`).
  package mutating func acquire(
    _ wanted: LockRequest, request: RequestNumber, owner: Owner, holdsWhileWaiting: Bool, statement: UInt32? = nil
  ) -> Bool {
    precondition(requests[request] == nil, "lock request \(request) came twice")
    if wanted.keys.count == 1, isFree(wanted, for: owner) {
      take(free: wanted, owner: owner, statement: statement)
      return true
    }
    requests[request] = Request(
      owner: owner, wanted: wanted, statement: statement, holdsWhileWaiting: holdsWhileWaiting)
    var granted: [RequestNumber] = []
    let isDone = advance(request, granted: &granted)
    if !isDone {
      requests[request]?.isWaiting = true
      for key in wanted.keys { awaited[key, default: 0] += 1 }
    }
    // What it gave back before it waits was free a moment ago, so nobody waits for it.
    precondition(granted.isEmpty, "lock request \(request) let others run while it asked")
    return isDone
  }

  /// The keys among the wanted ones that the owner holds, or could have at once: what `SKIP LOCKED` leaves over.
  package func free(_ wanted: LockRequest, for owner: Owner) -> [[UInt8]] {
    wanted.keys.filter { isFree($0, wanted.strength, for: owner) }
  }

  /// Whether the owner could have all of the keys at once.
  package func isFree(_ wanted: LockRequest, for owner: Owner) -> Bool {
    wanted.keys.allSatisfy { isFree($0, wanted.strength, for: owner, passesWaiters: wanted.passesWaiters) }
  }

  /// The same where the request may meet range locks.
  package mutating func admits(_ wanted: LockRequest, for owner: Owner) -> Bool {
    dissolveRanges(meeting: wanted)
    return isFree(wanted, for: owner)
  }

  /// Takes keys for which `isFree` holds.
  package mutating func take(free wanted: LockRequest, owner: Owner, statement: UInt32?) {
    for key in wanted.keys { take(key, wanted.strength, owner, statement) }
  }

  func isFree(_ key: [UInt8], _ strength: RowLockStrength, for owner: Owner, passesWaiters: Bool = false) -> Bool {
    guard let lock = locks[HashedKey(key)] else { return true }
    if let own = lock.holders.first(where: { $0.owner == owner }), own.strength >= strength { return true }
    let conflicts = lock.holders.contains { $0.owner != owner && $0.strength.conflicts(with: strength) }
    if conflicts { return false }
    return passesWaiters || lock.holders.contains { $0.owner == owner }
      || !lock.waiters.contains { $0.strength.conflicts(with: strength) }
  }

  /// Takes key after key until one is not free. Returns whether the request has all of them.
  private mutating func advance(_ number: RequestNumber, granted: inout [RequestNumber]) -> Bool {
    guard var request = requests[number] else { return false }
    while request.taken < request.wanted.keys.count {
      request.taken += takeUnheld(
        request.wanted.keys[request.taken...], request.wanted.strength, request.owner, request.statement)
      if request.taken == request.wanted.keys.count { break }
      let key = request.wanted.keys[request.taken]
      if !isFree(key, request.wanted.strength, for: request.owner, passesWaiters: request.wanted.passesWaiters) {
        if !request.holdsWhileWaiting, request.taken > 0 {
          request.taken = 0
          // Waits for this key first when its turn comes.
          if let index = request.wanted.keys.firstIndex(of: key) { request.wanted.keys.swapAt(0, index) }
          requests[number] = request
          letGo(of: request.owner, granted: &granted)
        } else {
          requests[number] = request
        }
        enqueue(number, request, on: key)
        return false
      }
      take(key, request.wanted.strength, request.owner, request.statement)
      request.taken += 1
    }
    forget(number, request)
    return true
  }

  /// Takes the first keys, up to one that an owner holds. Nearly all keys of a large statement are such.
  /// - Returns: how many.
  mutating func takeUnheld(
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
      count += 1
    }
    if let statement, count > 0 { note(keys.prefix(count), before: nil, takenBy: statement, of: owner) }
    return count
  }

  private mutating func forget(_ number: RequestNumber, _ request: Request) {
    requests[number] = nil
    guard request.isWaiting else { return }
    for key in request.wanted.keys {
      let count = awaited[key] ?? 0
      awaited[key] = count > 1 ? count - 1 : nil
    }
  }

  mutating func take(_ key: [UInt8], _ strength: RowLockStrength, _ owner: Owner, _ statement: UInt32?) {
    let hashed = HashedKey(key)
    let before = locks[hashed, default: Lock()].hold(strength, by: owner)
    if before == nil { held.change(owner, default: []) { $0.insert(hashed) } }
    if let statement, before.map({ $0 < strength }) ?? true {
      note(CollectionOfOne(key), before: before, takenBy: statement, of: owner)
    }
  }

  private mutating func enqueue(_ number: RequestNumber, _ request: Request, on key: [UInt8]) {
    var lock = locks.removeValue(forKey: HashedKey(key)) ?? Lock()
    let waiter = Waiter(request: number, owner: request.owner, strength: request.wanted.strength)
    waiting[request.owner, default: []].append(number)
    if request.wanted.passesWaiters || lock.holders.contains(where: { $0.owner == request.owner }) {
      lock.waiters.prepend(waiter)
    } else {
      lock.waiters.append(waiter)
    }
    locks[HashedKey(key)] = lock
  }

  // MARK: Letting go

  /// Lets go of everything that `owner` holds or waits for. Returns the requests that have all their locks now, in order.
  package mutating func release(_ owner: Owner) -> [RequestNumber] {
    releaseRanges(of: owner)
    var granted: [RequestNumber] = []
    let own = waiting[owner] ?? []
    for number in own {
      if let request = requests[number] { withdraw(number, request, granted: &granted) }
    }
    letGo(of: owner, granted: &granted)
    // One of its requests may have stood in the way of another.
    return own.count < 2 ? granted.sorted() : granted.filter { !own.contains($0) }.sorted()
  }

  /// Lowers the owner's lock on a key to a strength, if it is stronger. Returns the requests that have all their locks now, in order.
  package mutating func weaken(_ key: [UInt8], to strength: RowLockStrength, of owner: Owner) -> [RequestNumber] {
    let hashed = HashedKey(key)
    guard let place = locks[hashed]?.holders.firstIndex(where: { $0.owner == owner && $0.strength > strength }) else {
      return []
    }
    locks[hashed]?.holders[place].strength = strength
    var granted: [RequestNumber] = []
    serve(key, granted: &granted)
    return granted.sorted()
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
    let key = request.wanted.keys[request.taken]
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

  mutating func put(_ lock: Lock, at key: [UInt8]) {
    if !lock.holders.isEmpty || !lock.waiters.isEmpty { locks[HashedKey(key)] = lock }
  }

  /// Gives a key to those who wait for it, as far as they go together.
  mutating func serve(_ key: [UInt8], granted: inout [RequestNumber]) {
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
    var rest = known[...]
    while !rest.isEmpty {
      rest.removeFirst(giveUp(single: rest, of: owner))
      rest.removeFirst(giveUp(startOfRange: rest, of: owner))
    }
  }

  /// - Returns: how many keys come before the first that is in a range lock of the owner.
  private mutating func giveUp(single known: ArraySlice<(key: [UInt8], strength: RowLockStrength)>, of owner: Owner)
    -> Int
  {
    var own = held.removeValue(forKey: owner) ?? []
    defer { if !own.isEmpty { held[owner] = own } }
    for (count, (key, strength)) in known.enumerated() {
      let hashed = HashedKey(key)
      guard let place = locks.index(forKey: hashed) else {
        if findInRanges(key, of: owner) == nil { continue } else { return count }
      }
      guard case let lock = locks.values[place], lock.holders.count == 1,
        lock.holders[0].owner == owner, lock.holders[0].strength <= strength, lock.waiters.isEmpty, awaited[key] == nil
      else { continue }
      locks.remove(at: place)
      own.remove(hashed)
    }
    return known.count
  }

  /// Lets go of the keys of a range that the owner holds and somebody waits for. Returns the requests that have all their
  /// locks now, in order.
  package mutating func release(_ owner: Owner, awaitedIn range: KeyRange) -> [RequestNumber] {
    var granted: [RequestNumber] = []
    // A request that gets one key may then wait for the next.
    var hasReleased = true
    while exchange(&hasReleased, with: false) {
      for key in awaitedKeys(of: owner) where range.contains(key) {
        guard var lock = locks.removeValue(forKey: HashedKey(key)) else { continue }
        held[owner]?.remove(HashedKey(key))
        lock.holders.removeAll { $0.owner == owner }
        put(lock, at: key)
        serve(key, granted: &granted)
        hasReleased = true
      }
    }
    if held[owner]?.isEmpty == true { held[owner] = nil }
    return granted.sorted()
  }
}

/// Keys, sorted, each once, and how strongly each is wanted.
package struct LockRequest: Sendable {
  package var keys: [[UInt8]]
  package var strength: RowLockStrength
  /// Whether it goes ahead of the waiting requests, as that of a holder does.
  package var passesWaiters = false
  package init(keys: [[UInt8]], strength: RowLockStrength) {
    self.keys = keys
    self.strength = strength
  }
}
