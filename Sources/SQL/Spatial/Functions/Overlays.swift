import Expressions
import Glibc
import Values

/// The functions whose shapes GEOS computes.
extension Section {
  mutating func defineOverlays() {
    for (name, operation) in [
      ("intersection", Construction.Operation.intersection), ("difference", .difference),
      ("symdifference", .symmetricDifference),
    ] {
      function("st_\(name)(geometry, geometry, gridsize float=-1) geometry") {
        try $0.overlay(operation, $0.pair(), grid: $0.length(2))
      }
    }
    function("st_intersection(text, text) geometry") { try $0.overlay(.intersection, $0.pair(), grid: -1) }
    function("st_union($) geometry", for: "geometry,geometry geometry,geometry,float") {
      try $0.overlay(.union, $0.pair(), grid: $0.length(2, or: -1))
    }
    function("st_union(geometry[]) geometry", Self.union)
    aggregate("st_union(geometry) geometry", Self.union)
    aggregate("st_memunion(geometry) geometry", Self.union)
    function("st_polygonize(geometry[]) geometry", Self.polygons)
    aggregate("st_polygonize(geometry) geometry", Self.polygons)
    function(
      "st_buffer($) geometry",
      for: "geometry,float geometry,float,int geometry,float,text text,float text,float,int text,float,text"
    ) {
      try $0.buffer($0.geometry())
    }
    defineDerivations()
  }

  private mutating func defineDerivations() {
    function("st_centroid($) geometry", for: "geometry text") { try $0.derived(.centroid, ifEmpty: .point) }
    function("st_pointonsurface(geometry) geometry") { try $0.derived(.pointOnSurface, ifEmpty: .point) }
    function("st_convexhull(geometry) geometry") { try $0.derived(.convexHull) }
    function("st_orientedenvelope(geometry) geometry") { call in
      let geometry = try call.geometry()
      return try call.derived(.orientedEnvelope, from: geometry.flat(geometry.shape), ifEmpty: .polygon)
    }
    function("st_buildarea(geometry) geometry") { call in
      let area = try call.derived(.area, from: call.geometry().withoutM, ifEmpty: .polygon)
      return try area.isEmpty && !call.geometry().isEmpty ? nil : area
    }
    function("st_concavehull(geometry, param_pctconvex float, param_allow_holes bool=false) geometry") { call in
      let numbers = try [call.length(1), call.flag(2) ? 1 : 0]
      guard ![.polygon, .multiPolygon].contains(try call.geometry().kind) else {
        throw SQLError(
          .featureNotSupported, "ST_ConcaveHull of polygons is not supported", hint: "Give it their ST_Points.")
      }
      return try call.derived(.concaveHull, numbers, from: call.geometry().withoutM, ifEmpty: .polygon)
    }
    function("st_unaryunion(geometry, gridsize float=-1) geometry") { try $0.derived(.unaryUnion, [$0.length(1)]) }
    function("st_linemerge($) geometry", for: "geometry geometry,bool") {
      try $0.derived(.mergedLines, [$0.flag(1) ? 1 : 0])
    }
    function("st_simplifypreservetopology(geometry, float) geometry") { try $0.derived(.simplified, [$0.length(1)]) }
    function("st_reduceprecision(geometry, gridsize float) geometry") {
      try $0.derived(.reducedPrecision, [$0.length(1)])
    }
    function("st_normalize(geometry) geometry") { try $0.derived(.normalForm, from: $0.geometry().withoutM) }
    function("st_makevalid(geometry) geometry", Self.valid)
    function("st_minimumboundingcircle(geometry, segs_per_quarter int=48) geometry", Self.circle)
    function("st_snap(geometry, geometry, float) geometry") { call in
      let (a, b) = try call.pair()
      return try call.construct(.snap, [call.length(2)], of: [a, b], wantsZ: a.hasZ || b.hasZ).shape
    }
  }

  private static func union(_ call: SpatialArguments) throws -> Geometry? {
    let all = try call.geometries()
    let filled = all.filter { !$0.isEmpty }
    guard all.count > 1, let first = filled.first else { return all.max { $0.kind.rawValue < $1.kind.rawValue } }
    let whole = Geometry(shape: Shape(.collection, parts: filled.map(\.shape)), srid: first.srid, hasZ: first.hasZ)
    return try call.derived(.unaryUnion, [-1], from: whole)
  }

  private static func polygons(_ call: SpatialArguments) throws -> Geometry? {
    let all = try call.geometries()
    return try all.first.map { try call.construct(.polygons, of: all, wantsZ: $0.hasZ).shape }
  }

  private static func valid(_ call: SpatialArguments) throws -> Geometry {
    let given = try call.geometry().withoutM
    let closed = given.shape.mapLeaves { leaf in
      let rings = leaf.paths.map { $0.filter { $0.x.isFinite && $0.y.isFinite } }.filter { !$0.isEmpty }.map { path in
        guard leaf.kind == .polygon else { return path }
        let ring = path.isClosed ? path : path + [path[0]]
        return ring + repeatElement(ring[0], count: max(0, 4 - ring.count))
      }
      return Shape(leaf.kind, paths: rings)
    }
    let valid = try call.derived(.validForm, from: given.with(closed))
    return given.kind.hasParts && !valid.kind.hasParts ? valid.with(Shape(collecting: [valid.shape])) : valid
  }

