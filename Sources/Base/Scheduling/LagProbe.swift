import Runtime

/// Measures how long a loop takes to work off its queue and the jobs that follow from it. No other work waits for the measurement.
final class LagProbe: @unchecked Sendable {
  // `@unchecked`: confined to its loop.

  private let loop: any Loop
  private let clock: any Clock
  private var began: UInt64?
  private var isUnderWay = false
  private var unreportedNanoseconds: UInt64 = 0

  /// The least time between the starts of two measurements.
  private static let intervalNanoseconds: UInt64 = 1_000_000

  init(on loop: any Loop, clock: any Clock) {
    self.loop = loop
    self.clock = clock
  }

  /// Starts the next measurement if it is due.
  /// - Returns: the nanoseconds of the measurement that is under way, or of one that has ended since the last call; otherwise 0.
  func sample() -> UInt64 {
    let now = clock.monotonicNanoseconds()
    if let began, isUnderWay { return now - began }
    if began.map({ now - $0 >= Self.intervalNanoseconds }) ?? true {
      began = now
      isUnderWay = true
      wait(generations: JobStopwatch.generationCount, since: now)
    }
    return exchange(&unreportedNanoseconds, with: 0)
  }

  private func wait(generations: Int, since start: UInt64) {
    guard generations == 0 else { return loop.execute { self.wait(generations: generations - 1, since: start) } }
    isUnderWay = false
    unreportedNanoseconds = clock.monotonicNanoseconds() - start
  }
}
