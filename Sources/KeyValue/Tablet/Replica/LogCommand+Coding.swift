import Coding
import Keys
import MVCC
import Schema

extension ByteWriter {
  mutating func write(_ effect: LoggedEffect) {
    switch effect {
    case .write(let documents):
      write(UInt8(1))
      write(documents)
    case .stage(let piece):
      write(UInt8(piece.participants.isEmpty ? 2 : 16))
      write(piece.transaction)
      writeVarint(piece.anchor.rawValue)
      write(piece.documents)
      write(piece.locks)
      write(piece.dropped)
      if piece.participants.isEmpty { write(piece.isLast) } else { write(piece.participants) }
    case .decide(let decision, let documents):
      write(UInt8(3))
      write(decision)
      write(documents)
    case .resolve(let transaction, let commitTime, let count):
      write(UInt8(4))
      write(transaction)
      writeOptional(commitTime) { $0.writeFixed($1.rawValue) }
      writeCount(count)
    case .forget(let transactions):
      write(UInt8(5))
      writeArray(transactions) { $0.write($1) }
    case .spill(let transaction, let intents):
      write(UInt8(6))
      write(transaction)
      intents.write(to: &self)
    case .resolveSpilled(let transaction, let commitTime, let part):
      write(UInt8(7))
      write(transaction)
      writeOptional(commitTime) { $0.writeFixed($1.rawValue) }
      write(part.range)
      write(part.isLast)
    case .split(let cut, let transactions):
      write(UInt8(13))
      write(cut)
      writeOptional(transactions) { $0.write($1) }
    case .surrender(let successor):
      write(UInt8(9))
      writeVarint(successor.rawValue)
    case .resume(let successor):
      write(UInt8(10))
      writeVarint(successor.rawValue)
    case .takeOver(let rows):
      write(UInt8(14))
      write(rows.versions)
      write(rows.isLast)
      writeFixed(rows.historyCutoff.rawValue)
    case .ingest(let run):
      write(UInt8(15))
      run.write(to: &self)
    case .handOver(let transactions):
      write(UInt8(12))
      write(transactions)
    }
  }

  mutating func write(_ cut: TabletCut) {
    write(cut.key)
    writeVarint(cut.child.rawValue)
  }

  mutating func write(_ locks: [StagedLock]) {
    writeArray(locks) { writer, lock in
      writer.write(lock.key)
      writer.write(lock.strength.rawValue)
    }
  }

  mutating func write(_ decision: Decision) {
    write(decision.transaction)
    writeFixed(decision.commitTime.rawValue)
    writeArray(decision.participants) { $0.writeVarint($1.rawValue) }
  }
}

extension ByteReader {
  /// Kinds 8 and 11 are the forms of 13 and 14 in version 3.
  /// - Parameter time: of the effect's record.
  mutating func readLoggedEffect(at time: HybridTime) throws(CodingError) -> LoggedEffect {
    switch try readByte() {
    case 1: return .write(try readDocumentWrites())
    case 2:
      return .stage(
        StagedPiece(
          transaction: try read(), anchor: TabletID(try readVarint()),
          documents: try readDocumentWrites(), locks: try readStagedLocks(), dropped: try readStatementRanges(),
          isLast: try readBool()))
    case 3: return .decide(try readDecision(), try readDocumentWrites())
    case 4:
      return .resolve(
        try read(TransactionID.self), commitTime: try readOptionalTime(), count: try readNarrow())
    case 5:
      return .forget(
        try readArray(minimumSize: 17) { reader throws(CodingError) in try reader.read(TransactionID.self) })
    case 6: return .spill(try read(), try PackedIntents(from: &self))
    case 7:
      return .resolveSpilled(
        try read(TransactionID.self), commitTime: try readOptionalTime(),
        SpilledPart(range: try read(), isLast: try readBool()))
    case 8: return .split(try readCut(), transactions: nil)
    case 9: return .surrender(to: TabletID(try readVarint()))
    case 10: return .resume(TabletID(try readVarint()))
    case 11:
      return .takeOver(
        TakenRows(versions: try readStoredVersions(), isLast: try readBool(), historyCutoff: time.impliedHistoryCutoff))
    case 12: return .handOver(try readBytes())
    case 13:
      return .split(
        try readCut(), transactions: try readOptional { reader throws(CodingError) in try reader.readBytes() })
    case 14:
      return .takeOver(
        TakenRows(versions: try readStoredVersions(), isLast: try readBool(), historyCutoff: try readTime()))
    case 15: return .ingest(try SortedRun(decoding: readBytes()))
    case 16:
      return .stage(
        StagedPiece(
          transaction: try read(), anchor: TabletID(try readVarint()),
          documents: try readDocumentWrites(), locks: try readStagedLocks(), dropped: try readStatementRanges(),
          isLast: true, participants: try readTablets()))
    default: throw .malformed(what: "kind of a logged effect")
    }
  }

