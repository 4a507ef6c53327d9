import Coding
import Keys
import Storage
import Values

/// Reads rows of one table as of a time, out of their versions in a store. A class, since a copy would cost more than a read from
/// the row cache.
package final class RowReader: Sendable {
  package let store: any Store
  package let codec: RowCodec
  /// Versions that only readers before this time could tell apart may be gone from the store.
  package let historyCutoff: HybridTime
  /// What the reading transaction has written itself: it sees that instead of what is stored.
  package let overlay: OverlayView?
  /// A look at `overlay` copies it, even where it is nil.
  private let hasOverlay: Bool

  package init(store: any Store, codec: RowCodec, historyCutoff: HybridTime, overlay: OverlayView? = nil) {
    self.store = store
    self.codec = codec
    self.historyCutoff = historyCutoff
    hasOverlay = overlay != nil
    self.overlay = overlay
  }

  /// - Throws: "snapshot too old" (72000) if a read at this time could miss what history collection took.
  package func requireHistory(at time: HybridTime) throws(MVCCError) {
    guard time >= historyCutoff else { throw .statement(.snapshotTooOld) }
  }

  /// Asked when a read is over: it uses several cursors, and history may have been collected between two of them.
  /// - Throws: "snapshot too old" (72000) if that can have taken a version away that the read should have met.
  package func requireUncollected(at time: HybridTime) throws(MVCCError) {
    guard time >= store.historyCutoff else { throw .statement(.snapshotTooOld) }
  }

  /// The row at a document key: its newest version at or before the read's time. One seek, past the bloom filters.
  /// - Parameter columns: positions of the columns to unpack, or nil for all; the others are NULL in the row.
  package func get(
    _ documentKey: [UInt8], at time: HybridTime, columns: [Int]? = nil
  ) throws(MVCCError) -> Row? {
    var row = Row(nulls: codec.columnCount)
    return try get(documentKey, at: time, columns: columns, into: &row) ? row : nil
  }

  /// As the other `get`, into a row that is used again; whether there is one.
  package func get(
    _ documentKey: [UInt8], at time: HybridTime, columns: [Int]?, into row: inout Row
  ) throws(MVCCError) -> Bool {
    if hasOverlay, let own = try ownWrite(of: documentKey) {
      return try codec.unpack(own, columns: columns, into: &row)
    }
    try requireHistory(at: time)
    do throws(StorageError) {
      let remembered = try cached(documentKey, isEager: true, at: time, columns: columns, into: &row)
      if let found = remembered.isRow { return found }
      var cursor = try store.documentCursor(.regular)
      try cursor.seek(toVersionOf: documentKey, notAfter: remembered.seekTime(time))
      if remembered.brings(cursor, to: store.rows, time) {
        try cursor.seek(toVersionOf: documentKey, notAfter: time)
      }
      return try version(under: cursor, columns: columns, into: &row)
    } catch {
      throw .storage(error)
    }
  }

  /// What lies over the stored versions of a document: what the reading transaction has written itself, in memory or
  /// spilled, and beneath that what others have written and is stored elsewhere, or not yet.
  private func ownWrite(of documentKey: [UInt8]) throws(MVCCError) -> DocumentWrite? {
    guard let overlay else { return nil }
    if let own = overlay[documentKey] { return own }
    guard overlay.hasIntents(of: documentKey) else { return overlay.beneath[documentKey] }
    do throws(StorageError) {
      var cursor = try store.documentCursor(.intents)
      return try overlay.write(of: documentKey, by: &cursor)
    } catch {
      throw .storage(error)
    }
  }

  /// Cursors for the `get` of one document after the other.
  package func documentCursor() throws(MVCCError) -> DocumentCursor {
    do throws(StorageError) {
      // First the intents: what is resolved in between is met twice then, never missed.
      return DocumentCursor(intents: overlay?.hasIntents == true ? try store.documentCursor(.intents) : nil)
    } catch {
      throw .storage(error)
    }
  }

  /// The same for these ascending keys.
  package func documentCursor(over keys: [[UInt8]]) throws(MVCCError) -> DocumentCursor {
    var cursor = try documentCursor()
    if keys.count >= RowSweep.keysMin {
      do { try cursor.beginSweep(over: keys, in: store) } catch { throw .storage(error) }
    }
    return cursor
  }

  /// The same for the keys of new rows, most of which have no document.
  package func documentCursor(forNewRows count: Int, from firstKey: [UInt8]?, before end: [UInt8]) throws(MVCCError)
    -> DocumentCursor
  {
    var cursor = try documentCursor()
    if count >= FreeKeys.keysMin {
      var free = FreeKeys(before: end)
      do { if let firstKey { _ = try free.contains(firstKey, in: store) } } catch { throw .storage(error) }
      cursor.free = free
    }
    return cursor
  }

  /// As the other `get`, by a cursor that has been at other documents before and can go to more of them.
  package func get(
    _ documentKey: [UInt8], by cursor: inout DocumentCursor, at time: HybridTime, columns: [Int]?,
    into row: inout Row
  ) throws(MVCCError) -> Bool {
    if let own = overlay?[documentKey] { return try codec.unpack(own, columns: columns, into: &row) }
    let own: DocumentWrite?
    do { own = try cursor.write(of: documentKey, over: overlay) } catch { throw .storage(error) }
    if let own { return try codec.unpack(own, columns: columns, into: &row) }
    do throws(StorageError) {
      if try cursor.free?.contains(documentKey, in: store) ?? false { return false }
      if var sweep = cursor.sweep.take() {
        var isThere = try sweep.find(documentKey, notAfter: time)
        if isThere { isThere = try codec.unpack(sweep.cursor, columns: columns, into: &row) }
        if sweep.isWorthwhile { cursor.sweep = consume sweep }
        return isThere
      }
      let remembered = try cached(documentKey, isEager: false, at: time, columns: columns, into: &row)
      if let found = remembered.isRow { return found }
      // A cursor that began before the permit was given may have missed a write that the permit does not count.
      if remembered.permits { cursor.renew() }
      try cursor.seek(toVersionOf: documentKey, notAfter: remembered.seekTime(time), in: store)
      if remembered.brings(cursor.versions!, to: store.rows, time) {
        try cursor.seek(toVersionOf: documentKey, notAfter: time, in: store)
      }
      return try version(under: cursor.versions!, columns: columns, into: &row)
    } catch {
      throw .storage(error)
    }
  }

  /// The cursor stands on the newest version that the read sees, if there is one.
  private func version(
    under cursor: borrowing Cursor, columns: [Int]?, into row: inout Row
  ) throws(StorageError) -> Bool {
    guard cursor.isValid else { return false }
    return try codec.unpack(cursor, columns: columns, into: &row)
  }

  /// Unpacks what the row cache has of a document, if that is what the read needs: the newest version is no later than its time.
  private func cached(
    _ documentKey: [UInt8], isEager: Bool, at time: HybridTime, columns: [Int]?, into row: inout Row
  ) throws(StorageError) -> Remembered {
    if hasOverlay, overlay?.allowsCaches == false { return Remembered() }
    var isRow: Bool?
    var failure: CodingError?
    let permit = store.rows.lend(documentKey, isEager: isEager) { written, _, value in
      guard written <= time else { return }
      do throws(CodingError) {
        isRow = try codec.unpack(value, at: documentKey.span, columns: columns, into: &row)
      } catch { failure = error }
    }
    if let failure { throw .corruptRow(at: documentKey, failure) }
    return Remembered(isRow: isRow, permit: permit)
  }
}

