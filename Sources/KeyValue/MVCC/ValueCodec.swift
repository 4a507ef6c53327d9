import Coding
import Values

/// One value inside of a packed row, which knows where it ends; so no value needs a length of its own.
///
/// Integers, dates and times lose the leading bytes that only repeat their sign: 0 takes no byte, 1 takes one.
enum ValueCodec {
  /// Appends the value; nothing for NULL.
  /// - Throws: `internal_error` if the value is not held as its type says.
  static func append(_ datum: Datum, type: SQLType, to writer: inout ByteWriter) throws(SQLError) {
    switch (type.representation, datum) {
    case (_, .null): break
    case (.boolean, .bool(let value)): writer.write(UInt8(value ? 1 : 0))
    case (.int2, .int2(let value)): append(Int64(value), to: &writer)
    case (.int4, .int4(let value)), (.date, .date(let value)): append(Int64(value), to: &writer)
    case (.int8, .int8(let value)), (.time, .time(let value)), (.timestamp, .timestamp(let value)),
      (.timestampTZ, .timestampTZ(let value)):
      append(value, to: &writer)
    case (.oid, .oid(let value)): append(Int64(value), to: &writer)
    case (.float4, .float4(let value)): writer.write(value)
    case (.float8, .float8(let value)): writer.write(value)
    case (.numeric, .numeric(let value)): writer.write(value)
    case (.text, .text(let value)) where type.kind == .char: appendPadded(value, type, to: &writer)
    case (.text, .text(let value)), (.json, .json(let value)): writer.bytes.append(contentsOf: value.utf8)
    case (.jsonb, .jsonb(let value)): writer.writeRaw(value)
    case (.bytes, .bytes(let value)): writer.bytes.append(contentsOf: value)
    case (.uuid, .uuid(let value)):
      writer.writeFixed(value.high.byteSwapped)
      writer.writeFixed(value.low.byteSwapped)
    case (.interval, .interval(let value)):
      writer.writeFixed(value.months)
      writer.writeFixed(value.days)
      writer.writeFixed(value.microseconds)
    case (.array, .array(let value)): writer.write(value)
    case (.range, .range(let value)): writer.write(value)
    case (.record, .record(let value)): writer.write(value)
    default:
      throw SQLError(.internalError, "a value of a row is not held as its type \(TypeCatalog.format(type)) says")
    }
  }

  /// A `char(n)` loses its trailing blanks if they are many. What is stored in fewer than n bytes has lost some.
  private static func appendPadded(_ text: String, _ type: SQLType, to writer: inout ByteWriter) {
    var text = text
    text.withUTF8 { bytes in
      var end = bytes.count
      while end > 0, bytes[end - 1] == UInt8(ascii: " ") { end -= 1 }
      let losesBlanks = bytes.count - end >= lostBlanksMin && end < wholeByteCount(of: type)
      writer.bytes.append(contentsOf: losesBlanks ? UnsafeBufferPointer(rebasing: bytes[..<end]) : bytes)
    }
  }

  private static let lostBlanksMin = 8

  /// The bytes that a `char(n)` takes at least if it has all of its blanks; 0 for every other type.
  static func wholeByteCount(of type: SQLType) -> Int {
    if type.kind == .char, case .length(let length) = type.modifier { Int(length) } else { 0 }
  }

  /// Little-endian two's complement, as short as keeps the value and its sign.
  private static func append(_ value: Int64, to writer: inout ByteWriter) {
    if value == 0 { return }
    var rest = value
    while true {
      writer.bytes.append(UInt8(truncatingIfNeeded: rest))
      // Done once the byte that was just written says the rest, with its sign.
      if rest == Int64(Int8(truncatingIfNeeded: rest)) { return }
      rest >>= 8
    }
  }

  /// Reads the value that lies at `range`, which the caller knows to be inside of `bytes`.
  @inline(__always)
  static func read(_ bytes: Span<UInt8>, in range: Range<Int>, type: SQLType) throws(CodingError) -> Datum {
    switch type.representation {
    case .int4: .int4(try readInteger(bytes, in: range))
    case .int8: .int8(try readInteger(bytes, in: range))
    case .text where wholeByteCount(of: type) <= range.count: .text(try readText(bytes, in: range))
    default: try readAny(bytes, in: range, type: type)
    }
  }

