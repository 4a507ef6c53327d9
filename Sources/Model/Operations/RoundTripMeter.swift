import Schema
import Synchronization

/// Counts how often a statement waits for tablets or other nodes, for EXPLAIN ANALYZE and `sys.statements`.
///
/// The statement's task carries the meter. So it also counts what triggers, functions, foreign keys and the commit ask for.
package final class RoundTripMeter: Sendable {
  @TaskLocal package static var current: RoundTripMeter?

  private let state = Mutex((count: 0, running: 0))

  package init() {}

  package var count: Int { state.withLock { $0.count } }

  /// Requests that begin before this one has ended are part of its round trip.
  package func begin() {
    state.withLock { state in
      if state.running == 0 { state.count += 1 }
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