/// What the row cache has told a read.
private struct Remembered {
  /// Nil where the read has to ask the store.
  var isRow: Bool?
  var permit: RowCache.Permit?

  /// Whether the cache wants to have the newest version.
  var permits: Bool { permit != nil }

  /// Where to look in the store: for the newest version of all, if the cache wants to have it.
  func seekTime(_ time: HybridTime) -> HybridTime { permits ? .max : time }

  /// Brings the newest version, under the cursor, to the cache that has asked for it.
  /// - Returns: whether the read must not see that one, so that it has to look for another.
  func brings(_ cursor: borrowing Cursor, to rows: RowCache.Part, _ readTime: HybridTime) -> Bool {
    guard let permit, cursor.isValid, let time = VersionedKey.time(of: cursor.keySpan),
      let writeID = VersionedKey.writeID(of: cursor.keySpan)
    else { return false }
    rows.keep(NewestVersion(time: time, writeID: writeID, value: cursor.value), by: permit)
    return time > readTime
  }
}

/// Goes from document to document: among what is stored, and among the intents.
package struct DocumentCursor: ~Copyable {
  /// Nil until it is needed: often the row cache has all.
  fileprivate var versions: Cursor?
  /// Nil where the read looks for none.
  private var intents: Cursor?
  /// Set where most documents are expected not to be there.
  var free: FreeKeys?
  /// Set where many documents are asked for in ascending order.
  fileprivate var sweep: RowSweep?

  init(intents: consuming Cursor?) {
    versions = nil
    self.intents = intents
  }

  /// Prepares for many documents that are asked for in ascending order.
  mutating func beginSweep(over keys: [[UInt8]], in store: any Store) throws(StorageError) {
    let end = KeyRange.successor(ofPrefix: keys[keys.count - 1])
    // A large statement has spilled the rows before these. One seek tells that for all of them.
    if intents != nil, try !store.cursor(.intents, lower: keys[0], upper: end, pointPrefix: nil).isValid {
      intents = nil
    }
    sweep = try RowSweep(over: keys, in: store)
  }

  /// The next seek is in the contents as of then.
  fileprivate mutating func renew() { versions = nil }

  fileprivate mutating func seek(
    toVersionOf document: [UInt8], notAfter time: HybridTime, in store: any Store
  ) throws(StorageError) {
    if versions == nil { versions = try store.documentCursor(.regular) }
    try versions!.seek(toVersionOf: document, notAfter: time)
  }

  /// What lies over the versions of a document and is not in memory of the reading transaction.
  mutating func write(of documentKey: [UInt8], over overlay: OverlayView?) throws(StorageError) -> DocumentWrite? {
    guard let overlay else { return nil }
    guard intents != nil, overlay.hasIntents(of: documentKey) else { return overlay.beneath[documentKey] }
    return try overlay.write(of: documentKey, by: &intents!)
  }
}

