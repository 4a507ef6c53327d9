import CMaps
import Synchronization
import Values

/// The coordinate reference systems in PROJ's database, by their SRIDs: the codes of EPSG, and those of ESRI that EPSG does not use.
enum ReferenceSystems {
  /// The number that web maps gave to EPSG's 3857 before it had one.
  private static let webMercator: Int32 = 900_913

  private static let authorities: [Int32: String] = PROJ.run { proj in
    var found: [Int32: String] = [webMercator: "spatialreferencing.org"]
    for authority in ["ESRI", "EPSG"] {
      guard let codes = proj_get_codes_from_database(proj.context, authority, PJ_TYPE_CRS, 1) else { continue }
      defer { proj_string_list_destroy(codes) }
      for code in sequence(first: codes, next: { $0 + 1 }).lazy.map(\.pointee).prefix(while: { $0 != nil }) {
        if let srid = code.flatMap({ Int32(String(cString: $0)) }), srid < 999_000 { found[srid] = authority }
      }
    }
    return found
  }

  private static let keptRows = Mutex<[Row]?>(nil)

  /// Nil for an unknown SRID.
  static func authority(of srid: Int32) -> String? { srid == ShapeModifier.standardSRID ? "EPSG" : authorities[srid] }

  static func name(of srid: Int32, isLong: Bool = false) throws -> String {
    guard let authority = authority(of: srid) else {
      throw SQLError(
        .featureNotSupported, "SRID \(srid) is not in the database of PROJ",
        hint: "Rows that are added to spatial_ref_sys define no system. Give its PROJ string to ST_Transform.")
    }
    return isLong ? "urn:ogc:def:crs:\(authority)::\(srid)" : "\(authority):\(srid)"
  }

  /// What PROJ takes for the system.
  static func definition(of srid: Int32) throws -> String { try name(of: srid == webMercator ? 3857 : srid) }

  /// The rows of `spatial_ref_sys`. They take seconds to make, so the process keeps them.
  static func rows(checking checkCancellation: () throws -> Void) throws -> [Row] {
    if let rows = keptRows.withLock({ $0 }) { return rows }
    let rows = try PROJ.run { proj in
      try authorities.sorted { $0.key < $1.key }.map { srid, authority -> Row in
        try checkCancellation()
        return [.int4(srid), .text(authority), .int4(srid)] + proj.texts(of: try definition(of: srid)).map { .text($0) }
      }
    }
    keptRows.withLock { $0 = rows }
    return rows
  }

  /// The parameters of a PROJ string that name no file.
  private static let harmless: Set<Substring> = Set(
    """
    proj datum ellps a b f rf R es e units to_meter vunits zone south lat_0 lat_1 lat_2 lat_ts lon_0 lon_1 lon_2 lonc alpha gamma k k_0 \
    x_0 y_0 h pm axis towgs84 no_defs wktext type no_uoff over lon_wrap R_A sweep approx
    """.split(separator: " "))

  /// A user's text for a system, if it is `AUTHORITY:code` or a PROJ string that can make PROJ open no file.
  static func definition(of text: String) throws -> String {
    let code = text.uppercased().split(separator: ":")
    if code.count == 2, ["EPSG", "ESRI"].contains(code[0]), let number = Int32(code[1]) {
      return "\(code[0]):\(number)"
    }
    let parameters = text.split(whereSeparator: \.isWhitespace)
    let isPlain = parameters.allSatisfy { parameter in
      let sides = parameter.dropFirst().split(separator: "=", omittingEmptySubsequences: false)
      let isWord = sides.dropFirst().joined().allSatisfy {
        $0.isASCII && ($0.isLetter || $0.isNumber || "._,-+".contains($0))
      }
      return parameter == "+nadgrids=@null"
        || parameter.first == "+" && sides.count <= 2 && harmless.contains(sides[0]) && isWord
    }
    guard isPlain, parameters.contains(where: { $0.hasPrefix("+proj=") }) else {
      throw SQLError(
        .featureNotSupported, "this definition of a reference system is not supported",
        hint: "Give a code such as EPSG:4326, or a PROJ string without files and steps.")
    }
    return parameters.joined(separator: " ")
  }
}

