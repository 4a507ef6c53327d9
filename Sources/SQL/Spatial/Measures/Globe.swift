import Glibc
import Values

/// A place on the unit sphere: x points at longitude 0, y at 90 degrees east, and z at the north pole.
typealias Direction = SIMD3<Double>

/// Shapes on the sphere, whose edges are the shorter arcs of great circles.
enum Globe {
  /// Angles up to this are 0. It is a third of a micrometre on the Earth.
  private static let tolerance = 5e-14

  /// Between -180 and 180 degrees.
  static func longitude(_ degrees: Double) -> Double {
    let reduced = degrees.remainder(dividingBy: 360)
    return reduced == -180 ? 180 : reduced
  }

  // MARK: Extents

  /// It is stored, so it comes from exact arithmetic alone.
  static func extent(of shape: Shape) throws -> Extent {
    var whole = Extent(dimensions: 3, low: Direction(repeating: .infinity), high: Direction(repeating: -.infinity))
    for leaf in shape.leaves where !leaf.isEmpty {
      var own = try extent(of: leaf.paths.map { $0.map(Direction.init) })
      if leaf.kind == .polygon { own = withPoles(own) }
      whole.low = pointwiseMin(whole.low, own.low)
      whole.high = pointwiseMax(whole.high, own.high)
    }
    return all(whole.low .<= whole.high) ? whole : .none
  }

  private static func extent(of paths: [[Direction]]) throws -> Extent {
    var extent = Extent(dimensions: 3, low: paths[0][0], high: paths[0][0])
    for (a, b) in paths.flatMap({ zip($0, $0.dropFirst()) }) {
      guard (a + b).length > tolerance else { throw SQLError.spatial("Antipodal (180 degrees long) edge detected!") }
      var places = [a, b]
      let normal = Direction.normal(a, b)
      for axis in 0..<3 {
        var unit = Direction.zero
        unit[axis] = 1
        let top = unit.foot(onCircle: normal)
        places += [top, -top].filter { $0.liesOnArc(a, b, normal: normal) }
      }
      extent.low = places.reduce(extent.low, pointwiseMin)
      extent.high = places.reduce(extent.high, pointwiseMax)
    }
    return extent
  }

  /// A ring whose extent goes around an axis may hold that axis's end.
  private static func withPoles(_ rings: Extent) -> Extent {
    var extent = rings
    for axis in [2, 1, 0] where (0..<3).allSatisfy({ $0 == axis || extent.low[$0] < 0 && extent.high[$0] > 0 }) {
      let isAbove = extent.low[axis] > 0
      if extent.high[axis] >= 0 { extent.high[axis] = 1 }
      if !isAbove { extent.low[axis] = -1 }
    }
    return extent
  }

  // MARK: Distances

  /// The angle between the nearest places of two shapes, in radians. Nil where one is empty.
  static func approach(_ a: Shape, _ b: Shape, checking checkCancellation: () throws -> Void) throws -> Approach? {
    if a.kind == .point, b.kind == .point, let from = a.paths.first?.first, let to = b.paths.first?.first {
      let angle = Direction(from).angle(to: Direction(to))
      return Approach(distance: angle <= tolerance ? 0 : angle, from: from, to: to)
    }
    var best: (angle: Double, from: Direction, to: Direction)?
    let others = b.leaves.filter { !$0.isEmpty }.map(Part.init)
    for one in a.leaves.filter({ !$0.isEmpty }).map(Part.init) {
      for other in others {
        if try one.holds(other.paths[0][0]) || other.holds(one.paths[0][0]) { return Approach(distance: 0) }
        for arc in one.arcs {
          try checkCancellation()
          for second in other.arcs where arc.mayBe(within: best?.angle ?? .infinity, of: second) {
            if arc.crosses(second) { return Approach(distance: 0) }
            let pairs =
              [arc.a, arc.b].map { ($0, second.nearest(to: $0)) }
              + [second.a, second.b].map { (arc.nearest(to: $0), $0) }
            for (from, to) in pairs where from.angle(to: to) < best?.angle ?? .infinity {
              best = (from.angle(to: to), from, to)
            }
          }
        }
      }
    }
    return best.map { Approach(distance: $0.angle <= tolerance ? 0 : $0.angle, from: $0.from.vertex, to: $0.to.vertex) }
  }

