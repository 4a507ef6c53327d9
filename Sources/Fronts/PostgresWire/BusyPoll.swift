import NIOCore

/// Decides whether the loop polls a client's socket for a moment before it sleeps.
///
/// Falling asleep and waking up take longer than a read by key does. So a poll pays where a lone client sends its next query at
/// once. For any other client it is wasted, and each poll that finds nothing doubles the pause before the next.
package struct BusyPoll: Sendable {
  /// How long one poll lasts at most.
  static let timeout = TimeAmount.microseconds(100)
  /// How long the loop goes on with one client. Its other sockets and tasks wait meanwhile.
  static let turn = TimeAmount.microseconds(400)
  private static let pauseMax = 1_024

  /// In answers.
  private var pause = 0
  private var pauseLeft = 0

  package init() {}

  /// Follows an answer.
  /// - Returns: what the poll has found; nil also where it did not run.
  package mutating func next<Input>(by poll: () -> Input?) -> Input? {
    if pauseLeft > 0 {
      pauseLeft -= 1
      return nil
    }
    let input = poll()
    pause = input == nil ? min(2 * pause + 1, Self.pauseMax) : pause / 2
    pauseLeft = pause / 2
    return input
  }
}
