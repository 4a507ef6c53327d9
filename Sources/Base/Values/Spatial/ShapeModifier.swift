/// The modifier of `geometry(PointZ, 4326)`. An `SQLType` has it as a length: PostGIS's integer plus one.
package struct ShapeModifier: Sendable {
  /// The code of WKB; 0 for any kind.
  package var kind = 0
  package var srid: Int32 = 0
  package var hasZ = false
  package var hasM = false

  /// By their codes.
  package static let kindNames = [
    "Geometry", "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection",
  ]
  /// The kinds of PostGIS that Apus lacks.
  package static let refusedKinds = [
    "CIRCULARSTRING", "COMPOUNDCURVE", "CURVEPOLYGON", "MULTICURVE", "MULTISURFACE", "POLYHEDRALSURFACE", "TRIANGLE",
    "TIN",
  ]
  package static let sridMax: Int32 = 999_999
  /// WGS 84, which a `geography` has where nothing names another system.
  package static let standardSRID: Int32 = 4326

  package init(typmod: Int32) {
    kind = Int(typmod >> 2 & 0x3f)
    srid = typmod >> 8 & 0xfffff
    hasZ = typmod & 2 != 0
    hasM = typmod & 1 != 0
  }

  package var typmod: Int32 { srid << 8 | Int32(kind) << 2 | (hasZ ? 2 : 0) | (hasM ? 1 : 0) }

  /// As `PointZ`.
  package var word: String {
    (kind < Self.kindNames.count ? Self.kindNames[kind] : "Invalid type") + (hasZ ? "Z" : "") + (hasM ? "M" : "")
  }

  /// What follows the name of the type.
  var text: String { typmod == 0 ? "" : srid == 0 ? "(\(word))" : "(\(word),\(srid))" }

  /// The type that `name(word, numbers)` means.
  /// - Throws: 22023, or 0A000 for curves and surfaces.
  package static func type(_ type: TypeKind, word: String?, numbers: [Int]) throws(SQLError) -> SQLType {
    guard let word = word ?? numbers.first.map(String.init) else { return SQLType(type) }
    var modifier = ShapeModifier(typmod: 0)
    var name = Substring(word.uppercased())
    modifier.hasM = name.last == "M"
    if modifier.hasM { name.removeLast() }
    modifier.hasZ = name.last == "Z"
    if modifier.hasZ { name.removeLast() }
    if refusedKinds.contains(String(name)) {
      throw SQLError(.featureNotSupported, "shapes of type \(name) are not supported")
    }
    guard let kind = kindNames.firstIndex(where: { $0.uppercased() == name }) else {
      throw SQLError(.invalidParameterValue, "Invalid geometry type modifier: \(word)")
    }
    modifier.kind = kind
    modifier.srid = srid(numbers.first ?? 0)
    if modifier.srid == 0, type == .geography { modifier.srid = standardSRID }
    return SQLType(type, .length(modifier.typmod + 1))
  }

  /// A number as PostGIS takes it for an SRID: 0 is the unknown one, and those above the limit fall into its last thousand.
  package static func srid(_ number: Int) -> Int32 { Int32(number > sridMax ? 999_000 + number % 999 : max(0, number)) }
}

extension SQLType {
  /// Of a shape, or of an array of shapes.
  package var shapeModifier: ShapeModifier? {
    guard case .length(let length) = modifier, (kind.element ?? kind).isShape else { return nil }
    return ShapeModifier(typmod: length - 1)
  }
}