  /// Whether no place of the second shape lies outside the first. Each of its parts has to lie in one part of the first.
  static func covers(_ a: Shape, _ b: Shape, checking checkCancellation: () throws -> Void) throws -> Bool {
    let outers = a.leaves.filter { !$0.isEmpty }.map(Part.init)
    return try b.leaves.filter { !$0.isEmpty }.map(Part.init).allSatisfy { inner in
      try outers.contains { outer in
        guard outer.kind.rawValue >= inner.kind.rawValue else { return false }
        // PostGIS counts a point on the ring of a hole as being in the hole.
        if inner.kind == .point,
          outer.arcs.dropFirst(max(1, outer.paths[0].count - 1)).contains(where: { $0.touches(inner.paths[0][0]) })
        {
          return false
        }
        let holes = inner.kind == .polygon ? outer.paths.dropFirst().map { $0[0] } : []
        if try holes.contains(where: { try inner.holds($0) && !inner.touches($0) }) { return false }
        return try inner.arcs.allSatisfy { arc in
          try checkCancellation()
          return try [arc.a, arc.middle, arc.b].allSatisfy { try outer.touches($0) || outer.holds($0) }
            && (outer.kind != .polygon || !outer.arcs.contains(where: arc.crosses))
        }
      }
    }
  }

  /// A point, a line or a polygon that is not empty.
  private struct Part {
    let kind: Shape.Kind
    let paths: [[Direction]]
    let arcs: [Arc]

    init(_ leaf: Shape) {
      kind = leaf.kind
      paths = leaf.paths.map { $0.map(Direction.init) }
      arcs = paths.flatMap { zip($0, $0.count == 1 ? $0[...] : $0.dropFirst()).map(Arc.init) }
    }

    func touches(_ place: Direction) -> Bool { arcs.contains { $0.touches(place) } }

    /// Whether it is a polygon with the place inside: the way from there to a place outside crosses its rings an odd number of times.
    func holds(_ place: Direction) throws -> Bool {
      guard kind == .polygon else { return false }
      let extent = withPoles(try Globe.extent(of: paths))
      let point = Extent(dimensions: 3, low: place, high: place)
      guard extent.contains(point) else { return false }
      let outside = Self.place(outside: extent) ?? -arcs.reduce(.zero) { $0 + $1.middle * $1.reach }.normalized
      // A detour keeps each leg shorter than half a circle, and off the meridians and the equator.
      let stop = (place + outside + Direction(0.137, 0.291, 0.173) * ((place + outside).length < 0.1 ? 1 : 0.01))
        .normalized
      let legs = [Arc(place, stop), Arc(stop, outside)]
      return legs.reduce(0) { $0 + arcs.count(where: $1.isPassed) } % 2 == 1
    }

    private static func place(outside extent: Extent) -> Direction? {
      for margin in sequence(first: 0.000_3, next: { $0 < 1 ? 2 * $0 : nil }) {
        let wide = extent.widened(by: margin)
        for corner in 0..<8 {
          let place = wide.low.replacing(with: wide.high, where: SIMD3<Int64>(1, 2, 4) & Int64(corner) .!= 0).normalized
          if !extent.contains(Extent(dimensions: 3, low: place, high: place)) { return place }
        }
      }
      return nil
    }
  }

  private struct Arc {
    let a: Direction
    let b: Direction
    let normal: Direction
    let middle: Direction
    /// Half of its angle.
    let reach: Double

