/// A value of a range type: all values of its subtype between two bounds.
///
/// The built-in ranges of integers and dates are kept with an inclusive lower and an exclusive upper bound, so that equal ranges look alike.
public final class RangeValue: Sendable {
  public struct Bound: Sendable {
    public var value: Datum
    public var isInclusive: Bool
    public init(_ value: Datum, isInclusive: Bool) {
      self.value = value
      self.isInclusive = isInclusive
    }
  }

  public let subtype: TypeKind
  /// Nil where the range has no end in this direction.
  public let lower: Bound?
  public let upper: Bound?
  /// It contains nothing, and has no bounds.
  public let isEmpty: Bool
  /// Whether it is of a user's type, whose bounds stay as they were given. Not set for the empty range.
  let keepsBounds: Bool

  private init(_ subtype: TypeKind, _ lower: Bound?, _ upper: Bound?, isEmpty: Bool, keepsBounds: Bool = false) {
    self.keepsBounds = keepsBounds
    self.subtype = subtype
    self.lower = lower
    self.upper = upper
    self.isEmpty = isEmpty
  }

  package convenience init(emptyOf subtype: TypeKind) { self.init(subtype, nil, nil, isEmpty: true) }

  /// - Throws: 22000 where the lower bound is above the upper one; 22003 or 22008 where a bound has no successor.
  package static func made(of subtype: TypeKind, from lower: Bound?, to upper: Bound?, keepsBounds: Bool = false)
    throws(SQLError) -> RangeValue
  {
    if let lower, let upper {
      let order = Datum.compare(lower.value, upper.value)
      guard order <= 0 else {
        throw SQLError(
          SQLState(code: "22000"), "range lower bound must be less than or equal to range upper bound")
      }
      if order == 0, !(lower.isInclusive && upper.isInclusive) { return RangeValue(emptyOf: subtype) }
    }
    if keepsBounds { return RangeValue(subtype, lower, upper, isEmpty: false, keepsBounds: true) }
    var (lower, upper) = (lower, upper)
    if let bound = lower, !bound.isInclusive, let next = try successor(of: bound.value) {
      lower = Bound(next, isInclusive: true)
    }
    if let bound = upper, bound.isInclusive, let next = try successor(of: bound.value) {
      upper = Bound(next, isInclusive: false)
    }
    // Between 1 and 2 there is no integer.
    if let lower, let upper, !upper.isInclusive, Datum.compare(lower.value, upper.value) == 0 {
      return RangeValue(emptyOf: subtype)
    }
    return RangeValue(subtype, lower, upper, isEmpty: false)
  }

  /// The next value of a type whose values can be counted; nil for all others, and for infinite dates.
  private static func successor(of value: Datum) throws(SQLError) -> Datum? {
    switch value {
    case .int4(let value):
      guard value < .max else { throw SQLError(.numericValueOutOfRange, "integer out of range") }
      return .int4(value + 1)
    case .int8(let value):
      guard value < .max else { throw SQLError(.numericValueOutOfRange, "bigint out of range") }
      return .int8(value + 1)
    case .date(let days):
      return DateTime.isFinite(date: days) ? .date(try DateTime.add(days: 1, to: days)) : nil
    default: return nil
    }
  }
}

extension TypeKind {
  private static let ranges: [(subtype: TypeKind, range: TypeKind)] = [
    (.int4, .int4Range), (.int8, .int8Range), (.numeric, .numRange), (.timestamp, .tsRange), (.timestampTZ, .tstzRange),
    (.date, .dateRange),
  ]

  /// What a range type has ranges of; nil for all other types.
  package var rangeSubtype: TypeKind? {
    representation == .range ? ownSubtype ?? Self.ranges.first { $0.range == self }?.subtype : nil
  }

  /// The type of ranges of this type's values; nil where there is none.
  package var range: TypeKind? { Self.ranges.first { $0.subtype == self }?.range }
}

// MARK: - Order

extension RangeValue {
  /// One end of a range, as a place among the values of its subtype.
  struct End {
    /// Nil for an end in infinity.
    var bound: Bound?
    var isLower: Bool

    /// Negative, 0 or positive. An exclusive lower end is just above its value, an exclusive upper end just below.
    static func compare(_ a: End, _ b: End) -> Int {
      switch (a.bound, b.bound) {
      case (nil, nil): return a.isLower == b.isLower ? 0 : a.isLower ? -1 : 1
      case (nil, _): return a.isLower ? -1 : 1
      case (_, nil): return b.isLower ? 1 : -1
      case (let x?, let y?):
        let order = Datum.compare(x.value, y.value)
        return order != 0 ? order : a.side(x) - b.side(y)
      }
    }

    private func side(_ bound: Bound) -> Int { bound.isInclusive ? 0 : isLower ? 1 : -1 }
  }

  var lowerEnd: End { End(bound: lower, isLower: true) }
  var upperEnd: End { End(bound: upper, isLower: false) }

  /// PostgreSQL's order: the empty range, then by the lower ends, then by the upper ones.
  static func compare(_ a: RangeValue, _ b: RangeValue) -> Int {
    if a.isEmpty || b.isEmpty { return a.isEmpty == b.isEmpty ? 0 : a.isEmpty ? -1 : 1 }
    let order = End.compare(a.lowerEnd, b.lowerEnd)
    return order != 0 ? order.signum() : End.compare(a.upperEnd, b.upperEnd).signum()
  }
}
