/// The instants at which a loop does its periodic work. An idle node spends most of its time on waking up, so all such work
/// shares a few wake-ups, and its messages to a peer share a packet.
package struct Beat: Sendable {
  /// As long as a tick of the Raft groups.
  private static let nanoseconds: UInt64 = 200_000_000

  private let phase: UInt64

  /// - Parameter phase: differs between nodes, whose followers would otherwise campaign at the same instant.
  package init(phase: UInt64) { self.phase = phase }

  /// The time until the next multiple of a period, or until the first beat after it.
  package func delay(every period: UInt64, now: UInt64) -> UInt64 {
    guard period >= Self.nanoseconds else { return period }
    let time = now + phase
    let due = (time / period + 1) * period
    return (due + Self.nanoseconds - 1) / Self.nanoseconds * Self.nanoseconds - time
  }
}
