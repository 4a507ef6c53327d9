/// A value of a multirange type: ranges in ascending order that are not empty, and neither overlap nor touch.
///
/// It is held as a row with a field for each range. Rows compare field by field and then by their length, as multiranges do.
package struct Multirange: Sendable {
  package private(set) var ranges: [RangeValue] = []

  package init(_ given: [RangeValue]) throws(SQLError) {
    for range in given.filter({ !$0.isEmpty }).sorted(by: { RangeValue.compare($0, $1) < 0 }) {
      guard let last = ranges.last, last.overlaps(range) || last.isAdjacent(to: range) else {
        ranges.append(range)
        continue
      }
      ranges[ranges.count - 1] = try last.merged(with: range)
    }
  }

  /// Of a multirange as it is held, or of a range.
  package init(_ datum: Datum) throws(SQLError) {
    switch datum {
    case .range(let range): ranges = range.isEmpty ? [] : [range]
    case .record(let record): for case .range(let range) in record.values { ranges.append(range) }
    default: throw SQLError(.internalError, "a value is no multirange")
    }
  }

  package var datum: Datum {
    let fields = ranges.map { RecordValue.Field(name: "", type: SQLType($0.subtype.range ?? .int4Range)) }
    return .record(RecordValue(ranges.map { .range($0) }, fields: fields))
  }

  /// The smallest range that contains it; nil where it is empty.
  package func span() throws(SQLError) -> RangeValue? {
    guard let first = ranges.first, let last = ranges.last else { return nil }
    return try first.merged(with: last)
  }

  package func contains(_ other: Multirange) -> Bool {
    var rest = ranges[...]
    return other.ranges.allSatisfy { part in
      rest = rest.drop { $0.isBefore(part) }
      return rest.first?.contains(part) ?? false
    }
  }

  package func intersection(_ other: Multirange) throws(SQLError) -> Multirange {
    var (rest, parts): (ArraySlice<RangeValue>, [RangeValue]) = (other.ranges[...], [])
    for range in ranges {
      rest = rest.drop { $0.isBefore(range) }
      for part in rest.prefix(while: range.overlaps) { parts.append(try range.intersection(part)) }
    }
    return try Multirange(parts)
  }

  package func subtracting(_ other: Multirange) throws(SQLError) -> Multirange {
    guard let subtype = ranges.first?.subtype else { return self }
    func outside(_ bound: RangeValue.Bound) -> RangeValue.Bound { .init(bound.value, isInclusive: !bound.isInclusive) }
    var gaps: [RangeValue] = []
    var start: RangeValue.Bound?
    for range in other.ranges {
      if let lower = range.lower { gaps.append(try .made(of: subtype, from: start, to: outside(lower))) }
      start = range.upper.map(outside)
    }
    if start != nil || other.ranges.isEmpty { gaps.append(try .made(of: subtype, from: start, to: nil)) }
    return try intersection(try Multirange(gaps))
  }
}

/// The text form: `{[1,3),[5,7)}` (PostgreSQL manual, 8.17.5).
extension Multirange {
  init(parsing text: String, of type: TypeKind, settings: FormatSettings, now: Int64) throws(SQLError) {
    func malformed(_ detail: String) -> SQLError {
      SQLError(.invalidTextRepresentation, "malformed multirange literal: \"\(text)\"", detail: detail)
    }
    var rest = Array(text.utf8)[...]
    func take(_ mark: Unicode.Scalar) -> Bool {
      rest = rest.drop(while: \.isASCIISpace)
      guard rest.first == UInt8(ascii: mark) else { return false }
      rest.removeFirst()
      return true
    }
    guard take("{") else { throw malformed("Missing left brace.") }
    var ranges: [RangeValue] = []
    if !take("}") {
      repeat {
        rest = rest.drop(while: \.isASCIISpace)
        guard let count = Self.length(ofRangeAt: rest) else { throw malformed("Expected range start.") }
        let own = String(decoding: rest.prefix(count), as: UTF8.self)
        ranges.append(try RangeText.parse(own, as: type, settings: settings, now: now))
        rest = rest.dropFirst(count)
      } while take(",")
      guard take("}") else { throw malformed("Expected comma or end of multirange.") }
    }
    guard rest.allSatisfy(\.isASCIISpace) else { throw malformed("Junk after closing right brace.") }
    try self.init(ranges)
  }

  /// Nil where no range begins, or it has no end.
  private static func length(ofRangeAt bytes: ArraySlice<UInt8>) -> Int? {
    if String(decoding: bytes.prefix(5), as: UTF8.self).lowercased() == "empty" { return 5 }
    guard bytes.first == UInt8(ascii: "[") || bytes.first == UInt8(ascii: "(") else { return nil }
    var (isQuoted, isEscaped) = (false, false)
    for (place, byte) in bytes.enumerated() {
      switch byte {
      case _ where isEscaped: isEscaped = false
      case UInt8(ascii: "\\"): isEscaped = true
      case UInt8(ascii: "\""): isQuoted.toggle()
      case UInt8(ascii: "]"), UInt8(ascii: ")"): if !isQuoted { return place + 1 }
      default: break
      }
    }
    return nil
  }

  static func write(_ held: RecordValue, settings: FormatSettings, into bytes: inout [UInt8], claim: inout MemoryClaim)
    throws(SQLError)
  {
    bytes.append(UInt8(ascii: "{"))
    for case (let place, .range(let range)) in held.values.enumerated() {
      if place > 0 { bytes.append(UInt8(ascii: ",")) }
      try RangeText.write(range, settings: settings, into: &bytes, claim: &claim)
    }
    bytes.append(UInt8(ascii: "}"))
  }
}

extension TypeKind {
  @inlinable public static var anyMultirange: Self { Self(4537, .none) }

  /// Only the built-in range types have one.
  static let multiranges: [(range: TypeKind, multirange: TypeKind)] = [
    (.int4Range, TypeKind(4451, .record)), (.numRange, TypeKind(4532, .record)), (.tsRange, TypeKind(4533, .record)),
    (.tstzRange, TypeKind(4534, .record)), (.dateRange, TypeKind(4535, .record)), (.int8Range, TypeKind(4536, .record)),
  ]

  /// The type of the ranges of a multirange type; nil for all other types.
  package var rangeOfParts: TypeKind? {
    representation == .record ? Self.multiranges.first { $0.multirange == self }?.range : nil
  }

  /// Of a range type.
  package var multirange: TypeKind? { Self.multiranges.first { $0.range == self }?.multirange }
}
