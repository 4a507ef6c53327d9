import Coding
import Keys
import Schema

/// A file of rows: one `VersionRun`.
package struct DataFile: Sendable, Equatable {
  /// Within `data/`.
  package var name: String
  /// The destination of its tablespace; nil where it lies with its manifest.
  package var location: String?
  /// Whether it has the rows of its ranges as of its backup's time. Otherwise it has changes since the backup before.
  package var isWhole: Bool
  /// Sorted. Those of changes are one range around them all.
  package var ranges: [KeyRange]
  package var contentBytes: Int
  package var storedBytes: Int
  package var checksum: [UInt8]

  package init(
    name: String, location: String?, isWhole: Bool, ranges: [KeyRange], contentBytes: Int, storedBytes: Int,
    checksum: [UInt8]
  ) {
    (self.name, self.location, self.isWhole, self.ranges) = (name, location, isWhole, ranges)
    (self.contentBytes, self.storedBytes, self.checksum) = (contentBytes, storedBytes, checksum)
  }
}

/// What one backup consists of. It is written last: a backup without one does not exist.
package struct Manifest: Sendable {
  package var name: BackupName
  /// Tells its cluster from all others.
  package var lineage: UInt64
  /// The cluster version, which says what formats its descriptors and rows may have.
  package var clusterVersion: UInt32
  /// Nil for the whole cluster.
  package var database: String?
  /// The catalog's records, as a `VersionRun`.
  package var catalog: [UInt8] = []
  package var isCatalogWhole = true
  /// The keys that it answers for, sorted.
  package var ranges: [KeyRange] = []
  package var files: [DataFile] = []
  /// What the data files of its chain take, up to this backup: those of the full one, and those of increments.
  package var chainBytes = (full: 0, increments: 0)

  package init(name: BackupName, lineage: UInt64, clusterVersion: UInt32, database: String?) {
    (self.name, self.lineage, self.clusterVersion, self.database) = (name, lineage, clusterVersion, database)
  }

  /// Whether it has every version since the backup before, so that any time between the two can be restored.
  package var isContinuous: Bool { name.since != nil && !isCatalogWhole && !files.contains(where: \.isWhole) }

  package var storedBytes: Int { files.reduce(0) { $0 + $1.storedBytes } }
}

extension Manifest: Record {
  package static var blank: Self {
    Self(name: BackupName(time: .zero, since: nil, node: NodeID(0)), lineage: 0, clusterVersion: 0, database: nil)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var text = name.description
    try coder.field(&text)
    if coder.isReading {
      guard let read = BackupName(text) else { throw .malformed(what: "name of a backup") }
      name = read
    }
    try coder.fixed(&lineage)
    try coder.fixed(&clusterVersion)
    try coder.field(&database)
    try coder.field(&catalog)
    try coder.field(&isCatalogWhole)
    try coder.field(&ranges)
    try coder.field(&files)
    try coder.field(&chainBytes.full)
    try coder.field(&chainBytes.increments)
  }
}

extension DataFile: Record {
  package static var blank: Self {
    Self(name: "", location: nil, isWhole: false, ranges: [], contentBytes: 0, storedBytes: 0, checksum: [])
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&location)
    try coder.field(&isWhole)
    try coder.field(&ranges)
    try coder.field(&contentBytes)
    try coder.field(&storedBytes)
    try coder.field(&checksum)
    try coder.require(!name.contains("/"), "name of a file")
  }
}
