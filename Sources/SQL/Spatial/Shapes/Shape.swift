import Values

/// `z` and `m` are 0 where the geometry has none.
struct Vertex: Hashable {
  var x: Double
  var y: Double
  var z = 0.0
  var m = 0.0

  func isAt(_ other: Vertex) -> Bool { x == other.x && y == other.y }

  func distance(to other: Vertex) -> Double {
    ((x - other.x) * (x - other.x) + (y - other.y) * (y - other.y)).squareRoot()
  }

  func toward(_ other: Vertex, by fraction: Double) -> Vertex {
    Vertex(
      x: x + (other.x - x) * fraction, y: y + (other.y - y) * fraction, z: z + (other.z - z) * fraction,
      m: m + (other.m - m) * fraction)
  }
}

typealias Path = [Vertex]

/// A point, a line, a polygon, or a collection of shapes.
struct Shape {
  /// The raw values are those of WKB.
  enum Kind: Int, CaseIterable {
    case point = 1
    case line, polygon, multiPoint, multiLine, multiPolygon, collection

    var name: String { ShapeModifier.kindNames[rawValue] }
    var hasParts: Bool { rawValue > 3 }
    /// The kind of all parts; nil where there are none, or they may differ.
    var ofParts: Kind? { self == .collection ? nil : Kind(rawValue: rawValue - 3) }
    /// The kind that holds several of this one.
    var plural: Kind { Kind(rawValue: rawValue + 3).flatMap { hasParts ? nil : $0 } ?? .collection }
  }

  var kind: Kind
  /// The one vertex of a point, the path of a line, or the rings of a polygon, the outer one first. An empty shape has none.
  var paths: [Path] = []
  var parts: [Shape] = []

  /// How deep collections may nest. It bounds the recursion of Apus and of GEOS.
  static let depthMax = 100

  init(_ kind: Kind, paths: [Path] = [], parts: [Shape] = []) {
    self.kind = kind
    self.paths = paths.first?.isEmpty == false ? paths : []
    self.parts = parts
  }

  init(point: Vertex) { self.init(.point, paths: [[point]]) }
  init(line: Path) { self.init(.line, paths: [line]) }

  /// Of the narrowest kind that holds them all.
  init(collecting parts: [Shape]) {
    let kinds = Set(parts.map(\.kind.plural))
    self.init(kinds.count == 1 ? parts[0].kind.plural : .collection, parts: parts)
  }

  init(rectangleFrom low: Vertex, to high: Vertex) {
    let corners = [(low.x, low.y), (low.x, high.y), (high.x, high.y), (high.x, low.y), (low.x, low.y)]
    self.init(.polygon, paths: [corners.map { Vertex(x: $0, y: $1, z: low.z, m: low.m) }])
  }

  var isEmpty: Bool { paths.isEmpty && parts.allSatisfy(\.isEmpty) }
  var depth: Int { 1 + (parts.map(\.depth).max() ?? 0) }

  /// The points, lines and polygons in it, also the empty ones.
  var leaves: [Shape] { kind.hasParts ? parts.flatMap(\.leaves) : [self] }
  var vertices: [Vertex] {
    kind.hasParts ? parts.flatMap(\.vertices) : paths.count == 1 ? paths[0] : Array(paths.joined())
  }

  func paths(of kind: Kind) -> [Path] { leaves.filter { $0.kind == kind }.flatMap(\.paths) }

  var dimension: Int { kind == .collection ? parts.map(\.dimension).max() ?? 0 : (kind.rawValue - 1) % 3 }

  /// The least and the greatest of each coordinate, without those of holes. NaN counts only where there is no number.
  var bounds: (low: Vertex, high: Vertex)? {
    let all = kind.hasParts ? leaves.flatMap { $0.paths.first ?? [] } : paths.first ?? []
    guard var low = all.first else { return nil }
    var high = low
    for one in all {
      low = Vertex(
        x: .minimum(low.x, one.x), y: .minimum(low.y, one.y), z: .minimum(low.z, one.z), m: .minimum(low.m, one.m))
      high = Vertex(
        x: .maximum(high.x, one.x), y: .maximum(high.y, one.y), z: .maximum(high.z, one.z), m: .maximum(high.m, one.m))
    }
    return (low, high)
  }

