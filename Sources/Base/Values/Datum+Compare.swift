import Glibc

// PostgreSQL's btree order of each type. Text without a collation goes by its UTF-8 bytes, never Swift's canonical order.

extension Datum {
  @inlinable package var isNull: Bool { if case .null = self { true } else { false } }

  /// −1, 0 or 1 for two values of one type. NULL counts as greatest, as it sorts; different kinds order by kind, so
  /// that the order is total whatever comes.
  package static func compare(_ a: Datum, _ b: Datum) -> Int {
    switch (a, b) {
    case (.bool(let x), .bool(let y)): x == y ? 0 : y ? -1 : 1
    case (.int2(let x), .int2(let y)): order(x, y)
    case (.int4(let x), .int4(let y)): order(x, y)
    case (.int8(let x), .int8(let y)): order(x, y)
    case (.float4(let x), .float4(let y)): orderFloats(x, y)
    case (.float8(let x), .float8(let y)): orderFloats(x, y)
    case (.numeric(let x), .numeric(let y)): Numeric.compare(x, y)
    case (.text(let x), .text(let y)): orderBytes(x, y)
    case (.bytes(let x), .bytes(let y)): orderBytes(x, y)
    case (.uuid(let x), .uuid(let y)): order(x, y)
    case (.date(let x), .date(let y)): order(x, y)
    case (.time(let x), .time(let y)): order(x, y)
    case (.timestamp(let x), .timestamp(let y)): order(x, y)
    case (.timestampTZ(let x), .timestampTZ(let y)): order(x, y)
    case (.interval(let x), .interval(let y)): Interval.compare(x, y)
    case (.json(let x), .json(let y)): orderBytes(x, y)
    case (.jsonb(let x), .jsonb(let y)): JSONB.compare(x, y)
    case (.oid(let x), .oid(let y)): order(x, y)
    case (.array(let x), .array(let y)): ArrayValue.compare(x, y)
    case (.range(let x), .range(let y)): RangeValue.compare(x, y)
    case (.record(let x), .record(let y)): RecordValue.compare(x, y)
    default: order(a.kindRank, b.kindRank)
    }
  }

  /// As `compare`, with the type's collation, and with its rule that trailing blanks, the case of letters or the sign of a zero do not count.
  package static func compare(_ a: Datum, _ b: Datum, as type: SQLType) -> Int {
    if type.kind.collationNumber != 0, let order = type.kind.order { return compare(a, b, as: type.kind, by: order) }
    if type.kind == .citext || type.kind.isDenseVector || type.kind == .cube {
      return compare(a.equated(as: type.kind), b.equated(as: type.kind))
    }
    if type.kind == .char, case .text(let x) = a, case .text(let y) = b {
      return orderBytes(x, y) { $0.droppingTrailingBlanks }
    }
    return compare(a, b)
  }

  /// A number that never orders two values of the type otherwise than `compare(_:_:as:)` does; unequal values may share it.
  /// Every value has to be held as its type is.
  package func orderLead(as type: SQLType) -> UInt64 {
    switch (self, type.kind) {
    case _ where type.kind.collationNumber != 0: 0
    case (.int2(let value), .int2): Self.lead(Int64(value))
    case (.int4(let value), .int4): Self.lead(Int64(value))
    case (.int8(let value), .int8), (.timestamp(let value), .timestamp), (.timestampTZ(let value), .timestampTZ):
      Self.lead(value)
    case (.date(let value), .date): Self.lead(Int64(value))
    case (.float4(let value), .float4): Self.lead(Double(value))
    case (.float8(let value), .float8): Self.lead(value)
    case (.text(let value), .text), (.text(let value), .varchar): Self.lead(value)
    case (.text(let value), .char): Self.lead(value) { $0.droppingTrailingBlanks }
    default: 0
    }
  }

  private static func lead(_ value: Int64) -> UInt64 { UInt64(bitPattern: value) ^ 1 << 63 }

  private static func lead(_ value: Double) -> UInt64 {
    value.isNaN ? .max : value < 0 ? ~value.bitPattern : value.bitPattern | 1 << 63
  }

  private static func lead(
    _ value: String, _ significant: (UnsafeRawBufferPointer) -> UnsafeRawBufferPointer = { $0 }
  ) -> UInt64 {
    var value = value
    return value.withUTF8 { bytes in
      let bytes = significant(UnsafeRawBufferPointer(bytes))
      var lead: UInt64 = 0
      for index in 0..<8 { lead = lead << 8 | (index < bytes.count ? UInt64(bytes[index]) : 0) }
      return lead
    }
  }

  /// SQL equality of two values of one type, neither NULL.
  package static func equal(_ a: Datum, _ b: Datum) -> Bool { compare(a, b) == 0 }

  private static func order<T: Comparable>(_ x: T, _ y: T) -> Int { x < y ? -1 : x == y ? 0 : 1 }

  private static func orderFloats<T: FloatingPoint>(_ x: T, _ y: T) -> Int {
    if x.isNaN || y.isNaN { return x.isNaN ? (y.isNaN ? 0 : 1) : -1 }
    return x < y ? -1 : x == y ? 0 : 1
  }

  /// - Parameter significant: the part of the bytes that counts.
  static func orderBytes(
    _ x: String, _ y: String, _ significant: (UnsafeRawBufferPointer) -> UnsafeRawBufferPointer = { $0 }
  ) -> Int {
    var (x, y) = (x, y)
    return x.withUTF8 { x in
      y.withUTF8 { y in
        orderBytes(significant(UnsafeRawBufferPointer(x)), significant(UnsafeRawBufferPointer(y)))
      }
    }
  }

  private static func orderBytes(_ x: [UInt8], _ y: [UInt8]) -> Int {
    x.withUnsafeBytes { x in y.withUnsafeBytes { y in orderBytes(x, y) } }
  }

