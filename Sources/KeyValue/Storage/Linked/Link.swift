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

  package var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.write(Format.link.version)
    for bytes in [range.lower, range.upper, prefix] { writer.write(bytes) }
    for time in [sourceTime, time] { writer.writeFixed(time.rawValue) }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(StorageError) {
    var reader = ByteReader(bytes)
    do throws(CodingError) {
      guard try reader.readByte() == Format.link.version else { throw .malformed(what: "version") }
      range = Keys.KeyRange(lower: try reader.readBytes(), upper: try reader.readBytes())
      prefix = try reader.readBytes()
      sourceTime = HybridTime(rawValue: try reader.readFixed())
      time = HybridTime(rawValue: try reader.readFixed())
      let count = GroupID(startOf: prefix) == nil ? KeptRelations.prefixByteCount : GroupID.byteCount
      guard prefix.count == count, range.lower.count >= prefix.count, sourceTime < time else {
        throw .malformed(what: "content")
      }
    } catch {
      throw .corrupt("the record of a store's link: \(error)")
    }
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
