import Keys
import Operations
import Runtime
import Schema
import Synchronization

/// What a blocking command needs of its client's connection.
protocol WaitingClient: AnyObject, Sendable {
  var loop: any Loop { get }
  var isInputOver: Bool { get }
  /// Called when the client can send no more.
  var inputEnded: (@Sendable () -> Void)? { get set }
  func flush()
}

/// The clients of one node that wait for keys, in the order of their arrival.
///
/// A waiting client holds no lock, and only runs its command again. The node that has filled a key tells all nodes. That message may be
/// lost, so the node also checks the awaited keys each second.
final class BlockedClients: Sendable {
  private struct Untold {
    var keys: [ReadyKey] = []
    var known: Set<ReadyKey> = []
    var isTelling = false
  }

  private let peers: Peers
  private let counters: RedisCounters
  private let queues = Mutex<[ReadyKey: [Waiter]]>([:])
  private let untold = Mutex(Untold())
  private let isChecking = Atomic(false)

  private static var checkNanoseconds: UInt64 { 1_000_000_000 }
  private static var sleepNanosecondsMax: UInt64 { 3_600_000_000_000 }
  /// So long a client that has filled a key waits for another one's attempt.
  private static var turnNanoseconds: UInt64 { 1_000_000_000 }
  /// A pop of several keys waits for a lock in slices, between which it lets go of its other keys. That also costs it its place
  /// in the lock's queue, so the slices grow.
  private static var sliceMilliseconds: ClosedRange<UInt64> { 1_000...4_000 }
  /// A pop has so long to get its locks, however short its timeout is.
  private static var attemptNanosecondsMin: UInt64 { 1_000_000_000 }

  init(_ peers: Peers, _ counters: RedisCounters) { (self.peers, self.counters) = (peers, counters) }

  // MARK: Waiting

  /// Runs a blocking command until it has a reply, or its time is over.
  /// - Returns: nil where the client has left.
  func run(
    _ call: Call, scope: Sighting.Scope = .none, as caller: Caller, for socket: any WaitingClient,
    _ dispatcher: Dispatcher, _ services: RedisServices
  ) async -> Reply? {
    let group = call.command.awaited == .stream ? StreamReadOptions(of: call.arguments)?.reader?.group : nil
    let waiter = Waiter(group: group)
    let clock = services.runtime.clock
    let keys = Set(
      call.awaitedKeys.map { ReadyKey(database: call.database, kind: call.command.awaited ?? .none, key: $0) })
    // It is in the queues before its first attempt, so no change can fall between the two.
    queues.withLock { for key in keys { $0[key, default: []].append(waiter) } }
    let began = clock.monotonicNanoseconds()
    let catalog = services.plane.catalog
    func end(after timeout: Int) -> UInt64 {
      timeout == 0 || timeout > 1 << 42 ? .max : began + UInt64(timeout) * 1_000_000
    }
    func attempt(_ request: Request) async -> Outcome {
      guard request.isPop else { return await dispatcher.run([request], as: caller) }
      let giveUp = max(end(after: Blocking(ofPop: call)?.timeoutMilliseconds ?? 0), began + Self.attemptNanosecondsMin)
      let timer = socket.loop.schedule(after: Self.turnNanoseconds) { waiter.answerOffers(.isHeldUp) }
      defer { timer.cancel() }
      var sliced = caller
      var slice = call.keys.count > 1 ? Self.sliceMilliseconds.lowerBound : .max
      var timeout = caller.requestTimeout == 0 ? caller.lockTimeout : min(caller.lockTimeout, caller.requestTimeout)
      while true {
        sliced.lockTimeout = min(timeout, slice)
        timeout -= sliced.lockTimeout
        let left = giveUp == .max ? nil : giveUp - min(giveUp, clock.monotonicNanoseconds())
        let outcome = await Self.pop(request, as: sliced, for: socket, within: left, dispatcher)
        guard outcome.hasLockTimedOut, timeout > 0 else { return outcome }
        slice = min(2 * slice, Self.sliceMilliseconds.upperBound)
      }
    }
    var outcome = await attempt(Request([call], scope: scope))
    var reply: Reply? = outcome.replies[0]
    if case .aggregate(.blocked, let items)? = reply, case .integer(let timeout) = items[0] {
      let arguments = items.compactMap { item -> Bytes? in if case .bulk(let bytes) = item { bytes } else { nil } }
      let again = Request([Call(call.command, arguments, in: call.database)], mode: .woken, scope: scope)
      let until = end(after: timeout)
      counters.add(.blockedClients)
      startChecking(services, since: catalog)
      socket.flush()
      socket.inputEnded = waiter.wake
      while reply?.isBlocked == true {
        let left = until - min(until, clock.monotonicNanoseconds())
        if !socket.isInputOver { await waiter.sleep(nanoseconds: min(left, Self.sleepNanosecondsMax), on: socket.loop) }
        if socket.isInputOver || clock.monotonicNanoseconds() >= until {
          reply = socket.isInputOver ? nil : .nullArray
          break
        }
        waiter.beginAttempt()
        outcome = await attempt(again)
        reply = outcome.replies[0]
      }
      socket.inputEnded = nil
      counters.add(.blockedClients, -1)
    }
    // It leaves the queues before it serves others. So it only waits for clients that leave later, and there is no cycle.
    queues.withLock { queues in
      for key in keys {
        queues[key]?.removeAll { $0 === waiter }
        if queues[key]?.isEmpty == true { queues[key] = nil }
      }
    }
    for key in call.keys where group != nil {
      let ready = ReadyKey(database: call.database, kind: .stream, key: key)
      queues.withLock { $0[ready]?.first { $0.group == group } }?.wake()
    }
    await services.announce(outcome)
    waiter.answerOffers(.hasLeft)
    return reply == .nullArray && socket.isInputOver && call.command.access == .writes ? nil : reply
  }

