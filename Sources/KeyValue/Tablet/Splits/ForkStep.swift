/// What a replica of a tablet that is cut in two has of the new one.
package enum Fork: UInt8, Sendable {
  /// Its node does not answer, or the replica has yet to apply the cut.
  case pending
  case made
  /// The replica has a checkpoint from behind the cut, so it will never make any.
  case missed
}

/// What the leader of a tablet that is cut in two does next, by what the voters have of the new tablet.
package enum ForkStep: Hashable, Sendable {
  case wait
  /// A majority has the rows: the catalog can name the new tablet.
  case publish
  /// No majority will have them. The old tablet still has all rows, and is cut again.
  case cutAnew

  /// For how long clients wait for a slow voter where a majority has the rows. It makes its copy later.
  private static let slowMilliseconds: UInt64 = 250
  /// A voter that has not answered by then may be gone for good. The others are a majority perhaps, and then all rows have to be
  /// served without it.
  private static let goneMilliseconds: UInt64 = 2_000

  /// - Parameter milliseconds: since the leader has made its own copy.
  package static func next(_ forks: [Fork], of voterCount: Int, after milliseconds: UInt64) -> ForkStep {
    let isLate = milliseconds > goneMilliseconds
    let majority = voterCount / 2 + 1
    let made = forks.count { $0 == .made }
    let missed = forks.count { $0 == .missed }
    if made == voterCount || milliseconds > slowMilliseconds && made >= majority { return .publish }
    if voterCount - missed < majority || isLate && made + missed >= majority { return .cutAnew }
    return .wait
  }
}
