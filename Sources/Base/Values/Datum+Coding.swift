public import Coding

// Values as stored in logs, rows and messages between nodes: a tag byte, then the body. Example: `.int4(-2)` is
// `04 03` (tag 4, zigzag varint 3); `.text("é")` is `09 02 c3 a9`.

extension ByteWriter {
  package mutating func write(_ datum: Datum) {
    switch datum {
    case .null: write(UInt8(0))
    case .bool(let value): write(UInt8(value ? 2 : 1))
    case .int2(let value): tagged(3) { $0.writeSigned(Int64(value)) }
    case .int4(let value): tagged(4) { $0.writeSigned(Int64(value)) }
    case .int8(let value): tagged(5) { $0.writeSigned(value) }
    case .float4(let value): tagged(6) { $0.write(value) }
    case .float8(let value): tagged(7) { $0.write(value) }
    case .numeric(let value): tagged(8) { $0.write(value) }
    case .text(let value): tagged(9) { $0.write(value) }
    case .bytes(let value): tagged(10) { $0.write(value) }
    case .uuid(let value):
      write(UInt8(11))
      writeFixed(value.high)
      writeFixed(value.low)
    case .date(let value): tagged(12) { $0.writeSigned(Int64(value)) }
    case .time(let value): tagged(13) { $0.writeSigned(value) }
    case .timestamp(let value): tagged(14) { $0.writeSigned(value) }
    case .timestampTZ(let value): tagged(15) { $0.writeSigned(value) }
    case .interval(let value):
      write(UInt8(16))
      writeSigned(Int64(value.months))
      writeSigned(Int64(value.days))
      writeSigned(value.microseconds)
    case .json(let value): tagged(17) { $0.write(value) }
    case .jsonb(let value): tagged(18) { $0.write(value) }
    case .oid(let value): tagged(19) { $0.writeVarint(UInt64(value)) }
    case .array(let value): tagged(20) { $0.write(value) }
    case .range(let value): tagged(21) { $0.write(value) }
    case .record(let value): tagged(22) { $0.write(value) }
    }
  }

  /// The type of the elements, then count and lower bound of each dimension, then the elements.
  package mutating func write(_ array: ArrayValue) {
    write(array.elementType)
    writeArray(array.dimensions) { writer, dimension in
      writer.writeCount(Int(dimension.count))
      writer.writeSigned(Int64(dimension.lowerBound))
    }
    for element in array.elements { write(element) }
  }

  /// The object id. Before it stand a mark and the collation, if that is one of ICU.
  package mutating func write(_ kind: TypeKind) {
    if let order = kind.order {
      writeVarint(TypeKind.collationMark)
      write(order.definition)
    }
    writeVarint(UInt64(kind.oid))
  }

  private mutating func tagged(_ tag: UInt8, _ body: (inout ByteWriter) -> Void) {
    write(tag)
    body(&self)
  }

  /// A form byte, then: scale and zigzag coefficient (0), or sign, weight, scale and base-10,000 digits (1); 2…4 are
  /// −∞, ∞ and NaN.
  package mutating func write(_ numeric: Numeric) {
    switch numeric.form {
    case .small(let coefficient, let scale):
      write(UInt8(0))
      write(scale)
      writeSigned(coefficient)
    case .large(let value):
      write(UInt8(1))
      write(value.isNegative)
      writeSigned(Int64(value.weight))
      writeCount(value.scale)
      writeArray(value.digits) { $0.writeFixed($1) }
    case .negativeInfinity: write(UInt8(2))
    case .positiveInfinity: write(UInt8(3))
    case .notANumber: write(UInt8(4))
    }
  }

  package mutating func write(_ type: SQLType) {
    write(type.kind)
    switch type.modifier {
    case .none, .shape: write(UInt8(0))
    case .composite(let object):
      write(UInt8(140))
      writeVarint(UInt64(object))
    case .fields(let mask, let digits):
      write(UInt8(141))
      writeSigned(Int64(mask))
      writeSigned(Int64(digits))
    case .length(let length):
      write(UInt8(1))
      writeSigned(Int64(length))
    case .precisionScale(let precision, let scale):
      write(UInt8(2))
      writeSigned(Int64(precision))
      writeSigned(Int64(scale))
    case .fraction(let digits):
      write(UInt8(3))
      writeSigned(Int64(digits))
    }
  }

