import Keys
import Values

/// The backups of one destination. They are of one cluster or one of its databases, and have one key.
///
/// Every call blocks.
package final class Repository: @unchecked Sendable {
  // `@unchecked`: one thread at a time uses it.
  package let access: BackupAccess
  private let open: BackupAccess.Opener
  private var destinations: [String: any Destination] = [:]

  package init(_ access: BackupAccess, open: @escaping BackupAccess.Opener) {
    (self.access, self.open) = (access, open)
  }

  /// - Parameter location: nil for the repository's own.
  func destination(_ location: String?) throws -> any Destination {
    let location = location ?? access.location
    if let known = destinations[location] { return known }
    var store = access.store
    if location != access.location { store.hasAnswered = nil }
    let opened = try open(location, store)
    destinations[location] = opened
    return opened
  }

  package func requireWritable() throws {
    try destination(nil).put("data/probe", [0])
    try destination(nil).delete("data/probe")
  }

  // MARK: Manifests

  package func names() throws -> BackupChains {
    BackupChains(try destination(nil).list("manifests").compactMap { BackupName($0) })
  }

  package func manifest(_ name: BackupName) throws -> Manifest {
    let (content, shown) = try read("manifests/\(name)", at: nil, checksum: nil)
    guard let manifest = try? Manifest(decodingStartOf: content), manifest.name == name else {
      throw SQLError(.dataCorrupted, "\(shown) is damaged")
    }
    return manifest
  }

  /// - Returns: nil where it is damaged.
  package func soundManifest(_ name: BackupName) throws -> Manifest? {
    do {
      return try manifest(name)
    } catch {
      guard (error as? SQLError)?.state == .dataCorrupted else { throw error }
      return nil
    }
  }

  /// That of the tip, or else the newest one that is not damaged.
  package func newestSoundManifest(of chains: BackupChains) throws -> Manifest? {
    for name in [chains.tip].compactMap({ $0 }) + chains.all.reversed() {
      if let manifest = try soundManifest(name) { return manifest }
    }
    return nil
  }

  package func put(_ manifest: Manifest) throws {
    _ = try write(manifest.encoded(), as: "manifests/\(manifest.name)", at: nil)
  }

  // MARK: Data files

  /// A tablespace's destination may be another repository, too, which would take these files for its own leftovers.
  static func folder(at location: String?) -> String { location == nil ? "data" : "placed" }

  /// - Parameter part: tells it from the backup's other files.
  package func put(
    _ content: [UInt8], of backup: BackupName, part: String, at location: String?, ranges: [KeyRange], isWhole: Bool
  ) throws -> DataFile {
    let name = "\(backup).\(part)"
    let sealed = try write(content, as: "\(Self.folder(at: location))/\(name)", at: location)
    return DataFile(
      name: name, location: location, isWhole: isWhole, ranges: ranges, contentBytes: content.count,
      storedBytes: sealed.count, checksum: Envelope.checksum(of: sealed))
  }

  package func content(of file: DataFile) throws -> [UInt8] {
    try read("\(Self.folder(at: file.location))/\(file.name)", at: file.location, checksum: file.checksum).content
  }

  /// The data files of a place, by their backups.
  package func dataFiles(at location: String?) throws -> [BackupName: [String]] {
    var files: [BackupName: [String]] = [:]
    for name in try destination(location).list(Self.folder(at: location)) {
      if let backup = BackupName(name.prefix { $0 != "." }) { files[backup, default: []].append(name) }
    }
    return files
  }

  package func deleteDataFiles(of backups: Set<BackupName>, at location: String?) throws {
    let files = try dataFiles(at: location)
    for name in backups.sorted().flatMap({ files[$0] ?? [] }) { try delete(dataFile: name, at: location) }
  }

  /// Deletes those files of a backup whose parts begin so.
  package func deleteDataFiles(of backup: BackupName, partsFrom prefix: String, at location: String?) throws {
    for name in try dataFiles(at: location)[backup] ?? [] where name.hasPrefix("\(backup).\(prefix)") {
      try delete(dataFile: name, at: location)
    }
  }

  func delete(dataFile name: String, at location: String?) throws {
    try destination(location).delete("\(Self.folder(at: location))/\(name)")
  }

  private func write(_ content: [UInt8], as name: String, at location: String?) throws -> [UInt8] {
    let sealed = try Envelope.seal(content, as: name, key: access.key)
    try destination(location).put(name, sealed)
    return sealed
  }

  private func read(_ name: String, at location: String?, checksum: [UInt8]?) throws -> (
    content: [UInt8], shown: String
  ) {
    let shown = "\((location ?? access.location).prefix { $0 != "?" })/\(name)"
    guard let sealed = try destination(location).get(name) else { throw SQLError("58P01", "\(shown) is missing") }
    let content = try Envelope.open(sealed, as: name, shown: shown, key: access.key)
    guard checksum == nil || checksum == Envelope.checksum(of: sealed) else {
      throw SQLError(.dataCorrupted, "\(shown) is foreign: it is not the file that its manifest lists")
    }
    return (content, shown)
  }
}
