import Expressions
import Plan

extension SelectPlan {
  var mayStopEarly: Bool { limit != nil || rowsDemanded != nil }

  /// The same query, whose source in FROM locks rows and calls volatile functions for no more rows than this one reads.
  func passingDemand(_ evaluation: EvaluationContext) -> SelectPlan {
    guard mayStopEarly, !source.isTable, case .plain = shape, sort.isEmpty, !isDistinct, windows.isEmpty, sets.isEmpty
    else { return self }
    func demanding(_ query: SelectPlan) -> SelectPlan? {
      guard query.innermostLocking != nil || query.callsVolatile else { return nil }
      let isFixed = limit?.isVolatile != true && offset?.isVolatile != true
      var inner = query
      inner.rowsDemanded = (isFixed ? try? Slice(RowLimit(of: self), evaluation) : nil)?.rowsRead(rowsDemanded) ?? 1
      return inner
    }
    var plan = self
    switch source {
    case .subquery(let query): if let inner = demanding(query) { plan.source = .subquery(inner) }
    case .common(let table): if let inner = table.inlined.flatMap(demanding) { plan.source = .subquery(inner) }
    case .setOperation(var union) where union.kind == .union && union.isAll:
      union.branches = union.branches.map { demanding($0) ?? $0 }
      plan.source = .setOperation(union)
    default: break
    }
    return plan
  }
}
