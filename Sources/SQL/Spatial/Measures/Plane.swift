import Values

/// The nearest places of two shapes.
struct Approach {
  var distance = Double.infinity
  var from = Vertex(x: 0, y: 0)
  var to = Vertex(x: 0, y: 0)
}

/// Distances and containment in the plane. Unlike those of GEOS, they take invalid shapes, as PostGIS's do.
struct Plane {
  enum Location { case inside, boundary, outside }

  let checkCancellation: () throws -> Void
  private var best = Approach()

  /// So many segments share a box, by which a search skips them.
  private static let runLength = 32

  /// Nil where a shape is empty, or has no finite coordinates.
  static func approach(_ a: Shape, _ b: Shape, checking checkCancellation: () throws -> Void) throws -> Approach? {
    if a.isEmpty || b.isEmpty { return nil }
    return try withoutActuallyEscaping(checkCancellation) { check in
      var search = Plane(checkCancellation: check)
      let others = b.leaves.filter { !$0.isEmpty }
      for one in a.leaves where !one.isEmpty {
        for other in others where search.best.distance > 0 { try search.compare(one, other) }
      }
      return search.best.distance < .infinity ? search.best : nil
    }
  }

  /// In the polygons of a shape.
  static func location(of point: Vertex, in shape: Shape) -> Location {
    for polygon in shape.leaves where !polygon.isEmpty {
      let outer = location(of: point, in: polygon.paths[0])
      let hole =
        outer == .inside
        ? polygon.paths.dropFirst().lazy.map { location(of: point, in: $0) }.first { $0 != .outside } : nil
      if outer != .outside, hole != .inside { return hole ?? outer }
    }
    return .outside
  }

  /// By the winding number. An open ring counts as closed, and one with a NaN has no inside.
  private static func location(of point: Vertex, in ring: Path) -> Location {
    var winding = 0
    var a = ring[ring.count - 1]
    for b in ring {
      defer { a = b }
      if b.x.isNaN || b.y.isNaN { return .outside }
      guard !a.isAt(b), min(a.y, b.y) <= point.y, point.y <= max(a.y, b.y) else { continue }
      let side = (b.x - a.x) * (point.y - a.y) - (point.x - a.x) * (b.y - a.y)
      if side.isNaN { return .outside }
      if side == 0, min(a.x, b.x) <= point.x, point.x <= max(a.x, b.x) { return .boundary }
      if side > 0, point.y < b.y { winding += 1 }
      if side < 0, point.y < a.y { winding -= 1 }
    }
    return winding == 0 ? .outside : .inside
  }

  private mutating func compare(_ a: Shape, _ b: Shape) throws {
    try checkCancellation()
    var sides: [ArraySlice<Path>] = []
    for (own, other) in [(a, b), (b, a)] {
      let start = other.paths[0][0]
      let isEnclosed = own.kind == .polygon && Self.location(of: start, in: own.paths[0]) != .outside
      if isEnclosed, Self.location(of: start, in: own) != .outside { return consider(start, start) }
      // Holes count only for a shape that begins in one.
      sides.append(own.paths.prefix(isEnclosed ? .max : 1))
    }
    for one in sides[0] {
      for other in sides[1] { try compare(one, other) }
    }
  }

  private mutating func compare(_ a: Path, _ b: Path) throws {
    if a.count == 1 || b.count == 1 { return compare(a[...], b[...]) }
    let others = Self.runs(of: b)
    for one in Self.runs(of: a) {
      try checkCancellation()
      for other in others where one.extent.gap(to: other.extent) < best.distance { compare(one.path, other.path) }
    }
  }

  private static func runs(of path: Path) -> [(path: ArraySlice<Vertex>, extent: Extent)] {
    stride(from: 0, to: path.count - 1, by: runLength).map { start in
      let run = path[start...].prefix(runLength + 1)
      return (run, Shape(line: Array(run)).extent)
    }
  }

  /// A path of one vertex counts as a segment without a length.
  private mutating func compare(_ a: ArraySlice<Vertex>, _ b: ArraySlice<Vertex>) {
    for (p, q) in zip(a, a.count == 1 ? a : a.dropFirst()) {
      for (r, s) in zip(b, b.count == 1 ? b : b.dropFirst()) {
        if let crossing = Self.crossing(p, q, r, s) { return consider(crossing, crossing) }
        consider(p, Self.nearest(to: p, between: r, s))
        consider(q, Self.nearest(to: q, between: r, s))
        if p.isAt(q) { continue }
        consider(Self.nearest(to: r, between: p, q), r)
        consider(Self.nearest(to: s, between: p, q), s)
      }
    }
  }

  private mutating func consider(_ from: Vertex, _ to: Vertex) {
    let distance = from.distance(to: to)
    if distance < best.distance { best = Approach(distance: distance, from: from, to: to) }
  }

  private static func crossing(_ a: Vertex, _ b: Vertex, _ c: Vertex, _ d: Vertex) -> Vertex? {
    let divisor = (b.x - a.x) * (d.y - c.y) - (b.y - a.y) * (d.x - c.x)
    let along = ((a.y - c.y) * (d.x - c.x) - (a.x - c.x) * (d.y - c.y)) / divisor
    let other = ((a.y - c.y) * (b.x - a.x) - (a.x - c.x) * (b.y - a.y)) / divisor
    return along >= 0 && along <= 1 && other >= 0 && other <= 1 ? a.toward(b, by: along) : nil
  }

  /// Where on a segment a point is nearest, from 0 to 1.
  static func fraction(nearest point: Vertex, between a: Vertex, _ b: Vertex) -> Double {
    let along =
      ((point.x - a.x) * (b.x - a.x) + (point.y - a.y) * (b.y - a.y))
      / ((b.x - a.x) * (b.x - a.x) + (b.y - a.y) * (b.y - a.y))
    return along > 0 ? min(along, 1) : 0
  }

  /// Of a point from a segment. It is equal for equally near segments wherever their products are exact.
  static func squareOfDistance(from point: Vertex, between a: Vertex, _ b: Vertex) -> Double {
    func square(_ p: Vertex, _ q: Vertex) -> Double { (p.x - q.x) * (p.x - q.x) + (p.y - q.y) * (p.y - q.y) }
    let along = fraction(nearest: point, between: a, b)
    if along == 0 || along == 1 { return square(point, along == 0 ? a : b) }
    let side = (point.x - a.x) * (b.y - a.y) - (point.y - a.y) * (b.x - a.x)
    return side * side / square(a, b)
  }

  static func nearest(to point: Vertex, between a: Vertex, _ b: Vertex) -> Vertex {
    let along = fraction(nearest: point, between: a, b)
    if along == 0 || along == 1 { return along == 0 ? a : b }
    let isOnSegment = (a.y - point.y) * (b.x - a.x) == (a.x - point.x) * (b.y - a.y)
    return isOnSegment ? point : a.toward(b, by: along)
  }
}