  mutating func readCut() throws(CodingError) -> TabletCut {
    TabletCut(key: try readBytes(), child: TabletID(try readVarint()))
  }

  package mutating func readOptionalTime() throws(CodingError) -> HybridTime? {
    try readOptional { reader throws(CodingError) in HybridTime(rawValue: try reader.readFixed()) }
  }

  mutating func readStagedLocks() throws(CodingError) -> [StagedLock] {
    try readArray(minimumSize: 2) { reader throws(CodingError) in
      StagedLock(key: try reader.readBytes(), strength: try reader.readLockStrength())
    }
  }

  mutating func readLockStrength() throws(CodingError) -> RowLockStrength {
    guard let strength = RowLockStrength(rawValue: try readByte()) else { throw .malformed(what: "lock strength") }
    return strength
  }

  mutating func readDecision() throws(CodingError) -> Decision {
    Decision(
      transaction: try read(), commitTime: HybridTime(rawValue: try readFixed()),
      participants: try readArray { reader throws(CodingError) in TabletID(try reader.readVarint()) })
  }
}

extension ByteWriter {
  mutating func write(_ versions: [StoredVersion]) {
    writeArray(versions) { writer, version in
      writer.write(version.key)
      writer.write(version.value)
    }
  }
}

extension ByteReader {
  mutating func readStoredVersions() throws(CodingError) -> [StoredVersion] {
    try readArray(minimumSize: 2) { reader throws(CodingError) in
      StoredVersion(key: try reader.readBytes(), value: try reader.readBytes())
    }
  }
}

extension LogCommand {
  private static let formatVersion = Format.logCommand.version
}

extension LogCommand {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 64 + writes.reduce(0) { $0 + $1.approximateByteCount })
    writer.write(Self.formatVersion)
    writer.writeCount(writes.count)
    for write in writes { write.write(to: &writer) }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    guard (3...Self.formatVersion).contains(try reader.readByte()) else {
      throw .malformed(what: "log command version")
    }
    writes = try reader.readArray(minimumSize: 20) { reader throws(CodingError) in try LoggedWrite(from: &reader) }
    guard reader.isAtEnd else { throw .malformed(what: "log command length") }
  }
}

extension LoggedWrite {
  fileprivate func write(to writer: inout ByteWriter) {
    writer.writeFixed(id.client)
    writer.writeVarint(id.sequence)
    writer.writeVarint(floor)
    writer.writeFixed(time.rawValue)
    writer.write(result)
    writer.write(effect)
  }

  fileprivate init(from reader: inout ByteReader) throws(CodingError) {
    let client: UInt64 = try reader.readFixed()
    id = RequestID(client: client, sequence: try reader.readVarint())
    floor = try reader.readVarint()
    time = HybridTime(rawValue: try reader.readFixed())
    result = try reader.readBytes()
    effect = try reader.readLoggedEffect(at: time)
  }
}
