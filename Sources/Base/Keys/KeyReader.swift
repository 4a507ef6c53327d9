import Coding
import Values

/// Reads columns back from a key. Bytes that no encoder writes throw; they never trap.
///
/// What comes back is equal (`=`) to what went in, and the same in all but these: a `numeric` comes with as few digits
/// as show it, a `char(n)` without its blanks, an `interval` as months, days and time of the same span, `-0` as `0`. Numbers within a
/// `jsonb` are as `numeric`. A `citext` is in lower case, and of a text with a nondeterministic collation only the bytes of its sort key
/// are there. The row itself holds every column, so these are lost only from the key.
package struct KeyReader: Sendable {
  private let bytes: [UInt8]
  /// Offset of the next column.
  package private(set) var position: Int
  /// 0xFF within a descending column.
  private var inversion: UInt8 = 0

  /// - Parameter offset: where the first column begins, behind the table id and the hash.
  package init(_ bytes: [UInt8], offset: Int = 0) {
    self.bytes = bytes
    position = min(max(0, offset), bytes.count)
  }

  package var isAtEnd: Bool { position == bytes.count }

  /// The next column.
  package mutating func read(type: SQLType, descending: Bool) throws(CodingError) -> Datum {
    inversion = descending ? 0xff : 0
    return try readColumn(type)
  }

  /// A value or NULL, in the direction of the column around it.
  mutating func readColumn(_ type: SQLType) throws(CodingError) -> Datum {
    let tag = try readByte()
    return tag == KeyTag.null ? .null : try readValue(type, tag: tag)
  }

  private mutating func readValue(_ type: SQLType, tag: UInt8) throws(CodingError) -> Datum {
    guard tag == KeyTag.of(type.representation) else { throw .malformed(what: "key column tag") }
    switch type.representation {
    case .boolean:
      switch try readByte() {
      case 0: return .bool(false)
      case 1: return .bool(true)
      default: throw .malformed(what: "boolean key")
      }
    case .int2: return .int2(Int16(bitPattern: try readBigEndian(UInt16.self) ^ 0x8000))
    case .int4: return .int4(try readInt32())
    case .int8: return .int8(try readInt64())
    case .date: return .date(try readInt32())
    case .time: return .time(try readInt64())
    case .timestamp: return .timestamp(try readInt64())
    case .timestampTZ: return .timestampTZ(try readInt64())
    case .oid: return .oid(try readBigEndian(UInt32.self))
    case .float4: return .float4(OrderedFloat.float(from: try readBigEndian(UInt32.self)))
    case .float8: return .float8(OrderedFloat.double(from: try readBigEndian(UInt64.self)))
    case .numeric: return .numeric(try OrderedNumeric.read(from: &self))
    case .text:
      guard let order = type.kind.order else { return .text(try readText()) }
      let sortKey = try readEscaped()
      return order.definition.isDeterministic ? .text(try readText()) : .bytes(sortKey)
    case .bytes: return .bytes(try readEscaped())
    case .uuid:
      return .uuid(UUIDValue(high: try readBigEndian(UInt64.self), low: try readBigEndian(UInt64.self)))
    case .interval: return .interval(try OrderedInterval.read(from: &self))
    case .jsonb: return .jsonb(try OrderedJSON.read(from: &self))
    case .array: return .array(try readArray(type))
    case .range: return .range(try OrderedRange.read(type.kind, from: &self))
    case .record: return .record(try readRecord())
    case .json, .none: throw .malformed(what: "key column type")
    }
  }

  /// A key has neither the names nor the types of the fields, only how each is held.
  private mutating func readRecord() throws(CodingError) -> RecordValue {
    var (values, fields): ([Datum], [RecordValue.Field]) = ([], [])
    while case let tag = try readByte(), tag != KeyTag.endOfArray {
      let type = tag == KeyTag.null ? SQLType.text : Self.fieldTypes.first { KeyTag.of($0.representation) == tag }
      guard let type else { throw .malformed(what: "field in a key") }
      values.append(tag == KeyTag.null ? .null : try readValue(type, tag: tag))
      fields.append(RecordValue.Field(name: "f\(values.count)", type: type))
    }
    return RecordValue(values, fields: fields)
  }

  private static let fieldTypes: [SQLType] = [
    .boolean, .int2, .int4, .int8, .float4, .float8, .numeric, .text, .bytea, .uuid, .date, .time, .timestamp,
    .timestampTZ, .interval, .jsonb, .oid,
  ]

  private mutating func readArray(_ type: SQLType) throws(CodingError) -> ArrayValue {
    guard let kind = type.kind.element else { throw .malformed(what: "key column type") }
    var elements: [Datum] = []
    while true {
      let tag = try readByte()
      if tag == KeyTag.endOfArray { break }
      elements.append(tag == KeyTag.null ? .null : try readValue(SQLType(kind), tag: tag))
    }
    let dimensionCount = Int(try readByte())
    guard dimensionCount <= ArrayValue.dimensionCountMax else { throw .malformed(what: "array dimensions") }
    var dimensions: [ArrayValue.Dimension] = []
    for _ in 0..<dimensionCount {
      let count = try readBigEndian(UInt32.self)
      guard count > 0, count <= elements.count else { throw .malformed(what: "array dimensions") }
      dimensions.append(ArrayValue.Dimension(count: Int32(count)))
    }
    for index in dimensions.indices { dimensions[index].lowerBound = try readInt32() }
    let count = dimensions.isEmpty ? 0 : dimensions.reduce(1) { $0 &* Int($1.count) }
    guard count == elements.count, (try? ArrayValue.requireFeasible(dimensions)) != nil else {
      throw .malformed(what: "array dimensions")
    }
    return ArrayValue(elements, of: kind, dimensions: dimensions)
  }

  private mutating func readInt32() throws(CodingError) -> Int32 {
    Int32(bitPattern: try readBigEndian(UInt32.self) ^ 0x8000_0000)
  }

  private mutating func readInt64() throws(CodingError) -> Int64 {
    Int64(bitPattern: try readBigEndian(UInt64.self) ^ (1 << 63))
  }

  mutating func readByte() throws(CodingError) -> UInt8 {
    guard position < bytes.count else { throw .truncated }
    defer { position += 1 }
    return bytes[position] ^ inversion
  }

  mutating func readBigEndian<T: FixedWidthInteger & UnsignedInteger>(_ type: T.Type) throws(CodingError) -> T {
    var value = T.zero
    for _ in 0..<MemoryLayout<T>.size { value = value << 8 | T(try readByte()) }
    return value
  }

  mutating func readText() throws(CodingError) -> String {
    guard let text = String(validating: try readEscaped(), as: UTF8.self) else {
      throw .malformed(what: "UTF-8 in a key")
    }
    return text
  }

  private mutating func readEscaped() throws(CodingError) -> [UInt8] {
    var content: [UInt8] = []
    while true {
      let byte = try readByte()
      if byte != 0 {
        content.append(byte)
        continue
      }
      switch try readByte() {
      case 0: return content
      case 0xff: content.append(0)
      default: throw .malformed(what: "escape in a key")
      }
    }
  }
}
