import CMaps
import Expressions
import Glibc
import Values

/// The functions whose shapes GEOS computes.
extension Section {
  mutating func defineOverlays() {
    for (name, operation) in [
      ("intersection", Overlay.intersection), ("difference", .difference), ("symdifference", .symmetricDifference),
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
    defineSnap()
  }

  private mutating func defineDerivations() {
    function("st_centroid($) geometry", for: "geometry text") {
      try $0.derived(ifEmpty: .point) { GEOSGetCentroid_r($0, $1) }
    }
    function("st_pointonsurface(geometry) geometry") {
      try $0.derived(ifEmpty: .point) { GEOSPointOnSurface_r($0, $1) }
    }
    function("st_convexhull(geometry) geometry") { try $0.derived { GEOSConvexHull_r($0, $1) } }
    function("st_orientedenvelope(geometry) geometry") { call in
      let geometry = try call.geometry()
      return try call.derived(from: geometry.flat(geometry.shape), ifEmpty: .polygon) {
        GEOSMinimumRotatedRectangle_r($0, $1)
      }
    }
    function("st_buildarea(geometry) geometry") { call in
      let area = try call.derived(from: call.geometry().withoutM, ifEmpty: .polygon) { GEOSBuildArea_r($0, $1) }
      return try area.isEmpty && !call.geometry().isEmpty ? nil : area
    }
    function("st_concavehull(geometry, param_pctconvex float, param_allow_holes bool=false) geometry") { call in
      let ratio = try call.length(1)
      let holes: UInt32 = try call.flag(2) ? 1 : 0
      guard ![.polygon, .multiPolygon].contains(try call.geometry().kind) else {
        throw SQLError(
          .featureNotSupported, "ST_ConcaveHull of polygons is not supported", hint: "Give it their ST_Points.")
      }
      return try call.derived(from: call.geometry().withoutM, ifEmpty: .polygon) {
        GEOSConcaveHull_r($0, $1, ratio, holes)
      }
    }
    function("st_unaryunion(geometry, gridsize float=-1) geometry") { call in
      let grid = try call.length(1)
      return try call.derived { grid >= 0 ? GEOSUnaryUnionPrec_r($0, $1, grid) : GEOSUnaryUnion_r($0, $1) }
    }
    function("st_linemerge($) geometry", for: "geometry geometry,bool") { call in
      let isDirected = try call.flag(1)
      return try call.derived { isDirected ? GEOSLineMergeDirected_r($0, $1) : GEOSLineMerge_r($0, $1) }
    }
    function("st_simplifypreservetopology(geometry, float) geometry") { call in
      let tolerance = try call.length(1)
      return try call.derived { GEOSTopologyPreserveSimplify_r($0, $1, tolerance) }
    }
    function("st_reduceprecision(geometry, gridsize float) geometry") { call in
      let grid = try call.length(1)
      return try call.derived { GEOSGeom_setPrecision_r($0, $1, grid, 0) }
    }
    function("st_normalize(geometry) geometry") {
      try $0.derived(from: $0.geometry().withoutM) { GEOSNormalize_r($0, $1) == 0 ? GEOSGeom_clone_r($0, $1) : nil }
    }
    function("st_makevalid(geometry) geometry", Self.valid)
    function("st_minimumboundingcircle(geometry, segs_per_quarter int=48) geometry", Self.circle)
  }

  private mutating func defineSnap() {
    function("st_snap(geometry, geometry, float) geometry") { call in
      let (a, b) = try call.pair()
      // GEOS compares each pair of vertices, and does not ask whether to stop.
      guard a.shape.vertices.count * b.shape.vertices.count <= 100_000_000 else {
        throw SQLError(.programLimitExceeded, "ST_Snap takes at most 100000000 pairs of vertices")
      }
      return try GEOS.run(call.context) {
        try $0.geometry(
          GEOSSnap_r($0.context, $0.handle(a), $0.handle(b), call.length(2)), srid: a.srid, wantsZ: a.hasZ || b.hasZ)
      }
    }
  }

  private static func union(_ call: Call) throws -> Geometry? {
    let all = try call.geometries()
    let filled = all.filter { !$0.isEmpty }
    guard all.count > 1, let first = filled.first else { return all.max { $0.kind.rawValue < $1.kind.rawValue } }
    let whole = Geometry(shape: Shape(.collection, parts: filled.map(\.shape)), srid: first.srid, hasZ: first.hasZ)
    return try call.derived(from: whole) { GEOSUnaryUnion_r($0, $1) }
  }

  private static func polygons(_ call: Call) throws -> Geometry? {
    let all = try call.geometries()
    guard let first = all.first else { return nil }
    return try GEOS.run(call.context) { geos in
      let handles: [OpaquePointer?] = try all.map { try geos.handle($0) }
      return try geos.geometry(
        GEOSPolygonize_r(geos.context, handles, UInt32(handles.count)), srid: first.srid, wantsZ: first.hasZ)
    }
  }

  private static func valid(_ call: Call) throws -> Geometry {
    let given = try call.geometry().withoutM
    let closed = given.shape.mapLeaves { leaf in
      let rings = leaf.paths.map { $0.filter { $0.x.isFinite && $0.y.isFinite } }.filter { !$0.isEmpty }.map { path in
        guard leaf.kind == .polygon else { return path }
        let ring = path.isClosed ? path : path + [path[0]]
        return ring + repeatElement(ring[0], count: max(0, 4 - ring.count))
      }
      return Shape(leaf.kind, paths: rings)
    }
    let valid = try call.derived(from: given.with(closed)) { GEOSMakeValid_r($0, $1) }
    return given.kind.hasParts && !valid.kind.hasParts ? valid.with(Shape(collecting: [valid.shape])) : valid
  }

  /// A polygon around the smallest circle that holds a shape.
  private static func circle(_ call: Call) throws -> Geometry {
    let given = try call.geometry()
    let count = 4 * (try call.integer(1))
    if given.isEmpty { return given.flat(Shape(.point)) }
    guard count > 0 else { throw SQLError.spatial("Need at least one segment per quarter-circle.") }
    var radius = 0.0
    let centre = try GEOS.run(call.context) { geos in
      var point: OpaquePointer?
      _ = try geos.own(GEOSMinimumBoundingCircle_r(geos.context, geos.handle(given), &radius, &point))
      return try geos.geometry(point, srid: given.srid, wantsZ: false)
    }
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

enum Overlay { case intersection, difference, symmetricDifference, union }

extension Call {
  /// - Parameter grid: the size of the cells that the result is rounded to; negative for none.
  func overlay(_ operation: Overlay, _ pair: (Geometry, Geometry), grid: Double) throws -> Geometry {
    let (a, b) = pair
    switch operation {
    case .intersection: if a.isEmpty || b.isEmpty { return b.isEmpty ? b : a }
    case .difference: if a.isEmpty || b.isEmpty { return a }
    case .symmetricDifference: if a.isEmpty || b.isEmpty { return b.isEmpty ? a : b }
    case .union: if a.isEmpty || b.isEmpty { return a.isEmpty ? b : a }
    }
    return try GEOS.run(context) { geos in
      let own = geos.context
      let x = try geos.handle(a)
      let y = try geos.handle(b)
      let result =
        switch operation {
        case .intersection: grid >= 0 ? GEOSIntersectionPrec_r(own, x, y, grid) : GEOSIntersection_r(own, x, y)
        case .difference: grid >= 0 ? GEOSDifferencePrec_r(own, x, y, grid) : GEOSDifference_r(own, x, y)
        case .symmetricDifference: grid >= 0 ? GEOSSymDifferencePrec_r(own, x, y, grid) : GEOSSymDifference_r(own, x, y)
        case .union: grid >= 0 ? GEOSUnionPrec_r(own, x, y, grid) : GEOSUnion_r(own, x, y)
        }
      return try geos.geometry(result, srid: a.srid, wantsZ: a.hasZ || b.hasZ)
    }
  }

  /// With the radius and the style in the second and third argument.
  func buffer(_ geometry: Geometry) throws -> Geometry {
    if geometry.isEmpty { return geometry.flat(Shape(.polygon)) }
    let style = try BufferStyle(count > 2 ? arguments[2] : .text(""))
    let radius = try length(1) * (style.side == "right" ? -1 : 1)
    return try making(vertices: Double(geometry.shape.vertices.count) * Double(style.segments)) {
      try derived(from: geometry) { geos, handle in
        let parameters = GEOSBufferParams_create_r(geos)
        defer { GEOSBufferParams_destroy_r(geos, parameters) }
        GEOSBufferParams_setEndCapStyle_r(geos, parameters, style.cap)
        GEOSBufferParams_setJoinStyle_r(geos, parameters, style.join)
        GEOSBufferParams_setMitreLimit_r(geos, parameters, style.mitreLimit)
        GEOSBufferParams_setQuadrantSegments_r(geos, parameters, style.segments)
        GEOSBufferParams_setSingleSided_r(geos, parameters, style.side == "both" ? 0 : 1)
        return GEOSBufferWithParams_r(geos, handle, parameters, radius)
      }
    }
  }

  /// - Parameters:
  ///   - given: nil for the first argument.
  ///   - kind: of the result for an empty shape; nil for that shape itself.
  fileprivate func derived(
    from given: Geometry? = nil, ifEmpty kind: Shape.Kind? = nil,
    _ operation: (OpaquePointer, OpaquePointer) -> OpaquePointer?
  ) throws -> Geometry {
    let geometry = try given ?? self.geometry()
    if geometry.isEmpty { return kind.map { geometry.with(Shape($0)) } ?? geometry }
    return try GEOS.run(context) {
      try $0.geometry(operation($0.context, $0.handle(geometry)), srid: geometry.srid, wantsZ: geometry.hasZ)
    }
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
