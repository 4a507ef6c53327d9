import Coding
import Keys
import Storage

/// New documents in ascending order of their keys, each key once: the unit of a bulk write.
///
/// Each entry is three counts, then bytes: what its key shares with the key before, the rest of the key, and the packed row.
package struct SortedRun: Hashable, Sendable {
  private(set) var bytes: [UInt8] = []
  package private(set) var count = 0
  /// Empty while there is no entry.
  package private(set) var firstKey: [UInt8] = []
  package private(set) var lastKey: [UInt8] = []

  package init() {}

  package var isEmpty: Bool { count == 0 }
  package var byteCount: Int { bytes.count }

  /// From the first key to behind all versions of the last one.
  package var span: KeyRange {
    KeyRange(lower: firstKey, upper: KeyRange.successor(ofPrefix: lastKey) ?? KeyRange.everything.upper)
  }

  /// - Returns: false, with nothing added, unless the key is greater than the last one.
  @discardableResult
  package mutating func append(_ key: [UInt8], row: UnsafeRawBufferPointer) -> Bool {
    let isGreater = key.withUnsafeBytes { key in
      let shared = lastKey.sharedCount(with: key)
      guard shared < key.count, shared == lastKey.count || key[shared] > lastKey[shared] else { return false }
      let rest = UnsafeRawBufferPointer(rebasing: key[shared...])
      bytes.appendEntry(shared: shared, rest: rest, time: nil, row: row)
      lastKey.replace(after: shared, with: rest)
      return true
    }
    guard isGreater else { return false }
    if count == 0 { firstKey = key }
    count += 1
    return true
  }

  /// The entries for which a condition holds. It is asked for each one in order, with the entry's position and key.
  package func filter(_ isKept: (_ position: Int, _ key: [UInt8]) -> Bool) -> SortedRun {
    var (kept, entries, position) = (SortedRun(), Entries(of: self), 0)
    while entries.next() {
      if isKept(position, entries.key) { _ = entries.row.withUnsafeBytes { kept.append(entries.key, row: $0) } }
      position += 1
    }
    return kept
  }

  /// The entries before the first bound, those from there to the next, and so on; without empty pieces.
  /// - Parameter bounds: sorted.
  package func split(at bounds: [[UInt8]]) -> [SortedRun] {
    if bounds.isEmpty { return isEmpty ? [] : [self] }
    var pieces: [SortedRun] = []
    var piece = SortedRun()
    var bounds = bounds[...]
    var entries = Entries(of: self)
    while entries.next() {
      while let bound = bounds.first, !KeyRange.isLess(entries.key, bound) {
        bounds.removeFirst()
        if !piece.isEmpty { pieces.append(exchange(&piece, with: SortedRun())) }
      }
      _ = entries.row.withUnsafeBytes { piece.append(entries.key, row: $0) }
    }
    return piece.isEmpty ? pieces : pieces + [piece]
  }

  package func write(to writer: inout ByteWriter) { writer.write(bytes) }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    self.bytes = bytes
    var entries = Entries(of: self)
    while try entries.advance() {
      if count == 0 { firstKey = entries.key }
      count += 1
    }
    lastKey = entries.key
  }
}

extension SortedRun {
  /// The keys of the run that have a version or an intent in a store. It costs little where the store has few of them.
  package func keys(knownTo store: any Store) throws(StorageError) -> Set<[UInt8]> {
    var known: Set<[UInt8]> = []
    let span = span
    for family in ColumnFamily.allCases {
      var cursor = try store.cursor(family, lower: span.lower, upper: span.upper, pointPrefix: nil)
      var entries = Entries(of: self)
      var stored: [UInt8] = []
      while cursor.isValid, entries.next() {
        if KeyRange.isLess(stored, entries.key) {
          if !stored.isEmpty { try cursor.next() }
          if cursor.isValid, KeyRange.isLess(cursor.key, entries.key) { try cursor.seek(to: entries.key) }
          guard cursor.isValid else { break }
          stored = Array(cursor.key.dropLast(VersionedKey.suffixByteCount))
        }
        if stored == entries.key { known.insert(stored) }
      }
    }
    return known
  }
}

extension WriteBatch {
  /// Puts the documents of a run as committed versions, in order.
  package mutating func put(_ run: SortedRun, at time: HybridTime) {
    reserve(count: run.count, byteCount: run.byteCount + run.count * (run.lastKey.count + VersionedKey.suffixByteCount))
    var entries = SortedRun.Entries(of: run)
    while entries.next() { entries.put(into: &self, at: time) }
  }
}
