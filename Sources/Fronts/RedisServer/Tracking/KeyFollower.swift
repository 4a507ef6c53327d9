import HeapModule
import Keys
import MVCC
import Operations
import Runtime
import Schema
import Synchronization
import Transactions
import Values

/// Follows the changes of one database, while clients of this node cache its keys.
///
/// Each round asks the tablets for the versions since the last round, and then reads the heads of the cached keys among them. It also
/// reads each newly cached key once, since that may have changed before the follower knew of it. The history is replicated, so
/// no write escapes: not one by SQL, nor one whose gateway or leader has died.
final class KeyFollower: Sendable {
  private struct Deadline: Comparable {
    let milliseconds: Int
    let key: Bytes

    static func < (a: Self, b: Self) -> Bool { a.milliseconds < b.milliseconds }
  }

  private struct Holders {
    var caches: [Int: ClientCache] = [:]
    /// When the key changes by itself.
    var deadline: Int?
  }

  private struct State {
    var holders: [Bytes: Holders] = [:]
    /// The clients of broadcasts.
    var listeners: [Int: ClientCache] = [:]
    /// The keys that the next round reads.
    var due: Set<Bytes> = []
    /// Outdated ones stay until their time, or until they are the most.
    var deadlines = Heap<Deadline>()
    var serial = 0
  }

  private let database: Int
  private let gateway: Gateway
  private let known: KnownTables
  private let circumstances: Circumstances
  private let loop: any Loop
  private let state = Mutex(State())
  /// It changes under the lock of the state.
  private let running = Atomic(false)

  private static var pauseNanoseconds: UInt64 { 20_000_000 }
  /// Where a round takes longer, the clients have to drop their whole caches.
  private static var roundNanosecondsMax: UInt64 { 2_000_000_000 }

  init(of database: Int, _ gateway: Gateway, _ known: KnownTables, _ circumstances: Circumstances, on loop: any Loop) {
    self.database = database
    self.gateway = gateway
    self.known = known
    self.circumstances = circumstances
    self.loop = loop
  }

  // MARK: Clients

  /// Whether a client caches keys of the database.
  var isRunning: Bool { running.load(ordering: .relaxed) }

  /// Tells the other clients of a write through this node, so that a pool of connections reads its own writes.
  func tell(of write: Sighting, by writer: ClientCache?) {
    let caches = state.withLock { $0.holders[write.key.name]?.caches ?? [:] }
    for (_, cache) in caches.sorted(by: { $0.key < $1.key }) where cache !== writer {
      cache.deliver(.versions([(write.key, write.version)], serial: .max))
    }
  }

  /// - Returns: a serial number, by which the cache tells whether a read began later.
  func add(_ key: Bytes, for cache: ClientCache) -> Int {
    state.withLock { state in
      state.holders[key, default: Holders()].caches[cache.id] = cache
      state.due.insert(key)
      state.serial += 1
      start()
      return state.serial
    }
  }

  func remove(_ key: Bytes, for cache: ClientCache) {
    state.withLock { state in
      state.holders[key]?.caches[cache.id] = nil
      if state.holders[key]?.caches.isEmpty == true { state.holders[key] = nil }
    }
  }

  func add(listener: ClientCache) {
    state.withLock { state in
      state.listeners[listener.id] = listener
      start()
    }
  }

  func remove(listener: ClientCache) { state.withLock { $0.listeners[listener.id] = nil } }

  // MARK: Rounds

  private var table: KeyTable? { try? known.table(of: database, in: gateway.catalog) }

  private func start() {
    if running.exchange(true, ordering: .relaxed) { return }
    let time = circumstances.clock.now()
    let storage = table?.relation.storage
    loop.spawn { await self.run(since: time, in: storage) }
  }

  private func run(since start: HybridTime, in first: StorageID?) async {
    var since = start
    var storage = first
    while await loop.sleep(nanoseconds: Self.pauseNanoseconds), goesOn() {
      let table = table
      let time = circumstances.clock.now()
      // `FLUSHDB` gives the table other storage.
      let former = exchange(&storage, with: table?.relation.storage)
      if former != nil, former != storage { tellUnknown() }
      guard let table else {
        if state.withLock({ !$0.holders.isEmpty }) { tellUnknown() }
        continue
      }
      let times = exchange(&since, with: time)...time
      let round: Void? = await loop.value(within: Self.roundNanosecondsMax) { try await self.round(times, in: table) }
      guard round == nil else { continue }
      tellUnknown()
      // A round that fails at once would flood the clients of broadcasts.
      await loop.sleep(nanoseconds: Self.roundNanosecondsMax / 4)
    }
  }

