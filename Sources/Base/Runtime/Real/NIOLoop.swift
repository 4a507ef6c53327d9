import DequeModule
import NIOCore
import Synchronization

/// A loop of the real runtime: one SwiftNIO event loop, its thread, and a queue in front of it.
///
/// NIO's own executor takes a lock and allocates for every job. Here a job that comes from the loop's own thread goes
/// into a queue that only this thread touches; jobs from other threads go into an inbox under a lock, and only the
/// first of them wakes the thread.
///
/// A **turn** runs what is queued, at most `jobsPerTurn` of it and for little longer than `nanosecondsPerTurn`, and then flushes
/// the connections that were written to.
package final class NIOLoop: Loop, @unchecked Sendable {
  // `@unchecked`: `queue`, `isTurnScheduled`, `turnEnds`, `actorJobs`, `timers`, `armed` and `watch` are touched only on the event
  // loop's thread (`add` and `schedule` test for it, everything else runs from `turn`, `takeInbox` or a timer). The rest is
  // constant or under a lock.

  /// The event loop underneath, for code that uses NIO channels itself (wire protocol, HTTP).
  package let eventLoop: any EventLoop

  private struct Inbox {
    var work = Deque<LoopWork>()
    var isWakeupSent = false
    /// The thread is about to end; what comes now is dropped.
    var isClosed = false
  }

  /// NIO does not look at its sockets while tasks keep coming, so a turn ends after this many.
  private static let jobsPerTurn = 1024
  /// After so long the sockets come first again: a thousand larger jobs would keep heartbeats waiting.
  private static let nanosecondsPerTurn: UInt64 = 10_000_000
  /// How long sockets come first after a turn that did not finish the queue. A pause that is over before NIO looks at its
  /// tasks again does not let them in at all.
  private static let pauseForSockets = TimeAmount.microseconds(100)

  private var queue = Deque<LoopWork>()
  private var isTurnScheduled = false
  private var turnEnds = Deque<any TurnEndObserver>()
  private let actorJobs = ActorJobs()
  private var timers = TimerQueue()
  private let beat = Beat(phase: .random(in: 0..<1_000_000_000))
  private var armed: (deadline: UInt64, callback: NIOScheduledCallback)?
  private let inbox = Mutex(Inbox())
  private var watch = StallWatch()
  private let stoodStill: (@Sendable (Stall) -> Void)?

  /// - Parameter stoodStill: told of turns that took long. Runs on the loop.
  package init(_ eventLoop: any EventLoop, stoodStill: (@Sendable (Stall) -> Void)? = nil) {
    self.eventLoop = eventLoop
    self.stoodStill = stoodStill
  }

  package var isCurrent: Bool { eventLoop.inEventLoop }

  package var queuedJobCount: Int { queue.count }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    if !(eventLoop.inEventLoop && actorJobs.continues(with: job)) { add(.isolated(job)) }
  }

  // The language has one `enqueue` for both kinds of executor, and does not say of a job which kind it is for. A job
  // that is run as the wrong kind is correct but hops once more at its first call, so the two are told apart here.
  @_implements(TaskExecutor,enqueue(_:))
  package func enqueuePreferring(_ job: consuming ExecutorJob) {
    add(.preferring(UnownedJob(job)))
  }

  package func execute(_ body: @escaping @Sendable () -> Void) {
    add(.body(body))
  }

  package func beginTurn(with body: () -> Void) {
    if isTurnScheduled { return body() }
    isTurnScheduled = true
    body()
    if queue.isEmpty, turnEnds.isEmpty { isTurnScheduled = false } else { turn() }
  }

  package func checkIsolated() {
    precondition(eventLoop.inEventLoop, "not on the loop that this code is confined to")
  }

  package func isIsolatingCurrentContext() -> Bool? { eventLoop.inEventLoop }

  private func add(_ work: LoopWork) {
    if eventLoop.inEventLoop {
      queue.append(work)
      scheduleTurn()
      return
    }
    let mustWake = inbox.withLock { inbox in
      if inbox.isClosed { return false }
      inbox.work.append(work)
      defer { inbox.isWakeupSent = true }
      return !inbox.isWakeupSent
    }
    if mustWake { eventLoop.execute { self.takeInbox() } }
  }

  /// Takes no more work from other threads. What is queued still runs.
  func close() {
    inbox.withLock { $0.isClosed = true }
  }

  var isClosed: Bool { inbox.withLock { $0.isClosed } }

  private func scheduleTurn() {
    if isTurnScheduled { return }
    isTurnScheduled = true
    eventLoop.execute { self.turn() }
  }

  private func takeInbox() {
    inbox.withLock { inbox in
      inbox.isWakeupSent = false
      if queue.isEmpty {
        swap(&queue, &inbox.work)
      } else {
        queue.append(contentsOf: inbox.work)
        inbox.work.removeAll(keepingCapacity: true)
      }
    }
    if !isTurnScheduled { turn() }
  }

  private func tellOfStall() {
    if let stoodStill, let stall = watch.turnEnded() { stoodStill(stall) }
  }

  private func turn() {
    isTurnScheduled = true
    watch.turnBegins()
    defer { tellOfStall() }
    var left = Self.jobsPerTurn
    while left > 0, let work = queue.popFirst() {
      left -= 1
      if watch.turnLasts(longerThan: Self.nanosecondsPerTurn) { left = 0 }
      work.run(on: self, actorJobs)
    }
    endTurn()
    if queue.isEmpty {
      isTurnScheduled = false
    } else {
      eventLoop.scheduleTask(in: Self.pauseForSockets) { self.turn() }
    }
  }
}

