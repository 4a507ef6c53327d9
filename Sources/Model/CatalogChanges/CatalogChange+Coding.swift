import Coding
import Keys
import Schema

extension ByteWriter {
  package mutating func write(_ change: CatalogChange) {
    write(OperationsFormat.version)
    switch change {
    case .made(let change, let version):
      write(UInt8(40))
      writeVarint(version)
      write(change.unwrapped)
    case .createTable(let table, let ifNotExists):
      let hasAccess = table.access != .standard || table.sequenceAccess != .standard
      write(UInt8(hasAccess ? 50 : 1))
      write(table)
      if hasAccess { for access in [table.access, table.sequenceAccess] { write(access) } }
      write(ifNotExists)
    case .dropTables(let names, let ifExists, let cascade):
      write(UInt8(2))
      writeArray(names) { $0.write($1) }
      write(ifExists)
      write(cascade)
    case .truncate(let tables, let isLoad):
      write(UInt8(isLoad ? 27 : 3))
      writeArray(tables) { $0.writeVarint(UInt64($1.rawValue)) }
    case .replaceStorage(let table, let expectedVersion, let replacement):
      write(UInt8(4))
      writeVarint(UInt64(table.rawValue))
      writeVarint(UInt64(expectedVersion))
      writeVarint(UInt64(replacement.rawValue))
    case .freeze(let table, let expectedVersion, let isFrozen):
      write(UInt8(5))
      writeVarint(UInt64(table.rawValue))
      writeVarint(UInt64(expectedVersion))
      write(isFrozen)
    case .createIndex(let index, let table, let ifNotExists):
      write(UInt8(6))
      write(index)
      writeVarint(UInt64(table.rawValue))
      write(ifNotExists)
    case .alterTable(let table, let alteration):
      write(UInt8(7))
      writeVarint(UInt64(table.rawValue))
      write(alteration)
    case .tablespace(let name, let change):
      write(UInt8(8))
      write(name)
      write(change)
    case .node(let node, let isLeaving):
      write(UInt8(9))
      writeVarint(UInt64(node.rawValue))
      write(isLeaving)
    case .moveStorage(let table, let expectedVersion, let copy):
      write(UInt8(10))
      writeVarint(UInt64(table.rawValue))
      writeVarint(UInt64(expectedVersion))
      writeVarint(UInt64(copy.rawValue))
    case .transferStorage(let transfers):
      write(UInt8(161))
      writeArray(transfers) { $0.write($1) }
    case .inheritIDs(let ids):
      write(UInt8(160))
      writeArray(ids.sorted { $0.key < $1.key }) { writer, pair in
        writer.writeVarint(UInt64(pair.key.rawValue))
        writer.writeVarint(UInt64(pair.value.rawValue))
      }
    case .setAccess(let objects):
      write(UInt8(51))
      writeArray(objects.sorted { $0.key < $1.key }) { writer, object in
        writer.writeVarint(UInt64(object.key.rawValue))
        writer.write(object.value)
      }
    case .createObject(let object):
      write(UInt8(11))
      write(object)
    case .redefine(let object):
      write(UInt8(12))
      write(object)
    case .dropObjects(let objects, let cascade):
      write(UInt8(13))
      writeArray(objects) { $0.writeVarint(UInt64($1.rawValue)) }
      write(cascade)
    case .restartSequence(let sequence, let position):
      write(UInt8(14))
      writeVarint(UInt64(sequence.rawValue))
      write(position)
    case .raiseMark(let sequence, let value):
      write(UInt8(28))
      writeVarint(UInt64(sequence.rawValue))
      writeSigned(value)
    case .joinNode(let node, let address):
      write(UInt8(20))
      writeOptional(node) { $0.writeVarint(UInt64($1.rawValue)) }
      write(address)
    case .removeNode(let node):
      write(UInt8(21))
      writeVarint(UInt64(node.rawValue))
    case .preferLeader(let tablet, let node):
      write(UInt8(16))
      writeVarint(tablet.rawValue)
      writeVarint(UInt64(node.rawValue))
    case .splitTablet(let tablet, .plan(let key, let isAutomatic)):
      write(UInt8(17))
      writeVarint(tablet.rawValue)
      write(key)
      write(isAutomatic)
    case .splitTablet(let tablet, .giveUp(let child)):
      write(UInt8(22))
      writeVarint(tablet.rawValue)
      writeVarint(child.rawValue)
    case .splitTablet(let tablet, .renew(let child)):
      write(UInt8(19))
      writeVarint(tablet.rawValue)
      writeVarint(child.rawValue)
    case .splitTablet(let tablet, .finish(let child, let replicas)):
      write(UInt8(18))
      writeVarint(tablet.rawValue)
      writeVarint(child.rawValue)
      writeArray(replicas) { $0.writeVarint($1) }
    case .mergeTablets(.plan(let left, let right)):
      write(UInt8(23))
      writeVarint(left.rawValue)
      writeVarint(right.rawValue)
    case .mergeTablets(.finish(let new)):
      write(UInt8(24))
      writeVarint(new.rawValue)
    case .mergeTablets(.giveUp(let new)):
      write(UInt8(25))
      writeVarint(new.rawValue)
    case .adopt(let adoption):
      write(UInt8(200))
      write(adoption)
    case .standby(let change):
      write(UInt8(220))
      write(change)
    case .openLinked(let tablets):
      write(UInt8(202))
      writeArray(tablets) { $0.writeVarint($1.rawValue) }
    case .note(let note, let bytes):
      write(UInt8(201))
      write(note.rawValue)
      writeOptional(bytes) { $0.write($1) }
    case .slot(let old, let new):
      write(UInt8(203))
      for slot in [old, new] { writeOptional(slot) { $0.write($1) } }
    case .endReadLeases(let node, let epoch):
      write(UInt8(90))
      writeVarint(UInt64(node.rawValue))
      writeVarint(epoch)
    case .spendToken(let id, let request):
      write(UInt8(42))
      writeFixed(id)
      write(request)
    case .upgrade(let version):
      write(UInt8(41))
      writeFixed(version)
    case .balance(let isOn):
      write(UInt8(26))
      write(isOn)
    case .describe(let table, let statistics):
      write(UInt8(15))
      writeVarint(UInt64(table.rawValue))
      write(statistics)
    }
  }

