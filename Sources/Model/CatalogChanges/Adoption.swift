import Coding
import Keys
import Schema
import Values

/// Objects of a backup or of another database, for the catalog to take in as new ones. Their relations are empty, or linked.
package struct Adoption: Sendable {
  /// With their new names and their old ids.
  package var objects: [TableDescriptor] = []
  /// Those to be made, with their old ids.
  package var tablespaces: [TablespaceDescriptor] = []
  /// What the objects refer to and the cluster has already, by old id.
  package var known: [TableID: TableID] = [:]
  package var positions: [TableID: SequencePosition] = [:]
  /// Where the tablets of a relation's own begin, without the storage id.
  package var splits: [TableID: [[UInt8]]] = [:]
  /// Old keys of relations and partitions whose new tablets are linked to the tablets that have these keys now.
  package var linked: [KeyRange] = []
  /// Whether all relations begin in the cluster's shared tablets, and follow their rules once there are nodes for these.
  package var defersPlacement = false

  package init() {}
}

/// What the catalog keeps for backups and standbys, as bytes that only their service reads. A change of one is no new version of the catalog.
package enum BackupNote: UInt8, Sendable {
  case schedule = 1
  case status = 2
  /// The source of a standby, with its secrets.
  case source = 3
  /// Why the last attempt to follow it has failed.
  case sourceFailure = 4
  /// Where the cluster has last taken over from its source.
  case takeover = 5
  /// When the cluster has run. A change adds its span to the stored ones.
  case timeline = 6
  /// That of a cluster without an id of its own, in decimal.
  case systemID = 9
}

extension TableDescriptor {
  /// The same object with other ids, its own and those that it refers to.
  package func renumbered(by renumbering: Renumbering) throws(CodingError) -> TableDescriptor {
    var writer = ByteWriter()
    writer.write(self)
    var reader = ByteReader(writer.bytes)
    reader.renumbering = renumbering
    return try reader.readTableDescriptor()
  }
}

extension ByteWriter {
  package mutating func write<Value>(_ values: [TableID: Value], _ body: (inout ByteWriter, Value) -> Void) {
    writeArray(values.sorted { $0.key < $1.key }) { writer, entry in
      writer.writeVarint(UInt64(entry.key.rawValue))
      body(&writer, entry.value)
    }
  }

  mutating func write(_ adoption: Adoption) {
    writeArray(adoption.objects) { $0.write($1) }
    writeArray(adoption.tablespaces) { $0.write($1) }
    write(adoption.known) { $0.writeVarint(UInt64($1.rawValue)) }
    write(adoption.positions) { $0.write($1) }
    write(adoption.splits) { $0.writeArray($1) { $0.write($1) } }
    write(adoption.defersPlacement)
    writeArray(adoption.linked) { $0.write($1) }
  }
}

extension ByteReader {
  package mutating func readByTable<Value>(
    _ body: (inout ByteReader) throws(CodingError) -> Value
  ) throws(CodingError) -> [TableID: Value] {
    let entries = try readArray { reader throws(CodingError) in (try reader.readTableID(), try body(&reader)) }
    return Dictionary(entries) { _, last in last }
  }

  mutating func readAdoption() throws(CodingError) -> Adoption {
    var adoption = Adoption()
    adoption.objects = try readArray { reader throws(CodingError) in try reader.readTableDescriptor() }
    adoption.tablespaces = try readArray { reader throws(CodingError) in try reader.readTablespaceDescriptor() }
    adoption.known = try readByTable { reader throws(CodingError) in try reader.readTableID() }
    adoption.positions = try readByTable { reader throws(CodingError) in try reader.readSequencePosition() }
    adoption.splits = try readByTable { reader throws(CodingError) in
      try reader.readArray { reader throws(CodingError) in try reader.readBytes() }
    }
    adoption.defersPlacement = try readBool()
    adoption.linked = try readArray { reader throws(CodingError) in try reader.readKeyRange() }
    return adoption
  }
}

extension KeyRange {
  /// The same keys in another storage. They have to be of one storage.
  package func moved(to storage: StorageID) -> KeyRange {
    let (old, new) = (lower.prefix(PrimaryKey.storageIDSize), storage.keyPrefix)
    return KeyRange(
      lower: new + lower.dropFirst(old.count),
      upper: upper.starts(with: old) ? new + upper.dropFirst(old.count) : storage.wholeRange.upper)
  }
}
