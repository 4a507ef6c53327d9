import Keys
import Schema
import Traces
import Values

/// The spans of the traced requests that wait for a replica, and of what each waits for. Used on its host's loop only.
///
/// A leader works for many requests in one turn, so it finds a span by the request's token, and never by the running task.
final class RequestSpans {
  private var requests: [RequestToken: (span: TraceSpan, wait: TraceSpan?)] = [:]

  func add(_ span: TraceSpan, as token: RequestToken) { requests[token] = (span, nil) }

  /// The request has its answer.
  func remove(_ token: RequestToken, answer: ReplicaAnswer) {
    guard let (span, wait) = requests.removeValue(forKey: token) else { return }
    wait?.end()
    switch answer {
    case .write(let answer): span.note(answer)
    case .step(let answer): span.note(answer)
    case .readTime(let answer): span.note(answer)
    case .caughtUp: break
    }
  }

  func beginLockWait(of operation: WriteOperation, holder: @autoclosure () -> TransactionID?) {
    if requests.isEmpty { return }
    beginWait("lock wait", of: operation.tokens) { wait in
      if let holder = holder() { wait.set("apus.lock.holder", holder.description) }
    }
  }

  func endLockWait(of operation: WriteOperation) {
    if !requests.isEmpty { endWait(of: operation.tokens) }
  }

  func beginReadWait(of token: RequestToken) {
    if !requests.isEmpty { beginWait("read wait", of: [token]) { _ in } }
  }

  /// The operation's answer waits until the entry at this index is applied.
  func beginConsensus(of operation: LoggedOperation, index: UInt64) {
    if !requests.isEmpty { beginWait("consensus", of: operation.tokens) { $0.set("apus.log.index", index) } }
  }

  func proposed(_ entry: InFlightEntry) {
    if requests.isEmpty { return }
    for operation in entry.operations { beginConsensus(of: operation, index: entry.index) }
  }

  func applied(_ entry: InFlightEntry) {
    if requests.isEmpty { return }
    for operation in entry.operations { endWait(of: operation.tokens) }
  }

  private func beginWait(_ name: String, of tokens: [RequestToken], describe: (TraceSpan) -> Void) {
    endWait(of: tokens)
    for token in tokens {
      guard let wait = requests[token]?.span.child(name) else { continue }
      describe(wait)
      requests[token]?.wait = wait
    }
  }

  private func endWait(of tokens: [RequestToken]) {
    for token in tokens { requests[token]?.wait.take()?.end() }
  }
}

extension LoggedOperation {
  fileprivate var tokens: [RequestToken] {
    switch self {
    case .write(let write): write.tokens
    case .step(let step): step.tokens
    }
  }
}

extension TabletHost {
  /// Begins the span of a request to a tablet; nil outside of traced work.
  /// - Parameter table: the relation that the request names.
  nonisolated func beginSpan(
    _ operation: @autoclosure () -> String, in tablet: TabletID, table: @autoclosure () -> TableID? = nil
  ) -> TraceSpan? {
    guard let span = TraceSpan.current?.child("tablet " + operation()) else { return nil }
    span.set("apus.tablet.id", tablet.rawValue)
    if let name = table().flatMap({ environment.catalog.current.tables[$0]?.name }) {
      span.set("db.collection.name", name)
    }
    return span
  }
}

extension TransactionStep {
  /// As the name of its span has it.
  var name: String {
    switch self {
    case .prepare: "prepare"
    case .commit: "commit"
    case .validate: "validate"
    case .rollBack: "roll back"
    case .abort: "abort"
    case .resolve: "resolve"
    case .forget: "forget"
    case .settle: "settle"
    case .drain: "drain"
    case .surrender: "surrender"
    case .use: "use"
    case .status: "status"
    case .inquire: "inquire"
    }
  }
}

extension TraceSpan {
  /// Says why a request was not done. That need not be an error: the gateway repeats most of these requests.
  func note<Value>(_ answer: TabletAnswer<Value>) {
    let reason: String
    switch answer {
    case .done: return
    case .failed(let error): reason = error.state.code
    case .notLeader: reason = "not_leader"
    case .notReady: reason = "not_ready"
    case .noRoom: reason = "disk_full"
    case .unknownTablet: reason = "unknown_tablet"
    case .schemaMismatch: reason = "schema_changed"
    case .moved: reason = "moved"
    case .outcomeUnknown: reason = "outcome_unknown"
    }
    set("apus.tablet.answer", reason)
  }
}
