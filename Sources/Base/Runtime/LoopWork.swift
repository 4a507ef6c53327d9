/// What waits in the queue of a loop.
package enum LoopWork {
  /// A piece of an actor that lives on the loop.
  case isolated(UnownedJob)
  /// A piece of a task that prefers the loop and is isolated to nothing.
  case preferring(UnownedJob)
  case body(@Sendable () -> Void)

  /// Call it on the loop only.
  package func run(on loop: some Loop, _ actorJobs: ActorJobs) {
    switch self {
    case .isolated(let job): actorJobs.run(job, on: loop)
    case .preferring(let job): job.runSynchronously(on: loop.asUnownedTaskExecutor())
    case .body(let body): body()
    }
  }
}
