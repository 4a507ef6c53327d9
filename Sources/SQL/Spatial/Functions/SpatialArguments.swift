import Expressions
import Values

/// The arguments of a function, by their places.
final class SpatialArguments {
  let arguments: [Datum]
  let context: EvaluationContext
  private(set) lazy var workspace = Workspace(context)
  /// The shapes that were read, each of which the workspace has paid for once.
  private var shapes: [(place: Int, geometry: Geometry)] = []

  init(_ arguments: [Datum], _ context: EvaluationContext) {
    self.arguments = arguments
    self.context = context
  }

  var count: Int { arguments.count }

  func checkCancellation() throws { try context.checkCancellation() }

  /// Also of a text.
  func geometry(_ place: Int = 0) throws -> Geometry {
    if let known = shapes.first(where: { $0.place == place }) { return known.geometry }
    let geometry =
      if case .text(let text) = try arguments.argument(place) {
        try WKTReader.read(text, takesAnyFormat: true, in: workspace)
      } else {
        try Geometry(held: bytes(place), in: workspace)
      }
    shapes.append((place, geometry))
    return geometry
  }

  /// The first two arguments, which have to be in one reference system.
  func pair() throws -> (Geometry, Geometry) {
    let first = try geometry(0)
    let second = try geometry(1)
    try first.requireSystem(of: second)
    return (first, second)
  }

  /// The arguments from a place on, or the elements of an array there, without NULLs. They have to be in one reference system.
  func geometries(from place: Int = 0) throws -> [Geometry] {
    let values = count == place + 1 ? try arguments[place].array().elements : Array(arguments[place...])
    let all = try values.filter { !$0.isNull }.map { try Geometry(held: $0.byteArray(), in: workspace) }
    for one in all { try all[0].requireSystem(of: one) }
    return all
  }

  /// The one vertex of a point; nil for an empty one.
  func vertex(_ place: Int = 0) throws -> Vertex? {
    let point = try geometry(place)
    guard point.kind == .point else { throw SQLError.spatial("Argument must be a POINT, and is a \(point.kind.name)") }
    return point.shape.paths.first?.first
  }

  func line(_ place: Int = 0) throws -> Geometry {
    let line = try geometry(place)
    guard line.kind == .line else {
      throw SQLError.spatial("Argument must be a LINESTRING, and is a \(line.kind.name)")
    }
    return line
  }

  /// As it is stored, without reading the shape.
  func extent(_ place: Int) throws -> Extent {
    guard case .bytes(let held) = try arguments.argument(place) else { return try geometry(place).shape.extent.rounded }
    return HeldShape(held)?.extent ?? .none
  }

  func bounds(_ place: Int = 0) throws -> Bounds { Bounds(held: try bytes(place)) }
  func cube(_ place: Int = 0) throws -> Cube { Cube(held: try bytes(place)) }
  func bytes(_ place: Int) throws -> [UInt8] { try arguments.argument(place).byteArray() }
  func srid(_ place: Int) throws -> Int32 { ShapeModifier.srid(try integer(place)) }

  /// These four give `absent` where the function has no such argument.
  func number(_ place: Int, or absent: Double = 0) throws -> Double {
    place < count ? try arguments[place].double() : absent
  }
  func integer(_ place: Int, or absent: Int = 0) throws -> Int { place < count ? try arguments[place].int4() : absent }
  func flag(_ place: Int, or absent: Bool = false) throws -> Bool {
    place < count ? try arguments[place].boolean() : absent
  }
  func text(_ place: Int, or absent: String = "") throws -> String {
    place < count ? try arguments[place].string() : absent
  }

  /// Runs work that makes about so many vertices.
  /// - Throws: 54000 for too many, and 53200 where the node lacks the memory.
  func making<Result>(vertices count: Double, _ work: () throws -> Result) throws -> Result {
    guard count <= 10_000_000 else {
      throw SQLError(.programLimitExceeded, "the result would have more than 10000000 vertices")
    }
    var claim = try MemoryClaim(256 * Int(max(0, count)))
    defer { claim.end() }
    return try work()
  }
}

/// What a function returns.
protocol Answer {
  func datum(as type: TypeKind, in workspace: Workspace) throws -> Datum
}

extension Bool: Answer {
  func datum(as type: TypeKind, in _: Workspace) -> Datum { .bool(self) }
}

extension Double: Answer {
  func datum(as type: TypeKind, in _: Workspace) -> Datum { .float8(self) }
}

extension Int: Answer {
  func datum(as type: TypeKind, in _: Workspace) -> Datum {
    type == .int2 ? .int2(Int16(clamping: self)) : .int4(Int32(clamping: self))
  }
}

extension String: Answer {
  func datum(as type: TypeKind, in _: Workspace) -> Datum { .text(self) }
}

extension Datum: Answer {
  func datum(as type: TypeKind, in _: Workspace) -> Datum { self }
}

extension Geometry: Answer {
  func datum(as type: TypeKind, in workspace: Workspace) throws -> Datum { .bytes(try held(as: type, in: workspace)) }
}

extension Bounds: Answer {
  func datum(as type: TypeKind, in _: Workspace) -> Datum {
    .bytes(type == .box ? Box(Point(x: low.x, y: low.y), Point(x: high.x, y: high.y)).held : held(as: type))
  }
}

extension Cube: Answer {
  func datum(as type: TypeKind, in _: Workspace) throws -> Datum {
    guard dimensions <= Cube.dimensionsMax else {
      throw SQLError(.programLimitExceeded, "a cube cannot have more than \(Cube.dimensionsMax) dimensions")
    }
    return .bytes(held)
  }
}
