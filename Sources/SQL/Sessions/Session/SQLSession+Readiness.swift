import Executor
import Runtime
import SessionRegistry
import SessionState
import Synchronization
import Values

// What a client hears between its statements.

extension SQLSession {
  package nonisolated func readiness() -> SessionReadiness {
    onOwnLoop(with: ()) { session, _ in session.becomeIdle() }
  }

  private func becomeIdle() -> SessionReadiness {
    nextTransactionTime = nil
    trace?.follow(transaction)
    let status: TransactionStatus =
      switch transaction?.phase {
      case nil, .implicit: .idle
      case .block: .inBlock
      case .failed: .failed
      }
    counts.temporaryFiles = spills.files.load(ordering: .relaxed)
    counts.temporaryBytes = spills.written.load(ordering: .relaxed)
    activity.becameIdle(status, at: clock.wallMicroseconds(), counts)
    var readiness = SessionReadiness(status: status, changedSettings: changedSettings(), idleLimit: idleLimit(status))
    if keepalive.generation != settings.builtInChangeCount {
      keepalive = (settings.builtInChangeCount, Keepalive(settings))
    }
    readiness.keepalive = keepalive.value
    return readiness
  }

  /// How long the client may say nothing.
  private func idleLimit(_ status: TransactionStatus) -> IdleLimit? {
    guard status != .idle else {
      guard settings.idleSessionTimeoutMilliseconds > 0 else { return nil }
      return IdleLimit(
        nanoseconds: UInt64(settings.idleSessionTimeoutMilliseconds) * 1_000_000,
        error: SQLError(SQLState(code: "57P05"), "terminating connection due to idle-session timeout"))
    }
    var limit: IdleLimit?
    if settings.idleInTransactionTimeoutMilliseconds > 0 {
      limit = IdleLimit(
        nanoseconds: UInt64(settings.idleInTransactionTimeoutMilliseconds) * 1_000_000,
        error: SQLError(
          SQLState(code: "25P03"), "terminating connection due to idle-in-transaction timeout"))
    }
    if let left = transactionNanosecondsLeft, left < limit?.nanoseconds ?? .max {
      limit = IdleLimit(nanoseconds: left, error: RunningStatement.Reason.transactionTimeout.error)
    }
    return limit
  }

  /// What `transaction_timeout` leaves to this transaction, or the next one; nil where it is not set.
  var transactionNanosecondsLeft: UInt64? {
    guard settings.transactionTimeoutMilliseconds > 0 else { return nil }
    let now = clock.monotonicNanoseconds()
    let start = transaction?.startNanoseconds ?? now
    let end = start &+ UInt64(settings.transactionTimeoutMilliseconds) * 1_000_000
    return end > now ? end - now : 0
  }

  /// The reported settings that the client does not know yet. It counts as told.
  func changedSettings() -> [(name: String, value: String)] {
    reported.changeCount == settings.changeCount ? [] : reported.takeChanges(of: settings)
  }
}

extension Keepalive {
  fileprivate init(_ settings: Settings) {
    self.init()
    idleSeconds = settings.integer("tcp_keepalives_idle", in: .seconds)
    intervalSeconds = settings.integer("tcp_keepalives_interval", in: .seconds)
    count = settings.integer("tcp_keepalives_count", in: nil)
    userTimeoutMilliseconds = settings.integer("tcp_user_timeout", in: .milliseconds)
  }
}
