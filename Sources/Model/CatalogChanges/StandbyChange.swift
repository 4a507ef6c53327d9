import Coding
import Keys
import Schema
import Values

/// What a standby changes in its catalog. Objects and tablespaces have their ids on the source; storages are the standby's own.
package enum StandbyChange: Sendable {
  /// Makes the cluster a standby.
  case begin
  /// Within the transaction that also writes the rows.
  case mirror(Mirror)
  case tablespaces([TablespaceDescriptor], dropping: [TableID])
  /// Moves sequences forward, and never back.
  case advance([TableID: SequencePosition])
  /// Lets the cluster take writes.
  /// - Parameters:
  ///   - lastID: the greatest id that the source has allocated.
  ///   - skipping: how many values each sequence leaves out, at most.
  case end(lastID: UInt32, skipping: Int64)

  /// The difference between the source's objects and the standby's.
  package struct Mirror: Sendable {
    /// New and changed ones, as the source has them.
    package var objects: [TableDescriptor] = []
    package var dropped: [TableID] = []
    /// The standby's storage for each one of the source whose rows it has. The others get new, empty ones.
    package var storages: [StorageID: StorageID] = [:]
    package var positions: [TableID: SequencePosition] = [:]
    /// As `Adoption.splits`.
    package var splits: [TableID: [[UInt8]]] = [:]
    package var lastID: UInt32 = 0

    package init() {}

    package var isEmpty: Bool { objects.isEmpty && dropped.isEmpty }
  }
}

extension SQLError {
  package static var writeOnStandby: SQLError { SQLError("25006", "cannot write to a standby cluster") }
}

extension ByteWriter {
  mutating func write(_ change: StandbyChange) {
    func write(_ ids: [TableID], to writer: inout ByteWriter) {
      writer.writeArray(ids) { $0.writeVarint(UInt64($1.rawValue)) }
    }
    switch change {
    case .begin: self.write(UInt8(1))
    case .mirror(let mirror):
      self.write(UInt8(2))
      writeArray(mirror.objects) { $0.write($1) }
      write(mirror.dropped, to: &self)
      writeArray(mirror.storages.sorted { $0.key < $1.key }) { writer, entry in
        writer.write(entry.key)
        writer.write(entry.value)
      }
      self.write(mirror.positions) { $0.write($1) }
      self.write(mirror.splits) { $0.writeArray($1) { $0.write($1) } }
      writeFixed(mirror.lastID)
    case .tablespaces(let tablespaces, let dropped):
      self.write(UInt8(3))
      writeArray(tablespaces) { $0.write($1) }
      write(dropped, to: &self)
    case .advance(let positions):
      self.write(UInt8(4))
      self.write(positions) { $0.write($1) }
    case .end(let lastID, let skipped):
      self.write(UInt8(5))
      writeFixed(lastID)
      writeSigned(skipped)
    }
  }
}

extension ByteReader {
  mutating func readStandbyChange() throws(CodingError) -> StandbyChange {
    switch try readByte() {
    case 1: return .begin
    case 2:
      var mirror = StandbyChange.Mirror()
      mirror.objects = try readArray { reader throws(CodingError) in try reader.readTableDescriptor() }
      mirror.dropped = try readArray { reader throws(CodingError) in try reader.readTableID() }
      let storages = try readArray { reader throws(CodingError) in
        (try reader.readStorageID(), try reader.readStorageID())
      }
      mirror.storages = Dictionary(storages) { first, _ in first }
      mirror.positions = try readByTable { reader throws(CodingError) in try reader.readSequencePosition() }
      mirror.splits = try readByTable { reader throws(CodingError) in
        try reader.readArray { reader throws(CodingError) in try reader.readBytes() }
      }
      mirror.lastID = try readFixed()
      return .mirror(mirror)
    case 3:
      return .tablespaces(
        try readArray { reader throws(CodingError) in try reader.readTablespaceDescriptor() },
        dropping: try readArray { reader throws(CodingError) in try reader.readTableID() })
    case 4: return .advance(try readByTable { reader throws(CodingError) in try reader.readSequencePosition() })
    case 5: return .end(lastID: try readFixed(), skipping: try readSigned())
    default: throw .malformed(what: "change of a standby")
    }
  }
}
