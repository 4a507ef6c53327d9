import Keys
import Schema

/// The keys that some of a tablet's transactions have used: it tells where a split would divide the load.
package struct KeySample: Sendable {
  /// From the first key of each transaction to behind its last one (`KeyRange.sampled`), in the order of their arrival.
  private var spans: [KeyRange] = []
  private var positions: [TransactionID: Int] = [:]
  /// A few transactions of each tick are taken, so that the sample covers the whole window.
  private var taken: (tick: UInt64, count: Int) = (0, 0)
  private static let takenInTickMax = 4
  private static let countMin = 40

  package init() {}

  /// - Parameters:
  ///   - transaction: nil for a request that is a transaction of its own.
  ///   - isFirst: whether it is the transaction's first request to this tablet.
  ///   - span: asked only for a request that belongs to the sample.
  package mutating func add(_ transaction: TransactionID?, isFirst: Bool, tick: UInt64, span: () -> KeyRange?) {
    if let position = transaction.flatMap({ positions[$0] }) {
      if let span = span() { spans[position].widen(to: span) }
      return
    }
    if taken.tick != tick { taken = (tick, 0) }
    guard isFirst, taken.count < Self.takenInTickMax, let span = span() else { return }
    taken.count += 1
    if let transaction { positions[transaction] = spans.count }
    spans.append(span)
  }

  /// The key that divides the transactions most evenly. Fewer than a tenth may cross it, and a quarter must lie on each side.
  /// That has to hold for the earlier and the later half of the sample: no split helps where all requests go to the newest keys.
  package var splitKey: [UInt8]? {
    guard spans.count >= Self.countMin else { return nil }
    let halves = [spans[..<(spans.count / 2)], spans[(spans.count / 2)...]]
    let starts = spans.map(\.lower).sorted(by: KeyRange.isLess)
    let candidates = stride(from: 0, to: starts.count, by: starts.count / Self.countMin).map { position in
      (key: starts[position], share: halves.map { Self.smallerShare(of: $0, at: starts[position]) }.min() ?? 0)
    }
    return candidates.filter { $0.share >= 0.25 }.max { $0.share < $1.share }?.key
  }

  /// A bound at or before the key of a row that divides the transactions about as evenly as that key does.
  func bound(before row: [UInt8], by choice: BoundChoice) -> [UInt8]? {
    let shareMin = max(0.2, Self.smallerShare(of: spans[...], at: row) - 0.05)
    return choice.bound(before: row) { Self.smallerShare(of: spans[...], at: $0) >= shareMin }
  }

  /// The part of the spans on the side of a key that has fewer; 0 where too many cross it.
  private static func smallerShare(of spans: ArraySlice<KeyRange>, at key: [UInt8]) -> Double {
    let before = spans.count { !KeyRange.isLess(key, $0.upper) }
    let behind = spans.count { !KeyRange.isLess($0.lower, key) }
    return (spans.count - before - behind) * 10 < spans.count ? Double(min(before, behind)) / Double(spans.count) : 0
  }
}

extension KeyRange {
  /// The smallest range that contains all of these keys; in a colocation group, the positions of their hashes (`TabletSpan`).
  static func sampled(_ selection: KeySelection) -> KeyRange? {
    var all: KeyRange?
    for range in selection.asRanges {
      let own = range.sampled
      if all?.widen(to: own) == nil { all = own }
    }
    return all
  }

  private var sampled: KeyRange {
    guard let group = GroupID(startOf: lower) else { return self }
    func start(_ key: [UInt8]) -> [UInt8] {
      Array(TabletSpan.position(of: key).prefix(GroupID.byteCount + PrimaryKey.hashSize))
    }
    let endsWithin = StorageID(startOf: upper) == StorageID(startOf: lower)
    return KeyRange(lower: start(lower), upper: endsWithin ? start(upper) + [0] : group.keys.upper)
  }

  fileprivate mutating func widen(to other: KeyRange) {
    if Self.isLess(other.lower, lower) { lower = other.lower }
    if Self.isLess(upper, other.upper) { upper = other.upper }
  }
}
