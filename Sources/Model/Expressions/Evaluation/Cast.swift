import Values

/// One conversion, ready to run.
package struct Cast: Sendable {
  var from: SQLType
  var to: SQLType
  var isExplicit: Bool

  package init(from: SQLType, to: SQLType, isExplicit: Bool) {
    (self.from, self.to, self.isExplicit) = (from, to, isExplicit)
  }

  /// - Throws: what the conversion throws; 42846 for one that there is none of, which only hostile bytes can ask for.
  package func apply(_ datum: Datum, _ context: EvaluationContext) throws(SQLError) -> Datum {
    if datum.isNull { return .null }
    let passesText = (from.representation == .text) != (to.representation == .text)
    if passesText { try context.checkCancellation() }
    let isLong = passesText && datum.heapSizeEstimate >= EvaluationContext.longWorkBytes
    let isAlike = from.kind == to.kind && (to.composite == nil || to == from)
    let converted: Datum
    do { converted = isAlike ? datum : isLong ? try convertLong(datum, context) : try convert(datum, context) } catch {
      // PostgreSQL 18 takes JSON's null for NULL.
      guard context.settings.dialect >= .postgres18, case .jsonb(let document) = datum, document.root.kind == .null
      else { throw error }
      return .null
    }
    let value =
      to.modifier == .none && to.kind != .name && to.kind != .nameArray
      ? converted : try converted.applyingModifier(of: to, explicitCast: isExplicit)
    if !to.kind.hasFixedSize { try ValueLedger.shared.count(value) }
    return value
  }

  /// Whether the values stay as a column of a batch holds them.
  var keepsColumn: Bool {
    guard to.modifier == .none else { return false }
    if let from = IntegerWidth(from.kind), let to = IntegerWidth(to.kind) { return to.rawValue >= from.rawValue }
    return [.text, .varchar].contains(from.kind) && [.text, .varchar].contains(to.kind)
  }

  @inline(never)
  private func convertLong(_ datum: Datum, _ context: EvaluationContext) throws(SQLError) -> Datum {
    try context.abandonable { context throws(SQLError) in try convert(datum, context) }
  }

  private func convert(_ datum: Datum, _ context: EvaluationContext) throws(SQLError) -> Datum {
    if let converted = try further(datum) { return converted }
    if let converted = try ofVector(datum) { return converted }
    if from.kind.isSpatial || to.kind.isSpatial,
      let converted = try linkedSpatialFormats().cast(datum, from: from.kind, to: to.kind)
    {
      return converted
    }
    switch to.representation {
    case .text: return to.kind == .quotedChar ? try toQuotedChar(datum) : try toText(datum, context)
    case .int2, .int4, .int8, .oid, .float4, .float8, .numeric:
      if case .text(let text) = datum, from.kind != .quotedChar { return try parse(text, context) }
      return try toNumber(datum)
    case .boolean:
      switch datum {
      case .text(let text): return try parse(text, context)
      case .int4(let value): return .bool(value != 0)
      case .jsonb(let document):
        guard let flag = document.root.boolean else { throw jsonMismatch(document) }
        return .bool(flag)
      default: throw impossible
      }
    case .date, .time, .timestamp, .timestampTZ, .interval:
      if case .text(let text) = datum { return try parse(text, context) }
      return try toDateTime(datum, context)
    case .json:
      switch datum {
      case .text(let text): return try parse(text, context)
      case .jsonb: return .json(try outputText(datum, from, context))
      default: throw impossible
      }
    case .jsonb:
      switch datum {
      case .text(let text): return try parse(text, context)
      case .json(let text): return try parse(text, context)
      default: throw impossible
      }
    case .bytes:
      if case .text(let text) = datum { return try parse(text, context) }
      guard to.kind == .timeTZ else { return try toBytes(datum) }
      if case .timestampTZ(let instant) = datum, !isFinite(instant) { return .null }
      return .bytes(try toZonedTime(datum, context).held)
    case .uuid:
      guard case .text(let text) = datum else { throw impossible }
      return try parse(text, context)
    case .array:
      switch datum {
      case .text(let text): return try parse(text, context)
      case .array(let array): return .array(try toArray(array, context))
      default: throw impossible
      }
    case .range:
      guard case .text(let text) = datum else { throw impossible }
      return try parse(text, context)
    case .record:
      if case .text(let text) = datum { return try parse(text, context) }
      if to.kind.rangeOfParts == from.kind { return try Multirange(datum).datum }
      guard case .record(let record) = datum else { throw impossible }
      return try toComposite(record, context)
    case .none: throw impossible
    }
  }

  /// Between the types of network and hardware addresses.
  private func toBytes(_ datum: Datum) throws(SQLError) -> Datum {
    guard case .bytes(let bytes) = datum else { throw impossible }
    switch (from.kind, to.kind) {
    case (.cidr, .inet): return datum
    case (.inet, .cidr): return .bytes(try datum.network().network.held)
    case (.macaddr, .macaddr8): return .bytes(Array(bytes.prefix(3)) + [0xff, 0xfe] + bytes.dropFirst(3))
    case (.macaddr8, .macaddr):
      guard bytes.count == 8, bytes[3] == 0xff, bytes[4] == 0xfe else {
        throw SQLError(
          .numericValueOutOfRange, "macaddr8 data out of range to convert to macaddr",
          hint: "Only addresses that have FF and FE as values in the 4th and 5th bytes from the left, for example "
            + "xx:xx:xx:ff:fe:xx:xx:xx, are eligible to be converted from macaddr8 to macaddr.")
      }
      return .bytes(Array(bytes.prefix(3)) + bytes.suffix(3))
    default: throw impossible
    }
  }

  private func toArray(_ array: ArrayValue, _ context: EvaluationContext) throws(SQLError) -> ArrayValue {
    guard let kind = to.kind.element else { return array }
    let cast = Cast(from: SQLType(array.elementType), to: to.element(kind), isExplicit: isExplicit)
    var elements = try ValueList(capacity: array.elements.count)
    for element in array.elements { try elements.append(try cast.apply(element, context)) }
    return ArrayValue(elements.values, of: kind, dimensions: array.dimensions)
  }

  /// One byte; of a text its first, and none for 0.
  private func toQuotedChar(_ datum: Datum) throws(SQLError) -> Datum {
    if case .text(let text) = datum { return .text(QuotedChar(text).text) }
    let code = try datum.integer()
    guard (-128...127).contains(code) else { throw SQLError(.numericValueOutOfRange, "\"char\" out of range") }
    return .text(QuotedChar(byte: UInt8(truncatingIfNeeded: code)).text)
  }

  private var impossible: SQLError {
    SQLError(.cannotCoerce, "cannot cast type \(from.kind.sqlName) to \(to.kind.sqlName)")
  }

  private func parse(_ text: String, _ context: EvaluationContext) throws(SQLError) -> Datum {
    try TextFormat.parse(text, as: to.unmodified, settings: context.settings, now: context.transactionTime)
  }

  private func toText(_ datum: Datum, _ context: EvaluationContext) throws(SQLError) -> Datum {
    switch datum {
    case .text(let text): return .text(from.kind == .char ? text.withoutTrailingBlanks : text)
    // The cast says `true`, where output says `t`.
    case .bool(let value): return .text(value ? "true" : "false")
    // And it always has the bits of an address.
    case .bytes where from.kind == .inet: return .text(try datum.network().text(isNetwork: true))
    default:
      if from.kind.isObjectName, context.settings.names == nil, !datum.isBuiltInSearchObject(of: from.kind) {
        throw SQLError(
          .featureNotSupported, "names of type \(from.kind.sqlName) are not known where the table's rows are")
      }
      return .text(try outputText(datum, from, context))
    }
  }
}

