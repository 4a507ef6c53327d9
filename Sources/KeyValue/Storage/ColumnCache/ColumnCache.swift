import Keys
import Synchronization

/// Key spans that are scanned often, of all stores of a node, with their rows column by column. `MVCC` makes and reads the columns. This
/// type decides which spans get some, and knows which of their documents have been written since.
///
/// I-COLUMNS: at any time from its `since` on, a span has the rows of its columns, except for its changed documents and for a write that
/// has not returned yet. A store reports each batch after writing it. A scan that makes columns begins a `Watch` before its cursor, so the
/// batches that the cursor may have missed count as changes.
package final class ColumnCache: Sendable {
  package struct Settings: Sendable {
    /// At 0 nothing is kept.
    package var bytesMax: Int
    /// The rows of one span.
    package var rows = 512...4_096
    /// A span with more changed documents loses its columns: a scan reads each of these from the store.
    package var changesMax = 32

    package init(bytesMax: Int) { self.bytesMax = bytesMax }

    /// So that the small tables of a simulation have many spans, which fill the cache.
    static var tiny: Settings {
      var settings = Settings(bytesMax: 48 << 10)
      (settings.rows, settings.changesMax) = (2...8, 3)
      return settings
    }
  }

  package struct Contents: Sendable {
    package let columns: any AnyObject & Sendable
    let byteCount: Int
    /// The time from which the store has had these rows.
    let since: HybridTime

    package init(_ columns: any AnyObject & Sendable, byteCount: Int, since: HybridTime) {
      (self.columns, self.byteCount, self.since) = (columns, byteCount, since)
    }
  }

  /// How a scan is to read some keys.
  package enum Way: Sendable {
    /// From the store, and then it tells what it has met (`scanned`).
    case first
    /// From the store.
    case stored
    /// From the store, into columns if there is room.
    case making
    /// From these columns, but for some documents, in key order.
    /// - Parameter isWorn: whether new columns would have cost less than these documents have.
    case cached(Contents, changed: [[UInt8]], isWorn: Bool)
  }

  /// The next keys of a scan that are all read in one way.
  package struct Stretch: Sendable {
    package let way: Way
    /// Where the span of these keys begins, or the gap between spans.
    package let lower: [UInt8]
    /// Nil where it goes on to the end of the store.
    package let upper: [UInt8]?
    /// The cache's clock at the last scan of these keys.
    var usedBefore: UInt64 = 0
  }

  /// The documents that are written in a range while a scan reads it.
  package struct Watch: Sendable {
    fileprivate let number: UInt64
  }

  /// The spans of one store.
  package final class Part: Sendable {
    private let cache: ColumnCache
    private let owner: UInt32
    /// Whether a scan has ever made columns: before that, writes concern nothing.
    private let isUsed = Atomic(false)

    init(_ cache: ColumnCache, owner: UInt32) { (self.cache, self.owner) = (cache, owner) }

    deinit { cache.update(owner) { $0.evict(usedBefore: .max) } }

    package var settings: Settings { cache.settings }

    /// - Parameter ranges: all that the scan reads, in key order.
    package func stretch(from key: [UInt8], of ranges: [Keys.KeyRange] = [.everything], at time: HybridTime) -> Stretch
    {
      let now = cache.clock.add(1, ordering: .relaxed).newValue
      return cache.update(owner) { $0.stretch(from: key, of: ranges, at: time, now: now, settings) }
    }

    /// Whether the cache has room for columns of these keys, or can make some.
    package func makeRoom(for stretch: Stretch) -> Bool { cache.makeRoom(evictingBefore: stretch.usedBefore) }

    /// A scan has read these keys for the first time. The next one makes columns of them.
    package func scanned(_ range: Keys.KeyRange, rowCount: Int, at time: HybridTime) {
      let now = cache.clock.load(ordering: .relaxed)
      cache.update(owner) { $0.add(scanned: range, isLarge: rowCount >= settings.rows.lowerBound, at: time, now: now) }
    }

    /// Call it before the scan's cursor begins, and `end` afterwards.
    package func watch(_ range: Keys.KeyRange) -> Watch {
      isUsed.store(true, ordering: .sequentiallyConsistent)
      let number = cache.clock.add(1, ordering: .relaxed).newValue
      cache.update(owner) { $0.watches[number] = (range, []) }
      return Watch(number: number)
    }

    package func end(_ watch: Watch) { cache.update(owner) { $0.watches[watch.number] = nil } }

    /// Keeps the columns of some of a watch's keys, if there is room.
    /// - Parameter newer: the documents that had a version later than the rows' time.
    package func keep(_ contents: Contents, of range: Keys.KeyRange, newer: [[UInt8]], under watch: Watch) -> Bool {
      let now = cache.clock.load(ordering: .relaxed)
      return cache.update(owner) { spans in
        // A span that gets further columns makes room for them itself.
        guard let written = spans.watches[watch.number]?.written,
          cache.byteCount + contents.byteCount - spans.contentBytes(in: range) <= settings.bytesMax
        else { return false }
        spans.add(contents, of: range, changed: newer + written.filter(range.contains), now: now, settings)
        return true
      }
    }

    /// A scan has found too few rows here for columns.
    package func forget(_ range: Keys.KeyRange) { cache.update(owner) { $0.forget(range) } }

    func wrote(_ batch: borrowing WriteBatch) {
      guard isUsed.load(ordering: .sequentiallyConsistent) else { return }
      let batch = copy batch
      cache.update(owner) { $0.wrote(batch, settings) }
    }
  }

  private struct State {
    var stores: [UInt32: ColumnSpans] = [:]
    /// No span was last used before that.
    var oldestUse: UInt64 = 0
  }

  package let settings: Settings
  private let state = Mutex(State())
  private let bytes = Atomic(0)
  /// Counts uses, to tell their order.
  private let clock = Atomic<UInt64>(0)

  init(_ settings: Settings) { self.settings = settings }

  package var byteCount: Int { bytes.load(ordering: .relaxed) }

  private var hasRoom: Bool { byteCount < settings.bytesMax - settings.bytesMax / 32 }

  /// Changes the spans of a store. Columns that they lose are freed outside of the lock, which writes wait for.
  @discardableResult
  private func update<T: Sendable>(_ owner: UInt32, _ change: (inout ColumnSpans) -> T) -> T {
    state.withLock { apply(change, to: owner, in: &$0) }.result
  }

  private func apply<T>(_ change: (inout ColumnSpans) -> T, to owner: UInt32, in state: inout State)
    -> (result: T, dropped: [Contents])
  {
    var spans = state.stores.removeValue(forKey: owner) ?? ColumnSpans()
    let before = spans.byteCount
    let result = change(&spans)
    bytes.add(spans.byteCount - before, ordering: .relaxed)
    let dropped = exchange(&spans.dropped, with: [])
    if !spans.isEmpty { state.stores[owner] = spans }
    return (result, dropped)
  }

  /// Only spans that have not been used since the last scan of the new one give way to it. So of a table that is larger than the cache
  /// the same part stays, and its scans do not make columns that none will read.
  private func makeRoom(evictingBefore use: UInt64) -> Bool {
    if hasRoom { return true }
    _ = state.withLock { state -> [Contents] in
      guard state.oldestUse < use else { return [] }
      let uses = state.stores.values.flatMap(\.uses).sorted { $0.used < $1.used }
      var excess = byteCount - settings.bytesMax + settings.bytesMax / 16
      let kept = uses.first { span in
        defer { excess -= span.byteCount }
        return excess <= 0 || span.used >= use
      }
      let limit = kept?.used ?? use
      state.oldestUse = limit
      return state.stores.keys.sorted().flatMap { apply({ $0.evict(usedBefore: limit) }, to: $0, in: &state).dropped }
    }
    return hasRoom
  }
}
