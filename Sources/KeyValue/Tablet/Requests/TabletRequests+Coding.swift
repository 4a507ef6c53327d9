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
        table: try reader.read(), schemaVersion: try reader.readNarrow(),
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

extension RemoteLeaderRequest {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 128)
    writer.writeVarint(tablet.rawValue)
    writer.writeFixed(planID.client)
    writer.writeVarint(planID.sequence)
    writer.writeOptional(plan) { $0.write($1) }
    arguments.write(to: &writer)
    writer.writeOptional(time) { $0.writeFixed($1.rawValue) }
    writer.writeOptional(transaction) { $0.write($1) }
    writer.write(listsKeys)
    if let reach {
      writer.writeVarint(reach.catalogVersion)
      writer.writeArray(reach.transactions.sorted { $0.key < $1.key }) { writer, entry in
        writer.writeVarint(entry.key.rawValue)
        writer.write(entry.value)
      }
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    tablet = TabletID(try reader.readVarint())
    let client: UInt64 = try reader.readFixed()
    planID = RequestID(client: client, sequence: try reader.readVarint())
    plan = try reader.readOptional { reader throws(CodingError) in try reader.readBytes() }
    arguments = try PlanArguments(from: &reader)
    time = try reader.readOptional { reader throws(CodingError) in try reader.readTime() }
    transaction = try reader.readOptional { reader throws(CodingError) in try reader.readTransactionReference() }
    listsKeys = try reader.readBool()
    if reader.isAtEnd { return }
    let version = try reader.readVarint()
    let transactions = try reader.readArray { reader throws(CodingError) in
      (TabletID(try reader.readVarint()), try reader.readTransactionReference())
    }
    reach = LeaderRequest.Reach(catalogVersion: version, transactions: Dictionary(transactions) { first, _ in first })
  }

  /// - Parameter answer: nil as its value where the node does not have the plan.
  package static func encoded(_ answer: TabletAnswer<LeaderAnswer?>) -> [UInt8] {
    answer.encoded { writer, answer in
      writer.writeOptional(answer) { writer, answer in
        writer.writeFixed(answer.node.rawValue)
        writer.write(answer.rows)
        writer.writeOptional(answer.time) { $0.writeFixed($1.rawValue) }
        writer.writeCount(answer.rowsRead)
        writer.writeArray(answer.keys) { writer, read in
          writer.writeVarint(UInt64(read.table.rawValue))
          writer.write(read.selection)
        }
      }
    }
  }

  package static func answer(decoding bytes: [UInt8]) throws(CodingError) -> TabletAnswer<LeaderAnswer?> {
    try TabletAnswer(decoding: bytes) { reader throws(CodingError) in
      try reader.readOptional { reader throws(CodingError) in
        var answer = LeaderAnswer(node: NodeID(try reader.readFixed()))
        answer.rows = try reader.readRows()
        answer.time = try reader.readOptional { reader throws(CodingError) in try reader.readTime() }
        answer.rowsRead = Int(clamping: try reader.readVarint())
        answer.keys = try reader.readArray(minimumSize: 3) { reader throws(CodingError) in
          (try reader.read(TableID.self), try reader.readKeySelection())
        }
        return answer
      }
    }
  }
}

extension SnapshotTimeRequest {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 64)
    writer.writeVarint(tablet.rawValue)
    writer.write(KeySelection.ranges(ranges))
    writer.write(waits)
    return writer.bytes
  }

  /// The requests of one message, which follow each other.
  package static func all(decoding bytes: [UInt8]) throws(CodingError) -> [SnapshotTimeRequest] {
    var (reader, all) = (ByteReader(bytes), [SnapshotTimeRequest]())
    repeat {
      all.append(
        SnapshotTimeRequest(
          tablet: TabletID(try reader.readVarint()), ranges: try reader.readKeySelection().asRanges,
          waits: try reader.readBool()))
    } while !reader.isAtEnd
    return all
  }

  package static func encoded(_ answer: TabletAnswer<HybridTime?>) -> [UInt8] {
    answer.encoded { writer, time in writer.writeOptional(time) { $0.writeFixed($1.rawValue) } }
  }

  package static func answer(decoding bytes: [UInt8]) throws(CodingError) -> TabletAnswer<HybridTime?> {
    try TabletAnswer(decoding: bytes) { reader throws(CodingError) in
      try reader.readOptional { reader throws(CodingError) in try reader.readTime() }
    }
  }
}

/// Requests for several tablets of one node in one message, and their answers in the same order.
///
/// Format: count · each request or answer, length-prefixed, as it would travel alone.
package enum MessageBatch {
  package static func encoded(_ requests: [TransactionRequest]) -> [UInt8] { joined(requests.map { $0.encoded() }) }

  package static func stepAnswers(decoding bytes: [UInt8]) throws -> [TabletAnswer<TransactionAnswer>] {
    try parts(of: bytes).map {
      try TabletAnswer(decoding: $0) { reader throws(CodingError) in try reader.readTransactionAnswer() }
    }
  }

  package static func joined(_ parts: [[UInt8]]) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: parts.reduce(2) { $0 + $1.count + 2 })
    writer.writeArray(parts) { $0.write($1) }
    return writer.bytes
  }

  package static func parts(of bytes: [UInt8]) throws(CodingError) -> [[UInt8]] {
    var reader = ByteReader(bytes)
    return try reader.readArray(minimumSize: 2) { reader throws(CodingError) in try reader.readBytes() }
  }
}

extension Ingestion {
  func write(to writer: inout ByteWriter) {
    writer.writeVarint(UInt64(relation.rawValue))
    writer.writeVarint(UInt64(version))
    writer.writeOptional(snapshot) { $0.writeFixed($1.rawValue) }
    run.write(to: &writer)
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    self.init(
      relation: try reader.read(), version: try reader.readNarrow(), snapshot: try reader.readOptionalTime(),
      run: try SortedRun(decoding: reader.readBytes()))
  }
}

extension TabletAnswer where Value: Coded {
  package func encoded() -> [UInt8] { encoded { $1.write(to: &$0) } }
  package init(decoding bytes: [UInt8]) throws(CodingError) { try self.init(decoding: bytes, Value.init(from:)) }
}
