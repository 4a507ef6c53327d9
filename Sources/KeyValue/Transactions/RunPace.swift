/// Chooses the size of the pieces in which a run goes to a tablet that serves other clients.
///
/// A tablet applies its log in order, so a write waits for the pieces before it. A piece may take half as long again as the fastest
/// one, which is little more than a round of the log. So pieces are small between near nodes, and large between far ones.
package struct RunPace {
  package static let pieceBytesMin = 8 << 10
  /// After a piece the sender pauses for as long as that has taken, up to this.
  static let pauseNanosecondsMax: UInt64 = 50_000_000

  package private(set) var pieceBytes = pieceBytesMin
  private var fastestNanoseconds = UInt64.max

  package init() {}

  package mutating func pieceTook(nanoseconds: UInt64) {
    fastestNanoseconds = min(fastestNanoseconds, nanoseconds)
    let isQuick = nanoseconds <= fastestNanoseconds + fastestNanoseconds / 2
    pieceBytes = isQuick ? pieceBytes + pieceBytes / 4 : max(Self.pieceBytesMin, pieceBytes - pieceBytes / 4)
  }
}
