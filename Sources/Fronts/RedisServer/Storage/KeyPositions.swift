import Keys
import Schema

/// Numbers the places in a database's table by the hashes in their document keys, for scans and counts. All rows of a key have one
/// position, and few keys share one.
///
/// | bits of a position | what |
/// |---|---|
/// | from 32 | the number of the partition, where prefixes place the keys |
/// | 16 to 31 | the hash of the key's tag; in a table that hashes no tags, that of the key |
/// | 0 to 15 | the hash of the key; 0 in such a table |
struct KeyPositions: Sendable {
  private let relation: TableDescriptor
  /// All positions are below it.
  let end: Int

  /// So many positions have the same hash of a tag.
  static var tagWidth: Int { 1 << 16 }

  init(in relation: TableDescriptor) {
    self.relation = relation
    end = ((relation.regionalRule?.values.count ?? 0) + 1) << 32
  }

  func position(at documentKey: Bytes) -> Int {
    guard let offset = relation.primaryKey.tagOffset else { return HashBound.hash(of: documentKey) << 16 }
    let number = relation.isRegional ? relation.partitionNumber(at: documentKey) ?? 0 : 0
    return Int(number) << 32 | Int(documentKey.bigEndian(at: offset) >> 32)
  }

  func range(of positions: Range<Int>) throws -> KeyRange {
    KeyRange(lower: try start(of: positions.lowerBound), upper: try start(of: positions.upperBound))
  }

  private func start(of position: Int) throws -> Bytes {
    if position >= end { return relation.wholeRange.upper }
    guard relation.primaryKey.hashesTags else {
      let hash = (position + Self.tagWidth - 1) >> 16
      return hash < HashBound.count ? HashBound.key(hash, in: relation.storage) : relation.wholeRange.upper
    }
    var key = try relation.keyPrefix(relation.isRegional ? [.int2(Int16(position >> 32))] : [])
    key.append(bigEndian: UInt32(truncatingIfNeeded: position))
    return key
  }

  // MARK: Cursors

  /// Stands above the position in a cursor, and tells one storage from another. It keeps a cursor below 2^53, for JavaScript.
  private var stamp: Int { 1 + Int(relation.storage.number % 8_191) }

  func cursor(at position: Int) -> Int { relation.primaryKey.hashesTags ? stamp << 40 | position : position >> 16 }

  /// A scan starts again where its keys have got another order since its last page. So it may repeat keys, and misses none.
  func position(ofCursor cursor: UInt64) -> Int {
    guard relation.primaryKey.hashesTags else { return UInt16(exactly: cursor).map { Int($0) << 16 } ?? 0 }
    return cursor >> 40 == stamp ? Int(cursor & (1 << 40 - 1)) : 0
  }
}
