import Runtime

/// Measures a loop's time in some code, in the jobs that the code enqueues, and in those that follow from them.
///
/// A loop runs its jobs in order. So these jobs stay between two markers that enqueue themselves again, and other jobs stay outside.
final class JobStopwatch: @unchecked Sendable {
  // `@unchecked`: confined to its loop.

  private let loop: any Loop
  private let clock: any Clock
  private var generationsLeft = JobStopwatch.generationCount
  private var began: UInt64 = 0
  private var nanoseconds: UInt64 = 0

  /// A statement has reached its operators by then.
  static let generationCount = 4

  init(startingOn loop: any Loop, clock: any Clock) {
    self.loop = loop
    self.clock = clock
    start()
  }

  private func start() {
    began = clock.monotonicNanoseconds()
    if generationsLeft > 0 { loop.execute { self.start() } }
  }

  /// Call it in the job that has made the stopwatch.
  func stop(then report: @escaping @Sendable (_ nanoseconds: UInt64) -> Void) {
    nanoseconds += clock.monotonicNanoseconds() - began
    guard generationsLeft > 0 else { return report(nanoseconds) }
    generationsLeft -= 1
    loop.execute { self.stop(then: report) }
  }
}
