/// The relations whose documents a store has to keep. A compaction drops those of others.
///
/// A relation's documents begin with eight bytes that are drawn for it: two numbers, none of which is used twice. A first
/// number from 2³¹ on names a tablespace, and only the second one is drawn.
package struct KeptRelations: Sendable {
  private let prefixes: Set<UInt64>
  /// Relations with greater numbers were made since.
  private let newest: UInt32

  package init(prefixes: Set<UInt64>, newest: UInt32) {
    self.prefixes = prefixes
    self.newest = newest
  }

  package static let prefixByteCount = 8

  /// Whether it drops something that an earlier list kept.
  package func drops(anyOf earlier: KeptRelations) -> Bool { earlier.prefixes.contains { !keeps($0) } }

  package func keeps(_ prefix: UInt64) -> Bool {
    prefixes.contains(prefix) || prefix >> 63 == 0 && prefix >> 32 > UInt64(newest)
      || prefix & 0xffff_ffff > UInt64(newest)
  }

  /// Whether no relation between two dropped ones is kept, so that they can be rewritten as one range.
  package func keepsNone(between first: UInt64, and last: UInt64) -> Bool {
    (last >> 32 <= UInt64(newest) || first >> 32 == last >> 32) && !prefixes.contains { first < $0 && $0 < last }
  }

  package static func firstKey(of prefix: UInt64) -> [UInt8] {
    [56, 48, 40, 32, 24, 16, 8, 0].map { UInt8(truncatingIfNeeded: prefix >> $0) }
  }

  /// The beginning of a document's key, as a number; nil for one that is too short to belong to a relation.
  static func prefix(of key: Span<UInt8>) -> UInt64? {
    guard key.count >= prefixByteCount else { return nil }
    var prefix: UInt64 = 0
    for index in 0..<prefixByteCount { prefix = prefix << 8 | UInt64(key[index]) }
    return prefix
  }
}

extension Store {
  /// The beginnings of relations that have documents here and need not be kept; looks at one key of each relation.
  package func dropped(by kept: KeptRelations) throws(StorageError) -> [UInt64] {
    var found: Set<UInt64> = []
    for family in ColumnFamily.allCases {
      var cursor = try cursor(family, lower: Self.firstKey, upper: nil, pointPrefix: nil)
      while cursor.isValid, let prefix = KeptRelations.prefix(of: cursor.keySpan) {
        if !kept.keeps(prefix) { found.insert(prefix) }
        try cursor.seek(to: KeptRelations.firstKey(of: prefix + 1))
      }
    }
    return found.sorted()
  }

  /// Behind what a tablet keeps for itself.
  private static var firstKey: [UInt8] { [0, 0, 0, 1] }
}
