import Expressions
import Glibc
import Values

extension Section {
  mutating func defineEditors() {
    function("st_setsrid($, srid int) $", for: "geometry geography") { call in
      var geometry = try call.geometry()
      geometry.srid = try call.srid(1)
      return geometry
    }
    defineDimensions()
    defineRegrouping()
    defineLineEditors()
    defineAffine()
    defineThinning()
    defineExpansions()
  }

  private mutating func defineDimensions() {
    let forms = [
      ("2d(geometry)", false, false), ("3d(geometry, zvalue float=0)", true, false),
      ("3dz(geometry, zvalue float=0)", true, false),
      ("3dm(geometry, mvalue float=0)", false, true), ("4d(geometry, zvalue float=0, mvalue float=0)", true, true),
    ]
    for (form, hasZ, hasM) in forms {
      function("st_force\(form) geometry") { call in
        let given = try call.geometry()
        let z = try call.number(1)
        let m = try call.number(hasZ ? 2 : 1)
        let shape = given.shape.mapVertices {
          Vertex(x: $0.x, y: $0.y, z: given.hasZ ? $0.z : z, m: given.hasM ? $0.m : m)
        }
        return Geometry(shape: shape, srid: given.srid, hasZ: hasZ, hasM: hasM)
      }
    }
  }

  private mutating func defineRegrouping() {
    part("st_multi(geometry)") { shape, _ in
      shape.kind.hasParts ? shape : Shape(shape.kind.plural, parts: shape.isEmpty ? [] : [shape])
    }
    part("st_forcecollection(geometry)") { shape, _ in
      Shape(.collection, parts: shape.kind.hasParts ? shape.parts : [shape])
    }
    part("st_collectionhomogenize(geometry)") { shape, _ in shape.homogenized }
    part("st_collectionextract($)", for: "geometry geometry,int") { shape, call in
      let code = try call.integer(1)
      guard (0...3).contains(code) else {
        throw SQLError.spatial("only point, linestring and polygon may be extracted")
      }
      let kind = Shape.Kind(rawValue: code) ?? shape.leaves.map(\.kind).max { $0.rawValue < $1.rawValue }
      guard let kind else { return Shape(.collection) }
      guard shape.kind.hasParts else { return shape.kind == kind ? shape : Shape(kind) }
      return Shape(kind.plural, parts: shape.leaves.filter { $0.kind == kind && !$0.isEmpty })
    }
    part("st_reverse(geometry)") { shape, _ in shape.mapPaths { $0.reversed() } }
    for (name, isClockwise) in [("forcepolygoncw", true), ("forcerhr", true), ("forcepolygonccw", false)] {
      part("st_\(name)(geometry)") { shape, _ in
        let clockwise = shape.mapLeaves { leaf in
          guard leaf.kind == .polygon else { return leaf }
          return Shape(
            .polygon, paths: leaf.paths.enumerated().map { ($1.signedArea > 0) == ($0 == 0) ? $1 : $1.reversed() })
        }
        return isClockwise ? clockwise : clockwise.mapPaths { $0.reversed() }
      }
    }
    part("st_flipcoordinates(geometry)") { shape, _ in shape.mapVertices { Vertex(x: $0.y, y: $0.x, z: $0.z, m: $0.m) }
    }
    part("st_shiftlongitude(geometry)") { shape, _ in
      shape.mapVertices { Vertex(x: $0.x < 0 ? $0.x + 360 : $0.x > 180 ? $0.x - 360 : $0.x, y: $0.y, z: $0.z, m: $0.m) }
    }
  }

  private mutating func defineLineEditors() {
    let outside = SQLError.spatial("Point index out of range")
    part("st_addpoint($)", for: "geometry,geometry geometry,geometry,int") { _, call in
      var path = try call.line().shape.vertices
      let place = try call.integer(2, or: -1)
      guard (-1...path.count).contains(place) else { throw outside }
      path.insert(contentsOf: try [call.vertex(1)].compactMap { $0 }, at: place < 0 ? path.count : place)
      return Shape(line: path)
    }
    part("st_removepoint(geometry, int)") { _, call in
      var path = try call.line().shape.vertices
      guard path.indices.contains(try call.integer(1)) else { throw outside }
      guard path.count > 2 else { throw SQLError.spatial("Can't remove points from a single segment line") }
      path.remove(at: try call.integer(1))
      return Shape(line: path)
    }
    part("st_setpoint(geometry, int, geometry)") { _, call in
      var path = try call.line().shape.vertices
      let place = try call.integer(1) + (call.integer(1) < 0 ? path.count : 0)
      guard path.indices.contains(place), let vertex = try call.vertex(2) else { throw outside }
      path[place] = vertex
      return Shape(line: path)
    }
    part("st_segmentize(geometry, float)") { shape, call in
      let step = try call.number(1)
      guard step > 0 || shape.dimension == 0 else {
        throw SQLError.spatial("ST_Segmentize: invalid max_distance (must be >= 0)")
      }
      return try shape.divided(call, into: { ($0.distance(to: $1) / step).rounded(.up) }, at: { $0.toward($1, by: $2) })
    }
  }

