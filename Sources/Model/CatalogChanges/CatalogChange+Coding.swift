import Coding
import Keys
import Schema

extension CatalogChange: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    try reader.readFormat(OperationsFormat.version, of: "catalog change")
    let tag = try reader.readByte()
    guard tag == 40 else {
      self = try Self.read(tag: tag, from: &reader)
      return
    }
    let version = try reader.readVarint()
    try reader.readFormat(OperationsFormat.version, of: "catalog change")
    self = .made(try Self.read(tag: try reader.readByte(), from: &reader), from: version)
  }

  private static func read(tag: UInt8, from reader: inout ByteReader) throws(CodingError) -> Self {
    switch tag {
    case 1, 50:
      var table = try NewTable(from: &reader)
      if tag == 50 {
        table.access = try reader.read()
        table.sequenceAccess = try reader.read()
      }
      return .createTable(table, ifNotExists: try reader.read())
    case 2:
      return .dropTables(
        try reader.readArray(minimumSize: 2, TableName.init(from:)), ifExists: try reader.read(),
        cascade: try reader.read())
    case 3, 27: return .truncate(try reader.read(), isLoad: tag == 27)
    case 4: return .replaceStorage(of: try reader.read(), expectedVersion: try reader.read(), by: try reader.read())
    case 5: return .freeze(try reader.read(), expectedVersion: try reader.read(), isFrozen: try reader.read())
    case 6: return .createIndex(try reader.read(), on: try reader.read(), ifNotExists: try reader.read())
    case 7: return .alterTable(try reader.read(), try reader.read())
    case 8: return .tablespace(try reader.read(), try reader.read())
    case 9: return .node(try reader.read(), isLeaving: try reader.read())
    case 10: return .moveStorage(of: try reader.read(), expectedVersion: try reader.read(), to: try reader.read())
    case 11: return .createObject(try reader.read())
    case 12: return .redefine(try reader.read())
    case 13: return .dropObjects(try reader.read(), cascade: try reader.read())
    case 14: return .restartSequence(try reader.read(), try reader.read())
    case 15: return .describe(try reader.read(), try reader.read())
    case 16: return .preferLeader(of: try reader.read(), try reader.read())
    case 17: return .splitTablet(try reader.read(), .plan(key: try reader.read(), isAutomatic: try reader.read()))
    case 18: return .splitTablet(try reader.read(), .finish(child: try reader.read(), replicas: try reader.read()))
    case 19: return .splitTablet(try reader.read(), .renew(child: try reader.read()))
    case 20: return .joinNode(try reader.read(), rpcAddress: try reader.read())
    case 21: return .removeNode(try reader.read())
    case 22: return .splitTablet(try reader.read(), .giveUp(child: try reader.read()))
    case 23: return .mergeTablets(.plan(try reader.read(), try reader.read()))
    case 24: return .mergeTablets(.finish(try reader.read()))
    case 25: return .mergeTablets(.giveUp(try reader.read()))
    case 26: return .balance(isOn: try reader.read())
    case 28: return .raiseMark(of: try reader.read(), to: try reader.read())
    case 41: return .upgrade(to: try reader.readFixed())
    case 42: return .spendToken(try reader.readFixed(), by: try reader.read())
    case 51: return .setAccess(try reader.read())
    case 90: return .endReadLeases(of: try reader.read(), epoch: try reader.read())
    case 160: return .inheritIDs(try reader.read())
    case 161: return .transferStorage(try reader.read())
    case 200: return .adopt(try reader.read())
    case 201: return .note(try reader.read(), try reader.read())
    case 202: return .openLinked(try reader.read())
    case 203: return .slot(from: try reader.read(), to: try reader.read())
    case 220: return .standby(try reader.read())
    default: throw .malformed(what: "catalog change")
    }
  }

  package func write(to writer: inout ByteWriter) {
    writer.write(OperationsFormat.version)
    switch self {
    case .createTable(let table, let ifNotExists) where table.access == .standard && table.sequenceAccess == .standard:
      writer.write(tag: 1, table, ifNotExists)
    case .dropTables(let names, let ifExists, let cascade): writer.write(tag: 2, names, ifExists, cascade)
    case .truncate(let tables, let isLoad): writer.write(tag: isLoad ? 27 : 3, tables)
    case .replaceStorage(let table, let version, let replacement): writer.write(tag: 4, table, version, replacement)
    case .freeze(let table, let version, let isFrozen): writer.write(tag: 5, table, version, isFrozen)
    case .createIndex(let index, let table, let ifNotExists): writer.write(tag: 6, index, table, ifNotExists)
    case .alterTable(let table, let alteration): writer.write(tag: 7, table, alteration)
    case .tablespace(let name, let change): writer.write(tag: 8, name, change)
    case .node(let node, let isLeaving): writer.write(tag: 9, node, isLeaving)
    case .moveStorage(let table, let version, let copy): writer.write(tag: 10, table, version, copy)
    case .createObject(let object): writer.write(tag: 11, object)
    case .redefine(let object): writer.write(tag: 12, object)
    case .dropObjects(let objects, let cascade): writer.write(tag: 13, objects, cascade)
    case .restartSequence(let sequence, let position): writer.write(tag: 14, sequence, position)
    case .describe(let table, let statistics): writer.write(tag: 15, table, statistics)
    case .preferLeader(let tablet, let node): writer.write(tag: 16, tablet, node)
    case .splitTablet(let tablet, .plan(let key, let isAutomatic)): writer.write(tag: 17, tablet, key, isAutomatic)
    case .splitTablet(let tablet, .finish(let child, let replicas)): writer.write(tag: 18, tablet, child, replicas)
    case .splitTablet(let tablet, .renew(let child)): writer.write(tag: 19, tablet, child)
    case .joinNode(let node, let address): writer.write(tag: 20, node, address)
    case .removeNode(let node): writer.write(tag: 21, node)
    case .splitTablet(let tablet, .giveUp(let child)): writer.write(tag: 22, tablet, child)
    case .mergeTablets(.plan(let left, let right)): writer.write(tag: 23, left, right)
    case .mergeTablets(.finish(let new)): writer.write(tag: 24, new)
    case .mergeTablets(.giveUp(let new)): writer.write(tag: 25, new)
    case .balance(let isOn): writer.write(tag: 26, isOn)
    case .raiseMark(let sequence, let value): writer.write(tag: 28, sequence, value)
    case .made(let change, let version): writer.write(tag: 40, version, change.unwrapped)
    case .upgrade(let version):
      writer.write(tag: 41)
      writer.writeFixed(version)
    case .spendToken(let id, let request):
      writer.write(tag: 42)
      writer.writeFixed(id)
      writer.write(request)
    case .createTable(let table, let ifNotExists):
      writer.write(tag: 50, table, table.access, table.sequenceAccess, ifNotExists)
    case .setAccess(let objects): writer.write(tag: 51, objects)
    case .endReadLeases(let node, let epoch): writer.write(tag: 90, node, epoch)
    case .inheritIDs(let ids): writer.write(tag: 160, ids)
    case .transferStorage(let transfers): writer.write(tag: 161, transfers)
    case .adopt(let adoption): writer.write(tag: 200, adoption)
    case .note(let note, let bytes): writer.write(tag: 201, note, bytes)
    case .openLinked(let tablets): writer.write(tag: 202, tablets)
    case .slot(let old, let new): writer.write(tag: 203, old, new)
    case .standby(let change): writer.write(tag: 220, change)
    }
  }
}

