import Batches
import Coding
import Keys
import MVCC
import Operations
import Schema
import Values

extension MutateRequest {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256, writesBinaryJSON: true)
    writer.writeVarint(tablet.rawValue)
    writer.writeFixed(id.client)
    writer.writeVarint(id.sequence)
    writer.writeVarint(floor)
    writer.writeOptional(transaction) { $0.write($1) }
    if let whole {
      writer.write(UInt8(5))
      whole.write(to: &writer)
    }
    switch payload {
    case .rows(let mutation):
      writer.write(UInt8(0))
      writer.write(mutation)
    case .documents(let documents):
      writer.write(UInt8(1))
      writer.write(documents)
    case .lock(let read, let locking):
      writer.write(UInt8(2))
      writer.write(read)
      writer.write(locking)
    case .hold(let held):
      writer.write(UInt8(held.proxyRanges.isEmpty ? 6 : 7))
      writer.writeVarint(UInt64(held.table.rawValue))
      writer.writeVarint(UInt64(held.schemaVersion))
      writer.writeArray(held.keys) { $0.write($1) }
      writer.write(held.locking)
      if !held.proxyRanges.isEmpty { writer.write(KeySelection.ranges(held.proxyRanges)) }
    case .run(let ingestion):
      writer.write(UInt8(9))
      ingestion.write(to: &writer)
    case .entries(let changes):
      writer.write(UInt8(3))
      writer.writeArray(changes) { writer, change in
        writer.writeFixed(change.id.client)
        writer.writeVarint(change.id.sequence)
        writer.write(change.mutation)
      }
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8], programs: WriteProgramDecoder? = nil) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    let client: UInt64 = try reader.readFixed()
    id = RequestID(client: client, sequence: try reader.readVarint())
    floor = try reader.readVarint()
    transaction = try reader.readOptional { reader throws(CodingError) in try reader.readTransactionContext() }
    var kind = try reader.readByte()
    if kind == 5 { (whole, kind) = (try Whole(from: &reader, programs), try reader.readByte()) }
    switch kind {
    case 0: payload = .rows(try reader.readTableMutation())
    case 1: payload = .documents(try reader.readDocumentWrites())
    case 2: payload = .lock(try reader.readTableRead(), try reader.readRowLocking())
    case 3:
      payload = .entries(
        try reader.readArray { reader throws(CodingError) in
          let client: UInt64 = try reader.readFixed()
          return EntryChange(
            id: RequestID(client: client, sequence: try reader.readVarint()), mutation: try reader.readTableMutation())
        })
    case 6 where whole != nil, 7 where transaction != nil:
      var held = HeldKeys(
        table: try reader.readTableID(), schemaVersion: try reader.readNarrow(),
        keys: try reader.readArray { reader throws(CodingError) in try reader.readBytes() },
        locking: try reader.readRowLocking())
      if kind == 7 { held.proxyRanges = try reader.readKeySelection().asRanges }
      payload = .hold(held)
    case 9 where transaction == nil: payload = .run(try Ingestion(from: &reader))
    default: throw .malformed(what: "mutation payload")
    }
  }
}

extension MutateRequest.Whole {
  fileprivate func write(to writer: inout ByteWriter) {
    writer.writeVarint(catalogVersion)
    writer.writeOptional(keySource) { $0.write($1) }
    writer.writeOptional(program) { $0.write($1.encoded) }
  }

  fileprivate init(from reader: inout ByteReader, _ programs: WriteProgramDecoder?) throws(CodingError) {
    self.init(catalogVersion: try reader.readVarint())
    keySource = try reader.readOptional { reader throws(CodingError) in try reader.readTableRead() }
    guard let bytes = try reader.readOptional({ reader throws(CodingError) in try reader.readBytes() }) else { return }
    program = programs?(bytes)
    mustDecline = program == nil
  }
}

