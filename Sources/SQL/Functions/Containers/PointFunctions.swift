import Expressions
import Values

extension FunctionLibrary {
  /// The operators and functions of `point` that need no other geometric type (PostgreSQL manual, 9.11).
  mutating func definePointFunctions() {
    binary("construct_point") { (x, y) throws(SQLError) in .bytes(Point(x: try x.double(), y: try y.double()).held) }
    points("point_add") { (a, b) throws(SQLError) in .bytes(Point(x: try sum(a.x, b.x), y: try sum(a.y, b.y)).held) }
    points("point_sub") { (a, b) throws(SQLError) in .bytes(Point(x: try sum(a.x, -b.x), y: try sum(a.y, -b.y)).held) }
    // Points multiply and divide as complex numbers.
    points("point_mul") { (a, b) throws(SQLError) in .bytes(try a.times(b).held) }
    points("point_div") { (a, b) throws(SQLError) in
      let divisor = try sum(try product(b.x, b.x), try product(b.y, b.y))
      let scaled = try a.times(Point(x: b.x, y: -b.y))
      return .bytes(Point(x: try quotient(scaled.x, divisor), y: try quotient(scaled.y, divisor)).held)
    }
    points("point_distance") { (a, b) throws(SQLError) in .float8(try a.distance(to: b)) }
    points("point_slope") { (a, b) throws(SQLError) in
      if isNear(a.x, b.x) { return .float8(.infinity) }
      if isNear(a.y, b.y) { return .float8(0) }
      return .float8(try quotient(try sum(a.y, -b.y), try sum(a.x, -b.x)))
    }
    points("point_left") { a, b in .bool(a.x + tolerance < b.x) }
    points("point_right") { a, b in .bool(a.x > b.x + tolerance) }
    points("point_below") { a, b in .bool(a.y + tolerance < b.y) }
    points("point_above") { a, b in .bool(a.y > b.y + tolerance) }
    points("point_vert") { a, b in .bool(isNear(a.x, b.x)) }
    points("point_horiz") { a, b in .bool(isNear(a.y, b.y)) }
    points("point_eq") { a, b in .bool(a.isSame(as: b)) }
    points("point_ne") { a, b in .bool(!a.isSame(as: b)) }
  }

  private mutating func points(_ routine: Routine, body: @escaping @Sendable (Point, Point) throws(SQLError) -> Datum) {
    binary(routine) { (a, b) throws(SQLError) in
      try body(Point(held: try a.byteArray()), Point(held: try b.byteArray()))
    }
  }
}

extension Point {
  /// `p[0]` is x, and `p[1]` is y.
  func coordinate(at index: Int64) -> Datum { index == 0 ? .float8(x) : index == 1 ? .float8(y) : .null }

  /// `p[index] = value`. As in PostgreSQL, a NULL on either side changes nothing.
  static func assigning(_ value: Datum, at index: Datum, in old: Datum) throws(SQLError) -> Datum {
    guard !index.isNull else { throw SQLError("22004", "array subscript in assignment must not be null") }
    if old.isNull || value.isNull { return old }
    var point = Point(held: try old.byteArray())
    switch try index.integer() {
    case 0: point.x = try value.double()
    case 1: point.y = try value.double()
    default: throw SQLError("2202E", "array subscript out of range")
    }
    return .bytes(point.held)
  }

  func distance(to other: Point) throws(SQLError) -> Double { try length(try sum(x, -other.x), try sum(y, -other.y)) }

  /// Coordinates that differ by no more than this are equal to PostgreSQL's geometric operators.
  static let tolerance = 1e-6

  fileprivate func times(_ other: Point) throws(SQLError) -> Point {
    Point(
      x: try sum(try product(x, other.x), -(try product(y, other.y))),
      y: try sum(try product(x, other.y), try product(y, other.x)))
  }

  func isSame(as other: Point) -> Bool {
    guard [x, y, other.x, other.y].contains(where: \.isNaN) else { return isNear(x, other.x) && isNear(y, other.y) }
    return Datum.equal(.float8(x), .float8(other.x)) && Datum.equal(.float8(y), .float8(other.y))
  }
}

private let tolerance = Point.tolerance

private func isNear(_ a: Double, _ b: Double) -> Bool { a == b || abs(a - b) <= tolerance }

/// - Throws: 22003 where finite operands have given an infinite result.
private func finite(_ result: Double, of a: Double, _ b: Double) throws(SQLError) -> Double {
  guard result.isInfinite, a.isFinite, b.isFinite else { return result }
  throw SQLError(.numericValueOutOfRange, "value out of range: overflow")
}

private let underflow = SQLError(.numericValueOutOfRange, "value out of range: underflow")

private func sum(_ a: Double, _ b: Double) throws(SQLError) -> Double { try finite(a + b, of: a, b) }

private func product(_ a: Double, _ b: Double) throws(SQLError) -> Double {
  if a * b == 0, a != 0, b != 0 { throw underflow }
  return try finite(a * b, of: a, b)
}

private func quotient(_ a: Double, _ b: Double) throws(SQLError) -> Double {
  if b == 0, !a.isNaN { throw SQLError("22012", "division by zero") }
  if a / b == 0, a != 0, b.isFinite { throw underflow }
  return try finite(a / b, of: a, b)
}

/// Not the C library's `hypot`, whose last digit may differ from PostgreSQL's.
private func length(_ x: Double, _ y: Double) throws(SQLError) -> Double {
  if x.isInfinite || y.isInfinite { return .infinity }
  if x.isNaN || y.isNaN { return .nan }
  let (longer, shorter) = (max(abs(x), abs(y)), min(abs(x), abs(y)))
  if shorter == 0 { return longer }
  let ratio = shorter / longer
  return try finite(longer * (1 + ratio * ratio).squareRoot(), of: x, y)
}
