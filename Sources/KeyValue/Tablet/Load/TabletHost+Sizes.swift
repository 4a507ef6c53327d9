import Keys
import Raft
import Storage

/// A part of a relation, to be measured.
package struct MeasuredRange: Sendable {
  package var range: KeyRange
  /// How many rows are believed to be there; nil where nothing is known.
  package var rowCount: Double?

  package init(range: KeyRange, rowCount: Double?) {
    self.range = range
    self.rowCount = rowCount
  }

  fileprivate static let readBelowBytes = 1 << 20
  fileprivate static let entriesMax = 200
}

extension TabletHost {
  /// The bytes of committed rows, and of their versions, in ranges of a tablet; nil where this node does not lead it.
  package func sizes(of ranges: [MeasuredRange], in tablet: TabletID) -> [UInt64]? {
    guard let replica = replicas[tablet], replica.raft.role == .leader, let store = replica.store else { return nil }
    return ranges.map { UInt64(clamping: store.size(of: $0)) }
  }

  /// The bytes of ranges in the files of this node's replica; nil where it has none.
  package func fileBytes(of ranges: [KeyRange], in tablet: TabletID) async -> [Int]? {
    guard let store = replicas[tablet]?.store else { return nil }
    return try? await workOnReader { ranges.map { store.approximateSize(lower: $0.lower, upper: $0.upper) } }
  }
}

extension Store {
  /// RocksDB estimates the bytes of a range in its files, but not in its memtables. So a small range is read; where that would
  /// take too long, the number of entries follows from the table's statistics.
  fileprivate func size(of part: MeasuredRange) -> Int {
    let (lower, upper) = (part.range.lower, part.range.upper)
    let inFiles = approximateSize(lower: lower, upper: upper)
    guard inFiles < MeasuredRange.readBelowBytes,
      var cursor = try? cursor(.regular, lower: lower, upper: upper, pointPrefix: nil)
    else { return inFiles }
    var (count, bytes) = (0, 0)
    while cursor.isValid, count < MeasuredRange.entriesMax {
      count += 1
      bytes += cursor.keySpan.count + cursor.valueSpan.count
      guard (try? cursor.next()) != nil else { return inFiles }
    }
    guard cursor.isValid else { return bytes }
    return max(inFiles, bytes, Int((part.rowCount ?? 0) * Double(bytes) / Double(count)))
  }
}
