/// The box around a spatial value, in up to three dimensions. That of a `geography` is in the space around the unit sphere.
package struct Extent: Equatable, Sendable {
  /// 0 for an empty shape.
  package var dimensions: Int
  package var low: SIMD3<Double>
  package var high: SIMD3<Double>

  package static let none = Extent(dimensions: 0, low: .zero, high: .zero)

  package init(dimensions: Int, low: SIMD3<Double>, high: SIMD3<Double>) {
    self.dimensions = dimensions
    self.low = low
    self.high = high
  }

  /// Nil for another type, and for bytes that are no value of the type.
  package init?(of value: Datum, as kind: TypeKind) {
    guard case .bytes(let held) = value else { return nil }
    switch kind {
    case .geometry, .geography:
      guard let shape = HeldShape(held) else { return nil }
      self = shape.extent
    case .point:
      // PostgreSQL puts NaN above all numbers.
      let point = Point(held: held)
      let place = SIMD3(point.x.isNaN ? .infinity : point.x, point.y.isNaN ? .infinity : point.y, 0)
      self.init(dimensions: 2, low: place, high: place)
    case .box: self.init(Box(held: held).cube)
    case .cube: self.init(Cube(held: held))
    default: return nil
    }
  }

  /// Of its first three dimensions. One with a NaN has no bounds.
  private init(_ cube: Cube) {
    self = .none
    dimensions = min(3, cube.dimensions)
    for axis in 0..<dimensions {
      let isOpen = cube.first[axis].isNaN || cube.second[axis].isNaN
      low[axis] = isOpen ? -.infinity : cube.low(axis)
      high[axis] = isOpen ? .infinity : cube.high(axis)
    }
  }

  package init(stored bytes: Slice<UnsafeBufferPointer<UInt8>>) {
    self = .none
    dimensions = min(3, bytes.count / 8)
    let raw = UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes))
    func bound(_ place: Int) -> Double {
      Double(Float(bitPattern: UInt32(littleEndian: raw.loadUnaligned(fromByteOffset: 4 * place, as: UInt32.self))))
    }
    for axis in 0..<dimensions {
      low[axis] = bound(2 * axis)
      high[axis] = bound(2 * axis + 1)
    }
  }

  /// The two bounds of each dimension, as little-endian `real`s.
  package var stored: [UInt8] {
    let own = rounded
    var bytes: [UInt8] = []
    bytes.reserveCapacity(8 * dimensions)
    for place in 0..<2 * dimensions {
      let bound = Float(place % 2 == 0 ? own.low[place / 2] : own.high[place / 2])
      withUnsafeBytes(of: bound.bitPattern.littleEndian) { bytes.append(contentsOf: $0) }
    }
    return bytes
  }

  /// The least one around it whose bounds are `real`s.
  package var rounded: Extent {
    var result = self
    for axis in 0..<dimensions {
      let lower = Float(low[axis])
      let upper = Float(high[axis])
      result.low[axis] = Double(Double(lower) > low[axis] ? lower.nextDown : lower)
      result.high[axis] = Double(Double(upper) < high[axis] ? upper.nextUp : upper)
    }
    return result
  }

  package func widened(by margin: Double) -> Extent {
    guard margin < .infinity else {
      return Extent(dimensions: dimensions, low: SIMD3(repeating: -.infinity), high: SIMD3(repeating: .infinity))
    }
    return Extent(dimensions: dimensions, low: low - margin, high: high + margin)
  }

  /// The distance between the two in the dimensions that both have.
  package func gap(to other: Extent) -> Double {
    var squares = 0.0
    for axis in 0..<min(dimensions, other.dimensions) {
      let apart =
        low[axis] > other.high[axis]
        ? low[axis] - other.high[axis] : other.low[axis] > high[axis] ? other.low[axis] - high[axis] : 0
      squares += apart * apart
    }
    return squares.squareRoot()
  }

  /// False where one is of an empty shape, as is `contains`.
  package func meets(_ other: Extent) -> Bool {
    holds(other) { low[$0] <= other.high[$0] && other.low[$0] <= high[$0] }
  }

  package func contains(_ other: Extent) -> Bool {
    holds(other) { low[$0] <= other.low[$0] && other.high[$0] <= high[$0] }
  }

  private func holds(_ other: Extent, onAxis test: (Int) -> Bool) -> Bool {
    dimensions > 0 && dimensions == other.dimensions && (0..<dimensions).allSatisfy(test)
  }

  /// The mean radius of WGS 84 in metres, by which `<->` measures between values of `geography`.
  package static let earthRadius = 6_371_008.771_415_06
}
