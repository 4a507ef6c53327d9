import Expressions
import Values

extension Section {
  mutating func defineAccessors() {
    defineProperties()
    defineCoordinates()
    defineParts()
    defineDumps()
  }

  private mutating func defineProperties() {
    function("geometrytype($) text", for: "geometry geography") { call in
      let geometry = try call.geometry()
      return geometry.kind.name.uppercased() + (geometry.hasM && !geometry.hasZ ? "M" : "")
    }
    function("st_geometrytype(geometry) text") { try "ST_" + $0.geometry().kind.name }
    function("st_srid($) int", for: "geometry geography") { Int(try $0.geometry().srid) }
    function("st_dimension(geometry) int") { try $0.geometry().shape.dimension }
    function("st_$(geometry) smallint", for: "ndims coorddim") { try $0.geometry().coordinateCount }
    function("st_zmflag(geometry) smallint") { try ($0.geometry().hasZ ? 2 : 0) + ($0.geometry().hasM ? 1 : 0) }
    function("st_isempty(geometry) bool") { try $0.geometry().isEmpty }
    // No shape has curves.
    function("st_hasarc(geometry) bool") { _ in false }
    part("st_curvetoline(geometry)") { shape, _ in shape }
    function("st_iscollection(geometry) bool") { try $0.geometry().kind.hasParts }
    function("st_isclosed(geometry) bool") { call in
      let geometry = try call.geometry()
      return !geometry.isEmpty
        && geometry.shape.leaves.allSatisfy {
          !$0.isEmpty && $0.paths.allSatisfy { $0.isClosed && $0[0].z == $0[$0.count - 1].z }
        }
    }
    for (name, sign) in [("cw", 1.0), ("ccw", -1.0)] {
      function("st_ispolygon\(name)(geometry) bool") { call in
        try call.geometry().shape.leaves.filter { $0.kind == .polygon }.allSatisfy { polygon in
          polygon.paths.enumerated().allSatisfy { ($1.signedArea * sign > 0) == ($0 == 0) }
        }
      }
    }
    function("st_npoints(geometry) int") { try $0.geometry().shape.vertices.count }
    function("st_nrings(geometry) int") { try $0.geometry().shape.paths(of: .polygon).count }
    function("st_numpoints(geometry) int") { try $0.shape(ofKind: .line)?.vertices.count }
    function("st_numinterior$(geometry) int", for: "rings ring") {
      try $0.shape(ofKind: .polygon)?.paths.dropFirst().count
    }
    function("st_numgeometries(geometry) int") { call in
      let shape = try call.geometry().shape
      return shape.isEmpty ? 0 : max(1, shape.parts.count)
    }
    function("st_memsize(geometry) int") { try $0.geometry().sizeInPostGIS }
  }

  private mutating func defineCoordinates() {
    function("st_x(geometry) float") { try $0.vertex()?.x }
    function("st_y(geometry) float") { try $0.vertex()?.y }
    function("st_z(geometry) float") { call in try call.vertex().flatMap { try call.geometry().hasZ ? $0.z : nil } }
    function("st_m(geometry) float") { call in try call.vertex().flatMap { try call.geometry().hasM ? $0.m : nil } }
    function("st_xmin(box3d) float") { try $0.bounds().low.x }
    function("st_ymin(box3d) float") { try $0.bounds().low.y }
    function("st_zmin(box3d) float") { try $0.bounds().low.z }
    function("st_xmax(box3d) float") { try $0.bounds().high.x }
    function("st_ymax(box3d) float") { try $0.bounds().high.y }
    function("st_zmax(box3d) float") { try $0.bounds().high.z }
  }

  private mutating func defineParts() {
    part("st_geometryn(geometry, int)") { shape, call in
      shape.isEmpty ? nil : (shape.kind.hasParts ? shape.parts : [shape]).element(numbered: try call.integer(1))
    }
    part("st_exteriorring(geometry)") { shape, _ in shape.kind == .polygon ? Shape(line: shape.paths.first ?? []) : nil
    }
    part("st_interiorringn(geometry, int)") { shape, call in
      Array(shape.paths.dropFirst()).element(numbered: try call.integer(1)).map(Shape.init(line:))
    }
    part("st_pointn(geometry, int)") { shape, call in
      let path = shape.kind == .line ? shape.vertices : []
      let number = try call.integer(1)
      return path.element(numbered: number < 0 ? path.count + number + 1 : number).map(Shape.init(point:))
    }
    part("st_startpoint(geometry)") { shape, _ in shape.leaves.first?.vertices.first.map(Shape.init(point:)) }
    part("st_endpoint(geometry)") { shape, _ in shape.kind == .line ? shape.vertices.last.map(Shape.init(point:)) : nil
    }
    part("st_points(geometry)") { shape, call in
      let vertices = shape.vertices
      try call.workspace.reserve(parts: vertices.count)
      return Shape(.multiPoint, parts: vertices.map(Shape.init(point:)))
    }
    part("st_boundary(geometry)") { shape, _ in shape.boundary }
    function("st_envelope(geometry) geometry") { call in
      let geometry = try call.geometry()
      return Bounds(of: geometry).map { geometry.flat($0.flatShape) } ?? geometry
    }
  }

