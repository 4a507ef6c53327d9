import Expressions
import Values

/// The module `Values` calls this by its name in the program (`linkedSpatialFormats`).
@_silgen_name("apus_linked_spatial_formats")
package func makeFormats() -> any SpatialFormats { Formats() }

struct Formats: SpatialFormats {
  func parse(_ text: String, as kind: TypeKind) throws(SQLError) -> [UInt8] {
    let workspace = Workspace()
    return try typed {
      switch kind {
      case .geometry, .geography:
        try WKTReader.read(text, takesAnyFormat: true, in: workspace).held(as: kind, in: workspace)
      case .spheroid: Array(try Spheroid(parsing: text, in: workspace).text.utf8)
      case .cube: try Cube(parsing: text, in: workspace).held
      case .box: try Box(parsing: text, in: workspace).held
      case .polygon: try Polygon(parsing: text, in: workspace).held
      default: try Bounds(parsing: text, as: kind, in: workspace).held(as: kind)
      }
    }
  }

  func text(_ held: [UInt8], as kind: TypeKind, settings: FormatSettings) -> [UInt8] {
    func corner(_ numbers: [Double], between mark: String) -> String {
      "(\(numbers.map { TextFormat.text(.float8($0), as: .float8, settings: settings) }.joined(separator: mark)))"
    }
    let corners: [String]
    switch kind {
    case .geometry, .geography: return Hex.text(HeldShape(held)?.ewkb ?? [])
    case .spheroid: return held
    case .cube:
      let cube = Cube(held: held)
      corners = (cube.isPoint ? [cube.first] : [cube.first, cube.second]).map { corner($0, between: ", ") }
    case .polygon:
      let points = Polygon(held: held).points.lazy.map { corner([$0.x, $0.y], between: ",") }
      corners = ["(\(points.joined(separator: ",")))"]
    case .box: corners = [Box(held: held).high, Box(held: held).low].map { corner([$0.x, $0.y], between: ",") }
    default:
      let box = Bounds(held: held)
      let list = [box.low, box.high].map {
        [$0.x, $0.y, $0.z].prefix(kind == .box3d ? 3 : 2).map { $0.text(decimals: 15) }.joined(separator: " ")
      }.joined(separator: ",")
      corners = ["BOX\(kind == .box3d ? "3D" : "")(\(list))"]
    }
    return Array(corners.joined(separator: ",").utf8)
  }

  func parse(binary bytes: [UInt8], as kind: TypeKind) throws(SQLError) -> [UInt8] {
    let workspace = Workspace()
    switch kind {
    case .geometry, .geography:
      return try typed { try Geometry(wkb: bytes, in: workspace).held(as: kind, in: workspace) }
    case .box where bytes.count == 32: return Box(Box(held: bytes).high, Box(held: bytes).low).held
    case .cube: if let cube = Cube(binary: bytes) { return cube.held }
    case .polygon where bytes.count > 4 && Polygon(held: bytes).held == bytes: return bytes
    case .box2d, .box3d, .spheroid: return try parse(try TextFormat.utf8Text(bytes[...]), as: kind)
    default: break
    }
    throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format")
  }

  /// The types that PostGIS has no binary format for are sent as their texts.
  func binary(_ held: [UInt8], as kind: TypeKind) -> [UInt8] {
    switch kind {
    case .geometry, .geography: Array(HeldShape(held)?.ewkb ?? [])
    case .box, .polygon: held
    case .cube: Cube(held: held).binary
    default: text(held, as: kind, settings: .standard)
    }
  }

  func fitted(_ held: [UInt8], as kind: TypeKind, to column: ShapeModifier) throws(SQLError) -> [UInt8] {
    try typed {
      let workspace = Workspace()
      let given = try Geometry(held: held, in: workspace)
      var own = given
      // Some formats cannot tell these two apart.
      if column.kind == Shape.Kind.point.rawValue, own.kind == .multiPoint, own.isEmpty { own.shape = Shape(.point) }
      if own.srid == 0 { own.srid = column.srid }
      func misfit(_ message: String) -> SQLError { SQLError(.invalidParameterValue, message) }
      guard column.srid == 0 || column.srid == own.srid else {
        throw misfit("Geometry SRID (\(own.srid)) does not match column SRID (\(column.srid))")
      }
      if let expected = Shape.Kind(rawValue: column.kind), expected != own.kind {
        throw misfit("Geometry type (\(own.kind.name)) does not match column type (\(expected.name))")
      }
      for (letter, isInColumn, isInValue) in [("Z", column.hasZ, own.hasZ), ("M", column.hasM, own.hasM)]
      where isInColumn != isInValue {
        throw misfit(
          isInColumn
            ? "Column has \(letter) dimension but geometry does not"
            : "Geometry has \(letter) dimension but column does not")
      }
      return own.srid == given.srid && own.kind == given.kind ? held : try own.held(as: kind, in: workspace)
    }
  }