  @inline(never)
  private static func readAny(_ bytes: Span<UInt8>, in range: Range<Int>, type: SQLType) throws(CodingError) -> Datum {
    switch type.representation {
    case .boolean:
      switch try readFixed(bytes, in: range, as: UInt8.self) {
      case 0: return .bool(false)
      case 1: return .bool(true)
      default: throw .malformed(what: "boolean of a row")
      }
    case .int2: return .int2(try readInteger(bytes, in: range))
    case .int4: return .int4(try readInteger(bytes, in: range))
    case .int8: return .int8(try readInteger(bytes, in: range))
    case .date: return .date(try readInteger(bytes, in: range))
    case .time:
      let value: Int64 = try readInteger(bytes, in: range)
      guard (0...86_400_000_000).contains(value) else { throw .malformed(what: "time of a row") }
      return .time(value)
    case .timestamp: return .timestamp(try readInteger(bytes, in: range))
    case .timestampTZ: return .timestampTZ(try readInteger(bytes, in: range))
    case .oid: return .oid(try readInteger(bytes, in: range))
    case .float4: return .float4(Float(bitPattern: try readFixed(bytes, in: range)))
    case .float8: return .float8(Double(bitPattern: try readFixed(bytes, in: range)))
    case .numeric:
      if let (coefficient, scale) = smallNumeric(bytes, in: range) {
        return .numeric(Numeric(coefficient: coefficient, scale: scale))
      }
      var reader = ByteReader(copy(bytes, in: range))
      let value = try reader.readNumeric()
      guard reader.isAtEnd else { throw .malformed(what: "numeric of a row") }
      return .numeric(value)
    case .text:
      let text = try readText(bytes, in: range)
      return .text(text + String.blanks(wholeByteCount(of: type) - text.unicodeScalars.count))
    case .json: return .json(try readText(bytes, in: range))
    case .jsonb: return .jsonb(try JSONB(stored: bytes.extracting(range)))
    case .bytes: return .bytes(copy(bytes, in: range))
    case .uuid:
      guard range.count == 16 else { throw .malformed(what: "uuid of a row") }
      let middle = range.lowerBound + 8
      return .uuid(
        UUIDValue(
          high: try readFixed(bytes, in: range.lowerBound..<middle, as: UInt64.self).byteSwapped,
          low: try readFixed(bytes, in: middle..<range.upperBound, as: UInt64.self).byteSwapped))
    case .interval:
      guard range.count == 16 else { throw .malformed(what: "interval of a row") }
      let start = range.lowerBound
      return .interval(
        Interval(
          months: try readFixed(bytes, in: start..<start + 4), days: try readFixed(bytes, in: start + 4..<start + 8),
          microseconds: try readFixed(bytes, in: start + 8..<start + 16)))
    case .array:
      var reader = ByteReader(copy(bytes, in: range))
      let value = try reader.readArrayValue()
      guard reader.isAtEnd else { throw .malformed(what: "array of a row") }
      return .array(value)
    case .range:
      var reader = ByteReader(copy(bytes, in: range))
      let value = try reader.readRangeValue()
      guard reader.isAtEnd else { throw .malformed(what: "range of a row") }
      return .range(value)
    case .record:
      var reader = ByteReader(copy(bytes, in: range))
      let value = try reader.readRecordValue(depth: 0)
      guard reader.isAtEnd else { throw .malformed(what: "record of a row") }
      return .record(value)
    case .none: throw .malformed(what: "type of a row's column")
    }
  }

  /// Most numerics: a form byte 0, the scale, and the coefficient as a zigzag varint. Nil for any other.
  static func smallNumeric(_ bytes: Span<UInt8>, in range: Range<Int>) -> (coefficient: Int64, scale: Int)? {
    guard range.count > 2, range.count <= 12, bytes[range.lowerBound] == 0 else { return nil }
    let scale = Int(bytes[range.lowerBound + 1])
    var (value, shift): (UInt64, UInt64) = (0, 0)
    for index in range.lowerBound + 2..<range.upperBound {
      let byte = bytes[index]
      value |= UInt64(byte & 0x7f) << shift
      shift += 7
      // The last byte, and only that, has no mark; a tenth could overflow.
      if (byte < 0x80) != (index == range.upperBound - 1) || shift > 63 { return nil }
    }
    let coefficient = Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
    return scale <= Numeric.smallScaleMax && coefficient != .min ? (coefficient, scale) : nil
  }

  @inline(__always)
  private static func readInteger<T: FixedWidthInteger>(
    _ bytes: Span<UInt8>, in range: Range<Int>
  ) throws(CodingError) -> T {
    guard range.count <= 8 else { throw .malformed(what: "integer of a row") }
    if range.isEmpty { return 0 }
    // The shift drops the bytes before the value, and extends its sign.
    let value = word(of: bytes, endingAt: range.upperBound) &>> (64 &- 8 &* range.count)
    guard let value = T(exactly: value) else { throw .malformed(what: "integer of a row") }
    return value
  }

  /// The eight bytes before `end`, the lowest first. Those before the start count as zeros.
  @inline(__always)
  private static func word(of bytes: Span<UInt8>, endingAt end: Int) -> Int64 {
    if end >= 8 {
      return Int64(littleEndian: bytes.bytes.unsafeLoadUnaligned(fromByteOffset: end &- 8, as: Int64.self))
    }
    var word: UInt64 = 0
    for index in 0..<end { word = word >> 8 | UInt64(bytes[index]) << 56 }
    return Int64(bitPattern: word)
  }

  private static func readFixed<T: FixedWidthInteger>(
    _ bytes: Span<UInt8>, in range: Range<Int>, as type: T.Type = T.self
  ) throws(CodingError) -> T {
    guard range.count == MemoryLayout<T>.size else { throw .malformed(what: "width of a value") }
    var value = T.zero
    for index in range.reversed() { value = value << 8 | T(truncatingIfNeeded: bytes[index]) }
    return value
  }

  private static func readText(_ bytes: Span<UInt8>, in range: Range<Int>) throws(CodingError) -> String {
    do { return String(copying: try UTF8Span(validating: bytes.extracting(range))) } catch {
      throw .malformed(what: "UTF-8 of a row")
    }
  }

  private static func copy(_ bytes: Span<UInt8>, in range: Range<Int>) -> [UInt8] {
    bytes.extracting(range).withUnsafeBufferPointer { Array($0) }
  }
}
