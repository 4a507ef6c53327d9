import BackupFiles
import Synchronization

/// A store that no fault reaches.
package final class MemoryDestination: Destination, Sendable {
  private let files = Mutex<[String: [UInt8]]>([:])

  package init() {}

  package func put(_ name: String, _ bytes: [UInt8]) { files.withLock { $0[name] = bytes } }
  package func get(_ name: String) -> [UInt8]? { files.withLock { $0[name] } }
  package func delete(_ name: String) { files.withLock { $0[name] = nil } }
  package func list(_ directory: String) -> [String] {
    files.withLock {
      $0.keys.filter { $0.hasPrefix(directory + "/") }.map { String($0.dropFirst(directory.count + 1)) }
    }.sorted()
  }
}
