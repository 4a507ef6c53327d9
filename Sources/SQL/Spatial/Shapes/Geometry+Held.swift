import Values

extension Geometry {
  init(held: [UInt8], in workspace: Workspace) throws {
    guard let stored = HeldShape(held) else { throw SQLError(.dataCorrupted, "a stored shape is damaged") }
    self = try WKBReader.read(stored.ewkb, in: workspace)
  }

  /// - Throws: for a `geography` that is not in degrees, or has an edge between opposite points.
  func held(as kind: TypeKind, in workspace: Workspace) throws -> [UInt8] {
    guard shape.depth <= Shape.depthMax else { throw SQLError.tooDeep }
    let own = kind == .geography ? try onGlobe() : self
    let ewkb = try WKBWriter.bytes(own, isExtended: true, in: workspace)
    let plane = own.shape.extent
    let extent = kind == .geography ? try Globe.extent(of: own.shape) : plane
    return HeldShape.held(order: own.order(of: plane), extent: extent, ewkb: ewkb)
  }

  /// In a system of degrees, with its coordinates in their ranges.
  func onGlobe() throws -> Geometry {
    var own = self
    if srid == 0 { own.srid = ShapeModifier.standardSRID }
    // The index turns metres into angles by the Earth's radius.
    guard (6.35e6...6.4e6).contains(try Spheroid(srid: own.srid).meanRadius) else {
      throw SQLError(.featureNotSupported, "a geography on another body than the Earth is not supported")
    }
    guard let (low, high) = shape.bounds, low.x < -180 || high.x > 180 || low.y < -90 || high.y > 90 else { return own }
    own.shape = shape.mapVertices { vertex in
      var moved = vertex
      if abs(vertex.x) > 180 { moved.x = Globe.longitude(vertex.x) }
      let turned = Globe.longitude(vertex.y)
      if abs(vertex.y) > 90 { moved.y = turned > 90 ? 180 - turned : turned < -90 ? -180 - turned : turned }
      return moved
    }
    return own
  }

  /// The place of the extent's centre on Hilbert's curve, by which PostGIS sorts.
  private func order(of exact: Extent) -> UInt64 {
    guard exact.dimensions > 0 else { return 0 }
    let extent = kind == .point ? exact : exact.rounded
    func code(_ axis: Int) -> UInt32 {
      let centre = Float((extent.low[axis] + extent.high[axis]) / 2)
      let span: Float? = srid == 4326 ? (axis == 0 ? 512 : 256) : srid == 3857 || srid == 3395 ? 0x1p26 : nil
      return centre.isNaN ? 0 : (span.map { 1.5 + centre / $0 } ?? centre).bitPattern
    }
    var x = code(0)
    var y = code(1)
    var place: UInt64 = 0
    for bit in (0..<32).reversed() {
      let across = x >> bit & 1
      let up = y >> bit & 1
      place = place << 2 | UInt64(3 * up ^ across)
      guard across == 0 else { continue }
      (x, y) = up == 1 ? (~y, ~x) : (y, x)
    }
    return place
  }
}

extension Shape {
  /// In the plane. A shape without a number for a coordinate has none.
  var extent: Extent {
    guard let (low, high) = bounds, !low.x.isNaN, !low.y.isNaN else { return .none }
    return Extent(dimensions: 2, low: SIMD3(low.x, low.y, 0), high: SIMD3(high.x, high.y, 0))
  }
}

/// A value of `box2d` or `box3d`.
struct Bounds {
  var low: Vertex
  var high: Vertex
  var srid: Int32 = 0

  init(_ a: Vertex, _ b: Vertex, srid: Int32) {
    low = Vertex(x: min(a.x, b.x), y: min(a.y, b.y), z: min(a.z, b.z))
    high = Vertex(x: max(a.x, b.x), y: max(a.y, b.y), z: max(a.z, b.z))
    self.srid = srid
  }

  init?(of geometry: Geometry) {
    guard let (low, high) = geometry.shape.bounds else { return nil }
    self.init(low, high, srid: geometry.srid)
  }

  init(held: [UInt8]) {
    let cube = Cube(held: held.dropFirst(4))
    low = Vertex(x: cube.low(0), y: cube.low(1), z: cube.low(2))
    high = Vertex(x: cube.high(0), y: cube.high(1), z: cube.high(2))
    srid = ShapeModifier.srid(Int(UInt64(held: Array(held.prefix(4)))))
  }

  func held(as kind: TypeKind) -> [UInt8] {
    let corners = [low, high].map { [$0.x, $0.y, kind == .box3d ? $0.z : 0] }
    return Array(UInt64(srid).held.suffix(4)) + Cube(corners[0], corners[1]).held
  }

  /// A point, a line or a rectangle, as far as it has a width and a height.
  var flatShape: Shape {
    if low.isAt(high) { return Shape(point: low) }
    return low.x == high.x || low.y == high.y ? Shape(line: [low, high]) : Shape(rectangleFrom: low, to: high)
  }
}
