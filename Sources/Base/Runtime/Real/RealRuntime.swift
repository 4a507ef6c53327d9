import Glibc
import NIOPosix

/// The runtime of a real process: SwiftNIO's event loops, threads, POSIX files, the system's clocks.
package enum RealRuntime {
  /// What tests change about a process from outside.
  package struct Disturbance: Sendable {
    /// Points to disturb, as `name:probability,…`. See `RealFaultPoints`.
    package var perturb: String?
    /// Added to the wall clock.
    package var wallSkewMicroseconds: Int64
    /// The node behaves as a release whose newest cluster version is this one.
    package var pretendedVersion: UInt32?

    package init(perturb: String? = nil, wallSkewMicroseconds: Int64 = 0) {
      self.perturb = perturb
      self.wallSkewMicroseconds = wallSkewMicroseconds
    }

    /// From `APUS_PERTURB`, `APUS_WALL_SKEW_US` and `APUS_PRETEND_VERSION`; none if they are not set.
    package static func fromEnvironment() -> Disturbance {
      func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
      var disturbance = Disturbance(
        perturb: variable("APUS_PERTURB"), wallSkewMicroseconds: variable("APUS_WALL_SKEW_US").flatMap(Int64.init) ?? 0)
      disturbance.pretendedVersion = variable("APUS_PRETEND_VERSION").flatMap { UInt32($0) }
      return disturbance
    }
  }

  /// Gives new threads 32 MiB of stack, whatever `ulimit -s` says: the deepest expression that the parser lets through takes
  /// about 10. Only the pages that are used take memory. SwiftNIO has no setting for this, and Swift does not import the function.
  private static func widenStacks() {
    guard let symbol = dlsym(nil, "pthread_setattr_default_np") else { return }
    var attributes = pthread_attr_t()
    pthread_attr_init(&attributes)
    defer { pthread_attr_destroy(&attributes) }
    pthread_attr_setstacksize(&attributes, 32 << 20)
    _ = unsafeBitCast(symbol, to: (@convention(c) (UnsafePointer<pthread_attr_t>) -> CInt).self)(&attributes)
  }

  /// Starts the loops.
  /// - Parameters:
  ///   - loops: how many, each with a thread; at least one.
  ///   - queries: how many threads there are for queries.
  ///   - stoodStill: told of event loops that stood still for long; threads for queries may be busy.
  package static func make(
    loops: Int, queries: Int = 0, disturbance: Disturbance = .fromEnvironment(),
    memory: MemoryBudget? = nil,
    stoodStill: (@Sendable (Stall) -> Void)? = nil
  ) -> Runtime {
    precondition(loops > 0, "a runtime needs a loop")
    widenStacks()
    let group = MultiThreadedEventLoopGroup(numberOfThreads: loops + queries)
    let random = RealRandom()
    let all = group.makeIterator().enumerated().map { number, loop in
      NIOLoop(loop, stoodStill: number < loops ? stoodStill : nil)
    }
    var runtime = Runtime(
      clock: RealClock(wallSkewMicroseconds: disturbance.wallSkewMicroseconds), loops: Array(all.prefix(loops)),
      queries: Array(all.dropFirst(loops)), random: random,
      files: PosixFileSystem(), network: NIONetwork(),
      blocking: ThreadWorkers(), faults: RealFaultPoints(perturb: disturbance.perturb, random: random),
      shutdown: {
        for loop in all where !loop.isClosed {
          // What was queued so far, such as the ends of cancelled tasks, still runs.
          await withCheckedContinuation { passed in loop.execute { passed.resume() } }
          loop.close()
        }
        // Fails only for a group that is shut down already or not this process's own.
        try? await group.shutdownGracefully()
      })
    runtime.memory = memory ?? .unlimited
    memory?.watchHeap()
    return runtime
  }
}