extension OverlayView {
  /// A resolution removes committed intents from the store a moment before the caches have their versions. A read on another
  /// thread would miss both.
  var allowsCaches: Bool { committed.isEmpty }

  /// Whether a scan of a range sees the stored versions and nothing else.
  func leavesAlone(_ range: KeyRange) -> Bool {
    allowsCaches && writes(in: range).isEmpty && spilled?.range.intersection(range).isEmpty != false
  }

  var hasIntents: Bool { spilled != nil || !committed.isEmpty }

  fileprivate func hasIntents(of documentKey: [UInt8]) -> Bool {
    spilled?.range.contains(documentKey) == true || committed.contains { $0.range.contains(documentKey) }
  }

  /// The transaction's own intent of a document before what others have written.
  fileprivate func write(of documentKey: [UInt8], by cursor: inout Cursor) throws(StorageError) -> DocumentWrite? {
    if let spilled, spilled.range.contains(documentKey), let own = try spilled.write(of: documentKey, by: &cursor) {
      return own
    }
    if let other = beneath[documentKey] { return other }
    for writes in committed where writes.range.contains(documentKey) {
      if let other = try writes.write(of: documentKey, by: &cursor) { return other }
    }
    return nil
  }
}

extension RowReader {
  /// What became of the rows that were at some keys at a time, by the stored versions. Rows that were kept are left out.
  /// Many keys take one pass, which skips the files that are older than the time.
  package func fates(of documentKeys: [[UInt8]], after time: HybridTime) throws(MVCCError) -> [[UInt8]: RowFate] {
    let isSweep = documentKeys.count >= RowSweep.keysMin
    var unsure = documentKeys
    if !isSweep {
      unsure.removeAll { if case .known(let newest) = store.rows.look(up: $0) { newest.time <= time } else { false } }
    }
    if unsure.isEmpty { return [:] }
    unsure.sort { KeyRange.isLess($0, $1) }
    var fates: [[UInt8]: RowFate] = [:]
    do throws(StorageError) {
      var cursor =
        isSweep
        ? try store.cursor(
          versionsAfter: time, lower: unsure[0],
          upper: KeyRange.successor(ofPrefix: unsure[unsure.count - 1]) ?? KeyRange.everything.upper)
        : try store.documentCursor(.regular)
      for key in unsure {
        if !isSweep {
          try cursor.seek(toVersionOf: key, notAfter: .max)
        } else if !cursor.isValid {
          break
        } else if try !cursor.step(to: key, stepsMax: RowSweep.stepsBeforeSeek) {
          try cursor.seek(to: key)
        }
        // The newest version comes first, and the oldest one that ends a row decides.
        while cursor.isValid, VersionedKey.isVersion(cursor.keySpan, of: key),
          let written = VersionedKey.time(of: cursor.keySpan), written > time
        {
          if case let fate = VersionTag.fate(cursor.valueSpan), fate != .kept { fates[key] = fate }
          try cursor.next()
        }
      }
    } catch {
      throw .storage(error)
    }
    return fates
  }

