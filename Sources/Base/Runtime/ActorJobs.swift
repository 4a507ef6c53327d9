/// Runs the jobs of one loop's actors, so that an `await` that stays on the loop does not suspend.
///
/// A job runs with its loop as the task executor. If its task prefers another loop, Swift takes every `await` for a change of
/// executors and enqueues the task again, even within one actor. Other jobs would run in between, for example between an actor's
/// check and the `withCheckedContinuation` that relies on it. So a task that enqueues itself goes on before any other job.
package final class ActorJobs {
  private var running: UInt?
  private var continued: UnownedJob?

  package init() {}

  func run(_ job: UnownedJob, on loop: some Loop) {
    running = Self.address(of: job)
    var next: UnownedJob? = job
    while let job = next {
      job.runSynchronously(isolatedTo: loop.asUnownedSerialExecutor(), taskExecutor: loop.asUnownedTaskExecutor())
      next = continued.take()
    }
    running = nil
  }

  /// Takes the job if it is the one that is running. Call it on the loop only.
  package func continues(with job: UnownedJob) -> Bool {
    guard running == Self.address(of: job) else { return false }
    continued = job
    return true
  }

  /// All pieces of a task are one job.
  private static func address(of job: UnownedJob) -> UInt { unsafeBitCast(job, to: UInt.self) }
}
