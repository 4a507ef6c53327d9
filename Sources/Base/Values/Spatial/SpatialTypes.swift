extension TypeKind {
  /// Held as `Box` says.
  @inlinable public static var box: Self { Self(603, .bytes) }
  /// Held as it is sent: the number of its points in four bytes, and then each of them.
  @inlinable public static var polygon: Self { Self(604, .bytes) }
  /// These two are held as `HeldShape` says.
  @inlinable public static var geometry: Self { Self(14_000, .bytes) }
  @inlinable public static var geography: Self { Self(14_002, .bytes) }
  /// These two are held as a cube of three dimensions, behind the four bytes of an SRID.
  @inlinable public static var box2d: Self { Self(14_004, .bytes) }
  @inlinable public static var box3d: Self { Self(14_006, .bytes) }
  /// Held as the bytes of its text.
  @inlinable public static var spheroid: Self { Self(14_008, .bytes) }
  /// Held as `Cube` says.
  @inlinable public static var cube: Self { Self(14_800, .bytes) }

  static let spatial: [TypeKind] = [.box, .polygon, .geometry, .geography, .box2d, .box3d, .spheroid, .cube]

  package var isShape: Bool { self == .geometry || self == .geography }

  /// Whether the module `Spatial` reads, writes and converts its values.
  package var isSpatial: Bool {
    self == .box || self == .polygon || representation == .bytes && (14_000..<15_000).contains(oid)
  }
}

/// The text and binary formats of the spatial types, and their casts.
package protocol SpatialFormats: Sendable {
  func parse(_ text: String, as kind: TypeKind) throws(SQLError) -> [UInt8]
  func text(_ held: [UInt8], as kind: TypeKind, settings: FormatSettings) -> [UInt8]
  func parse(binary bytes: [UInt8], as kind: TypeKind) throws(SQLError) -> [UInt8]
  func binary(_ held: [UInt8], as kind: TypeKind) -> [UInt8]

  /// A shape as a column with this modifier stores it.
  /// - Throws: 22023 for one of another kind, SRID or dimension.
  func fitted(_ held: [UInt8], as kind: TypeKind, to modifier: ShapeModifier) throws(SQLError) -> [UInt8]

  /// Nil for a cast that goes by way of text.
  func cast(_ value: Datum, from: TypeKind, to: TypeKind) throws(SQLError) -> Datum?
}

/// Returns the formats of the module `Spatial`. The linker joins the two, so no module waits for that one to compile.
@_silgen_name("apus_linked_spatial_formats")
package func linkedSpatialFormats() -> any SpatialFormats

/// The parts of a stored `geometry` or `geography`: eight bytes that order the values, the number of its extent's dimensions in one byte,
/// its `Extent`, and the shape as little-endian EWKB. Equal shapes have equal bytes.
package struct HeldShape {
  package let extent: Extent
  package let ewkb: ArraySlice<UInt8>

  /// Nil for bytes that are too few.
  package init?(_ held: [UInt8]) {
    guard held.count > 9, held[8] <= 3, case let end = 9 + 8 * Int(held[8]), held.count > end else { return nil }
    extent = held.withUnsafeBufferPointer { Extent(stored: $0[9..<end]) }
    ewkb = held[end...]
  }

  package static func held(order: UInt64, extent: Extent, ewkb: [UInt8]) -> [UInt8] {
    order.held + [UInt8(extent.dimensions)] + extent.stored + ewkb
  }
}