  /// Whether a key is free because another transaction has given its row another one.
  package func isVacated(_ documentKey: [UInt8]) throws(MVCCError) -> Bool {
    if let other = try ownWrite(of: documentKey), other.fate == .moved { return true }
    do throws(StorageError) {
      let cursor = try store.versions(.regular, of: documentKey)
      return cursor.isValid && VersionTag.fate(cursor.valueSpan) == .moved
        && cursor.valueSpan[0] == VersionTag.tombstone
    } catch {
      throw .storage(error)
    }
  }

  /// Whether the reading transaction has written a document with a later statement than this one.
  package func hasOwnWrite(of documentKey: [UInt8], after statement: UInt32) throws(MVCCError) -> Bool {
    if let last = overlay?.lastStatement(writing: documentKey) { return last > statement }
    guard var later = overlay?.spilled, later.range.contains(documentKey) else { return false }
    later.drop(after: 0, through: statement)
    do throws(StorageError) {
      var cursor = try store.documentCursor(.intents)
      return try later.write(of: documentKey, by: &cursor) != nil
    } catch {
      throw .storage(error)
    }
  }

  /// The time of the newest version of a document, tombstones included; nil if it was never written.
  package func newestTime(of documentKey: [UInt8]) throws(MVCCError) -> HybridTime? {
    do throws(StorageError) {
      if case .known(let newest) = store.rows.look(up: documentKey) { return newest.time }
      let cursor = try store.versions(.regular, of: documentKey)
      guard cursor.isValid else { return nil }
      guard let time = VersionedKey.time(of: cursor.keySpan) else {
        throw .corrupt("a version's key is too short")
      }
      return time
    } catch {
      throw .storage(error)
    }
  }
}

extension RowCodec {
  /// Unpacks a write that is not stored yet; false if it deletes the document.
  func unpack(_ write: DocumentWrite, columns: [Int]?, into row: inout Row) throws(MVCCError) -> Bool {
    guard let packed = write.packedRow else { return false }
    let key = write.documentKey
    do throws(CodingError) { try decode(packed.span, at: key.span, columns: columns, into: &row) } catch {
      throw .storage(.corrupt("a row of a transaction cannot be read: \(error)"))
    }
    return true
  }

  /// Unpacks the version under the cursor; false if it is a tombstone.
  func unpack(
    _ cursor: borrowing Cursor, columns: [Int]?, into row: inout Row
  ) throws(StorageError) -> Bool {
    do throws(CodingError) {
      return try unpack(cursor.valueSpan, at: cursor.keySpan, columns: columns, into: &row)
    } catch {
      throw .corruptRow(at: cursor.key, error)
    }
  }

  /// Unpacks a stored version; false if it is a tombstone.
  func unpack(_ value: Span<UInt8>, at key: Span<UInt8>, columns: [Int]?, into row: inout Row) throws(CodingError)
    -> Bool
  {
    switch value.isEmpty ? nil : value[0] {
    case VersionTag.tombstone: return false
    case VersionTag.row, VersionTag.rowAfterMove, VersionTag.rowAfterDelete:
      try decode(value.extracting(1...), at: key, columns: columns, into: &row)
      return true
    default: throw .malformed(what: "tag of a version")
    }
  }

  @inline(__always)
  private func decode(_ packed: Span<UInt8>, at key: Span<UInt8>, columns: [Int]?, into row: inout Row)
    throws(CodingError)
  {
    if hasPartitions { return try codec(at: key).decode(packed, columns: columns, into: &row) }
    try decode(packed, columns: columns, into: &row)
  }
}

extension StorageError {
  static func corruptRow(at key: [UInt8], _ error: CodingError) -> StorageError {
    .corrupt("the row at key \(key.map { String($0, radix: 16) }.joined(separator: " ")): \(error)")
  }
}