  func cast(_ value: Datum, from: TypeKind, to: TypeKind) throws(SQLError) -> Datum? {
    guard case .bytes(let held) = value, to.representation != .text else { return nil }
    let workspace = Workspace()
    return try typed {
      switch (from, to) {
      case (.point, .box): return .bytes(Box(Point(held: held), Point(held: held)).held)
      case (.box, .point): return .bytes(Box(held: held).center.held)
      case (.box, .polygon): return .bytes(Polygon(Box(held: held)).held)
      case (.polygon, .box): return .bytes(Polygon(held: held).box.held)
      case (.polygon, .point): return .bytes(Polygon(held: held).center.held)
      case (_, .bytea): return .bytes(binary(held, as: from))
      case (.box2d, .box3d), (.box3d, .box2d), (.box3d, .box): return Bounds(held: held).datum(as: to, in: workspace)
      default: return try Self.geometry(held, as: from, in: workspace).converted(to: to, in: workspace)
      }
    }
  }

  private static func geometry(_ held: [UInt8], as kind: TypeKind, in workspace: Workspace) throws -> Geometry {
    switch kind {
    case .bytea: return try Geometry(wkb: held, in: workspace)
    case .point: return Geometry(shape: Shape(point: Vertex(x: Point(held: held).x, y: Point(held: held).y)))
    case .box2d, .box3d:
      let box = Bounds(held: held)
      guard box.low.z == box.high.z else { throw SQLError.refusedKind("POLYHEDRALSURFACE") }
      return Geometry(shape: box.flatShape, srid: box.srid, hasZ: kind == .box3d)
    default: return try Geometry(held: held, in: workspace)
    }
  }
}

/// The module's own functions throw nothing but `SQLError`.
func typed<Result>(_ work: () throws -> Result) throws(SQLError) -> Result {
  do { return try work() } catch { throw error as? SQLError ?? SQLError(.internalError, "\(error)") }
}

extension Geometry {
  init(wkb: [UInt8], in workspace: Workspace) throws {
    self = try WKBReader.read(wkb[...], in: workspace)
    try requireWellFormed()
  }

  fileprivate func converted(to type: TypeKind, in workspace: Workspace) throws -> Datum {
    switch type {
    case .geometry, .geography: return try datum(as: type, in: workspace)
    case .box, .box2d, .box3d: return Bounds(of: self)?.datum(as: type, in: workspace) ?? .null
    case .point:
      guard kind == .point else { throw SQLError.spatial("geometry_to_point only accepts Points") }
      return shape.vertices.first.map { .bytes(Point(x: $0.x, y: $0.y).held) } ?? .null
    case .json, .jsonb:
      let options = ReferenceSystems.authority(of: srid) == nil ? 0 : 2
      let text = try GeoJSON.text(self, decimals: 15, options: options, in: workspace)
      return type == .json ? .json(text) : .jsonb(try JSONB(parsing: text))
    default: throw SQLError(.cannotCoerce, "cannot cast a shape to \(TypeCatalog.name(type))")
    }
  }
}

extension Bounds {
  fileprivate init(parsing text: String, as kind: TypeKind, in workspace: Workspace) throws {
    var scanner = try ShapeScanner(text, in: workspace)
    func corner() -> Vertex? {
      guard let x = scanner.number(), let y = scanner.number() else { return nil }
      return Vertex(x: x, y: y, z: kind == .box3d ? scanner.number() ?? 0 : 0)
    }
    let start = kind == .box3d ? "BOX3D(" : "BOX("
    guard scanner.take(start), let first = corner(), scanner.take(","), let second = corner(), scanner.take(")") else {
      throw SQLError.spatial("could not parse a box", hint: "It should look like \(start)xmin ymin,xmax ymax).")
    }
    self.init(first, second, srid: 0)
  }
}
