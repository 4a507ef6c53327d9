import Keys
import Values

/// Keeps the rows together whose `bytea` values have the same *tag*, as Redis Cluster keeps such keys in one slot.
///
/// The tag is what stands between a value's first `{` and the next `}`. A value without one, or with an empty one, is its own tag.
/// In a key, two hashes stand before the value: that of its tag as a key column, and that of its own bytes.
///
/// ```
/// storage id · [number of a partition] · hash of the tag (2 bytes) · hash of the value (2 bytes) · value · further columns
/// ```
///
/// So tablets split between tags as they do between other hashes, and the values of one tag still have short numbers as positions.
package enum HashTag {
  /// The storage parameter that asks for it.
  package static let parameter = "hash_tags"
  /// Of both hashes.
  package static let byteCount = 2 * PrimaryKey.hashSize

  /// Nil where the value is its own tag.
  package static func of(_ value: [UInt8]) -> ArraySlice<UInt8>? {
    guard let open = value.firstIndex(of: UInt8(ascii: "{")),
      let close = value[open...].firstIndex(of: UInt8(ascii: "}")), close > open + 1
    else { return nil }
    return value[open + 1..<close]
  }

  /// Appends a value behind its hashes.
  static func append(_ value: Datum, as part: KeyForm.Part, to key: inout [UInt8]) throws(SQLError) {
    var bytes: [UInt8] = []
    if case .bytes(let own) = value { bytes = own }
    let start = key.count + byteCount
    key.append(bigEndian: UInt32(KeyHash.hash16(of: bytes)))
    let tag = of(bytes)
    try part.append(tag.map { .bytes(Array($0)) } ?? value, to: &key)
    let hash = KeyHash.hash16(of: key[start...])
    key[start - byteCount] = UInt8(hash >> 8)
    key[start - byteCount + 1] = UInt8(hash & 0xff)
    if tag == nil { return }
    key.removeSubrange(start...)
    try part.append(value, to: &key)
  }
}

extension PrimaryKey {
  /// Where the hashes of `HashTag` begin in a document key. Only the number of a partition, with its three bytes, can precede them.
  package var tagOffset: Int? { hashesTags ? Self.storageIDSize + 3 * (hashColumnCount - 1) : nil }

  /// The document keys with the same hash of a tag as this one; nil unless tags are hashed.
  package func tagRange(around key: [UInt8]) -> KeyRange? {
    tagOffset.flatMap { KeyRange(prefix: Array(key.prefix($0 + Self.hashSize))) }
  }

  /// This key with the tags of its first column hashed.
  /// - Throws: 0A000 unless that is an ascending `bytea`, and the only column that is hashed, if any is.
  package func hashingTags(of all: [ColumnDescriptor]) throws(SQLError) -> PrimaryKey {
    guard hashColumnCount <= 1, let first = columns.first, all[first.column].type.kind == .bytea, !first.descending
    else {
      throw SQLError(
        .featureNotSupported, "tags are hashed only in a primary key that begins with one hashed bytea column")
    }
    var key = self
    key.hashColumnCount = 1
    key.hashesTags = true
    return key
  }
}

extension KeyReader {
  /// Steps over the hashes of a tag, if they come next in a document key.
  mutating func skipTagHashes(in key: [UInt8], of primaryKey: PrimaryKey) {
    guard position == primaryKey.tagOffset else { return }
    self = KeyReader(key, offset: min(key.count, position + HashTag.byteCount))
  }
}
