import Expressions
import Values

/// The terms of extents. They are stored, so they come from exact arithmetic alone.
///
/// Coordinates are mapped in order to a grid of 42 bits. A term has the number of dimensions, the class of the extent's size, the place
/// of its lowest corner on the Z-order curve, and the extent itself. An extent that meets `[a, b]` and is smaller than `n` has its corner
/// between `a - n` and `b`. So a look-up reads a few cells of each class, and tablets test the extents in these.
package struct ExtentTerms {
  private typealias Place = SIMD3<UInt64>

  /// Steps of the grid for each unit.
  private let scale: Double
  /// The numbers of dimensions that the key's values have, besides none.
  private let families: [Int]
  /// The bits that a size has at most. Class 0 is that of points.
  private let classes: [Int]

  private static let bits = 42

  init(ofKey type: SQLType) {
    // A step is 1.7 m in degrees, and 1.5 m on the unit sphere. The grid holds the metres of Mercator's map.
    scale = type.kind == .geography ? 0x1p22 : 0x1p16
    families = type.kind == .cube ? [1, 2, 3] : type.kind == .geography ? [3] : [2]
    let hasOnlyPoints = type.kind == .point || type.shapeModifier?.kind == 1
    classes =
      [0] + (hasOnlyPoints ? [] : Array(stride(from: 4, through: type.kind == .geography ? 24 : Self.bits, by: 2)))
  }

  func term(of given: Extent) -> IndexTerm {
    let extent = given.rounded
    let low = place(extent.low)
    // Rounding gives a point the size of one step of a `real`.
    let isPoint = (0..<extent.dimensions).allSatisfy { Float(extent.high[$0]) <= Float(extent.low[$0]).nextUp }
    let sizeBits = max(4, 64 - (place(extent.high) &- low).max().leadingZeroBitCount)
    return Self.start(extent.dimensions, isPoint ? 0 : sizeBits + sizeBits % 2, Self.curve(low, extent.dimensions))
      + extent.stored
  }

  /// The terms of all extents that meet a window. The window is open in a dimension that it lacks.
  func ranges(meeting given: Extent) -> [TermRange] {
    var window = given.rounded
    for axis in 0..<3 {
      window.low[axis] = axis < given.dimensions ? Double(Float(window.low[axis]).nextDown) : -.infinity
      if axis >= given.dimensions { window.high[axis] = .infinity }
    }
    // An empty shape is related only to empty ones. A cube without dimensions may be related to any other.
    let isShape = families.count == 1
    var ranges = isShape && given.dimensions > 0 ? [] : [TermRange(first: [0], last: [0, 0xff])]
    let corner = place(window.low)
    let high = place(window.high)
    for dimensions in families where given.dimensions > 0 || !isShape {
      for size in classes {
        let low = corner &- pointwiseMin(corner, Place(repeating: 1 << size - 1))
        ranges += Self.cells(from: low, to: high, dimensions, inClass: size)
      }
    }
    for place in ranges.indices { ranges[place].window = given }
    return ranges
  }

  /// The terms that follow an extent's corner on the curve. The first of them are mostly near it.
  func ranges(following extent: Extent) -> [TermRange] {
    let dimensions = families.count > 1 ? extent.dimensions : families[0]
    let code = Self.curve(place(extent.low), dimensions)
    return classes.map { TermRange(first: Self.start(dimensions, $0, code), last: [UInt8(dimensions), UInt8($0 + 1)]) }
  }

  /// The extent in a term behind the number of its key.
  package static func extent(in term: UnsafeBufferPointer<UInt8>) -> Extent {
    Extent(stored: term.suffix(term.count > 1 ? 8 * Int(term[1]) : 0))
  }

  /// Whether the extent in a stored term meets a window.
  package static func term(_ term: Datum, meets window: Extent) -> Bool {
    guard case .bytes(let bytes) = term else { return true }
    return bytes.withUnsafeBufferPointer(extent).gap(to: window) == 0
  }

  private func place(_ point: SIMD3<Double>) -> Place {
    let middle = Double(1 << (Self.bits - 1))
    var place = Place.zero
    for axis in 0..<3 where !point[axis].isNaN {
      place[axis] = UInt64(min(max((point[axis] * scale).rounded(.down) + middle, 0), 2 * middle - 1))
    }
    return place
  }

  /// The smallest cells of which a few on each axis cover the places between two.
  private static func cells(from low: Place, to high: Place, _ dimensions: Int, inClass size: Int) -> [TermRange] {
    let perAxis: UInt64 = size > 0 ? 2 : dimensions == 3 ? 3 : 4
    var level = 0
    while (0..<dimensions).contains(where: { high[$0] >> level >= low[$0] >> level + perAxis }) { level += 1 }
    var corners = [Place.zero]
    for axis in 0..<dimensions {
      corners = stride(from: low[axis] >> level, through: high[axis] >> level, by: 1).flatMap { cell in
        corners.map { corner in
          var moved = corner
          moved[axis] = cell << level
          return moved
        }
      }
    }
    var spans: [(first: UInt128, last: UInt128)] = []
    for code in corners.map({ curve($0, dimensions) }).sorted() {
      let first = spans.last.map { $0.last + 1 } == code ? spans.removeLast().first : code
      spans.append((first, code + (1 << (level * dimensions) - 1)))
    }
    let top = IndexTerm(repeating: 0xff, count: 8 * dimensions)
    return spans.map {
      TermRange(first: start(dimensions, size, $0.first), last: start(dimensions, size, $0.last) + top)
    }
  }

  /// Interleaves the bits of the coordinates.
  private static func curve(_ place: Place, _ dimensions: Int) -> UInt128 {
    var code: UInt128 = 0
    for axis in 0..<dimensions {
      var rest = place[axis]
      while rest != 0 {
        code |= 1 &<< UInt128(rest.trailingZeroBitCount * dimensions + axis)
        rest &= rest - 1
      }
    }
    return code
  }

  private static func start(_ dimensions: Int, _ size: Int, _ code: UInt128) -> IndexTerm {
    withUnsafeBytes(of: code.bigEndian) { [UInt8(dimensions), UInt8(size)] + $0.suffix((dimensions * bits + 7) / 8) }
  }
}