  package mutating func write(_ error: SQLError) {
    write(error.state.code)
    write(error.message)
    let numbers = UInt8(error.position == nil ? 0 : 1) | (error.partition == nil ? 0 : 2)
    write(numbers | 4)
    write(error.cause?.rawValue ?? 0)
    if let position = error.position { writeSigned(Int64(position)) }
    if let partition = error.partition { writeSigned(Int64(partition)) }
    for field in error.optionalTexts { writeOptional(field) { $0.write($1) } }
  }

  package mutating func write(_ squares: SumOfSquares) { write(squares.total) }

  package mutating func write(_ collation: Collation.Definition) {
    writeVarint(UInt64(collation.oid))
    writeOptional(collation.locale) { $0.write($1) }
    write(collation.isDeterministic)
    write(collation.version)
  }
}

extension SQLError {
  fileprivate var optionalTexts: [String?] { [detail, hint, schema, table, column, dataType, constraint, context] }
}

extension ByteReader {
  /// - Throws: `malformed` for what `write` never produces: unknown tags, texts that are not UTF-8 or hold NUL, numbers
  ///   beyond their type.
  package mutating func readDatum() throws(CodingError) -> Datum { try readDatum(depth: 0) }

  /// - Parameter depth: how many records the value lies in.
  mutating func readDatum(depth: Int) throws(CodingError) -> Datum {
    switch try readByte() {
    case 0: .null
    case 1: .bool(false)
    case 2: .bool(true)
    case 3: .int2(try readInteger())
    case 4: .int4(try readInteger())
    case 5: .int8(try readSigned())
    case 6: .float4(try readFloat())
    case 7: .float8(try readDouble())
    case 8: .numeric(try readNumeric())
    case 9: .text(try readText())
    case 10: .bytes(try readBytes())
    case 11: .uuid(UUIDValue(high: try readFixed(), low: try readFixed()))
    case 12: .date(try readInteger())
    case 13: .time(try readTime())
    case 14: .timestamp(try readSigned())
    case 15: .timestampTZ(try readSigned())
    case 16:
      .interval(Interval(months: try readInteger(), days: try readInteger(), microseconds: try readSigned()))
    case 17: .json(try readText())
    case 18: .jsonb(try readJSONB())
    case 19: .oid(try readOID())
    case Self.arrayTag: .array(try readArrayValue(isElement: false, depth: depth))
    case 21: .range(try readRangeValue())
    case 22: .record(try readRecordValue(depth: depth))
    default: throw .malformed(what: "datum tag")
    }
  }

  private static var arrayTag: UInt8 { 20 }

  private mutating func readInteger<T: FixedWidthInteger>() throws(CodingError) -> T {
    guard let value = T(exactly: try readSigned()) else { throw .malformed(what: "integer") }
    return value
  }

  private mutating func readInteger(in range: ClosedRange<Int32>) throws(CodingError) -> Int32 {
    let value: Int32 = try readInteger()
    guard range.contains(value) else { throw .malformed(what: "type modifier") }
    return value
  }

  private mutating func readText() throws(CodingError) -> String {
    let text = try readString()
    if text.hasNUL { throw .malformed(what: "text with NUL") }
    return text
  }

  private mutating func readTime() throws(CodingError) -> Int64 {
    let value = try readSigned()
    guard (0...DateTime.microsecondsPerDay).contains(value) else { throw .malformed(what: "time of day") }
    return value
  }

  package mutating func readArrayValue() throws(CodingError) -> ArrayValue {
    try readArrayValue(isElement: false, depth: 0)
  }

