/// Range types that a user made (`CREATE TYPE … AS RANGE`).
///
/// Tablets have no catalog, so the type's object id says what the bounds are. From the left, its bits are `rangeBase`, the highest
/// of five for the subtype, the id of the catalog's object, the other four, and one that marks the type of arrays.
extension TypeKind {
  static let rangeBase: UInt32 = 1 << 28
  /// The greatest id of a catalog's object that fits.
  package static let rangeObjectMax: UInt32 = rangeBase >> 6 - 1

  /// Stored object ids have the places in this list.
  package static let ownSubtypes: [TypeKind] = [
    .int2, .int4, .int8, .float4, .float8, .numeric, .text, .varchar, .uuid, .date, .time, .timeTZ, .timestamp,
    .timestampTZ, .interval, .inet, .int4Array, TypeKind(1016, .array),
  ]

  /// - Parameter subtype: one of `ownSubtypes`.
  package static func range(_ object: UInt32, of subtype: TypeKind) -> TypeKind {
    let place = UInt32(ownSubtypes.firstIndex(of: subtype) ?? 0)
    return TypeKind(rangeBase | (place >> 4) << 27 | (object & rangeObjectMax) << 5 | (place & 15) << 1, .range)
  }

  /// The id of the catalog's object, of such a type or of arrays of one.
  package var ownRange: UInt32? { oid >> 28 == 1 ? (oid >> 5) & Self.rangeObjectMax : nil }

  /// The same of an enumeration, too.
  package var ownObject: UInt32? { ownRange ?? ownEnumeration }

  var ownSubtype: TypeKind? {
    let place = Int(oid >> 23 & 16) + Int(oid >> 1 & 15)
    return ownRange != nil && place < Self.ownSubtypes.count ? Self.ownSubtypes[place] : nil
  }
}
