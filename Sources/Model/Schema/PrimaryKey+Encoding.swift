import Keys
import Values

extension PrimaryKey {
  /// Bytes of a storage id at the front of every document key.
  package static let storageIDSize = 8
  /// Bytes of the hash behind it, in a hash-sharded table.
  package static let hashSize = 2

  /// Bytes of a document key before its first column, without the hashes of a `HashTag`.
  package var headerSize: Int { Self.storageIDSize + (hashColumnCount > 0 && !hashesTags ? Self.hashSize : 0) }
}

extension StorageID {
  /// The eight bytes, big-endian, that begin the relation's document keys.
  package var keyPrefix: [UInt8] { Self.bigEndian(number) }

  /// That of the relation which a document key belongs to.
  package init(startOf key: [UInt8]) {
    let number = (0..<PrimaryKey.storageIDSize).reduce(UInt64(0)) { $0 << 8 | UInt64($1 < key.count ? key[$1] : 0) }
    self.init(table: UInt32(truncatingIfNeeded: number >> 32), index: UInt32(truncatingIfNeeded: number))
  }

  /// All keys of the relation.
  package var wholeRange: KeyRange { KeyRange(lower: keyPrefix, upper: Self.bigEndian(number + 1)) }

  /// As one number, in the order of the keys.
  package var number: UInt64 { UInt64(table) << 32 | UInt64(index) }

  func appendPrefix(to key: inout [UInt8]) { key.append(bigEndian: number) }

  private static func bigEndian(_ value: UInt64) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.append(bigEndian: value)
    return bytes
  }
}

/// Where the tablets of a relation begin and end that has tablets of its own: ranges that tile all its keys, in key order.
package enum TabletBounds {
  /// `tabletCount` tablets with an even share of the hashes each.
  package static func hash(_ storage: StorageID, tabletCount: Int) -> [KeyRange] {
    tiles(
      of: storage,
      splits: KeyHash.evenBounds(count: tabletCount).dropFirst().map { [UInt8($0 >> 8), UInt8($0 & 0xff)] })
  }

  /// One tablet more than there are splits.
  /// - Parameter splits: encoded keys without the storage id, as `TableDescriptor.appendKey` makes them.
  /// - Throws: `invalid_table_definition` (42P16) if they are not sorted, or one is empty or there twice.
  package static func range(_ storage: StorageID, splits: [[UInt8]]) throws(SQLError) -> [KeyRange] {
    for (index, split) in splits.enumerated() {
      guard !split.isEmpty, index == 0 || KeyRange.isLess(splits[index - 1], split) else {
        throw SQLError(.invalidTableDefinition, "split points must be in key order and all different")
      }
    }
    return tiles(of: storage, splits: splits)
  }

  private static func tiles(of storage: StorageID, splits: [[UInt8]]) -> [KeyRange] {
    let whole = storage.wholeRange
    let inner = splits.map { storage.keyPrefix + $0 }
    return zip([whole.lower] + inner, inner + [whole.upper]).map { KeyRange(lower: $0, upper: $1) }
  }
}
