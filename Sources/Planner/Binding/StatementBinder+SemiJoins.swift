import Expressions
import Plan
import Values

extension StatementBinder {
  /// Turns `WHERE x IN (SELECT y …)` into `WHERE EXISTS (SELECT … AND y = x)` where the subquery is the costly side: it has more
  /// rows than the relations around it, and subqueries for each. It then runs for the values of `x` only (`SubqueryBatch`).
  ///
  /// The two differ in NULL and FALSE alone, which a condition of WHERE treats alike.
  mutating func correlateCostlyLists(of plan: inout SelectPlan) {
    guard outer.isEmpty, !plan.subqueries.isEmpty else { return }
    let evaluation = EvaluationContext(
      statementTime: context.now, transactionTime: context.now, settings: context.format)
    let estimator = RowEstimator(catalog: context.catalog, context: evaluation)
    let sources = if case .joined(let tree) = plan.source { tree.leaves.map(\.query.source) } else { [plan.source] }
    for case .column(let place, _) in plan.filter?.conjuncts ?? [] where place >= SubqueryPlan.valueBase {
      var subquery = plan.subqueries[place - SubqueryPlan.valueBase]
      var query = subquery.query
      guard !subquery.isCorrelated, query.subqueries.contains(where: \.isCorrelated), query.limit == nil,
        !query.isSingleRow,
        case .quantified(.call(let function, let operands, _), isAll: false) = subquery.kind, operands.count == 2,
        case .column(SubqueryPlan.resultBase, _) = operands[1], case .plain(let output) = query.shape,
        !operands[0].isVolatile, !query.isVolatile, sources.allSatisfy(\.isTable),
        // A guard or a grouping key that reads its value would see the difference.
        plan.subqueries.allSatisfy(\.guards.isEmpty),
        plan.subqueries.count(where: { $0.writing == subquery.writing }) == 1,
        sources.reduce(0, { $0 + estimator.rows(of: $1) }) < estimator.rows(of: query),
        case .parameter(let number, let type) = parameters.addSlot(.outerColumn, type: operands[0].type)
      else { continue }
      let tie = Expression.call(function, [.parameter(number, type), output[0]], .boolean)
      query.filter = .conjunction((query.filter?.conjuncts ?? []) + [tie])
      (subquery.kind, subquery.query, subquery.whole) = (.exists, query, query)
      subquery.outer = [OuterValue(parameter: number, value: operands[0])]
      guard SubqueryBatch(subquery, behind: plan.source.types.count, evaluation) != nil else { continue }
      plan.subqueries[place - SubqueryPlan.valueBase] = subquery
    }
  }
}