    init(_ a: Direction, _ b: Direction) {
      self.a = a
      self.b = b
      normal = Direction.normal(a, b)
      middle = (a + b).normalized
      reach = a.angle(to: b) / 2
    }

    /// A chord is never longer than its arc.
    func mayBe(within angle: Double, of other: Arc) -> Bool {
      (middle - other.middle).length - reach - other.reach <= angle
    }

    func nearest(to place: Direction) -> Direction {
      let foot = place.foot(onCircle: normal)
      return foot.liesOnArc(a, b, normal: normal) ? foot : (place - a).length <= (place - b).length ? a : b
    }

    func touches(_ place: Direction) -> Bool { nearest(to: place).angle(to: place) <= tolerance }

    /// At a place that is an end of neither.
    func crosses(_ other: Arc) -> Bool {
      let sides = [normal.dot(other.a), normal.dot(other.b), other.normal.dot(a), other.normal.dot(b)]
      return sides.allSatisfy { abs($0) > tolerance } && isPassed(by: other)
    }

    /// As `crosses`, where an end on this arc's circle counts as being left of it. So a ring that passes at a vertex counts once.
    func isPassed(by other: Arc) -> Bool {
      let isLeft = normal.dot(other.b) >= 0
      return (normal.dot(other.a) >= 0) != isLeft && (other.normal.dot(a) > 0) == isLeft
        && (other.normal.dot(b) > 0) != isLeft
    }
  }
}

extension Direction {
  init(_ vertex: Vertex) {
    let (across, up) = (Self.circle(vertex.x), Self.circle(vertex.y))
    self.init(up.cosine * across.cosine, up.cosine * across.sine, up.sine)
  }

  var vertex: Vertex { Vertex(x: atan2(y, x) * 180 / .pi, y: atan2(z, (x * x + y * y).squareRoot()) * 180 / .pi) }
  var length: Double { dot(self).squareRoot() }
  /// NaN for the zero vector.
  var normalized: Direction { self / length }

  func dot(_ other: Direction) -> Double { x * other.x + y * other.y + z * other.z }
  func cross(_ other: Direction) -> Direction {
    Direction(y * other.z - z * other.y, z * other.x - x * other.z, x * other.y - y * other.x)
  }
  func angle(to other: Direction) -> Double { 2 * atan2((self - other).length, (self + other).length) }

  /// Of the great circle through two places. The difference keeps its digits where they are near each other.
  fileprivate static func normal(_ a: Direction, _ b: Direction) -> Direction { (a + b).cross(b - a).normalized }

  /// The nearest place on the great circle with a normal. It is NaN at the circle's poles, where all are equally near.
  fileprivate func foot(onCircle normal: Direction) -> Direction {
    let side = normal.cross(self)
    return side.length > 1e-9 ? side.cross(normal).normalized : Direction(repeating: .nan)
  }

  /// For a place on the arc's circle.
  fileprivate func liesOnArc(_ a: Direction, _ b: Direction, normal: Direction) -> Bool {
    a.cross(self).dot(normal) > 0 && cross(b).dot(normal) > 0
  }

  /// By Taylor's series, as the last digits of the C library's functions may differ between its versions and between processors.
  private static func circle(_ degrees: Double) -> (sine: Double, cosine: Double) {
    guard degrees.isFinite else { return (.nan, .nan) }
    let turn = degrees.remainder(dividingBy: 360)
    let quarters = (turn / 90).rounded()
    let angle = (turn - 90 * quarters) * (.pi / 180)
    var sine = 1.0
    var cosine = 1.0
    for step in stride(from: 18.0, through: 2, by: -2) {
      sine = 1 - sine * angle * angle / (step * (step + 1))
      cosine = 1 - cosine * angle * angle / (step * (step - 1))
    }
    sine *= angle
    return switch Int(quarters) & 3 {
    case 0: (sine, cosine)
    case 1: (cosine, -sine)
    case 2: (-sine, -cosine)
    default: (-cosine, sine)
    }
  }
}
