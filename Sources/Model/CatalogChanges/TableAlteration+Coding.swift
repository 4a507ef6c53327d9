import Coding
import Expressions
import Keys
import Schema

extension ByteWriter {
  mutating func write(_ index: NewIndex) {
    // What the descriptor has is written as the descriptor's; the placement service chooses the rest anew.
    write(index.descriptor(relation: TableID(0), state: .deleteOnly))
    writeCount(index.hashColumnCount)
    write(index.sharding)
    writeOptional(index.tablespace) { $0.writeVarint(UInt64($1.rawValue)) }
    writeOptional(index.emptyTable) { writer, empty in
      writer.writeVarint(empty.catalogVersion)
      writer.writeVarint(empty.time.rawValue)
    }
  }

  mutating func write(_ key: NewForeignKey) {
    write(key, table: { $0.writeOptional($1) { $0.writeVarint(UInt64($1.rawValue)) } }, index: { $0.write($1) })
  }

  mutating func write(_ alteration: TableAlteration) {
    switch alteration {
    case .setIndexState(let relation, let state, let readableFrom):
      write(UInt8(1))
      writeVarint(UInt64(relation.rawValue))
      write(state.rawValue)
      writeFixed(readableFrom.rawValue)
    case .dropIndex(let relation):
      write(UInt8(2))
      writeVarint(UInt64(relation.rawValue))
    case .addForeignKey(let key):
      write(UInt8(3))
      write(key)
    case .validateForeignKey(let name):
      write(UInt8(4))
      write(name)
    case .dropForeignKey(let name):
      write(UInt8(5))
      write(name)
    case .addCheck(let check):
      write(UInt8(6))
      write(check)
    case .dropCheck(let name):
      write(UInt8(7))
      write(name)
    case .addColumn(let column):
      write(UInt8(8))
      write(column)
    case .setTablespace(let tablespace):
      write(UInt8(9))
      writeVarint(UInt64(tablespace.rawValue))
    }
  }
}

extension ByteReader {
  mutating func readNewIndex() throws(CodingError) -> NewIndex {
    let index = try readIndexDescriptor()
    var new = NewIndex(
      name: index.name, isUnique: index.isUnique, nullsAreEqual: index.nullsAreEqual,
      isConstraint: index.isConstraint, keys: index.keys, includes: index.includes, predicate: index.predicate,
      hashColumnCount: try readNarrow(), sharding: try readSharding(),
      tablespace: try readOptional { reader throws(CodingError) in try reader.readTableID() })
    (new.deferral, new.isPrimaryKey) = (index.deferral, index.isPrimaryKey)
    new.method = index.method
    new.emptyTable = try readOptional { reader throws(CodingError) in
      NewIndex.EmptyTable(catalogVersion: try reader.readVarint(), time: HybridTime(rawValue: try reader.readVarint()))
    }
    guard !new.keys.isEmpty, (0...new.keys.count).contains(new.hashColumnCount) else {
      throw .malformed(what: "index")
    }
    return new
  }

  mutating func readNewForeignKey() throws(CodingError) -> NewForeignKey {
    try readForeignKey(
      table: { reader throws(CodingError) in
        try reader.readOptional { reader throws(CodingError) in try reader.readTableID() }
      },
      index: { reader throws(CodingError) in try reader.readString() })
  }

  mutating func readTableAlteration() throws(CodingError) -> TableAlteration {
    switch try readByte() {
    case 1:
      let relation = try readTableID()
      guard let state = IndexState(rawValue: try readByte()) else { throw .malformed(what: "index state") }
      return .setIndexState(
        relation: relation, state, readableFrom: HybridTime(rawValue: try readFixed()))
    case 2: return .dropIndex(relation: try readTableID())
    case 3: return .addForeignKey(try readNewForeignKey())
    case 4: return .validateForeignKey(try readString())
    case 5: return .dropForeignKey(try readString())
    case 6: return .addCheck(try readCheckConstraint())
    case 7: return .dropCheck(try readString())
    case 8: return .addColumn(try readColumnDescriptor())
    case 9: return .setTablespace(try readTableID())
    default: throw .malformed(what: "table alteration")
    }
  }
}
