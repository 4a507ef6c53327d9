import Keys
import Schema

/// The time at which a transaction reads. At `READ COMMITTED` each statement begins with a new value.
///
/// Once it is taken, the snapshot does not move.
struct SnapshotState: Sendable {
  /// Nil until it is taken.
  private(set) var time: HybridTime?
  /// The keys that it is right for; nil for all keys.
  private(set) var scope: [KeyRange]?
  /// Set where it also serves keys outside of its scope.
  private(set) var proof: SnapshotProof?
  /// The keys that the running `READ COMMITTED` statement can read; nil where they are not known.
  let statementScope: (@Sendable () -> [KeyRange])?

  /// - Parameter time: right for all keys.
  init(at time: HybridTime? = nil, statementScope: (@Sendable () -> [KeyRange])? = nil) {
    self.time = time
    self.statementScope = statementScope
  }

  mutating func take(_ time: HybridTime, of scope: [KeyRange]?, proof: SnapshotProof? = nil) {
    precondition(self.time == nil, "a snapshot moves to \(time) while it is in use")
    precondition(proof == nil || scope != nil, "a snapshot of all keys needs no proof")
    self.time = time
    self.scope = scope
    self.proof = proof
  }

  /// Whether a read of these keys needs neither a proof nor another time.
  func covers(_ selection: KeySelection) -> Bool { scope.map(selection.isWithin) ?? true }
}