/// A key of an index whose terms are extents.
package struct ExtentKey {
  private let number: Int
  private let terms: ExtentTerms
  /// What a window is widened by: the tolerance of the type's operators.
  private let margin: Double

  package init(_ number: Int, of index: IndexDescriptor) {
    let type = index.keys[index.leadingKeyCount + number].expression.type
    self.number = number
    terms = ExtentTerms(ofKey: type)
    margin = type.kind == .point || type.kind == .box ? 2e-6 : type.kind == .geography ? 1e-9 : 0
  }

  package func ranges(meeting window: Extent) -> [TermRange] {
    terms.ranges(meeting: window.widened(by: margin)).map { $0.prefixed(by: [UInt8(number)]) }
  }

  package func ranges(following extent: Extent) -> [TermRange] {
    terms.ranges(following: extent).map { $0.prefixed(by: [UInt8(number)]) }
  }
}

extension TableDescriptor {
  /// Of the relation of an inverted index: the distance of an entry's extent from another one.
  package func gapOfEntry(to other: Extent) -> Expression {
    .call(.gapOfTerm, [.column(termPosition, .bytea), .constant(.bytes(other.stored), .bytea)], .float8)
  }

  /// Of the same: whether that distance is at most a radius.
  package func entries(within radius: Double, of other: Extent) -> Expression {
    let isAtMost = FunctionID(296)
    return .call(isAtMost, [gapOfEntry(to: other), .constant(.float8(radius), .float8)], .boolean)
  }
}
