import Coding
import DequeModule
import Storage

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

extension IntentValue {
  /// What the intent writes.
  static func write(of value: Span<UInt8>, at documentKey: [UInt8]) throws(StorageError) -> DocumentWrite {
    if hasSteps(value) {
      var keyless = Array(copying: value.extracting(1...))
      keyless[0] = 0
      var reader = ByteReader(keyless)
      guard var write = try? reader.readDocumentWrite() else { throw .corrupt("an intent with damaged steps") }
      write.documentKey = documentKey
      return write
    }
    let (isDeletion, fate) = try form(of: value)
    let row = isDeletion ? nil : Array(copying: value.extracting(2...))
    return DocumentWrite(documentKey: documentKey, packedRow: row, fate: fate)
  }
}

extension RowStep {
  /// For a `DocumentWrite` that is this step.
  package var record: [UInt8] {
    var writer = ByteWriter(reservingCapacity: 24)
    writer.write(UInt8(0))
    writer.write(UInt8(isInternal ? 1 : 0) | (newKey == nil ? 0 : 2) | (isArrival ? 4 : 0))
    writer.writeFixed(transaction)
    writer.writeVarint(UInt64(number))
    writer.writeVarint(UInt64(place))
    if let newKey { writer.write(newKey) }
    return writer.bytes
  }

  /// The steps of a record with their rows. The row of a deletion is empty.
  /// - Parameter own: the row of the version that has the record.
  package static func all(in record: [UInt8], own: ArraySlice<UInt8>) throws(CodingError)
    -> [(step: RowStep, row: ArraySlice<UInt8>)]
  {
    var reader = ByteReader(record)
    var all: [(step: RowStep, row: ArraySlice<UInt8>)] = []
    while !reader.isAtEnd {
      let form = try reader.readByte()
      guard form <= 2 else { throw .malformed(what: "row of a step") }
      let row = form == 0 ? own : form == 1 ? [] : try reader.readBytes()[...]
      let flags = try reader.readByte()
      var step = RowStep(transaction: try reader.readFixed(), number: try reader.readNarrow())
      step.place = try reader.readNarrow()
      step.isInternal = flags & 1 != 0
      step.newKey = flags & 2 == 0 ? nil : try reader.readBytes()
      step.isArrival = flags & 4 != 0
      all.append((step, row))
    }
    return all
  }
}

extension DocumentWrite {
  /// Its record of steps with its own row in it, for a version that has a later row.
  package var replacedSteps: [UInt8] {
    guard let steps else { return [] }
    var writer = ByteWriter()
    writer.write(UInt8(packedRow == nil ? 1 : 2))
    if let packedRow { writer.write(packedRow) }
    return writer.bytes + steps.dropFirst()
  }
}

extension ByteWriter {
  package mutating func write(_ statements: [ClosedRange<UInt32>]) {
    writeArray(statements) { writer, range in
      writer.writeFixed(range.lowerBound)
      writer.writeFixed(range.upperBound)
    }
  }
}

extension ByteReader {
  package mutating func readStatementRanges() throws(CodingError) -> [ClosedRange<UInt32>] {
    try readArray(minimumSize: 8) { reader throws(CodingError) in
      let lower: UInt32 = try reader.readFixed()
      let upper: UInt32 = try reader.readFixed()
      guard lower <= upper else { throw .malformed(what: "range of statements") }
      return lower...upper
    }
  }
}

extension TransactionOverlay {
  /// Every write with its statement, so that the reader has the way back, too.
  package func write(to writer: inout ByteWriter) {
    precondition(leavingCount == 0, "\(leavingCount) writes are on their way to the store")
    writer.writeVarint(UInt64(leftThrough))
    writer.write(entries.map(\.write))
    for entry in entries { writer.writeVarint(UInt64(entry.statement)) }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    leftThrough = try reader.readNarrow()
    for write in try reader.readDocumentWrites() { put([write], statement: try reader.readNarrow()) }
  }
}
