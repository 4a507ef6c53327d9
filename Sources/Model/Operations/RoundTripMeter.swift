import Schema
import Synchronization

/// Counts how often a statement waits for tablets or other nodes, for EXPLAIN ANALYZE and `sys.statements`.
///
/// The statement's task carries the meter. So it also counts what triggers, functions, foreign keys and the commit ask for.
package final class RoundTripMeter: Sendable {
  @TaskLocal package static var current: RoundTripMeter?

  private struct State {
    var count = 0
    var running = 0
    var remoteCount = 0
    /// Whether the latest round trip has left this node.
    var hasLeft = false
    var isAtHome = false

    var shown: Int { isAtHome ? min(count, remoteCount + 1) : count }
  }

  private let state = Mutex(State())

  package init() {}

  package var count: Int { state.withLock { $0.shown } }

  /// Those that have reached another node.
  package var remoteCount: Int { state.withLock { $0.remoteCount } }

  /// The statement runs on the node that leads its rows. All of its requests within that node count as one round trip, as they do for
  /// a statement that another node has sent there.
  package func noteHome() { state.withLock { $0.isAtHome = true } }

  /// Each step of a commit over several tablets counts, wherever they are led.
  package func leaveHome() {
    state.withLock { state in
      state.count = state.shown
      state.isAtHome = false
    }
  }

  /// A request of the running round trip goes to another node.
  package func noteRemote() {
    state.withLock { state in
      if state.running > 0, !exchange(&state.hasLeft, with: true) { state.remoteCount += 1 }
    }
  }

  /// For those that another node has made for the statement.
  package func add(remote count: Int) {
    state.withLock { state in
      state.count &+= count
      state.remoteCount &+= count
    }
  }

  /// Requests that begin before this one has ended are part of its round trip.
  package func begin() {
    state.withLock { state in
      if state.running == 0 {
        state.count += 1
        state.hasLeft = false
      }
      state.running += 1
    }
  }

  package func end() { state.withLock { $0.running -= 1 } }

  /// For a request that was answered within its call.
  package func countAnswered() {
    begin()
    end()
  }

  /// Begins a round trip of the current statement, if that has a meter. The caller ends it.
  package static func begun() -> RoundTripMeter? {
    let meter = current
    meter?.begin()
    return meter
  }
}
