import Expressions
import Values

extension Section {
  mutating func defineConstructors() {
    definePoints()
    defineRectangles()
    function("st_makeline($) geometry", for: "geometry[] geometry,geometry", Self.line)
    aggregate("st_makeline(geometry) geometry", Self.line)
    function("st_collect(geometry[]) geometry", Self.collection)
    function("st_collect(geometry, geometry) geometry?") { call in
      if call.arguments.contains(where: \.isNull) { return call.arguments.first { !$0.isNull } }
      return try Self.collection(call)
    }
    aggregate("st_collect(geometry) geometry", Self.collection)
    function("st_makepolygon($) geometry", for: "geometry geometry,geometry[]") { call in
      let holes = call.count > 1 ? try call.geometries(from: 1) : []
      return try Self.polygon([call.line()] + holes)
    }
    function("st_polygon(geometry, int) geometry") { call in
      var polygon = try Self.polygon([call.line()])
      polygon.srid = try call.srid(1)
      return polygon
    }
    function("st_linefrommultipoint(geometry) geometry") { call in
      let points = try call.geometry()
      guard points.kind == .multiPoint else { throw SQLError.spatial("makeline: input must be a multipoint") }
      return points.with(Shape(line: points.shape.vertices))
    }
  }

  private mutating func definePoints() {
    func point(hasZ: Bool, hasM: Bool) -> Body {
      { call in
        let count = 2 + (hasZ ? 1 : 0) + (hasM ? 1 : 0)
        let vertex = try Vertex(
          x: call.number(0), y: call.number(1), z: hasZ ? call.number(2) : 0, m: hasM ? call.number(count - 1) : 0)
        return Geometry(shape: Shape(point: vertex), srid: try call.srid(count), hasZ: hasZ, hasM: hasM)
      }
    }
    function("st_$(float, float) geometry", for: "makepoint point", point(hasZ: false, hasM: false))
    function("st_point(float, float, srid int) geometry", point(hasZ: false, hasM: false))
    function("st_makepoint(float, float, float) geometry", point(hasZ: true, hasM: false))
    function("st_makepoint(float, float, float, float) geometry", point(hasZ: true, hasM: true))
    function("st_makepointm(float, float, float) geometry", point(hasZ: false, hasM: true))
    function("st_pointz(float, float, float, srid int=0) geometry", point(hasZ: true, hasM: false))
    function("st_pointm(float, float, float, srid int=0) geometry", point(hasZ: false, hasM: true))
    function("st_pointzm(float, float, float, float, srid int=0) geometry", point(hasZ: true, hasM: true))
  }

  private mutating func defineRectangles() {
    function("st_makeenvelope(float, float, float, float, int=0) geometry") { call in
      let low = try Vertex(x: call.number(0), y: call.number(1))
      return try Geometry(
        shape: Shape(rectangleFrom: low, to: Vertex(x: call.number(2), y: call.number(3))), srid: call.srid(4))
    }
    let box: Body = { call in
      guard let low = try call.vertex(0), let high = try call.vertex(1) else {
        throw SQLError.spatial("the corners must not be empty")
      }
      return Bounds(low, high, srid: try call.pair().0.srid)
    }
    function("st_makebox2d(geometry, geometry) box2d", box)
    function("st_3dmakebox(geometry, geometry) box3d", box)
    function(
      "st_tileenvelope(zoom int, x int, y int, bounds geometry=\(Self.webMap), margin float=0) geometry", Self.tile)
    aggregate("st_extent(geometry) box2d") {
      try Self.diagonal($0).flatMap(Bounds.init(of:)).map { Bounds($0.low, $0.high, srid: 0) }
    }
    aggregate("st_3dextent(geometry) box3d") { try Self.diagonal($0).flatMap(Bounds.init(of:)) }
  }

  /// The diagonal of the map in EPSG's system 3857, as EWKB.
  private static let webMap =
    "'0102000020110F00000200000093107C45F81B73C193107C45F81B73C193107C45F81B734193107C45F81B7341'"

