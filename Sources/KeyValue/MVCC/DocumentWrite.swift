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
  /// A record of `RowStep`s, while a replication slot wants them.
  package var steps: [UInt8]?

  package init(documentKey: [UInt8], packedRow: [UInt8]?, fate: RowFate = .kept) {
    self.documentKey = documentKey
    self.packedRow = packedRow
    self.fate = packedRow == nil && fate == .kept ? .deleted : fate
  }

  /// Takes the place of an earlier write of its transaction. The first write that ends a row decides its fate.
  /// - Parameter tellsDeletes: whether the row may say that it follows a deleted one.
  package mutating func replace(_ earlier: DocumentWrite, tellsDeletes: Bool) {
    if earlier.fate == .moved || earlier.fate == .deleted && tellsDeletes { fate = earlier.fate }
  }

  /// What is stored: a tag, then the row.
  package var storedValue: [UInt8] {
    guard let packedRow else { return [VersionTag.tombstone] + (fate == .moved ? [VersionTag.moved] : []) }
    return [VersionTag.row(after: fate)] + packedRow
  }

  package var byteCount: Int { documentKey.count + (packedRow?.count ?? 0) + (steps?.count ?? 0) }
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
        .regular, of: write.documentKey, time: time,
        writeID: write.steps == nil ? writeID : VersionedKey.writeIDOverSteps, row: write.packedRow, fate: write.fate)
      if let steps = write.steps { put(steps: steps, of: write.documentKey, time: time, writeID: 0) }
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
    if let steps = document.steps {
      write(UInt8(5))
      write(steps)
    }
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

  mutating func readDocumentWrite() throws(CodingError) -> DocumentWrite { try skipDocumentWrite().write(in: bytes) }

  @inline(__always)
  mutating func skipDocumentWrite() throws(CodingError) -> DocumentPlaces {
    let key = try skipCountedBytes()
    var form = try readByte()
    let steps = form == 5 ? try skipCountedBytes() : nil
    if steps != nil { form = try readByte() }
    guard form <= 4 else { throw .malformed(what: "document") }
    return DocumentPlaces(
      key: key, row: form == 0 || form == 2 ? nil : try skipCountedBytes(),
      fate: form == 1 ? .kept : form == 2 || form == 3 ? .moved : .deleted, steps: steps)
  }

  @inline(__always) private mutating func skipCountedBytes() throws(CodingError) -> Range<Int> {
    let count = try readEntryCount()
    guard count <= remaining else { throw .malformed(what: "count") }
    position += count
    return position - count..<position
  }
}

/// Where the parts of a `DocumentWrite` lie among a reader's bytes.
struct DocumentPlaces {
  let key: Range<Int>
  let row: Range<Int>?
  let fate: RowFate
  let steps: Range<Int>?

  var byteCount: Int { key.count + (row?.count ?? 0) + (steps?.count ?? 0) }

  func write(in bytes: [UInt8]) -> DocumentWrite {
    var write = DocumentWrite(documentKey: Array(bytes[key]), packedRow: row.map { Array(bytes[$0]) }, fate: fate)
    write.steps = steps.map { Array(bytes[$0]) }
    return write
  }
}
