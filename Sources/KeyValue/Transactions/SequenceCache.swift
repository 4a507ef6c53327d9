import Catalog
import DequeModule
import Keys
import Schema
import Synchronization

/// The sequence values that this node has taken from the catalog and not used yet. A restart loses them: gaps are normal.
final class SequenceCache: Sendable {
  /// One counter of a sequence (`CatalogSnapshot.counting`).
  struct Counter {
    var sequence: TableID
    var storage: StorageID
  }
  private struct Range {
    var next: Int64
    var increment: Int64
    var left: Int64

    var last: Int64 { next &+ increment &* (left - 1) }
  }
  private let stocks = Mutex<[TableID: [StorageID: Deque<Range>]]>([:])

  /// - Parameter orNone: whether it takes none where it has fewer.
  func take(_ counter: Counter, count: Int, orNone: Bool = false) -> [Int64] {
    stocks.withLock { stocks in
      if orNone, count > 1 {
        let left = stocks[counter.sequence]?[counter.storage]?.reduce(0) { $0 + min($1.left, Int64(count)) } ?? 0
        if left < count { return [] }
      }
      guard var ranges = stocks[counter.sequence]?.removeValue(forKey: counter.storage) else { return [] }
      var values: [Int64] = []
      while values.count < count, var first = ranges.popFirst() {
        values.append(first.next)
        first.left -= 1
        // The last value of a range may be the greatest there is.
        first.next &+= first.increment
        if first.left > 0 { ranges.prepend(first) }
      }
      if !ranges.isEmpty { stocks[counter.sequence]?[counter.storage] = ranges }
      return values
    }
  }

  /// Also forgets the values of the sequence's counters that no rollback can bring back.
  func add(_ range: SequenceRange, to counter: Counter, in catalog: CatalogSnapshot) {
    guard range.count > 0 else { return }
    stocks.withLock { stocks in
      var kept = (stocks[counter.sequence] ?? [:]).filter { catalog.isCurrent($0.key, of: counter.sequence) }
      kept[counter.storage, default: []].append(Range(next: range.first, increment: range.increment, left: range.count))
      stocks[counter.sequence] = kept
    }
  }

  /// Forgets all values of a counter.
  /// - Returns: the newest range of them.
  func giveUp(_ counter: Counter) -> SequenceRequest.Unused? {
    let ranges = stocks.withLock { $0[counter.sequence]?.removeValue(forKey: counter.storage) }
    return ranges?.last.map { SequenceRequest.Unused(first: $0.next, last: $0.last) }
  }

  /// The value that this node used last of the range that ends at `end`; nil where it holds no such range.
  func lastUsed(of counter: Counter, upTo end: Int64) -> Int64? {
    guard let range = stocks.withLock({ $0[counter.sequence]?[counter.storage]?.last }), range.last == end else {
      return nil
    }
    return range.next &- range.increment
  }
}
