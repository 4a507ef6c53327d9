import Keys
import Storage

/// Versions of documents in the order of a store: keys ascending, and the versions of a key newest first. Backups keep these bytes.
///
/// An entry is three counts: what its key shares with the key before, the rest of the key, and the packed row, with 0 for a deletion.
/// Then come the hybrid time (8 bytes), the rest of the key, and the row.
package struct VersionRun: Sendable {
  /// Runs may be joined end to end, as each begins with a whole key.
  package private(set) var bytes: [UInt8] = []
  private var lastKey: [UInt8] = []

  /// In an export with steps, no packed row begins with these bytes. A record of steps follows the first.
  package static let stepsMark: UInt8 = 0xff
  /// The write id of the first record that was left out follows the second, as 4 bytes, big-endian.
  package static let moreStepsMark: UInt8 = 0xfe

  package init() {}

  package mutating func append(_ key: UnsafeRawBufferPointer, time: HybridTime, row: UnsafeRawBufferPointer) {
    let shared = lastKey.sharedCount(with: key)
    let rest = UnsafeRawBufferPointer(rebasing: key[shared...])
    bytes.appendEntry(shared: shared, rest: rest, time: time, row: row)
    lastKey.replace(after: shared, with: rest)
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
}

extension Store {
  /// The rows of some ranges as of a time, or with `since` all versions after that time and up to `time`. It stops between two
  /// documents, once it has passed `bytesMax` bytes of versions. Intents are not looked at.
  /// - Parameter withFormerRows: adds to the versions of each document the row that it had at `since`, under the time zero.
  /// - Parameter stepsFrom: adds behind each version its records of steps, from this write id down, and about `bytesMax` of them.
  /// - Returns: also the first key that it has not read; nil at the end.
  package func export(
    _ ranges: [Keys.KeyRange], since: HybridTime?, at time: HybridTime, withFormerRows: Bool = false,
    stepsFrom: UInt32? = nil, bytesMax: Int
  ) throws(StorageError) -> (run: VersionRun, resume: [UInt8]?) {
    guard let first = ranges.first, let last = ranges.last else { return (VersionRun(), nil) }
    var cursor = try cursor(versionsAfter: since ?? .zero, lower: first.lower, upper: last.upper)
    let suffixCount = VersionedKey.suffixByteCount
    var (run, passed) = (VersionRun(), 0)
    var document: [UInt8] = []
    /// The document's versions from this time on are taken or hidden.
    var taken = HybridTime.max
    // The first cursor may leave out the files that have the former rows.
    var former = withFormerRows && since != nil ? try documentCursor(.regular) : nil
    var needless = 0
    var stepBytes = 0
    func endDocument() throws(StorageError) {
      defer { (taken, needless) = (.max, 0) }
      guard taken != .max, let since, var cursor = former.take() else { return }
      try cursor.seek(toVersionOf: document, notAfter: since)
      if cursor.isValid { run.append(document, time: .zero, value: cursor.valueSpan, withDeletions: false) }
      former = consume cursor
    }
    for range in ranges where cursor.isValid {
      if Keys.KeyRange.isLess(cursor.key, range.lower) { try cursor.seek(to: range.lower) }
      while cursor.isValid {
        /// The write id at which the records of the last version go on; 0 to leave the rest out.
        var nextRecord: UInt32?
        // The spans end before the cursor moves.
        do {
          let (key, value) = (cursor.keySpan, cursor.valueSpan)
          guard let written = VersionedKey.time(of: key) else { throw .corrupt("a version's key is too short") }
          if !VersionedKey.isVersion(key, of: document) {
            try endDocument()
            key.withUnsafeBytes {
              document.replace(after: 0, with: UnsafeRawBufferPointer(rebasing: $0.dropLast(suffixCount)))
            }
            guard Keys.KeyRange.isLess(document, range.upper) else { break }
            if passed >= bytesMax { return (run, document) }
          }
          passed += value.count + suffixCount
          if written <= time, written < taken, written > since ?? .zero {
            taken = since == nil ? .zero : written
            run.append(document, time: written, value: value, withDeletions: since != nil)
            stepBytes = 0
          } else if written == taken, let stepsFrom, !value.isEmpty, value[0] == VersionTag.steps,
            let writeID = VersionedKey.writeID(of: key)
          {
            if writeID > stepsFrom {
              nextRecord = stepsFrom
            } else if stepBytes >= bytesMax {
              let mark = withUnsafeBytes(of: writeID.bigEndian) { [VersionRun.moreStepsMark] + $0 }
              run.append(document, time: written, row: mark[...])
              nextRecord = writeID == 0 ? nil : 0
            } else {
              var record = Array(copying: value)
              record[0] = VersionRun.stepsMark
              run.append(document, time: written, row: record[...])
              stepBytes += value.count
            }
          } else if taken == .zero || written <= since ?? .zero {
            needless += 1
          }
        }
        // A hot row has a long history.
        if needless > 16, let next = Keys.KeyRange.successor(ofPrefix: document) {
          try cursor.seek(to: next)
        } else if let nextRecord {
          try cursor.seek(to: VersionedKey.encode(document: document, time: taken, writeID: nextRecord))
        } else {
          try cursor.next()
        }
      }
      try endDocument()
      // The next range may begin with the document that has ended this one.
      document.removeAll(keepingCapacity: true)
    }
    return (run, nil)
  }
}
