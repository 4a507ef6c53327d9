import DequeModule
import Keys
import MVCC

/// The keys that a replica has written in the last seconds. It notes them only while exports ask for changes, which then seek these
/// keys. Otherwise each of them would scan the memtable.
struct RecentWrites: Sendable {
  private struct Write {
    /// No version of this write or of an earlier one is later. Commits are not applied in the order of their times.
    var latest: HybridTime
    var keys: [[UInt8]]
    var byteCount: Int
  }

  /// It has the keys of all versions after this time.
  private var start: HybridTime
  private var writes: Deque<Write> = []
  private var byteCount = 0
  /// Since the last export.
  var idleTicks = 0

  static let idleTicksMax = 25
  private static let spanMicroseconds: UInt64 = 5_000_000
  /// What an array takes beside its bytes.
  private static let keyOverhead = 40

  /// - Parameter start: no version in the store is later.
  init(after start: HybridTime) { self.start = start }

  mutating func add(_ documents: [DocumentWrite], at time: HybridTime, bytesMax: Int) {
    let (keys, latest) = (documents.map(\.documentKey), max(time, writes.last?.latest ?? start))
    let bytes = keys.reduce(0) { $0 + $1.count + Self.keyOverhead }
    writes.append(Write(latest: latest, keys: keys, byteCount: bytes))
    byteCount += bytes
    let oldest = latest.subtracting(microseconds: Self.spanMicroseconds)
    while let first = writes.first, byteCount > bytesMax || first.latest < oldest {
      writes.removeFirst()
      (start, byteCount) = (first.latest, byteCount - first.byteCount)
    }
  }

  /// The parts of sorted ranges that may have versions after a time.
  func narrowing(_ ranges: [KeyRange], since time: HybridTime) -> [KeyRange] {
    guard time >= start else { return ranges }
    var keys: Set<[UInt8]> = []
    for write in writes.reversed() {
      guard write.latest > time else { break }
      for key in write.keys where ranges.contains(key) { keys.insert(key) }
    }
    return keys.sorted(by: KeyRange.isLess).compactMap { KeyRange(prefix: $0) }
  }
}
