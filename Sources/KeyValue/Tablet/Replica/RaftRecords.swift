import Coding
import Raft
import WriteAheadLog

// Raft's records as the write-ahead log holds them: whole byte strings of their own.

extension Entry {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 32)
    encode(into: &writer)
    return writer.bytes
  }

  init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    try self.init(from: &reader)
    guard reader.isAtEnd else { throw .malformed(what: "entry length") }
  }
}

/// What a replica has promised, and which one it was: its node may have had another replica of the tablet before.
///
/// Format: replica (8) · hard state.
struct ReplicaPromises {
  var replica: ReplicaID
  var state: HardState

  func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeFixed(replica.raw)
    state.encode(into: &writer)
    return writer.bytes
  }

  init(replica: ReplicaID, state: HardState) {
    self.replica = replica
    self.state = state
  }

  init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    replica = ReplicaID(try reader.readFixed())
    state = try HardState(from: &reader)
    guard reader.isAtEnd else { throw .malformed(what: "hard state length") }
  }
}

extension RecoveredGroup {
  /// The replica that the records are of; nil where none has promised anything.
  package var replica: UInt64? { hardState.flatMap { try? ReplicaPromises(decoding: $0) }?.replica.raw }
}