  private func goesOn() -> Bool {
    state.withLock { state in
      guard state.holders.isEmpty, state.listeners.isEmpty else { return true }
      state = State(serial: state.serial)
      running.store(false, ordering: .relaxed)
      return false
    }
  }

  private func tellUnknown() {
    let caches = state.withLock { state in
      state.holders.values.reduce(into: state.listeners) { $0.merge($1.caches) { kept, _ in kept } }
    }
    for (_, cache) in caches.sorted(by: { $0.key < $1.key }) { cache.deliver(.unknown) }
  }

  private func round(_ times: ClosedRange<HybridTime>, in table: KeyTable) async throws {
    // A node with an old catalog may follow storage that a flush has replaced.
    try await gateway.requireCurrentCatalog(deadline: nil)
    // A standby's rows come with the times of its primary, which earlier rounds have passed.
    if gateway.catalog.isStandby { throw CommandError.readOnly }
    let changed = try await keys(changed: times, in: table)
    let (due, serial, listeners) = state.withLock { state in
      while let first = state.deadlines.min, first.milliseconds < circumstances.milliseconds {
        state.due.insert(state.deadlines.removeMin().key)
      }
      let due = exchange(&state.due, with: []).union(changed).filter { state.holders[$0] != nil }
      return (due, state.serial, state.listeners)
    }
    for (_, listener) in listeners.sorted(by: { $0.key < $1.key }) where !changed.isEmpty {
      listener.deliver(.changed(changed, database: database))
    }
    if due.isEmpty { return }
    let heads = try await NewestHeads(of: due, in: table, gateway, now: circumstances.milliseconds)
    tell(of: due.sorted(by: KeyRange.isLess), heads, serial: serial)
  }

  private func tell(of keys: [Bytes], _ heads: NewestHeads, serial: Int) {
    var news: [Int: (cache: ClientCache, versions: [(key: TrackedKey, version: Int?)])] = [:]
    state.withLock { state in
      for key in keys {
        guard let holders = state.holders[key] else { continue }
        let head = heads[key]
        // Until the expired fields of a hash are deleted, its version does not tell which of them a client has seen.
        let version = head.fields?.mayHaveExpired == true ? nil : head.trackedVersion
        for (id, cache) in holders.caches {
          news[id, default: (cache, [])].versions.append((TrackedKey(database: database, name: key), version))
        }
        let deadline = heads.firstExpiry(of: key)
        state.holders[key]?.deadline = deadline
        if let deadline, deadline != holders.deadline {
          state.deadlines.insert(Deadline(milliseconds: deadline, key: key))
        }
      }
      guard state.deadlines.count > 1_000 + 2 * state.holders.count else { return }
      state.deadlines = Heap(
        state.holders.compactMap { key, holders in holders.deadline.map { Deadline(milliseconds: $0, key: key) } })
    }
    for (_, own) in news.sorted(by: { $0.key < $1.key }) { own.cache.deliver(.versions(own.versions, serial: serial)) }
  }

  // MARK: History

  private func keys(changed times: ClosedRange<HybridTime>, in table: KeyTable) async throws -> [Bytes] {
    try await withThrowingTaskGroup(of: Set<Bytes>.self) { group in
      for part in table.tablets.parts(of: table.relation.wholeRange) {
        group.addTask { try await self.keys(changed: times, in: part.range, of: table) }
      }
      var all: [Bytes] = []
      for try await keys in group { all += keys }
      return all.sorted(by: KeyRange.isLess)
    }
  }

  private func keys(changed times: ClosedRange<HybridTime>, in range: KeyRange, of table: KeyTable) async throws
    -> Set<Bytes>
  {
    var rest = [range]
    var keys: Set<Bytes> = []
    while !rest.isEmpty {
      try Task.checkCancellation()
      let batch = try await gateway.export(firstOf: &rest, since: times.lowerBound, at: times.upperBound)
      if batch.isWhole { throw SQLError.snapshotTooOld }
      var entries = VersionRun.Entries(of: batch.bytes)
      while try entries.next() {
        let values = try table.keyColumns(at: entries.key)
        if values.isHead { keys.insert(values.bytes(.key)) }
      }
    }
    return keys
  }
}
