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
  /// The time for which a leader holds a sequence, as far as it can tell without a look at the catalog's positions.
  struct Tenure: Equatable {
    var tablet: TabletID
    var since: UInt64
    var catalogVersion: UInt64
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
    var isFetching = false
    /// Set while no other node hands out values, and none has handed out a later one than these.
    var tenure: Tenure?
    /// The value that it has handed out last, as a range of one.
    var latest: Range?

    /// The end of its newest range.
    var last: Int64? { ranges.last?.last ?? latest?.next }

    mutating func clear() {
      ranges.removeAll()
      latest = nil
      tenure = nil
    }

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
      guard let demand, !isFetching, demand.wantsMore(left: count(upTo: demand.count)) else { return nil }
      isFetching = true
      return demand.count
    }

    /// Joins a range to the one that it continues: `left` and `giveUp` look only at the newest one.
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

  /// - Parameters:
  ///   - tenure: set for a held sequence. It takes no values that were not confirmed for this tenure.
  ///   - orNone: whether it takes none where it has fewer.
  /// - Returns: also how many values the caller has to fetch ahead, if any. It then calls `endFetching`.
  func take(_ counter: Counter, count: Int, during tenure: Tenure?, orNone: Bool) -> (values: [Int64], ahead: Int64?) {
    let taken = change(counter) { stock -> (values: [Int64], ahead: Int64?) in
      if tenure == nil { stock.tenure = nil }
      guard stock.tenure == tenure else { return ([], nil) }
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

  func isFetching(_ counter: Counter) -> Bool { change(counter) { $0.isFetching } ?? false }

  /// - Returns: nil where another task is fetching. Otherwise the caller calls `endFetching`.
  func beginFetching(_ counter: Counter) -> (tenure: Tenure?, last: Int64?, isEmpty: Bool)? {
    stocks.withLock { stocks in
      var stock = stocks[counter.sequence]?[counter.storage] ?? Stock()
      if stock.isFetching { return nil }
      stock.isFetching = true
      stocks[counter.sequence, default: [:]][counter.storage] = stock
      return (stock.tenure, stock.last, stock.ranges.isEmpty)
    }
  }

  /// - Parameter hasFailed: the ranges then begin small again, so that not every statement repeats the attempt.
  func endFetching(_ counter: Counter, hasFailed: Bool) {
    _ = change(counter) { stock in
      stock.isFetching = false
      if hasFailed { stock.demand = nil }
    }
  }

  /// Also forgets the values of the sequence's counters that no rollback can bring back.
  /// - Parameter tenure: that in which the range was asked for.
  func add(
    _ taken: SequenceRange, to counter: Counter, during tenure: Tenure?, in catalog: CatalogSnapshot, at now: UInt64
  ) {
    guard taken.count > 0 else { return }
    let range = Range(next: taken.first, increment: taken.increment, left: taken.count)
    let object = catalog.counting(counter.sequence)
    stocks.withLock { stocks in
      var kept = (stocks[counter.sequence] ?? [:]).filter { catalog.isCurrent($0.key, of: counter.sequence) }
      var stock = kept[counter.storage] ?? Stock()
      // The values between two ranges went to another node, which may have handed them out.
      if stock.tenure != tenure || stock.last.map({ $0 &+ range.increment != range.next }) == true {
        stock.tenure = nil
      }
      stock.add(range)
      if object?.storage == counter.storage, let sequence = object?.sequence,
        SequenceDemand.applies(to: sequence, isHeld: tenure != nil)
      {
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
    change(counter) { stock in
      defer { stock.clear() }
      stock.demand = nil
      return stock.ranges.last.map { SequenceRequest.Unused(first: $0.next, last: $0.last) }
    } ?? nil
  }

  /// How many values are left of the range that the request names; nil where this node's newest range is another.
  func left(_ request: LeftValuesRequest) -> Int64? {
    change(request.counter) { stock -> Int64? in
      guard stock.last == request.last else { return nil }
      defer { if request.takes { stock.clear() } }
      return stock.ranges.last?.left ?? 0
    } ?? nil
  }

  /// Forgets all values but those of the range that ends at `last`.
  /// - Returns: whether this node has that range.
  func keepOnlyRange(of counter: Counter, endingAt last: Int64?) -> Bool {
    change(counter) { stock in
      let isNewest = last != nil && stock.last == last
      if isNewest, stock.ranges.count <= 1 { return true }
      let newest = stock.ranges.last
      stock.clear()
      if isNewest, let newest { stock.add(newest) }
      return isNewest
    } ?? false
  }

  /// The caller has seen, within this tenure, that no other node has a later range.
  func confirm(_ counter: Counter, for tenure: Tenure) { _ = change(counter) { $0.tenure = tenure } }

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
