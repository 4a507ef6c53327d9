import Values

/// Writes GML 2, GML 3 and KML. All have the same structure, with other names for its elements.
struct MarkupWriter {
  enum Format { case gml2, gml3, kml }

  let format: Format
  let geometry: Geometry
  let decimals: Int
  /// Of each element's name, without its colon.
  let prefix: String
  let workspace: Workspace

  func text(system: String?) throws -> String {
    try element(geometry.shape, attributes: system.map { #" srsName="\#($0)""# } ?? "")
  }

  private func tag(_ name: String, _ attributes: String = "", _ content: String) throws -> String {
    try workspace.reserve(letters: 2 * (prefix.utf8.count + name.utf8.count + 3) + attributes.utf8.count)
    let full = prefix.isEmpty ? name : prefix + ":" + name
    return content.isEmpty ? "<\(full)\(attributes)/>" : "<\(full)\(attributes)>\(content)</\(full)>"
  }

  private func positions(_ path: Path, isPoint: Bool = false) throws -> String {
    let list = try path.text(between: format == .gml3 ? " " : ",", and: " ", decimals: decimals, in: workspace) {
      [$0.x, $0.y] + (geometry.hasZ ? [$0.z] : [])
    }
    guard format == .gml3 else { return try tag("coordinates", "", list) }
    return try tag(isPoint ? "pos" : "posList", #" srsDimension="\#(geometry.hasZ ? 3 : 2)""#, list)
  }

  private func element(_ shape: Shape, attributes: String) throws -> String {
    switch shape.kind {
    case .line where format == .gml3:
      return try tag(
        "Curve", attributes,
        shape.paths.map { try tag("segments", "", tag("LineStringSegment", "", positions($0))) }.joined())
    case .point, .line:
      return try tag(shape.kind.name, attributes, shape.paths.map { try positions($0, isPoint: true) }.joined())
    case .polygon:
      let names = format == .gml3 ? ["exterior", "interior"] : ["outerBoundaryIs", "innerBoundaryIs"]
      let rings = try shape.paths.enumerated().map {
        try tag(names[min($0, 1)], "", tag("LinearRing", "", positions($1)))
      }
      return try tag("Polygon", attributes, rings.joined())
    default:
      let (name, member) = names(ofCollection: shape.kind)
      let parts = try shape.parts.map { try element($0, attributes: "") }
      return try tag(name, attributes, parts.map { format == .kml ? $0 : try tag(member, "", $0) }.joined())
    }
  }

  private func names(ofCollection kind: Shape.Kind) -> (String, member: String) {
    switch (kind, format) {
    case (.collection, _), (_, .kml): ("MultiGeometry", "geometryMember")
    case (.multiPoint, _): (kind.name, "pointMember")
    case (.multiLine, .gml3): ("MultiCurve", "curveMember")
    case (.multiLine, _): (kind.name, "lineStringMember")
    case (_, .gml3): ("MultiSurface", "surfaceMember")
    default: (kind.name, "polygonMember")
    }
  }
}

extension Shape {
  /// The attributes of SVG's points, and the data of its paths. Its y axis points down.
  func svg(isRelative: Bool, decimals: Int, in workspace: Workspace) throws -> String {
    if kind.hasParts {
      let mark = kind == .collection ? ";" : kind == .multiPoint ? "," : " "
      return try parts.map { try $0.svg(isRelative: isRelative, decimals: decimals, in: workspace) }.joined(
        separator: mark)
    }
    return try paths.map { path in
      if kind == .point {
        try workspace.reserve(letters: 64)
        let centre = isRelative ? "" : "c"
        return
          #"\#(centre)x="\#(path[0].x.text(decimals: decimals))" \#(centre)y="\#((-path[0].y).text(decimals: decimals))""#
      }
      var stops = kind == .polygon && path.count > 1 ? Array(path.dropLast()) : path
      if isRelative {
        // Steps between the rounded places, so that their errors do not add up.
        let factor = (0..<min(decimals, 15)).reduce(1.0) { product, _ in product * 10 }
        let rounded = stops.map { Vertex(x: ($0.x * factor).rounded() / factor, y: ($0.y * factor).rounded() / factor) }
        stops = [rounded[0]] + rounded.segments.map { Vertex(x: $1.x - $0.x, y: $1.y - $0.y) }
      }
      let texts = try [[stops[0]], Array(stops.dropFirst())].map { (piece: Path) in
        try piece.text(between: " ", and: " ", decimals: decimals, in: workspace) { [$0.x, -$0.y] }
      }
      let rest = stops.count > 1 ? (isRelative ? " l " : " L ") + texts[1] : ""
      return "M " + texts[0] + rest + (kind == .line ? "" : isRelative ? " z" : " Z")
    }.joined(separator: " ")
  }
}

/// A cell of the globe as a text: each letter halves the longitudes and the latitudes in turn, five times in all.
enum Geohash {
  private static let letters = Array("0123456789bcdefghjkmnpqrstuvwxyz")
  private static let world = Bounds(Vertex(x: -180, y: -90), Vertex(x: 180, y: 90), srid: 0)

  /// - Parameter length: 0 for the longest text whose cell holds the box.
  static func text(of box: Bounds, length: Int) throws -> String {
    guard box.low.x >= -180, box.high.x <= 180, box.low.y >= -90, box.high.y <= 90 else {
      throw SQLError.spatial("Geohash requires inputs in decimal degrees")
    }
    guard length <= 1_000 else { throw SQLError(.programLimitExceeded, "a geohash has at most 1000 letters") }
    let centre = box.low.toward(box.high, by: 0.5)
    let isWhole = length > 0 || box.low.isAt(box.high)
    var cell = world
    var code = 0
    var text = ""
    for bit in 0..<5 * (length > 0 ? length : 20) {
      let axis = bit % 2 == 0 ? \Vertex.x : \Vertex.y
      let middle = (cell.low[keyPath: axis] + cell.high[keyPath: axis]) / 2
      guard isWhole || box.low[keyPath: axis] > middle || box.high[keyPath: axis] < middle else { break }
      let isUpper = centre[keyPath: axis] >= middle
      if isUpper { cell.low[keyPath: axis] = middle } else { cell.high[keyPath: axis] = middle }
      code = (code << 1 | (isUpper ? 1 : 0)) & 31
      if bit % 5 == 4 { text.append(letters[code]) }
    }
    return text
  }

  static func cell(_ text: some StringProtocol) throws -> Bounds {
    var cell = world
    for (place, letter) in text.lowercased().enumerated() {
      guard let code = letters.firstIndex(of: letter) else {
        throw SQLError.spatial("Invalid character '\(letter)' in a geohash")
      }
      for bit in 0..<5 {
        let axis = (place + bit) % 2 == 0 ? \Vertex.x : \Vertex.y
        let middle = (cell.low[keyPath: axis] + cell.high[keyPath: axis]) / 2
        if code >> (4 - bit) & 1 == 1 { cell.low[keyPath: axis] = middle } else { cell.high[keyPath: axis] = middle }
      }
    }
    return cell
  }
}
