import DequeModule
import Runtime
import Synchronization

/// A loop without a thread of its own: its jobs run one after the other, each on the query thread that is free.
package final class QueryLoop: Loop, @unchecked Sendable {
  // `@unchecked`: only the thread that runs the loop's current job touches `actorJobs`.

  /// Where the loop waits for a thread, by how long its statement has computed.
  struct Lanes {
    let short: ThreadLane
    let long: ThreadLane
  }

  private struct Inbox {
    var work = Deque<LoopWork>()
    /// Whether the loop waits for a thread or runs on one.
    var isSubmitted = false
  }

  private let pool: QueryThreads
  private let lanes: Lanes
  private let inbox = Mutex(Inbox())
  private let actorJobs = ActorJobs()
  /// Negative between two jobs.
  private let currentThread = Atomic(-1)
  private let statementNanoseconds = Atomic<UInt64>(0)
  private let isInBackground = Atomic(false)

  private static let shortNanosecondsMax: UInt64 = 50_000_000

  init(on pool: QueryThreads, lanes: Lanes) {
    self.pool = pool
    self.lanes = lanes
  }

  /// The jobs that follow belong to a new statement.
  package func beginStatement() {
    statementNanoseconds.store(0, ordering: .relaxed)
    isInBackground.store(false, ordering: .relaxed)
  }

  /// Once the statement is long, it counts as background work.
  package func moveToBackground() { isInBackground.store(true, ordering: .relaxed) }

  // MARK: As a loop

  package var isCurrent: Bool {
    let thread = currentThread.load(ordering: .relaxed)
    return thread >= 0 && pool.threads[thread].isCurrent
  }

  package func checkIsolated() { precondition(isCurrent, "not on the loop that this code is confined to") }

  package func isIsolatingCurrentContext() -> Bool? { isCurrent }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    if !(isCurrent && actorJobs.continues(with: job)) { add(.isolated(job)) }
  }

  @_implements(TaskExecutor,enqueue(_:))
  package func enqueuePreferring(_ job: consuming ExecutorJob) {
    add(.preferring(UnownedJob(job)))
  }

  package func execute(_ body: @escaping @Sendable () -> Void) { add(.body(body)) }

  @discardableResult
  package func schedule(after nanoseconds: UInt64, _ body: @escaping @Sendable () -> Void) -> any ScheduledWork {
    let flag = RelayedTimer.Flag()
    let timer = pool.timers.schedule(after: nanoseconds) {
      self.execute { if !flag.isCancelled.load(ordering: .acquiring) { body() } }
    }
    return RelayedTimer(timer: timer, flag: flag)
  }

  package func delay(every period: UInt64) -> UInt64 { pool.timers.delay(every: period) }

  private func add(_ work: LoopWork) {
    let wasSubmitted = inbox.withLock { inbox -> Bool in
      inbox.work.append(work)
      return exchange(&inbox.isSubmitted, with: true)
    }
    if !wasSubmitted { pool.submit(self) }
  }

  // MARK: For the threads

  var lane: ThreadLane {
    if statementNanoseconds.load(ordering: .relaxed) < Self.shortNanosecondsMax { return lanes.short }
    return isInBackground.load(ordering: .relaxed) ? pool.background : lanes.long
  }

  func count(_ nanoseconds: UInt64) { statementNanoseconds.wrappingAdd(nanoseconds, ordering: .relaxed) }

  /// - Returns: whether there is another job. The loop then stays submitted.
  func runJob(on thread: Int) -> Bool {
    currentThread.store(thread, ordering: .relaxed)
    inbox.withLock { $0.work.removeFirst() }.run(on: self, actorJobs)
    currentThread.store(-1, ordering: .relaxed)
    return inbox.withLock { inbox in
      inbox.isSubmitted = !inbox.work.isEmpty
      return inbox.isSubmitted
    }
  }
}

/// A timer that can still be cancelled while its body waits for a thread.
private struct RelayedTimer: ScheduledWork {
  final class Flag: Sendable {
    let isCancelled = Atomic(false)
  }

  let timer: any ScheduledWork
  let flag: Flag

  func cancel() {
    flag.isCancelled.store(true, ordering: .releasing)
    timer.cancel()
  }
}
