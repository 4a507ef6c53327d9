import Keys
import Schema
import Storage

/// Where a tablet of a colocation group is best cut in two: between two hashes, unless one hash has nearly all of its rows.
package struct GroupSplitPoint: Sendable {
  private let store: any Store
  /// What the tablet has of each member.
  private let ranges: [KeyRange]
  private let catalog: CatalogSnapshot

  package init(store: any Store, bounds: TabletSpan, catalog: CatalogSnapshot = .empty) throws(StorageError) {
    self.store = store
    self.catalog = catalog
    ranges = try store.ranges(within: bounds)
  }

  /// - Returns: a key for `TabletSpan.bound`; nil where it has less than so many bytes, or its rows have to stay together.
  package func key(ifAtLeast bytesMin: Int) throws(StorageError) -> [UInt8]? {
    let total = size(of: ranges)
    guard total > 0, total >= bytesMin else { return nil }
    func best(of cuts: [(key: [UInt8], before: Int)]) -> [UInt8]? {
      cuts.filter { 10 * min($0.before, total - $0.before) >= total }
        .min { abs(2 * $0.before - total) < abs(2 * $1.before - total) }?.key
    }
    let hash = hash(behind: total / 2)
    let between = (hash..<min(hash + 2, HashBound.count)).map {
      (key: HashBound.key($0, in: StorageID(startOf: ranges[0].lower)), before: size(of: ranges(of: 0..<$0)))
    }
    if let key = best(of: between) { return key }

    // Between two members of that hash, or else within the one that has the middle.
    var before = between[0].before
    var starts: [(key: [UInt8], before: Int)] = []
    var middle: KeyRange?
    for range in ranges(of: hash..<hash + 1) {
      starts.append((HashBound.key(hash, in: StorageID(startOf: range.lower)) + [0], before))
      if before <= total / 2 { middle = range }
      before += size(of: [range])
    }
    if let key = best(of: starts) { return key }
    guard let middle else { return nil }
    return try SplitPoint(store: store, bounds: middle, catalog: catalog).key(ifAtLeast: 0)
  }

  /// The last hash that has at most so many bytes before it.
  private func hash(behind byteCount: Int) -> Int {
    var low = 0
    var high = HashBound.count
    while low + 1 < high {
      let next = (low + high) / 2
      if size(of: ranges(of: 0..<next)) <= byteCount { low = next } else { high = next }
    }
    return low
  }

  private func ranges(of hashes: Range<Int>) -> [KeyRange] {
    ranges.map { range in
      let member = StorageID(startOf: range.lower)
      let end = hashes.upperBound < HashBound.count ? HashBound.key(hashes.upperBound, in: member) : range.upper
      return range.intersection(KeyRange(lower: HashBound.key(hashes.lowerBound, in: member), upper: end))
    }.filter { !$0.isEmpty }
  }

  private func size(of ranges: [KeyRange]) -> Int {
    ranges.reduce(0) { $0 + store.approximateSize(lower: $1.lower, upper: $1.upper) }
  }
}
