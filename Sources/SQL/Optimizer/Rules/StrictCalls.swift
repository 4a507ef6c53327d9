import Expressions
import Plan

extension Relation {
  /// Of a test of a strict function's value: the same with inner joins in place of the left ones whose rows of NULLs it drops.
  /// The function returns NULL for a NULL argument. Any other relation stays as it is.
  var withInnerJoinsForStrictCall: Relation {
    guard case .filter(let conditions) = operation else { return self }
    switch input.operation {
    case .call(let call, let column):
      guard case .call(.routine(let routine, _)) = call.kind, routine.function.isStrict, !routine.function.returnsSet,
        conditions.contains(where: { $0.rejectsNulls(of: [column.id]) })
      else { return self }
      return over(input.over(input.input.withInnerJoins(whereNotNull: call.outer.map(\.value))))
    // The body of a function in SQL is a subquery, and its value stands behind a test of the arguments.
    case .join(let join) where join.isOfSubquery:
      let arguments = conditions.flatMap(\.argumentsOfInlinedStrictCall)
      if arguments.isEmpty { return self }
      return over(input.over([input.inputs[0].withInnerJoins(whereNotNull: arguments), input.inputs[1]]))
    default: return self
    }
  }

  /// - Parameter values: a row in which one of them is NULL may be missing.
  private func withInnerJoins(whereNotNull values: [Expression]) -> Relation {
    if isVolatile { return self }
    switch operation {
    case .filter, .readAhead, .call: return over(input.withInnerJoins(whereNotNull: values))
    case .join(var join):
      if case .full = join.type { return self }
      if case .left = join.type, values.contains(where: { $0.isNull(with: inputs[1].ids) }) { join.makeInner() }
      let right = join.type.isInner ? inputs[1].withInnerJoins(whereNotNull: values) : inputs[1]
      return Relation(.join(join), [inputs[0].withInnerJoins(whereNotNull: values), right])
    default: return self
    }
  }
}

extension Expression {
  /// `a` and `b` of `CASE WHEN a IS NOT NULL AND b IS NOT NULL THEN … END`; empty for any other condition.
  fileprivate var argumentsOfInlinedStrictCall: [Expression] {
    guard case .when(let clauses, nil, _) = self, clauses.count == 1 else { return [] }
    return clauses[0].condition.conjuncts.compactMap { if case .not(.isNull(let value)) = $0 { value } else { nil } }
  }
}
