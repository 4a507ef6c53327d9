import Expressions
import Values

extension FunctionLibrary {
  /// The operators and functions of `box` that need no other geometric type than `point` (PostgreSQL manual, 9.11).
  mutating func defineBoxFunctions() {
    binary("points_box") { (a, b) throws(SQLError) in .bytes(Box(try a.point(), try b.point()).held) }
    unary("point_box") { point throws(SQLError) in .bytes(Box(try point.point(), try point.point()).held) }
    unary("box_center") { box throws(SQLError) in .bytes(try box.box().center.held) }
    unary("box_width") { box throws(SQLError) in .float8(try box.box().width) }
    unary("box_height") { box throws(SQLError) in .float8(try box.box().height) }
    unary("box_area") { box throws(SQLError) in .float8(try box.box().width * box.box().height) }
    for name in ["add", "sub", "mul", "div"] {
      general(Routine(name: "box_" + name)) { (arguments, context) throws(SQLError) in
        let box = try arguments.argument(0).box()
        let corners = try [box.high, box.low].map { corner throws(SQLError) in
          let operands = [.bytes(corner.held), try arguments.argument(1)]
          return try FunctionCatalog.functions(named: "point_" + name)[0].call(operands, types: [], context).point()
        }
        return .bytes(Box(corners[0], corners[1]).held)
      }
    }
    binary("on_pb") { (point, box) throws(SQLError) in .bool(try box.box().contains(point.point())) }
    binary("box_contain_pt") { (box, point) throws(SQLError) in .bool(try box.box().contains(point.point())) }
    binary("dist_pb") { (point, box) throws(SQLError) in .float8(try box.box().distance(to: point.point())) }
    binary("dist_bp") { (box, point) throws(SQLError) in .float8(try box.box().distance(to: point.point())) }
    boxes("box_distance") { (a, b) throws(SQLError) in .float8(try a.center.distance(to: b.center)) }
    boxes("boxes_bound_box") { a, b in .bytes(Box(Box(a.high, b.high).high, Box(a.low, b.low).low).held) }
    boxes("box_intersect") { a, b in
      a.overlaps(b) ? .bytes(Box(a.high, b.high).low.held + Box(a.low, b.low).high.held) : .null
    }
    boxes("box_overlap") { a, b in .bool(a.overlaps(b)) }
    boxes("box_contain") { a, b in .bool(a.contains(b)) }
    boxes("box_contained") { a, b in .bool(b.contains(a)) }
    boxes("box_same") { a, b in .bool(a.high.isSame(as: b.high) && a.low.isSame(as: b.low)) }
    boxes("box_left") { a, b in .bool(isBelow(a.high.x, b.low.x)) }
    boxes("box_right") { a, b in .bool(isBelow(b.high.x, a.low.x)) }
    boxes("box_below") { a, b in .bool(isBelow(a.high.y, b.low.y)) }
    boxes("box_above") { a, b in .bool(isBelow(b.high.y, a.low.y)) }
    boxes("box_overleft") { a, b in .bool(isAtMost(a.high.x, b.high.x)) }
    boxes("box_overright") { a, b in .bool(isAtMost(b.low.x, a.low.x)) }
    boxes("box_overbelow") { a, b in .bool(isAtMost(a.high.y, b.high.y)) }
    boxes("box_overabove") { a, b in .bool(isAtMost(b.low.y, a.low.y)) }
    boxes("box_below_eq") { a, b in .bool(isAtMost(a.high.y, b.low.y)) }
    boxes("box_above_eq") { a, b in .bool(isAtMost(b.high.y, a.low.y)) }
  }

  private mutating func boxes(_ routine: Routine, body: @escaping @Sendable (Box, Box) throws(SQLError) -> Datum) {
    binary(routine) { (a, b) throws(SQLError) in try body(try a.box(), try b.box()) }
  }
}

private func isBelow(_ a: Double, _ b: Double) -> Bool { a + Point.tolerance < b }
private func isAtMost(_ a: Double, _ b: Double) -> Bool { a <= b + Point.tolerance }

extension Datum {
  fileprivate func point() throws(SQLError) -> Point { Point(held: try byteArray()) }
  fileprivate func box() throws(SQLError) -> Box { Box(held: try byteArray()) }
}

extension Box {
  fileprivate var width: Double { high.x - low.x }
  fileprivate var height: Double { high.y - low.y }

  /// Without the tolerance, as in PostgreSQL.
  fileprivate func contains(_ point: Point) -> Bool {
    low.x <= point.x && point.x <= high.x && low.y <= point.y && point.y <= high.y
  }

  fileprivate func contains(_ other: Box) -> Bool {
    isAtMost(other.high.x, high.x) && isAtMost(low.x, other.low.x) && isAtMost(other.high.y, high.y)
      && isAtMost(low.y, other.low.y)
  }

  fileprivate func overlaps(_ other: Box) -> Bool {
    isAtMost(low.x, other.high.x) && isAtMost(other.low.x, high.x) && isAtMost(low.y, other.high.y)
      && isAtMost(other.low.y, high.y)
  }

  fileprivate func distance(to point: Point) throws(SQLError) -> Double {
    try point.distance(to: Point(x: min(max(point.x, low.x), high.x), y: min(max(point.y, low.y), high.y)))
  }
}
