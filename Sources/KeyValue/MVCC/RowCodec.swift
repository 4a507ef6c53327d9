import Coding
import Keys
import Schema
import Values

/// Packs and unpacks the rows of one table at one version of its schema. Made once, used for many rows, and handed on by
/// reference: a copy of all that describes a table would cost more than to read a row.
package final class RowCodec: Sendable {
  package let table: TableDescriptor
  /// The stored columns in the order of their ids, as positions in the table's list.
  private let storedOrder: [Int]
  let types: [SQLType]
  let ids: [UInt16]
  /// What a row has in each column that it was written without.
  let missingValues: [Datum]
  /// `ids` and `types` side by side, for the loop that unpacks a row.
  private let fields: [(id: UInt16, type: SQLType)]
  private let allPositions: [Int]
  private let header: [UInt8]
  /// The storages that partitions have of their own, in key order, and the codec for the rows of each.
  private let storages: [StorageID]
  private let partitions: [RowCodec]

  package convenience init(table: TableDescriptor) {
    let types = table.types
    let storages = table.partitionStorages
    let partitions = storages.ids.compactMap(storages.number).map {
      RowCodec(table, types, table.storedColumns(ofPartition: $0), partitions: [])
    }
    let columns = table.columns.map { StoredColumn(id: $0.id, missingValue: $0.missingValue) }
    self.init(table, types, columns, partitions: partitions)
  }

  private init(_ table: TableDescriptor, _ types: [SQLType], _ columns: [StoredColumn], partitions: [RowCodec]) {
    self.table = table
    self.types = types
    self.partitions = partitions
    storages = partitions.isEmpty ? [] : table.partitionStorages.ids
    ids = columns.map(\.id)
    fields = zip(columns, types).map { ($0.id, $1) }
    allPositions = Array(types.indices)
    missingValues = columns.map { $0.missingValue ?? .null }
    let order = columns.indices.filter { columns[$0].id != 0 }.sorted { columns[$0].id < columns[$1].id }
    storedOrder = order
    header = Self.header(version: table.version, ids: order.map { columns[$0].id })
  }

  package var columnCount: Int { types.count }

  // MARK: - Partitions

  var hasPartitions: Bool { !partitions.isEmpty }

  /// What unpacks the rows of a storage.
  package func codec(of storage: StorageID) -> RowCodec {
    let place = storages.count(before: storage)
    return place < storages.count && storages[place] == storage ? partitions[place] : self
  }

  /// The same for the storage that a key lies in.
  @inline(__always)
  func codec(at key: Span<UInt8>) -> RowCodec {
    guard hasPartitions, key.count >= PrimaryKey.storageIDSize else { return self }
    let number = UInt64(bigEndian: key.bytes.unsafeLoadUnaligned(fromByteOffset: 0, as: UInt64.self))
    return codec(of: StorageID(table: UInt32(number >> 32), index: UInt32(truncatingIfNeeded: number)))
  }

  // MARK: - Packing

  /// Appends the packed row; after an error a part of it.
  /// - Throws: `internal_error` if the row has not the table's shape; 54000 beyond 1 GiB.
  package func encode(_ row: Row, into bytes: inout [UInt8]) throws(SQLError) {
    guard row.count == types.count else {
      throw SQLError(.internalError, "a row of \(row.count) values does not fit table \"\(table.name)\"")
    }
    if hasPartitions, case .int2(let number) = row[table.primaryKey.columns[0].column],
      let own = table.partitionStorages[number]
    {
      return try codec(of: own.id).encode(row, into: &bytes)
    }
    // The values are written in their place if their ends take a byte each, and moved otherwise.
    var writer = ByteWriter(writesBinaryJSON: true)
    swap(&writer.bytes, &bytes)
    defer { swap(&writer.bytes, &bytes) }
    if writer.bytes.capacity == 0 { writer.bytes.reserveCapacity(header.count + Self.likelyByteCount(of: row)) }
    let start = writer.count
    writer.bytes.append(contentsOf: header)
    let valuesStart = writer.count
    let endsStart = valuesStart - storedOrder.count
    let bitmapStart = endsStart - (storedOrder.count + 7) / 8
    // Nil while all fit a byte.
    var longEnds: [Int]?
    let values = row.span
    for (index, position) in storedOrder.enumerated() {
      if values[position].isNull {
        writer.bytes[bitmapStart + index / 8] |= 1 << UInt8(index % 8)
      } else {
        try ValueCodec.append(values[position], type: types[position], to: &writer)
      }
      let end = writer.count - valuesStart
      if end <= 0xff {
        writer.bytes[endsStart + index] = UInt8(end)
      } else {
        if longEnds == nil { longEnds = writer.bytes[endsStart..<endsStart + index].map { Int($0) } }
        longEnds?.append(end)
      }
    }
    guard let longEnds, let last = longEnds.last else { return }
    guard last <= 1 << 30 else { throw SQLError(.programLimitExceeded, "row is too big") }
    let widthCode: UInt8 = last <= 0xffff ? 1 : 2
    var ends: [UInt8] = []
    ends.reserveCapacity(longEnds.count << Int(widthCode))
    for end in longEnds {
      for shift in 0..<(1 << Int(widthCode)) { ends.append(UInt8(truncatingIfNeeded: end >> (8 * shift))) }
    }
    writer.bytes[start] |= widthCode << PackedRow.endWidthShift
    writer.bytes.replaceSubrange(endsStart..<valuesStart, with: ends)
  }

  /// What comes before the values of a row without NULLs, with a zero byte for each end.
  private static func header(version: UInt32, ids: [UInt16]) -> [UInt8] {
    // The ids are 1, 2, … until a column is replaced.
    let isDense = ids.indices.allSatisfy { Int(ids[$0]) == $0 + 1 }
    var writer = ByteWriter()
    writer.write(PackedRow.version | (isDense ? 0 : PackedRow.idsListed))
    writer.writeVarint(UInt64(version))
    writer.writeVarint(UInt64(ids.count))
    if !isDense { for (id, previous) in zip(ids, [0] + ids) { writer.writeVarint(UInt64(id - previous)) } }
    return writer.bytes + repeatElement(0, count: (ids.count + 7) / 8 + ids.count)
  }

  // MARK: - Unpacking

  private static func likelyByteCount(of row: Row) -> Int {
    let values = row.span
    var count = 16
    for place in values.indices {
      switch values[place] {
      case .text(let text): count += text.utf8.count
      case .bytes(let bytes): count += bytes.count
      default: count += 8
      }
    }
    return count
  }

  /// The whole row. That of a partition takes the codec of its storage (`codec(of:)`).
  package func decode(_ bytes: Span<UInt8>) throws(CodingError) -> Row {
    var row = Row(nulls: types.count)
    try decode(bytes, columns: nil, into: &row)
    return row
  }

  /// Sets the values of some columns (all, if `columns` is nil) and leaves the rest of `row` alone. A column that the row
  /// does not have is NULL, or what was said for older rows when it was added.
  /// - Parameter columns: positions in the table's list.
  /// - Parameter row: as long as the table's list.
  /// - Throws: on bytes that no `encode` wrote.
  package func decode(_ bytes: Span<UInt8>, columns: [Int]?, into row: inout Row) throws(CodingError) {
    precondition(row.count == types.count, "a row buffer of \(row.count) values for \(types.count) columns")
    guard let columns else { return try decode(bytes, positions: allPositions, into: &row) }
    if !columns.isEmpty { try decode(bytes, positions: columns, into: &row) }
  }

  private func decode(_ bytes: Span<UInt8>, positions: [Int], into row: inout Row) throws(CodingError) {
    let layout = try PackedRowLayout(bytes)
    let listedIDs = try layout.listedIDs(in: bytes)
    var values = row.mutableSpan
    for position in positions {
      let field = fields[position]
      guard let index = layout.index(ofColumn: field.id, among: listedIDs) else {
        values[position] = missingValues[position]
        continue
      }
      if layout.isNull(index, in: bytes) {
        values[position] = .null
      } else {
        values[position] = try ValueCodec.read(
          bytes, in: layout.range(of: index, in: bytes), type: field.type)
      }
    }
  }
}