  /// A function whose result has the system and the dimensions of its first argument.
  mutating func part(
    _ call: String, for types: String = "-", _ body: @escaping @Sendable (Shape, SpatialArguments) throws -> Shape?
  ) {
    function(call + " geometry", for: types) { call in
      let geometry = try call.geometry()
      return try body(geometry.shape, call).map(geometry.with)
    }
  }

  private mutating func defineDumps() {
    dump("st_dump", count: \.leaves.count) { $0.isEmpty ? [] : $0.numberedLeaves }
    dump("st_dumprings", count: \.paths.count) { shape in
      guard shape.kind == .polygon else { throw SQLError.spatial("Input is not a polygon") }
      return shape.paths.enumerated().map { ([$0], Shape(.polygon, paths: [$1])) }
    }
    dump("st_dumppoints", count: \.vertices.count) { shape in
      shape.numberedPaths.flatMap { numbers, path in path.enumerated().map { (numbers + [$0 + 1], Shape(point: $1)) } }
    }
    dump("st_dumpsegments", count: \.vertices.count) { shape in
      shape.numberedPaths.flatMap { numbers, path in
        path.segments.enumerated().map { (numbers + [$0 + 1], Shape(line: [$1.0, $1.1])) }
      }
    }
  }

  /// - Parameter count: at least that of the pieces.
  private mutating func dump(
    _ name: String, count: @escaping @Sendable (Shape) -> Int,
    _ pieces: @escaping @Sendable (Shape) throws -> [([Int], Shape)]
  ) {
    rows("\(name)(geometry) record", columns: "path int[], geom geometry") { call in
      let geometry = try call.geometry()
      // A row has a number for each level of the shape.
      try call.workspace.reserve(bytes: count(geometry.shape) * (512 + 48 * geometry.shape.depth))
      return try pieces(geometry.shape).map { numbers, piece in
        [
          .array(ArrayValue(numbers.map { .int4(Int32($0)) }, of: .int4)),
          try geometry.with(piece).datum(as: .geometry, in: call.workspace),
        ]
      }
    }
  }
}

extension SpatialArguments {
  fileprivate func shape(ofKind kind: Shape.Kind) throws -> Shape? { try [geometry().shape].first { $0.kind == kind } }
}

extension Array {
  /// The first has the number 1.
  func element(numbered number: Int) -> Element? { number >= 1 && number <= count ? self[number - 1] : nil }
}

extension Geometry {
  /// PostGIS has a header, a box for all but the smallest shapes, and eight bytes for the head of each part.
  fileprivate var sizeInPostGIS: Int {
    func size(_ shape: Shape) -> Int {
      let rings = shape.kind == .polygon ? (shape.paths.count + 1) / 2 * 8 : 0
      return 8 + rings + shape.paths.joined().count * 8 * coordinateCount + shape.parts.map(size).reduce(0, +)
    }
    let isSmall =
      kind != .collection && shape.parts.count <= 1 && shape.dimension < 2
      && shape.vertices.count <= shape.dimension + 1
    return 8 + (isSmall || isEmpty ? 0 : 8 * coordinateCount) + size(shape)
  }
}

extension Shape {
  /// Each with the numbers of the parts that lead to it.
  fileprivate var numberedLeaves: [([Int], Shape)] {
    guard kind.hasParts else { return [([], self)] }
    return parts.enumerated().flatMap { place, part in part.numberedLeaves.map { ([place + 1] + $0, $1) } }
  }

  fileprivate var numberedPaths: [([Int], Path)] {
    numberedLeaves.flatMap { numbers, leaf in
      leaf.paths.enumerated().map { (numbers + (leaf.kind == .polygon ? [$0 + 1] : []), $1) }
    }
  }

  fileprivate var boundary: Shape {
    switch kind {
    case .point, .multiPoint: return Shape(kind)
    case .line, .multiLine:
      // The ends that an odd number of lines have.
      var ends: [Vertex] = []
      var places: [Vertex: Int] = [:]
      for end in paths(of: .line).flatMap({ $0[0] == $0[$0.count - 1] ? [] : [$0[0], $0[$0.count - 1]] }) {
        if let place = places.removeValue(forKey: end), let last = ends.popLast() {
          guard place < ends.count else { continue }
          ends[place] = last
          places[last] = place
        } else {
          places[end] = ends.count
          ends.append(end)
        }
      }
      return Shape(.multiPoint, parts: ends.map(Shape.init(point:)))
    case .polygon: return Shape(.multiLine, parts: paths.map(Shape.init(line:))).homogenized
    default: return Shape(.collection, parts: parts.map(\.boundary)).homogenized
    }
  }

  /// In its simplest form: one part for each kind of its leaves, and no collection of one.
  var homogenized: Shape {
    if isEmpty { return Shape(kind) }
    let groups = [Kind.point, .line, .polygon].map { kind in leaves.filter { $0.kind == kind } }.filter { !$0.isEmpty }
    let parts = groups.map { $0.count == 1 ? $0[0] : Shape(collecting: $0) }
    return parts.count == 1 ? parts[0] : Shape(.collection, parts: parts)
  }
}
