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
  /// 0 where tags are hashed.
  private let hashColumnCount: Int
  /// The place of the column whose tags are hashed.
  private let taggedPlace: Int?

  /// While a descriptor is being changed, its key may name a column that it lacks. The form then ends before that one.
  init(_ key: PrimaryKey, of columns: [ColumnDescriptor]) {
    hashColumnCount = key.hashesTags ? 0 : key.hashColumnCount
    taggedPlace = key.hashesTags ? key.hashColumnCount - 1 : nil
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
    if let taggedPlace { return try append(count: count, tagged: taggedPlace, to: &key, value: value) }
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

  @inline(never)
  private func append(count: Int, tagged: Int, to key: inout [UInt8], value: (Int) -> Datum) throws(SQLError) {
    for index in 0..<count {
      if index == tagged {
        try HashTag.append(value(index), as: parts[index], to: &key)
      } else {
        try parts[index].append(value(index), to: &key)
      }
    }
  }
}
