import Keys
import Storage

/// Where a tablet is best cut in two: between tables or indexes, if that leaves a fair part on each side, or else in the middle.
package struct SplitPoint: Sendable {
  private let store: any Store
  private let bounds: KeyRange

  package init(store: any Store, bounds: KeyRange) {
    self.store = store
    self.bounds = bounds
  }

  /// - Returns: nil where it has less than so many bytes, or nearly all of them in one row.
  package func key(ifAtLeast bytesMin: Int) throws(StorageError) -> [UInt8]? {
    let total = size(before: bounds.upper)
    guard total > 0, total >= bytesMin, let middle = try middle(of: total) else { return nil }
    func share(before key: [UInt8]) -> Double { Double(size(before: key)) / Double(total) }
    // A table with its indexes, then one of them.
    for count in [4, 8] {
      let start = Array(middle.prefix(count))
      let starts = [start, KeyRange.successor(ofPrefix: start) ?? bounds.upper].filter {
        (0.3...0.7).contains(share(before: $0))
      }
      if let best = starts.min(by: { abs(share(before: $0) - 0.5) < abs(share(before: $1) - 0.5) }) { return best }
    }
    return (0.1...0.9).contains(share(before: middle)) ? middle : nil
  }

  private func size(before key: [UInt8]) -> Int {
    KeyRange.isLess(bounds.lower, key) ? store.approximateSize(lower: bounds.lower, upper: key) : 0
  }

  /// The first row behind about half of the bytes.
  private func middle(of total: Int) throws(StorageError) -> [UInt8]? {
    var prefix: [UInt8] = []
    while prefix.count < Self.lengthMax {
      var (low, high) = (0, 256)
      while low + 1 < high {
        let next = (low + high) / 2
        if size(before: prefix + [UInt8(next)]) * 2 <= total { low = next } else { high = next }
      }
      prefix.append(UInt8(low))
      let end = KeyRange.successor(ofPrefix: prefix) ?? bounds.upper
      if (size(before: end) - size(before: prefix)) * Self.precision < total { break }
    }
    // What a tablet keeps for itself, before all rows, stays with it.
    let start = [prefix, bounds.lower, [0, 0, 0, 1]].max(by: KeyRange.isLess) ?? prefix
    return try store.firstDocument(in: KeyRange(lower: start, upper: bounds.upper))
  }

  private static let lengthMax = 32
  /// The search ends where what is left is this part of the whole.
  private static let precision = 20
}