  static func orderBytes(_ x: UnsafeRawBufferPointer, _ y: UnsafeRawBufferPointer) -> Int {
    if let a = x.baseAddress, let b = y.baseAddress {
      let order = memcmp(a, b, min(x.count, y.count))
      if order != 0 { return order < 0 ? -1 : 1 }
    }
    return order(x.count, y.count)
  }

  private var kindRank: Int {
    switch self {
    case .bool: 0
    case .int2: 1
    case .int4: 2
    case .int8: 3
    case .float4: 4
    case .float8: 5
    case .numeric: 6
    case .text: 7
    case .bytes: 8
    case .uuid: 9
    case .date: 10
    case .time: 11
    case .timestamp: 12
    case .timestampTZ: 13
    case .interval: 14
    case .json: 15
    case .jsonb: 16
    case .oid: 17
    case .array: 18
    case .range: 19
    case .record: 20
    case .null: 21
    }
  }
}

extension UnsafeRawBufferPointer {
  fileprivate var droppingTrailingBlanks: UnsafeRawBufferPointer {
    var count = self.count
    while count > 0, self[count - 1] == UInt8(ascii: " ") { count -= 1 }
    return UnsafeRawBufferPointer(rebasing: self[..<count])
  }
}

extension String {
  /// Without the blanks (U+0020 only) at the end.
  package var withoutTrailingBlanks: String {
    guard utf8.last == UInt8(ascii: " ") else { return self }
    let kept = utf8.count - utf8.reversed().prefix { $0 == UInt8(ascii: " ") }.count
    return String(decoding: utf8.prefix(kept), as: UTF8.self)
  }
}

// MARK: - Grouping

extension Datum {
  /// Feeds a hasher so that equal values (by `compare`) hash alike; NULL hashes as a value of its own.
  package func groupingHash(into hasher: inout Hasher) {
    hasher.combine(kindRank)
    switch self {
    case .null: break
    case .bool(let value): hasher.combine(value)
    case .int2(let value): hasher.combine(value)
    case .int4(let value): hasher.combine(value)
    case .int8(let value): hasher.combine(value)
    case .float4(let value): hasher.combine(value.isNaN ? .nan : value == 0 ? 0 : value)
    case .float8(let value): hasher.combine(value.isNaN ? .nan : value == 0 ? 0 : value)
    case .numeric(let value): hasher.combine(value)
    case .text(let value), .json(let value):
      var value = value
      value.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    case .bytes(let value):
      hasher.combine(value.count)
      value.withUnsafeBytes { hasher.combine(bytes: $0) }
    case .uuid(let value): hasher.combine(value)
    case .date(let value): hasher.combine(value)
    case .time(let value), .timestamp(let value), .timestampTZ(let value): hasher.combine(value)
    case .interval(let value): hasher.combine(value.comparisonValue)
    case .jsonb(let value): value.withView { $0.hash(into: &hasher) }
    case .oid(let value): hasher.combine(value)
    case .array(let value):
      hasher.combine(value.elements.count)
      for element in value.elements { element.groupable(as: value.elementType).groupingHash(into: &hasher) }
    case .range(let value):
      hasher.combine(value.isEmpty)
      for bound in [value.lower, value.upper] {
        hasher.combine(bound?.isInclusive)
        bound?.value.groupingHash(into: &hasher)
      }
    case .record(let value):
      for (value, field) in zip(value.values, value.fields) {
        value.groupable(as: field.type.kind).groupingHash(into: &hasher)
      }
    }
  }
}

extension Datum {
  /// The value as `GroupKey` wants it: `character(n)` without its padding, and one value for all texts that are equal.
  package func groupable(as type: TypeKind) -> Datum {
    if type.equatesOtherBytes { return equated(as: type) }
    return if type == .char, case .text(let text) = self { .text(text.withoutTrailingBlanks) } else { self }
  }
}

/// The values that GROUP BY, DISTINCT and set operations compare: NULLs are equal to each other here.
///
/// `char(n)` values must have their trailing blanks taken off first (`withoutTrailingBlanks`), as its type is not known
/// here.
package struct GroupKey: Hashable, Sendable {
  package var values: [Datum]

  package init(_ values: [Datum]) { self.values = values }

  package static func == (a: GroupKey, b: GroupKey) -> Bool {
    let first = a.values.span
    let second = b.values.span
    guard first.count == second.count else { return false }
    for index in first.indices where Datum.compare(first[index], second[index]) != 0 { return false }
    return true
  }

  package func hash(into hasher: inout Hasher) {
    for value in values { value.groupingHash(into: &hasher) }
  }

  /// Differs between processes, so that a client cannot choose keys that collide.
  private static let secret = (Hasher().finalize(), [0].hashValue | 1)

  /// What sets and dictionaries call. A key of integers and texts takes a few multiplications, where SipHash would take twenty times as long.
  package func _rawHashValue(seed: Int) -> Int {
    var hash = UInt(bitPattern: seed ^ Self.secret.0)
    let own = values.span
    for place in own.indices {
      let number: Int64
      switch own[place] {
      case .int4(let value), .date(let value): number = Int64(value)
      case .int8(let value): number = value
      case .text(let value): number = Int64(TextKey(text: value)._rawHashValue(seed: 0))
      default:
        var hasher = Hasher()
        hasher.combine(seed)
        self.hash(into: &hasher)
        return hasher.finalize()
      }
      let product = (hash ^ UInt(truncatingIfNeeded: number)).multipliedFullWidth(by: UInt(bitPattern: Self.secret.1))
      let mixed = (product.high ^ product.low).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
      hash = mixed.high ^ mixed.low
    }
    return Int(bitPattern: hash)
  }
}
