import Foundation
import Node

/// Keeps other local users away from what a node stores.
enum PrivateFiles {
  /// What a node of any earlier release may have put into its data directory.
  private static let names = [
    "certificates", "folders", "identity", "keyring", "links", "restore", "spill", "tablets", "trash", "wal",
  ]

  /// Only the owner gets access to the files that the process makes from here on, also through RocksDB.
  static func restrictNew() { umask(0o077) }

  /// Takes the access of others away from a data directory. A directory that the node only may write to, such as a volume of
  /// Kubernetes, stays as it is, and the node's files in it are restricted.
  static func restrict(dataDirectory directory: String) throws {
    if restrict(directory) { return }
    for path in names.map({ "\(directory)/\($0)" }) where !restrict(path) {
      throw NodeStartError("other users have access to \(path)", hint: "Give it to the node's user, with chown -R.")
    }
  }

  /// - Returns: false where all users keep their access.
  private static func restrict(_ path: String) -> Bool {
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & 0o077 != 0 else { return true }
    // The sticky bit marks a directory that users share, such as /tmp.
    if status.st_mode & S_ISVTX != 0 { return false }
    return chmod(path, status.st_mode & 0o7700) == 0 || status.st_mode & 0o007 == 0
  }
}
