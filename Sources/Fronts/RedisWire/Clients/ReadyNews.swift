import Runtime
import Synchronization

/// Tells the other nodes which keys have been filled, with one message under way at a time.
///
/// Keys for which none of their clients has waited *rest*: further news of them is told once, when the rest ends.
/// So a busy stream that nobody reads costs few messages.
final class ReadyNews: Sendable {
  private struct State {
    var keys: [ReadyKey] = []
    /// Those, and the resting ones that have news.
    var untold: Set<ReadyKey> = []
    var resting: Set<ReadyKey> = []
    var isTelling = false
  }

  private let peers: Peers
  private let state = Mutex(State())

  /// The answer of a node at which no client waits for any of the keys.
  static var unawaited: Bytes { [0] }
  private static var restNanoseconds: UInt64 { 10_000_000 }
  /// Further keys are dropped. Their clients try again within a second.
  private static var keysMax: Int { 10_000 }

  init(_ peers: Peers) { self.peers = peers }

  func tell(_ keys: [ReadyKey]) {
    let starts = state.withLock { state in
      for key in keys where state.untold.count < Self.keysMax && state.untold.insert(key).inserted {
        if !state.resting.contains(key) { state.keys.append(key) }
      }
      return !state.keys.isEmpty && !exchange(&state.isTelling, with: true)
    }
    if starts { peers.loop.spawn { await self.send() } }
  }

  private func send() async {
    while true {
      let keys = state.withLock { state in
        state.isTelling = !state.keys.isEmpty
        state.untold.subtract(state.keys)
        return exchange(&state.keys, with: [])
      }
      if keys.isEmpty { return }
      if (try? await peers.ask(.ready(keys)))?.allSatisfy({ $0 == Self.unawaited }) == true { rest(keys) }
    }
  }

  private func rest(_ keys: [ReadyKey]) {
    state.withLock { state in
      state.resting.formUnion(keys)
      state.keys.removeAll(where: state.resting.contains)
    }
    _ = peers.loop.schedule(after: Self.restNanoseconds) { [self] in
      let due = state.withLock { state in
        state.resting.subtract(keys)
        return keys.filter { state.untold.remove($0) != nil }
      }
      tell(due)
    }
  }
}
