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
  private struct Stock {
    var ranges: Deque<Range> = []
    /// Nil where the ranges keep to the sequence's `CACHE`.
    var demand: SequenceDemand?
    var isFetchingAhead = false
    /// The value that it has handed out last, as a range of one.
    var latest: Range?

    /// How many values it has, up to a limit for each range.
    func count(upTo limit: Int64) -> Int64 { ranges.reduce(0) { $0 + min($1.left, limit) } }

    mutating func take(_ count: Int) -> [Int64] {
      var values: [Int64] = []
      while values.count < count, var first = ranges.popFirst() {
        precondition(first.left > 0, "the cache hands out \(first.next), which is past its range")
        values.append(first.next)
        latest = Range(next: first.next, increment: first.increment, left: 1)
        first.left -= 1
        // The last value of a range may be the greatest there is.
        first.next &+= first.increment
        if first.left > 0 { ranges.prepend(first) }
      }
      return values
    }

    /// - Returns: false unless it is the latest one.
    mutating func giveBack(_ value: Int64) -> Bool {
      guard var range = latest, range.next == value else { return false }
      if let first = ranges.first, first.next == value &+ range.increment { range.left += ranges.removeFirst().left }
      ranges.prepend(range)
      latest?.next &-= range.increment
      return true
    }

    mutating func beginFetchingAhead() -> Int64? {
      guard let demand, !isFetchingAhead, demand.wantsMore(left: count(upTo: demand.count)) else { return nil }
      isFetchingAhead = true
      return demand.count
    }

    /// Joins a range to the one that it continues: `lastUsed` and `giveUp` look only at the newest one.
    mutating func add(_ range: Range) {
      if let newest = ranges.last, case (range.next, false) = newest.last.addingReportingOverflow(range.increment),
        case (let left, false) = newest.left.addingReportingOverflow(range.left)
      {
        ranges[ranges.count - 1].left = left
      } else {
        ranges.append(range)
      }
    }
  }
  private let stocks = Mutex<[TableID: [StorageID: Stock]]>([:])

  /// - Parameter orNone: whether it takes none where it has fewer.
  /// - Returns: also how many values the caller has to fetch ahead, if any. It then calls `endFetchingAhead`.
  func take(_ counter: Counter, count: Int, orNone: Bool = false) -> (values: [Int64], ahead: Int64?) {
    let taken = change(counter) { stock -> (values: [Int64], ahead: Int64?) in
      if orNone, stock.count(upTo: Int64(count)) < count { return ([], nil) }
      let values = stock.take(count)
      return (values, values.count == count ? stock.beginFetchingAhead() : nil)
    }
    return taken ?? ([], nil)
  }

  /// Puts values back from the last one on, as far as that keeps the order in which they are handed out.
  func giveBack(_ values: ArraySlice<Int64>, to counter: Counter) {
    _ = change(counter) { stock in values.reversed().allSatisfy { stock.giveBack($0) } }
  }

  /// How many values a request should ask for at least.
  func rangeSize(of counter: Counter) -> Int64 { change(counter) { $0.demand?.count ?? 0 } ?? 0 }

  func isFetchingAhead(_ counter: Counter) -> Bool { change(counter) { $0.isFetchingAhead } ?? false }

  /// - Parameter hasFailed: the ranges then begin small again, so that not every statement repeats the attempt.
  func endFetchingAhead(_ counter: Counter, hasFailed: Bool) {
    _ = change(counter) { stock in
      stock.isFetchingAhead = false
      if hasFailed { stock.demand = nil }
    }
  }

  /// Also forgets the values of the sequence's counters that no rollback can bring back.
  func add(_ taken: SequenceRange, to counter: Counter, in catalog: CatalogSnapshot, at now: UInt64) {
    guard taken.count > 0 else { return }
    let range = Range(next: taken.first, increment: taken.increment, left: taken.count)
    let object = catalog.counting(counter.sequence)
    stocks.withLock { stocks in
      var kept = (stocks[counter.sequence] ?? [:]).filter { catalog.isCurrent($0.key, of: counter.sequence) }
      var stock = kept[counter.storage] ?? Stock()
      stock.add(range)
      if object?.storage == counter.storage, let sequence = object?.sequence, SequenceDemand.applies(to: sequence) {
        stock.demand = stock.demand ?? SequenceDemand()
        stock.demand?.isRegional = object?.mark != nil
        stock.demand?.received(upTo: range.last, of: sequence, at: now)
      }
      kept[counter.storage] = stock
      stocks[counter.sequence] = kept
    }
  }

  /// Forgets all values of a counter.
  /// - Returns: the newest range of them.
  func giveUp(_ counter: Counter) -> SequenceRequest.Unused? {
    let stock = stocks.withLock { $0[counter.sequence]?.removeValue(forKey: counter.storage) }
    return stock?.ranges.last.map { SequenceRequest.Unused(first: $0.next, last: $0.last) }
  }

  /// The value that this node used last of the range that ends at `end`; nil where it holds no such range.
  func lastUsed(of counter: Counter, upTo end: Int64) -> Int64? {
    guard let range = stocks.withLock({ $0[counter.sequence]?[counter.storage]?.ranges.last }), range.last == end else {
      return nil
    }
    return range.next &- range.increment
  }

  /// Changes a stock in place; nil where the counter has none.
  private func change<Value: Sendable>(_ counter: Counter, _ body: (inout Stock) -> Value) -> Value? {
    stocks.withLock { stocks in
      guard let place = stocks.index(forKey: counter.sequence),
        let inner = stocks.values[place].index(forKey: counter.storage)
      else { return nil }
      return body(&stocks.values[place].values[inner])
    }
  }
}
