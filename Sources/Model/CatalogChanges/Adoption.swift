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
package enum BackupNote: UInt8, Coded, Sendable {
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
    try TableDescriptor(decodingStartOf: encoded(), renumbering: renumbering)
  }
}

extension Adoption: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&objects)
    try coder.field(&tablespaces)
    try coder.field(&known)
    try coder.field(&positions)
    try coder.field(&splits)
    try coder.field(&defersPlacement)
    try coder.field(&linked)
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
