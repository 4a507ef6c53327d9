import Values

/// The ids under which `pg_catalog` shows collations. Programs take each id from 16384 on for an object of a user, and tables
/// keep a predefined collation of a language under a far greater one.
enum ListedCollation {
  /// Below the ids of the byte orders, with room for more locales than ICU has.
  private static let first: UInt32 = 10_000
  private static let places = Dictionary(
    PredefinedCollation.ofLanguages.enumerated().map { ($1.oid, UInt32($0)) }, uniquingKeysWith: { first, _ in first })

  static func oid(ofStored oid: UInt32) -> UInt32 { places[oid].map { first + $0 } ?? oid }

  /// Any other id stays as it is, also a stored one.
  static func storedOID(of oid: UInt32) -> UInt32 {
    let place = Int(oid) - Int(first)
    return PredefinedCollation.ofLanguages.indices.contains(place) ? PredefinedCollation.ofLanguages[place].oid : oid
  }
}

extension Datum {
  /// The id of a collation in a row of `pg_catalog`.
  static func collation(_ stored: UInt32) -> Datum { .oid(ListedCollation.oid(ofStored: stored)) }

  /// The same for a vector of stored ids.
  static func collations(_ stored: Datum) -> Datum {
    guard case .array(let vector) = stored else { return stored }
    let listed: [Datum] = vector.elements.map { if case .oid(let oid) = $0 { .collation(oid) } else { $0 } }
    return .array(ArrayValue(listed, of: .oid, lowerBound: 0))
  }
}