  private mutating func defineAffine() {
    affine("st_translate($)", for: "geometry,float,float geometry,float,float,float") {
      [1, 0, 0, 0, 1, 0, 0, 0, 1, $0[0], $0[1], $0[2]]
    }
    affine("st_scale(geometry, float, float)") { [$0[0], 0, 0, 0, $0[1], 0, 0, 0, 1, 0, 0, 0] }
    affine("st_scale(geometry, float, float, float)") { [$0[0], 0, 0, 0, $0[1], 0, 0, 0, $0[2], 0, 0, 0] }
    affine("st_transscale(geometry, float, float, float, float)") {
      [$0[2], 0, 0, 0, $0[3], 0, 0, 0, 1, $0[0] * $0[2], $0[1] * $0[3], 0]
    }
    affine("st_affine(geometry\(String(repeating: ",float", count: 6)))") {
      [$0[0], $0[1], 0, $0[2], $0[3], 0, 0, 0, 1, $0[4], $0[5], 0]
    }
    affine("st_affine(geometry\(String(repeating: ",float", count: 12)))") { $0 }
    affine("st_rotate($)", for: "geometry,float geometry,float,float,float") {
      Self.rotation(by: $0[0], around: Vertex(x: $0[1], y: $0[2]))
    }
    part("st_rotate(geometry, float, geometry)") { shape, call in
      try call.vertex(2).map { shape.transformed(by: Self.rotation(by: try call.number(1), around: $0)) }
    }
  }

  /// - Parameter matrix: of the numbers behind the shape, with zeros for those that the function lacks.
  private mutating func affine(
    _ call: String, for types: String = "-", matrix: @escaping @Sendable ([Double]) -> [Double]
  ) {
    part(call, for: types) { shape, call in shape.transformed(by: matrix(try (1...12).map { try call.number($0) })) }
  }

  private static func rotation(by angle: Double, around centre: Vertex) -> [Double] {
    let cosine = cos(angle)
    let sine = sin(angle)
    let x = centre.x - cosine * centre.x + sine * centre.y
    let y = centre.y - sine * centre.x - cosine * centre.y
    return [cosine, -sine, 0, sine, cosine, 0, 0, 0, 1, x, y, 0]
  }

  private mutating func defineThinning() {
    part("st_snaptogrid($)", for: "geometry,float geometry,float,float geometry,float,float,float,float") {
      shape, call in
      let origin = call.count == 5 ? try Vertex(x: call.number(1), y: call.number(2)) : Vertex(x: 0, y: 0)
      let size = try Vertex(x: call.number(max(1, call.count - 2)), y: call.number(call.count - 1))
      func snapped(_ value: Double, _ start: Double, _ step: Double) -> Double {
        step > 0 ? ((value - start) / step).rounded(.toNearestOrEven) * step + start : value
      }
      if shape.isEmpty || size.x == 0 && size.y == 0 { return shape }
      return shape.thinned { path in
        let moved = path.map {
          Vertex(x: snapped($0.x, origin.x, size.x), y: snapped($0.y, origin.y, size.y), z: $0.z, m: $0.m)
        }
        return moved.prefix(1) + moved.segments.filter { $0 != $1 }.map(\.1)
      }
    }
    part("st_simplify($)", for: "geometry,float geometry,float,bool") { shape, call in
      let tolerance = try call.number(1)
      let keepsSmall = try call.flag(2)
      let simple = try shape.mapLeaves { leaf in
        let paths = try leaf.paths.enumerated().map { place, path in
          let kept = try path.simplified(
            by: tolerance, toAtLeast: leaf.kind == .polygon && keepsSmall && place == 0 ? 4 : 2, call)
          return leaf.kind == .line && !keepsSmall && kept.count == 2 && kept.isClosed ? [kept[0]] : kept
        }
        return Shape(leaf.kind, paths: paths)
      }.thinned { path in path }
      return shape.isEmpty || shape.kind == .multiPoint ? shape : simple.isEmpty ? nil : simple
    }
    part("st_removerepeatedpoints(geometry, tolerance float=0)") { shape, call in
      try shape.withoutRepeats(within: call.number(1), call)
    }
  }

