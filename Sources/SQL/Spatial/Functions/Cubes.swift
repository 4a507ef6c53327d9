import Expressions
import Glibc
import Values

/// The extensions `cube` and `earthdistance`. A script makes the other functions of the latter.
extension Section {
  mutating func defineCubes() {
    defineCubeOperators()
    defineCubeConstructors()
    function("cube_cmp(cube, cube) int") { try compareBytes($0.cube(0).canonical, $0.cube(1).canonical).signum() }
    function("cube_dim(cube) int") { try $0.cube().dimensions }
    function("cube_is_point(cube) bool") { try $0.cube().isPoint }
    function("cube_ll_coord(cube, int) float") { try $0.integer(1) > 0 ? $0.cube().low($0.integer(1) - 1) : 0 }
    function("cube_ur_coord(cube, int) float") { try $0.integer(1) > 0 ? $0.cube().high($0.integer(1) - 1) : 0 }
    function("cube_size(cube) float") { call in
      let cube = try call.cube()
      return cube.isPoint ? 0 : zip(cube.first, cube.second).reduce(1.0) { $0 * abs($1.1 - $1.0) }
    }
    function("cube_union(cube, cube) cube") { call in
      try call.combined { (min($0.low($2), $1.low($2)), max($0.high($2), $1.high($2))) }
    }
    function("cube_inter(cube, cube) cube") { call in
      try call.combined { (max($0.low($2), $1.low($2)), min($0.high($2), $1.high($2))) }
    }
    function("cube_enlarge(cube, float, int) cube") { call in
      let cube = try call.cube()
      let radius = try call.number(1)
      let count = max(cube.dimensions, radius > 0 ? min(try call.integer(2), Cube.dimensionsMax) : 0)
      return Cube(axes: count) { axis in
        let bounds = (cube.low(axis) - radius, cube.high(axis) + radius)
        return bounds.0 > bounds.1 ? ((bounds.0 + bounds.1) / 2, (bounds.0 + bounds.1) / 2) : bounds
      }
    }
  }

  private mutating func defineCubeOperators() {
    comparisons(of: "cube")
    infix("<>", "cube_ne(cube, cube) bool", commutator: 0, negator: -3, nil)
    infix("&&", "cube_overlap(cube, cube) bool", commutator: 0) { try $0.gaps().allSatisfy { !($0 > 0) } }
    infix("@>", "cube_contains(cube, cube) bool", commutator: 1) { try $0.cube(0).contains($0.cube(1)) }
    infix("<@", "cube_contained(cube, cube) bool", commutator: -1) { try $0.cube(1).contains($0.cube(0)) }
    infix("<->", "cube_distance(cube, cube) float", commutator: 0) {
      try $0.gaps().reduce(0) { $0 + $1 * $1 }.squareRoot()
    }
    infix("<#>", "distance_taxicab(cube, cube) float", commutator: 0) { try $0.gaps().reduce(0, +) }
    infix("<=>", "distance_chebyshev(cube, cube) float", commutator: 0) { try $0.gaps().reduce(0, max) }
    infix("->", "cube_coord(cube, int) float") { call in
      guard let coordinate = try (call.cube().first + call.cube().second).element(numbered: call.integer(1)) else {
        throw SQLError(.arraySubscriptError, "cube index \(try call.integer(1)) is out of bounds")
      }
      return coordinate
    }
    infix("~>", "cube_coord_llur(cube, int) float") { call in
      let number = try call.integer(1)
      guard number != 0 else { throw SQLError(.arraySubscriptError, "zero cube index is not defined") }
      let axis = (abs(number) - 1) / 2
      return try (number % 2 == 0 ? call.cube().high(axis) : call.cube().low(axis)) * (number < 0 ? -1 : 1)
    }
  }

