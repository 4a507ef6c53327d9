import CMaps
import Expressions
import Values

extension Section {
  private typealias Predicate = @Sendable (OpaquePointer?, OpaquePointer?, OpaquePointer?) -> CChar

  mutating func defineRelations() {
    function("st_intersects($, $) bool", for: "geometry text") { try $0.intersects() }
    function("st_disjoint(geometry, geometry) bool") { call in
      let (a, b) = try call.pair()
      return try !call.extent(0).meets(call.extent(1)) || call.ask(a, b) { GEOSDisjoint_r($0, $1, $2) }
    }
    function("st_contains(geometry, geometry) bool") { try $0.holds(isSwapped: false, needsInterior: true) }
    function("st_within(geometry, geometry) bool") { try $0.holds(isSwapped: true, needsInterior: true) }
    function("st_covers($, $) bool", for: "geometry text") { try $0.holds(isSwapped: false, needsInterior: false) }
    function("st_coveredby($, $) bool", for: "geometry text") { try $0.holds(isSwapped: true, needsInterior: false) }
    relation("crosses") { GEOSCrosses_r($0, $1, $2) }
    relation("overlaps") { GEOSOverlaps_r($0, $1, $2) }
    relation("touches") { GEOSTouches_r($0, $1, $2) }
    function("st_containsproperly(geometry, geometry) bool") { call in
      let (a, b) = try call.pair()
      return try call.extent(0).contains(call.extent(1))
        && call.ask(a, b) { GEOSRelatePattern_r($0, $1, $2, "T**FF*FF*") }
    }
    function("st_equals(geometry, geometry) bool") { call in
      let (a, b) = try call.pair()
      if a.isEmpty && b.isEmpty || call.arguments[0].isIdentical(to: call.arguments[1]) { return true }
      return try call.extent(0) == call.extent(1) && call.ask(a, b) { GEOSEquals_r($0, $1, $2) }
    }
    function("st_orderingequals(geometry, geometry) bool") { try $0.bytes(0) == $0.bytes(1) }
    function("st_relate($) text", for: "geometry,geometry geometry,geometry,int") { call in
      let (a, b) = try call.pair()
      let rule = Int32(try call.integer(2, or: 1))
      return try GEOS.run(call.context) {
        try $0.text(GEOSRelateBoundaryNodeRule_r($0.context, $0.handle(a), $0.handle(b), rule))
      }
    }
    function("st_relate(geometry, geometry, text) bool") { call in
      let (a, b) = try call.pair()
      let pattern = try call.text(2).uppercased()
      return try call.ask(a, b) { GEOSRelatePattern_r($0, $1, $2, pattern) }
    }
    function("st_relatematch(text, text) bool") { call in
      let texts = try [call.text(0), call.text(1)]
      guard texts.allSatisfy({ $0.utf8.count == 9 }) else {
        throw SQLError.spatial("a matrix and a pattern must have 9 letters")
      }
      return try GEOS.run(call.context) { try $0.truth(GEOSRelatePatternMatch_r($0.context, texts[0], texts[1])) }
    }
    defineValidity()
  }

  /// One that holds only where the extents meet.
  private mutating func relation(_ name: String, _ predicate: @escaping Predicate) {
    function("st_\(name)(geometry, geometry) bool") { call in
      let (a, b) = try call.pair()
      return try call.extent(0).meets(call.extent(1)) && call.ask(a, b, predicate)
    }
  }

  private mutating func defineValidity() {
    function("st_isvalid(geometry) bool") { call in
      let wkb = try GEOS.bytes(of: call.geometry(), isOnlyChecked: true, in: call.workspace)
      return try GEOS.run(call.context) { geos in
        try (try? geos.handle(wkb: wkb)).map { try geos.truth(GEOSisValid_r(geos.context, $0)) } ?? false
      }
    }
    function("st_isvalidreason(geometry) text") { call in
      try GEOS.run(call.context) {
        try $0.text(GEOSisValidReason_r($0.context, $0.handle(call.geometry(), isOnlyChecked: true)))
      }
    }
    function("st_issimple(geometry) bool") { call in
      try call.geometry().isEmpty
        || GEOS.run(call.context) { try $0.truth(GEOSisSimple_r($0.context, $0.handle(call.geometry()))) }
    }
    function("st_isring(geometry) bool") { call in
      try !call.geometry().isEmpty
        && GEOS.run(call.context) { try $0.truth(GEOSisRing_r($0.context, $0.handle(call.line()))) }
    }
  }
}

extension SpatialArguments {
  fileprivate func ask(
    _ a: Geometry, _ b: Geometry, _ predicate: (OpaquePointer?, OpaquePointer?, OpaquePointer?) -> CChar
  ) throws -> Bool {
    try GEOS.run(context) { try $0.truth(predicate($0.context, $0.handle(a), $0.handle(b))) }
  }

  /// Where each of some points lies in some polygons, which may be invalid. Nil for other shapes.
  private func locations(of points: Geometry, in polygons: Geometry) throws -> [Plane.Location]? {
    guard [.point, .multiPoint].contains(points.kind), [.polygon, .multiPolygon].contains(polygons.kind) else {
      return nil
    }
    return try points.shape.vertices.map { point in
      try checkCancellation()
      return Plane.location(of: point, in: polygons.shape)
    }
  }

  fileprivate func intersects() throws -> Bool {
    let (a, b) = try pair()
    guard try extent(0).meets(extent(1)) else { return false }
    if let found = try locations(of: a, in: b) ?? locations(of: b, in: a) { return found.contains { $0 != .outside } }
    return try ask(a, b) { GEOSIntersects_r($0, $1, $2) }
  }

  /// Whether no place of one shape lies outside the other.
  /// - Parameter needsInterior: whether also some place has to lie off its boundary.
  fileprivate func holds(isSwapped: Bool, needsInterior: Bool) throws -> Bool {
    var (outer, inner) = try pair()
    if isSwapped { swap(&outer, &inner) }
    guard try extent(isSwapped ? 1 : 0).contains(extent(isSwapped ? 0 : 1)) else { return false }
    if let found = try locations(of: inner, in: outer) {
      return !found.contains(.outside) && (!needsInterior || found.contains(.inside))
    }
    return try ask(outer, inner) {
      needsInterior ? GEOSContains_r($0, $1, $2) : GEOSRelatePattern_r($0, $1, $2, "******FF*")
    }
  }
}
