import Expressions
import Glibc
import Values

/// The functions that measure on the globe, in metres.
extension Section {
  mutating func defineGeography() {
    function("st_distance(geography, geography, use_spheroid bool=true) float") { call in
      // PostGIS drops what is below ten nanometres.
      try call.distance(on: call.spheroid(unlessNot: 2)).map { ($0 * 1e8).rounded() / 1e8 }
    }
    function("st_dwithin(geography, geography, tolerance float, use_spheroid bool=true) bool") {
      try $0.isWithin($0.number(2), on: $0.spheroid(unlessNot: 3))
    }
    function("st_intersects(geography, geography) bool") { try $0.isWithin(0, on: .wgs84) }
    function("st_covers(geography, geography) bool") { try $0.covers(isSwapped: false) }
    function("st_coveredby(geography, geography) bool") { try $0.covers(isSwapped: true) }
    function("st_area(geography, use_spheroid bool=true) float") {
      try $0.geometry().shape.area(ofRing: $0.spheroid(unlessNot: 1).area)
    }
    function("st_length(geography, use_spheroid bool=true) float") { try $0.length(of: .line) }
    function("st_perimeter(geography, use_spheroid bool=true) float") { try $0.length(of: .polygon) }
    function("st_azimuth(geography, geography) float") { call in
      guard let from = try call.vertex(0), let to = try call.vertex(1) else {
        throw SQLError.spatial("ST_Azimuth needs points that are not empty")
      }
      let line = try call.spheroid().line(from: from, to: to)
      return line.length == 0 ? nil : (line.azimuth + (line.azimuth < 0 ? 360 : 0)) * .pi / 180
    }
    function("st_project(geography, distance float, azimuth float) geography") { call in
      guard let start = try call.vertex() else {
        throw SQLError.spatial("ST_Project cannot project from an empty start point")
      }
      let end = try call.spheroid().moved(start, by: call.number(1), azimuth: call.number(2) * 180 / .pi)
      return try call.number(1) == 0 ? call.geometry() : call.geometry().flat(Shape(point: end))
    }
    function("st_segmentize(geography, max_segment_length float) geography", Self.divided)
    function("st_centroid(geography, use_spheroid bool=true) geography", Self.centroid)
    function("st_buffer($) geography", for: "geography,float geography,float,int geography,float,text") { call in
      try call.inPlane([call.geometry()]) { try call.buffer($0[0]) }
    }
    function("st_intersection(geography, geography) geography") { call in
      let (a, b) = try call.pair()
      return try call.inPlane([a, b]) { try call.overlay(.intersection, ($0[0], $0[1]), grid: -1) }
    }
    defineForGeometry()
  }

  /// For values of `geometry` in degrees.
  private mutating func defineForGeometry() {
    function("st_distancesphere(geometry, geometry) float") {
      try $0.distance(on: $0.spheroid().sphere).map { ($0 * 1e8).rounded() / 1e8 }
    }
    function("st_distancesphere(geometry, geometry, radius float) float") {
      try $0.distance(on: Spheroid(major: $0.number(2), flattening: 0))
    }
    function("st_distancespheroid(geometry, geometry) float") { try $0.distance(on: .wgs84) ?? -1 }
    function("st_distancespheroid(geometry, geometry, spheroid) float") {
      try $0.distance(on: $0.spheroid(at: 2)) ?? -1
    }
    function("st_lengthspheroid(geometry, spheroid) float") {
      try $0.sum(over: .line, $0.spheroid(at: 1).length) + $0.sum(over: .polygon, $0.spheroid(at: 1).length)
    }
  }

  /// Each arc is halved until its pieces are short enough.
  private static func divided(_ call: SpatialArguments) throws -> Geometry {
    let geometry = try call.geometry()
    let step = try call.number(1) / Extent.earthRadius
    guard step > 0 || geometry.shape.dimension == 0 else {
      throw SQLError.spatial("maximum segment length must be positive")
    }
    let shape = try geometry.shape.divided(call) { a, b in
      exp2(max(0, log2(Direction(a).angle(to: Direction(b)) / step)).rounded(.up))
    } at: { a, b, fraction in
      let angle = Direction(a).angle(to: Direction(b))
      let place = (Direction(a) * sin((1 - fraction) * angle) + Direction(b) * sin(fraction * angle)).vertex
      let between = a.toward(b, by: fraction)
      return Vertex(x: place.x, y: place.y, z: between.z, m: between.m)
    }
    return geometry.with(shape)
  }

  /// The mean of the points, of the segments' ends by their lengths, or of a fan of triangles by their areas.
  private static func centroid(_ call: SpatialArguments) throws -> Geometry {
    let geometry = try call.geometry()
    if geometry.isEmpty { return geometry.flat(Shape(.collection)) }
    if geometry.kind == .point { return geometry }
    guard geometry.kind != .collection else {
      throw SQLError.spatial("ST_Centroid(geography) unhandled geography type")
    }
    let spheroid = try call.spheroid(unlessNot: 1)
    let start = geometry.shape.vertices[0]
    var sum = geometry.shape.paths(of: .point).reduce(Direction.zero) { $0 + Direction($1[0]) }
    for (a, b) in geometry.shape.paths(of: .line).flatMap(\.segments) {
      sum += (Direction(a) + Direction(b)) * spheroid.line(from: a, to: b).length
    }
    for (a, b) in geometry.shape.paths(of: .polygon).flatMap(\.segments) {
      sum += (Direction(a) + Direction(b) + Direction(start)).normalized * spheroid.area(of: [a, b, start, a])
    }
    return geometry.flat(Shape(point: sum.vertex))
  }
}