// MARK: - Numbers

extension Cast {
  private func toNumber(_ datum: Datum) throws(SQLError) -> Datum {
    switch datum {
    case .text(let text) where from.kind == .quotedChar: return .int4(Int32(Int8(bitPattern: QuotedChar(text).byte)))
    case .int2, .int4, .int8, .oid: return try fromInteger(try datum.integer())
    case .bool(let value) where to.kind == .int4: return .int4(value ? 1 : 0)
    case .float4(let value):
      switch to.kind {
      case .float8: return .float8(Double(value))
      case .numeric: return .numeric(Numeric(value))
      default: return try fromDouble(Double(value))
      }
    case .float8(let value): return try fromDouble(value)
    case .numeric(let value): return try fromNumeric(value)
    case .jsonb(let document):
      guard let number = document.root.number else { throw jsonMismatch(document) }
      return try fromNumeric(number)
    default: throw impossible
    }
  }

  private func fromInteger(_ value: Int64) throws(SQLError) -> Datum {
    switch to.kind {
    case .float4: return .float4(Float(value))
    case .float8: return .float8(Double(value))
    case .numeric: return .numeric(Numeric(value))
    case _ where to.representation == .oid:
      if let oid = UInt32(exactly: value) { return .oid(oid) }
      guard from.kind != .int8, let narrow = Int32(exactly: value) else {
        throw SQLError(.numericValueOutOfRange, "OID out of range")
      }
      return .oid(UInt32(bitPattern: narrow))
    default:
      guard let width = IntegerWidth(to.kind) else { throw impossible }
      if from.representation == .oid && width == .four { return .int4(Int32(truncatingIfNeeded: value)) }
      return width.datum(try width.checked(value))
    }
  }