extension CatalogChangeResult: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    try reader.readFormat(OperationsFormat.version, of: "catalog change result")
    switch try reader.readByte() {
    case 1: self = .done(skipped: try reader.readArray(minimumSize: 2, TableName.init(from:)))
    default: throw .malformed(what: "catalog change result")
    }
  }

  package func write(to writer: inout ByteWriter) {
    writer.write(OperationsFormat.version)
    switch self {
    case .done(let skipped): writer.write(tag: 1, skipped)
    }
  }
}

extension TableAlteration: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .setIndexState(relation: try reader.read(), try reader.read(), readableFrom: try reader.read())
    case 2: self = .dropIndex(relation: try reader.read())
    case 3: self = .addForeignKey(try reader.read())
    case 4: self = .validateForeignKey(try reader.read())
    case 5: self = .dropForeignKey(try reader.read())
    case 6: self = .addCheck(try reader.read())
    case 7: self = .dropCheck(try reader.read())
    case 8: self = .addColumn(try reader.read())
    case 9: self = .setTablespace(try reader.read())
    default: throw .malformed(what: "table alteration")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .setIndexState(let relation, let state, let readableFrom): writer.write(tag: 1, relation, state, readableFrom)
    case .dropIndex(let relation): writer.write(tag: 2, relation)
    case .addForeignKey(let key): writer.write(tag: 3, key)
    case .validateForeignKey(let name): writer.write(tag: 4, name)
    case .dropForeignKey(let name): writer.write(tag: 5, name)
    case .addCheck(let check): writer.write(tag: 6, check)
    case .dropCheck(let name): writer.write(tag: 7, name)
    case .addColumn(let column): writer.write(tag: 8, column)
    case .setTablespace(let tablespace): writer.write(tag: 9, tablespace)
    }
  }
}

extension NewTable.Sharding: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .hash(tabletCount: try reader.read())
    case 2: self = .range(splits: try reader.read())
    case 3: self = .like(try reader.read())
    case 4: self = .group(tabletCount: try reader.read())
    default: throw .malformed(what: "sharding")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .hash(let tabletCount): writer.write(tag: 1, tabletCount)
    case .range(let splits): writer.write(tag: 2, splits)
    case .like(let relation): writer.write(tag: 3, relation)
    case .group(let tabletCount): writer.write(tag: 4, tabletCount)
    }
  }
}

extension StandbyChange: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .begin
    case 2: self = .mirror(try reader.read())
    case 3: self = .tablespaces(try reader.read(), dropping: try reader.read())
    case 4: self = .advance(try reader.read())
    case 5: self = .end(lastID: try reader.readFixed(), skipping: try reader.read())
    default: throw .malformed(what: "change of a standby")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .begin: writer.write(tag: 1)
    case .mirror(let mirror): writer.write(tag: 2, mirror)
    case .tablespaces(let tablespaces, let dropped): writer.write(tag: 3, tablespaces, dropped)
    case .advance(let positions): writer.write(tag: 4, positions)
    case .end(let lastID, let skipped):
      writer.write(tag: 5)
      writer.writeFixed(lastID)
      writer.write(skipped)
    }
  }
}
