import Expressions
import Values

/// A value of PostgreSQL's own type `polygon`. It has a point at least, and no holes.
struct Polygon {
  var points: [Point]

  var held: [UInt8] { Array(UInt64(points.count).held.suffix(4)) + points.flatMap(\.held) }

  var box: Box {
    let start = points.first ?? Point(x: 0, y: 0)
    return points.reduce(Box(start, start)) { Box(Box($0.high, $1).high, Box($0.low, $1).low) }
  }

  var center: Point {
    Point(
      x: points.reduce(0) { $0 + $1.x } / Double(points.count), y: points.reduce(0) { $0 + $1.y } / Double(points.count)
    )
  }

  /// Also a point within PostgreSQL's tolerance of an edge.
  func contains(_ point: Point) throws -> Bool {
    let ring = (points + points.prefix(1)).map { Vertex(x: $0.x, y: $0.y) }
    return try Plane.approach(Shape(point: Vertex(x: point.x, y: point.y)), Shape(.polygon, paths: [ring])) {}?.distance
      ?? .nan <= 1e-6
  }
}

extension Polygon {
  init(held: [UInt8]) {
    points = stride(from: 4, through: held.count - 16, by: 16).map { Point(held: Array(held[$0..<$0 + 16])) }
  }

  init(_ box: Box) {
    points = [box.low, Point(x: box.low.x, y: box.high.y), box.high, Point(x: box.high.x, y: box.low.y)]
  }
}

extension FunctionLibrary {
  /// Those that test a point. The others are refused.
  mutating func definePolygonFunctions() {
    unary("poly_npoints") { polygon throws(SQLError) in
      .int4(Int32(try polygon.byteArray().count / 16))
    }
    for (routine, place) in [("poly_contain_pt", 0), ("pt_contained_poly", 1)] {
      general(Routine(name: routine)) { (arguments, context) throws(SQLError) in
        let call = SpatialArguments(arguments, context)
        return try Spatial.typed {
          try call.workspace.reserve(vertices: call.bytes(place).count / 16)
          return .bool(try Polygon(held: call.bytes(place)).contains(Point(held: call.bytes(1 - place))))
        }
      }
    }
  }
}
