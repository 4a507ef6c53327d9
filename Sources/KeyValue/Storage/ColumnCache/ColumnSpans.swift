import Coding
import Keys
import Mutants

/// What the `ColumnCache` knows of one store.
struct ColumnSpans: Sendable {
  typealias Range = Keys.KeyRange

  /// Keys that a scan has read.
  private struct Span {
    var range: Range
    /// Nil where it waits for a scan to make them.
    var contents: ColumnCache.Contents?
    /// The documents that have been written since the contents were made, in key order.
    var changed: [[UInt8]] = []
    /// How often scans have read one of them.
    var detours = 0
    /// Set once writes have taken its contents.
    var writes: Writes?
    /// The time of its last scan, and the cache's clock at that scan and at the one before.
    var time: HybridTime
    var used: UInt64
    var usedBefore: UInt64

    var byteCount: Int { 256 + range.lower.count + range.upper.count + (contents?.byteCount ?? 0) }
    var isFresh: Bool { contents == nil && writes == nil }
  }

  private struct Writes {
    /// Since the last scan.
    var count = 0
    var hull: Range?
    /// The keys that were written too often between the last two scans for columns to pay.
    var busy: Range?

    mutating func add(_ document: [UInt8]) {
      let range = Range(lower: document, upper: Range.successor(ofPrefix: document) ?? Range.everything.upper)
      count += 1
      hull = Range(
        lower: hull.flatMap { $0.lower.isBefore(range.lower) ? $0.lower : nil } ?? range.lower,
        upper: hull.flatMap { range.upper.isBefore($0.upper) ? $0.upper : nil } ?? range.upper)
    }
  }

  /// Ascending and disjoint.
  private var spans: [Span] = []
  private(set) var byteCount = 0
  /// One that has met too many writes is gone.
  var watches: [UInt64: (range: Range, written: [[UInt8]])] = [:]
  /// The contents that spans have lost, for the caller to free.
  var dropped: [ColumnCache.Contents] = []

  private static let watchedWritesMax = 4_096
  /// To make a span's columns takes as long as this many times its most changes take a scan.
  private static let detoursForEachChange = 8

  var isEmpty: Bool { spans.isEmpty && watches.isEmpty }
  var uses: [(used: UInt64, byteCount: Int)] { spans.map { ($0.used, $0.byteCount) } }

  // MARK: Scans

  mutating func stretch(
    from key: [UInt8], of ranges: [Range], at time: HybridTime, now: UInt64, _ settings: ColumnCache.Settings
  )
    -> ColumnCache.Stretch
  {
    let index = spans.partitionPoint { !key.isBefore($0.range.upper) }
    guard index < spans.count, !key.isBefore(spans[index].range.lower) else {
      let (lower, upper) = (index > 0 ? spans[index - 1].range.upper : [], spans.dropFirst(index).first?.range.lower)
      return .init(way: .first, lower: lower, upper: upper)
    }
    if spans[index].time != time {
      (spans[index].time, spans[index].usedBefore) = (time, spans[index].used)
      spans[index].writes = spans[index].writes.map { Writes(busy: $0.count > settings.changesMax ? $0.hull : nil) }
    }
    spans[index].used = now
    for document in spans[index].changed where ranges.contains(document) { spans[index].detours += 1 }
    let span = spans[index]
    func stretch(_ way: ColumnCache.Way, to upper: [UInt8]) -> ColumnCache.Stretch {
      ColumnCache.Stretch(way: way, lower: span.range.lower, upper: upper, usedBefore: span.usedBefore)
    }
    if let contents = span.contents {
      let isWorn = span.detours > Self.detoursForEachChange * settings.changesMax
      let serves = contents.since <= time || !Rule.columnsServeOnlyLaterReads.holds
      return stretch(serves ? .cached(contents, changed: span.changed, isWorn: isWorn) : .stored, to: span.range.upper)
    }
    guard let busy = span.writes?.busy?.intersection(span.range), key.isBefore(busy.upper), !busy.isEmpty else {
      return stretch(.making, to: span.range.upper)
    }
    return key.isBefore(busy.lower) ? stretch(.making, to: busy.lower) : stretch(.stored, to: busy.upper)
  }

  /// - Parameter isLarge: whether it has rows enough for a span of its own.
  mutating func add(scanned range: Range, isLarge: Bool, at time: HybridTime, now: UInt64) {
    let overlapping = indexes(overlapping: range)
    guard overlapping.isEmpty, !range.isEmpty else { return }
    var (first, end, whole) = (overlapping.lowerBound, overlapping.lowerBound, range)
    if first > 0, spans[first - 1].isFresh, spans[first - 1].range.upper == range.lower {
      first -= 1
      whole.lower = spans[first].range.lower
    }
    if end < spans.count, spans[end].isFresh, spans[end].range.lower == range.upper {
      whole.upper = spans[end].range.upper
      end += 1
    }
    if isLarge || first < end {
      replace(first..<end, with: [Span(range: whole, time: time, used: now, usedBefore: now)])
    }
  }

