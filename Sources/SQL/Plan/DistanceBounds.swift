import Expressions
import Values

/// What the conditions of a search for neighbours say about the distance of its rows.
package struct DistanceBounds {
  /// No greater number passes: `distance < x`, or `1 - distance > x`.
  package private(set) var upper: Double?
  /// NaN is greater than all numbers, so it passes the second of these forms.
  package private(set) var admitsNaN = true
  /// Whether any other condition measures the vector, such as `distance > x`. It may reject just the nearest rows.
  package private(set) var mayRejectNearest = false

  package init(
    on distance: Expression, of vector: Expression, in conditions: [Expression], _ context: EvaluationContext
  ) {
    let distance = distance.foldConstants(context)
    for condition in conditions {
      if let bound = Self.upperBound(on: distance, in: condition, context), bound.value.isFinite {
        upper = min(upper ?? .infinity, bound.value)
        admitsNaN = admitsNaN && bound.admitsNaN
      } else if condition.contains(where: { Self.measures($0, vector) }) {
        mayRejectNearest = true
      }
    }
  }

  private static func measures(_ node: Expression, _ vector: Expression) -> Bool {
    guard case .call(_, let operands, let type) = node, type.kind == .float8, operands.count == 2 else { return false }
    return !node.columnsUsed.isDisjoint(with: vector.columnsUsed)
  }

  private static func upperBound(on distance: Expression, in condition: Expression, _ context: EvaluationContext)
    -> (value: Double, admitsNaN: Bool)?
  {
    func number(_ value: Expression) -> Double? {
      value.readsColumns ? nil : try? value.evaluate(row: [], context).double()
    }
    guard case .call(let function, let operands, _) = condition, let comparison = Comparison(function),
      comparison != .equal, comparison != .notEqual
    else { return nil }
    let isLess = comparison == .less || comparison == .lessOrEqual
    let low = operands[isLess ? 0 : 1]
    let high = operands[isLess ? 1 : 0]
    if low.foldConstants(context).isSame(as: distance) { return number(high).map { ($0, false) } }
    guard case .call(let minus, let parts, _) = high, parts.count == 2, FunctionCatalog.operatorName(of: minus) == "-",
      parts[1].foldConstants(context).isSame(as: distance), let whole = number(parts[0]), let least = number(low)
    else { return nil }
    return (whole - least, true)
  }
}
