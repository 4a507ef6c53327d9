import Synchronization
import Values

/// The statement that a session runs right now, so that another thread can stop it.
package final class RunningStatement: Sendable {
  package enum Reason: Sendable {
    case userRequest
    case timeout
    case transactionTimeout
    /// `pg_terminate_backend`.
    case termination
    /// The session ends.
    case abandonment

    fileprivate var isCatchable: Bool { self == .userRequest || self == .timeout }

    package var error: SQLError {
      switch self {
      case .userRequest, .abandonment: SQLError(.queryCanceled, "canceling statement due to user request")
      case .termination: SQLError(.adminShutdown, "terminating connection due to administrator command")
      case .timeout: SQLError(.queryCanceled, "canceling statement due to statement timeout")
      case .transactionTimeout:
        SQLError(SQLState(code: "25P04"), "terminating connection due to transaction timeout")
      }
    }
  }

  private struct State {
    /// Tells executions apart, so that a late timer cannot stop the next statement.
    var number: UInt64 = 0
    var isRunning = false
    /// Nil until the task is known; a cancellation that comes before reaches it then.
    var cancelTask: (@Sendable () -> Void)?
    /// These cancel the tasks of functions that have a handler for it; the innermost last.
    var catchers: [@Sendable () -> Void] = []
    var reason: Reason?

    /// What `reason` has to cancel.
    var target: (@Sendable () -> Void)? { reason.flatMap { $0.isCatchable ? catchers.last ?? cancelTask : cancelTask } }
  }
  private let state = Mutex(State())

  package init() {}

  /// A new execution.
  package func begin() -> UInt64 {
    state.withLock { state in
      state.number += 1
      state.isRunning = true
      state.reason = nil
      state.cancelTask = nil
      return state.number
    }
  }

  /// From here on a cancellation reaches the task.
  package func started(_ number: UInt64, cancelTask: @escaping @Sendable () -> Void) {
    update { if $0.number == number { $0.cancelTask = cancelTask } }
  }

  /// Until `endCatching`, a cancel request and the statement's timeout reach only this task.
  package func beginCatching(cancelTask: @escaping @Sendable () -> Void) { update { $0.catchers.append(cancelTask) } }

  /// - Parameter hasStopped: whether that task has ended with 57014. Otherwise a cancellation passes on to the task around it.
  /// - Returns: the reason that the task has used up.
  package func endCatching(hasStopped: Bool) -> Reason? {
    var used: Reason?
    update { state in
      state.catchers.removeLast()
      if hasStopped, state.reason?.isCatchable == true { used = state.reason.take() }
    }
    return used
  }

  /// - Returns: why it was to be stopped, if it was.
  package func end(_ number: UInt64) -> Reason? {
    state.withLock { state in
      guard state.number == number else { return nil }
      state.isRunning = false
      state.cancelTask = nil
      return state.reason
    }
  }

  /// Stops the running statement; `number` nil means whichever it is.
  package func cancel(_ reason: Reason, number: UInt64? = nil) {
    update { state in
      guard state.isRunning, number == nil || state.number == number else { return }
      if state.reason.map({ $0.isCatchable && !reason.isCatchable }) ?? true { state.reason = reason }
    }
  }

  /// Makes a change, and then cancels what is to be stopped.
  private func update(_ change: (inout State) -> Void) {
    let target = state.withLock { state in
      change(&state)
      return state.isRunning ? state.target : nil
    }
    target?()
  }
}
