import Coding
import Keys
import Storage

/// A new version of one document, without its time: what a Raft entry carries of a mutation.
package struct DocumentWrite: Hashable, Sendable {
  package var documentKey: [UInt8]
  /// The packed row, or nil where the document is deleted.
  package var packedRow: [UInt8]?
  /// That of the row which other transactions have at this key.
  package private(set) var fate: RowFate

  package init(documentKey: [UInt8], packedRow: [UInt8]?, fate: RowFate = .kept) {
    self.documentKey = documentKey
    self.packedRow = packedRow
    self.fate = packedRow == nil && fate == .kept ? .deleted : fate
  }

  /// Takes the place of an earlier write of its transaction. The first write that ends a row decides its fate.
  /// - Parameter tellsDeletes: false below cluster version 12, where a row cannot say that it follows a deleted one.
  package mutating func replace(_ earlier: DocumentWrite, tellsDeletes: Bool) {
    if earlier.fate == .moved || earlier.fate == .deleted && tellsDeletes { fate = earlier.fate }
  }

  /// What is stored: a tag, then the row.
  package var storedValue: [UInt8] {
    guard let packedRow else { return [VersionTag.tombstone] + (fate == .moved ? [VersionTag.moved] : []) }
    return [VersionTag.row(after: fate)] + packedRow
  }

  package var byteCount: Int { documentKey.count + (packedRow?.count ?? 0) }
}

extension WriteBatch {
  /// Puts committed versions at one time. Their write ids count up from `firstWriteID`; the next free one comes back.
  ///
  /// The same entry gives the same keys on every replica and at every replay.
  @discardableResult
  package mutating func put(
    _ writes: [DocumentWrite], at time: HybridTime, firstWriteID: UInt32 = 0
  ) -> UInt32 {
    var writeID = firstWriteID
    reserve(
      count: writes.count, byteCount: writes.reduce(0) { $0 + $1.byteCount + VersionedKey.suffixByteCount + 2 })
    for write in writes {
      putVersion(
        .regular, of: write.documentKey, time: time, writeID: writeID, row: write.packedRow, fate: write.fate)
      writeID += 1
    }
    return writeID
  }
}

extension ByteWriter {
  package mutating func write(_ writes: [DocumentWrite]) {
    writeArray(writes) { $0.write($1) }
  }

  mutating func write(_ document: DocumentWrite) {
    write(document.documentKey)
    if let row = document.packedRow {
      write(UInt8(document.fate == .kept ? 1 : document.fate == .moved ? 3 : 4))
      write(row)
    } else {
      write(UInt8(document.fate == .moved ? 2 : 0))
    }
  }
}

extension ByteReader {
  package mutating func readDocumentWrites() throws(CodingError) -> [DocumentWrite] {
    try readArray(minimumSize: 2) { reader throws(CodingError) in try reader.readDocumentWrite() }
  }

  mutating func readDocumentWrite() throws(CodingError) -> DocumentWrite {
    let (key, row, fate) = try skipDocumentWrite()
    return DocumentWrite(documentKey: Array(bytes[key]), packedRow: row.map { Array(bytes[$0]) }, fate: fate)
  }

  /// - Returns: where its parts lie.
  @inline(__always)
  mutating func skipDocumentWrite() throws(CodingError) -> (key: Range<Int>, row: Range<Int>?, fate: RowFate) {
    let key = try skipCountedBytes()
    switch try readByte() {
    case 0: return (key, nil, .deleted)
    case 1: return (key, try skipCountedBytes(), .kept)
    case 2: return (key, nil, .moved)
    case 3: return (key, try skipCountedBytes(), .moved)
    case 4: return (key, try skipCountedBytes(), .deleted)
    default: throw .malformed(what: "document")
    }
  }

  @inline(__always) private mutating func skipCountedBytes() throws(CodingError) -> Range<Int> {
    let count = try readEntryCount()
    guard count <= remaining else { throw .malformed(what: "count") }
    position += count
    return position - count..<position
  }
}
