import Coding
import Keys
import Raft
import Runtime
import Synchronization
import WriteAheadLog

/// The greatest hybrid time of a write that this node has on disk, so that its clock goes on behind it after a restart,
/// also where the wall clock was set back meanwhile.
///
/// Writes are in the log until their tablet was flushed, and the newest entries tell the time. Before a flush lets the log
/// go, the time of what it covers is written to a file of the node.
///
/// Format: version byte `1` · hybrid time (8).
package final class ReachedTime: Sendable {
  private let path: String
  private let files: any FileSystem
  private let saved: Mutex<HybridTime>

  /// - Throws: `FileError`, `CodingError` where the file cannot be read.
  package init(directory: String, files: any FileSystem) throws {
    path = "\(directory)/reached-time"
    self.files = files
    saved = Mutex(files.exists(path) ? try Content(decodingStartOf: files.read(path)).time : .zero)
  }

  /// What the file says, and what the log says.
  package func latest(with log: LogRecovery) -> HybridTime {
    log.groups.values.reduce(saved.withLock { $0 }) { max($0, $1.latestTime) }
  }

  /// Returns when a time at or after this one is on stable storage. Blocks.
  package func save(_ time: HybridTime) throws(FileError) {
    try saved.withLock { saved throws(FileError) in
      guard time > saved else { return }
      try files.replace(path, with: Content(time: time).encoded())
      saved = time
    }
  }
}

extension RecoveredGroup {
  /// The time of the newest write in the log: times grow with it. What cannot be read is found out when the tablet opens.
  fileprivate var latestTime: HybridTime {
    for record in entries.reversed() {
      guard let entry = try? Entry(decoding: record.payload), case .command(let bytes) = entry.payload,
        let last = try? LogCommand(decoding: bytes).writes.last
      else { continue }
      return last.time
    }
    return .zero
  }
}

private struct Content: Record {
  var time = HybridTime.zero

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(Format.reachedTime.version, of: "the reached time")
    try coder.field(&time)
  }
}
