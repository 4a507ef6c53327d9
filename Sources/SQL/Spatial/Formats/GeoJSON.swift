import Glibc
import Values

/// The geometry objects of RFC 7946, with the member `crs` of its forerunner.
struct GeoJSON {
  private var hasZ = false

  private static let malformed = SQLError.spatial("invalid GeoJSON representation")

  /// - Parameter standard: the SRID where the text names none.
  static func read(_ text: String, srid standard: Int32 = ShapeModifier.standardSRID, in workspace: Workspace) throws
    -> Geometry
  {
    // Each of these marks begins a node of the tree. A node takes more memory than what it adds to the shape.
    let nodeCount = text.utf8.count { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: "[") || $0 == UInt8(ascii: ":") }
    try workspace.reserve(bytes: 3 * text.utf8.count + 128 * nodeCount)
    let tree: JSONValue
    do { tree = try JSONValue.parse(text, depthMax: 2 * Shape.depthMax + 8) } catch {
      throw [.outOfMemory, .queryCanceled].contains(error.state) ? error : malformed
    }
    var reader = GeoJSON()
    let shape = try reader.shape(tree)
    var srid = standard
    if case .string(let name)? = tree.member("crs")?.member("properties")?.member("name"), !name.hasSuffix("CRS84") {
      let code = name.split(separator: ":").last.flatMap { Int32($0) }
      srid = code.flatMap { ReferenceSystems.authority(of: $0) == nil ? nil : $0 } ?? 0
    }
    return Geometry(shape: shape, srid: srid, hasZ: reader.hasZ)
  }

  private mutating func shape(_ object: JSONValue) throws -> Shape {
    guard case .string(let name)? = object.member("type"),
      let kind = Shape.Kind.allCases.first(where: { $0.name.lowercased() == name.lowercased() })
    else { throw Self.malformed }
    guard kind == .collection else { return try shape(kind, object.member("coordinates")) }
    return Shape(kind, parts: try Self.elements(object.member("geometries")).map { try shape($0) })
  }

  private mutating func shape(_ kind: Shape.Kind, _ coordinates: JSONValue?) throws -> Shape {
    let elements = try Self.elements(coordinates)
    if let own = kind.ofParts { return Shape(kind, parts: try elements.map { try shape(own, $0) }) }
    switch kind {
    case .point: return elements.isEmpty ? Shape(kind) : Shape(point: try vertex(.array(elements)))
    case .line: return Shape(line: try elements.map { try vertex($0) })
    default:
      let rings = try elements.map { try Self.elements($0).map { try vertex($0) } }
      return Shape(kind, paths: rings.first?.isEmpty == false ? rings.filter { !$0.isEmpty } : [])
    }
  }

  private mutating func vertex(_ position: JSONValue) throws -> Vertex {
    let numbers = try Self.elements(position).prefix(3).map { element in
      switch element {
      case .number(let text), .string(let text): if let number = Double(text) { return number }
      default: break
      }
      throw Self.malformed
    }
    guard numbers.count >= 2 else { throw SQLError.spatial("Too few ordinates in GeoJSON") }
    if numbers.count > 2 { hasZ = true }
    return Vertex(x: numbers[0], y: numbers[1], z: numbers.count > 2 ? numbers[2] : 0)
  }

  private static func elements(_ value: JSONValue?) throws -> [JSONValue] {
    guard case .array(let elements)? = value else { throw malformed }
    return elements
  }

  /// - Parameter options: the sum of 1 for a box, 2 for a short `crs`, 4 for a long one, and 8 for a short one unless it is WGS 84.
  static func text(_ geometry: Geometry, decimals: Int, options: Int, in workspace: Workspace) throws -> String {
    func position(_ vertex: Vertex) -> [Double] { [vertex.x, vertex.y] + (geometry.hasZ ? [vertex.z] : []) }
    func list(_ items: [String]) -> String { "[\(items.joined(separator: ","))]" }
    func coordinates(_ shape: Shape) throws -> String {
      let paths = try shape.paths.map {
        "[\(try $0.text(between: ",", and: "],[", decimals: decimals, in: workspace, position))]"
      }
      return switch shape.kind {
      case .point: paths.first ?? "[]"
      case .line: list(paths)
      case .polygon: list(paths.map { "[\($0)]" })
      default: list(try shape.parts.filter { $0.kind != .point || !$0.isEmpty }.map(coordinates))
      }
    }
    func object(_ shape: Shape, with members: String) throws -> String {
      if shape.parts.contains(where: { $0.kind == .collection }) {
        throw SQLError.spatial("GeoJson: geometry not supported.")
      }
      try workspace.reserve(letters: 48)
      let content =
        try shape.kind == .collection
        ? #""geometries":"# + list(shape.parts.map { try object($0, with: "") })
        : #""coordinates":"# + coordinates(shape)
      return #"{"type":"\#(shape.kind.name)",\#(members)\#(content)}"#
    }
    var members = ""
    if geometry.srid != 0, options & 6 != 0 || options & 8 != 0 && geometry.srid != ShapeModifier.standardSRID {
      let name = try ReferenceSystems.name(of: geometry.srid, isLong: options & 4 != 0)
      members += #""crs":{"type":"name","properties":{"name":"\#(name)"}},"#
    }
    if options & 1 != 0, !geometry.isEmpty || geometry.kind != .collection {
      let (low, high) = geometry.shape.bounds ?? (Vertex(x: 0, y: 0), Vertex(x: 0, y: 0))
      members += #""bbox":\#(list((position(low) + position(high)).map { fixed($0, decimals: decimals) })),"#
    }
    return try object(geometry.shape, with: members)
  }

  /// With exactly so many decimals.
  private static func fixed(_ number: Double, decimals: Int) -> String {
    var text = [CChar](repeating: 0, count: 720)
    let count = withVaList([Int32(min(max(decimals, 0), 400)), number]) { vsnprintf(&text, text.count, "%.*f", $0) }
    return String(decoding: text.prefix(Int(max(0, count))).map(UInt8.init(bitPattern:)), as: UTF8.self)
  }
}

extension JSONValue {
  /// PostGIS takes the names in any case.
  fileprivate func member(_ name: String) -> JSONValue? {
    guard case .object(let members) = self else { return nil }
    return members.last { $0.name.lowercased() == name }?.value
  }
}