  /// Only the vectors, which are no arrays to SQL, can be elements themselves.
  private mutating func readArrayValue(isElement: Bool, depth: Int) throws(CodingError) -> ArrayValue {
    let elementType = try readTypeKind()
    var count = 1
    let dimensions = try readArray(minimumSize: 2) { reader throws(CodingError) in
      guard let length = Int32(exactly: try reader.readVarint()), length > 0 else { throw .malformed(what: "array") }
      return ArrayValue.Dimension(count: length, lowerBound: try reader.readInteger())
    }
    guard dimensions.count <= ArrayValue.dimensionCountMax else { throw .malformed(what: "array dimensions") }
    for dimension in dimensions {
      count *= Int(dimension.count)
      // Each element takes a byte at least.
      guard count <= remaining else { throw .truncated }
    }
    guard (try? ArrayValue.requireFeasible(dimensions)) != nil else { throw .malformed(what: "array dimensions") }
    var elements: [Datum] = []
    if !dimensions.isEmpty {
      elements = readIntegers(upTo: count)
      for _ in elements.count..<count {
        guard position < end, bytes[position] == Self.arrayTag else {
          elements.append(try readDatum(depth: depth))
          continue
        }
        guard !isElement, elementType.isVector else { throw .malformed(what: "array in an array") }
        position += 1
        elements.append(.array(try readArrayValue(isElement: true, depth: depth)))
      }
    }
    return ArrayValue(elements, of: elementType, dimensions: dimensions)
  }

  /// The `integer` or `bigint` values that come next, in a loop without calls. It leaves long and malformed ones to `readDatum`.
  private mutating func readIntegers(upTo count: Int) -> [Datum] {
    let (bytes, end) = (bytes, end)
    var position = position
    defer { self.position = position }
    return [Datum](unsafeUninitializedCapacity: count) { elements, read in
      while read < count, position + 1 < end, case let tag = bytes[position], tag == 4 || tag == 5 {
        var (next, raw, shift): (Int, UInt64, UInt64) = (position + 1, 0, 0)
        while next + 1 < end, shift < 56, bytes[next] >= 0x80 {
          raw |= UInt64(bytes[next] & 0x7f) &<< shift
          (next, shift) = (next + 1, shift + 7)
        }
        raw |= UInt64(bytes[next]) &<< shift
        guard bytes[next] < 0x80, tag == 5 || raw <= UInt32.max else { break }
        let value = Int64(bitPattern: raw >> 1) ^ -Int64(bitPattern: raw & 1)
        elements.initializeElement(at: read, to: tag == 4 ? .int4(Int32(truncatingIfNeeded: value)) : .int8(value))
        (position, read) = (next + 1, read + 1)
      }
    }
  }

  package mutating func readTypeKind() throws(CodingError) -> TypeKind {
    var (number, collation): (UInt64, Collation?) = (try readVarint(), nil)
    if number == TypeKind.collationMark {
      let definition = try readCollation()
      do { collation = try Collation.of(definition) } catch { throw .malformed(what: "collation") }
      number = try readVarint()
    }
    guard let oid = UInt32(exactly: number), let kind = TypeCatalog.kind(oid: oid) else {
      throw .malformed(what: "type")
    }
    return (renumbering.map(kind.renumbered) ?? kind).collated(by: collation)
  }

  private mutating func readOID() throws(CodingError) -> UInt32 {
    guard let value = UInt32(exactly: try readVarint()) else { throw .malformed(what: "object id") }
    return value
  }

  package mutating func readNumeric(limitFactor: Int = 1) throws(CodingError) -> Numeric {
    switch try readByte() {
    case 0:
      let scale = try readByte()
      let coefficient = try readSigned()
      guard scale <= Numeric.smallScaleMax, coefficient != .min else { throw .malformed(what: "numeric") }
      return Numeric(form: .small(coefficient, scale: scale))
    case 1:
      let isNegative = try readBool()
      let weight = try readSigned()
      let scale = try readVarint()
      let digits = try readArray(minimumSize: 2) { reader throws(CodingError) in try reader.readFixed(UInt16.self) }
      guard let weight = Int(exactly: weight), let scale = Int(exactly: scale),
        let value = Numeric(
          isNegative: isNegative, weight: weight, digits: digits, scale: scale, limitFactor: limitFactor)
      else { throw .malformed(what: "numeric") }
      return value
    case 2: return .negativeInfinity
    case 3: return .infinity
    case 4: return .nan
    default: throw .malformed(what: "numeric form")
    }
  }