  private func fromDouble(_ value: Double) throws(SQLError) -> Datum {
    switch to.kind {
    case .float8: return .float8(value)
    case .float4:
      let narrow = Float(value)
      if narrow.isInfinite && !value.isInfinite { throw .floatOverflow }
      if narrow == 0 && value != 0 { throw .floatUnderflow }
      return .float4(narrow)
    case .numeric: return .numeric(Numeric(value))
    default:
      guard let width = IntegerWidth(to.kind) else { throw impossible }
      guard let integer = Int64(exactly: value.rounded(.toNearestOrEven)) else { throw width.outOfRange }
      return width.datum(try width.checked(integer))
    }
  }

  func fromNumeric(_ value: Numeric) throws(SQLError) -> Datum {
    switch to.kind {
    case .numeric: return .numeric(value)
    case .float8:
      let double = value.toDouble
      if double.isInfinite && !value.isInfinite {
        throw SQLError(
          .numericValueOutOfRange, "\"\(value.description)\" is out of range for type double precision")
      }
      return .float8(double)
    case .float4:
      let narrow = Float(value.description) ?? Float(value.toDouble)
      if narrow.isInfinite && !value.isInfinite {
        throw SQLError(.numericValueOutOfRange, "\"\(value.description)\" is out of range for type real")
      }
      return .float4(narrow)
    case .int2: return .int2(try value.toInteger(Int16.self, typeName: "smallint"))
    case .int4: return .int4(try value.toInteger(Int32.self, typeName: "integer"))
    case .int8: return .int8(try value.toInt64())
    default: throw impossible
    }
  }

  private func jsonMismatch(_ document: JSONB) -> SQLError {
    let shown =
      switch document.root.kind {
      case .array, .object: "array or object"
      case .boolean: "boolean"
      case .null: "null"
      case .number: "numeric"
      case .string: "string"
      }
    return SQLError(.invalidParameterValue, "cannot cast jsonb \(shown) to type \(to.kind.sqlName)")
  }
}

// MARK: - Dates and times

extension Cast {
  private func toDateTime(_ datum: Datum, _ context: EvaluationContext) throws(SQLError) -> Datum {
    let zone = context.settings.timeZone
    switch (datum, to.kind) {
    case (.date(let days), .timestamp): return .timestamp(try DateTime.timestamp(fromDate: days))
    case (.date(let days), .timestampTZ):
      return .timestampTZ(try DateTime.instant(fromLocal: try DateTime.timestamp(fromDate: days), zone: zone))
    case (.timestamp(let value), .timestampTZ):
      return .timestampTZ(try DateTime.instant(fromLocal: value, zone: zone))
    case (.timestampTZ(let value), .timestamp):
      return .timestamp(try DateTime.local(fromInstant: value, zone: zone))
    case (.timestamp(let value), .date): return .date(DateTime.date(fromTimestamp: value))
    case (.timestampTZ(let value), .date):
      return .date(DateTime.date(fromTimestamp: try DateTime.local(fromInstant: value, zone: zone)))
    case (.timestamp(let value), .time):
      return isFinite(value) ? .time(DateTime.time(fromTimestamp: value)) : .null
    case (.timestampTZ(let value), .time):
      guard isFinite(value) else { return .null }
      return .time(DateTime.time(fromTimestamp: try DateTime.local(fromInstant: value, zone: zone)))
    case (.bytes(let held), .time) where from.kind == .timeTZ:
      guard let value = ZonedTime(held: held) else { throw impossible }
      return .time(value.time)
    case (.time(let value), .interval): return .interval(Interval(months: 0, days: 0, microseconds: value))
    case (.interval(let value), .time):
      guard value.isFinite else { throw SQLError(.datetimeFieldOverflow, "cannot convert infinite interval to time") }
      let day = DateTime.microsecondsPerDay
      let rest = value.microseconds % day
      return .time(rest < 0 ? rest + day : rest)
    default: throw impossible
    }
  }

  /// A time of day without a zone is one of today in the session's.
  private func toZonedTime(_ datum: Datum, _ context: EvaluationContext) throws(SQLError) -> ZonedTime {
    let zone = context.settings.timeZone
    switch datum {
    case .time(let time):
      let today = try DateTime.local(fromInstant: context.transactionTime, zone: zone)
      let midnight = today - DateTime.time(fromTimestamp: today)
      return ZonedTime(time: time, secondsEast: Int32(truncatingIfNeeded: zone.offset(atLocal: midnight + time)))
    case .timestampTZ(let instant): return try .at(instant, in: zone)
    default: throw impossible
    }
  }

  private func isFinite(_ timestamp: Int64) -> Bool { timestamp != .min && timestamp != .max }
}

extension Datum {
  /// The names of these need no catalog.
  fileprivate func isBuiltInSearchObject(of type: TypeKind) -> Bool {
    if case .oid(let oid) = self, type.isSearchName { SearchLanguage.with(oid: oid, as: type) != nil } else { false }
  }
}
