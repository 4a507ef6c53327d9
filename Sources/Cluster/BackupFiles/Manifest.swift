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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.write(name.description)
    writer.writeFixed(lineage)
    writer.writeFixed(clusterVersion)
    writer.writeOptional(database) { $0.write($1) }
    writer.write(catalog)
    writer.write(isCatalogWhole)
    writer.writeArray(ranges) { $0.write($1) }
    writer.writeArray(files) { $0.write($1) }
    writer.writeCount(chainBytes.full)
    writer.writeCount(chainBytes.increments)
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    guard let name = BackupName(try reader.readString()) else { throw .malformed(what: "name of a backup") }
    self.init(
      name: name, lineage: try reader.readFixed(), clusterVersion: try reader.readFixed(),
      database: try reader.readOptional { reader throws(CodingError) in try reader.readString() })
    (catalog, isCatalogWhole) = (try reader.readBytes(), try reader.readBool())
    ranges = try reader.readKeyRanges()
    files = try reader.readArray { reader throws(CodingError) in try reader.readDataFile() }
    chainBytes = (try reader.readNarrow(), try reader.readNarrow())
  }
}

extension ByteWriter {
  package mutating func write(_ file: DataFile) {
    write(file.name)
    writeOptional(file.location) { $0.write($1) }
    write(file.isWhole)
    writeArray(file.ranges) { $0.write($1) }
    writeCount(file.contentBytes)
    writeCount(file.storedBytes)
    write(file.checksum)
  }
}

extension ByteReader {
  package mutating func readKeyRanges() throws(CodingError) -> [KeyRange] {
    try readArray { reader throws(CodingError) in try reader.readKeyRange() }
  }

  package mutating func readDataFile() throws(CodingError) -> DataFile {
    let file = DataFile(
      name: try readString(), location: try readOptional { reader throws(CodingError) in try reader.readString() },
      isWhole: try readBool(), ranges: try readKeyRanges(), contentBytes: try readNarrow(),
      storedBytes: try readNarrow(), checksum: try readBytes())
    guard !file.name.contains("/") else { throw .malformed(what: "name of a file") }
    return file
  }
}
