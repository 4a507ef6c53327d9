import Glibc

/// The time that passes between the attempts of a request.
package struct RetryClock {
  /// Since any instant.
  var now: () -> Duration
  var wait: (Duration) -> Void

  package init(now: @escaping () -> Duration, wait: @escaping (Duration) -> Void) {
    (self.now, self.wait) = (now, wait)
  }

  package static var real: RetryClock {
    let start = ContinuousClock.now
    return RetryClock(now: { start.duration(to: .now) }, wait: { usleep(UInt32($0 / .microseconds(1))) })
  }
}

/// When a request is sent again after a failure that may pass.
package struct RetrySchedule {
  private let hasAnswered: Bool
  private var attempts = 0

  private static let firstAttemptsMax = 6
  static let outageMax = Duration.seconds(120)

  /// - Parameter hasAnswered: a store that has never answered is more likely a wrong address than an outage.
  package init(hasAnswered: Bool) { self.hasAnswered = hasAnswered }

  /// - Parameter elapsed: since the first attempt began.
  /// - Returns: the pause before the next attempt; nil where the request fails.
  package mutating func pause(after elapsed: Duration, using random: inout some RandomNumberGenerator) -> Duration? {
    attempts += 1
    guard hasAnswered ? elapsed < Self.outageMax : attempts < Self.firstAttemptsMax else { return nil }
    return .milliseconds(Int.random(in: 50...100, using: &random) << min(attempts, 6))
  }
}
