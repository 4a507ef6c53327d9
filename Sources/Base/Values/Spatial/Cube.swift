/// A value of `cube`: two opposite corners in any order. It is held as its lower and then its upper bounds, in bytes that sort as the
/// numbers do. Where the first corner has an upper bound, 13 bytes follow, with a bit for each such dimension.
package struct Cube: Sendable {
  package var first: [Double]
  package var second: [Double]

  package static let dimensionsMax = 100

  package init(_ first: [Double], _ second: [Double]) {
    precondition(first.count == second.count)
    self.first = first
    self.second = second
  }

  package init(held: some Collection<UInt8>) {
    let bytes = Array(held)
    let count = bytes.count / 16
    let bounds = bytes.withUnsafeBytes { raw in
      (0..<2 * count).map { place in
        let code = UInt64(bigEndian: raw.loadUnaligned(fromByteOffset: 8 * place, as: UInt64.self))
        return Double(bitPattern: code >> 63 == 1 ? code ^ 1 << 63 : ~code)
      }
    }
    self.init(Array(bounds[..<count]), Array(bounds[count...]))
    for axis in 0..<min(count, bytes.count % 16 * 8) where bytes[16 * count + axis / 8] >> (axis % 8) & 1 == 1 {
      swap(&first[axis], &second[axis])
    }
  }

  package var held: [UInt8] {
    var bounds = first + second
    var marks = [UInt8](repeating: 0, count: 13)
    for axis in 0..<min(dimensions, Self.dimensionsMax) where first[axis] > second[axis] {
      bounds.swapAt(axis, dimensions + axis)
      marks[axis / 8] |= 1 << (axis % 8)
    }
    let codes = bounds.map(\.bitPattern).map { ($0 >> 63 == 0 ? $0 | 1 << 63 : ~$0).bigEndian }
    return codes.withUnsafeBytes { Array($0) } + (marks.contains { $0 != 0 } ? marks : [])
  }

  package var dimensions: Int { first.count }
  package var isPoint: Bool { first.elementsEqual(second) { $0 == $1 || $0.isNaN && $1.isNaN } }

  /// Both are 0 in a dimension that it lacks.
  package func low(_ axis: Int) -> Double {
    axis >= dimensions ? 0 : first[axis] < second[axis] ? first[axis] : second[axis]
  }
  package func high(_ axis: Int) -> Double {
    axis >= dimensions ? 0 : first[axis] > second[axis] ? first[axis] : second[axis]
  }

  /// The same bytes for equal cubes, in the order of the type. They are those of a cube, too.
  package var canonical: [UInt8] {
    Cube((0..<dimensions).map { low($0) + 0 }, (0..<dimensions).map { high($0) + 0 }).held
  }
}

/// A value of `box`. It is held as it is sent: the upper right corner, then the lower left one.
package struct Box: Sendable {
  package var high: Point
  package var low: Point

  /// Between any two opposite corners. NaN is above all numbers.
  package init(_ a: Point, _ b: Point) {
    func sorted(_ x: Double, _ y: Double) -> (low: Double, high: Double) { x.isNaN || x > y ? (y, x) : (x, y) }
    let across = sorted(a.x, b.x)
    let up = sorted(a.y, b.y)
    high = Point(x: across.high, y: up.high)
    low = Point(x: across.low, y: up.low)
  }

  package init(held: [UInt8]) {
    high = Point(held: Array(held.prefix(16)))
    low = Point(held: Array(held.dropFirst(16)))
  }

  package var held: [UInt8] { high.held + low.held }
  package var center: Point { Point(x: (high.x + low.x) / 2, y: (high.y + low.y) / 2) }
  package var cube: Cube { Cube([low.x, low.y], [high.x, high.y]) }
}
