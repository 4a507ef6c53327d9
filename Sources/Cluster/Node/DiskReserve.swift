import Mutants
import Runtime
import Synchronization

/// Room on the disk for the node's next start: a file that is given up where the disk is full when the node starts.
///
/// > The log grows freely only while the reserve is there.
///
/// A start needs room for a new segment of the log and for what stores write when they are opened. Without the rule, a node that
/// started on a full disk would write into its log what the others send it, and find no room the next time.
final class DiskReserve: Sendable {
  private let directory: String
  private let byteCount: Int
  private let files: any FileSystem
  private let state: Mutex<Bool>

  /// Whether there is room for the next start. It does not go away while the node runs.
  var isThere: Bool { state.withLock { $0 } }
  /// What the log may take where it is not: votes and the like, and the end of a catalog that a node missed while it was away.
  var logBytesMax: Int { byteCount / 16 }
  /// With less room than this beside the reserve, the disk counts as full.
  private var spareBytes: Int { byteCount / 4 }
  private var path: String { "\(directory)/reserve" }
  private var trialPath: String { "\(path).trial" }

  /// Gives the reserve up where the disk is full, and makes one where there is none and room for it. Blocks.
  init(directory: String, byteCount: Int, files: any FileSystem) throws {
    self.directory = directory
    self.byteCount = byteCount
    self.files = files
    state = Mutex(false)
    // A crash may have left it, in the reserve's room.
    try? files.remove(trialPath)
    guard files.exists(path), try files.size(path) >= UInt64(byteCount) else {
      take()
      return
    }
    if hasRoom(for: spareBytes) || !Rule.startsOnFullDisks.holds {
      state.withLock { $0 = true }
    } else {
      try files.remove(path)
    }
  }

  /// Makes the reserve again if there is room for it, and as much beside it as keeps the disk from being full at once. Blocks.
  /// - Returns: whether it is there.
  @discardableResult
  func take() -> Bool {
    state.withLock { isThere in
      guard !isThere, hasRoom(for: byteCount + spareBytes) else { return isThere }
      do {
        try files.allocate(path, byteCount: byteCount)
        isThere = true
      } catch {
        // Another program was faster.
        try? files.remove(path)
      }
      return isThere
    }
  }

  /// The free space that the system reports ignores quotas, so the room is also tried out.
  private func hasRoom(for byteCount: Int) -> Bool {
    guard (try? files.freeByteCount(directory)) ?? .max >= UInt64(byteCount) else { return false }
    defer { try? files.remove(trialPath) }
    do {
      try files.allocate(trialPath, byteCount: byteCount)
      return true
    } catch {
      return !error.isOutOfSpace
    }
  }
}
