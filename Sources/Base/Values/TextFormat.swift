/// PostgreSQL's text formats: the input and output functions of each type.
package enum TextFormat {
  /// Reads a value, and brings it to the type's modifier as an assignment would.
  ///
  /// - Parameter now: microseconds since 2000-01-01 UTC, for `now`, `today` and their like.
  /// - Throws: PostgreSQL's error for the type: 22P02, 22003, 22007, 22008, 22001 and others.
  package static func parse(
    _ text: String, as type: SQLType, settings: FormatSettings = .standard, now: Int64
  ) throws(SQLError) -> Datum {
    if text.hasNUL {
      throw SQLError(.characterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\": 0x00")
    }
    let datum = try parseUnmodified(text, as: type, settings: settings, now: now)
    let isFinished = type.modifier == .none && type.kind != .name && type.representation != .array
    let value = isFinished ? datum : try datum.applyingModifier(of: type, explicitCast: false)
    if text.utf8.count > shortBytesMax { try ValueLedger.shared.count(value) }
    return value
  }

  /// No type needs more than the free part of a `MemoryClaim` to read so short a text.
  static var shortBytesMax: Int { 4_096 }

  private static func parseUnmodified(
    _ text: String, as type: SQLType, settings: FormatSettings, now: Int64
  ) throws(SQLError) -> Datum {
    var claim = MemoryClaim()
    defer { claim.end() }
    if text.utf8.count > shortBytesMax { try claim.cover(text.utf8.count * type.kind.parsingFactor) }
    switch type.representation {
    case .boolean: return .bool(try parseBoolean(text))
    case .int2: return .int2(try parseInteger(text, typeName: "smallint", in: settings.dialect))
    case .int4: return .int4(try parseInteger(text, typeName: "integer", in: settings.dialect))
    case .int8 where type.kind == .money: return .int8(try MoneyText.parse(text))
    case .int8: return .int8(try parseInteger(text, typeName: "bigint", in: settings.dialect))
    case .float4: return .float4(try FloatText.parse(text, as: Float.self, typeName: "real"))
    case .float8: return .float8(try FloatText.parse(text, as: Double.self, typeName: "double precision"))
    case .numeric:
      do { return .numeric(try Numeric.parse(text)) } catch {
        guard settings.dialect >= .postgres18, let decimal = try NumberSpelling.decimal(text),
          let value = Numeric(decimal)
        else { throw error }
        return .numeric(value)
      }
    case .text:
      switch type.kind {
      case .quotedChar: return .text(QuotedChar(text).text)
      case .void: return .null
      default: return .text(text)
      }
    case .bytes:
      switch type.kind {
      case .inet, .cidr: return .bytes(try NetworkAddress.parse(text, isNetwork: type.kind == .cidr).held)
      case .macaddr: return .bytes(try HardwareAddress.parse(text, count: 6, typeName: "macaddr"))
      case .macaddr8: return .bytes(try HardwareAddress.parse(text, count: 8, typeName: "macaddr8"))
      case .timeTZ: return .bytes(try DateTimeParser(text, as: .timeTZ, settings: settings, now: now).zonedTime().held)
      case .point: return .bytes(try Point(parsing: text).held)
      case .tsvector: return .bytes(try TextVector(parsing: text).held)
      case .tsquery: return .bytes(try TextQuery(parsing: text).held)
      case .jsonpath: return .bytes(try JSONPath(parsing: Array(text.utf8)[...], in: settings.dialect).held)
      default:
        if let held = try HeldBytes.parse(text, as: type.kind) { return .bytes(held) }
        return .bytes(try ByteaText.parse(text))
      }
    case .uuid: return .uuid(try parseUUID(text))
    case .date:
      if let date = isoDate(text) { return .date(date) }
      return .date(try DateTimeParser(text, as: .date, settings: settings, now: now).date())
    case .time: return .time(try DateTimeParser(text, as: .time, settings: settings, now: now).time)
    case .timestamp:
      return .timestamp(try DateTimeParser(text, as: .timestamp, settings: settings, now: now).timestamp())
    case .timestampTZ:
      return .timestampTZ(try DateTimeParser(text, as: .timestampTZ, settings: settings, now: now).instant())
    case .interval:
      if settings.dialect >= .postgres18, let infinity = IntervalText.infinity(text) { return .interval(infinity) }
      let fields =
        if case .fields(let mask, _) = type.modifier { IntervalMask(mask)?.fields } else { IntervalFields?.none }
      return .interval(try (fields ?? .all).parse(text, style: settings.intervalStyle))
    case .json:
      try JSONText.validate(text)
      return .json(text)
    case .jsonb: return .jsonb(try JSONB(parsing: text))
    case .oid:
      return .oid(
        type.kind.isObjectName ? try parseObjectName(text, as: type.kind, settings: settings) : try parseOID(text))
    case .array: return .array(try parseArray(text, as: type, settings: settings, now: now))
    case .range: return .range(try RangeText.parse(text, as: type.kind, settings: settings, now: now))
    case .record:
      if let range = type.kind.rangeOfParts {
        return try Multirange(parsing: text, of: range, settings: settings, now: now).datum
      }
      return .record(try RecordText.parse(text, as: type, settings: settings, now: now))
    case .none:
      throw SQLError(.featureNotSupported, "cannot accept a value of type \(TypeCatalog.format(SQLType(type.kind)))")
    }
  }

  private static func parseArray(
    _ text: String, as type: SQLType, settings: FormatSettings, now: Int64
  ) throws(SQLError) -> ArrayValue {
    guard let kind = type.kind.element else {
      throw SQLError(.featureNotSupported, "cannot accept a value of type \(TypeCatalog.format(type))")
    }
    func element(_ text: String) throws(SQLError) -> Datum {
      try parseUnmodified(text, as: type.element(kind), settings: settings, now: now)
    }
    if type.kind.isVector { return try ArrayText.parseVector(text, of: kind, element) }
    return try ArrayText.parse(text, of: kind, delimiter: TypeCatalog.entry(kind).delimiter, element)
  }

  /// A name that leads to an object, or its id in digits; `-` is none.
  private static func parseObjectName(
    _ text: String, as type: TypeKind, settings: FormatSettings
  ) throws(SQLError) -> UInt32 {
    if type.enumeration != nil, let names = settings.names { return try names.objectID(of: text, as: type) }
    if text == "-" { return 0 }
    if text.utf8.first?.isASCIIDigit == true, text.utf8.allSatisfy(\.isASCIIDigit) { return try parseOID(text) }
    if type.isSearchName {
      var builtIn: SearchLanguage?
      do throws(SQLError) { builtIn = try SearchLanguage.named(text, as: type) } catch {
        if settings.names == nil { throw error }
      }
      if let builtIn {
        // A stored query keeps the text of an array or a row, and would mean another object under another search path.
        let name = builtIn.name(as: type)
        if !text.contains("."), settings.names?.name(of: builtIn.oid(as: type), as: type) == "pg_catalog." + name,
          builtIn != .unaccent
        {
          throw SQLError(
            .featureNotSupported,
            "the name \"\(name)\" here, while the search path hides the built-in text search object, is not supported",
            hint: "Write the name with its schema.")
        }
        return builtIn.oid(as: type)
      }
    }
    guard let names = settings.names else {
      throw SQLError(.featureNotSupported, "names of type \(TypeCatalog.format(SQLType(type))) are not known here")
    }
    return try names.objectID(of: text, as: type)
  }

  /// The value's text.
  package static func text(
    _ datum: Datum, as type: SQLType, settings: FormatSettings = .standard
  ) -> String {
    var bytes: [UInt8] = []
    write(datum, as: type, settings: settings, into: &bytes)
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Appends the value's text in UTF-8. NULL, which has none, appends nothing.
  package static func write(
    _ datum: Datum, as type: SQLType, settings: FormatSettings = .standard, into bytes: inout [UInt8]
  ) {
    switch datum {
    case .null: break
    case .bool(let value): bytes.append(UInt8(ascii: value ? "t" : "f"))
    case .int2(let value): writeInteger(Int64(value), into: &bytes)
    case .int4(let value): writeInteger(Int64(value), into: &bytes)
    case .int8(let value) where type.kind == .money: MoneyText.write(value, into: &bytes)
    case .int8(let value): writeInteger(value, into: &bytes)
    case .oid(let value):
      if type.kind.isObjectName {
        // `-` is the name of an operator.
        let none = type.kind == .regoper || type.kind == .regoperator ? "0" : "-"
        var name = value == 0 ? none : settings.names?.name(of: value, as: type.kind)
        if name == nil, type.kind.isSearchName, let language = SearchLanguage.with(oid: value, as: type.kind) {
          name = language.name(as: type.kind)
        }
        // Types are known without the catalog.
        if name == nil, type.kind == .regtype {
          name = TypeCatalog.kind(oid: value).map { TypeCatalog.format(SQLType($0)) }
        }
        bytes.append(contentsOf: (name ?? (type.kind.enumeration == nil ? "" : "#") + String(value)).utf8)
      } else {
        writeInteger(Int64(value), into: &bytes)
      }
    case .float4(let value):
      let digits = settings.extraFloatDigits
      let text =
        digits > 0
        ? FloatText.shortest(value)
        : FloatText.fixedPrecision(Double(value), significantDigits: max(1, 6 + digits))
      bytes.append(contentsOf: text.utf8)
    case .float8(let value):
      let digits = settings.extraFloatDigits
      let text =
        digits > 0
        ? FloatText.shortest(value) : FloatText.fixedPrecision(value, significantDigits: max(1, 15 + digits))
      bytes.append(contentsOf: text.utf8)
    case .numeric(let value): value.write(into: &bytes)
    case .text(let value), .json(let value): bytes.append(contentsOf: value.utf8)
    case .jsonb(let value): value.root.write(into: &bytes)
    case .bytes(let value):
      switch type.kind {
      case .inet, .cidr:
        let address = NetworkAddress(held: value)
        bytes.append(contentsOf: (address?.text(isNetwork: type.kind == .cidr) ?? "").utf8)
      case .macaddr, .macaddr8: bytes.append(contentsOf: HardwareAddress.text(value).utf8)
      case .timeTZ: ZonedTime(held: value)?.write(into: &bytes)
      case .tsvector: (try? TextVector(held: value))?.write(into: &bytes)
      case .tsquery: (try? TextQuery(held: value))?.write(into: &bytes)
      case .point: Point(held: value).write(settings: settings, into: &bytes)
      case .jsonpath: bytes += value.dropFirst()
      case let kind where kind.isSpatial: bytes += linkedSpatialFormats().text(value, as: kind, settings: settings)
      default:
        if let text = HeldBytes.text(value, as: type.kind) { return bytes.append(contentsOf: text) }
        ByteaText.write(value, as: settings.byteaOutput, into: &bytes)
      }
    case .uuid(let value): write(value, into: &bytes)
    case .date, .time, .timestamp, .timestampTZ:
      bytes.appendShort { _ = writeShort(datum, settings: settings, into: &$0) }
    case .interval(let value) where !value.isFinite && settings.dialect >= .postgres18:
      bytes.append(contentsOf: value.months < 0 ? "-infinity".utf8 : "infinity".utf8)
    case .interval(let value): IntervalText.write(value, style: settings.intervalStyle, into: &bytes)
    case .range, .record, .array:
      var claim = MemoryClaim.exempt
      try? write(datum, as: type, settings: settings, into: &bytes, claim: &claim)
    }
  }

  /// The same within the node's memory, for a value that a statement has computed. Its text can be far larger than the value: each
  /// level of rows doubles the quotes within it.
  /// - Parameter claim: grows to cover `bytes`.
  /// - Throws: 53200.
  package static func write(
    _ datum: Datum, as type: SQLType, settings: FormatSettings, into bytes: inout [UInt8], claim: inout MemoryClaim
  ) throws(SQLError) {
    switch datum {
    case .range(let value): try RangeText.write(value, settings: settings, into: &bytes, claim: &claim)
    case .record(let value) where type.kind.rangeOfParts != nil:
      try Multirange.write(value, settings: settings, into: &bytes, claim: &claim)
    case .record(let value): try RecordText.write(value, settings: settings, into: &bytes, claim: &claim)
    case .array(let value):
      let element = SQLType(value.elementType)
      if type.kind.isVector {
        for (index, datum) in value.elements.enumerated() {
          if index > 0 { bytes.append(UInt8(ascii: " ")) }
          try write(datum, as: element, settings: settings, into: &bytes, claim: &claim)
        }
      } else {
        try ArrayText.write(value, delimiter: TypeCatalog.entry(element.kind).delimiter, into: &bytes) {
          datum, bytes throws(SQLError) in
          try write(datum, as: element, settings: settings, into: &bytes, claim: &claim)
        }
      }
    case .text, .json, .jsonb, .bytes:
      try claim.cover(bytes.count + datum.heapSizeEstimate * type.kind.unpackingFactor)
      write(datum, as: type, settings: settings, into: &bytes)
    default: write(datum, as: type, settings: settings, into: &bytes)
    }
    // This also covers the quotes that an outer value may put around it.
    try claim.cover(growing: bytes.count)
  }

  static func writeInteger(_ value: Int64, into bytes: inout [UInt8]) {
    if value < 0 { bytes.append(UInt8(ascii: "-")) }
    bytes.appendShort { $0.appendDecimal(value.magnitude, fraction: 0) }
  }

  // MARK: UTF-8

  /// Text from a client.
  /// - Throws: 22021 for bytes that are not UTF-8, and for NUL.
  package static func utf8Text(_ bytes: ArraySlice<UInt8>) throws(SQLError) -> String {
    if !bytes.contains(0) {
      // Several times as fast as `String(validating:)`, which is generic.
      do { return String(copying: try UTF8Span(validating: bytes.span)) } catch {}
    }
    try requireUTF8(bytes)
    throw SQLError(.characterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\": 0x00")
  }

  static func requireUTF8(_ bytes: ArraySlice<UInt8>) throws(SQLError) {
    if String(validating: bytes, as: UTF8.self) != nil { return }
    // Find the first bad sequence for the message.
    var decoder = UTF8()
    var iterator = bytes.makeIterator()
    var good = bytes.startIndex
    decoding: while true {
      switch decoder.decode(&iterator) {
      case .scalarValue(let scalar): good += UTF8.width(scalar)
      case .emptyInput, .error: break decoding
      }
    }
    let expected =
      bytes[good...].first.map { $0 >= 0xf8 ? 1 : $0 >= 0xf0 ? 4 : $0 >= 0xe0 ? 3 : $0 >= 0xc0 ? 2 : 1 } ?? 1
    let shown = bytes[good...].prefix(expected).map { byte in
      var hex: [UInt8] = []
      hex.appendHex(byte)
      return "0x" + String(decoding: hex, as: UTF8.self)
    }
    throw SQLError(
      .characterNotInRepertoire,
      "invalid byte sequence for encoding \"UTF8\": \(shown.joined(separator: " "))")
  }
}

// MARK: - Booleans, integers, UUIDs

extension TextFormat {
  private static func parseBoolean(_ text: String) throws(SQLError) -> Bool {
    let word = String(decoding: text.utf8.trimmingSpaces(), as: UTF8.self).lowercased()
    switch word {
    case "1", "on": return true
    case "0", "of", "off": return false
    default:
      if !word.isEmpty, "true".hasPrefix(word) || "yes".hasPrefix(word) { return true }
      if !word.isEmpty, "false".hasPrefix(word) || "no".hasPrefix(word) { return false }
      throw .invalidSyntax("boolean", text)
    }
  }

  private static func parseInteger<T: FixedWidthInteger>(
    _ text: String, typeName: String, in dialect: Dialect
  ) throws(SQLError) -> T {
    var copy = text
    let parsed: (value: Int64, isNumber: Bool, overflowed: Bool) = copy.withUTF8 { bytes in
      var (start, end) = (0, bytes.count)
      while start < end, bytes[start].isASCIISpace { start += 1 }
      while start < end, bytes[end - 1].isASCIISpace { end -= 1 }
      guard start < end else { return (0, false, false) }
      let isNegative = bytes[start] == UInt8(ascii: "-")
      if isNegative || bytes[start] == UInt8(ascii: "+") { start += 1 }
      guard start < end else { return (0, false, false) }
      var (value, overflowed) = (Int64(0), false)
      for index in start..<end {
        guard bytes[index].isASCIIDigit else { return (0, false, false) }
        let digit = Int64(bytes[index] &- UInt8(ascii: "0"))
        let (product, overflow) = value.multipliedReportingOverflow(by: 10)
        let (sum, carry) = product.subtractingReportingOverflow(digit)
        if overflow || carry { overflowed = true }
        value = sum
      }
      if isNegative { return (value, true, overflowed) }
      return value == .min ? (value, true, true) : (-value, true, overflowed)
    }
    guard parsed.isNumber else {
      guard dialect >= .postgres18, let decimal = try NumberSpelling.decimal(text),
        decimal.utf8.dropFirst(decimal.hasPrefix("-") ? 1 : 0).allSatisfy(\.isASCIIDigit)
      else { throw .invalidSyntax(typeName, text) }
      guard let value = T(decimal) else { throw .outOfRange(typeName, text) }
      return value
    }
    guard !parsed.overflowed, let value = T(exactly: parsed.value) else { throw .outOfRange(typeName, text) }
    return value
  }

  /// Object ids are unsigned, and negative input wraps, as in PostgreSQL.
  private static func parseOID(_ text: String) throws(SQLError) -> UInt32 {
    let value: Int64
    do { value = try parseInteger(text, typeName: "oid", in: .postgres15) } catch { throw error }
    if let oid = UInt32(exactly: value) { return oid }
    guard let signed = Int32(exactly: value) else { throw .outOfRange("oid", text) }
    return UInt32(bitPattern: signed)
  }

  /// 32 hexadecimal digits, hyphens at will behind each fourth, braces around at will.
  private static func parseUUID(_ text: String) throws(SQLError) -> UUIDValue {
    var bytes = Array(text.utf8)[...]
    if bytes.first == UInt8(ascii: "{") {
      guard bytes.last == UInt8(ascii: "}"), bytes.count > 1 else { throw .invalidSyntax("uuid", text) }
      bytes = bytes.dropFirst().dropLast()
    }
    var (high, low, count) = (UInt64(0), UInt64(0), 0)
    var mayHyphen = false
    for byte in bytes {
      if byte == UInt8(ascii: "-"), mayHyphen {
        mayHyphen = false
        continue
      }
      guard let nibble = byte.hexValue, count < 32 else { throw .invalidSyntax("uuid", text) }
      if count < 16 { high = high << 4 | UInt64(nibble) } else { low = low << 4 | UInt64(nibble) }
      count += 1
      mayHyphen = count % 4 == 0 && count < 32
    }
    guard count == 32, bytes.last != UInt8(ascii: "-") else { throw .invalidSyntax("uuid", text) }
    return UUIDValue(high: high, low: low)
  }

  private static func write(_ value: UUIDValue, into bytes: inout [UInt8]) {
    for index in 0..<16 {
      if index == 4 || index == 6 || index == 8 || index == 10 { bytes.append(UInt8(ascii: "-")) }
      let half = index < 8 ? value.high : value.low
      bytes.appendHex(UInt8(truncatingIfNeeded: half >> UInt64(56 - index % 8 * 8)))
    }
  }
}
