import CMaps
import Expressions
import Values

/// Transformations between reference systems, and what clients ask about the extension.
extension Section {
  mutating func defineSystems() {
    function("st_transform(geometry, int) geometry") { try $0.geometry().transformed(to: $0.srid(1), $0) }
    function("st_transform(geometry, to_proj text) geometry") { call in
      try call.transformed(
        from: ReferenceSystems.definition(of: call.geometry().srid), to: ReferenceSystems.definition(of: call.text(1)))
    }
    function("st_transform(geometry, from_proj text, to_proj text) geometry") { call in
      try call.transformed(
        from: ReferenceSystems.definition(of: call.text(1)), to: ReferenceSystems.definition(of: call.text(2)))
    }
    function("st_transform(geometry, from_proj text, to_srid int) geometry") { call in
      let srid = try call.srid(2)
      return try call.transformed(
        from: ReferenceSystems.definition(of: call.text(1)), to: ReferenceSystems.definition(of: srid), srid: srid)
    }
    rows(
      "apus_reference_systems() record", columns: "srid int, auth_name text, auth_srid int, srtext text, proj4text text"
    ) {
      try ReferenceSystems.rows(checking: $0.checkCancellation)
    }
    function("apus_has_reference_system(int) bool") { ReferenceSystems.authority(of: try $0.srid(0)) != nil }
    function("postgis_typmod_type(int) text") { try $0.modifier()?.word ?? "Geometry" }
    function("postgis_typmod_srid(int) int") { Int(try $0.modifier()?.srid ?? 0) }
    function("postgis_typmod_dims(int) int") { try $0.modifier().map { 2 + ($0.hasZ ? 1 : 0) + ($0.hasM ? 1 : 0) } }

    let version = Extension.postgis.version
    let geos = String(cString: GEOSversion())
    let proj = "\(PROJ_VERSION_MAJOR).\(PROJ_VERSION_MINOR).\(PROJ_VERSION_PATCH)"
    function("postgis_version() text") { _ in "\(version.dropLast(2)) USE_GEOS=1 USE_PROJ=1 USE_STATS=1" }
    function("postgis_$() text", for: "lib_version scripts_installed scripts_released") { _ in version }
    function("postgis_geos_version() text") { _ in geos }
    function("postgis_proj_version() text") { _ in proj }
    function("postgis_full_version() text") { _ in #"POSTGIS="\#(version)" [EXTENSION] GEOS="\#(geos)" PROJ="\#(proj)""#
    }
  }
}

extension SpatialArguments {
  fileprivate func modifier() throws -> ShapeModifier? {
    try integer(0) < 0 ? nil : ShapeModifier(typmod: Int32(integer(0)))
  }

  fileprivate func transformed(_ given: Geometry? = nil, from source: String, to target: String, srid: Int32 = 0) throws
    -> Geometry
  {
    var geometry = try given ?? self.geometry()
    geometry.shape = try PROJ.run { try $0.transform(geometry, from: source, to: target, checking: checkCancellation) }
    geometry.srid = srid
    return geometry
  }
}

extension Geometry {
  func transformed(to target: Int32, _ call: SpatialArguments) throws -> Geometry {
    guard target != 0 else { throw SQLError.spatial("ST_Transform: 0 is an invalid target SRID") }
    guard srid != 0 else { throw SQLError.spatial("ST_Transform: Input geometry has unknown (0) SRID") }
    if srid == target { return self }
    return try call.transformed(
      self, from: ReferenceSystems.definition(of: srid), to: ReferenceSystems.definition(of: target), srid: target)
  }
}
