import Expressions
import Glibc
import Values

extension Section {
  mutating func defineMeasures() {
    function("st_$ float", for: "area(geometry) area(text) area2d(geometry)") {
      try $0.geometry().shape.area { abs($0.signedArea) }
    }
    function("st_$ float", for: "length(geometry) length(text) length2d(geometry)") {
      try $0.sum(over: .line, \.length)
    }
    function("st_$(geometry) float", for: "perimeter perimeter2d") { try $0.sum(over: .polygon, \.length) }
    function("st_3dlength(geometry) float") { try $0.sum(over: .line, \.lengthInSpace) }
    function("st_3dperimeter(geometry) float") { try $0.sum(over: .polygon, \.lengthInSpace) }
    function("st_distance($, $) float", for: "geometry text") { try $0.approach()?.distance }
    function("st_dwithin($, $, float) bool", for: "geometry text") {
      try $0.approach()?.distance ?? .nan <= $0.tolerance()
    }
    function("st_closestpoint(geometry, geometry) geometry") { call in
      try call.approach().map { try call.geometry().flat(Shape(point: $0.from)) }
    }
    function("st_shortestline(geometry, geometry) geometry") { try $0.line(along: $0.approach()) }
    function("st_longestline(geometry, geometry) geometry") { try $0.line(along: $0.farthest()) }
    function("st_maxdistance(geometry, geometry) float") { try $0.farthest()?.distance }
    function("st_dfullywithin(geometry, geometry, float) bool") {
      try $0.farthest()?.distance ?? .nan <= $0.tolerance()
    }
    function("st_hausdorffdistance(geometry, geometry) float") { call in
      let (a, b) = try call.pair()
      if a.isEmpty || b.isEmpty { return nil }
      // From each vertex to the other shape's points, lines and rings.
      return try [(a, b), (b, a)].flatMap { from, to in
        let outline = to.shape.mapLeaves { Shape(.multiLine, parts: $0.paths.map(Shape.init(line:))) }
        return try from.shape.vertices.compactMap {
          try Plane.approach(Shape(point: $0), outline, checking: call.checkCancellation)?.distance
        }
      }.max()
    }
    function("st_azimuth(geometry, geometry) float") { call in
      _ = try call.pair()
      guard let from = try call.vertex(0), let to = try call.vertex(1) else {
        throw SQLError.spatial("Error extracting point")
      }
      return from.isAt(to) ? nil : fmod(2 * .pi + .pi / 2 - atan2(to.y - from.y, to.x - from.x), 2 * .pi)
    }
    defineLinearReferencing()
  }

  private mutating func defineLinearReferencing() {
    function("st_linelocatepoint(geometry, geometry) float") { call in
      _ = try call.pair()
      let path = try call.line().shape.vertices
      guard let point = try call.vertex(1), !path.isEmpty else {
        throw SQLError.spatial("the line and the point must not be empty")
      }
      var best = (square: Double.infinity, along: 0.0)
      var walked = 0.0
      for (a, b) in path.segments {
        let foot = Plane.nearest(to: point, between: a, b)
        let square = Plane.squareOfDistance(from: point, between: a, b)
        if square < best.square { best = (square, walked + a.distance(to: foot)) }
        walked += a.distance(to: b)
      }
      return walked == 0 ? 0 : best.along / walked
    }
    part("st_lineinterpolatepoint(geometry, float)") { _, call in
      let path = try call.line().shape.vertices
      let fraction = try call.fraction(1)
      let rest = fraction == 0 ? path : fraction == 1 ? Array(path.suffix(1)) : path.piece(from: fraction, to: 1)
      return Shape(.point, paths: [Array(rest.prefix(1))])
    }
    part("st_linesubstring(geometry, float, float)") { shape, call in
      guard shape.kind != .multiLine else {
        throw SQLError(.featureNotSupported, "ST_LineSubstring of a multi-line is not supported")
      }
      guard try call.fraction(1) <= call.fraction(2) else {
        throw SQLError.spatial("2nd arg must be smaller then 3rd arg")
      }
      let piece = try call.line().shape.vertices.piece(from: call.fraction(1), to: call.fraction(2))
      return piece.isEmpty ? nil : Shape(piece.count == 1 ? .point : .line, paths: [piece])
    }
  }
}

extension SpatialArguments {
  func approach() throws -> Approach? {
    let (a, b) = try pair()
    return try Plane.approach(a.shape, b.shape, checking: checkCancellation)
  }

  func sum(over kind: Shape.Kind, _ measure: (Path) -> Double) throws -> Double {
    try geometry().shape.paths(of: kind).map(measure).reduce(0, +)
  }

  /// The third argument.
  fileprivate func tolerance() throws -> Double {
    guard !(try number(2) < 0) else { throw SQLError.spatial("Tolerance cannot be less than zero") }
    return try number(2)
  }

  fileprivate func fraction(_ place: Int) throws -> Double {
    guard (0...1).contains(try number(place)) else {
      throw SQLError.spatial("argument \(place + 1) isn't within [0,1]")
    }
    return try number(place)
  }

  fileprivate func line(along approach: Approach?) throws -> Geometry? {
    try approach.map { try geometry().flat(Shape(line: [$0.from, $0.to])) }
  }

  /// The two vertices that are farthest from each other.
  fileprivate func farthest() throws -> Approach? {
    let (a, b) = try pair()
    let others = b.shape.vertices
    var best: Approach?
    for from in a.shape.vertices {
      try checkCancellation()
      for to in others where from.distance(to: to) > best?.distance ?? -1 {
        best = Approach(distance: from.distance(to: to), from: from, to: to)
      }
    }
    return best
  }
}

extension Shape {
  /// Of its polygons without their holes.
  func area(ofRing area: (Path) -> Double) -> Double {
    leaves.filter { $0.kind == .polygon && !$0.isEmpty }.reduce(0) {
      $0 + $1.paths.dropFirst().reduce(area($1.paths[0])) { $0 - area($1) }
    }
  }
}

extension Path {
  fileprivate var lengthInSpace: Double { segments.reduce(0) { $0 + hypot($1.0.distance(to: $1.1), $1.1.z - $1.0.z) } }

  /// Between two fractions of its length. It has one vertex where these are at one place.
  fileprivate func piece(from start: Double, to end: Double) -> Path {
    let total = length
    var piece: Path = []
    var walked = 0.0
    for (a, b) in segments where !a.isAt(b) {
      let own = a.distance(to: b)
      defer { walked += own }
      guard walked + own >= start * total, piece.isEmpty || walked < end * total else { continue }
      for stop in piece.isEmpty ? [start, end] : [end] {
        let vertex = stop * total >= walked + own ? b : a.toward(b, by: (stop * total - walked) / own)
        if vertex != piece.last { piece.append(vertex) }
      }
    }
    return piece.isEmpty ? Array(prefix(1)) : piece
  }
}
