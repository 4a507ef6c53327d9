import Runtime
import Scheduling
import SessionRegistry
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
  func rankAtLeaders(of kind: StatementKind) -> AdmissionQueue.Rank {
    switch kind {
    case .select, .insert, .update, .delete:
      let hasBegun = transaction.map { $0.hasQueried || $0.data != nil } ?? false
      // No client retries for a subscription or for the console.
      let isSpared = admission == nil || hasBegun || !advisoryLocks.isEmpty || facts.isSubscriber || facts.isObserver
      return isSpared ? .continuing : .new
    case .copy, .transaction, .schema, .other: return .continuing
    }
  }

  /// Whether the node has time for the client's next statement.
  var isAdmittedNow: Bool { admission?.queue.admitsAtOnce(rank) ?? true }

  /// - Returns: 53000 where the database's queue is full; 57014 after a cancel or a timeout.
  func awaitAdmission(of request: SessionRequest) async -> SQLError? {
    switch request {
    case .query(let sql), .parse(_, let sql, _): messageCame(sql)
    case .bind(let bind): messageCame(prepared[bind.statement]?.text ?? "")
    case .execute(let name, _, _): messageCame(portals[name]?.clientText ?? "")
    case .describeStatement, .describePortal, .closeStatement, .closePortal, .sync, .functionCall: break
    }
    // A timeout must not keep a client from ending its transaction.
    let timeout = rank == .new ? UInt64(settings.statementTimeoutMilliseconds) : 0
    activity.awaitsAdmission(true)
    defer { activity.awaitsAdmission(false) }
    return await admission?.wait(rank, as: running, timeoutMilliseconds: timeout)
  }
}