  /// A polygon around the smallest circle that holds a shape.
  private static func circle(_ call: SpatialArguments) throws -> Geometry {
    let given = try call.geometry()
    let count = 4 * (try call.integer(1))
    if given.isEmpty { return given.flat(Shape(.point)) }
    guard count > 0 else { throw SQLError.spatial("Need at least one segment per quarter-circle.") }
    let (centre, radius) = try call.construct(.circle, of: [given], wantsZ: false)
    guard radius > 0, let middle = centre.shape.vertices.first else { return centre }
    let step = 2 * Double.pi / Double(count)
    let reach = radius * (1 + tan(step / 2) * tan(step / 2)).squareRoot()
    return try call.making(vertices: Double(count)) {
      let ring = (0..<count).map {
        Vertex(x: middle.x + reach * sin(Double($0) * step), y: middle.y + reach * cos(Double($0) * step))
      }
      return given.flat(Shape(.polygon, paths: [ring + [ring[0]]]))
    }
  }
}

extension SpatialArguments {
  /// - Parameter grid: the size of the cells that the result is rounded to; negative for none.
  func overlay(_ operation: Construction.Operation, _ pair: (Geometry, Geometry), grid: Double) throws -> Geometry {
    let (a, b) = pair
    switch operation {
    case .intersection: if a.isEmpty || b.isEmpty { return b.isEmpty ? b : a }
    case .difference: if a.isEmpty || b.isEmpty { return a }
    case .symmetricDifference: if a.isEmpty || b.isEmpty { return b.isEmpty ? a : b }
    default: if a.isEmpty || b.isEmpty { return a.isEmpty ? b : a }
    }
    return try construct(operation, [grid], of: [a, b], wantsZ: a.hasZ || b.hasZ).shape
  }

  /// With the radius and the style in the second and third argument.
  func buffer(_ geometry: Geometry) throws -> Geometry {
    if geometry.isEmpty { return geometry.flat(Shape(.polygon)) }
    let style = try BufferStyle(count > 2 ? arguments[2] : .text(""))
    let radius = try length(1) * (style.side == "right" ? -1 : 1)
    return try making(vertices: Double(geometry.shape.vertices.count) * Double(style.segments)) {
      let numbers = [
        radius, Double(style.cap), Double(style.join), style.mitreLimit, Double(style.segments),
        style.side == "both" ? 0 : 1,
      ]
      return try derived(.buffer, numbers, from: geometry)
    }
  }

  /// - Parameters:
  ///   - given: nil for the first argument.
  ///   - kind: of the result for an empty shape; nil for that shape itself.
  fileprivate func derived(
    _ operation: Construction.Operation, _ numbers: [Double] = [], from given: Geometry? = nil,
    ifEmpty kind: Shape.Kind? = nil
  ) throws -> Geometry {
    let geometry = try given ?? self.geometry()
    if geometry.isEmpty { return kind.map { geometry.with(Shape($0)) } ?? geometry }
    return try construct(operation, numbers, of: [geometry], wantsZ: geometry.hasZ).shape
  }

  /// The result is in the system of the first operand.
  fileprivate func construct(
    _ operation: Construction.Operation, _ numbers: [Double] = [], of operands: [Geometry], wantsZ: Bool
  ) throws -> (shape: Geometry, radius: Double) {
    let construction = Construction(
      operation: operation, numbers: numbers, operands: try operands.map { try GEOS.bytes(of: $0, in: workspace) },
      wantsZ: wantsZ)
    let product = try ShapeHelper.perform(construction, context, in: workspace)
    var shape = try WKBReader.read(product.wkb[...], allowsMixed: true, in: workspace)
    shape.srid = operands[0].srid
    return (shape, product.radius)
  }

  /// A number that GEOS can compute with.
  fileprivate func length(_ place: Int, or absent: Double = 0) throws -> Double {
    let length = try number(place, or: absent)
    guard GEOS.takes(length) else {
      throw SQLError.spatial("argument \(place + 1) must be 0, or have a size between 1e-100 and 1e100")
    }
    return length
  }
}

/// The third argument of `ST_Buffer`: the segments of a quarter circle, or words such as `endcap=flat join=mitre`.
private struct BufferStyle {
  var segments: Int32 = 8
  /// These two have the numbers of GEOS.
  var cap: Int32 = 1
  var join: Int32 = 1
  var mitreLimit = 5.0
  var side: Substring = "both"

  init(_ argument: Datum) throws {
    if case .int4(let count) = argument {
      segments = count
      return
    }
    for word in try argument.string().split(separator: " ") {
      let sides = word.split(separator: "=")
      let value = sides.count == 2 ? sides[1] : ""
      let caps: [Substring: Int32] = ["round": 1, "flat": 2, "butt": 2, "square": 3]
      let joins: [Substring: Int32] = ["round": 1, "mitre": 2, "miter": 2, "bevel": 3]
      switch (sides.first, Double(value)) {
      case ("quad_segs", let count?) where abs(count) < 1e9: segments = Int32(count)
      case ("mitre_limit", let limit?) where GEOS.takes(limit), ("miter_limit", let limit?) where GEOS.takes(limit):
        mitreLimit = limit
      case ("endcap", _) where caps[value] != nil: cap = caps[value] ?? cap
      case ("join", _) where joins[value] != nil: join = joins[value] ?? join
      case ("side", _) where ["both", "left", "right"].contains(value): side = value
      default:
        throw SQLError.spatial(
          "Invalid buffer parameter: \(word)", hint: "They are endcap, join, mitre_limit, quad_segs and side.")
      }
    }
  }
}
