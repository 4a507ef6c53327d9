import Coding
import Keys
import Storage
import Values

/// Walks the documents of a key range in order, and stops at the version of each that a read at one time sees.
///
/// Versions of a document lie newest first. Those too new are stepped over, and so are those behind the one that was
/// found; a long chain of them is jumped over by a seek.
package struct RowScan: ~Copyable {
  /// How many versions are stepped over before a seek, which costs about as much as ten steps.
  private static let stepsBeforeSeek = 8
  /// Rows that are changed often lie next to each other. Behind one whose old versions took a seek, so many are left by a
  /// seek after the first step.
  private static let seeksInAdvance = 8

  /// A range of more documents is not cached.
  private static let cachedDocumentsMax = 1_000

  private let store: any Store
  private let range: KeyRange
  /// Documents that the scan has left, and those of them that have old versions.
  private var documentCount = 0
  private var changedCount = 0
  private var cursor: Cursor
  private let time: HybridTime
  /// The reading transaction's own writes in the range.
  private var own: OwnScan
  private let hasOwn: Bool
  /// Whether the store's side stands at a row, while the transaction's own writes come first; nil where it has to go on.
  private var storedAhead: Bool?
  /// The own write that the last step stopped at, if it was one.
  private var ownHere: DocumentWrite?
  /// The document that the cursor is in.
  private var storedKey: [UInt8] = []
  private var isInsideDocument = false
  private var seeksInAdvanceLeft = 0
  /// Where a part of the range ends that the scan is restricted to.
  private var end: [UInt8]?
  private let versionsMax: Int
  /// Nil where the read must not use the store's caches.
  private var dead: DeadRun?
  /// Set before the first row of a read through committed intents.
  private var lead: DeletedLead?
  /// Versions looked at, for budgets.
  package private(set) var versionCount = 0
  /// The first documents that it has met with a version later than its time, as many as are wanted.
  private(set) var newer: [[UInt8]] = []
  var newerWanted = 0
  /// The latest of the versions that it has found, tombstones among them.
  private var latestFound = HybridTime.zero
  /// For so many further parts, `restrict` tries no steps.
  private var distantPartsLeft = 0

  /// - Parameter meetsTombstones: keeps it from the caches of ranges, which may lack them.
  package init(
    _ store: any Store, _ range: KeyRange, at time: HybridTime, overlay: OverlayView? = nil, versionsMax: Int = .max,
    meetsTombstones: Bool = false
  ) throws(MVCCError) {
    var range = range
    let lead = overlay?.soleMark.map { DeletedLead(store, from: range.lower, at: time, through: $0) }
    if let lead, !range.isEmpty { range.lower = KeyRange.isLess(lead.start, range.upper) ? lead.start : range.upper }
    let own = try Self.ownWrites(store, range, overlay)
    let cursor = try Self.versions(store, range, at: time, overlay, usesCache: !meetsTombstones)
    self.store = store
    self.range = range
    self.time = time
    self.versionsMax = versionsMax
    self.cursor = cursor
    if overlay?.allowsCaches ?? true { dead = DeadRun(store, to: range.upper, at: time, isBackward: false) }
    hasOwn = own.here != nil
    self.lead = hasOwn ? lead : nil
    self.own = own
  }

  /// A cursor over the stored versions of a range, or over as many of them as the read needs.
  static func versions(
    _ store: any Store, _ range: KeyRange, at time: HybridTime, _ overlay: OverlayView?, isAtEnd: Bool = false,
    usesCache: Bool = true
  )
    throws(MVCCError) -> Cursor
  {
    do {
      if usesCache, overlay?.allowsCaches ?? true,
        var cached = try store.cachedVersions(lower: range.lower, upper: range.upper, at: time)
      {
        if isAtEnd { try cached.seekToLast() }
        return cached
      }
      if isAtEnd { return try store.cursorAtEnd(.regular, lower: range.lower, upper: range.upper) }
      return try store.cursor(.regular, lower: range.lower, upper: range.upper, pointPrefix: nil)
    } catch {
      throw .storage(error)
    }
  }

  private static func ownWrites(
    _ store: any Store, _ range: KeyRange, _ overlay: OverlayView?
  ) throws(MVCCError) -> OwnScan {
    do { return try OwnScan.begin(store, range, overlay) } catch { throw .storage(error) }
  }

  /// Of a scan that `meetsTombstones`: from this time up to its own, a read finds the same rows as it has so far.
  var unchangedSince: HybridTime { dead?.hasJumped == true ? time : latestFound }

  /// The document of the last step.
  package var documentKey: [UInt8] { ownHere?.documentKey ?? storedKey }

  /// Moves to the next document that is there at the read's time; false at the end. Own writes stand in for what is stored.
  package mutating func next() throws(MVCCError) -> Bool {
    if !hasOwn { return try nextStored() }
    let isRow = try nextMerged()
    lead.take()?.end(before: isRow ? documentKey : range.upper, count: documentCount)
    return isRow
  }

  private mutating func nextMerged() throws(MVCCError) -> Bool {
    ownHere = nil
    while true {
      let stored: Bool
      if let storedAhead { stored = storedAhead } else { stored = try nextStored() }
      guard let write = own.here else {
        storedAhead = nil
        return stored
      }
      if stored, KeyRange.isLess(storedKey, write.documentKey) {
        storedAhead = nil
        return stored
      }
      storedAhead = stored && storedKey == write.documentKey ? nil : stored
      versionCount += 1
      guard versionCount < versionsMax else { throw .tooManyVersions }
      do { try own.next() } catch { throw .storage(error) }
      if write.packedRow != nil {
        ownHere = write
        return true
      }
    }
  }

  private mutating func nextStored() throws(MVCCError) -> Bool {
    do throws(StorageError) {
      while versionCount < versionsMax {
        if isInsideDocument { try leaveDocument() }
        guard cursor.isValid else {
          try offerToCache()
          return false
        }
        try enterDocument()
        if let end, !KeyRange.isLess(storedKey, end) {
          isInsideDocument = false
          return false
        }
        let isRow = try findRow()
        if !isRow, isInsideDocument { try passDeleted() } else { dead?.end() }
        if isRow { return true }
      }
    } catch {
      throw .storage(error)
    }
    throw .tooManyVersions
  }

  /// The cursor stands on a tombstone. Jumps over the deleted documents that follow, where the store knows of them.
  private mutating func passDeleted() throws(StorageError) {
    guard let next = try dead?.pass(storedKey, counting: &versionCount) else { return }
    isInsideDocument = false
    try cursor.seek(to: next)
  }

  /// At the end of the range: the next scans are spared its old versions, if there were many.
  private mutating func offerToCache() throws(StorageError) {
    guard end == nil, documentCount <= Self.cachedDocumentsMax, changedCount * 4 > documentCount,
      dead?.hasJumped != true
    else { return }
    changedCount = 0
    try store.offerToCache(lower: range.lower, upper: range.upper)
  }

  /// Unpacks the row that `next` stopped at.
  package func unpack(_ codec: RowCodec, columns: [Int]?, into row: inout Row) throws(MVCCError) {
    if let ownHere {
      _ = try codec.unpack(ownHere, columns: columns, into: &row)
      return
    }
    do { _ = try codec.unpack(cursor, columns: columns, into: &row) } catch { throw .storage(error) }
  }

  /// Goes on with another part of the range, behind the ones before it. Not for a transaction's own writes.
  package mutating func restrict(to part: KeyRange) throws(MVCCError) {
    precondition(!hasOwn, "a scan over own writes has one range")
    isInsideDocument = false
    end = part.upper
    dead?.restart(to: part.upper)
    let stepsMax = distantPartsLeft > 0 ? 0 : Self.stepsBeforeSeek
    distantPartsLeft = max(0, distantPartsLeft - 1)
    do throws(StorageError) {
      if try cursor.step(to: part.lower, stepsMax: stepsMax) { return }
      if stepsMax > 0 { distantPartsLeft = Self.seeksInAdvance }
      try cursor.seek(to: part.lower)
    } catch {
      throw .storage(error)
    }
  }

  /// Copies the row that `next` stopped at, as it is stored.
  package func copy(to rows: inout PackedRows) throws(MVCCError) {
    if rows.hasPartitions { rows.enter(storageOf: documentKey) }
    do throws(CodingError) {
      if let ownHere {
        if let packed = ownHere.packedRow { try rows.append(packed.span) }
      } else {
        try rows.append(cursor.valueSpan.extracting(1...))
      }
    } catch {
      throw .storage(.corruptRow(at: documentKey, error))
    }
  }

  private mutating func enterDocument() throws(StorageError) {
    try Self.copyDocument(under: cursor, to: &storedKey)
    isInsideDocument = true
  }

  private static func copyDocument(
    under cursor: borrowing Cursor, to document: inout [UInt8]
  ) throws(StorageError) {
    let key = cursor.keySpan
    guard key.count > VersionedKey.suffixByteCount else { throw .corrupt("a version's key is too short") }
    let count = key.count - VersionedKey.suffixByteCount
    // Most neighbours have keys of one length.
    guard document.count == count else { return document.assign(span: key.extracting(first: count)) }
    key.extracting(first: count).withUnsafeBytes { source in
      document.withUnsafeMutableBytes { $0.copyMemory(from: source) }
    }
  }

  /// Finds the visible version of the document; false if it has none, or if that deletes it.
  private mutating func findRow() throws(StorageError) -> Bool {
    var steps = 0
    repeat {
      versionCount += 1
      guard let written = VersionedKey.time(of: cursor.keySpan) else { throw .corrupt("a version's key is too short") }
      if written <= time {
        latestFound = max(latestFound, written)
        let value = cursor.valueSpan
        guard !value.isEmpty else { throw .corrupt("a version without a tag") }
        return value[0] != VersionTag.tombstone
      }
      lead = nil
      if steps == 0, newer.count < newerWanted { newer.append(storedKey) }
      steps += 1
      if steps <= Self.stepsBeforeSeek {
        try cursor.next()
      } else {
        try cursor.seek(
          to: VersionedKey.encode(document: storedKey, time: time, writeID: .max))
      }
    } while cursor.isValid && isOnDocument
    isInsideDocument = false
    return false
  }

  private mutating func leaveDocument() throws(StorageError) {
    isInsideDocument = false
    documentCount += 1
    let stepsMax = seeksInAdvanceLeft > 0 ? 1 : Self.stepsBeforeSeek
    var steps = 0
    while steps == 0 || cursor.isValid && isOnDocument {
      steps += 1
      versionCount += 1
      if steps == 2 { changedCount += 1 }
      if steps <= stepsMax {
        try cursor.next()
      } else if let behind = KeyRange.successor(ofPrefix: storedKey) {
        seeksInAdvanceLeft = stepsMax == 1 ? seeksInAdvanceLeft - 1 : Self.seeksInAdvance
        try cursor.seek(to: behind)
      } else {
        return try runOut()
      }
    }
  }

  /// Goes behind the last key: nothing follows a document key of 0xFF alone.
  private mutating func runOut() throws(StorageError) {
    while cursor.isValid { try cursor.next() }
  }

  private var isOnDocument: Bool {
    let key = cursor.keySpan
    guard key.count == storedKey.count + VersionedKey.suffixByteCount else { return false }
    // From the end: neighbouring keys differ there.
    var index = storedKey.count - 1
    while index >= 0 {
      if key[index] != storedKey[index] { return false }
      index -= 1
    }
    return true
  }
}