  func mapLeaves(_ change: (Shape) throws -> Shape) rethrows -> Shape {
    kind.hasParts ? Shape(kind, parts: try parts.map { try $0.mapLeaves(change) }) : try change(self)
  }

  func mapPaths(_ change: (Path) throws -> Path) rethrows -> Shape {
    try mapLeaves { Shape($0.kind, paths: try $0.paths.map(change)) }
  }

  func mapVertices(_ change: (Vertex) throws -> Vertex) rethrows -> Shape { try mapPaths { try $0.map(change) } }

  /// Without the parts that a change leaves empty.
  func compactMapLeaves(_ change: (Shape) -> Shape) -> Shape {
    kind.hasParts ? Shape(kind, parts: parts.map { $0.compactMapLeaves(change) }.filter { !$0.isEmpty }) : change(self)
  }
}

extension Path {
  var isClosed: Bool { first.map { $0.isAt(self[count - 1]) } ?? false }
  var segments: Zip2Sequence<Path, ArraySlice<Vertex>> { zip(self, dropFirst()) }
  var length: Double { segments.reduce(0) { $0 + $1.0.distance(to: $1.1) } }

  /// Of a ring. It is positive for a clockwise one.
  var signedArea: Double {
    guard count >= 3 else { return 0 }
    return (1..<count - 1).reduce(0) { $0 + (self[$1].x - self[0].x) * (self[$1 - 1].y - self[$1 + 1].y) } / 2
  }
}

/// A value of `geometry` or `geography`.
struct Geometry {
  var shape: Shape
  /// 0 where the reference system is unknown.
  var srid: Int32 = 0
  var hasZ = false
  var hasM = false

  var kind: Shape.Kind { shape.kind }
  var isEmpty: Bool { shape.isEmpty }
  var coordinateCount: Int { 2 + (hasZ ? 1 : 0) + (hasM ? 1 : 0) }

  /// Another shape in the same system and dimensions.
  func with(_ other: Shape) -> Geometry { Geometry(shape: other, srid: srid, hasZ: hasZ, hasM: hasM) }

  /// Another shape in the same system, without `z` and `m`.
  func flat(_ other: Shape) -> Geometry { Geometry(shape: other, srid: srid) }

  var withoutM: Geometry { Geometry(shape: shape, srid: srid, hasZ: hasZ) }

  func coordinates(of vertex: Vertex) -> [Double] {
    [vertex.x, vertex.y] + (hasZ ? [vertex.z] : []) + (hasM ? [vertex.m] : [])
  }

  func requireSystem(of other: Geometry) throws {
    guard srid != other.srid else { return }
    throw SQLError.spatial(
      "Operation on mixed SRID geometries (\(kind.name), \(srid)) != (\(other.kind.name), \(other.srid))")
  }

  /// - Throws: for a line of one vertex, and for a ring that is open or has fewer than four.
  func requireWellFormed() throws {
    let rings = shape.paths(of: .polygon)
    if shape.paths(of: .line).contains(where: { $0.count < 2 }) || rings.contains(where: { $0.count < 4 }) {
      throw SQLError.spatial("geometry requires more points")
    }
    guard rings.allSatisfy(\.isClosed) else { throw SQLError.spatial("geometry contains non-closed rings") }
  }
}

extension SQLError {
  /// PostGIS reports bad shapes and arguments with the code XX000.
  static func spatial(_ message: String, hint: String? = nil) -> SQLError {
    SQLError(.internalError, message, hint: hint)
  }

  static let tooDeep = SQLError(.programLimitExceeded, "collections of shapes nest more than \(Shape.depthMax) deep")

  static func refusedKind(_ name: String) -> SQLError {
    SQLError(
      .featureNotSupported, "shapes of type \(name) are not supported",
      hint: "Convert them with PostGIS's ST_CurveToLine first.")
  }
}