extension ReadRequest {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256)
    writer.writeVarint(tablet.rawValue)
    writer.write(read)
    let limitFlag: UInt8 = read.rowsOfRangeMax == nil ? 0 : 4
    let longFlag: UInt8 = read.isLong ? 8 : 0
    writer.write(UInt8((read.wantsColumns ? 1 : 0) | (read.usesColumnCache ? 2 : 0)) | limitFlag | longFlag)
    if let count = read.rowsOfRangeMax { writer.writeVarint(UInt64(count)) }
    writer.write(read.isBackward)
    writer.writeOptional(time) { $0.writeFixed($1.rawValue) }
    writer.writeOptional(resume) { $0.write($1) }
    writer.writeCount(maxRows)
    writer.writeCount(maxBytes)
    writer.writeOptional(transaction) { $0.write($1) }
    if let mark = read.ownWritesThrough { writer.writeVarint(UInt64(mark.sequence)) }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    read = try reader.readTableRead()
    let flags = try reader.readByte()
    guard flags < 16 else { throw .malformed(what: "flags of a read") }
    read.isLong = flags & 8 != 0
    if flags & 4 != 0 { read.rowsOfRangeMax = Int(min(try reader.readVarint(), 1 << 30)) }
    (read.wantsColumns, read.usesColumnCache) = (flags & 1 != 0, flags & 2 != 0)
    read.isBackward = try reader.readBool()
    time = try reader.readOptional { reader throws(CodingError) in HybridTime(rawValue: try reader.readFixed()) }
    resume = try reader.readOptional { reader throws(CodingError) in try reader.readBytes() }
    maxRows = Int(truncatingIfNeeded: min(try reader.readVarint(), 1 << 30))
    maxBytes = Int(truncatingIfNeeded: min(try reader.readVarint(), 1 << 30))
    transaction = try reader.readOptional { reader throws(CodingError) in try reader.readTransactionReference() }
    if !reader.isAtEnd { read.ownWritesThrough = SavepointMark(sequence: try reader.readNarrow()) }
  }
}

extension ReadAnswer {
  package func write(to writer: inout ByteWriter) {
    writer.write(rows)
    writer.writeArray(columns) { $0.write($1) }
    writer.writeCount(rowsRead)
    writer.writeFixed(node.rawValue)
    writer.writeOptional(resume) { $0.write($1) }
    writer.writeFixed(time.rawValue)
    if rowsCached > 0 { writer.writeCount(rowsCached) }
  }

  /// It takes the rest of the reader's bytes.
  package init(from reader: inout ByteReader) throws(CodingError) {
    rows = try reader.readRows()
    columns = try reader.readArray { reader throws(CodingError) in try reader.readBatch() }
    rowsRead = Int(clamping: try reader.readVarint())
    node = NodeID(try reader.readFixed())
    resume = try reader.readOptional { reader throws(CodingError) in try reader.readBytes() }
    time = HybridTime(rawValue: try reader.readFixed())
    rowsCached = reader.isAtEnd ? 0 : Int(clamping: try reader.readVarint())
  }
}

extension TabletAnswer {
  package func encoded(_ value: (inout ByteWriter, Value) -> Void) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 128, writesBinaryJSON: true)
    switch self {
    case .done(let done):
      writer.write(UInt8(0))
      value(&writer, done)
    case .failed(let error):
      writer.write(UInt8(1))
      writer.write(error)
    case .notLeader(let hint):
      writer.write(UInt8(2))
      writer.writeFixed(hint?.rawValue ?? 0)
    case .notReady: writer.write(UInt8(3))
    case .unknownTablet: writer.write(UInt8(4))
    case .schemaMismatch(let version):
      writer.write(UInt8(5))
      writer.writeFixed(version)
    case .outcomeUnknown: writer.write(UInt8(6))
    case .noRoom: writer.write(UInt8(7))
    case .moved: writer.write(UInt8(8))
    }
    return writer.bytes
  }

  package init(
    decoding bytes: [UInt8], _ value: (inout ByteReader) throws(CodingError) -> Value
  ) throws(CodingError) {
    var reader = ByteReader(bytes)
    switch try reader.readByte() {
    case 0: self = .done(try value(&reader))
    case 1: self = .failed(try reader.readSQLError())
    case 2:
      let hint: UInt32 = try reader.readFixed()
      self = .notLeader(hint: hint == 0 ? nil : NodeID(hint))
    case 3: self = .notReady
    case 4: self = .unknownTablet
    case 5: self = .schemaMismatch(version: try reader.readFixed())
    case 6: self = .outcomeUnknown
    case 7: self = .noRoom
    case 8: self = .moved
    default: throw .malformed(what: "tablet answer")
    }
  }
}
