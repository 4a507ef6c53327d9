import Catalog
import DequeModule
import Keys
import Synchronization

/// The sequence values that this node has taken from the catalog and not used yet. A restart loses them: gaps are normal.
final class SequenceCache: Sendable {
  private struct Range {
    var next: Int64
    var increment: Int64
    var left: Int64
  }
  /// Values that were taken under one version of the sequence.
  private struct Stock {
    var version: UInt32
    var ranges: Deque<Range> = []
  }
  private let stocks = Mutex<[TableID: Stock]>([:])

  func take(_ sequence: TableID, version: UInt32, count: Int) -> [Int64] {
    stocks.withLock { stocks in
      guard var stock = stocks.removeValue(forKey: sequence), stock.version == version else { return [] }
      var values: [Int64] = []
      while values.count < count, var first = stock.ranges.popFirst() {
        values.append(first.next)
        first.left -= 1
        // The last value of a range may be the greatest there is.
        first.next &+= first.increment
        if first.left > 0 { stock.ranges.prepend(first) }
      }
      if !stock.ranges.isEmpty { stocks[sequence] = stock }
      return values
    }
  }

  func add(_ range: SequenceRange, to sequence: TableID, version: UInt32) {
    guard range.count > 0 else { return }
    stocks.withLock { stocks in
      var stock = stocks[sequence] ?? Stock(version: version)
      if stock.version != version { stock = Stock(version: version) }
      stock.ranges.append(Range(next: range.first, increment: range.increment, left: range.count))
      stocks[sequence] = stock
    }
  }

  /// Forgets all values of a sequence.
  /// - Returns: the newest range of them.
  func giveUp(_ sequence: TableID) -> SequenceRequest.Unused? {
    guard let stock = stocks.withLock({ $0.removeValue(forKey: sequence) }), let range = stock.ranges.last else {
      return nil
    }
    return SequenceRequest.Unused(
      version: stock.version, first: range.next, last: range.next &+ range.increment &* (range.left - 1))
  }

  /// The value that this node used last of the range that ends at `end`; nil where it holds no such range.
  func lastUsed(of sequence: TableID, version: UInt32, upTo end: Int64) -> Int64? {
    stocks.withLock { stocks in
      guard let stock = stocks[sequence], stock.version == version, let last = stock.ranges.last,
        last.next &+ last.increment &* (last.left - 1) == end
      else { return nil }
      return last.next &- last.increment
    }
  }
}
