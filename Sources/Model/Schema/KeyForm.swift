import Keys
import Values

/// What it takes to write the keys of a relation. Unlike the descriptors of the columns, its parts hold no references.
struct KeyForm {
  struct Part {
    let column: Int
    let type: SQLType
    let descending: Bool
    /// Whether it is the hidden row id, which may hold a `ProvisionalKey`.
    let isRowID: Bool

    @inline(__always)
    func append(_ value: Datum, to key: inout [UInt8]) throws(SQLError) {
      guard isRowID, let stored = ProvisionalKey.stored(value) else {
        return try KeyEncoder.append(value, type: type, descending: descending, into: &key)
      }
      try KeyEncoder.append(stored.value, type: stored.type, descending: descending, into: &key)
    }
  }

  let parts: [Part]
  private let hashColumnCount: Int

  /// While a descriptor is being changed, its key may name a column that it lacks. The form then ends before that one.
  init(_ key: PrimaryKey, of columns: [ColumnDescriptor]) {
    hashColumnCount = key.hashColumnCount
    parts = key.columns.prefix { columns.indices.contains($0.column) }.map {
      let isRowID = if case .rowID? = columns[$0.column].defaultValue { true } else { false }
      return Part(column: $0.column, type: columns[$0.column].type, descending: $0.descending, isRowID: isRowID)
    }
  }

  /// Appends the values of the first `count` key columns, behind their hash if the table is hash-sharded.
  @inline(__always)
  func append(count: Int, to key: inout [UInt8], value: (Int) -> Datum) throws(SQLError) {
    guard count >= hashColumnCount, count <= parts.count else {
      throw SQLError(.internalError, "\(count) values do not make a prefix of this key")
    }
    let hashOffset = key.count
    if hashColumnCount > 0 { key.append(bigEndian: 0 as UInt16) }
    for index in 0..<count {
      try parts[index].append(value(index), to: &key)
      if index + 1 == hashColumnCount {
        let hash = KeyHash.hash16(of: key[(hashOffset + PrimaryKey.hashSize)...])
        key[hashOffset] = UInt8(hash >> 8)
        key[hashOffset + 1] = UInt8(hash & 0xff)
      }
    }
  }
}
