import Coding
import Keys
import Raft

/// What a replica saves beside its documents just before each flush, and reads when it starts.
///
/// The flush covers at least this record and everything applied before it, so the log may be cut up to `position` and
/// no further: entries behind it are applied again at start, also those whose data the flush happened to cover.
/// Applying is idempotent (the same bytes at the same hybrid time), and this way the retry table needs no write of its
/// own for each request.
///
/// Format: version byte `5` · index · term · hybrid time (8) · configuration (length-prefixed) · retry table · ledger · cuts ·
/// history cutoff (8) · handed-over transactions (optional). Version 4 ends with the cuts.
package struct TabletMeta: Sendable {
  /// The last applied entry.
  package var position: LogPosition
  /// The greatest hybrid time applied.
  package var time: HybridTime
  /// The membership as of `position`.
  package var configuration: Configuration
  package var retries: RetryTable
  /// Transactions that were not over at `position`.
  package var ledger: TransactionLedger
  /// Where it was cut in two, in the order of the log: each key is less than the one before.
  package var cuts: [TabletCut]
  /// The store may have collected history up to this time.
  package var historyCutoff: HybridTime
  /// Open transactions for the leader whose first entry follows `position` (I-HANDOVER).
  package var handedOver: [UInt8]?

  /// Where it lies in the `regular` family: table 0 is no table, and the key is shorter than any version's.
  package static let key: [UInt8] = [0, 0, 0, 0, 0x6d]
  private static let formatVersion = Format.tabletMeta.version

  package init(
    position: LogPosition, time: HybridTime, configuration: Configuration, retries: RetryTable,
    ledger: TransactionLedger, cuts: [TabletCut], historyCutoff: HybridTime, handedOver: [UInt8]?
  ) {
    self.historyCutoff = historyCutoff
    self.handedOver = handedOver
    self.cuts = cuts
    self.ledger = ledger
    self.position = position
    self.time = time
    self.configuration = configuration
    self.retries = retries
  }

  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256)
    writer.write(Self.formatVersion)
    writer.writeVarint(position.index.raw)
    writer.writeVarint(position.term.raw)
    writer.writeFixed(time.rawValue)
    configuration.encode(into: &writer)
    retries.write(to: &writer)
    ledger.write(to: &writer)
    writer.writeArray(cuts) { $0.write($1) }
    writer.writeFixed(historyCutoff.rawValue)
    writer.writeOptional(handedOver) { $0.write($1) }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    let version = try reader.readByte()
    guard (4...Self.formatVersion).contains(version) else { throw .malformed(what: "tablet meta version") }
    let index = LogIndex(try reader.readVarint())
    position = LogPosition(term: Term(try reader.readVarint()), index: index)
    time = HybridTime(rawValue: try reader.readFixed())
    configuration = try Configuration(from: &reader)
    retries = try RetryTable(from: &reader)
    ledger = try TransactionLedger(from: &reader)
    cuts = try reader.readArray { reader throws(CodingError) in try reader.readCut() }
    if version == 4 {
      historyCutoff = time.impliedHistoryCutoff
    } else {
      historyCutoff = try reader.readTime()
      handedOver = try reader.readOptional { reader throws(CodingError) in try reader.readBytes() }
    }
    guard reader.isAtEnd else { throw .malformed(what: "tablet meta length") }
  }
}
