/// One thread of execution: an event loop in production, the one simulated executor under simulation.
///
/// Long-lived state is an actor whose `unownedExecutor` is a loop; tasks run with the loop as their executor
/// preference, so that actor and task meet without a switch of threads.
@usableFromInline package protocol Loop: SerialExecutor, TaskExecutor {
  /// Runs `body` on this loop, after everything that is queued already.
  func execute(_ body: @escaping @Sendable () -> Void)
  /// Runs `body` on this loop once, no earlier than `nanoseconds` from now.
  @discardableResult
  func schedule(after nanoseconds: UInt64, _ body: @escaping @Sendable () -> Void) -> any ScheduledWork
  /// How long work that comes once in a period waits for its next time, in nanoseconds. A real loop has all such work come at
  /// the same instants (`Beat`).
  func delay(every period: UInt64) -> UInt64
  /// Runs `body` on the loop's thread, outside of a turn. A real loop then runs the jobs that it has queued, without a round through its sockets.
  func beginTurn(with body: () -> Void)

  /// Whether the caller runs on this loop.
  var isCurrent: Bool { get }
  /// How many jobs wait behind the running one. Ask on the loop only. Only event loops count them; other loops say 0.
  var queuedJobCount: Int { get }
}

extension Loop {
  package func delay(every period: UInt64) -> UInt64 { period }
  package var queuedJobCount: Int { 0 }
  package func beginTurn(with body: () -> Void) { body() }
}

/// A timer that has not fired yet.
@usableFromInline package protocol ScheduledWork: Sendable {
  /// The body will not run any more, unless it already started.
  func cancel()
}
