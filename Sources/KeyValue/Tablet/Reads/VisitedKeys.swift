import Keys
import Operations
import Schema

/// The keys that a query's finished reads have covered. Few queries are asked for them, so noting a read computes nothing.
struct VisitedKeys {
  private var points: [(table: TableID, key: [UInt8])] = []
  private var scans: [(table: TableID, ranges: [KeyRange], isBackward: Bool, end: ScanEnd)] = []

  var isEmpty: Bool { points.isEmpty && scans.isEmpty }

  mutating func add(_ key: [UInt8], of table: TableID) { points.append((table, key)) }

  mutating func add(_ ranges: [KeyRange], of table: TableID, isBackward: Bool, through end: ScanEnd) {
    scans.append((table, ranges, isBackward, end))
  }

  /// For each relation, its keys and its ranges.
  var selections: [RelationKeys] {
    var all: [RelationKeys] = []
    for (table, reads) in Dictionary(grouping: points, by: \.table).sorted(by: { $0.key < $1.key }) {
      all.append((table, .points(Set(reads.map(\.key)).sorted(by: KeyRange.isLess))))
    }
    for (table, reads) in Dictionary(grouping: scans, by: \.table).sorted(by: { $0.key < $1.key }) {
      let ranges = reads.flatMap { $0.ranges.subtracting($0.end.rest(of: $0.ranges, isBackward: $0.isBackward)) }
      if case let merged = ranges.filter({ !$0.isEmpty }).merged, !merged.isEmpty {
        all.append((table, .ranges(merged)))
      }
    }
    return all
  }
}
