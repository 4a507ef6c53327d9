import Keys
import Schema
import Storage

/// Where a tablet is best cut in two: between tables or indexes, if that leaves a fair part on each side, or else in the middle.
package struct SplitPoint: Sendable {
  private let store: any Store
  private let bounds: KeyRange
  private let catalog: CatalogSnapshot

  package init(store: any Store, bounds: KeyRange, catalog: CatalogSnapshot = .empty) {
    self.catalog = catalog
    self.store = store
    self.bounds = bounds
  }

  /// - Returns: nil where it has less than so many bytes, or nearly all of them in rows that have to stay together.
  package func key(ifAtLeast bytesMin: Int) throws(StorageError) -> [UInt8]? {
    let total = size(before: bounds.upper)
    guard total > 0, total >= bytesMin, let middle = try firstRow(behind: total / 2, of: total) else { return nil }
    func share(before key: [UInt8]) -> Double { Double(size(before: key)) / Double(total) }
    // A table with its indexes, then one of them.
    for count in [4, 8] {
      let start = Array(middle.prefix(count))
      let starts = [start, KeyRange.successor(ofPrefix: start) ?? bounds.upper].filter {
        (0.3...0.7).contains(share(before: $0))
      }
      if let best = starts.min(by: { abs(share(before: $0) - 0.5) < abs(share(before: $1) - 0.5) }) { return best }
    }
    let half = share(before: middle)
    guard (0.1...0.9).contains(half) else { return nil }
    let dropped = catalog.retired.values.lazy.map(\.relation).first { $0.holds(middle) }
    guard let relation = catalog.relation(of: middle) ?? dropped else {
      // These rows are about to be collected, and no rule is known for them.
      return catalog.hasConfiningRule ? nil : middle
    }
    if let tag = relation.primaryKey.tagRange(around: middle) {
      let ends = [tag.lower, tag.upper].filter { (0.1...0.9).contains(share(before: $0)) }
      if let best = ends.min(by: { abs(share(before: $0) - 0.5) < abs(share(before: $1) - 0.5) }) { return best }
    }
    var choice = BoundChoice(for: relation, in: catalog)
    choice.partsTags = true
    for shareMin in [half - 0.05, 0.1] {
      if let bound = choice.bound(before: middle, isFair: { share(before: $0) >= shareMin }) { return bound }
    }
    // Most rows before the middle have the same first value.
    guard let end = choice.end(ofFirstValueOf: middle),
      let next = try store.firstDocument(in: KeyRange(lower: end, upper: bounds.upper)), share(before: next) <= 0.9
    else { return nil }
    let storage = StorageID(startOf: middle).wholeRange
    guard storage.contains(next) else { return storage.upper }
    return choice.bound(before: next) { KeyRange.isLess(middle, $0) }
  }

  /// Ascending document keys that divide the bounds into at most `count` parts of about equal size.
  func keys(forParts count: Int) throws(StorageError) -> [[UInt8]] {
    let total = size(before: bounds.upper)
    var keys: [[UInt8]] = []
    for part in 1..<count {
      guard let key = try firstRow(behind: total * part / count, of: total) else { break }
      if KeyRange.isLess(keys.last ?? bounds.lower, key) { keys.append(key) }
    }
    return keys
  }

  private func size(before key: [UInt8]) -> Int {
    guard KeyRange.isLess(bounds.lower, key) else { return 0 }
    return store.approximateSize(lower: bounds.lower, upper: KeyRange.isLess(key, bounds.upper) ? key : bounds.upper)
  }

  /// The first row behind about so many of the bytes.
  private func firstRow(behind byteCount: Int, of total: Int) throws(StorageError) -> [UInt8]? {
    var prefix: [UInt8] = []
    while prefix.count < Self.lengthMax {
      var (low, high) = (0, 256)
      while low + 1 < high {
        let next = (low + high) / 2
        if size(before: prefix + [UInt8(next)]) <= byteCount { low = next } else { high = next }
      }
      prefix.append(UInt8(low))
      let end = KeyRange.successor(ofPrefix: prefix) ?? bounds.upper
      if (size(before: end) - size(before: prefix)) * Self.precision < total { break }
    }
    // What a tablet keeps for itself, before all rows, stays with it.
    let start = [prefix, bounds.lower, KeyRange.firstRow].max(by: KeyRange.isLess) ?? prefix
    return try store.firstDocument(in: KeyRange(lower: start, upper: bounds.upper))
  }

  private static let lengthMax = 32
  /// The search ends where what is left is this part of the whole.
  private static let precision = 20
}
