import Expressions
import Values

extension Array {
  /// The columns on which a condition with subqueries depends. A row that has passed it, and that another transaction has changed in
  /// other columns, still passes. A second run could say otherwise: its plan may choose another row under `LIMIT` or `DISTINCT ON`.
  /// - Returns: nil for a condition that has to be tested again in any case.
  package func columns<Query>(deciding condition: Expression) -> Set<Int>? where Element == SubqueryPlan<Query> {
    let asked = asked(by: [condition]).map { self[$0] }
    let expressions = [condition] + asked.flatMap { $0.inputs }
    guard asked.contains(where: { !$0.isCall }), !expressions.contains(where: \.isVolatile),
      !asked.contains(where: { $0.hasEffects || $0.query.bound.isVolatile || $0.query.bound.innermostLocking != nil }),
      !asked.containsCall(where: \.isOrdered)
    else { return nil }
    return Set(expressions.flatMap(\.columnsUsed))
  }
}

extension FunctionID {
  /// Whether two values of any type are the same in every bit, or both NULL.
  package static let areIdentical = FunctionID(9197)
}