  package mutating func write(_ result: CatalogChangeResult) {
    write(OperationsFormat.version)
    switch result {
    case .done(let skipped):
      write(UInt8(1))
      writeArray(skipped) { $0.write($1) }
    }
  }

  package mutating func write(_ name: TableName) {
    write(name.schema)
    write(name.name)
  }

  private mutating func write(_ table: NewTable) {
    write(table.name)
    writeArray(table.columns) { $0.write($1) }
    write(table.primaryKey)
    writeArray(table.checks) { $0.write($1) }
    writeArray(table.sequences) { writer, new in
      writer.write(new.name)
      writer.writeVarint(UInt64(new.column))
      writer.write(new.sequence)
    }
    write(table.sharding)
    writeArray(table.indexes) { $0.write($1) }
    writeArray(table.foreignKeys) { $0.write($1) }
    writeVarint(UInt64(table.tablespace.rawValue))
    writeParts(table.comments) { $0.write($1) }
    writeOptional(table.partitioning) { $0.write($1) }
  }

  mutating func write(_ sharding: NewTable.Sharding) {
    switch sharding {
    case .hash(let tabletCount):
      write(UInt8(1))
      writeOptional(tabletCount) { $0.writeCount($1) }
    case .range(let splits):
      write(UInt8(2))
      writeArray(splits) { $0.write($1) }
    case .group(let tabletCount):
      write(UInt8(4))
      writeOptional(tabletCount) { $0.writeCount($1) }
    case .like(let relation):
      write(UInt8(3))
      writeVarint(UInt64(relation.rawValue))
    }
  }
}

extension ByteReader {
  package mutating func readCatalogChange() throws(CodingError) -> CatalogChange {
    try readFormat(OperationsFormat.version, of: "catalog change")
    let kind = try readByte()
    guard kind == 40 else { return try readCatalogChange(kind) }
    let version = try readVarint()
    try readFormat(OperationsFormat.version, of: "catalog change")
    return .made(try readCatalogChange(try readByte()), from: version)
  }