  /// Between two corners of the box around all shapes of an array. It is empty where they are.
  static func diagonal(_ call: SpatialArguments) throws -> Geometry? {
    // One shape is in memory at a time.
    let boxes = try call.arguments.argument(0).array().elements.map { element in
      let one = try Geometry(held: element.byteArray(), in: Workspace(call.context))
      return one.with(Shape(line: one.shape.bounds.map { [$0.low, $0.high] } ?? []))
    }
    let corners = Shape(.collection, parts: boxes.map(\.shape)).bounds.map { [$0.low, $0.high] } ?? []
    return boxes.first.map { Geometry(shape: Shape(line: corners), srid: $0.srid, hasZ: true) }
  }

  private static func tile(_ call: SpatialArguments) throws -> Geometry {
    let zoom = try call.integer(0)
    let margin = try call.number(4)
    guard let map = Bounds(of: try call.geometry(3)), map.low.x < map.high.x, map.low.y < map.high.y else {
      throw SQLError.spatial("ST_TileEnvelope: Geometric bounds are too small")
    }
    guard margin >= -0.5 else { throw SQLError.spatial("ST_TileEnvelope: Margin must not be less than -50%") }
    guard (0..<32).contains(zoom), try [1, 2].allSatisfy({ (0..<1 << zoom).contains(try call.integer($0)) }) else {
      throw SQLError.spatial("ST_TileEnvelope: Invalid tile")
    }
    let count = Double(1 << zoom)
    let size = Vertex(x: (map.high.x - map.low.x) / count, y: (map.high.y - map.low.y) / count)
    let tile = try Vertex(x: Double(call.integer(1)), y: Double(call.integer(2)))
    let isWhole = 1 + 2 * margin > count
    let low = Vertex(
      x: isWhole ? map.low.x : map.low.x + size.x * (tile.x - margin),
      y: max(map.low.y, map.high.y - size.y * (tile.y + 1 + margin)))
    let high = Vertex(
      x: isWhole ? map.high.x : map.low.x + size.x * (tile.x + 1 + margin),
      y: min(map.high.y, map.high.y - size.y * (tile.y - margin)))
    return Geometry(shape: Shape(rectangleFrom: low, to: high), srid: map.srid)
  }

  /// Through points and lines. A line that begins where the path ends does not repeat that vertex.
  private static func line(_ call: SpatialArguments) throws -> Geometry? {
    let all = try call.geometries().filter { [.point, .multiPoint, .line].contains($0.kind) }
    if call.count == 2, all.count(where: { $0.kind != .multiPoint }) < 2 {
      throw SQLError.spatial("Input geometries must be points or lines")
    }
    var path: Path = []
    for one in all {
      let vertices = one.shape.vertices
      let isJoined = one.kind == .line && path.last.map { vertices.first?.isAt($0) == true } == true
      path += vertices.dropFirst(isJoined ? 1 : 0)
    }
    return all.first.map {
      Geometry(
        shape: Shape(line: path), srid: $0.srid, hasZ: all.contains(where: \.hasZ), hasM: all.contains(where: \.hasM))
    }
  }

  private static func collection(_ call: SpatialArguments) throws -> Geometry? {
    let all = try call.geometries()
    guard all.allSatisfy({ $0.hasZ == all[0].hasZ && $0.hasM == all[0].hasM }) else {
      throw SQLError.spatial("Cannot ST_Collect geometries with differing dimensionality.")
    }
    return all.first?.with(Shape(collecting: all.map(\.shape)))
  }

  private static func polygon(_ rings: [Geometry]) throws -> Geometry {
    for ring in rings {
      try rings[0].requireSystem(of: ring)
      guard ring.kind == .line, ring.hasZ == rings[0].hasZ, ring.hasM == rings[0].hasM, ring.shape.vertices.count >= 4,
        ring.shape.vertices.isClosed
      else {
        throw SQLError.spatial("each ring must be a closed line of at least 4 points, and of the same dimensions")
      }
    }
    return rings[0].with(Shape(.polygon, paths: rings.map(\.shape.vertices)))
  }
}
