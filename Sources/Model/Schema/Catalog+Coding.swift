import Coding
import Keys
import Values

// The whole catalog, its retired relations and its tablespaces.

extension ByteWriter {
  /// The whole catalog, its parts by id, so that equal catalogs are equal bytes.
  package mutating func write(_ catalog: CatalogSnapshot) {
    write(SchemaFormat.version)
    writeVarint(catalog.version)
    write(catalog.tables.values.sorted { $0.id < $1.id })
    write(catalog.tablets.values.sorted { $0.id < $1.id })
    write(catalog.nodes.values.sorted { $0.id < $1.id })
    write(catalog.tablespaces.values.sorted { $0.id < $1.id })
  }
}

extension ByteReader {
  /// - Throws: `malformed` if an id is there twice.
  package mutating func readCatalogSnapshot() throws(CodingError) -> CatalogSnapshot {
    try readFormat(SchemaFormat.version, of: "catalog")
    let version = try readVarint()
    let tables: [TableDescriptor] = try read()
    let tablets: [TabletDescriptor] = try read()
    let nodes: [NodeDescriptor] = try read()
    let tablespaces: [TablespaceDescriptor] = try read()
    var catalog = CatalogParts()
    for table in tables { catalog.tables[table.id] = table }
    for tablet in tablets { catalog.tablets[tablet.id] = tablet }
    for node in nodes { catalog.nodes[node.id] = node }
    for tablespace in tablespaces { catalog.tablespaces[tablespace.id] = tablespace }
    guard catalog.tables.count == tables.count, catalog.tablets.count == tablets.count,
      catalog.nodes.count == nodes.count, catalog.tablespaces.count == tablespaces.count
    else { throw .malformed(what: "catalog with an id twice") }
    return CatalogSnapshot(
      version: version, tables: catalog.tables, tablets: catalog.tablets, nodes: catalog.nodes,
      tablespaces: catalog.tablespaces)
  }
}

private struct CatalogParts {
  var tables: ObjectTable = [:]
  var tablets: [TabletID: TabletDescriptor] = [:]
  var nodes: [NodeID: NodeDescriptor] = [:]
  var tablespaces: [TableID: TablespaceDescriptor] = [:]
}

/// It takes the rest of the bytes.
extension RetiredRelation: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    try reader.readFormat(SchemaFormat.version, of: "retired relation")
    let until = try HybridTime(from: &reader)
    self.init(try reader.read(), until: until)
    while !reader.isAtEnd {
      let object = try TableDescriptor(from: &reader)
      if object.isIndex { indexes.append(object) } else { partitions.append(object) }
    }
  }

  package func write(to writer: inout ByteWriter) {
    writer.write(tag: SchemaFormat.version, until)
    for object in [relation] + partitions + indexes { writer.write(object) }
  }
}

extension TablespaceDescriptor: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    try reader.readFormat(SchemaFormat.version, of: "tablespace")
    let id = try TableID(from: &reader)
    let name = try reader.readString()
    let options = try reader.readArray(minimumSize: 2, TablespaceOption.init(from:))
    do throws(SQLError) {
      self = try Self(id: id, name: name, options: options)
    } catch {
      throw .malformed(what: "tablespace: \(error.message)")
    }
  }

  package func write(to writer: inout ByteWriter) {
    writer.write(tag: SchemaFormat.version, id, name, options)
  }
}

extension TablespaceChange: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .create(try reader.readArray(minimumSize: 2, TablespaceOption.init(from:)))
    case 2: self = .set(try reader.readArray(minimumSize: 2, TablespaceOption.init(from:)))
    case 3: self = .reset(try reader.read())
    case 4: self = .drop
    default: throw .malformed(what: "tablespace change")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .create(let options): writer.write(tag: 1, options)
    case .set(let options): writer.write(tag: 2, options)
    case .reset(let names): writer.write(tag: 3, names)
    case .drop: writer.write(tag: 4)
    }
  }
}
