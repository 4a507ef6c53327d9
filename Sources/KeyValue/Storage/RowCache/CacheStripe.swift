import Keys

/// The entries of a `RowCache` that share a lock.
///
/// It holds what was used since about `halfBytes` of other entries came: a full young half becomes the old one, and what is used in
/// the old one goes back to the young. An entry of the young half hides one of the old. An entry without a value says nothing.
struct CacheStripe: Sendable {
  private let halfBytes: Int
  private var young = CacheTable()
  private var old = CacheTable()
  /// How often documents of this stripe were written to.
  private(set) var writeCount: UInt64 = 0
  /// Parts of the hashes of keys that were missed, each at the place that another part of it tells.
  private var missed = [UInt16](repeating: 0, count: 4096)
  private(set) var hits: UInt64 = 0
  private(set) var misses: UInt64 = 0

  init(halfBytes: Int) { self.halfBytes = halfBytes }

  var byteCount: Int { young.byteCount + old.byteCount }

  /// - Returns: whether it has the key.
  mutating func lend(_ key: CacheTable.Key, _ bytes: Span<UInt8>, to read: RowCache.Reading) -> Bool {
    guard let (isYoung, entry, header) = find(key, bytes), header.valueCount > 0 else {
      misses += 1
      return false
    }
    hits += 1
    if isYoung {
      young.lend(entry, to: read)
    } else {
      // `add` may drop the old half.
      let half = old
      half.lend(entry, to: read)
      half.lend(entry) { time, writeID, value in add(key, bytes, time, writeID, value) }
    }
    return true
  }

  /// Whether a key that was just missed is worth an entry: at its second miss, or at an eager reader's first while there is room.
  mutating func wants(_ key: CacheTable.Key, isEager: Bool) -> Bool {
    if isEager, old.isEmpty, young.byteCount < halfBytes / 4 * 3 { return true }
    let place = Int(truncatingIfNeeded: key.hash >> 16) % missed.count
    let mark = UInt16(truncatingIfNeeded: key.hash >> 32) | 1
    if missed[place] == mark { return true }
    missed[place] = mark
    return false
  }

  /// Takes what a reader has found in the store, unless another reader was first.
  mutating func keep(_ version: NewestVersion, at key: CacheTable.Key, _ bytes: Span<UInt8>) {
    let (found, value) = (find(key, bytes), version.value)
    guard found?.header.valueCount ?? 0 == 0 else { return }
    put(key, bytes, version.time, version.writeID, value.span, over: found)
  }

  /// A document has a version. An older one than the newest is written where an index is filled.
  mutating func wrote(
    _ key: CacheTable.Key, _ bytes: Span<UInt8>, _ time: HybridTime, _ writeID: UInt32, _ value: Span<UInt8>
  ) {
    writeCount += 1
    guard let found = find(key, bytes), found.header.valueCount > 0,
      (found.header.time, found.header.writeID) < (time.rawValue, writeID)
    else { return }
    put(key, bytes, time, writeID, value, over: found)
  }

  /// A write has outdated an entry, unless that has the time zero and so says nothing of versions.
  mutating func forget(_ key: CacheTable.Key, _ bytes: Span<UInt8>) {
    writeCount += 1
    guard let found = find(key, bytes), found.header.time != 0 else { return }
    put(key, bytes, .zero, 0, bytes.extracting(first: 0), over: found)
  }

  private typealias Found = (isYoung: Bool, entry: Int, header: CacheTable.Header)

  private func find(_ key: CacheTable.Key, _ bytes: Span<UInt8>) -> Found? {
    if let entry = young.find(key, bytes) { return (true, entry, young.header(at: entry)) }
    guard let entry = old.find(key, bytes) else { return nil }
    return (false, entry, old.header(at: entry))
  }

  private mutating func put(
    _ key: CacheTable.Key, _ bytes: Span<UInt8>, _ time: HybridTime, _ writeID: UInt32, _ whole: Span<UInt8>,
    over found: Found?
  ) {
    let isTooLarge = bytes.count + whole.count > halfBytes / 4
    let value = whole.extracting(first: isTooLarge ? 0 : whole.count)
    if let (isYoung, entry, _) = found,
      isYoung ? young.replace(at: entry, time, writeID, value) : old.replace(at: entry, time, writeID, value)
    {
      return
    }
    if !isTooLarge { add(key, bytes, time, writeID, value) }
  }

  private mutating func add(
    _ key: CacheTable.Key, _ bytes: Span<UInt8>, _ time: HybridTime, _ writeID: UInt32, _ value: Span<UInt8>
  ) {
    uncharged { young.add(key, bytes, time, writeID, value, capacityMax: halfBytes) }
    if young.byteCount > halfBytes { (old, young) = (young, CacheTable()) }
  }
}
