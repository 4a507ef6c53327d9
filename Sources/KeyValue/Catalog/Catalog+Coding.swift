import CatalogChanges
import Coding
import Keys
import Schema

extension CatalogRecord {
  package var value: [UInt8] {
    var writer = ByteWriter()
    switch self {
    case .version(let version): writer.writeVarint(version)
    case .counters(let counters):
      writer.writeFixed(counters.table)
      writer.writeVarint(counters.tablet)
      writer.writeVarint(counters.replica)
      writer.writeFixed(counters.storage)
    case .node(let node): writer.write(node)
    case .table(let table): writer.write(table)
    case .tablet(let tablet): writer.write(tablet)
    case .sequence(_, let position): writer.write(position)
    case .pending(_, let pending): writer.write(pending)
    case .tablespace(let tablespace): writer.write(tablespace)
    case .retired(let retired): writer.write(retired)
    case .nodeNumber(let number): writer.write(number)
    case .statistics(_, let statistics): writer.write(statistics)
    case .balance(let isOn): writer.write(isOn)
    case .clusterVersion(let version): writer.writeFixed(version)
    case .spentToken(_, let request): writer.write(request)
    case .note(_, let bytes): writer.write(bytes)
    case .slot(let slot): writer.write(slot)
    }
    return writer.bytes
  }

  package static func decode(key: Key, value: some Collection<UInt8>) throws(CodingError) -> CatalogRecord {
    var reader = ByteReader(Array(value))
    switch key {
    case .version: return .version(try reader.readVarint())
    case .counters:
      return .counters(
        CatalogCounters(
          table: try reader.readFixed(), tablet: try reader.readVarint(), replica: try reader.readVarint(),
          storage: try reader.readFixed()))
    case .node: return .node(try reader.read())
    case .table: return .table(try reader.read())
    case .tablet: return .tablet(try reader.read())
    case .sequence(let id): return .sequence(id, try reader.read())
    case .pending(let id): return .pending(id, try reader.read())
    case .tablespace: return .tablespace(try reader.read())
    case .retired(let key):
      var retired = try reader.read(RetiredRelation.self)
      retired.key = key
      return .retired(retired)
    case .nodeNumber: return .nodeNumber(try reader.read())
    case .statistics(let id): return .statistics(id, try reader.read())
    case .balance: return .balance(isOn: try reader.readBool())
    case .clusterVersion: return .clusterVersion(try reader.readFixed())
    case .spentToken(let id): return .spentToken(id, by: try reader.readBytes())
    case .note(let note): return .note(note, try reader.readBytes())
    case .slot: return .slot(try reader.read())
    }
  }
}

extension CatalogChangeRequest {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeFixed(id.client)
    writer.writeVarint(id.sequence)
    writer.writeVarint(floor)
    switch action {
    case .change(let change, let owner):
      writer.write(UInt8(1))
      writer.write(change)
      writer.writeOptional(owner) { writer, owner in
        writer.write(owner.transaction)
        writer.writeVarint(UInt64(owner.statement))
      }
    case .commit(let transaction, let epoch, let commit):
      writer.write(UInt8(2))
      writer.write(transaction)
      writer.writeFixed(epoch)
      writer.write(commit)
    case .rollBack(let transaction, let statement, let releasesTables):
      writer.write(UInt8(releasesTables ? 6 : 3))
      writer.write(transaction)
      writer.writeVarint(UInt64(statement))
    case .abort(let transaction):
      writer.write(UInt8(4))
      writer.write(transaction)
    case .settle(let version, let awaitsWriters):
      writer.write(UInt8(awaitsWriters ? 5 : 7))
      writer.writeVarint(version)
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    let client: UInt64 = try reader.readFixed()
    id = RequestID(client: client, sequence: try reader.readVarint())
    floor = try reader.readVarint()
    switch try reader.readByte() {
    case 1:
      action = .change(
        try reader.read(CatalogChange.self),
        owner: try reader.readOptional { reader throws(CodingError) in
          Owner(transaction: try reader.read(), statement: try reader.readNarrow())
        })
    case 2:
      action = .commit(try reader.read(TransactionID.self), epoch: try reader.readFixed(), try reader.readCommitStep())
    case let tag where tag == 3 || tag == 6:
      action = .rollBack(try reader.read(TransactionID.self), to: try reader.readNarrow(), releasesTables: tag == 6)
    case 4: action = .abort(try reader.read(TransactionID.self))
    case let tag where tag == 5 || tag == 7: action = .settle(try reader.readVarint(), awaitsWriters: tag == 5)
    default: throw .malformed(what: "request to the catalog's leader")
    }
  }
}

extension CatalogChangeOutcome: Coded {
  package func write(to writer: inout ByteWriter) {
    writer.write(result)
    writer.writeVarint(version)
    writer.writeOptional(blocker) { writer, blocker in
      writer.write(blocker.transaction)
      writer.writeVarint(UInt64(blocker.table.rawValue))
    }
    writer.writeFixed(commitTime.rawValue)
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    result = try reader.read(CatalogChangeResult.self)
    version = try reader.readVarint()
    blocker = try reader.readOptional { reader throws(CodingError) in
      Blocker(transaction: try reader.read(), table: TableID(try reader.readNarrow()))
    }
    commitTime = HybridTime(rawValue: try reader.readFixed())
  }
}
