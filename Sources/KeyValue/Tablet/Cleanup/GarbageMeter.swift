import DequeModule
import Keys
import MVCC
import Storage

/// How much of a store a compaction could collect, at most: superseded versions, tombstones, and the rows behind them.
///
/// Whoever applies a write does not know whether it supersedes anything, so each write counts. It counts once history
/// lets go of what it superseded: when the cutoff has passed its time. Deletions are garbage for certain, and are also counted apart.
struct GarbageMeter {
  private struct Mark {
    var time: HybridTime
    /// Bytes written up to then.
    var written: Int
    var deletedCount: Int
  }

  /// A tombstone is small, but the row behind it goes with it, and every scan has to step over both.
  static let tombstoneBytes = 256
  private static let marksMax = 64

  private var written = 0
  /// In the order of time; the first may be at the cutoff, or before it.
  private var marks: Deque<Mark> = []
  private var collected = 0
  private var deletedCount = 0
  private var collectedDeletedCount = 0

  mutating func wrote(_ tally: WriteTally) {
    written +=
      tally.byteCount + tally.count * (VersionedKey.suffixByteCount + 2) + tally.deletedCount * Self.tombstoneBytes
    deletedCount += tally.deletedCount
  }

  /// What was stored elsewhere counts as if it was written now.
  mutating func tookOver(_ versions: [StoredVersion]) { for version in versions { written += version.byteCount } }

  /// Everything written so far has a time up to this one.
  mutating func mark(at time: HybridTime) {
    marks.append(Mark(time: time, written: written, deletedCount: deletedCount))
    // With every second mark gone, what was written between two marks counts a little later.
    if marks.count > Self.marksMax { marks = Deque(marks.enumerated().filter { $0.offset % 2 == 1 }.map(\.element)) }
  }

  /// Bytes that may be garbage for readers at or after `cutoff`.
  mutating func collectable(at cutoff: HybridTime) -> Int {
    while marks.count > 1, marks[1].time <= cutoff { marks.removeFirst() }
    guard let passed = marks.first, passed.time <= cutoff else { return 0 }
    return max(0, passed.written - collected)
  }

  /// Bytes of the history that a compaction with this cutoff has to keep, counted as garbage is.
  func retained(at cutoff: HybridTime) -> Int { written - (marks.last { $0.time <= cutoff }?.written ?? collected) }

  /// Deletions since the last mark.
  var unmarkedDeletedCount: Int { deletedCount - (marks.last?.deletedCount ?? 0) }

  /// Deleted documents that a compaction with this cutoff would collect.
  func deletedCount(through cutoff: HybridTime) -> Int {
    max(0, (marks.last { $0.time <= cutoff }?.deletedCount ?? 0) - collectedDeletedCount)
  }

  /// A compaction with this cutoff has begun.
  mutating func collecting(through cutoff: HybridTime) {
    collected += collectable(at: cutoff)
    collectedDeletedCount += deletedCount(through: cutoff)
  }
}
