import Keys

/// Follows a scan through consecutive deleted documents, and tells it where to jump.
///
/// The scan reports each deleted document. Within one of the store's `EmptySpans` it jumps to the span's end. After a number of
/// other deleted documents, the run is searched with a cursor of its own and recorded as a span.
package struct DeadRun {
  /// The versions that one search looks at. A longer run takes several searches, so few writes overlap each of them.
  private static let searchedVersionsMax = 1_000
  private static let stepsBeforeSeek = 8

  private let store: any Store
  private let spans: EmptySpans
  private let time: HybridTime
  private let isBackward: Bool
  /// Where the scan ends: its upper bound, or its lower bound if it goes backward.
  private var limit: [UInt8]
  /// The key from which the scan has met only deleted documents, none of them in a span.
  private var start: [UInt8]?
  private var count = 0
  private var countMin: Int
  /// Whether the scan has jumped at all.
  package private(set) var hasJumped = false

  package init(_ store: any Store, to limit: [UInt8], at time: HybridTime, isBackward: Bool) {
    self.store = store
    self.limit = limit
    self.time = time
    self.isBackward = isBackward
    spans = store.rows.emptySpans
    countMin = spans.budget.runMin
  }

  /// The scan has met a document that is not deleted.
  package mutating func end() { (start, count) = (nil, 0) }

  /// The scan goes on in another range.
  package mutating func restart(to limit: [UInt8]) {
    self.limit = limit
    end()
  }

  /// The scan has met a document that has no row at its time.
  /// - Parameter versionCount: grows by the versions that a search looks at.
  /// - Returns: a key beyond the document. No row lies between the two at the scan's time.
  package mutating func pass(_ document: [UInt8], counting versionCount: inout Int) throws(StorageError) -> [UInt8]? {
    if let stretch = spans.stretch(around: document, at: time, isBackward: isBackward) {
      // Closes the gap that a row has left which was deleted after its neighbours.
      if let start, isAhead(isBackward ? stretch.upper : stretch.lower, of: start) {
        _ = try search(from: start, counting: &versionCount)
      }
      count = 0
      return jump(to: isBackward ? stretch.lower : stretch.upper)
    }
    let first = start ?? (isBackward ? VersionedKey.end(of: document) : document)
    (start, count) = (first, count + 1)
    guard count >= countMin else { return nil }
    if let reached = try search(from: first, counting: &versionCount),
      isBackward ? !document.isBefore(reached) : document.isBefore(reached)
    {
      return jump(to: reached)
    }
    // The documents have versions after the scan's time.
    countMin *= 2
    end()
    return nil
  }

  private func isAhead(_ key: [UInt8], of other: [UInt8]) -> Bool {
    isBackward ? key.isBefore(other) : other.isBefore(key)
  }

  private mutating func jump(to key: [UInt8]) -> [UInt8] {
    (start, hasJumped) = (key, true)
    return isAhead(key, of: limit) ? limit : key
  }

  /// Records the deleted documents from a key on as a span.
  /// - Returns: the span's other end; nil where the first document is not deleted.
  private func search(from start: [UInt8], counting versionCount: inout Int) throws(StorageError) -> [UInt8]? {
    var neighbour = spans.nextEdge(from: start, at: time, isBackward: isBackward)
    if let edge = neighbour, isAhead(edge, of: limit) { neighbour = nil }
    let bound = neighbour ?? limit
    guard isAhead(bound, of: start) else { return nil }
    let watch = spans.beginWatch()
    var found: EmptySpans.EmptySpan?
    defer { spans.endWatch(watch, found: found) }
    var span = EmptySpans.EmptySpan(lower: isBackward ? bound : start, upper: isBackward ? start : bound)
    var cursor = try store.cursor(.regular, lower: span.lower, upper: span.upper, pointPrefix: nil)
    if isBackward { try cursor.seekToLast() }
    var last: [UInt8]?
    var isWhole = true
    let countMax = versionCount + Self.searchedVersionsMax
    while cursor.isValid {
      guard versionCount < countMax, let dead = try passDeleted(&cursor, counting: &versionCount) else {
        isWhole = false
        break
      }
      (span.since, span.time) = (min(span.since, dead.time), max(span.time, dead.time))
      span.deadCount += 1
      last = dead.document
    }
    // Unless it reaches the next span, it ends with its last document: the new rows of a queue then fall outside of it.
    if !isWhole || neighbour == nil {
      guard let last else { return nil }
      if isBackward { span.lower = last } else { span.upper = VersionedKey.end(of: last) }
    }
    found = span
    return isBackward ? span.lower : span.upper
  }

  /// Moves past the document under the cursor.
  /// - Returns: nil unless its newest version is a tombstone that the scan sees.
  private func passDeleted(
    _ cursor: inout Cursor, counting versionCount: inout Int
  ) throws(StorageError) -> (document: [UInt8], time: HybridTime)? {
    if VersionedKey.isReserved(cursor.keySpan) { return nil }
    let document = Array(copying: cursor.keySpan.extracting(droppingLast: VersionedKey.suffixByteCount))
    var deleted = deletionTime(under: cursor)
    var steps = 0
    repeat {
      // Versions lie newest first, so a backward cursor meets the newest one last.
      if isBackward { deleted = deletionTime(under: cursor) } else if deleted == nil { return nil }
      steps += 1
      if steps <= Self.stepsBeforeSeek {
        if isBackward { try cursor.previous() } else { try cursor.next() }
      } else if isBackward {
        try cursor.seek(to: document)
        deleted = cursor.isValid ? deletionTime(under: cursor) : nil
        try cursor.seek(before: document)
      } else {
        try cursor.seek(to: VersionedKey.end(of: document))
      }
    } while cursor.isValid && VersionedKey.isVersion(cursor.keySpan, of: document)
    versionCount += steps
    return deleted.map { (document, $0) }
  }

  /// The time of the version under the cursor, if that is a tombstone that the scan sees.
  private func deletionTime(under cursor: borrowing Cursor) -> HybridTime? {
    let value = cursor.valueSpan
    guard !value.isEmpty, value[0] == VersionTag.tombstone, let written = VersionedKey.time(of: cursor.keySpan),
      written <= time
    else { return nil }
    return written
  }
}
