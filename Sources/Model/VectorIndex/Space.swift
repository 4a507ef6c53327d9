import CVectors
import Values

/// The elements of a vector, padded with zeros and rotated. Distances and inner products stay as they were.
typealias Point = [Double]

/// How the values of a key become points.
struct Space: Sendable {
  let kind: TypeKind
  let dimensions: Int
  let metric: Metric

  /// The elements of a point.
  var width: Int { (dimensions + 63) / 64 * 64 }

  /// Nil for NULL, for other dimensions, and for a vector of zeros where the angle counts.
  func point(of value: Datum) -> Point? {
    guard case .bytes(let held) = value else { return nil }
    var point = Point(repeating: 0, count: width)
    if kind == .bit {
      let bits = BitString(held: held).bits
      guard bits.count == dimensions else { return nil }
      for place in bits.indices where bits[place] { point[place] = 1 }
    } else {
      guard FloatVector.dimensions(of: held, as: kind) == dimensions else { return nil }
      vectors_unpack(held, dimensions, kind == .halfvec, &point)
    }
    if metric == .cosine {
      let square = point.dot(point)
      guard square > 0 else { return nil }
      point.scale(by: 1 / square.squareRoot())
    }
    vectors_rotate(&point, width)
    return point
  }
}

extension Point {
  func dot(_ other: Point) -> Double { vectors_dot(self, other, count) }

  mutating func add(_ other: Point, times factor: Double) {
    withUnsafeMutableBufferPointer { vectors_combine($0.baseAddress, 1, other, factor, other.count) }
  }

  mutating func scale(by factor: Double) {
    withUnsafeMutableBufferPointer { vectors_combine($0.baseAddress, factor, $0.baseAddress, 0, $0.count) }
  }
}

/// Points with 16 bits for each element. Their products are sums of integers: fast, and exact in any order.
struct NarrowPoints: Sendable {
  let width: Int
  private(set) var elements: [Int16] = []
  /// What 1 stands for in each point.
  private(set) var units: [Double] = []
  private var squares: [Double] = []

  init(width: Int) { self.width = width }

  init(_ point: Point) {
    width = point.count
    append(point)
  }

  /// - Precondition: there are `width` elements for each unit.
  init(width: Int, elements: [Int16], units: [Double]) {
    (self.width, self.elements, self.units, squares) = (width, elements, units, units.map { _ in 0 })
    for place in units.indices {
      let point = self[place]
      squares[place] = point.dot(point)
    }
  }

  var count: Int { units.count }

  subscript(place: Int) -> Point {
    get {
      var point = Point(repeating: 0, count: width)
      add(place, to: &point)
      return point
    }
    set {
      let width = width
      units[place] = elements.withUnsafeMutableBufferPointer {
        vectors_narrow(newValue, width, $0.baseAddress.map { $0 + place * width })
      }
      squares[place] = newValue.dot(newValue)
    }
  }

  mutating func append(_ point: Point) {
    elements += repeatElement(0, count: width)
    units.append(0)
    squares.append(0)
    self[count - 1] = point
  }

  mutating func keepFirst(_ kept: Int) {
    elements.removeLast((count - kept) * width)
    squares.removeLast(count - kept)
    units.removeLast(count - kept)
  }

  func add(_ place: Int, to sum: inout Point) {
    withPoints(place..<place + 1) { vectors_add_narrow(&sum, $0.elements, units[place], width) }
  }

  /// For each point: its squared distance from a query less the query's own square, or its negative product with the query.
  func scores(for query: NarrowPoints, areProducts: Bool) -> [Double] {
    var scores = [Double](repeating: 0, count: count)
    withPoints(0..<count) {
      vectors_scores($0, query.elements, (areProducts ? -1 : -2) * query.units[0], areProducts ? 0 : 1, &scores)
    }
    return scores
  }

  /// For each of some points the number of the nearest center.
  func nearest(of centers: NarrowPoints, for places: Range<Int>) -> [UInt16] {
    var lists = [UInt16](repeating: 0, count: places.count)
    withPoints(places) { points in centers.withPoints(0..<centers.count) { vectors_assign(points, $0, &lists) } }
    return lists
  }

  func withPoints(_ places: Range<Int>, _ body: (vectors_points) -> Void) {
    let first = places.lowerBound
    elements[(first * width)...].withUnsafeBufferPointer { elements in
      units[first...].withUnsafeBufferPointer { units in
        squares[first...].withUnsafeBufferPointer { squares in
          body(
            vectors_points(
              elements: elements.baseAddress, units: units.baseAddress, squares: squares.baseAddress,
              count: places.count, width: width))
        }
      }
    }
  }
}

extension [Double] {
  /// Of equal ones the first.
  var placeOfLeast: Int {
    var (best, least) = (0, self[0])
    for place in indices where self[place] < least { (best, least) = (place, self[place]) }
    return best
  }
}
