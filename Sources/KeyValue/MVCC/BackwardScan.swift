import Keys
import Storage
import Values

/// Walks the documents of a key range from the last to the first, as a read at one time sees them.
///
/// Going backward, a cursor meets the versions of a document oldest first, so the last one that is not too new counts. A document
/// with many versions, an intent or a write of the reading transaction is looked up by its key instead.
package struct BackwardScan: ~Copyable {
  private static let stepsBeforeLookup = 4

  private let reader: RowReader
  private let time: HybridTime
  private var ownWrites: ArraySlice<DocumentWrite>
  /// Nil where the read sees no intents.
  private let intents: Place?
  private let versions: Place
  /// Nil where the read must not use the store's caches.
  private var dead: DeadRun?
  /// The key and the value of the latest document. Each document uses their memory again.
  private var current: [UInt8] = []
  private var seen: [UInt8] = []
  /// Versions looked at, for budgets.
  package private(set) var versionCount = 0

  package init(_ reader: RowReader, _ range: KeyRange, at time: HybridTime) throws(MVCCError) {
    // First the intents: a write that is resolved in between is then met twice, never missed.
    let intents = reader.overlay?.hasIntents == true ? try Place.lastIntent(in: range, reader.store) : nil
    let versions = try Place.last(of: RowScan.versions(reader.store, range, at: time, reader.overlay, isAtEnd: true))
    self.reader = reader
    self.time = time
    self.intents = intents
    self.versions = versions
    ownWrites = reader.overlay?.writes(in: range) ?? []
    if reader.overlay?.allowsCaches ?? true {
      dead = DeadRun(reader.store, to: range.lower, at: time, isBackward: true)
    }
  }

  /// Moves to the previous document, and unpacks its row if the read sees one. Nil at the start of the range.
  package mutating func previous(columns: [Int], into row: inout Row) throws(MVCCError) -> (
    documentKey: [UInt8], isRow: Bool
  )? {
    let overlaid = Self.greater(ownWrites.last?.documentKey, intents?.document)
    if let next = Self.greater(overlaid, versions.document) { current.assign(span: next.span) } else { return nil }
    let key = current
    let isRow = try leave(key, isOverlaid: key == overlaid, columns: columns, into: &row)
    if isRow || key == overlaid {
      dead?.end()
    } else {
      do throws(StorageError) {
        if let next = try dead?.pass(key, counting: &versionCount) { try versions.jump(before: next) }
      } catch {
        throw .storage(error)
      }
    }
    return (key, isRow)
  }

  /// Goes before a document.
  /// - Returns: whether the read sees a row of it.
  private mutating func leave(
    _ key: [UInt8], isOverlaid: Bool, columns: [Int], into row: inout Row
  ) throws(MVCCError) -> Bool {
    do throws(StorageError) {
      if !isOverlaid, let isRow = try stepOver(key, columns: columns, into: &row) { return isRow }
      if ownWrites.last?.documentKey == key { ownWrites.removeLast() }
      try intents?.leave(key)
      try versions.leave(key)
    } catch {
      throw .storage(error)
    }
    versionCount += 1
    return try reader.get(key, at: time, columns: columns, into: &row)
  }

  /// - Returns: whether the read sees a row; nil where the document has too many versions to step over.
  private mutating func stepOver(_ key: [UInt8], columns: [Int], into row: inout Row) throws(StorageError) -> Bool? {
    var isSeen = false
    var steps = 0
    while versions.isOn(key) {
      if steps == Self.stepsBeforeLookup { return nil }
      steps += 1
      versionCount += 1
      if versions.time <= time {
        versions.copyValue(to: &seen)
        isSeen = true
      }
      try versions.stepBack()
    }
    guard isSeen else { return false }
    do { return try reader.codec.unpack(seen.span, at: key.span, columns: columns, into: &row) } catch {
      throw .corruptRow(at: key, error)
    }
  }

  private static func greater(_ a: [UInt8]?, _ b: [UInt8]?) -> [UInt8]? {
    guard let a, let b else { return a ?? b }
    return KeyRange.isLess(a, b) ? b : a
  }
}

/// A cursor that goes backward, with the version that it stands on.
private final class Place {
  private var cursor: Cursor
  /// Nil before the first key.
  private(set) var document: [UInt8]?
  private(set) var time = HybridTime.zero

  private init(_ cursor: consuming Cursor) { self.cursor = cursor }

  static func lastIntent(in range: KeyRange, _ store: any Store) throws(MVCCError) -> Place {
    let cursor: Cursor
    do { cursor = try store.cursorAtEnd(.intents, lower: range.lower, upper: range.upper) } catch {
      throw .storage(error)
    }
    return try last(of: cursor)
  }

  /// - Parameter cursor: at the end of its range.
  static func last(of cursor: consuming Cursor) throws(MVCCError) -> Place {
    let place = Place(cursor)
    do throws(StorageError) {
      try place.land()
      return place
    } catch {
      throw .storage(error)
    }
  }

  func isOn(_ key: [UInt8]) -> Bool { document.map { KeyRange.isEqual($0, key) } ?? false }

  func copyValue(to bytes: inout [UInt8]) { Self.copyValue(under: cursor, to: &bytes) }

  private static func copyValue(under cursor: borrowing Cursor, to bytes: inout [UInt8]) {
    bytes.assign(span: cursor.valueSpan)
  }

  func stepBack() throws(StorageError) {
    try cursor.previous()
    try land()
  }

  /// Goes before all versions of a document, if it stands on one of them.
  func leave(_ key: [UInt8]) throws(StorageError) {
    if isOn(key) { try jump(before: key) }
  }

  func jump(before key: [UInt8]) throws(StorageError) {
    try cursor.seek(before: key)
    try land()
  }

  private func land() throws(StorageError) {
    var key = document.take() ?? []
    guard cursor.isValid else { return }
    time = try Self.time(under: cursor, document: &key)
    document = key
  }

  private static func time(under cursor: borrowing Cursor, document: inout [UInt8]) throws(StorageError) -> HybridTime {
    let key = cursor.keySpan
    guard let time = VersionedKey.time(of: key) else { throw .corrupt("a version's key is too short") }
    document.assign(span: key.extracting(droppingLast: VersionedKey.suffixByteCount))
    return time
  }
}
