import Keys
import Synchronization

/// The transactions of this node that have claimed tables at all nodes (`TableClaims`).
///
/// This node decides when a claim has ended, and releases it. Another node cannot tell an ended claim from a slow message, and would
/// let a writer slip in before the change.
final class OwnClaims: Sendable {
  private struct State {
    /// For each claimant, the ticks since it last renewed its claims. A pause of this node counts as one tick.
    var idleTicks: [TransactionID: Int] = [:]
    /// Questions to other nodes and to the catalog that have no answer yet. A claimant cannot renew while it waits for one.
    var openQuestions = 0
    var isWatched = false
  }

  private let state = Mutex(State())

  static let tickNanoseconds: UInt64 = 75_000_000
  /// A claimant that still waits renews its claims much more often.
  private static let idleTicksMax = 4

  func beginQuestion() { state.withLock { $0.openQuestions += 1 } }

  func endQuestion() { state.withLock { $0.openQuestions -= 1 } }

  /// - Returns: whether the caller has to watch for idle claims from now on.
  func renew(for claimant: TransactionID) -> Bool {
    state.withLock { state in
      state.idleTicks[claimant] = 0
      return !exchange(&state.isWatched, with: true)
    }
  }

  /// - Returns: the claimants that have stopped renewing, which it forgets. Nil where no claimant is left, which ends the watch.
  func tick() -> [TransactionID]? {
    state.withLock { state in
      state.isWatched = !state.idleTicks.isEmpty
      guard state.isWatched else { return nil }
      if state.openQuestions > 0 { return [] }
      state.idleTicks = state.idleTicks.mapValues { $0 + 1 }
      let idle = state.idleTicks.filter { $0.value > Self.idleTicksMax }.keys.sorted()
      for claimant in idle { state.idleTicks[claimant] = nil }
      return idle
    }
  }
}
