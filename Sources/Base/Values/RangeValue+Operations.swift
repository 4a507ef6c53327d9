// What ranges can be asked, and what can be made of two of them (PostgreSQL manual, 9.20).

extension RangeValue {
  package func contains(_ value: Datum) -> Bool {
    if isEmpty { return false }
    if let lower {
      let order = Datum.compare(lower.value, value)
      if order > 0 || order == 0 && !lower.isInclusive { return false }
    }
    if let upper {
      let order = Datum.compare(upper.value, value)
      if order < 0 || order == 0 && !upper.isInclusive { return false }
    }
    return true
  }

  package func contains(_ other: RangeValue) -> Bool {
    if other.isEmpty { return true }
    return !isEmpty && End.compare(lowerEnd, other.lowerEnd) <= 0 && End.compare(upperEnd, other.upperEnd) >= 0
  }

  package func overlaps(_ other: RangeValue) -> Bool {
    !isEmpty && !other.isEmpty && End.compare(lowerEnd, other.upperEnd) <= 0
      && End.compare(other.lowerEnd, upperEnd) <= 0
  }

  /// Whether all of it is below all of the other one.
  package func isBefore(_ other: RangeValue) -> Bool {
    !isEmpty && !other.isEmpty && End.compare(upperEnd, other.lowerEnd) < 0
  }

  /// `&<`: whether it does not reach above the other one.
  package func endsWithin(_ other: RangeValue) -> Bool {
    !isEmpty && !other.isEmpty && End.compare(upperEnd, other.upperEnd) <= 0
  }

  /// `&>`: whether it does not reach below the other one.
  package func beginsWithin(_ other: RangeValue) -> Bool {
    !isEmpty && !other.isEmpty && End.compare(lowerEnd, other.lowerEnd) >= 0
  }

  /// Whether nothing lies between the two, and nothing in both.
  package func isAdjacent(to other: RangeValue) -> Bool {
    !isEmpty && !other.isEmpty && (Self.meet(upper, other.lower) || Self.meet(other.upper, lower))
  }

  private static func meet(_ upper: Bound?, _ lower: Bound?) -> Bool {
    guard let upper, let lower, Datum.compare(upper.value, lower.value) == 0 else { return false }
    return upper.isInclusive != lower.isInclusive
  }

  /// `*`.
  package func intersection(_ other: RangeValue) throws(SQLError) -> RangeValue {
    guard overlaps(other) else { return RangeValue(emptyOf: subtype) }
    return try .made(
      of: subtype, from: End.compare(lowerEnd, other.lowerEnd) >= 0 ? lower : other.lower,
      to: End.compare(upperEnd, other.upperEnd) <= 0 ? upper : other.upper, keepsBounds: keepsBounds)
  }

  /// The smallest range that has both (`range_merge`).
  package func merged(with other: RangeValue) throws(SQLError) -> RangeValue {
    if isEmpty { return other }
    if other.isEmpty { return self }
    return try .made(
      of: subtype, from: End.compare(lowerEnd, other.lowerEnd) <= 0 ? lower : other.lower,
      to: End.compare(upperEnd, other.upperEnd) >= 0 ? upper : other.upper, keepsBounds: keepsBounds)
  }

  /// `+`.
  /// - Throws: 22000 where something lies between them.
  package func union(_ other: RangeValue) throws(SQLError) -> RangeValue {
    guard isEmpty || other.isEmpty || overlaps(other) || isAdjacent(to: other) else {
      throw SQLError(SQLState(code: "22000"), "result of range union would not be contiguous")
    }
    return try merged(with: other)
  }

  /// `-`.
  /// - Throws: 22000 where the other one lies inside, so that two parts are left.
  package func subtracting(_ other: RangeValue) throws(SQLError) -> RangeValue {
    guard overlaps(other) else { return self }
    let keepsBelow = End.compare(lowerEnd, other.lowerEnd) < 0
    let keepsAbove = End.compare(upperEnd, other.upperEnd) > 0
    func end(_ bound: Bound?) -> Bound? { bound.map { Bound($0.value, isInclusive: !$0.isInclusive) } }
    switch (keepsBelow, keepsAbove) {
    case (true, true):
      throw SQLError(SQLState(code: "22000"), "result of range difference would not be contiguous")
    case (true, false): return try .made(of: subtype, from: lower, to: end(other.lower), keepsBounds: keepsBounds)
    case (false, true): return try .made(of: subtype, from: end(other.upper), to: upper, keepsBounds: keepsBounds)
    case (false, false): return RangeValue(emptyOf: subtype)
    }
  }
}
