import Keys
import Mutants
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport
import Values

/// The time that statements read at which look at several tablets (see "Snapshots" on the module's page).
extension Gateway {
  /// A time at or after every commit that any client was told of before this call, through whichever node.
  /// - Throws: 57P03 where this node hears from no other, 57014 where the task was cancelled.
  func snapshotTime() async throws(SQLError) -> HybridTime {
    guard Rule.snapshotsAskOthers.holds else { return clock.now() }
    let catalog = catalog
    let others = catalog.nodes.keys.filter { $0 != router.node }.sorted()
    // What is committed is known to a majority of its tablet's voters. So many nodes cannot be such a majority, nor one of a
    // voter less, which a move may have taken away.
    let silentMax = Rule.snapshotsNeedNoDeadNode.holds ? max(0, catalog.fewestVoters - 1) / 2 : 0
    let giveUp = router.now + Self.catalogTimeout
    var timeout: UInt64 = 250_000_000
    while others.count > silentMax {
      let answers = await hear(from: others, atLeast: others.count - silentMax, within: timeout)
      if answers == others.count - silentMax { break }
      if answers > 0, Rule.snapshotsNeedNoDeadNode.holds {
        // This clock is near to that of another node, so it is no further behind than the limit.
        let latest = clock.latest().adding(microseconds: clock.maxSkewMicroseconds)
        if await hearsEnoughOfEachTablet() { break }
        router.runtime.faults.probe("a snapshot waits for the clocks of nodes that are silent")
        while clock.latest() < latest { try await pause() }
        break
      }
      // All others may be far away.
      timeout = min(2 * timeout, 1_000_000_000)
      // Alone, or with a clock that is too far behind to believe the others: no answer says how far.
      router.runtime.faults.probe("a snapshot waits until any other node is heard")
      guard router.now < giveUp else {
        throw SQLError(
          .cannotConnectNow, "this node hears from no other node", detail: "Nothing was changed.",
          hint: "Ask another node. The clocks of all nodes must be near to each other; see \"apus status\".")
      }
      try await pause()
    }
    return clock.now()
  }

  /// Asks the clocks of all live nodes, if the silent ones cannot be a majority of any single tablet. Gives up after the clocks' skew.
  private func hearsEnoughOfEachTablet() async -> Bool {
    let live = services.liveNodes()
    guard catalog.hasMajorities(among: live) else { return false }
    return await withCheckedContinuation { continuation in
      let round = ClockRound(of: 1, needed: 1, continuation)
      let timeout = clock.maxSkewMicroseconds * 1_000
      let timer = router.loop.spawn {
        if await self.router.loop.sleep(nanoseconds: timeout) { round.heard(false) }
      }
      router.loop.spawn {
        defer { timer.cancel() }
        // No node waits for a move of a replica, so a lease does not say that this catalog knows all voters.
        guard await self.router.tablets.host(of: .catalog).catchUp(.catalog), self.catalog.hasMajorities(among: live)
        else { return round.heard(false) }
        let others = live.subtracting([self.router.node]).sorted()
        guard !others.isEmpty else { return round.heard(false) }
        round.heard(await self.hear(from: others, atLeast: others.count, within: timeout) == others.count)
      }
    } == 1
  }

  private func pause() async throws(SQLError) {
    guard await router.loop.sleep(nanoseconds: 10_000_000) else {
      throw SQLError(.queryCanceled, "canceling statement due to user request")
    }
  }

  /// Asks nodes for an answer; its frame moves this node's clock behind theirs.
  /// - Returns: how many have answered. Once they are `needed`, the others are not waited for.
  private func hear(from nodes: [NodeID], atLeast needed: Int, within nanoseconds: UInt64) async -> Int {
    let trip = RoundTripMeter.begun()
    trip?.noteRemote()
    defer { trip?.end() }
    return await withCheckedContinuation { continuation in
      let round = ClockRound(of: nodes.count, needed: needed, continuation)
      for node in nodes {
        router.loop.spawn {
          let answer = try? await self.router.transport.call(
            NodeService.clock.rawValue, [], to: node, timeoutNanoseconds: nanoseconds)
          round.heard(answer != nil)
        }
      }
    }
  }
}

extension CatalogSnapshot {
  /// Whether every majority of every tablet's voters has one of these nodes.
  fileprivate func hasMajorities(among nodes: Set<NodeID>) -> Bool {
    let silentMax = max(0, fewestVoters - 1) / 2
    return tablets.values.allSatisfy { tablet in
      tablet.replicas.count { !nodes.contains($0.node) } <= silentMax || !holdsRows(tablet)
    }
  }
}

/// Waits until enough nodes have answered, or it is known of all whether they do.
private final class ClockRound: Sendable {
  private struct State {
    var left: Int
    var answers = 0
    var continuation: CheckedContinuation<Int, Never>?
  }
  private let needed: Int
  private let state: Mutex<State>

  init(of count: Int, needed: Int, _ continuation: CheckedContinuation<Int, Never>) {
    self.needed = needed
    state = Mutex(State(left: count, continuation: continuation))
  }

  func heard(_ isAnswer: Bool) {
    let ended = state.withLock { state -> (CheckedContinuation<Int, Never>?, Int) in
      state.left -= 1
      if isAnswer { state.answers += 1 }
      guard state.answers == needed || state.left == 0 else { return (nil, 0) }
      defer { state.continuation = nil }
      return (state.continuation, state.answers)
    }
    ended.0?.resume(returning: ended.1)
  }
}
