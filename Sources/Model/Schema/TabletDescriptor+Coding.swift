import Coding
import Keys

extension ByteWriter {
  package mutating func write(_ tablet: TabletDescriptor) {
    write(SchemaFormat.version)
    writeVarint(tablet.id.rawValue)
    writeOptional(tablet.table) { $0.writeVarint(UInt64($1.rawValue)) }
    write(tablet.lower)
    write(tablet.upper)
    writeArray(tablet.replicas) { writer, replica in
      writer.writeVarint(UInt64(replica.node.rawValue))
      writer.writeVarint(replica.replica)
      writer.write(UInt8((replica.isJoining ? 1 : 0) | (replica.isReader ? 2 : 0)))
    }
    writeArray(tablet.founders) { $0.writeVarint($1) }
    let flags = [tablet.parent != nil, tablet.hasAutomaticStart, tablet.split?.isAutomatic == true, tablet.awaitsLink]
    write(flags.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) })
    if let parent = tablet.parent { writeVarint(parent.rawValue) }
    writeOptional(tablet.split) { writer, split in
      writer.write(split.key)
      writer.writeVarint(split.child.rawValue)
    }
  }

  package mutating func write(_ node: NodeDescriptor) {
    write(SchemaFormat.version)
    writeVarint(UInt64(node.id.rawValue))
    write(node.cloud)
    write(node.region)
    write(node.zone)
    write(node.rpcAddress)
    write(node.sqlAddress)
    write(node.httpAddress)
    writeFixed(node.incarnation)
    writeArray(node.formerIncarnations) { $0.writeFixed($1) }
    write(UInt8(node.isLeaving ? 1 : 0) | (node.readLeaseEpoch > 0 ? 2 : 0))
    if node.readLeaseEpoch > 0 { writeVarint(node.readLeaseEpoch) }
  }

  /// The whole catalog, its parts by id, so that equal catalogs are equal bytes.
  package mutating func write(_ catalog: CatalogSnapshot) {
    write(SchemaFormat.version)
    writeVarint(catalog.version)
    writeArray(catalog.tables.values.sorted { $0.id < $1.id }) { $0.write($1) }
    writeArray(catalog.tablets.values.sorted { $0.id < $1.id }) { $0.write($1) }
    writeArray(catalog.nodes.values.sorted { $0.id < $1.id }) { $0.write($1) }
    writeArray(catalog.tablespaces.values.sorted { $0.id < $1.id }) { $0.write($1) }
  }
}

extension ByteReader {
  package mutating func readTabletDescriptor() throws(CodingError) -> TabletDescriptor {
    try readFormat(SchemaFormat.version, of: "tablet")
    var tablet = TabletDescriptor(
      id: TabletID(try readVarint()),
      table: try readOptional { reader throws(CodingError) in try reader.readTableID() }, lower: try readBytes(),
      upper: try readBytes(),
      replicas: try readArray(minimumSize: 3) { reader throws(CodingError) in
        var replica = ReplicaDescriptor(node: NodeID(try reader.readNarrow()), replica: try reader.readVarint())
        let state = try reader.readByte()
        guard state < 4 else { throw .malformed(what: "state of a replica") }
        (replica.isJoining, replica.isReader) = (state & 1 != 0, state & 2 != 0)
        return replica
      }, founders: try readArray { reader throws(CodingError) in try reader.readVarint() })
    let flags = try readByte()
    guard flags < 16 else { throw .malformed(what: "flags of a tablet") }
    if flags & 1 != 0 { tablet.parent = TabletID(try readVarint()) }
    tablet.hasAutomaticStart = flags & 2 != 0
    tablet.awaitsLink = flags & 8 != 0
    tablet.split = try readOptional { reader throws(CodingError) in
      PlannedSplit(key: try reader.readBytes(), child: TabletID(try reader.readVarint()), isAutomatic: flags & 4 != 0)
    }
    return tablet
  }

  package mutating func readNodeDescriptor() throws(CodingError) -> NodeDescriptor {
    try readFormat(SchemaFormat.version, of: "node")
    var node = NodeDescriptor(
      id: NodeID(try readNarrow()), cloud: try readString(), region: try readString(), zone: try readString(),
      rpcAddress: try readString(), sqlAddress: try readString(), httpAddress: try readString(),
      incarnation: try readFixed(),
      formerIncarnations: try readArray(minimumSize: 8) { reader throws(CodingError) in try reader.readFixed() })
    let flags = try readByte()
    guard flags < 4 else { throw .malformed(what: "flags of a node") }
    node.isLeaving = flags & 1 != 0
    if flags & 2 != 0 { node.readLeaseEpoch = try readVarint() }
    return node
  }

  /// - Throws: `malformed` if an id is there twice.
  package mutating func readCatalogSnapshot() throws(CodingError) -> CatalogSnapshot {
    try readFormat(SchemaFormat.version, of: "catalog")
    let version = try readVarint()
    let tables = try readArray { reader throws(CodingError) in try reader.readTableDescriptor() }
    let tablets = try readArray { reader throws(CodingError) in try reader.readTabletDescriptor() }
    let nodes = try readArray { reader throws(CodingError) in try reader.readNodeDescriptor() }
    let tablespaces = try readArray { reader throws(CodingError) in try reader.readTablespaceDescriptor() }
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

extension TabletDescriptor {
  package var bounds: TabletSpan { TabletSpan(lower: lower, upper: upper) }
  /// The colocation group whose relations share it.
  package var group: GroupID? { GroupID(startOf: lower) }
}
