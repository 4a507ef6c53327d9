import Coding
import Keys
import Operations
import Schema
import Tablet
import Values

/// What a gateway sends to a home: a statement, and as much of its transaction as the statement needs.
package struct Loan: Sendable {
  /// The home may use so many numbers of statements behind `statement`, and so many request ids from `firstRequest` on.
  static let numberCount: UInt32 = 1 << 16

  var tablet: TabletID
  var catalogVersion: UInt64
  var id: TransactionID
  var options: TransactionOptions
  var snapshot: HybridTime?
  /// The last one before the loan.
  var statement: UInt32
  var firstRequest: UInt64
  var stakes: [Stake]
  /// Set where the home may commit. The gateway can then settle that request.
  var commit: (sequence: UInt64, floor: UInt64)?
  var values: [TableID: [Int64]] = [:]
  var bytes: [UInt8]

  var statements: ClosedRange<UInt32> { statement + 1...statement + Self.numberCount }
  var commitID: RequestID? { commit.map { RequestID(client: id.client, sequence: $0.sequence) } }

  /// What a request has to say to a tablet that knows the transaction.
  struct Stake {
    var tablet: TabletID
    var epoch: UInt64?
    var lastKept: UInt32
    var lastSplit: TabletID?
  }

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
    writer.writeArray(stakes) { $1.write(to: &$0) }
    writer.writeOptional(commit) { writer, commit in
      writer.writeVarint(commit.sequence)
      writer.writeVarint(commit.floor)
    }
    writer.writeByTable(values) { $0.write(values: $1) }
    writer.write(bytes)
    return writer.bytes
  }
}

extension Loan {
  package init(decoding encoded: [UInt8]) throws(CodingError) {
    var reader = ByteReader(encoded)
    tablet = TabletID(try reader.readVarint())
    catalogVersion = try reader.readVarint()
    id = try reader.readTransactionID()
    guard let isolation = IsolationLevel(rawValue: try reader.readByte()) else {
      throw .malformed(what: "isolation level")
    }
    options = TransactionOptions(isolation: isolation, lockTimeoutMilliseconds: try reader.readVarint())
    snapshot = try reader.readOptionalTime()
    statement = try reader.readNarrow()
    firstRequest = try reader.readVarint()
    guard statement < .max / 2, firstRequest < .max / 2 else { throw .malformed(what: "numbers of a loan") }
    stakes = try reader.readArray { reader throws(CodingError) in try Stake(from: &reader) }
    commit = try reader.readOptional { reader throws(CodingError) in (try reader.readVarint(), try reader.readVarint())
    }
    values = try reader.readByTable { reader throws(CodingError) in try reader.readValues() }
    bytes = try reader.readBytes()
  }
}

extension Loan.Stake {
  init(_ participant: Participant) {
    self.init(
      tablet: participant.tablet.id, epoch: participant.epoch, lastKept: participant.lastKept,
      lastSplit: participant.splits.last)
  }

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

extension ByteWriter {
  mutating func write(values: [Int64]) { writeArray(values) { $0.writeSigned($1) } }
}

extension ByteReader {
  mutating func readValues() throws(CodingError) -> [Int64] {
    try readArray { reader throws(CodingError) in try reader.readSigned() }
  }
}
