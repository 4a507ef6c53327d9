import Keys

/// The tables that hold the large objects of a database. They are ordinary tables of a schema that the system catalog does not list,
/// so backups, branches and standbys copy them as any other. The first write makes each.
package enum LargeObjectTable: String, Sendable {
  /// A row for each object: its size, its owner and its grants.
  case objects
  /// The bytes of an object, `chunkBytes` in a row. Bytes before its end that no row has are zeros.
  case chunks
  case comments

  package static let schema = "pg_largeobjects"
  package static let chunkBytes = 32 << 10
}

extension TableDescriptor {
  /// Whether it is the schema of a database's large objects, or lies in it.
  package var isOfLargeObjects: Bool {
    let space = (isSchema ? name : schema).utf8
    let start = space.lastIndex(of: 0x1f).map(space.index(after:)) ?? space.startIndex
    return space[start...].elementsEqual(LargeObjectTable.schema.utf8)
  }
}

extension CatalogSnapshot {
  package func table(_ table: LargeObjectTable) -> TableDescriptor? {
    relation(schema: LargeObjectTable.schema, name: table.rawValue)
  }
}
