import Foundation
import Node

/// Copies of the data directories of stopped nodes, for a program that changes what it opens. The originals are only read.
///
/// Table files are never written to, so a copy has symbolic links to them and takes little more space than the node's log.
final class ScratchCopies {
  private(set) var directories: [(name: String, copy: String)] = []
  private let root: URL
  private var locks: [FileHandle] = []

  /// - Parameter parent: where the copies are made.
  init(of originals: [String], in parent: URL) throws {
    root = parent.appendingPathComponent("apus-recover-\(UUID().uuidString)")
    try FileManager.default.createDirectory(
      at: root, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    for (number, original) in originals.enumerated() {
      if let lock = FileHandle(forReadingAtPath: "\(original)/lock") {
        guard flock(lock.fileDescriptor, LOCK_SH | LOCK_NB) == 0 else {
          throw NodeStartError("a node runs in \(original)", hint: "Stop it first.")
        }
        locks.append(lock)
      }
      let copy = "\(root.path)/\(number)"
      try FileManager.default.createDirectory(atPath: copy, withIntermediateDirectories: false)
      for name in try FileManager.default.contentsOfDirectory(atPath: original)
      where ["identity", "wal", "tablets"].contains(name) {
        try Self.copy("\(original)/\(name)", to: "\(copy)/\(name)")
      }
      directories.append((original, copy))
    }
  }

  deinit { remove() }

  func remove() { try? FileManager.default.removeItem(at: root) }

  private static func copy(_ source: String, to target: String) throws {
    let files = FileManager.default
    var isDirectory: ObjCBool = false
    if source.hasSuffix(".sst") {
      try files.createSymbolicLink(atPath: target, withDestinationPath: source)
    } else if files.fileExists(atPath: source, isDirectory: &isDirectory), isDirectory.boolValue {
      try files.createDirectory(atPath: target, withIntermediateDirectories: false)
      for name in try files.contentsOfDirectory(atPath: source) {
        try copy("\(source)/\(name)", to: "\(target)/\(name)")
      }
    } else {
      try Data(contentsOf: URL(fileURLWithPath: source)).write(to: URL(fileURLWithPath: target))
    }
  }
}
