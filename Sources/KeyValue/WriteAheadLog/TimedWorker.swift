import Runtime
import Synchronization

/// A worker that knows how long its thread has been in the current job.
///
/// The thread itself notes when a job begins and ends. So the time that a completion waits on a busy loop does not count.
final class TimedWorker: BlockingWorker {
  private let worker: any BlockingWorker
  private let job: JobClock

  init(_ worker: any BlockingWorker, clock: any Clock) {
    self.worker = worker
    job = JobClock(clock)
  }

  /// 0 between two jobs.
  var jobNanoseconds: UInt64 { job.nanoseconds }

  func submit<T: Sendable>(
    on loop: any Loop, _ work: @escaping @Sendable () throws -> T,
    completion: @escaping @Sendable (Result<T, any Error>) -> Void
  ) {
    let timed: @Sendable () throws -> T = { [job] in
      job.begin()
      return try work()
    }
    worker.submit(on: CompletionLoop(loop, ending: job), timed, completion: completion)
  }

  func shutdown() { worker.shutdown() }
}

private final class JobClock: Sendable {
  private let clock: any Clock
  /// In monotonic nanoseconds; `.max` between two jobs.
  private let began = Atomic<UInt64>(.max)

  init(_ clock: any Clock) { self.clock = clock }

  func begin() { began.store(clock.monotonicNanoseconds(), ordering: .relaxed) }
  func end() { began.store(.max, ordering: .relaxed) }

  var nanoseconds: UInt64 {
    // The clock is read first: a reader that loses its core in between must not add that time to a job that has ended.
    let now = clock.monotonicNanoseconds()
    return now - min(now, began.load(ordering: .relaxed))
  }
}

/// Stands for a loop, and notes the end of a job when the worker's thread passes its completion on. The end of the job's body would
/// be too early under simulation, where the disk's time passes after the body has run.
private final class CompletionLoop: Loop {
  private let loop: any Loop
  private let job: JobClock

  init(_ loop: any Loop, ending job: JobClock) {
    self.loop = loop
    self.job = job
  }

  func execute(_ body: @escaping @Sendable () -> Void) {
    job.end()
    loop.execute(body)
  }

  func schedule(after nanoseconds: UInt64, _ body: @escaping @Sendable () -> Void) -> any ScheduledWork {
    loop.schedule(after: nanoseconds, body)
  }

  var isCurrent: Bool { loop.isCurrent }

  func enqueue(_ job: consuming ExecutorJob) { preconditionFailure("a worker runs no task on its completion's loop") }
}