  private mutating func defineCubeConstructors() {
    function("cube($) cube", for: "float float,float") { try Cube([$0.number(0)], [$0.number($0.count - 1)]) }
    function("cube(cube, $) cube", for: "float float,float") {
      try Cube($0.cube().first + [$0.number(1)], $0.cube().second + [$0.number($0.count - 1)])
    }
    function("cube($) cube", for: "float[] float[],float[]") { call in
      let corners = try [0, call.count - 1].map { try call.elements($0).map { try $0.double() } }
      guard corners[0].count == corners[1].count else {
        throw SQLError(.arraySubscriptError, "UR and LL arrays must be of same length")
      }
      return Cube(corners[0], corners[1])
    }
    function("cube_subset(cube, int[]) cube") { call in
      let cube = try call.cube()
      let axes = try call.elements(1).map { try $0.int4() - 1 }
      guard axes.allSatisfy(cube.first.indices.contains) else {
        throw SQLError(.arraySubscriptError, "Index out of bounds")
      }
      return Cube(axes.map { cube.first[$0] }, axes.map { cube.second[$0] })
    }
  }

  mutating func defineEarthDistance() {
    // In statute miles, between points with the longitude first.
    infix("<@>", "geo_distance(point, point) float", commutator: 0) { call in
      let ends = try [0, 1].map { Point(held: try call.bytes($0)) }.map { Direction(Vertex(x: $0.x, y: $0.y)) }
      return 3958.747716 * ends[0].angle(to: ends[1])
    }
    // The script's functions call these, so that they name each argument once.
    function("apus_place_on_sphere(latitude float, longitude float, radius float) cube") { call in
      let latitude = try call.number(0) * (.pi / 180)
      let longitude = try call.number(1) * (.pi / 180)
      let radius = try call.number(2)
      let place = [
        radius * cos(latitude) * cos(longitude), radius * cos(latitude) * sin(longitude), radius * sin(latitude),
      ]
      return Cube(place, place)
    }
    function("apus_latitude_on_sphere(cube, radius float) float") {
      try asin(min(max($0.cube().low(2) / $0.number(1), -1), 1)) / (.pi / 180)
    }
    function("apus_arc_of_chord(float, radius float) float") { call in
      let diameter = try 2 * call.number(1)
      return try diameter * asin(min(max(call.number(0) / diameter, 0), 1))
    }
    function("apus_chord_of_arc(float, radius float) float") { call in
      let diameter = try 2 * call.number(1)
      return try diameter * sin(min(max(call.number(0) / diameter, 0), .pi / 2))
    }
    function("apus_lies_on_sphere(cube, radius float) bool") { call in
      let cube = try call.cube()
      return try cube.isPoint && cube.dimensions <= 3
        && abs(cube.first.reduce(0) { $0 + $1 * $1 }.squareRoot() / call.number(1) - 1) < 1e-6
    }
  }
}

extension SpatialArguments {
  fileprivate func elements(_ place: Int) throws -> [Datum] {
    let elements = try arguments.argument(place).array().elements
    guard !elements.contains(where: \.isNull) else {
      throw SQLError(.arraySubscriptError, "cannot work with arrays containing NULLs")
    }
    return elements
  }

  /// The distances between two cubes in each dimension.
  fileprivate func gaps() throws -> [Double] {
    let a = try cube(0)
    let b = try cube(1)
    return (0..<max(a.dimensions, b.dimensions)).map {
      a.low($0) > b.high($0) ? a.low($0) - b.high($0) : b.low($0) > a.high($0) ? b.low($0) - a.high($0) : 0
    }
  }

  fileprivate func combined(_ bounds: (Cube, Cube, Int) -> (Double, Double)) throws -> Cube {
    let a = try cube(0)
    let b = try cube(1)
    return Cube(axes: max(a.dimensions, b.dimensions)) { bounds(a, b, $0) }
  }
}

extension Cube {
  fileprivate init(axes count: Int, _ bounds: (Int) -> (Double, Double)) {
    let pairs = (0..<count).map(bounds)
    self.init(pairs.map(\.0), pairs.map(\.1))
  }

  /// As in PostgreSQL, the dimensions that the other one lacks do not count.
  fileprivate func contains(_ other: Cube) -> Bool {
    (0..<other.dimensions).allSatisfy { !(low($0) > other.low($0)) && !(high($0) < other.high($0)) }
  }
}
