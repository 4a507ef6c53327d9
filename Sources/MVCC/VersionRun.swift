import Coding
import Keys
import Storage

/// Versions of documents in the order of a store: keys ascending, and the versions of a key newest first. Backups keep these bytes.
///
/// An entry is three counts: what its key shares with the key before, the rest of the key, and the packed row, with 0 for a deletion.
/// Then come the hybrid time (8 bytes), the rest of the key, and the row.
package struct VersionRun: Sendable {
  private var writer = ByteWriter()
  private var lastKey: [UInt8] = []

  package init() {}

  /// Runs may be joined end to end, as each begins with a whole key.
  package var bytes: [UInt8] { writer.bytes }

  package mutating func append(_ key: UnsafeRawBufferPointer, time: HybridTime, row: UnsafeRawBufferPointer) {
    let limit = min(key.count, lastKey.count)
    var shared = 0
    while shared < limit, key[shared] == lastKey[shared] { shared += 1 }
    writer.writeCount(shared)
    writer.writeCount(key.count - shared)
    writer.writeCount(row.count)
    writer.writeFixed(time.rawValue)
    let rest = UnsafeRawBufferPointer(rebasing: key[shared...])
    lastKey.removeLast(lastKey.count - shared)
    lastKey.append(contentsOf: rest)
    writer.bytes.append(contentsOf: rest)
    writer.bytes.append(contentsOf: row)
  }

  package mutating func append(_ key: [UInt8], time: HybridTime, row: ArraySlice<UInt8>) {
    key.withUnsafeBytes { key in row.withUnsafeBytes { append(key, time: time, row: $0) } }
  }

  /// - Parameter value: as a store has it.
  fileprivate mutating func append(_ key: [UInt8], time: HybridTime, value: Span<UInt8>, withDeletions: Bool) {
    let isRow = !value.isEmpty && value[0] != VersionTag.tombstone
    guard isRow || withDeletions else { return }
    value.withUnsafeBytes { value in
      let row = UnsafeRawBufferPointer(rebasing: value.suffix(isRow ? value.count - 1 : 0))
      key.withUnsafeBytes { append($0, time: time, row: row) }
    }
  }

  package struct Entries {
    private var reader: ByteReader
    private var rowStart = 0
    /// Of the entry that `next` has stopped at.
    package private(set) var key: [UInt8] = []
    package private(set) var time = HybridTime.zero

    package init(of bytes: [UInt8]) { reader = ByteReader(bytes) }

    /// Empty for a deletion.
    package var row: ArraySlice<UInt8> { reader.bytes[rowStart..<reader.position] }

    /// - Returns: false at the end.
    package mutating func next() throws(CodingError) -> Bool {
      if reader.isAtEnd { return false }
      let (shared, restCount, rowCount) = (try reader.readVarint(), try reader.readCount(), try reader.readCount())
      time = HybridTime(rawValue: try reader.readFixed())
      guard shared <= UInt64(key.count), restCount + rowCount <= reader.remaining else {
        throw .malformed(what: "entry of a run of versions")
      }
      let start = reader.position
      key.removeLast(key.count - Int(shared))
      reader.bytes.withUnsafeBytes { [restCount] in
        key.append(contentsOf: UnsafeRawBufferPointer(rebasing: $0[start..<start + restCount]))
      }
      rowStart = start + restCount
      reader.position = rowStart + rowCount
      return true
    }
  }
}

extension Store {
  /// The rows of some ranges as of a time, or with `since` all versions after that time and up to `time`. It stops between two
  /// documents, once it has passed `bytesMax` bytes of versions. Intents are not looked at.
  /// - Returns: also the first key that it has not read; nil at the end.
  package func export(
    _ ranges: [Keys.KeyRange], since: HybridTime?, at time: HybridTime, bytesMax: Int
  ) throws(StorageError) -> (run: VersionRun, resume: [UInt8]?) {
    guard let first = ranges.first, let last = ranges.last else { return (VersionRun(), nil) }
    var cursor = try cursor(versionsAfter: since ?? .zero, lower: first.lower, upper: last.upper)
    var (run, passed) = (VersionRun(), 0)
    var document: [UInt8] = []
    /// The document's versions from this time on are taken or hidden.
    var taken = HybridTime.max
    for range in ranges where cursor.isValid {
      if Keys.KeyRange.isLess(cursor.key, range.lower) { try cursor.seek(to: range.lower) }
      while cursor.isValid {
        guard let written = VersionedKey.time(of: cursor.keySpan) else {
          throw .corrupt("a version's key is too short")
        }
        if !VersionedKey.isVersion(cursor.keySpan, of: document) {
          document.removeAll(keepingCapacity: true)
          cursor.keySpan.withUnsafeBytes {
            document.append(contentsOf: UnsafeRawBufferPointer(rebasing: $0.dropLast(VersionedKey.suffixByteCount)))
          }
          guard Keys.KeyRange.isLess(document, range.upper) else { break }
          if passed >= bytesMax { return (run, document) }
          taken = .max
        }
        passed += cursor.valueSpan.count + VersionedKey.suffixByteCount
        if written <= time, written < taken, written > since ?? .zero {
          taken = since == nil ? .zero : written
          run.append(document, time: written, value: cursor.valueSpan, withDeletions: since != nil)
        }
        try cursor.next()
      }
      // The next range may begin with the document that has ended this one.
      document.removeAll(keepingCapacity: true)
    }
    return (run, nil)
  }
}