  /// One attempt, which is given up when the client leaves or the time is over.
  private static func pop(
    _ request: Request, as caller: Caller, for socket: any WaitingClient, within nanoseconds: UInt64?,
    _ dispatcher: Dispatcher
  ) async -> Outcome {
    if socket.isInputOver { return Outcome(replies: [.nullArray]) }
    let task = Task(executorPreference: socket.loop) { await dispatcher.run([request], as: caller) }
    let timer = nanoseconds.map { socket.loop.schedule(after: $0) { task.cancel() } }
    let before = socket.inputEnded
    socket.inputEnded = { task.cancel() }
    defer {
      timer?.cancel()
      socket.inputEnded = before
    }
    return await task.value
  }

  // MARK: Waking

  /// Tells the other nodes in the background, and serves the clients of this one.
  func announce(_ keys: [ReadyKey]) async {
    let starts = untold.withLock { untold in
      for key in keys where untold.keys.count < 10_000 && untold.known.insert(key).inserted { untold.keys.append(key) }
      return !exchange(&untold.isTelling, with: true)
    }
    if starts { peers.loop.spawn { await self.tellPeers() } }
    await serve(keys)
  }

  private func tellPeers() async {
    while true {
      let keys = untold.withLock { exchange(&$0, with: Untold(isTelling: !$0.keys.isEmpty)).keys }
      if keys.isEmpty { return }
      _ = try? await peers.ask(.ready(keys))
    }
  }

  private func startChecking(_ services: RedisServices, since catalog: CatalogSnapshot) {
    if isChecking.exchange(true, ordering: .sequentiallyConsistent) { return }
    peers.loop.spawn { [self] in
      var check = AwaitedKeysCheck(in: catalog)
      while await peers.loop.sleep(nanoseconds: Self.checkNanoseconds) {
        let keys = queues.withLock { queues in
          if queues.isEmpty { isChecking.store(false, ordering: .sequentiallyConsistent) }
          return Array(queues.keys)
        }.sorted()
        if keys.isEmpty { return }
        if check.catalogHasChanged(to: services.plane.catalog) { keys.forEach(wakeAll) }
        for key in await check.ready(among: keys, services) {
          // Neither the first reader of a group nor a slow client of another key may delay the others.
          if key.kind == .stream { wakeAll(of: key) } else { peers.loop.spawn { await self.serve([key]) } }
        }
      }
    }
  }

  private func wakeAll(of key: ReadyKey) { for waiter in queues.withLock({ $0[key] ?? [] }) { waiter.wake() } }

  /// Gives each key's clients their turn, until one finds nothing. All readers of a stream find the same.
  /// Of a consumer group only the first one wakes, and it wakes the next one when it leaves.
  func serve(_ keys: [ReadyKey]) async {
    for key in keys {
      var groups: Set<Bytes> = []
      var takeTurns = key.kind != .stream
      for waiter in queues.withLock({ $0[key] ?? [] }) {
        if let group = waiter.group, !groups.insert(group).inserted { continue }
        guard takeTurns else {
          waiter.wake()
          continue
        }
        let answer = await waiter.offerTurn()
        if answer == .foundNothing { break }
        takeTurns = answer == .hasLeft
      }
    }
  }
}

extension ReadyKey: Comparable {
  package static func < (a: Self, b: Self) -> Bool {
    if a.key != b.key { return KeyRange.isLess(a.key, b.key) }
    return (a.database, a.kind.rawValue) < (b.database, b.kind.rawValue)
  }
}
