import Logging
import Runtime
import Synchronization

/// Times in which an event loop of the node stood still: it served no client and sent no heartbeat.
final class Stalls: Sendable {
  private let logger: Logger
  private let state = Mutex((count: 0, nanoseconds: UInt64(0)))

  init(logger: Logger) { self.logger = logger }

  var counts: (count: Int, nanoseconds: UInt64) { state.withLock { $0 } }

  /// A loop that computed for so long has met a statement that should have gone to another thread. One that only waited shows that
  /// the machine has too much to do, which is worth a line where others may take this node for dead.
  func add(_ stall: Stall) {
    state.withLock { state in
      state.count += 1
      state.nanoseconds += stall.nanoseconds
    }
    let hasComputed = stall.computedNanoseconds >= Stall.nanosecondsMin
    guard hasComputed || stall.nanoseconds >= 5 * Stall.nanosecondsMin else { return }
    logger.warning(
      hasComputed ? "an event loop was busy for too long" : "an event loop had to wait for the machine",
      metadata: [
        "ms": "\(stall.nanoseconds / 1_000_000)", "computed_ms": "\(stall.computedNanoseconds / 1_000_000)",
      ])
  }
}
