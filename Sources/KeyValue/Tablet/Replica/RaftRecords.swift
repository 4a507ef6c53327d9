import Coding
import Raft
import WriteAheadLog

// Raft's records as the write-ahead log holds them: whole byte strings of their own.

/// What a replica has promised, and which one it was: its node may have had another replica of the tablet before.
///
/// Format: replica (8) · hard state.
struct ReplicaPromises {
  var replica: ReplicaID
  var state: HardState
}

extension RecoveredGroup {
  /// The replica that the records are of; nil where none has promised anything.
  package var replica: UInt64? { hardState.flatMap { try? ReplicaPromises(decoding: $0) }?.replica.raw }
}

extension ReplicaPromises: Record {
  static var blank: Self { Self(replica: ReplicaID(0), state: HardState(term: .zero, vote: nil, horizon: 0)) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&replica.raw)
    try coder.field(&state)
  }
}
