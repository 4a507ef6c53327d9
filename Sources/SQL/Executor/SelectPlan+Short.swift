import Expressions
import Plan
import Values

extension SelectPlan {
  /// Whether it may begin on the session's loop (`ShortQueryCursor`): its work grows with the rows that it reads and joins
  /// alone.
  package var mayBeShort: Bool {
    guard locking == nil, joinLocks.isEmpty, sets.isEmpty, windows.isEmpty, groupingSets == nil else { return false }
    var budget = CostBudget()
    budget.charge([filter, limit, offset].compactMap { $0 })
    switch shape {
    case .plain(let projection): budget.charge(projection)
    case .grouped(let keys, let aggregates, let having, let projection):
      budget.charge(keys + projection)
      budget.charge(aggregates)
      budget.charge(having)
    }
    for subquery in subqueries {
      if case .call = subquery.kind { return false }
      budget.charge(subquery.inputs)
    }
    switch source {
    case .nothing, .subquery, .setOperation: break
    case .table(_, let keys): budget.charge(keys.expressions)
    case .index(let path), .indexOnly(let path, _): budget.charge(path.keys.expressions)
    case .joined(let tree):
      guard tree.leaves.count <= Self.shortJoinMax else { return false }
      budget.charge(tree.conditions + tree.leaves.flatMap(\.lateral).map(\.value))
    case .view, .functions, .values, .common: return false
    }
    // Last, because it walks all inner queries again.
    return budget.holds && inner.count <= Self.shortJoinMax && inner.allSatisfy(\.mayBeShort) && !isVolatile
  }

  /// A query through an inverted index, with the values that it searches for computed: only these tell whether it may be short.
  /// - Returns: nil for any other query, and where computing them may take long.
  package func withSearchValues(_ evaluation: EvaluationContext) -> SelectPlan? {
    guard case .index(var path) = source, let terms = path.termCondition, let filter, subqueries.isEmpty,
      !filter.isLarger(than: 100), filter.conjuncts.allSatisfy({ $0.foldsQuickly(evaluation) })
    else { return nil }
    var plan = self
    path.termCondition = terms.foldConstants(evaluation)
    (plan.source, plan.filter) = (.index(path), filter.foldConstants(evaluation))
    return plan
  }

  /// Ordering more relations is a long computation itself.
  private static let shortJoinMax = 6
}

extension Expression {
  /// Their results are about as large as their arguments.
  private static let builders: Set<String> = [
    "array", "jsonb_build_object", "jsonb_build_array", "to_jsonb", "to_tsquery", "plainto_tsquery", "phraseto_tsquery",
    "websearch_to_tsquery", "textanycat", "anytextcat", "textcat", "lower",
  ]

  /// Whether the parts that read no column only put small values together.
  func foldsQuickly(_ evaluation: EvaluationContext) -> Bool {
    let isQuick: Bool
    switch self {
    case .constant(let value, _): isQuick = value.heapSizeEstimate <= 256
    case .parameter(let number, _):
      isQuick = evaluation.parameters.dropFirst(number).first?.heapSizeEstimate ?? 0 <= 256
    case .cast(_, let type, _): isQuick = type.modifier == .none && type.kind != .numeric
    case .call(let id, _, _):
      isQuick = readsColumns || FunctionCatalog.function(id).map { Self.builders.contains($0.name) } == true
    case .quantified: isQuick = readsColumns
    // Folding may take the columns out of these, and then go on to what stands around them.
    case .and, .or, .when, .coalesce: isQuick = false
    default: isQuick = true
    }
    return isQuick && operands.allSatisfy { $0.foldsQuickly(evaluation) }
  }
}