extension SpatialArguments {
  /// That of the first argument's system, or its sphere where the flag at a place is false.
  func spheroid(unlessNot place: Int = .max) throws -> Spheroid {
    let spheroid = try Spheroid(srid: geometry().srid)
    return try flag(place, or: true) ? spheroid : spheroid.sphere
  }

  /// As in PostGIS, both the length and the perimeter of a mixed collection are those of its lines and rings together.
  fileprivate func length(of kind: Shape.Kind) throws -> Double {
    let kinds = try geometry().kind == .collection ? [.line, .polygon] : [kind]
    return try kinds.map { try sum(over: $0, spheroid(unlessNot: 1).length) }.reduce(0, +)
  }

  fileprivate func spheroid(at place: Int) throws -> Spheroid {
    try Spheroid(parsing: String(decoding: bytes(place), as: UTF8.self), in: workspace)
  }

  /// Between the places that are nearest on the sphere. Nil where a shape is empty.
  func distance(on spheroid: Spheroid) throws -> Double? {
    let (a, b) = try pair()
    guard let nearest = try Globe.approach(a.shape, b.shape, checking: checkCancellation) else { return nil }
    if spheroid.isSphere || nearest.distance == 0 { return nearest.distance * spheroid.meanRadius }
    return spheroid.line(from: nearest.from, to: nearest.to).length
  }

  /// The gap between the extents settles most pairs that are far apart.
  fileprivate func isWithin(_ metres: Double, on spheroid: Spheroid) throws -> Bool {
    _ = try pair()
    return try (extent(0).gap(to: extent(1)) - 1e-9) * 6.3e6 <= metres && distance(on: spheroid) ?? .nan <= metres
  }

  fileprivate func covers(isSwapped: Bool) throws -> Bool {
    var (outer, inner) = try pair()
    if isSwapped { swap(&outer, &inner) }
    return try !outer.isEmpty && !inner.isEmpty && Globe.covers(outer.shape, inner.shape, checking: checkCancellation)
  }

  /// Computes a shape in a projection that suits some others, and brings it back.
  fileprivate func inPlane(_ shapes: [Geometry], _ work: ([Geometry]) throws -> Geometry) throws -> Geometry {
    let home = try ReferenceSystems.definition(of: shapes[0].srid)
    let plane = Self.projection(for: try Globe.extent(of: Shape(.collection, parts: shapes.map(\.shape))))
    return try PROJ.run { proj in
      let flat = try work(
        shapes.map { try $0.with(proj.transform($0, from: home, to: plane, checking: checkCancellation)) })
      return flat.with(try proj.transform(flat, from: plane, to: home, checking: checkCancellation))
    }
  }

  /// PostGIS's choice: one of equal areas near a pole, a zone of UTM, one of equal areas for a region, or Mercator's for the world.
  private static func projection(for extent: Extent) -> String {
    let world = "+proj=merc +lon_0=0 +k=1 +datum=WGS84"
    guard extent.dimensions > 0 else { return world }
    let corners = (0..<8).map {
      extent.low.replacing(with: extent.high, where: SIMD3<Int64>(1, 2, 4) & Int64($0) .!= 0).normalized
    }
    let centre = corners.reduce(.zero, +).vertex
    let places = corners.map(\.vertex)
    let height = (places.map(\.y).max() ?? 0) - (places.map(\.y).min() ?? 0)
    let width = places.flatMap { a in places.map { abs(Globe.longitude(a.x - $0.x)) } }.max() ?? 0
    func equalAreas(latitude: Double, longitude: Double) -> String {
      "+proj=laea +lat_0=\(latitude) +lon_0=\(longitude) +datum=WGS84"
    }
    guard centre.x.isFinite, centre.y.isFinite else { return world }
    if abs(centre.y) > 70, height < 45 {
      return equalAreas(latitude: centre.y > 0 ? 90 : -90, longitude: centre.y > 0 ? -40 : 0)
    }
    if width < 6 {
      return "+proj=utm +zone=\(min(59, Int((centre.x + 180) / 6)) + 1)\(centre.y < 0 ? " +south" : "") +datum=WGS84"
    }
    let latitude = ((centre.y / 30).rounded(.down) + 0.5) * 30
    let span: Double = abs(latitude) < 30 ? 30 : abs(latitude) < 60 ? 45 : 90
    guard height < 25, width < span else { return world }
    return equalAreas(latitude: latitude, longitude: ((centre.x / span).rounded(.down) + 0.5) * span)
  }
}
