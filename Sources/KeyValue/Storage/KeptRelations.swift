import Keys

/// The relations whose documents a store has to keep. A compaction drops those of others.
///
/// A relation's documents begin with eight bytes that are drawn for it: two numbers, none of which is used twice. A first
/// number from 2³¹ on names a tablespace, and only the second one is drawn. Or it names a colocation group, whose copy in a
/// branch has the second numbers of its origin.
package struct KeptRelations: Sendable {
  private let prefixes: Set<UInt64>
  /// Relations with greater numbers were made since.
  private let newest: UInt32
  /// Keys of kept relations that go all the same: those of dropped partitions. In order; each lies in one relation.
  package let gaps: [Keys.KeyRange]

  package init(prefixes: Set<UInt64>, newest: UInt32, gaps: [Keys.KeyRange] = []) {
    self.prefixes = prefixes
    self.gaps = gaps
    self.newest = newest
  }

  package static let prefixByteCount = 8

  /// Whether it drops something that an earlier list kept.
  package func drops(anyOf earlier: KeptRelations) -> Bool {
    earlier.prefixes.contains { !keeps($0) } || !Set(gaps).isSubset(of: earlier.gaps)
  }

  func gaps(in prefix: UInt64) -> [Keys.KeyRange] {
    if gaps.isEmpty { return [] }
    let start = Self.firstKey(of: prefix)
    return gaps.filter { $0.lower.starts(with: start) }
  }

  package func keeps(_ prefix: UInt64) -> Bool {
    prefixes.contains(prefix) || prefix >> 63 == 0 && prefix >> 32 > UInt64(newest)
      || prefix & 0xffff_ffff > UInt64(newest)
      || GroupID(firstNumber: UInt32(prefix >> 32))?.drawnNumber ?? 0 > newest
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

  /// Those of the gaps that have documents here.
  package func filledGaps(of kept: KeptRelations) throws(StorageError) -> [Keys.KeyRange] {
    var found: [Keys.KeyRange] = []
    for gap in kept.gaps {
      let cursor = try cursor(.regular, lower: gap.lower, upper: gap.upper, pointPrefix: nil)
      if cursor.isValid { found.append(gap) }
    }
    return found
  }

  /// Behind what a tablet keeps for itself.
  private static var firstKey: [UInt8] { [0, 0, 0, 1] }
}
