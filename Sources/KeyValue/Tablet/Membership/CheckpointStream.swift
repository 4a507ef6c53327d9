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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeVarint(tablet.rawValue)
    writer.writeFixed(source.rawValue)
    writer.writeFixed(replica.raw)
    writer.writeFixed(id)
    writer.writeArray(files) { writer, file in
      writer.write(file.name)
      writer.writeCount(file.byteCount)
    }
    writer.writeOptional(rebuild) { $1.write(to: &$0) }
    return writer.bytes
  }

  init(
    tablet: TabletID, source: NodeID, replica: ReplicaID, id: UInt64, files: [StoreFile], rebuild: RebuildTerms?
  ) {
    self.tablet = tablet
    self.source = source
    self.replica = replica
    self.id = id
    self.files = files
    self.rebuild = rebuild
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    source = NodeID(try reader.readFixed())
    replica = ReplicaID(try reader.readFixed())
    id = try reader.readFixed()
    files = try reader.readArray(minimumSize: 2) { reader throws(CodingError) in
      let name = try reader.readString()
      // A name becomes part of a path: nothing that leaves the directory.
      guard !name.isEmpty, !name.hasPrefix("."), !name.contains("/") else { throw .malformed(what: "file name") }
      return StoreFile(name: name, byteCount: Int(truncatingIfNeeded: min(try reader.readVarint(), 1 << 50)))
    }
    rebuild = try reader.readOptional { reader throws(CodingError) in try RebuildTerms(from: &reader) }
  }
}

/// A request for a piece of a checkpoint's file. The transport guards it with a checksum.
package struct CheckpointChunkRequest: Sendable {
  package var tablet: TabletID
  package var replica: ReplicaID
  package var checkpoint: UInt64
  package var file: String
  package var offset: UInt64

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeVarint(tablet.rawValue)
    writer.writeFixed(replica.raw)
    writer.writeFixed(checkpoint)
    writer.write(file)
    writer.writeVarint(offset)
    return writer.bytes
  }

  init(tablet: TabletID, replica: ReplicaID, checkpoint: UInt64, file: String, offset: UInt64) {
    self.checkpoint = checkpoint
    self.tablet = tablet
    self.replica = replica
    self.file = file
    self.offset = offset
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    replica = ReplicaID(try reader.readFixed())
    checkpoint = try reader.readFixed()
    file = try reader.readString()
    offset = try reader.readVarint()
  }
}

/// Something went wrong while a checkpoint travelled. The leader tries again.
package struct CheckpointError: Error, CustomStringConvertible {
  package var description: String
}
