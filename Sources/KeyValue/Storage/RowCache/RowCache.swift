import Keys
import Synchronization

/// The newest version of a document, as it is stored.
package struct NewestVersion: Hashable, Sendable {
  package var time: HybridTime
  package var writeID: UInt32
  /// A `VersionTag`, then what the tag says.
  package var value: [UInt8]

  package init(time: HybridTime, writeID: UInt32, value: [UInt8]) {
    self.time = time
    self.writeID = writeID
    self.value = value
  }
}

/// The newest versions of documents that were asked for lately, of all stores of a node: a read that finds its document
/// here is spared a seek in the store, which costs some fifty times as much.
///
/// I-CACHE: what is found here is the newest version in the store, but for a write that has not returned yet.
/// Two rules give that. A store tells of each write after it has made it and before anybody is told (`Part.wrote`). And
/// who wants to keep what it finds in a store asks here first, for a `Permit`, and only then begins the cursor that it looks
/// with: the permit is void once anybody has written to the documents of the same stripe meanwhile.
///
/// A document is kept when it is missed for the second time, so that a pass over a large table pushes nothing out. Until the cache
/// is first full, an *eager* reader's first miss is enough.
package final class RowCache: Sendable {
  /// Enough that two threads seldom want the same.
  private static let stripeCount = 64

  private final class Stripe: Sendable {
    let state: Mutex<CacheStripe>
    init(halfBytes: Int) { state = Mutex(CacheStripe(halfBytes: halfBytes)) }
  }

  /// What was asked for, and may be kept if nobody has written meanwhile.
  package struct Permit: Sendable {
    fileprivate var key: CacheTable.Key
    fileprivate var bytes: [UInt8]
    fileprivate var writeCount: UInt64
  }

  package enum Answer: Sendable {
    case known(NewestVersion)
    /// Not here. With a permit, the one who asked should look for the newest version and bring it.
    case unknown(Permit?)

    fileprivate init(copying lend: (Reading) -> Permit?) {
      var found: NewestVersion?
      let permit = lend { found = NewestVersion(time: $0, writeID: $1, value: Array(copying: $2)) }
      self = if let found { .known(found) } else { .unknown(permit) }
    }
  }

  /// Gets the parts of a `NewestVersion`. It runs under a lock of the cache, and must not use the cache.
  package typealias Reading = (_ time: HybridTime, _ writeID: UInt32, _ value: Span<UInt8>) -> Void

  /// The entries of one store. A store that is opened again gets another part.
  package final class Part: Sendable {
    let cache: RowCache
    let number: UInt32
    package let emptySpans: EmptySpans
    package let columns: ColumnCache.Part
    let prefixes: CachedPrefixes
    /// Those whose entries are `KeyEndings`.
    let endings: CachedPrefixes
    /// Batches that were written, and ranges that were offered to the `RangeCache`.
    let writeCount = Atomic<UInt64>(0)
    let offerCount = Atomic<UInt64>(0)
    /// Whether a permit was ever given: before that, writes concern nobody.
    private let isUsed = Atomic(false)

    fileprivate init(_ cache: RowCache) {
      self.cache = cache
      number = cache.drawOwner()
      emptySpans = EmptySpans(cache.spanBudget)
      columns = ColumnCache.Part(cache.columns, owner: number)
      (prefixes, endings) = (CachedPrefixes(in: cache), CachedPrefixes(in: cache))
    }

    /// The newest version of a document, if it is here.
    package func look(up document: [UInt8], isEager: Bool = false) -> Answer {
      Answer { lend(document, isEager: isEager, to: $0) }
    }

    /// The same without a copy.
    /// - Returns: the permit of `Answer.unknown`.
    package func lend(_ document: [UInt8], isEager: Bool = false, to read: Reading) -> Permit? {
      let permit = cache.lend(document, of: number, isEager: isEager, to: read)
      if permit != nil, !isUsed.load(ordering: .sequentiallyConsistent) {
        isUsed.store(true, ordering: .sequentiallyConsistent)
      }
      return permit
    }

    /// Keeps what was found in the store after the permit was given.
    package func keep(_ version: NewestVersion, by permit: Permit) {
      let bytes = permit.bytes
      cache.withStripe(of: permit.key) { stripe in
        if stripe.writeCount == permit.writeCount { stripe.keep(version, at: permit.key, bytes.span) }
      }
    }

    /// A batch is in the store now.
    func wrote(_ batch: borrowing WriteBatch) {
      writeCount.add(1, ordering: .sequentiallyConsistent)
      cache.ranges.wrote(batch, to: number)
      emptySpans.wrote(batch)
      prefixes.wrote(batch)
      endings.wrote(batch)
      // Behind the others: a scan that makes columns may read from them.
      columns.wrote(batch)
      guard isUsed.load(ordering: .sequentiallyConsistent) else { return }
      let bytes = batch.bytes
      for change in batch.changes where change.family == .regular && !change.isDeletion {
        let keyEnd = change.start + change.keyCount
        let stored = bytes.span.extracting(change.start + 1..<keyEnd)
        guard let time = VersionedKey.time(of: stored), let writeID = VersionedKey.writeID(of: stored) else { continue }
        let document = stored.extracting(droppingLast: VersionedKey.suffixByteCount)
        let key = CacheTable.Key(document, of: number)
        let value = bytes.span.extracting(keyEnd..<keyEnd + change.valueCount)
        if !value.isEmpty, value[0] == VersionTag.steps { continue }
        cache.withStripe(of: key) { $0.wrote(key, document, time, writeID, value) }
      }
    }
  }

  /// It takes an eighth as much again.
  let ranges: RangeCache
  /// It has a size of its own.
  package let columns: ColumnCache
  private let spanBudget: EmptySpans.Budget
  private let stripes: [Stripe]
  /// Of one half of a stripe.
  let halfBytes: Int
  private let lastOwner = Atomic<UInt32>(0)

  /// - Parameters:
  ///   - bytesMax: keys, values and what the entries take beside them; at 0 no version is kept.
  ///   - deadRunMin: the shortest run of deleted documents that becomes one of the `EmptySpans`.
  package init(bytesMax: Int, deadRunMin: Int = 16, columns: ColumnCache.Settings = .init(bytesMax: 0)) {
    self.columns = ColumnCache(columns)
    spanBudget = EmptySpans.Budget(bytesMax: bytesMax / 8, runMin: deadRunMin)
    ranges = RangeCache(bytesMax: bytesMax / 8)
    // A table's offsets have 32 bits.
    let halfBytes = min(bytesMax / 2 / Self.stripeCount, 1 << 30)
    self.halfBytes = halfBytes
    stripes = (0..<Self.stripeCount).map { _ in Stripe(halfBytes: halfBytes) }
  }

  /// For a store that is being opened.
  package func part() -> Part { Part(self) }

  func drawOwner() -> UInt32 { lastOwner.add(1, ordering: .relaxed).newValue }

  @inline(__always) func withStripe<T: Sendable>(of key: CacheTable.Key, _ body: (inout CacheStripe) -> T) -> T {
    stripes[Int(truncatingIfNeeded: key.hash % UInt64(Self.stripeCount))].state.withLock { body(&$0) }
  }

  func look(up bytes: [UInt8], of owner: UInt32, isEager: Bool) -> Answer {
    Answer { lend(bytes, of: owner, isEager: isEager, to: $0) }
  }

  private func lend(_ bytes: [UInt8], of owner: UInt32, isEager: Bool, to read: Reading) -> Permit? {
    guard halfBytes > 0 else { return nil }
    let key = CacheTable.Key(bytes.span, of: owner)
    return withStripe(of: key) { stripe in
      guard !stripe.lend(key, bytes.span, to: read), stripe.wants(key, isEager: isEager) else { return nil }
      return Permit(key: key, bytes: bytes, writeCount: stripe.writeCount)
    }
  }

  package struct Counters: Sendable {
    /// Questions that were answered.
    package var hits: UInt64 = 0
    /// Questions that were not.
    package var misses: UInt64 = 0
    package var bytes = 0
  }

  package var counters: Counters {
    var counters = Counters(bytes: ranges.byteCount + spanBudget.used.load(ordering: .relaxed))
    for stripe in stripes {
      stripe.state.withLock { state in
        counters.hits += state.hits
        counters.misses += state.misses
        counters.bytes += state.byteCount
      }
    }
    return counters
  }
}
