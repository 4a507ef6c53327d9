import CMaps
import Synchronization
import Values

/// The figure of the Earth, and lengths and areas on it by PROJ's geodesics. Vertices are in degrees, and lengths in metres.
struct Spheroid {
  private var name = ""
  private let major: Double
  private let flattening: Double
  private var geodesic = geod_geodesic()

  static let wgs84 = Spheroid(major: 6_378_137, flattening: 1 / 298.257223563)
  private static let known = Mutex<[Int32: Spheroid]>([0: wgs84, ShapeModifier.standardSRID: wgs84])

  init(major: Double, flattening: Double) {
    self.major = major
    self.flattening = flattening
    geod_init(&geodesic, major, flattening)
  }

  /// - Throws: 22023 for a system that is not in degrees.
  init(srid: Int32) throws {
    if let found = Self.known.withLock({ $0[srid] }) {
      self = found
      return
    }
    let definition = try ReferenceSystems.definition(of: srid)
    guard let (major, minor) = PROJ.run({ $0.axes(of: definition) }) else {
      throw SQLError(.invalidParameterValue, "Only lon/lat coordinate systems are supported in geography.")
    }
    self.init(major: major, flattening: (major - minor) / major)
    Self.known.withLock { [self] in $0[srid] = self }
  }

  /// Reads `SPHEROID["WGS 84",6378137,298.257223563]`, also with round brackets.
  init(parsing text: String, in workspace: Workspace) throws {
    var scanner = try ShapeScanner(text, in: workspace)
    guard scanner.take("SPHEROID"), scanner.take("[") || scanner.take("("), scanner.take("\""),
      let name = scanner.text(before: "\""),
      scanner.take(","), let major = scanner.number(), scanner.take(","), let inverse = scanner.number()
    else { throw SQLError.spatial("SPHEROID parser - couldnt parse the spheroid") }
    self.init(major: major, flattening: 1 / inverse)
    self.name = name
  }

  var text: String { #"SPHEROID("\#(name)",\#(major.text(decimals: 9)),\#((1 / flattening).text(decimals: 12)))"# }

  var meanRadius: Double { (2 * major + major * (1 - flattening)) / 3 }
  var sphere: Spheroid { Spheroid(major: meanRadius, flattening: 0) }
  var isSphere: Bool { flattening == 0 }

  /// The azimuth is in degrees from the north.
  func line(from a: Vertex, to b: Vertex) -> (length: Double, azimuth: Double) {
    var length = 0.0
    var azimuth = 0.0
    withUnsafePointer(to: geodesic) { geod_inverse($0, a.y, a.x, b.y, b.x, &length, &azimuth, nil) }
    return (length, azimuth)
  }

  func moved(_ start: Vertex, by length: Double, azimuth: Double) -> Vertex {
    var latitude = 0.0
    var longitude = 0.0
    withUnsafePointer(to: geodesic) { geod_direct($0, start.y, start.x, azimuth, length, &latitude, &longitude, nil) }
    return Vertex(x: longitude, y: latitude)
  }

  /// With the differences in height.
  func length(of path: Path) -> Double {
    path.segments.reduce(0) { sum, ends in
      let along = line(from: ends.0, to: ends.1).length
      return sum + (along * along + (ends.1.z - ends.0.z) * (ends.1.z - ends.0.z)).squareRoot()
    }
  }

  func area(of ring: Path) -> Double {
    var latitudes = ring.dropLast().map(\.y)
    var longitudes = ring.dropLast().map(\.x)
    var area = 0.0
    withUnsafePointer(to: geodesic) { geod_polygonarea($0, &latitudes, &longitudes, Int32(ring.count - 1), &area, nil) }
    return abs(area)
  }
}
