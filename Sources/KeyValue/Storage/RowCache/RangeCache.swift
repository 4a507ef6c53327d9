import Coding
import Keys
import Synchronization

/// The newest version of every document in some short key ranges, of all stores of a node.
///
/// In a store, a scan of rows that change often pays a seek for each row, to get past its old versions. Here it pays nothing.
/// The rules are those of `RowCache` (I-CACHE): a store tells of each write, and a range is kept only if no write came while it
/// was read. A cache that is full begins anew.
final class RangeCache: Sendable {
  /// What is known of one store.
  private struct Known {
    /// Ascending, and apart from each other.
    var ranges: [CursorBounds] = []
    /// One version of each document in them, by its stored key.
    var versions = SortedMap()
    var newestTime = HybridTime.zero

    func range(around key: Span<UInt8>) -> CursorBounds? {
      let place = binarySearch(in: 0..<ranges.count) {
        let upper = ranges[$0].upper
        return !key.isBefore(upper.span)
      }
      guard place < ranges.count else { return nil }
      let lower = ranges[place].lower
      return key.isBefore(lower.span) ? nil : ranges[place]
    }

    mutating func cover(_ range: CursorBounds) {
      let first = ranges.partitionPoint { $0.upper.isBefore(range.lower) }
      let end = ranges.partitionPoint { !range.upper.isBefore($0.lower) }
      var whole = range
      for old in ranges[first..<end] {
        if old.lower.isBefore(whole.lower) { whole.lower = old.lower }
        if whole.upper.isBefore(old.upper) { whole.upper = old.upper }
      }
      ranges.replaceSubrange(first..<end, with: [whole])
    }

    /// Takes a version, unless a newer one is here.
    /// - Returns: by how many bytes the cache has grown.
    mutating func put(_ new: SortedMap.Entry) -> Int {
      guard let (document, time, _) = VersionedKey.split(new.key) else { return 0 }
      newestTime = max(newestTime, time)
      let place = versions.position(atOrAfter: document)
      guard place != versions.end, versions[place].key.starts(with: document) else {
        versions.set(new.key, to: new.value)
        return new.key.count + new.value.count + RangeCache.overhead
      }
      let old = versions[place]
      if old.key.isBefore(new.key) { return 0 }
      versions.replace(at: place, with: new)
      return new.value.count - old.value.count
    }
  }

  private struct State {
    var stores: [UInt32: Known] = [:]
    var bytes = 0
  }

  /// What an entry or a range takes beside its bytes.
  private static let overhead = 96
  private let state = Mutex(State())
  let bytesMax: Int

  init(bytesMax: Int) { self.bytesMax = bytesMax }

  var byteCount: Int { state.withLock(\.bytes) }

  /// Nil unless the whole range is here, and no version is later than `time`.
  func versions(in range: CursorBounds, of store: UInt32, at time: HybridTime) -> SortedMap? {
    state.withLock { state in
      guard let known = state.stores[store], known.newestTime <= time,
        let covered = known.range(around: range.lower.span), !covered.upper.isBefore(range.upper)
      else { return nil }
      return known.versions
    }
  }

  /// - Parameter isCurrent: whether the store has told of no write since before the versions were read.
  func keep(_ versions: [SortedMap.Entry], in range: CursorBounds, of store: UInt32, if isCurrent: () -> Bool) {
    state.withLock { state in
      guard isCurrent() else { return }
      var known = state.stores.removeValue(forKey: store) ?? Known()
      known.cover(range)
      state.bytes += range.lower.count + range.upper.count + Self.overhead
      for version in versions { state.bytes += known.put(version) }
      state.stores[store] = known
      if state.bytes > bytesMax { state = State() }
    }
  }

  func wrote(_ batch: borrowing WriteBatch, to store: UInt32) {
    let (bytes, changes) = (batch.bytes, batch.changes)
    state.withLock { state in
      guard var known = state.stores.removeValue(forKey: store) else { return }
      for change in changes {
        let key = change.start..<change.start + change.keyCount
        guard known.range(around: bytes.span.extracting(key)) != nil else { continue }
        // An older version may be the newest now.
        if change.isDeletion { return }
        let value = bytes[key.upperBound..<key.upperBound + change.valueCount]
        state.bytes += known.put(SortedMap.Entry(key: Array(bytes[key]), value: Array(value)))
      }
      state.stores[store] = known
      if state.bytes > bytesMax { state = State() }
    }
  }
}

extension Store {
  /// A cursor over the newest version of each document in a range, if a cache has them and a read at `time` sees them all.
  /// Tombstones may be left out.
  package func cachedVersions(lower: [UInt8], upper: [UInt8], at time: HybridTime) throws(StorageError) -> Cursor? {
    if let cursor = try cachedPrefix(lower: lower, upper: upper, at: time) { return cursor }
    let range = CursorBounds(.regular, lower: lower, upper: upper, pointPrefix: nil)
    guard let versions = rows.cache.ranges.versions(in: range, of: rows.number, at: time) else { return nil }
    return Cursor(.memory(MemoryIterator(store: nil, contents: versions, range: range)))
  }

  /// Says that a short scan has met many old versions. Every fourth such range is read again, and cached: ranges that are read
  /// often soon are, and the others cost little.
  package func offerToCache(lower: [UInt8], upper: [UInt8]) throws(StorageError) {
    guard rows.offerCount.add(1, ordering: .relaxed).newValue.isMultiple(of: 4) else { return }
    try uncharged { () throws(StorageError) in try fill(rows.cache.ranges, lower: lower, upper: upper) }
  }

  private func fill(_ cache: RangeCache, lower: [UInt8], upper: [UInt8]) throws(StorageError) {
    let part = rows
    let writeCount = part.writeCount.load(ordering: .sequentiallyConsistent)
    var cursor = try cursor(.regular, lower: lower, upper: upper, pointPrefix: nil)
    var versions: [SortedMap.Entry] = []
    var bytesLeft = cache.bytesMax / 16
    while cursor.isValid {
      let (key, value) = (cursor.key, cursor.value)
      bytesLeft -= key.count + value.count
      guard bytesLeft > 0, let document = VersionedKey.split(key)?.document else { return }
      versions.append(SortedMap.Entry(key: ColumnFamily.regular.stored(key), value: value))
      try cursor.seek(to: VersionedKey.encode(document: document, time: .zero, writeID: 0) + [0])
    }
    cache.keep(versions, in: CursorBounds(.regular, lower: lower, upper: upper, pointPrefix: nil), of: part.number) {
      part.writeCount.load(ordering: .sequentiallyConsistent) == writeCount
    }
  }
}
