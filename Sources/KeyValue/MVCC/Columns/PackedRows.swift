import Batches
import Coding
import Values

/// Stored rows of one table, end to end. Columns are made of them one at a time, and only for the rows that are still
/// wanted: what a filter leaves out is not unpacked.
package struct PackedRows: ColumnSource {
  /// What rows that begin with the same bytes have in common: format, schema version, column count and ids.
  private struct Shape {
    let header: [UInt8]
    /// That of the rows' storage.
    let codec: RowCodec
    /// By the column's position in the table: where it stands among the row's columns; -1 where rows do not have it.
    let indexes: [Int32]
    let columnCount: Int
    let endWidth: Int
    var bitmapByteCount: Int { (columnCount + 7) / 8 }
    /// Of null bitmap and ends.
    var valuesOffset: Int { bitmapByteCount + columnCount * endWidth }
  }

  /// Where one column is in rows of one shape.
  private struct Finder {
    let index: Int
    let endWidth: Int
    let endsOffset: Int
    let valuesOffset: Int
  }

  private struct Place {
    /// Of the null bitmap, which the ends of the values follow, and then the values.
    let start: Int
    /// Behind the row.
    let end: Int
    let shape: Int
  }

  private let codec: RowCodec
  let hasPartitions: Bool
  /// For the storage of the next rows.
  private var current: RowCodec
  private var shapes: [Shape] = []
  private var latestShape = 0
  private var places: [Place] = []
  private var bytes = Self.front

  /// Numbers are read as whole words that end with them, so something must lie before the first.
  private static let front = [UInt8](repeating: 0, count: 8)

  package init(_ codec: RowCodec) { (self.codec, current, hasPartitions) = (codec, codec, codec.hasPartitions) }

  var count: Int { places.count }
  package var byteCount: Int { bytes.count }

  package mutating func removeAll() {
    places.removeAll(keepingCapacity: true)
    bytes.removeLast(bytes.count - Self.front.count)
    // No later row is of the partitions that a scan has left.
    if hasPartitions { shapes.removeAll(keepingCapacity: true) }
  }

  /// Says where the next row lies.
  mutating func enter(storageOf key: [UInt8]) {
    let own = codec.codec(at: key.span)
    if own !== current { (current, latestShape) = (own, .max) }
  }

  /// Takes a row as `RowCodec.encode` made it.
  mutating func append(_ row: Span<UInt8>) throws(CodingError) {
    let shape = try shape(of: row)
    let headerByteCount = shapes[shape].header.count
    guard row.count - headerByteCount >= shapes[shape].valuesOffset else { throw .truncated }
    let start = bytes.count
    row.extracting(headerByteCount...).withUnsafeBufferPointer { bytes.append(contentsOf: $0) }
    places.append(Place(start: start, end: bytes.count, shape: shape))
  }

  private mutating func shape(of row: Span<UInt8>) throws(CodingError) -> Int {
    if latestShape < shapes.count, row.begins(with: shapes[latestShape].header) { return latestShape }
    if let known = shapes.indices.first(where: { shapes[$0].codec === current && row.begins(with: shapes[$0].header) })
    {
      latestShape = known
      return known
    }
    let layout = try PackedRowLayout(row)
    let listedIDs = try layout.listedIDs(in: row)
    latestShape = shapes.count
    shapes.append(
      Shape(
        header: row.extracting(..<layout.bitmapStart).withUnsafeBufferPointer { Array($0) },
        codec: current, indexes: current.ids.map { Int32(layout.index(ofColumn: $0, among: listedIDs) ?? -1) },
        columnCount: layout.columnCount,
        endWidth: layout.endWidth))
    return latestShape
  }

  // MARK: - Columns

  /// - Throws: on bytes that no `encode` wrote.
  package func column(_ position: Int, of rows: [Int32]) throws(CodingError) -> Column {
    let type = codec.types[position]
    let finders = shapes.map {
      Finder(
        index: Int($0.indexes[position]), endWidth: $0.endWidth, endsOffset: $0.bitmapByteCount,
        valuesOffset: $0.valuesOffset)
    }
    // Rows from before the column was added have what was said then, which need not be held as the others' values.
    if finders.allSatisfy({ $0.index >= 0 }) {
      switch type.representation {
      case .int2: return try integers(finders, of: rows, byteCountMax: 2)
      case .int4, .date: return try integers(finders, of: rows, byteCountMax: 4)
      case .int8, .timestamp, .timestampTZ: return try integers(finders, of: rows, byteCountMax: 8)
      case .numeric: if let column = try decimals(finders, of: rows) { return column }
      case .text: return try texts(finders, of: rows, type)
      default: break
      }
    }
    if hasPartitions, finders.allSatisfy({ $0.index < 0 }), let numbers = partitionNumbers(position, of: rows) {
      return numbers
    }
    var builder = ColumnBuilder(type.kind)
    let bytes = bytes.span
    for row in rows {
      let place = places[Int(row)]
      if finders[place.shape].index < 0 {
        builder.append(shapes[place.shape].codec.missingValues[position])
      } else if let range = try range(finders[place.shape], at: place, in: bytes) {
        builder.append(try ValueCodec.read(bytes, in: range, type: type))
      } else {
        builder.appendNull()
      }
    }
    return builder.finish()
  }

  /// Of a column that no row has; nil unless each storage has a `smallint` for it.
  private func partitionNumbers(_ position: Int, of rows: [Int32]) -> Column? {
    var numbers: [Int64] = []
    for shape in shapes {
      guard case .int2(let number) = shape.codec.missingValues[position] else { return nil }
      numbers.append(Int64(number))
    }
    return .integers(rows.map { numbers[places[Int($0)].shape] }, Nulls())
  }

  private func integers(_ finders: [Finder], of rows: [Int32], byteCountMax: Int) throws(CodingError) -> Column {
    let bytes = bytes.span
    var nulls = Nulls()
    var values: [Int64] = []
    values.reserveCapacity(rows.count)
    for row in rows {
      let place = places[Int(row)]
      guard let range = try range(finders[place.shape], at: place, in: bytes) else {
        nulls.insert(values.count)
        values.append(0)
        continue
      }
      guard range.count <= byteCountMax else { throw .malformed(what: "integer of a row") }
      let word = bytes.bytes.unsafeLoadUnaligned(fromByteOffset: range.upperBound - 8, as: Int64.self)
      values.append(range.isEmpty ? 0 : Int64(littleEndian: word) >> Int64(64 - 8 * range.count))
    }
    return .integers(values, nulls)
  }

  /// Nil where the values are too large for a column of decimals, or differ in their scale.
  private func decimals(_ finders: [Finder], of rows: [Int32]) throws(CodingError) -> Column? {
    let bytes = bytes.span
    var nulls = Nulls()
    var scale: Int?
    var values: [Int64] = []
    values.reserveCapacity(rows.count)
    for row in rows {
      let place = places[Int(row)]
      guard let range = try range(finders[place.shape], at: place, in: bytes) else {
        nulls.insert(values.count)
        values.append(0)
        continue
      }
      guard let value = ValueCodec.smallNumeric(bytes, in: range), value.scale == scale ?? value.scale else {
        return nil
      }
      scale = value.scale
      values.append(value.coefficient)
    }
    return .decimals(values, scale: scale ?? 0, nulls)
  }

  private func texts(_ finders: [Finder], of rows: [Int32], _ type: SQLType) throws(CodingError) -> Column {
    let bytes = bytes.span
    let wholeByteCount = ValueCodec.wholeByteCount(of: type)
    var nulls = Nulls()
    var texts = Texts()
    texts.reserveCapacity(rows.count, byteCount: 0)
    for row in rows {
      let place = places[Int(row)]
      if let range = try range(finders[place.shape], at: place, in: bytes) {
        if range.count < wholeByteCount, case .text(let text) = try ValueCodec.read(bytes, in: range, type: type) {
          texts.append(text)
        } else {
          bytes.extracting(range).withUnsafeBufferPointer { texts.append(utf8: $0) }
        }
      } else {
        nulls.insert(texts.count)
        texts.append("")
      }
    }
    return .texts(texts, nulls)
  }

  /// Where a value lies; nil for NULL. The row must have the column.
  @inline(__always)
  private func range(_ column: Finder, at place: Place, in bytes: Span<UInt8>) throws(CodingError) -> Range<Int>? {
    let index = column.index
    if bytes[place.start + (index >> 3)] & (1 << UInt8(index & 7)) != 0 { return nil }
    let firstEnd = place.start + column.endsOffset
    let values = place.start + column.valuesOffset
    let start = index == 0 ? 0 : Self.end(at: firstEnd + (index - 1) * column.endWidth, column.endWidth, in: bytes)
    let end = Self.end(at: firstEnd + index * column.endWidth, column.endWidth, in: bytes)
    guard start <= end, end <= place.end - values else { throw .malformed(what: "end of a value") }
    return values + start..<values + end
  }

  @inline(__always)
  private static func end(at position: Int, _ width: Int, in bytes: Span<UInt8>) -> Int {
    let word = bytes.bytes.unsafeLoadUnaligned(fromByteOffset: position + width - 4, as: UInt32.self)
    return Int(UInt32(littleEndian: word) >> UInt32(32 - 8 * width))
  }
}

extension Span<UInt8> {
  fileprivate func begins(with header: [UInt8]) -> Bool {
    guard count >= header.count else { return false }
    for index in header.indices where self[index] != header[index] { return false }
    return true
  }
}
