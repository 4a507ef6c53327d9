import Keys

/// The two ordered maps of a store. One atomic batch, one flush and one cursor snapshot always span both.
package enum ColumnFamily: UInt8, Sendable, CaseIterable {
  /// Committed versions.
  case regular = 1
  /// Provisional versions of transactions that are not decided or not applied yet.
  case intents = 2
}

/// Changes that take effect together or not at all. Within one batch, a later change of a key wins.
package struct WriteBatch: Sendable {
  /// One change: where its key and value lie in `bytes`. The value follows the key; a deletion has none.
  struct Change: Sendable {
    var family: ColumnFamily
    var isDeletion: Bool
    var start: Int
    var keyCount: Int
    var valueCount: Int
  }

  /// Keys (each behind the byte of its family, as the engines store them) and values, end to end: one allocation for all.
  private(set) var bytes: [UInt8] = []
  private(set) var changes: [Change] = []

  package init() {}

  package mutating func put(_ family: ColumnFamily, key: [UInt8], value: [UInt8]) {
    changes.append(
      Change(
        family: family, isDeletion: false, start: bytes.count, keyCount: key.count + 1, valueCount: value.count))
    bytes.append(family.rawValue)
    bytes.append(contentsOf: key)
    bytes.append(contentsOf: value)
  }

  /// Puts a version of a document, as `put` of a `VersionedKey` and a tagged value does, without making either first.
  /// - Parameters:
  ///   - row: the packed row; nil for a tombstone.
  ///   - fate: that of the row before it.
  package mutating func putVersion(
    _ family: ColumnFamily, of document: [UInt8], time: HybridTime, writeID: UInt32, row: [UInt8]?,
    fate: RowFate = .kept
  ) {
    let packed = row ?? []
    putVersion(
      family, of: document.span, time: time, writeID: writeID, row: packed.span, isDeletion: row == nil,
      fate: fate)
  }

  /// The same, out of bytes that lie elsewhere.
  /// - Parameter lead: a byte before the tag, as an intent has.
  package mutating func putVersion(
    _ family: ColumnFamily, of document: Span<UInt8>, time: HybridTime, writeID: UInt32, row: Span<UInt8>,
    isDeletion: Bool, fate: RowFate, lead: UInt8? = nil
  ) {
    guard isDeletion else {
      let tag = VersionTag.row(after: fate)
      return putVersion(family, of: document, time: time, writeID: writeID, tag: tag, body: row, lead: lead)
    }
    let body = fate == .moved ? [VersionTag.moved] : []
    putVersion(
      family, of: document, time: time, writeID: writeID, tag: VersionTag.tombstone, body: body.span, lead: lead)
  }

  /// The same for any tag, and what follows it.
  package mutating func putVersion(
    _ family: ColumnFamily, of document: Span<UInt8>, time: HybridTime, writeID: UInt32, tag: UInt8, body: Span<UInt8>,
    lead: UInt8? = nil
  ) {
    let (start, keyCount) = (bytes.count, 1 + document.count + VersionedKey.suffixByteCount)
    let valueCount = (lead == nil ? 1 : 2) + body.count
    changes.append(Change(family: family, isDeletion: false, start: start, keyCount: keyCount, valueCount: valueCount))
    // One append: each has a fixed cost that is greater than that of its bytes.
    unsafe withUnsafeTemporaryAllocation(byteCount: keyCount + valueCount, alignment: 1) { change in
      func put(_ part: UnsafeRawBufferPointer, at offset: Int) {
        unsafe UnsafeMutableRawBufferPointer(rebasing: change[offset...]).copyMemory(from: part)
      }
      let tagOffset = keyCount + (lead == nil ? 0 : 1)
      unsafe change[0] = family.rawValue
      unsafe document.withUnsafeBytes { unsafe put($0, at: 1) }
      unsafe VersionedKey.withSuffix(time: time, writeID: writeID) { unsafe put($0, at: 1 + document.count) }
      if let lead { unsafe change[tagOffset - 1] = lead }
      unsafe change[tagOffset] = tag
      unsafe body.withUnsafeBytes { unsafe put($0, at: tagOffset + 1) }
      unsafe bytes.append(contentsOf: UnsafeRawBufferPointer(change))
    }
  }

  /// Makes room for changes that will come.
  package mutating func reserve(count: Int, byteCount: Int) {
    // Later calls leave it to the arrays, which double: exact sizes would copy the batch each time.
    guard isEmpty else { return }
    changes.reserveCapacity(count)
    bytes.reserveCapacity(byteCount)
  }

  /// Removes the key, if it is there. Versions in `regular` are never deleted, only superseded (see the module's page).
  package mutating func delete(_ family: ColumnFamily, key: [UInt8]) { delete(family, key: key.span) }

  package mutating func delete(_ family: ColumnFamily, key: Span<UInt8>) {
    changes.append(
      Change(family: family, isDeletion: true, start: bytes.count, keyCount: key.count + 1, valueCount: 0))
    bytes.append(family.rawValue)
    unsafe key.withUnsafeBufferPointer { unsafe bytes.append(contentsOf: $0) }
  }

  /// How many changes it holds.
  package var count: Int { changes.count }
  package var isEmpty: Bool { changes.isEmpty }
  /// Bytes of all keys and values.
  package var byteCount: Int { bytes.count }

  /// Empties the batch and keeps its memory for the next use.
  package mutating func clear() {
    bytes.removeAll(keepingCapacity: true)
    changes.removeAll(keepingCapacity: true)
  }
}
