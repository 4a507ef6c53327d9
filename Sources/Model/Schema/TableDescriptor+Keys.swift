import Coding
import Keys
import Values

/// One end of a range of values of a key column.
package struct KeyBound: Sendable {
  package var value: Datum
  package var isInclusive: Bool
  package init(_ value: Datum, isInclusive: Bool) {
    self.value = value
    self.isInclusive = isInclusive
  }
}

extension TableDescriptor {
  /// One range with all document keys of the table. Keys of other relations lie between the storages of partitions: a data plane
  /// leaves them out of a selection.
  package var wholeRange: KeyRange {
    guard hasPartitionStorages, let first = partitionStorages.ids.first, let last = partitionStorages.ids.last else {
      return storage.wholeRange
    }
    return KeyRange(lower: min(first, storage).keyPrefix, upper: max(last, storage).wholeRange.upper)
  }

  /// The document key of a whole row.
  /// - Throws: `internal_error` if the row has not the table's shape.
  package func documentKey(for row: Row) throws(SQLError) -> [UInt8] {
    guard row.count == columns.count else {
      throw SQLError(.internalError, "a row of \(row.count) values does not fit table \"\(name)\"")
    }
    let parts = keyForm.parts
    if hasPartitionStorages { return try keyPrefix(parts.map { row[$0.column] }) }
    return try keyPrefix(count: parts.count) { row[parts[$0].column] }
  }

  /// The document key of values for all key columns, in key order.
  package func documentKey(keyValues: [Datum]) throws(SQLError) -> [UInt8] {
    guard keyValues.count == keyForm.parts.count else {
      throw SQLError(.internalError, "\(keyValues.count) values are not a key of table \"\(name)\"")
    }
    return try keyPrefix(keyValues)
  }

  /// The same for values at some positions of a row, into memory that the caller uses again.
  /// - Parameter key: empty, or an earlier key of this table.
  package func setDocumentKey(_ key: inout [UInt8], from row: Row, at positions: [Int]) throws(SQLError) {
    let form = keyForm
    guard !hasPartitionStorages, positions.count == form.parts.count, !key.isEmpty else {
      return key = try documentKey(keyValues: positions.map { row[$0] })
    }
    key.replaceSubrange(PrimaryKey.storageIDSize..<key.count, with: EmptyCollection())
    try form.append(count: positions.count, to: &key) { row[positions[$0]] }
  }

  /// Appends a document key without its storage id, or the beginning of one.
  /// - Parameter values: of leading key columns; in a hash-sharded table of all hash columns at least.
  /// - Throws: what `KeyEncoder.append` throws; `internal_error` for too few or too many values.
  package func appendKey(_ values: [Datum], to key: inout [UInt8]) throws(SQLError) {
    try keyForm.append(count: values.count, to: &key) { values[$0] }
  }

  /// - Parameter place: among the key columns.
  package func typeOfKeyColumn(_ place: Int) -> SQLType { keyForm.parts[place].type }

  /// What just those document keys begin with whose leading columns equal `values`.
  ///
  /// - Parameter values: of any number of leading key columns; of a hash-sharded table none, or at least the hash columns.
  package func keyPrefix(_ values: [Datum]) throws(SQLError) -> [UInt8] {
    if hasPartitionStorages, let key = try keyPrefix(inOwnStorage: values) { return key }
    return try keyPrefix(count: values.count) { values[$0] }
  }

  @inline(__always)
  private func keyPrefix(count: Int, value: (Int) -> Datum) throws(SQLError) -> [UInt8] {
    var size = PrimaryKey.storageIDSize + PrimaryKey.hashSize
    for index in 0..<count {
      if case .text(let text) = value(index) { size += text.utf8.count + 3 } else { size += 12 }
    }
    var key: [UInt8] = []
    key.reserveCapacity(size)
    storage.appendPrefix(to: &key)
    if count > 0 { try keyForm.append(count: count, to: &key, value: value) }
    return key
  }

  /// The keys whose leading columns equal `prefix` and whose next column lies between the bounds.
  ///
  /// A bound leaves out NULL, and a NULL bound every row, as comparisons in `WHERE` do. Without bounds the range is that
  /// of the prefix.
  package func keyRange(prefix: [Datum], lower: KeyBound?, upper: KeyBound?) throws(SQLError) -> KeyRange {
    let start = try keyPrefix(prefix)
    guard lower != nil || upper != nil else {
      guard hasPartitionStorages, start.count == PrimaryKey.storageIDSize else { return Self.range(ofPrefix: start) }
      return prefix.isEmpty ? wholeRange : StorageID(startOf: start).wholeRange
    }
    guard prefix.count < primaryKey.columns.count, prefix.count >= primaryKey.hashColumnCount else {
      throw SQLError(.internalError, "no key column of table \"\(name)\" takes these bounds")
    }
    let keyColumn = primaryKey.columns[prefix.count]
    let type = columns[keyColumn.column].type
    if hasPartitionStorages, columns[keyColumn.column].isPartitionNumber {
      throw SQLError(
        .featureNotSupported, "a range of values of \(Partitioning.columnName) is not supported",
        hint: "Name the partitions, or use tableoid.")
    }
    if let lower, case .null = lower.value { return KeyRange(lower: start, upper: start) }
    if let upper, case .null = upper.value { return KeyRange(lower: start, upper: start) }

    // In a descending column the greater values come first.
    let (first, last) = keyColumn.descending ? (upper, lower) : (lower, upper)
    let notNull = Self.range(
      ofPrefix: start + KeyEncoder.notNullPrefix(of: type, descending: keyColumn.descending))
    var range = notNull
    if let first {
      let equal = try Self.range(ofPrefix: appending(first.value, as: keyColumn, to: start))
      range.lower = first.isInclusive ? equal.lower : equal.upper
    }
    if let last {
      let equal = try Self.range(ofPrefix: appending(last.value, as: keyColumn, to: start))
      range.upper = last.isInclusive ? equal.upper : equal.lower
    }
    // Bounds that leave nothing over give an empty range, not one that ends before it begins.
    return range.isEmpty ? KeyRange(lower: range.lower, upper: range.lower) : range
  }

  /// The values of the key columns, as far as a key keeps them (see `KeyReader`).
  package func keyValues(of documentKey: [UInt8]) throws(CodingError) -> [Datum] {
    guard holds(documentKey) else { throw .malformed(what: "storage id of a document key") }
    let number = partitionStorages.number(of: StorageID(startOf: documentKey))
    var reader = KeyReader(documentKey, offset: primaryKey.headerSize)
    var values: [Datum] = []
    for column in primaryKey.columns {
      if let number, columns[column.column].isPartitionNumber {
        values.append(.int2(number))
        continue
      }
      reader.skipTagHashes(in: documentKey, of: primaryKey)
      values.append(try reader.read(type: columns[column.column].type, descending: column.descending))
    }
    guard reader.isAtEnd else { throw .malformed(what: "end of a document key") }
    return values
  }

  private func appending(_ value: Datum, as column: KeyColumn, to key: [UInt8]) throws(SQLError) -> [UInt8] {
    var key = key
    try KeyEncoder.append(value, type: columns[column.column].type, descending: column.descending, into: &key)
    return key
  }

  private static func range(ofPrefix prefix: [UInt8]) -> KeyRange {
    // Never all 0xFF: neither is a storage id nor, inverted or not, a column's first byte.
    guard let range = KeyRange(prefix: prefix) else { preconditionFailure("no key follows \(prefix)") }
    return range
  }
}
