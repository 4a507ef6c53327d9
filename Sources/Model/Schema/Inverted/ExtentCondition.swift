import Expressions
import Values

/// A condition that can be true only where the extents of two values meet, or lie within a distance of each other.
package struct ExtentCondition {
  package let left: Expression
  package let right: Expression
  /// In the units of the values, or in metres for `geography`.
  package let distance: Expression?

  static let operators = ["&&", "&&&", "~", "@", "~=", "@>", "<@"]
  private static let functions: Set<String> = [
    "st_intersects", "st_contains", "st_containsproperly", "st_within", "st_covers", "st_coveredby", "st_crosses",
    "st_overlaps", "st_touches", "st_equals", "st_orderingequals", "st_dwithin", "st_dfullywithin",
  ]
  /// No arc of a unit angle on the Earth is shorter, in metres.
  private static let radiusMin = 6_300_000.0

  package init?(_ condition: Expression) {
    guard case .call(let id, let operands, _) = condition, operands.count >= 2, operands[0].type.kind.hasExtent,
      operands[1].type.kind.hasExtent, let name = FunctionCatalog.function(id)?.name,
      FunctionCatalog.operatorName(of: id).map(Self.operators.contains) ?? Self.functions.contains(name)
    else { return nil }
    left = operands[0]
    right = operands[1]
    distance = operands.count > 2 ? operands[2] : nil
  }

  /// What the other side's extent has to meet, as a `cube`.
  /// - Returns: NULL where no row passes.
  package func window(around value: Datum, within distance: Datum) -> Datum {
    guard let extent = Extent(of: value, as: left.type.kind), case .float8(let length) = distance else { return .null }
    let reach = left.type.kind == .geography ? length / Self.radiusMin : length
    // A computed distance may be too small by its rounding.
    let size = max(-extent.low.min(), extent.high.max())
    let wide = extent.widened(by: reach >= 0 ? reach + (reach + size) * 1e-12 : .infinity)
    let axes = 0..<extent.dimensions
    return .bytes(Cube(axes.map { wide.low[$0] }, axes.map { wide.high[$0] }).held)
  }
}

extension TypeKind {
  fileprivate var hasExtent: Bool { isShape || self == .point || self == .box || self == .cube }
}
