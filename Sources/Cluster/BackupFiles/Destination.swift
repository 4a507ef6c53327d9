import Foundation
import Runtime
import S3Client
import Values

/// Where the files of backups lie. Names have the form `directory/file`. Every call blocks.
package protocol Destination: AnyObject {
  /// Durable when it returns. The file appears whole or not at all.
  func put(_ name: String, _ bytes: [UInt8]) throws
  /// - Returns: nil where there is no such file.
  func get(_ name: String) throws -> [UInt8]?
  /// The files of a directory, without its name.
  func list(_ directory: String) throws -> [String]
  func delete(_ name: String) throws
}

/// All that it takes to read and write the backups of one place. It holds secrets, so only `location` may be shown.
package struct BackupAccess: Codable, Sendable, Equatable {
  /// An absolute directory, or `s3://bucket/path`, perhaps with `?region=…&endpoint=…`.
  package var location: String
  package var store = S3Settings()
  package var key: BackupKey?

  package init(location: String, store: S3Settings = S3Settings(), key: BackupKey? = nil) {
    (self.location, self.store, self.key) = (location, store, key)
  }

  /// The same for the later steps of a job that has reached the place: they take a failure for an outage.
  package var answered: BackupAccess {
    var access = self
    access.store.hasAnswered = true
    return access
  }

  /// Opens a place with these secrets.
  package typealias Opener = @Sendable (_ location: String, S3Settings) throws -> any Destination

  /// Directories and buckets. What the given settings lack comes from this process's environment and files.
  package static func opener(files: any FileSystem) -> Opener {
    { location, given in
      if location.hasPrefix("/") { return DirectoryDestination(root: location, files: files) }
      let environment = ProcessInfo.processInfo.environment
      func read(_ path: String) -> String? { (try? files.read(path)).map { String(decoding: $0, as: UTF8.self) } }
      return try BucketDestination(
        location, given.completed(by: try S3Settings(environment: environment, read: read)),
        CredentialSource(environment: environment, read: read))
    }
  }
}

private final class DirectoryDestination: Destination {
  private let root: String
  private let files: any FileSystem

  init(root: String, files: any FileSystem) { (self.root, self.files) = (root, files) }

  func put(_ name: String, _ bytes: [UInt8]) throws {
    var missing: [String] = []
    var directory = Self.parent(of: "\(root)/\(name)")
    while !files.exists(directory) {
      missing.append(directory)
      directory = Self.parent(of: directory)
    }
    for directory in missing.reversed() {
      try files.createDirectory(directory)
      try files.syncDirectory(Self.parent(of: directory))
    }
    // It may be the node's own disk, whose log must not run out of room.
    guard try files.freeByteCount(root) >= UInt64(bytes.count) + Self.reserveBytes else {
      throw SQLError(.diskFull, "the disk of \(root) has less than \(Self.reserveBytes >> 20) MiB free")
    }
    try files.replace("\(root)/\(name)", with: bytes)
  }

  private static let reserveBytes: UInt64 = 256 << 20

  private static func parent(of path: String) -> String { NSString(string: path).deletingLastPathComponent }

  func get(_ name: String) throws -> [UInt8]? {
    files.exists("\(root)/\(name)") ? try files.read("\(root)/\(name)") : nil
  }

  func list(_ directory: String) throws -> [String] { try files.list("\(root)/\(directory)") }

  func delete(_ name: String) throws { if files.exists("\(root)/\(name)") { try files.remove("\(root)/\(name)") } }
}

private final class BucketDestination: Destination {
  private let bucket: S3Bucket
  /// Empty, or with a slash at its end.
  private let prefix: String

  init(_ location: String, _ settings: S3Settings, _ source: CredentialSource) throws {
    let halves = location.dropFirst("s3://".count).split(separator: "?", maxSplits: 1)
    let path = halves.first?.split(separator: "/") ?? []
    var own = S3Settings()
    var isKnown = location.hasPrefix("s3://")
    for pair in halves.dropFirst().flatMap({ $0.split(separator: "&") }).map({ $0.split(separator: "=", maxSplits: 1) })
    {
      switch (pair.first, pair.count) {
      case ("region", 2):
        own.region = String(pair[1])
        // It may say where the rows of a tablespace have to stay.
        own.isRegionFixed = true
      case ("endpoint", 2): own.endpoint = String(pair[1]).removingPercentEncoding
      default: isKnown = false
      }
    }
    // The text is not repeated, as it may have a secret.
    guard isKnown, let name = path.first,
      name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }),
      !path.contains(".."), !path.contains(".")
    else {
      throw SQLError(
        .invalidParameterValue, "a destination is a directory, or s3://bucket/path with at most region and endpoint",
        hint: "Credentials come from the environment, or from ~/.aws/credentials.")
    }
    bucket = try S3Bucket(String(name), own.completed(by: settings), source: source)
    prefix = path.dropFirst().map { $0 + "/" }.joined()
  }

  func put(_ name: String, _ bytes: [UInt8]) throws { try bucket.put(prefix + name, bytes) }
  func get(_ name: String) throws -> [UInt8]? { try bucket.get(prefix + name) }
  func delete(_ name: String) throws { try bucket.delete(prefix + name) }

  func list(_ directory: String) throws -> [String] {
    let start = "\(prefix)\(directory)/"
    return try bucket.keys(from: start).map { String(decoding: $0.utf8.dropFirst(start.utf8.count), as: UTF8.self) }
  }
}
