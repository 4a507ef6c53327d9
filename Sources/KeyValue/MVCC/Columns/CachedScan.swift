import Batches
import Keys
import Schema
import Storage

/// Leads a scan through the `ColumnCache`: it says which of the next keys are in columns and which the store has to give, and makes the
/// columns that the cache wants.
package struct CachedScan {
  package enum Step {
    /// - Parameter isFirst: whether the cache wants to hear of the rows (`scanned`). It is one range then.
    case stored(ArraySlice<KeyRange>, isFirst: Bool)
    /// - Parameter isKept: whether the cache has the segment.
    case columns(ColumnSegment, rows: [Int32], isKept: Bool)
  }

  private let reader: RowReader
  private let cache: ColumnCache.Part
  private let time: HybridTime
  private let positions: [Int]
  /// A read of many ranges looks rows up. It uses the columns that are there, and makes none.
  private let isScan: Bool
  /// Every search of a vector index reads many ranges, and no scan would ever make its columns. So each search makes some, around its ranges.
  private var fillsLeft: Int
  /// A short read leaves that to a thread, by giving up.
  private let isShort: Bool
  private let bounds: [KeyRange]
  private let allRanges: [KeyRange]
  /// What is left of them.
  private var ranges: ArraySlice<KeyRange>
  /// They come before `ranges`.
  private var steps: ArraySlice<Step> = []

  private static let scannedRangesMax = 64
  private static let fillsMax = 2
  private static let segmentBytesMax = 4 << 20

  /// Nil where the read has to go past the cache.
  /// - Parameter ranges: sorted and disjoint, none of them empty.
  /// - Parameter bounds: the tablet's keys.
  package init?(
    _ reader: RowReader, _ ranges: [KeyRange], within bounds: [KeyRange], columns positions: [Int], at time: HybridTime,
    isShort: Bool
  ) {
    guard let first = ranges.first, let last = ranges.last,
      reader.overlay?.leavesAlone(KeyRange(lower: first.lower, upper: last.upper)) ?? true
    else { return nil }
    (self.reader, self.ranges, self.positions, self.time) = (reader, ranges[...], positions, time)
    (self.bounds, fillsLeft) = (bounds, reader.codec.table.hasPayloads ? Self.fillsMax : 0)
    (self.isShort, allRanges) = (isShort, ranges)
    (cache, isScan) = (reader.store.rows.columns, fillsLeft == 0 && ranges.count <= Self.scannedRangesMax)
  }

  /// Where the next step begins; nil at the end.
  package var nextKey: [UInt8]? {
    switch steps.first {
    case .stored(let ranges, _): ranges.first?.lower
    case .columns(let segment, let rows, _): segment.keys[Int(rows[0])]
    case nil: ranges.first?.lower
    }
  }

  /// Nil where the next keys have no row; there may be further ones.
  package mutating func next() throws(MVCCError) -> Step? {
    if steps.isEmpty, let first = ranges.first { try plan(from: first) }
    return steps.popFirst()
  }

  /// Tells the cache what a step from the store has met.
  package func scanned(_ range: KeyRange, rowCount: Int) { cache.scanned(range, rowCount: rowCount, at: time) }

  private mutating func plan(from first: KeyRange) throws(MVCCError) {
    let stretch = cache.stretch(from: first.lower, of: allRanges, at: time)
    if fillsLeft > 0, try fill(stretch, around: first.lower) { return }
    let upper = stretch.upper
    let reach = upper.map { first.intersection(KeyRange(lower: first.lower, upper: $0)) } ?? first
    switch stretch.way {
    case .first where isScan: steps = [.stored(take(before: reach.upper), isFirst: true)]
    case .making where isScan && cache.makeRoom(for: stretch): try make(reach, positions)
    case .first, .making, .stored: steps = [.stored(take(before: upper), isFirst: false)]
    case .cached(let contents, let changed, let isWorn):
      guard let segment = contents.columns as? ColumnSegment else { preconditionFailure("columns of another kind") }
      let suffices = segment.has(positions, of: reader.codec)
      let rowCount = isScan ? segment.keys.rows(in: reach).count : 0
      var all: [Int] { segment.codec === reader.codec ? Set(segment.positions + positions).sorted() : positions }
      // A scan of a part of the span would take the columns of the rest away.
      let isWhole = isScan && reach.upper == upper && rowCount == segment.keys.count
      if isWhole, suffices ? isWorn : cache.makeRoom(for: stretch) {
        try make(reach, all)
      } else if suffices {
        serve(take(before: upper), from: segment, except: changed[...])
      } else {
        // Where the threads of a scan meet within a span, none of them ever reads all of it.
        if 2 * rowCount >= max(1, segment.keys.count), let span = keys(of: stretch, around: first.lower),
          cache.makeRoom(for: stretch)
        {
          _ = try read(span, all, rowsMin: 0)
        }
        steps = [.stored(take(before: upper), isFirst: false)]
      }
    }
  }

  /// Makes columns from the beginning of a stretch on, if it needs new ones. They may not reach the key yet.
  private mutating func fill(_ stretch: ColumnCache.Stretch, around key: [UInt8]) throws(MVCCError) -> Bool {
    switch stretch.way {
    case .stored: return false
    case .cached(let contents, _, let isWorn):
      if !isWorn, (contents.columns as? ColumnSegment)?.has(positions, of: reader.codec) == true { return false }
    case .first, .making: break
    }
    if isShort { throw .tooManyVersions }
    guard let span = keys(of: stretch, around: key), cache.makeRoom(for: stretch) else { return false }
    fillsLeft -= 1
    _ = try read(span, positions, rowsMin: 0)
    return true
  }

  /// Those in the tablet, and in the relation of a key.
  private func keys(of stretch: ColumnCache.Stretch, around key: [UInt8]) -> KeyRange? {
    let own = bounds.first { $0.contains(key) }?.intersection(StorageID(startOf: key).wholeRange)
    return own.map { $0.intersection(KeyRange(lower: stretch.lower, upper: stretch.upper ?? $0.upper)) }
  }

  /// Takes the keys below a bound off the ranges.
  private mutating func take(before bound: [UInt8]?) -> ArraySlice<KeyRange> {
    guard let bound else { return exchange(&ranges, with: []) }
    var taken: ArraySlice<KeyRange> = []
    while let first = ranges.first, KeyRange.isLess(first.lower, bound) {
      if KeyRange.isLess(bound, first.upper) {
        taken.append(KeyRange(lower: first.lower, upper: bound))
        ranges[ranges.startIndex].lower = bound
      } else {
        taken.append(ranges.removeFirst())
      }
    }
    return taken
  }

  /// The changed documents come from the store, each at its place in the order.
  private mutating func serve(
    _ parts: ArraySlice<KeyRange>, from segment: ColumnSegment, except changed: ArraySlice<[UInt8]>
  ) {
    var (rows, changed): ([Int32], ArraySlice<[UInt8]>) = ([], changed)
    func add(_ range: KeyRange) {
      let more = [Int32](rows: segment.keys.rows(in: range))
      if rows.isEmpty { rows = more } else { rows += more }
    }
    for var part in parts {
      while let document = changed.first, KeyRange.isLess(document, part.upper) {
        changed.removeFirst()
        guard part.contains(document) else { continue }
        add(KeyRange(lower: part.lower, upper: document))
        if !rows.isEmpty { steps.append(.columns(segment, rows: exchange(&rows, with: []), isKept: true)) }
        part.lower = KeyRange.successor(ofPrefix: document) ?? part.upper
        steps.append(.stored([KeyRange(lower: document, upper: part.lower)], isFirst: false))
      }
      add(part)
    }
    if !rows.isEmpty { steps.append(.columns(segment, rows: rows, isKept: true)) }
  }

  /// Serves the first rows of a range from new columns.
  private mutating func make(_ range: KeyRange, _ positions: [Int]) throws(MVCCError) {
    let (segment, upper, isKept) = try read(range, positions, rowsMin: cache.settings.rows.lowerBound)
    _ = take(before: upper)
    if segment.keys.count > 0 {
      steps = [.columns(segment, rows: [Int32](rows: 0..<segment.keys.count), isKept: isKept)]
    }
  }

  private func read(_ range: KeyRange, _ positions: [Int], rowsMin: Int) throws(MVCCError)
    -> (segment: ColumnSegment, upper: [UInt8], isKept: Bool)
  {
    try uncharged { () throws(MVCCError) in try fill(range, positions, rowsMin: rowsMin) }
  }

  /// Reads the first rows of a range into a segment, and offers that to the cache.
  private func fill(_ range: KeyRange, _ positions: [Int], rowsMin: Int) throws(MVCCError)
    -> (segment: ColumnSegment, upper: [UInt8], isKept: Bool)
  {
    let (settings, watch) = (cache.settings, cache.watch(range))
    defer { cache.end(watch) }
    var scan = try RowScan(reader.store, range, at: time, meetsTombstones: true)
    scan.newerWanted = settings.changesMax + 1
    var (rows, keys, span) = (PackedRows(reader.codec), Texts(), range)
    var isFull: Bool { keys.count == settings.rows.upperBound || rows.byteCount >= Self.segmentBytesMax }
    while try scan.next() {
      if isFull {
        span.upper = scan.documentKey
        break
      }
      try scan.copy(to: &rows)
      scan.documentKey.withUnsafeBufferPointer { keys.append(utf8: $0) }
    }
    let segment: ColumnSegment
    do { segment = try ColumnSegment(rows, keys: SegmentKeys(keys), positions: positions, reader.codec) } catch {
      throw .unreadableRow(of: reader.codec, error)
    }
    var isKept = false
    if isFull || keys.count >= rowsMin {
      let contents = ColumnCache.Contents(segment, byteCount: segment.byteCount, since: scan.unchangedSince)
      isKept = cache.keep(contents, of: span, newer: scan.newer.filter(span.contains), under: watch)
    } else {
      cache.forget(span)
    }
    return (segment, span.upper, isKept)
  }
}
