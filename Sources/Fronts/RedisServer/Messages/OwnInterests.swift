import Keys
import Operations
import Runtime
import Schema
import Synchronization

/// The interests of this node. It tells each change to its *followers*, the nodes that publish and have asked for them.
final class OwnInterests: Sendable {
  private struct Follower {
    /// The time of the last update; 0 where the next one has to have all interests.
    var previous: UInt64 = 0
    var changed: Set<Interest> = []
    var isTelling = false
    /// They wait for the next update.
    var waiting: [CheckedContinuation<Void, Never>] = []
  }

  private struct State {
    var counts: [Interest: Int] = [:]
    var followers: [NodeID: Follower] = [:]
  }

  private let peers: Peers
  private let plane: any DataPlane
  private let clock: HybridClock
  private let state = Mutex(State())

  private static var retryNanoseconds: UInt64 { 200_000_000 }

  init(_ peers: Peers, _ plane: any DataPlane, _ clock: HybridClock) {
    self.peers = peers
    self.plane = plane
    self.clock = clock
  }

  /// An interest lasts until it has been removed as often as it was added.
  func add(_ interests: [Interest]) { count(interests, by: 1) }

  func remove(_ interests: [Interest]) { count(interests, by: -1) }

  /// As `add`, and returns when each follower knows of them, or has lost its connection.
  func announce(_ interests: [Interest]) async {
    add(interests)
    for node in state.withLock({ $0.followers.filter(\.value.isTelling).keys.sorted() })
    where peers.connections[node] != nil {
      await withCheckedContinuation { told in
        let waits = state.withLock { state in
          guard state.followers[node]?.isTelling == true else { return false }
          state.followers[node]?.waiting.append(told)
          return true
        }
        if !waits { told.resume() }
      }
    }
  }

  func add(follower node: NodeID) {
    state.withLock { state in
      state.followers[node, default: Follower()].previous = 0
      startTelling(node, &state)
    }
  }

  private func count(_ interests: [Interest], by step: Int) {
    state.withLock { state in
      for interest in interests {
        let before = state.counts[interest] ?? 0
        state.counts[interest] = before + step == 0 ? nil : before + step
        guard before == 0 || before + step == 0 else { continue }
        for node in state.followers.keys.sorted() where state.followers[node]?.previous != 0 {
          state.followers[node]?.changed.insert(interest)
          startTelling(node, &state)
        }
      }
    }
  }

  private func startTelling(_ node: NodeID, _ state: inout State) {
    guard state.followers[node]?.isTelling == false else { return }
    state.followers[node]?.isTelling = true
    peers.loop.spawn { await self.tell(node) }
  }

  /// One update at a time, until the follower knows all or has left the cluster.
  private func tell(_ node: NodeID) async {
    var waiting: [CheckedContinuation<Void, Never>] = []
    func release() { for told in exchange(&waiting, with: []) { told.resume() } }
    defer { release() }
    while true {
      let (update, more) = state.withLock { takeUpdate(for: node, &$0) }
      waiting += more
      guard let update else { return }
      if await peers.ask(.interests(update), of: [node])[node] == [1] {
        release()
        continue
      }
      state.withLock { $0.followers[node]?.previous = 0 }
      // A follower trusts what it knows for as long as the connection lasts.
      if peers.connections[node] == nil { release() }
      guard await peers.loop.sleep(nanoseconds: Self.retryNanoseconds), plane.catalog.nodes[node] != nil else {
        return waiting += state.withLock { $0.followers.removeValue(forKey: node)?.waiting ?? [] }
      }
    }
  }

  /// - Returns: no update where the follower knows all.
  private func takeUpdate(for node: NodeID, _ state: inout State) -> (
    InterestUpdate?, [CheckedContinuation<Void, Never>]
  ) {
    guard var follower = state.followers.removeValue(forKey: node) else { return (nil, []) }
    defer { state.followers[node] = follower }
    let waiting = exchange(&follower.waiting, with: [])
    let changed = exchange(&follower.changed, with: [])
    follower.isTelling = follower.previous == 0 || !changed.isEmpty
    guard follower.isTelling else { return (nil, waiting) }
    let told = follower.previous == 0 ? state.counts.keys.sorted() : changed.sorted()
    let update = InterestUpdate(
      node: peers.own, time: clock.now().rawValue, previous: follower.previous,
      added: told.filter { state.counts[$0] != nil }.map(\.rawValue),
      removed: told.filter { state.counts[$0] == nil }.map(\.rawValue))
    follower.previous = update.time
    return (update, waiting)
  }
}
