import Keys
import Synchronization

/// The rows under short key prefixes of one store, each prefix as one entry of the `RowCache`. A look-up in an index that is not
/// unique reads such a prefix, and bloom filters cannot spare it a seek in every file.
///
/// A write under a prefix drops its entry, by the rules of I-CACHE. To find the entries, it tries the lengths that readers have
/// asked for in its relation. A reader notes its length before it asks for a permit.
final class CachedPrefixes: Sendable {
  private struct State {
    var owner: UInt32
    /// By storage id: a bit for each of `lengths`.
    var asked: [UInt64: UInt64] = [:]
  }

  /// From behind the storage id.
  private static let lengths = 9..<73
  /// With more, all entries are given up: most of these relations are gone.
  private static let relationsMax = 8_192

  private let cache: RowCache
  private let state: Mutex<State>

  init(in cache: RowCache) {
    self.cache = cache
    state = Mutex(State(owner: cache.drawOwner()))
  }

  func look(up prefix: [UInt8]) -> RowCache.Answer {
    guard Self.lengths.contains(prefix.count), cache.halfBytes > 0 else { return .unknown(nil) }
    let (relation, bit) = (Self.relation(of: prefix.span), UInt64(1) << (prefix.count - Self.lengths.lowerBound))
    let owner = state.withLock { state in
      let known = state.asked[relation] ?? 0
      if known & bit != 0 { return state.owner }
      if known == 0, state.asked.count == Self.relationsMax { state = State(owner: cache.drawOwner()) }
      state.asked[relation] = known | bit
      return state.owner
    }
    return cache.look(up: prefix, of: owner, isEager: true)
  }

  func wrote(_ batch: borrowing WriteBatch) {
    let current = state.withLock { $0 }
    if current.asked.isEmpty { return }
    let bytes = batch.bytes
    var last: (relation: UInt64, asked: UInt64)?
    for change in batch.changes where change.family == .regular && change.keyCount > Self.lengths.lowerBound {
      let key = bytes.span.extracting(change.start + 1..<change.start + change.keyCount)
      let relation = Self.relation(of: key)
      if relation != last?.relation { last = (relation, current.asked[relation] ?? 0) }
      var left = last?.asked ?? 0
      while left != 0, case let length = Self.lengths.lowerBound + left.trailingZeroBitCount, length <= key.count {
        left &= left - 1
        let prefix = key.extracting(first: length)
        let entry = CacheTable.Key(prefix, of: current.owner)
        cache.withStripe(of: entry) { $0.forget(entry, prefix) }
      }
    }
  }

  private static func relation(of key: Span<UInt8>) -> UInt64 {
    var number: UInt64 = 0
    for index in 0..<8 { number = number << 8 | UInt64(key[index]) }
    return number
  }
}

extension Store {
  /// A cursor over the newest rows of a range, if that is a prefix with few versions, and a read at `time` sees the newest of each.
  func cachedPrefix(lower: [UInt8], upper: [UInt8], at time: HybridTime) throws(StorageError) -> Cursor? {
    guard Keys.KeyRange.isSuccessor(upper, ofPrefix: lower) else { return nil }
    let listing: NewestVersion
    switch rows.prefixes.look(up: lower) {
    case .unknown(nil): return nil
    case .known(let known): listing = known
    case .unknown(let permit?):
      listing = try list(lower: lower, upper: upper) ?? NewestVersion(time: .zero, writeID: 0, value: [0])
      rows.keep(listing, by: permit)
    }
    guard listing.time != .zero, listing.time <= time else { return nil }
    let range = CursorBounds(.regular, lower: lower, upper: upper, pointPrefix: nil)
    return Cursor(.memory(MemoryIterator(store: nil, contents: SortedMap(listed: listing.value), range: range)))
  }

  /// The newest versions that are no tombstones, as `SortedMap(listed:)` takes them, under the newest time of all.
  /// - Returns: nil where there are too many. The cache remembers that by an entry with the time zero.
  private func list(lower: [UInt8], upper: [UInt8]) throws(StorageError) -> NewestVersion? {
    let bytesMax = min(8 << 10, rows.cache.halfBytes / 4 - lower.count)
    var versionsLeft = 64
    var (newest, listed, document) = (HybridTime(rawValue: 1), [UInt8](), [UInt8]())
    listed.reserveCapacity(1_024)
    var cursor = try cursor(.regular, lower: lower, upper: upper, pointPrefix: nil)
    while cursor.isValid {
      versionsLeft -= 1
      guard versionsLeft >= 0, !VersionedKey.isReserved(cursor.keySpan), !cursor.valueSpan.isEmpty,
        let time = VersionedKey.time(of: cursor.keySpan)
      else { return nil }
      if !VersionedKey.isVersion(cursor.keySpan, of: document) {
        document.assign(span: cursor.keySpan.extracting(droppingLast: VersionedKey.suffixByteCount))
        newest = max(newest, time)
        if cursor.valueSpan[0] != VersionTag.tombstone {
          guard listed.count + cursor.keySpan.count + cursor.valueSpan.count + 6 <= bytesMax else { return nil }
          SortedMap.list(.regular, cursor.keySpan, cursor.valueSpan, in: &listed)
        }
      }
      try cursor.next()
    }
    // An entry without a value would say nothing.
    listed.append(0)
    return NewestVersion(time: newest, writeID: 0, value: listed)
  }
}