  /// Takes the place of what it overlaps. The rest of a span that it cuts has no contents.
  mutating func add(
    _ contents: ColumnCache.Contents, of range: Range, changed: [[UInt8]], now: UInt64, _ settings: ColumnCache.Settings
  ) {
    let overlapping = indexes(overlapping: range)
    let before = overlapping.first.flatMap { rest(of: $0, Range(lower: spans[$0].range.lower, upper: range.lower)) }
    let behind = overlapping.last.flatMap { rest(of: $0, Range(lower: range.upper, upper: spans[$0].range.upper)) }
    let new = Span(range: range, contents: contents, time: contents.since, used: now, usedBefore: now)
    replace(overlapping, with: [before, new, behind].compactMap { $0 })
    for document in changed { note(document, in: overlapping.lowerBound + (before == nil ? 0 : 1), settings) }
  }

  private func rest(of index: Int, _ range: Range) -> Span? {
    var span = spans[index]
    (span.range, span.contents, span.changed) = (range, nil, [])
    return range.isEmpty ? nil : span
  }

  /// Of the spans that have some of these keys.
  func contentBytes(in range: Range) -> Int {
    spans[indexes(overlapping: range)].reduce(0) { $0 + ($1.contents?.byteCount ?? 0) }
  }

  /// Removes a span of just these keys.
  mutating func forget(_ range: Range) {
    let found = indexes(overlapping: range)
    if found.count == 1, spans[found.lowerBound].range == range { replace(found, with: []) }
  }

  mutating func evict(usedBefore limit: UInt64) { replace(spans.indices, with: spans.filter { $0.used >= limit }) }

  // MARK: Writes

  mutating func wrote(_ batch: WriteBatch, _ settings: ColumnCache.Settings) {
    guard Rule.writesChangeColumns.holds else { return }
    let bytes = batch.bytes
    for change in batch.changes where change.family == .regular {
      let key = bytes.span.extracting(change.start + 1..<change.start + change.keyCount)
      if VersionedKey.isReserved(key) { continue }
      let document = key.extracting(droppingLast: VersionedKey.suffixByteCount)
      if !watches.isEmpty { watch(Array(copying: document)) }
      if let index = index(around: document), !spans[index].isFresh {
        note(Array(copying: document), in: index, settings)
      }
    }
  }

  private mutating func watch(_ document: [UInt8]) {
    for number in watches.keys.filter({ watches[$0]?.range.contains(document) == true }) {
      watches[number]?.written.append(document)
      if watches[number]?.written.count == Self.watchedWritesMax { watches[number] = nil }
    }
  }

  private mutating func note(_ document: [UInt8], in index: Int, _ settings: ColumnCache.Settings) {
    guard let contents = spans[index].contents else { return spans[index].writes?.add(document) ?? () }
    let place = spans[index].changed.partitionPoint { $0.isBefore(document) }
    if spans[index].changed.dropFirst(place).first == document { return }
    spans[index].changed.insert(document, at: place)
    guard spans[index].changed.count > settings.changesMax else { return }
    var writes = Writes()
    for changed in spans[index].changed { writes.add(changed) }
    (spans[index].contents, spans[index].changed, spans[index].writes) = (nil, [], writes)
    byteCount -= contents.byteCount
    dropped.append(contents)
  }

  // MARK: The list

  private func index(around key: Swift.Span<UInt8>) -> Int? {
    let place = binarySearch(in: 0..<spans.count) {
      let upper = spans[$0].range.upper
      return !key.isBefore(upper.span)
    }
    guard place < spans.count else { return nil }
    let lower = spans[place].range.lower
    return key.isBefore(lower.span) ? nil : place
  }

  private func indexes(overlapping range: Range) -> Swift.Range<Int> {
    let first = spans.partitionPoint { !range.lower.isBefore($0.range.upper) }
    return first..<max(first, spans.partitionPoint { $0.range.lower.isBefore(range.upper) })
  }

  private mutating func replace(_ indexes: Swift.Range<Int>, with new: [Span]) {
    byteCount += new.reduce(0) { $0 + $1.byteCount } - spans[indexes].reduce(0) { $0 + $1.byteCount }
    dropped += spans[indexes].compactMap(\.contents)
    spans.replaceSubrange(indexes, with: new)
  }
}
