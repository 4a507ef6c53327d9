import Values

/// Reads well-known text, also with PostGIS's `SRID=4326;` before it.
struct WKTReader {
  private var scanner: ShapeScanner
  private let workspace: Workspace
  /// What a mark has said, or the first vertex.
  private var dimensions: (hasZ: Bool, hasM: Bool)?

  private static let mixed = SQLError.spatial("can not mix dimensionality in a geometry")
  /// A name is tried before those that it begins with.
  private static let names = Shape.Kind.allCases.reversed().map { ($0, $0.name.uppercased()) }

  /// - Parameter takesAnyFormat: also WKB in hexadecimal digits, and GeoJSON, as the input of the types does.
  static func read(_ text: String, takesAnyFormat: Bool = false, in workspace: Workspace) throws -> Geometry {
    var reader = WKTReader(scanner: try ShapeScanner(text, in: workspace), workspace: workspace)
    var srid: Int32?
    if reader.scanner.take("SRID=") {
      guard let number = Int(reader.scanner.token()), reader.scanner.take(";") else { throw reader.malformed }
      srid = ShapeModifier.srid(number)
    }
    var geometry: Geometry
    switch reader.scanner.rest.first {
    case UInt8(ascii: "0") where takesAnyFormat:
      geometry = try WKBReader.read(try Hex.bytes(reader.scanner.rest)[...], in: workspace)
    case UInt8(ascii: "{") where takesAnyFormat && srid == nil:
      geometry = try GeoJSON.read(text, srid: 0, in: workspace)
    default:
      let shape = try reader.tagged(depth: 1)
      guard reader.scanner.next == nil else { throw reader.malformed }
      geometry = Geometry(shape: shape, hasZ: reader.dimensions?.hasZ ?? false, hasM: reader.dimensions?.hasM ?? false)
      try geometry.requireWellFormed()
    }
    geometry.srid = srid ?? geometry.srid
    return geometry
  }

  private var malformed: SQLError {
    .spatial("parse error - invalid geometry", hint: "\"\(scanner.recent)\" <-- parse error")
  }

  private mutating func tagged(depth: Int) throws -> Shape {
    guard depth <= Shape.depthMax else { throw SQLError.tooDeep }
    guard let (kind, _) = Self.names.first(where: { scanner.take($1) }) else {
      throw ShapeModifier.refusedKinds.first { scanner.take($0) }.map(SQLError.refusedKind) ?? malformed
    }
    let hasZ = scanner.take("Z")
    let hasM = scanner.take("M")
    if hasZ || hasM {
      guard dimensions ?? (hasZ, hasM) == (hasZ, hasM) else { throw Self.mixed }
      dimensions = (hasZ, hasM)
    }
    return try body(kind, depth: depth)
  }

  private mutating func body(_ kind: Shape.Kind, depth: Int) throws -> Shape {
    try workspace.reserve(parts: 1)
    if scanner.take("EMPTY") { return Shape(kind) }
    switch kind {
    case .point, .line:
      let path = try list { try $0.vertex() }
      guard kind == .line || path.count == 1 else { throw malformed }
      return Shape(kind, paths: [path])
    case .polygon: return Shape(kind, paths: try list { try $0.ring() })
    default:
      let parts = try list { reader in
        guard let own = kind.ofParts else { return try reader.tagged(depth: depth + 1) }
        let isBare = own == .point && ![0x28, 0x45, 0x65].contains(reader.scanner.next)
        guard isBare else { return try reader.body(own, depth: depth + 1) }
        try reader.workspace.reserve(parts: 1)
        return Shape(point: try reader.vertex())
      }
      return Shape(kind, parts: parts)
    }
  }

  private mutating func ring() throws -> Path {
    try workspace.reserve(parts: 1)
    return try list { try $0.vertex() }
  }

  private mutating func list<Element>(_ element: (inout WKTReader) throws -> Element) throws -> [Element] {
    guard scanner.take("(") else { throw malformed }
    var elements = [try element(&self)]
    while scanner.take(",") { elements.append(try element(&self)) }
    guard scanner.take(")") else { throw malformed }
    return elements
  }

  private mutating func vertex() throws -> Vertex {
    try workspace.reserve(vertices: 1)
    guard let x = scanner.number(), let y = scanner.number() else { throw malformed }
    var more: [Double] = []
    while more.count < 2, let number = scanner.number() { more.append(number) }
    let (hasZ, hasM) = dimensions ?? (more.count > 0, more.count > 1)
    dimensions = (hasZ, hasM)
    guard more.count == (hasZ ? 1 : 0) + (hasM ? 1 : 0) else { throw Self.mixed }
    return Vertex(x: x, y: y, z: hasZ ? more[0] : 0, m: hasM ? more[more.count - 1] : 0)
  }
}

struct WKTWriter {
  let geometry: Geometry
  let decimals: Int
  /// PostGIS's form: with the SRID, and without the mark `Z`.
  let isExtended: Bool
  let workspace: Workspace

  func text() throws -> String {
    try (isExtended && geometry.srid != 0 ? "SRID=\(geometry.srid);" : "") + tagged(geometry.shape)
  }

  private func tagged(_ shape: Shape) throws -> String {
    let letters = (geometry.hasZ ? "Z" : "") + (geometry.hasM ? "M" : "")
    let mark = isExtended ? (letters == "M" ? "M" : "") : letters.isEmpty ? "" : " \(letters) "
    let rest = try body(shape)
    return shape.kind.name.uppercased() + mark + (rest == "EMPTY" && mark.last != " " ? " " : "") + rest
  }

  private func body(_ shape: Shape) throws -> String {
    if shape.paths.isEmpty, shape.parts.isEmpty { return "EMPTY" }
    let items: [String] =
      switch shape.kind {
      case .point, .line: [try text(of: shape.paths[0])]
      case .polygon: try shape.paths.map { "(\(try text(of: $0)))" }
      case .multiPoint where isExtended: try shape.parts.map { try $0.paths.first.map(text) ?? "EMPTY" }
      case .collection: try shape.parts.map(tagged)
      default: try shape.parts.map(body)
      }
    return "(\(items.joined(separator: ",")))"
  }

  private func text(of path: Path) throws -> String {
    try path.text(between: " ", and: ",", decimals: decimals, in: workspace, geometry.coordinates)
  }
}

extension Path {
  func text(
    between inner: String, and outer: String, decimals: Int, in workspace: Workspace,
    _ coordinates: (Vertex) -> [Double]
  ) throws -> String {
    var text = ""
    for vertex in self {
      let position = coordinates(vertex).map { $0.text(decimals: decimals) }.joined(separator: inner)
      try workspace.reserve(letters: position.utf8.count + outer.utf8.count)
      if !text.isEmpty { text += outer }
      text += position
    }
    return text
  }
}
