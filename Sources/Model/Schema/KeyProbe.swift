/// A look at the newest rows of some keys that also meets open writers of keys without a row. It locks and stores nothing.
package enum KeyProbe: Hashable, Sendable {
  /// Waits for these writers, as for any lock.
  case waiting
  /// For a transaction that has written what these writers may be waiting for. It fails with 55P03 after a while, so it is part of no
  /// deadlock. It also fails so where a key has lost its row during the probe: that row may have moved to a key that was probed before.
  case brief(milliseconds: UInt32)

  package var locking: RowLocking {
    var locking = RowLocking(strength: .share, policy: .waitOnly)
    locking.probe = self
    return locking
  }

  package var milliseconds: UInt32? { if case .brief(let milliseconds) = self { milliseconds } else { nil } }
}
