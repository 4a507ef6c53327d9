import Coding
import Keys

/// Says which rows of another store's files a store shows as its own ("Linked files" on the module's page).
package struct Link: Hashable, Sendable {
  /// Keys of the source, all of one relation or one colocation group.
  package var range: Keys.KeyRange
  /// Takes the place of that relation's storage id, or of the group's number.
  package var prefix: [UInt8]
  /// The source's rows of this time are shown.
  package var sourceTime: HybridTime
  /// Each is shown as one version of this time, which is later.
  package var time: HybridTime

  package init(range: Keys.KeyRange, prefix: [UInt8], sourceTime: HybridTime, time: HybridTime) {
    (self.range, self.prefix, self.sourceTime, self.time) = (range, prefix, sourceTime, time)
  }

  /// Where a store has its link, among the reserved keys. An empty value is none.
  static let key: [UInt8] = [0, 0, 0, 0, 0x6c]

  package init(stored bytes: [UInt8]) throws(StorageError) {
    do { try self.init(decodingStartOf: bytes) } catch { throw .corrupt("the record of a store's link: \(error)") }
  }

  /// The source's key for one that is shown; the nearer end of the range for a key outside of it.
  func sourceKey(for key: [UInt8]) -> [UInt8] {
    guard key.starts(with: prefix) else { return key.isBefore(prefix) ? range.lower : range.upper }
    let source = Array(range.lower.prefix(prefix.count) + key.dropFirst(prefix.count))
    return source.isBefore(range.lower) ? range.lower : range.upper.isBefore(source) ? range.upper : source
  }

  /// Makes the key under which a source's document is shown.
  func show(_ document: [UInt8], in key: inout [UInt8]) {
    key.removeAll(keepingCapacity: true)
    key += prefix
    key += document.dropFirst(prefix.count)
    VersionedKey.appendSuffix(time: time, writeID: 0, to: &key)
  }
}

extension Link: Record {
  package static var blank: Self {
    Self(range: Keys.KeyRange(lower: [], upper: []), prefix: [], sourceTime: .zero, time: .zero)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(Format.link.version, of: "a link")
    try coder.field(&range)
    try coder.field(&prefix)
    try coder.field(&sourceTime)
    try coder.field(&time)
    let count = GroupID(startOf: prefix) == nil ? KeptRelations.prefixByteCount : GroupID.byteCount
    try coder.require(prefix.count == count && range.lower.count >= prefix.count && sourceTime < time, "content")
  }
}