  private mutating func readCatalogChange(_ kind: UInt8) throws(CodingError) -> CatalogChange {
    switch kind {
    case 1: return .createTable(try readNewTable(), ifNotExists: try readBool())
    case 51:
      let objects = try readArray { reader throws(CodingError) in
        (try reader.readTableID(), try reader.readObjectAccess())
      }
      return .setAccess(Dictionary(objects) { _, last in last })
    case 50:
      var table = try readNewTable()
      (table.access, table.sequenceAccess) = (try readObjectAccess(), try readObjectAccess())
      return .createTable(table, ifNotExists: try readBool())
    case 2:
      return .dropTables(try readTableNames(), ifExists: try readBool(), cascade: try readBool())
    case 3:
      return .truncate(try readArray { reader throws(CodingError) in try reader.readTableID() })
    case 27:
      return .truncate(try readArray { reader throws(CodingError) in try reader.readTableID() }, isLoad: true)
    case 4:
      return .replaceStorage(of: try readTableID(), expectedVersion: try readNarrow(), by: try readTableID())
    case 5: return .freeze(try readTableID(), expectedVersion: try readNarrow(), isFrozen: try readBool())
    case 6: return .createIndex(try readNewIndex(), on: try readTableID(), ifNotExists: try readBool())
    case 7: return .alterTable(try readTableID(), try readTableAlteration())
    case 8: return .tablespace(try readString(), try readTablespaceChange())
    case 9: return .node(NodeID(try readNarrow()), isLeaving: try readBool())
    case 10:
      return .moveStorage(of: try readTableID(), expectedVersion: try readNarrow(), to: try readTableID())
    case 161: return .transferStorage(try readArray { reader throws(CodingError) in try reader.readStorageTransfer() })
    case 160:
      let pairs = try readArray { reader throws(CodingError) in (try reader.readTableID(), try reader.readTableID()) }
      return .inheritIDs(Dictionary(pairs) { first, _ in first })
    case 11: return .createObject(try readTableDescriptor())
    case 12: return .redefine(try readTableDescriptor())
    case 13:
      return .dropObjects(
        try readArray { reader throws(CodingError) in try reader.readTableID() }, cascade: try readBool())
    case 28: return .raiseMark(of: try readTableID(), to: try readSigned())
    case 14: return .restartSequence(try readTableID(), try readSequencePosition())
    case 16: return .preferLeader(of: TabletID(try readVarint()), NodeID(try readNarrow()))
    case 17: return .splitTablet(TabletID(try readVarint()), .plan(key: try readBytes(), isAutomatic: try readBool()))
    case 18:
      let tablet = TabletID(try readVarint())
      return .splitTablet(
        tablet,
        .finish(
          child: TabletID(try readVarint()),
          replicas: try readArray { reader throws(CodingError) in try reader.readVarint() }))
    case 19: return .splitTablet(TabletID(try readVarint()), .renew(child: TabletID(try readVarint())))
    case 20:
      let node = try readOptional { reader throws(CodingError) in NodeID(try reader.readNarrow()) }
      return .joinNode(node, rpcAddress: try readString())
    case 21: return .removeNode(NodeID(try readNarrow()))
    case 22: return .splitTablet(TabletID(try readVarint()), .giveUp(child: TabletID(try readVarint())))
    case 23: return .mergeTablets(.plan(TabletID(try readVarint()), TabletID(try readVarint())))
    case 24: return .mergeTablets(.finish(TabletID(try readVarint())))
    case 25: return .mergeTablets(.giveUp(TabletID(try readVarint())))
    case 200: return .adopt(try readAdoption())
    case 220: return .standby(try readStandbyChange())
    case 202: return .openLinked(try readArray { reader throws(CodingError) in TabletID(try reader.readVarint()) })
    case 201:
      guard let note = BackupNote(rawValue: try readByte()) else { throw .malformed(what: "kind of a note") }
      return .note(note, try readOptional { reader throws(CodingError) in try reader.readBytes() })
    case 203:
      return .slot(
        from: try readBool() ? try readReplicationSlot() : nil, to: try readBool() ? try readReplicationSlot() : nil)
    case 90: return .endReadLeases(of: NodeID(try readNarrow()), epoch: try readVarint())
    case 42: return .spendToken(try readFixed(), by: try readBytes())
    case 41: return .upgrade(to: try readFixed())
    case 26: return .balance(isOn: try readBool())
    case 15: return .describe(try readTableID(), try readTableStatistics())
    default: throw .malformed(what: "catalog change")
    }
  }

  package mutating func readCatalogChangeResult() throws(CodingError) -> CatalogChangeResult {
    try readFormat(OperationsFormat.version, of: "catalog change result")
    switch try readByte() {
    case 1: return .done(skipped: try readTableNames())
    default: throw .malformed(what: "catalog change result")
    }
  }

  package mutating func readTableName() throws(CodingError) -> TableName {
    TableName(schema: try readString(), name: try readString())
  }

  private mutating func readTableNames() throws(CodingError) -> [TableName] {
    try readArray(minimumSize: 2) { reader throws(CodingError) in try reader.readTableName() }
  }

  private mutating func readNewTable() throws(CodingError) -> NewTable {
    var table = NewTable(
      name: try readTableName(),
      columns: try readArray { reader throws(CodingError) in try reader.readColumnDescriptor() },
      primaryKey: try readPrimaryKey(),
      checks: try readArray { reader throws(CodingError) in try reader.readCheckConstraint() },
      sequences: try readArray { reader throws(CodingError) in
        NewSequence(
          name: try reader.readString(), column: try reader.readNarrow(),
          sequence: try reader.readSequenceDescriptor())
      },
      sharding: try readSharding(),
      indexes: try readArray { reader throws(CodingError) in try reader.readNewIndex() },
      foreignKeys: try readArray { reader throws(CodingError) in try reader.readNewForeignKey() },
      tablespace: try readTableID())
    table.comments = try readParts { reader throws(CodingError) in try reader.readString() }
    table.partitioning = try readOptional { reader throws(CodingError) in try reader.readPartitioning() }
    guard table.primaryKey.isConsistent(withColumnCount: table.columns.count) else {
      throw .malformed(what: "primary key")
    }
    guard
      table.indexes.allSatisfy({
        $0.descriptor(relation: TableID(0), state: .ready).isConsistent(withColumnCount: table.columns.count)
      }), table.foreignKeys.allSatisfy({ $0.columns.allSatisfy(table.columns.indices.contains) })
    else { throw .malformed(what: "constraint of a table") }
    return table
  }

  mutating func readSharding() throws(CodingError) -> NewTable.Sharding {
    switch try readByte() {
    case 1: .hash(tabletCount: try readOptional { reader throws(CodingError) in try reader.readNarrow() })
    case 2: .range(splits: try readArray { reader throws(CodingError) in try reader.readBytes() })
    case 3: .like(try readTableID())
    case 4: .group(tabletCount: try readOptional { reader throws(CodingError) in try reader.readNarrow() })
    default: throw .malformed(what: "sharding")
    }
  }
}
