/// PostgreSQL's binary formats (the `*_send` and `*_recv` functions): integers big-endian, times in microseconds.
package enum BinaryFormat {
  /// - Throws: 22P03 for bytes that no value of the type has, 22021 for text that is not UTF-8.
  package static func parse(
    _ bytes: ArraySlice<UInt8>, as type: SQLType, settings: FormatSettings = .standard
  ) throws(SQLError) -> Datum {
    var reader = BigEndianReader(bytes)
    let datum = try read(&reader, as: type, settings)
    guard reader.isAtEnd else {
      throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format")
    }
    let value = try datum.applyingModifier(of: type, explicitCast: false)
    if bytes.count > TextFormat.shortBytesMax { try ValueLedger.shared.count(value) }
    return value
  }

  private static func read(
    _ reader: inout BigEndianReader, as type: SQLType, _ settings: FormatSettings
  ) throws(SQLError) -> Datum {
    var claim = MemoryClaim()
    defer { claim.end() }
    if reader.remainingCount > TextFormat.shortBytesMax {
      try claim.cover(reader.remainingCount * type.kind.parsingFactor)
    }
    switch type.representation {
    case .boolean: return .bool(try reader.read(UInt8.self) != 0)
    case .int2: return .int2(try reader.read())
    case .int4: return .int4(try reader.read())
    case .int8: return .int8(try reader.read())
    case .float4: return .float4(Float(bitPattern: try reader.read()))
    case .float8: return .float8(Double(bitPattern: try reader.read()))
    case .numeric: return .numeric(try readNumeric(&reader))
    case .text: return type.kind == .void ? .null : .text(try reader.readRestAsText())
    case .bytes:
      let bytes = reader.readRest()
      switch type.kind {
      case .inet, .cidr: return .bytes(try NetworkAddress.parse(binary: bytes, isNetwork: type.kind == .cidr).held)
      case .macaddr, .macaddr8:
        guard bytes.count == (type.kind == .macaddr ? 6 : 8) else {
          throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format")
        }
        return .bytes(bytes)
      case .timeTZ: return .bytes(try readZonedTime(bytes).held)
      case .tsvector: return .bytes(try TextVector(binary: bytes).held)
      case .tsquery: return .bytes(try TextQuery(binary: bytes).held)
      case .jsonpath: return .bytes(try JSONPath(binary: bytes, in: settings.dialect).held)
      default: return .bytes(try HeldBytes.parse(binary: bytes, as: type.kind) ?? bytes)
      }
    case .uuid: return .uuid(UUIDValue(high: try reader.read(), low: try reader.read()))
    case .date:
      let days: Int32 = try reader.read()
      guard !DateTime.isFinite(date: days) || DateTime.dateRange.contains(Int(days)) else { throw .dateOutOfRange }
      return .date(days)
    case .time:
      let time: Int64 = try reader.read()
      guard (0...DateTime.microsecondsPerDay).contains(time) else {
        throw SQLError(.datetimeFieldOverflow, "time out of range")
      }
      return .time(time)
    case .timestamp: return .timestamp(try readTimestamp(&reader))
    case .timestampTZ: return .timestampTZ(try readTimestamp(&reader))
    case .interval:
      let time: Int64 = try reader.read()
      let days: Int32 = try reader.read()
      return .interval(Interval(months: try reader.read(), days: days, microseconds: time))
    case .json:
      let text = try reader.readRestAsText()
      try JSONText.validate(text)
      return .json(text)
    case .jsonb:
      let version: UInt8 = try reader.read()
      guard version == 1 else { throw SQLError(.internalError, "unsupported jsonb version number \(version)") }
      return .jsonb(try JSONB(parsing: try reader.readRestAsText()))
    case .oid where type.kind.enumeration != nil:
      return try TextFormat.parse(try reader.readRestAsText(), as: type, settings: settings, now: 0)
    case .oid: return .oid(try reader.read())
    case .array: return .array(try readArray(&reader, as: type, settings))
    case .range: return .range(try readRange(&reader, as: type, settings))
    case .record:
      if let range = type.kind.rangeOfParts { return try readMultirange(&reader, of: SQLType(range), settings).datum }
      return .record(try readRecord(&reader, as: type, settings))
    case .none:
      throw SQLError(.featureNotSupported, "cannot accept a value of type \(TypeCatalog.format(SQLType(type.kind)))")
    }
  }

  /// The number of ranges, then each behind its length.
  private static func readMultirange(
    _ reader: inout BigEndianReader, of type: SQLType, _ settings: FormatSettings
  ) throws(SQLError) -> Multirange {
    var ranges: [RangeValue] = []
    for _ in 0..<(try reader.read(UInt32.self)) {
      let length = Int(try reader.read(UInt32.self))
      guard length <= reader.remainingCount else {
        throw SQLError(.invalidBinaryRepresentation, "insufficient data left in message")
      }
      var part = reader.take(length)
      ranges.append(try readRange(&part, as: type, settings))
      guard part.isAtEnd else { throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format") }
    }
    return try Multirange(ranges)
  }

  /// The number of fields, then of each its type, and its value behind its length.
  private static func readRecord(
    _ reader: inout BigEndianReader, as type: SQLType, _ settings: FormatSettings
  ) throws(SQLError) -> RecordValue {
    let fields = try type.fields(settings)
    let count: Int32 = try reader.read()
    guard count == fields.count else {
      throw SQLError(.datatypeMismatch, "wrong number of columns: \(count), expected \(fields.count)")
    }
    var values: [Datum] = []
    for field in fields {
      let (oid, length): (UInt32, Int32) = (try reader.read(), try reader.read())
      // As in PostgreSQL, only two built-in types are compared: a client may name a domain.
      guard oid == field.type.oid || max(oid, field.type.oid) >= 10_000 else {
        throw SQLError(
          .datatypeMismatch,
          "binary data has type \(oid) instead of expected \(field.type.oid) in record column \(values.count + 1)")
      }
      guard length >= -1, Int(length) <= reader.remainingCount else {
        throw SQLError(.invalidBinaryRepresentation, "insufficient data left in message")
      }
      var part = reader.take(max(0, Int(length)))
      values.append(length < 0 ? .null : try parse(part.readRest()[...], as: field.type, settings: settings))
    }
    return try RecordValue(values, fields: fields, of: type, settings)
  }

  /// How many dimensions, whether there are NULLs, the type of the elements; count and lower bound of each dimension; then
  /// the elements, each behind its length.
  private static func readArray(
    _ reader: inout BigEndianReader, as type: SQLType, _ settings: FormatSettings
  ) throws(SQLError) -> ArrayValue {
    func malformed(_ what: String) -> SQLError { SQLError(.invalidBinaryRepresentation, what) }
    guard let kind = type.kind.element else {
      throw SQLError(.featureNotSupported, "cannot accept a value of type \(TypeCatalog.format(type))")
    }
    let dimensionCount: Int32 = try reader.read()
    guard dimensionCount >= 0 else { throw malformed("invalid number of dimensions: \(dimensionCount)") }
    guard dimensionCount <= ArrayValue.dimensionCountMax else {
      throw ArrayValue.tooManyDimensions(Int(dimensionCount))
    }
    let flags: Int32 = try reader.read()
    guard flags == 0 || flags == 1 else { throw malformed("invalid array flags") }
    let elementOID: UInt32 = try reader.read()
    guard elementOID == type.element(kind).oid else {
      let sent = TypeCatalog.kind(oid: elementOID).map { TypeCatalog.format(SQLType($0)) } ?? "???"
      throw SQLError(
        .datatypeMismatch,
        "binary data has array element type \(elementOID) (\(sent)) instead of expected \(kind.oid) "
          + "(\(TypeCatalog.format(SQLType(kind))))")
    }
    var dimensions: [ArrayValue.Dimension] = []
    for _ in 0..<dimensionCount {
      let count: Int32 = try reader.read()
      guard count >= 0 else {
        throw SQLError(
          .programLimitExceeded, "array size exceeds the maximum allowed (\(ArrayValue.elementCountMax))")
      }
      dimensions.append(ArrayValue.Dimension(count: count, lowerBound: try reader.read()))
    }
    try ArrayValue.requireFeasible(dimensions)
    let count = dimensions.isEmpty ? 0 : dimensions.reduce(1) { $0 * Int($1.count) }
    if count == 0 { return ArrayValue([], of: kind) }
    // Each element has a length at least.
    guard count <= reader.remainingCount / 4 else { throw malformed("insufficient data left in message") }
    var elements = try ValueList(capacity: count)
    for _ in 0..<count {
      let length: Int32 = try reader.read()
      if length == -1 {
        try elements.append(.null)
        continue
      }
      guard length >= 0, Int(length) <= reader.remainingCount else {
        throw malformed("insufficient data left in message")
      }
      var part = reader.take(Int(length))
      try elements.append(try read(&part, as: type.element(kind), settings))
      guard part.isAtEnd else { throw malformed("improper binary format in array element \(elements.values.count)") }
    }
    return ArrayValue(elements.values, of: kind, dimensions: dimensions)
  }

  private static func readTimestamp(_ reader: inout BigEndianReader) throws(SQLError) -> Int64 {
    let value: Int64 = try reader.read()
    guard !DateTime.isFinite(timestamp: value) || DateTime.timestampRange.contains(value) else {
      throw .timestampOutOfRange
    }
    return value
  }

  private static func readNumeric(_ reader: inout BigEndianReader) throws(SQLError) -> Numeric {
    let count: UInt16 = try reader.read()
    let weight: Int16 = try reader.read()
    let sign: UInt16 = try reader.read()
    let scale: UInt16 = try reader.read()
    func malformed(_ what: String) -> SQLError {
      SQLError(.invalidBinaryRepresentation, "invalid \(what) in external \"numeric\" value")
    }
    guard Int(scale) <= Numeric.scaleMax else { throw malformed("scale") }
    var digits: [UInt16] = []
    for _ in 0..<count {
      let digit: UInt16 = try reader.read()
      guard digit < 10_000 else { throw malformed("digit") }
      digits.append(digit)
    }
    switch sign {
    case 0xc000: return .nan
    case 0xd000: return .infinity
    case 0xf000: return .negativeInfinity
    case 0x0000, 0x4000:
      var value = DecimalDigits(isNegative: sign == 0x4000, weight: Int(weight), scale: 0, digits: digits)
      value.normalize()
      // Digits behind the announced scale are cut off, as PostgreSQL does.
      value.round(scale: Int(scale), .towardZero)
      return try Numeric(value)
    default: throw malformed("sign")
    }
  }

  /// Appends the value's binary form. NULL, which has none, appends nothing.
  package static func write(
    _ datum: Datum, as type: SQLType, settings: FormatSettings = .standard, into bytes: inout [UInt8]
  ) {
    switch datum {
    case .null: break
    case .bool(let value): bytes.append(value ? 1 : 0)
    case .int2(let value): bytes.appendBigEndian(value)
    case .int4(let value), .date(let value): bytes.appendBigEndian(value)
    case .int8(let value), .time(let value), .timestamp(let value), .timestampTZ(let value):
      bytes.appendBigEndian(value)
    case .float4(let value): bytes.appendBigEndian(value.bitPattern)
    case .float8(let value): bytes.appendBigEndian(value.bitPattern)
    case .numeric(let value): write(value, into: &bytes)
    case .text(let value), .json(let value): bytes.append(contentsOf: value.utf8)
    case .bytes(let value):
      if type.kind == .inet || type.kind == .cidr {
        bytes.append(contentsOf: NetworkAddress(held: value)?.binary(isNetwork: type.kind == .cidr) ?? [])
      } else if type.kind == .timeTZ {
        guard let time = ZonedTime(held: value) else { return }
        bytes.appendBigEndian(time.time)
        bytes.appendBigEndian(-time.secondsEast)
      } else {
        bytes.append(contentsOf: HeldBytes.binary(value, as: type.kind) ?? value)
      }
    case .uuid(let value):
      bytes.appendBigEndian(value.high)
      bytes.appendBigEndian(value.low)
    case .interval(let value):
      bytes.appendBigEndian(value.microseconds)
      bytes.appendBigEndian(value.days)
      bytes.appendBigEndian(value.months)
    case .jsonb(let value):
      bytes.append(1)
      value.root.write(into: &bytes)
    case .oid where type.kind.enumeration != nil: TextFormat.write(datum, as: type, settings: settings, into: &bytes)
    case .oid(let value): bytes.appendBigEndian(value)
    case .array(let value): write(value, of: type.element(value.elementType), settings, into: &bytes)
    case .range(let value): write(value, settings, into: &bytes)
    case .record(let value):
      bytes.appendBigEndian(Int32(value.values.count))
      if let range = type.kind.rangeOfParts {
        for part in value.values { writeBehindLength(part, as: SQLType(range), settings, into: &bytes) }
        return
      }
      // Drivers compare these with the catalog's, where a field may be of a domain.
      var declared: [Datum] = []
      if let composite = type.composite,
        case .array(let oids)? = try? settings.names?.value(of: "field_types", [.oid(composite)]),
        oids.elements.count == value.values.count
      {
        declared = oids.elements
      }
      for (place, (value, field)) in zip(value.values, value.fields).enumerated() {
        var oid = field.type.oid
        if !declared.isEmpty, case .oid(let own) = declared[place] { oid = own }
        bytes.appendBigEndian(oid)
        if value.isNull {
          bytes.appendBigEndian(-1 as Int32)
        } else {
          writeBehindLength(value, as: field.type, settings, into: &bytes)
        }
      }
    }
  }

  private static func write(
    _ array: ArrayValue, of type: SQLType, _ settings: FormatSettings, into bytes: inout [UInt8]
  ) {
    bytes.appendBigEndian(Int32(array.dimensions.count))
    bytes.appendBigEndian(array.elements.contains(where: \.isNull) ? 1 as Int32 : 0)
    bytes.appendBigEndian(type.oid)
    for dimension in array.dimensions {
      bytes.appendBigEndian(dimension.count)
      bytes.appendBigEndian(dimension.lowerBound)
    }
    for element in array.elements {
      if element.isNull {
        bytes.appendBigEndian(-1 as Int32)
      } else {
        writeBehindLength(element, as: type, settings, into: &bytes)
      }
    }
  }

  private static func writeBehindLength(
    _ datum: Datum, as type: SQLType, _ settings: FormatSettings, into bytes: inout [UInt8]
  ) {
    let start = bytes.count
    bytes.appendBigEndian(0 as Int32)
    write(datum, as: type, settings: settings, into: &bytes)
    let length = Int32(truncatingIfNeeded: bytes.count - start - 4)
    for index in 0..<4 { bytes[start + index] = UInt8(truncatingIfNeeded: length >> Int32(24 - index * 8)) }
  }

  // MARK: - Ranges

  /// PostgreSQL's flags of a range (`RANGE_EMPTY` and so on in `rangetypes.h`).
  private enum RangeFlag {
    static let (empty, lowerInclusive, upperInclusive): (UInt8, UInt8, UInt8) = (0x01, 0x02, 0x04)
    static let (lowerInfinite, upperInfinite): (UInt8, UInt8) = (0x08, 0x10)
  }

  /// The flags, then each bound that there is behind its length.
  private static func write(_ range: RangeValue, _ settings: FormatSettings, into bytes: inout [UInt8]) {
    if range.isEmpty { return bytes.append(RangeFlag.empty) }
    var flags: UInt8 = range.lower == nil ? RangeFlag.lowerInfinite : 0
    if range.upper == nil { flags |= RangeFlag.upperInfinite }
    if range.lower?.isInclusive ?? false { flags |= RangeFlag.lowerInclusive }
    if range.upper?.isInclusive ?? false { flags |= RangeFlag.upperInclusive }
    bytes.append(flags)
    for bound in [range.lower, range.upper] {
      if let bound { writeBehindLength(bound.value, as: SQLType(range.subtype), settings, into: &bytes) }
    }
  }

  private static func readRange(
    _ reader: inout BigEndianReader, as type: SQLType, _ settings: FormatSettings
  ) throws(SQLError) -> RangeValue {
    guard let subtype = type.kind.rangeSubtype else {
      throw SQLError(.featureNotSupported, "cannot accept a value of type \(TypeCatalog.format(type))")
    }
    let flags: UInt8 = try reader.read()
    if flags & RangeFlag.empty != 0 { return RangeValue(emptyOf: subtype) }
    func bound(_ isInfinite: UInt8, _ isInclusive: UInt8) throws(SQLError) -> RangeValue.Bound? {
      if flags & isInfinite != 0 { return nil }
      let length: Int32 = try reader.read()
      guard length >= 0, Int(length) <= reader.remainingCount else {
        throw SQLError(.invalidBinaryRepresentation, "insufficient data left in message")
      }
      var part = reader.take(Int(length))
      let value = try read(&part, as: SQLType(subtype), settings)
      guard part.isAtEnd else { throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format") }
      return RangeValue.Bound(value, isInclusive: flags & isInclusive != 0)
    }
    let lower = try bound(RangeFlag.lowerInfinite, RangeFlag.lowerInclusive)
    return try RangeValue.made(
      of: subtype, from: lower, to: try bound(RangeFlag.upperInfinite, RangeFlag.upperInclusive),
      keepsBounds: type.kind.ownRange != nil)
  }

  private static func readZonedTime(_ bytes: [UInt8]) throws(SQLError) -> ZonedTime {
    var reader = BigEndianReader(bytes[...])
    let time: Int64 = try reader.read()
    let secondsWest: Int32 = try reader.read()
    guard (0...DateTime.microsecondsPerDay).contains(time), reader.isAtEnd else {
      throw SQLError(.datetimeFieldOverflow, "time out of range")
    }
    guard abs(Int(secondsWest)) < ZonedTime.secondsEastLimit else {
      throw SQLError(SQLState(code: "22009"), "time zone displacement out of range")
    }
    return ZonedTime(time: time, secondsEast: -secondsWest)
  }

  private static func write(_ value: Numeric, into bytes: inout [UInt8]) {
    let sign: UInt16 =
      value.isNaN ? 0xc000 : value.isInfinite ? (value.isNegative ? 0xf000 : 0xd000) : value.isNegative ? 0x4000 : 0
    let decimal = value.decimal ?? .zero
    bytes.appendBigEndian(UInt16(truncatingIfNeeded: decimal.digits.count))
    bytes.appendBigEndian(Int16(truncatingIfNeeded: decimal.weight))
    bytes.appendBigEndian(sign)
    bytes.appendBigEndian(UInt16(truncatingIfNeeded: decimal.scale))
    for digit in decimal.digits { bytes.appendBigEndian(digit) }
  }
}

extension [UInt8] {
  mutating func appendBigEndian<T: FixedWidthInteger>(_ value: T) {
    Swift.withUnsafeBytes(of: value.bigEndian) { append(contentsOf: $0) }
  }
}

private struct BigEndianReader {
  private var rest: ArraySlice<UInt8>

  init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

  var isAtEnd: Bool { rest.isEmpty }
  var remainingCount: Int { rest.count }

  /// The next bytes, of which there are enough, as a reader of their own.
  mutating func take(_ count: Int) -> BigEndianReader {
    defer { rest = rest.dropFirst(count) }
    return BigEndianReader(rest.prefix(count))
  }

  mutating func read<T: FixedWidthInteger>(_ type: T.Type = T.self) throws(SQLError) -> T {
    let width = MemoryLayout<T>.size
    guard rest.count >= width else {
      throw SQLError(.invalidBinaryRepresentation, "insufficient data left in message")
    }
    var value = T.zero
    for byte in rest.prefix(width) { value = (value << 8) | T(truncatingIfNeeded: byte) }
    rest = rest.dropFirst(width)
    return value
  }

  mutating func readRest() -> [UInt8] {
    defer { rest = [] }
    return Array(rest)
  }

  mutating func readRestAsText() throws(SQLError) -> String {
    defer { rest = [] }
    return try TextFormat.utf8Text(rest)
  }
}
