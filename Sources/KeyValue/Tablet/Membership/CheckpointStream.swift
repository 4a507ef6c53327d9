import Coding
import Keys
import Operations
import Raft
import Schema
import Storage

/// One checkpoint or backlog on its way to one follower.
struct CheckpointKey: Hashable {
  var tablet: TabletID
  var follower: ReplicaID
}

struct OutgoingCheckpoint {
  /// Drawn for it: pieces of two checkpoints must never be mixed.
  var id: UInt64
  var directory: String
  /// When the follower last asked for a piece, in monotonic nanoseconds.
  var lastRead: UInt64?
}

/// What a follower answers to an offer, unless it refuses it.
enum CheckpointAnswer: UInt8 {
  case installed
  /// It keeps what it has, and goes on there when the same checkpoint is offered again.
  case interrupted
}

/// One checkpoint on its way to this node.
struct CheckpointFetch {
  var id: UInt64
  var isInterrupted = false
  var copiedBytes = 0
  var totalBytes: Int
  /// In monotonic nanoseconds.
  var began: UInt64

  func progress(now: UInt64) -> CopyProgress? {
    if isInterrupted { return nil }
    return CopyProgress(
      copiedBytes: UInt64(copiedBytes), totalBytes: UInt64(totalBytes), elapsedMicroseconds: (now &- began) / 1000)
  }
}

/// Tells a follower which checkpoint to fetch, from whom.
///
/// Format: tablet · sender's node (4) · receiver's replica (8) · id (8) · count of files · for each: name · byte count ·
/// terms of a rebuild behind a presence byte.
package struct CheckpointOffer: Sendable {
  package var tablet: TabletID
  package var source: NodeID
  package var replica: ReplicaID
  package var id: UInt64
  package var files: [StoreFile]
  /// For a damaged replica that asked for it.
  var rebuild: RebuildTerms?
}

/// A request for a piece of a checkpoint's file. The transport guards it with a checksum.
package struct CheckpointChunkRequest: Sendable {
  package var tablet: TabletID
  package var replica: ReplicaID
  package var checkpoint: UInt64
  package var file: String
  package var offset: UInt64
}

/// Something went wrong while a checkpoint travelled. The leader tries again.
package struct CheckpointError: Error, CustomStringConvertible {
  package var description: String
}

extension CheckpointOffer: Record {
  package static var blank: Self {
    Self(tablet: TabletID(0), source: NodeID(0), replica: ReplicaID(0), id: 0, files: [], rebuild: nil)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.fixed(&source)
    try coder.fixed(&replica.raw)
    try coder.fixed(&id)
    try coder.array(&files, blank: StoreFile(name: "", byteCount: 0), minimumSize: 2) {
      coder, file throws(CodingError) in
      try coder.field(&file.name)
      // A name becomes part of a path: nothing that leaves the directory.
      try coder.require(!file.name.isEmpty && !file.name.hasPrefix(".") && !file.name.contains("/"), "file name")
      try coder.clamped(&file.byteCount, to: 1 << 50)
    }
    try coder.field(&rebuild)
  }
}

extension CheckpointChunkRequest: Record {
  package static var blank: Self {
    Self(tablet: TabletID(0), replica: ReplicaID(0), checkpoint: 0, file: "", offset: 0)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.fixed(&replica.raw)
    try coder.fixed(&checkpoint)
    try coder.field(&file)
    try coder.field(&offset)
  }
}