/// A context of the library PROJ with the transformations that it has made. One thread uses it at a time.
final class PROJ: @unchecked Sendable {
  let context: OpaquePointer?
  private var transformations: [[String]: OpaquePointer] = [:]

  private static let idle = Mutex<[PROJ]>([])
  private static let transformationsMax = 64

  private init() {
    context = proj_context_create()
    proj_context_set_enable_network(context, 0)
    proj_log_func(context, nil) { _, _, _ in }
  }

  static func run<Result>(_ work: (PROJ) throws -> Result) rethrows -> Result {
    let proj = idle.withLock { $0.popLast() } ?? PROJ()
    defer { idle.withLock { $0.append(proj) } }
    return try work(proj)
  }

  /// Its WKT and its PROJ string. Each is empty where the format cannot express the system.
  fileprivate func texts(of definition: String) -> [String] {
    let system = proj_create(context, definition)
    defer { proj_destroy(system) }
    let wkt = "MULTILINE=NO".withCString {
      proj_as_wkt(context, system, PJ_WKT1_GDAL, [$0, nil]).map(String.init(cString:))
    }
    let parameters = proj_as_proj_string(context, system, PJ_PROJ_4, nil).map(String.init(cString:)) ?? ""
    return [wkt ?? "", parameters.split(separator: " ").filter { $0 != "+type=crs" }.map { $0 + " " }.joined()]
  }

  /// Nil for a system that is not in degrees.
  func axes(of definition: String) -> (major: Double, minor: Double)? {
    let system = proj_create(context, definition)
    defer { proj_destroy(system) }
    guard [PJ_TYPE_GEOGRAPHIC_2D_CRS, PJ_TYPE_GEOGRAPHIC_3D_CRS].contains(proj_get_type(system)),
      let ellipsoid = proj_get_ellipsoid(context, system)
    else { return nil }
    defer { proj_destroy(ellipsoid) }
    var major = 0.0
    var minor = 0.0
    return proj_ellipsoid_get_parameters(context, ellipsoid, &major, &minor, nil, nil) == 0 ? nil : (major, minor)
  }

  /// Both systems have the longitude or the easting first.
  func transform(
    _ geometry: Geometry, from source: String, to target: String, checking checkCancellation: () throws -> Void
  ) throws
    -> Shape
  {
    let operation = try transformation(from: source, to: target)
    return try geometry.shape.mapVertices { vertex in
      try checkCancellation()
      proj_errno_reset(operation)
      // Infinity says that the time of the measurement is unknown. With any other, a datum that moves with its plate adds the drift.
      let moved = proj_trans(operation, PJ_FWD, proj_coord(vertex.x, vertex.y, vertex.z, .infinity)).xyz
      let code = proj_errno(operation)
      guard code == 0 else {
        throw SQLError.spatial(
          "transform: \(proj_context_errno_string(context, code).map(String.init(cString:)) ?? "") (\(code))")
      }
      return Vertex(x: moved.x, y: moved.y, z: geometry.hasZ ? moved.z : 0, m: vertex.m)
    }
  }

  private func transformation(from source: String, to target: String) throws -> OpaquePointer {
    if let known = transformations[[source, target]] { return known }
    let plain = proj_create_crs_to_crs(context, source, target, nil)
    defer { proj_destroy(plain) }
    guard plain != nil, let made = proj_normalize_for_visualization(context, plain) else {
      throw SQLError.spatial("could not form projection from '\(source)' to '\(target)'")
    }
    if transformations.count >= Self.transformationsMax { proj_destroy(transformations.popFirst()?.value) }
    transformations[[source, target]] = made
    return made
  }
}
