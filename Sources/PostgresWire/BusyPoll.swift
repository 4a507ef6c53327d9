/// Decides whether the loop polls a client's socket for a moment before it sleeps.
///
/// Falling asleep and waking up take longer than a read by key does. So a poll pays where a lone client sends its next query at
/// once. For any other client it is wasted, and each poll that finds nothing doubles the pause before the next.
package struct BusyPoll: Sendable {
  /// How long a poll lasts at most. Other work of the loop waits meanwhile.
  package static let nanoseconds: UInt64 = 100_000
  private static let pauseMax = 1_024

  /// In answers.
  private var pause = 0
  private var pauseLeft = 0

  package init() {}

  /// - Parameter poll: says whether the client has sent more.
  package mutating func answered(poll: () -> Bool) {
    if pauseLeft > 0 {
      pauseLeft -= 1
      return
    }
    pause = poll() ? pause / 2 : min(2 * pause + 1, Self.pauseMax)
    pauseLeft = pause / 2
  }
}
