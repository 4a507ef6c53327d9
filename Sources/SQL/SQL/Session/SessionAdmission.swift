import Runtime
import Scheduling
import SessionState
import Values

/// A session's way into the queue of its database.
final class SessionAdmission: @unchecked Sendable {
  // `@unchecked`: `queue` is used on the session's loop only.

  let queryLoop: QueryLoop
  let tag: DatabaseTag
  let scheduler: Scheduler
  private let database: String
  private let loop: any Loop
  private(set) lazy var queue = scheduler.queue(of: .sql(database: database), on: loop)

  init(to database: String, by scheduler: Scheduler, on loop: any Loop) {
    self.scheduler = scheduler
    self.database = database
    self.loop = loop
    queryLoop = scheduler.makeQueryLoop(for: .sql(database: database))
    tag = DatabaseTag(of: database)
  }

  /// - Parameter timeoutMilliseconds: 0 for none.
  /// - Returns: why the statement must not begin.
  func wait(_ rank: AdmissionQueue.Rank, as running: RunningStatement, timeoutMilliseconds: UInt64) async -> SQLError? {
    let number = running.begin()
    var timer: (any ScheduledWork)?
    if timeoutMilliseconds > 0 {
      timer = loop.schedule(after: timeoutMilliseconds * 1_000_000) { running.cancel(.timeout, number: number) }
    }
    let verdict: AdmissionQueue.Verdict = await withUnsafeContinuation { done in
      let waiter = queue.enqueue(rank) { done.resume(returning: $0) }
      running.started(number) { [loop] in loop.execute { waiter.withdraw() } }
    }
    timer?.cancel()
    if let reason = running.end(number) { return reason.error }
    return verdict == .admitted ? nil : refusal
  }

  private var refusal: SQLError {
    SQLError(
      .insufficientResources, "too many statements of database \"\(database)\" wait on this node",
      detail: "The limit is \(scheduler.queueLengthMax) (admission_queue_max). The statement has not run.",
      hint: "Retry it after a pause, or on another node.")
  }
}

extension SQLSession {
  private var rank: AdmissionQueue.Rank { transaction == nil && advisoryLocks.isEmpty ? .new : .continuing }

  /// A leader may refuse a query or a change of rows whose transaction has done nothing yet. Other statements may commit several times.
  func pass(for kind: StatementKind) -> AdmissionPass {
    guard let admission else { return AdmissionPass(.unknown, .continuing) }
    switch kind {
    case .select, .insert, .update, .delete:
      let hasBegun = transaction.map { $0.hasQueried || $0.data != nil } ?? false
      // No client retries for a subscription or for the console.
      let isSpared = hasBegun || !advisoryLocks.isEmpty || facts.isSubscriber || facts.isObserver
      return AdmissionPass(admission.tag, isSpared ? .continuing : .new)
    case .copy, .transaction, .schema, .other: return AdmissionPass(admission.tag, .continuing)
    }
  }

  package nonisolated func admitAtOnce() -> Bool {
    onOwnLoop(with: ()) { session, _ in session.admission?.queue.admitsAtOnce(session.rank) ?? true }
  }

  package func admit(_ subject: QueuedStatement) async throws(SQLError) {
    guard let admission else { return }
    switch subject {
    case .text(let sql): messageCame(sql)
    case .prepared(let name): messageCame(prepared[name]?.text ?? "")
    case .portal(let name): messageCame(portals[name]?.clientText ?? "")
    }
    // A timeout must not keep a client from ending its transaction.
    let timeout = rank == .new ? UInt64(settings.statementTimeoutMilliseconds) : 0
    activity.awaitsAdmission(true)
    let failure = await admission.wait(rank, as: running, timeoutMilliseconds: timeout)
    activity.awaitsAdmission(false)
    guard let failure else { return }
    await fail(with: failure)
    throw failure
  }
}
