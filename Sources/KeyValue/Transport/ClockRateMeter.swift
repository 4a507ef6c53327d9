/// Compares the rate of this node's monotonic clock with that of one peer's clock, by the pongs of that peer.
///
/// The peer reads its clock between ping and pong, so two pongs bound the ratio however slow the link is. A clock that is set
/// spoils one interval; only a wrong rate gives the same ratio several times.
package struct ClockRateMeter {
  private struct Pong {
    var sent: UInt64
    var received: UInt64
    var peerMicroseconds: UInt64
    var roundTrip: UInt64 { received - sent }
  }

  /// Leases allow each clock one per cent.
  private static let safeRatios = 0.99 / 1.01...1.01 / 0.99
  private static let intervalsMin = 3

  /// The beginning of the current interval.
  private var first: Pong?
  /// The last bounds that were surely unsafe, and how many intervals in a row had such bounds.
  private var unsafeRatio: (bounds: ClosedRange<Double>, intervals: Int)?

  package init() {}

  /// Whether the two rates surely differ by more than leases allow.
  package var ratesDiffer: Bool { unsafeRatio?.intervals ?? 0 >= Self.intervalsMin }

  /// - Parameters:
  ///   - sent: when the ping left, in nanoseconds of this node, as is `received`.
  ///   - peerMicroseconds: the peer's wall clock.
  package mutating func add(sent: UInt64, received: UInt64, peerMicroseconds: UInt64) {
    let pong = Pong(sent: sent, received: received, peerMicroseconds: peerMicroseconds)
    guard let first, first.peerMicroseconds < peerMicroseconds else { return (self.first, unsafeRatio) = (pong, nil) }
    // The round trips have to be a small part of an interval.
    guard sent > first.received + max(500_000_000, 50 * (first.roundTrip + pong.roundTrip)) else {
      if pong.roundTrip < first.roundTrip / 2 { self.first = pong }
      return
    }
    self.first = pong
    let elapsed = Double(peerMicroseconds - first.peerMicroseconds) * 1_000
    let bounds = Double(sent - first.received) / elapsed * 0.999...Double(received - first.sent) / elapsed * 1.001
    if unsafeRatio?.bounds.overlaps(bounds) == false { unsafeRatio = nil }
    // Bounds that fit a safe ratio as well as the last unsafe one say nothing.
    if !bounds.overlaps(Self.safeRatios) { unsafeRatio = (bounds, (unsafeRatio?.intervals ?? 0) + 1) }
  }
}
