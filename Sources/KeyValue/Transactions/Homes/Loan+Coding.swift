import Coding
import Keys
import Operations
import Schema
import Tablet

extension Loan {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: bytes.count + 160)
    writer.writeVarint(tablet.rawValue)
    writer.writeVarint(catalogVersion)
    writer.write(id)
    writer.write(options.isolation.rawValue)
    writer.writeVarint(options.lockTimeoutMilliseconds)
    writer.writeOptional(snapshot) { $0.writeFixed($1.rawValue) }
    writer.writeVarint(UInt64(statement))
    writer.writeVarint(firstRequest)
    writer.writeArray(lentParticipants) { $1.write(to: &$0) }
    writer.writeOptional(commit) { writer, commit in
      writer.writeVarint(commit.sequence)
      writer.writeVarint(commit.floor)
    }
    writer.writeByTable(values) { $0.write(values: $1) }
    writer.write(bytes)
    return writer.bytes
  }

  package init(decoding encoded: [UInt8]) throws(CodingError) {
    var reader = ByteReader(encoded)
    tablet = TabletID(try reader.readVarint())
    catalogVersion = try reader.readVarint()
    id = try reader.read()
    guard let isolation = IsolationLevel(rawValue: try reader.readByte()) else {
      throw .malformed(what: "isolation level")
    }
    options = TransactionOptions(isolation: isolation, lockTimeoutMilliseconds: try reader.readVarint())
    snapshot = try reader.readOptionalTime()
    statement = try reader.readNarrow()
    firstRequest = try reader.readVarint()
    guard statement < .max / 2, firstRequest < .max / 2 else { throw .malformed(what: "numbers of a loan") }
    lentParticipants = try reader.readArray { reader throws(CodingError) in try LentParticipant(from: &reader) }
    commit = try reader.readOptional { reader throws(CodingError) in (try reader.readVarint(), try reader.readVarint())
    }
    values = try reader.readByTable { reader throws(CodingError) in try reader.readValues() }
    bytes = try reader.readBytes()
  }
}

extension Loan.LentParticipant {
  func write(to writer: inout ByteWriter) {
    writer.writeVarint(tablet.rawValue)
    writer.writeOptional(epoch) { $0.writeFixed($1) }
    writer.writeVarint(UInt64(lastKept))
    writer.writeOptional(lastSplit) { $0.writeVarint($1.rawValue) }
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    tablet = TabletID(try reader.readVarint())
    epoch = try reader.readOptional { reader throws(CodingError) in try reader.readFixed() }
    lastKept = try reader.readNarrow()
    lastSplit = try reader.readOptional { reader throws(CodingError) in TabletID(try reader.readVarint()) }
  }
}

extension LoanReturn {
  package func write(to writer: inout ByteWriter) {
    writer.writeOptional(bytes) { $0.write($1) }
    writer.writeOptional(footprint) { $1.write(to: &$0) }
    writer.writeOptional(commitTime) { $0.writeFixed($1.rawValue) }
    writer.writeOptional(lastRead) { $0.writeFixed($1.rawValue) }
    writer.writeByTable(values) { writer, lent in
      writer.write(values: lent.all)
      writer.writeCount(lent.takenCount)
    }
    writer.writeCount(trips.all)
    writer.writeCount(trips.remote)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    bytes = try reader.readOptional { reader throws(CodingError) in try reader.readBytes() }
    footprint = try reader.readOptional { reader throws(CodingError) in try Footprint(from: &reader) }
    commitTime = try reader.readOptionalTime()
    lastRead = try reader.readOptionalTime()
    values = try reader.readByTable { reader throws(CodingError) in
      LentValues(all: try reader.readValues(), takenCount: try reader.readNarrow())
    }
    trips = (try reader.readNarrow(), try reader.readNarrow())
  }
}

extension Footprint {
  func write(to writer: inout ByteWriter) {
    writer.writeVarint(UInt64(statement))
    writer.writeArray(parts) { writer, part in
      part.lentParticipant.write(to: &writer)
      writer.writeArray(part.splits) { $0.writeVarint($1.rawValue) }
      writer.writeCount(part.pendingBytes)
      writer.write(part.locksRows)
      writer.writeCount(part.contenderCount)
      writer.writeByTable(part.relations) { $0.write($1) }
    }
    writer.writeByTable(written) { $0.writeVarint(UInt64($1)) }
    writer.writeByTable(storages) { $0.write($1) }
    writer.writeArray(reads) { writer, read in
      writer.writeVarint(read.tablet.rawValue)
      writer.write(read.whole)
      writer.write(read.selection)
    }
    writer.writeByTable(readPartitions) { writer, storages in
      writer.writeArray(storages.sorted()) { $0.write($1) }
    }
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    statement = try reader.readNarrow()
    parts = try reader.readArray { reader throws(CodingError) in
      Part(
        lentParticipant: try Loan.LentParticipant(from: &reader),
        splits: try reader.readArray { reader throws(CodingError) in TabletID(try reader.readVarint()) },
        pendingBytes: try reader.readNarrow(), locksRows: try reader.readBool(),
        contenderCount: try reader.readNarrow(),
        relations: try reader.readByTable { reader throws(CodingError) in try reader.readBool() })
    }
    written = try reader.readByTable { reader throws(CodingError) in try reader.readNarrow() }
    storages = try reader.readByTable { reader throws(CodingError) in try reader.read(StorageID.self) }
    reads = try reader.readArray { reader throws(CodingError) in
      Read(
        tablet: TabletID(try reader.readVarint()), whole: try reader.read(),
        selection: try reader.readKeySelection())
    }
    readPartitions = try reader.readByTable { reader throws(CodingError) in
      Set(try reader.read([StorageID].self))
    }
  }
}

extension ByteWriter {
  mutating func write(values: [Int64]) { writeArray(values) { $0.writeSigned($1) } }
}

extension ByteReader {
  mutating func readValues() throws(CodingError) -> [Int64] {
    try readArray { reader throws(CodingError) in try reader.readSigned() }
  }
}
