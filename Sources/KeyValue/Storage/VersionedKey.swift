import Keys

/// The key of one version of a document: document key · time · write id, the last two inverted and big-endian, so that
/// `memcmp` puts the newest version of a document first.
///
/// Document keys are prefix-free (none is the beginning of another one), which the encoding of columns in `Keys` gives.
package enum VersionedKey {
  /// Bytes of time and write id.
  package static let suffixByteCount = 12
  /// That of a version with records of steps behind it.
  package static let writeIDOverSteps = UInt32.max

  package static func encode(document: [UInt8], time: HybridTime, writeID: UInt32) -> [UInt8] {
    var key: [UInt8] = []
    key.reserveCapacity(document.count + suffixByteCount)
    key.append(contentsOf: document)
    appendSuffix(time: time, writeID: writeID, to: &key)
    return key
  }

  /// Appends time and write id to a document key that is already in `key`.
  package static func appendSuffix(time: HybridTime, writeID: UInt32, to key: inout [UInt8]) {
    unsafe withSuffix(time: time, writeID: writeID) { unsafe key.append(contentsOf: $0) }
  }

  static func withSuffix(time: HybridTime, writeID: UInt32, _ body: (UnsafeRawBufferPointer) -> Void) {
    unsafe withUnsafeBytes(of: ((~time.rawValue).bigEndian, (~writeID).bigEndian), body)
  }

  /// The parts of a version's key; `nil` if it is too short to be one.
  package static func split(_ key: [UInt8]) -> (document: [UInt8], time: HybridTime, writeID: UInt32)? {
    let span = key.span
    guard let time = time(of: span), let writeID = writeID(of: span) else { return nil }
    return (Array(key.dropLast(suffixByteCount)), time, writeID)
  }

  /// The time in a version's key; `nil` if it is too short to be one.
  package static func time(of key: Span<UInt8>) -> HybridTime? {
    guard key.count >= suffixByteCount else { return nil }
    var inverted: UInt64 = 0
    for offset in key.count - 12..<key.count - 4 { inverted = inverted << 8 | UInt64(key[offset]) }
    return HybridTime(rawValue: ~inverted)
  }

  /// The write id in a version's key; `nil` if it is too short to be one.
  package static func writeID(of key: Span<UInt8>) -> UInt32? {
    guard key.count >= suffixByteCount else { return nil }
    var inverted: UInt32 = 0
    for offset in key.count - 4..<key.count { inverted = inverted << 8 | UInt32(key[offset]) }
    return ~inverted
  }

  /// A key behind all versions of a document, and not behind the next document.
  static func end(of document: [UInt8]) -> [UInt8] {
    Keys.KeyRange.successor(ofPrefix: document) ?? encode(document: document, time: .zero, writeID: 0) + [0]
  }

  /// Whether a key is that of a version of this document.
  package static func isVersion(_ key: Span<UInt8>, of document: [UInt8]) -> Bool {
    guard key.count == document.count + suffixByteCount else { return false }
    // From the end: neighbouring keys differ there.
    var index = document.count - 1
    while index >= 0 {
      if key[index] != document[index] { return false }
      index -= 1
    }
    return true
  }

  /// Whether a key is outside the versions: shorter than any version's, or of table 0, which is no table. Such keys hold
  /// what a tablet keeps beside its documents. They are never collected, whatever the cutoff and the bounds.
  package static func isReserved(_ key: Span<UInt8>) -> Bool {
    guard key.count >= 4 + suffixByteCount else { return true }
    return key[0] == 0 && key[1] == 0 && key[2] == 0 && key[3] == 0
  }
}

/// The first byte of a version's value.
package enum VersionTag {
  /// The document is deleted as of this version; nothing follows, or `moved`.
  package static let tombstone: UInt8 = 0
  /// Behind a tombstone: the row has another key from now on.
  package static let moved: UInt8 = 1
  /// A packed row follows.
  package static let row: UInt8 = 1
  /// A packed row follows, which took the place of one that has another key from now on.
  package static let rowAfterMove: UInt8 = 2
  /// A packed row follows, which took the place of one that the same transaction has deleted. From cluster version 12.
  package static let rowAfterDelete: UInt8 = 3
  /// A record of steps follows. A version of the same time always lies before it. From cluster version 13.
  package static let steps: UInt8 = 4

  /// The tag of a version that has a row.
  package static func row(after fate: RowFate) -> UInt8 {
    switch fate {
    case .kept: row
    case .moved: rowAfterMove
    case .deleted: rowAfterDelete
    }
  }

  /// What a version says about the row before it.
  package static func fate(_ value: Span<UInt8>) -> RowFate {
    switch value.isEmpty ? tombstone : value[0] {
    case tombstone: value.count > 1 && value[1] == moved ? .moved : .deleted
    case rowAfterMove: .moved
    case rowAfterDelete: .deleted
    default: .kept
    }
  }
}

/// What a write makes of the row that was at its key. Another row may take the place of one that has moved or was deleted.
package enum RowFate: Hashable, Sendable {
  case kept
  /// It has another key from now on.
  case moved
  case deleted
}