  private mutating func defineExpansions() {
    function("st_expand($) geometry", for: "geometry,float geometry,float,float") { call in
      let geometry = try call.geometry()
      guard let (low, high) = geometry.shape.bounds else { return geometry }
      let across = try call.number(1)
      let further = call.count == 2 ? across : 0
      let by = Vertex(x: across, y: try call.number(2, or: across), z: further, m: further)
      let first = Vertex(x: low.x - by.x, y: low.y - by.y, z: low.z - by.z, m: low.m - by.m)
      let second = Vertex(x: high.x + by.x, y: high.y + by.y, z: high.z + by.z, m: high.m + by.m)
      var ring = Shape(rectangleFrom: first, to: second).vertices
      for place in 2...3 { ring[place] = Vertex(x: ring[place].x, y: ring[place].y, z: second.z, m: second.m) }
      return geometry.with(Shape(.polygon, paths: [ring]))
    }
    for type in ["box2d", "box3d"] {
      function("st_expand(\(type), $) \(type)", for: "float float,float") { call in
        let box = try call.bounds()
        let by = try Vertex(x: call.number(1), y: call.number(call.count - 1), z: call.count == 2 ? call.number(1) : 0)
        return Bounds(
          Vertex(x: box.low.x - by.x, y: box.low.y - by.y, z: box.low.z - by.z),
          Vertex(x: box.high.x + by.x, y: box.high.y + by.y, z: box.high.z + by.z), srid: box.srid)
      }
    }
  }
}

extension Shape {
  /// - Parameter a: the rows of a matrix of three by three, and then the three offsets.
  fileprivate func transformed(by a: [Double]) -> Shape {
    mapVertices { v in
      func row(_ axis: Int) -> Double {
        a[3 * axis] * v.x + a[3 * axis + 1] * v.y + a[3 * axis + 2] * v.z + a[9 + axis]
      }
      return Vertex(x: row(0), y: row(1), z: row(2), m: v.m)
    }
  }

  /// Without the lines and rings that a change leaves too few vertices.
  fileprivate func thinned(_ change: (Path) -> Path) -> Shape {
    compactMapLeaves { leaf in
      let least = leaf.kind == .polygon ? 4 : leaf.kind.rawValue
      let paths = leaf.paths.map(change)
      return Shape(leaf.kind, paths: paths.first?.count ?? 0 < least ? [] : paths.filter { $0.count >= least })
    }
  }

  /// With each segment in equal pieces.
  func divided(
    _ call: SpatialArguments, into count: (Vertex, Vertex) -> Double, at place: (Vertex, Vertex, Double) -> Vertex
  )
    throws -> Shape
  {
    let total = leaves.flatMap(\.paths).reduce(0) { $0 + $1.segments.map(count).reduce(0, +) }
    return try call.making(vertices: total) {
      try mapPaths { path in
        var divided = [path[0]]
        for (a, b) in path.segments where a != b || path.count == 2 {
          let pieces = count(a, b)
          for piece in stride(from: 1, to: pieces, by: 1) {
            try call.checkCancellation()
            divided.append(place(a, b, piece / pieces))
          }
          divided.append(b)
        }
        return divided
      }
    }
  }

  fileprivate func withoutRepeats(within tolerance: Double, _ call: SpatialArguments) throws -> Shape {
    switch kind {
    case .point: return self
    case .line, .polygon: return mapPaths { $0.withoutRepeats(within: tolerance, toAtLeast: kind == .line ? 2 : 4) }
    case .multiPoint:
      var kept: [Vertex] = []
      for one in vertices.sorted(by: { $0.y < $1.y }) {
        try call.checkCancellation()
        let near = kept.reversed().prefix { one.y - $0.y <= tolerance }
        if !near.contains(where: { $0.distance(to: one) <= tolerance }) { kept.append(one) }
      }
      return kept.count == parts.count ? self : Shape(kind, parts: kept.sorted { $0.x < $1.x }.map(Shape.init(point:)))
    default: return Shape(kind, parts: try parts.map { try $0.withoutRepeats(within: tolerance, call) })
    }
  }
}

extension Path {
  /// The ends stay.
  fileprivate func withoutRepeats(within tolerance: Double, toAtLeast least: Int) -> Path {
    guard count > least else { return self }
    var kept = [self[0]]
    for place in 1..<count {
      let last = kept[kept.count - 1]
      let isEnd = place == count - 1
      let isRepeat = tolerance > 0 ? last.distance(to: self[place]) <= tolerance : last == self[place]
      if isRepeat, count + kept.count > least + place {
        guard isEnd && tolerance > 0 else { continue }
        if kept.count > 1 { kept.removeLast() }
      }
      kept.append(self[place])
    }
    return kept
  }

  /// By the method of Douglas and Peucker.
  fileprivate func simplified(by tolerance: Double, toAtLeast least: Int, _ call: SpatialArguments) throws -> Path {
    guard count > least else { return self }
    var kept = [0, count - 1]
    var spans = [(first: 0, last: count - 1)]
    while let (first, last) = spans.popLast() {
      try call.checkCancellation()
      var farthest = (place: first, distance: kept.count < least ? -1 : tolerance)
      for place in first + 1..<Swift.max(first + 1, last) {
        let distance = self[place].distance(to: Plane.nearest(to: self[place], between: self[first], self[last]))
        if distance > farthest.distance { farthest = (place, distance) }
      }
      guard farthest.place > first else { continue }
      kept.append(farthest.place)
      spans += [(farthest.place, last), (first, farthest.place)]
    }
    return kept.sorted().map { self[$0] }
  }
}