// MARK: - The end of a turn

/// Something that gathers work during a turn and does it once at the end, such as writing to a socket.
protocol TurnEndObserver: AnyObject, Sendable {
  func turnEnded()
}

extension NIOLoop {
  /// Calls the observer once, when the jobs of this turn have run. On the loop only.
  func atEndOfTurn(_ observer: any TurnEndObserver) {
    turnEnds.append(observer)
    scheduleTurn()
  }

  private func endTurn() {
    while let observer = turnEnds.popFirst() { observer.turnEnded() }
  }
}

// MARK: - Timers

extension NIOLoop: NIOScheduledCallbackHandler {
  @discardableResult
  package func schedule(after nanoseconds: UInt64, _ body: @escaping @Sendable () -> Void) -> any ScheduledWork {
    let (deadline, overflow) = NIODeadline.now().uptimeNanoseconds.addingReportingOverflow(nanoseconds)
    // NIO counts in Int64; a timer beyond that never fires either way.
    let timer = LoopTimer(deadline: overflow ? UInt64(Int64.max) : min(deadline, UInt64(Int64.max)), body)
    if eventLoop.inEventLoop { insert(timer) } else { execute { self.insert(timer) } }
    return timer
  }

  package func delay(every period: UInt64) -> UInt64 {
    beat.delay(every: period, now: NIODeadline.now().uptimeNanoseconds)
  }

  private func insert(_ timer: LoopTimer) {
    timers.insert(timer)
    arm()
  }

  private func arm() {
    guard let deadline = timers.nextDeadline else { return }
    if let armed {
      if armed.deadline <= deadline { return }
      armed.callback.cancel()
    }
    do {
      armed = (deadline, try eventLoop.scheduleCallback(at: .uptimeNanoseconds(deadline), handler: self))
    } catch {
      // The event loop is shutting down: nothing fires any more.
      armed = nil
    }
  }

  package func handleScheduledCallback(eventLoop: some EventLoop) {
    armed = nil
    let now = NIODeadline.now().uptimeNanoseconds
    watch.turnBegins()
    while let timer = timers.popDue(now: now) { timer.take()?() }
    tellOfStall()
    // What the timers wrote leaves with this turn.
    if !isTurnScheduled { turn() }
    timers.dropCancelledFront()
    arm()
  }

  package func didCancelScheduledCallback(eventLoop: some EventLoop) {}
}
