import Coding
import Keys
import MVCC
import Mutants
import Raft

extension TabletMeta {
  private static let formatVersion = Format.tabletMeta.version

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

extension RetryTable {
  /// In ascending order, so that equal tables have equal bytes on every replica.
  package func write(to writer: inout ByteWriter) {
    writer.writeCount(clients.count)
    for (id, client) in clients.sorted(by: { $0.key < $1.key }) {
      writer.writeFixed(id)
      writer.writeVarint(client.floor)
      writer.writeFixed(client.lastTime.rawValue)
      writer.writeCount(client.results.count)
      for (sequence, result) in client.results.sorted(by: { $0.key < $1.key }) {
        writer.writeVarint(sequence)
        writer.write(result)
      }
    }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    var clients: [UInt64: Client] = [:]
    for _ in 0..<(try reader.readCount(minimumSize: 18)) {
      let id: UInt64 = try reader.readFixed()
      let floor = try reader.readVarint()
      let lastTime = HybridTime(rawValue: try reader.readFixed())
      var results = SmallDictionary<UInt64, [UInt8]>()
      for _ in 0..<(try reader.readCount(minimumSize: 2)) {
        let sequence = try reader.readVarint()
        results[sequence] = try reader.readBytes()
      }
      clients[id] = Client(floor: floor, results: results, lastTime: lastTime)
    }
    self.init(clients: clients)
  }
}

extension TransactionLedger {
  /// In ascending order, so that equal ledgers have equal bytes on every replica.
  package func write(to writer: inout ByteWriter) {
    writer.writeCount(decisions.count)
    for (_, decision) in decisions.sorted(by: { $0.key < $1.key }) { writer.write(decision) }
    writer.writeCount(staged.count)
    for (transaction, staged) in staged.sorted(by: { $0.key < $1.key }) {
      writer.write(transaction)
      // 0 without an anchor, 1 with one, 2 with participants as well.
      writer.write(UInt8(staged.anchor == nil ? 0 : staged.participants.isEmpty ? 1 : 2))
      if let anchor = staged.anchor { writer.writeVarint(anchor.rawValue) }
      if !staged.participants.isEmpty { writer.write(staged.participants) }
      writer.writeOptional(staged.prepareTime) { $0.writeFixed($1.rawValue) }
      writer.write(Array(staged.documents))
      writer.write(staged.locks)
      writer.writeFixed(staged.since.rawValue)
      writer.writeOptional(staged.spill) { writer, spill in
        writer.write(spill.dropped)
        writer.write(spill.range)
        guard GroupID(startOf: spill.range.lower) != nil else { return }
        writer.writeOptional(spill.side) { $0.write(KeyRange(lower: $1.lower, upper: $1.upper)) }
      }
    }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    var decisions: [TransactionID: Decision] = [:]
    var staged: [TransactionID: Staged] = [:]
    for _ in 0..<(try reader.readCount(minimumSize: 26)) {
      let decision = try reader.readDecision()
      decisions[decision.transaction] = decision
    }
    for _ in 0..<(try reader.readCount(minimumSize: 26)) {
      let transaction = try reader.read(TransactionID.self)
      let form = try reader.readByte()
      guard form <= 2 else { throw .malformed(what: "form of a staged transaction") }
      let anchor = form == 0 ? nil : TabletID(try reader.readVarint())
      let participants = form == 2 ? try reader.readTablets() : []
      var one = Staged(
        anchor: anchor, prepareTime: try reader.readOptionalTime(), documents: try reader.readDocumentWrites()[...],
        locks: try reader.readStagedLocks(), since: HybridTime(rawValue: try reader.readFixed()),
        participants: participants)
      let mark = one.since
      one.spill = try reader.readOptional { reader throws(CodingError) in
        let dropped = try reader.readStatementRanges()
        var spill = SpilledWrites(mark: mark, range: try reader.read(), dropped: dropped)
        guard GroupID(startOf: spill.range.lower) != nil else { return spill }
        spill.side = try reader.readOptional { reader throws(CodingError) in
          TabletSpan(lower: try reader.readBytes(), upper: try reader.readBytes())
        }
        return spill
      }
      staged[transaction] = one
    }
    self.init(staged: staged, decisions: decisions)
  }
}