  package mutating func readSQLType() throws(CodingError) -> SQLType {
    let kind = try readTypeKind()
    switch try readByte() {
    case 0: return SQLType(kind)
    case 1:
      let held = kind.element ?? kind
      return SQLType(kind, .length(try readInteger(in: 1...(held == .sparsevec || held.isShape ? .max : 10_485_760))))
    case 2:
      return SQLType(kind, .precisionScale(try readInteger(in: 1...1000), try readInteger(in: -1000...1000)))
    case 3: return SQLType(kind, .fraction(try readInteger(in: 0...6)))
    case 140:
      let object = try readOID()
      return SQLType(kind, .composite(renumbering?.id(object) ?? object))
    case 141:
      return SQLType(kind, .fields(try readInteger(in: 1...IntervalMask.all), fraction: try readInteger(in: -1...6)))
    default: throw .malformed(what: "type modifier")
    }
  }

  package mutating func readSQLError() throws(CodingError) -> SQLError {
    let code = try readString()
    guard code.utf8.count == 5 else { throw .malformed(what: "SQLSTATE") }
    var error = SQLError(SQLState(code: code), try readString())
    let numbers = try readByte()
    guard numbers < 8 else { throw .malformed(what: "fields of an error") }
    if numbers & 4 == 0 {
      error.cause = error.causeInText
    } else if case let number = try readByte(), number != 0 {
      guard let cause = SQLError.Cause(rawValue: number) else { throw .malformed(what: "cause of an error") }
      error.cause = cause
    }
    if numbers & 1 != 0 { error.position = Int(try readSigned()) }
    if numbers & 2 != 0 { error.partition = Int16(clamping: try readSigned()) }
    error.detail = try read()
    error.hint = try read()
    error.schema = try read()
    error.table = try read()
    error.column = try read()
    error.dataType = try read()
    error.constraint = try read()
    error.context = try read()
    return error
  }

  /// The sum of very many squares has a few digits more than each.
  package mutating func readNumericBeyondLimits() throws(CodingError) -> Numeric { try readNumeric(limitFactor: 3) }

  package mutating func readSumOfSquares() throws(CodingError) -> SumOfSquares {
    var squares = SumOfSquares()
    squares.total = try readNumericBeyondLimits()
    return squares
  }

  package mutating func readCollation() throws(CodingError) -> Collation.Definition {
    guard let oid = UInt32(exactly: try readVarint()) else { throw .malformed(what: "collation") }
    return Collation.Definition(
      oid: renumbering?.id(oid) ?? oid,
      locale: try readOptional { reader throws(CodingError) in try reader.readString() },
      isDeterministic: try readBool(), version: try readString())
  }
}

extension TypeKind {
  /// No type has this object id.
  fileprivate static let collationMark: UInt64 = 140
}

extension Datum {
  /// Whether both are the same to the last bit. `1.0` and `1.00` are equal and not identical, as are `1 month` and `30 days`.
  package func isIdentical(to other: Datum) -> Bool {
    switch (self, other) {
    case (.int4(let a), .int4(let b)): return a == b
    case (.int8(let a), .int8(let b)), (.timestamp(let a), .timestamp(let b)),
      (.timestampTZ(let a), .timestampTZ(let b)):
      return a == b
    case (.uuid(let a), .uuid(let b)): return a == b
    case (.jsonb(let a), .jsonb(let b)): return a.bytes == b.bytes
    case (.null, _), (_, .null): return isNull == other.isNull
    case (.text(let a), .text(let b)): return a == b
    case (.bool(let a), .bool(let b)): return a == b
    case (.bytes(let a), .bytes(let b)): return a == b
    default:
      var (first, second) = (ByteWriter(), ByteWriter())
      first.write(self)
      second.write(other)
      return first.bytes == second.bytes
    }
  }
}

extension Datum: Coded {
  public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readDatum() }
  public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension TypeKind: Coded {
  public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readTypeKind() }
  public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension SQLType: Coded {
  public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readSQLType() }
  public func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension SQLError: Coded {
  public init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readSQLError() }
  public func write(to writer: inout ByteWriter) { writer.write(self) }
}
