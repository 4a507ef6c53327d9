import Expressions
import Plan
import Schema
import Values

/// Decides whether a leader's event loop may plan and run a query: it has no side effects, its work grows with its rows alone,
/// and the operators of a leader can do all of it.
struct LeaderFitness {
  /// Parameters from here on get their values while the statement runs.
  let userParameterCount: Int
  /// The LIKE conditions whose patterns have parameters.
  private(set) var patterns: [Expression] = []
  /// What operators such as `@>` search for.
  private(set) var searchValues: [Expression] = []
  private var queriesLeft = 24

  private static let relationsMax = 8
  private static let aggregatesMax = 50
  private static let searchValuesMax = 16

  init(userParameterCount: Int) { self.userParameterCount = userParameterCount }

  mutating func admits(_ plan: SelectPlan) -> Bool {
    queriesLeft -= 1
    guard queriesLeft >= 0, plan.locking == nil, plan.joinLocks.isEmpty, plan.sets.isEmpty, plan.windows.isEmpty,
      plan.groupingSets == nil, !plan.isSingleRow, plan.distanceOrder == nil
    else { return false }
    var expressions = plan.ownExpressions
    for subquery in plan.subqueries {
      if case .call = subquery.kind { return false }
      expressions += subquery.inputs
    }
    switch plan.source {
    case .nothing, .subquery: break
    case .table(_, let keys): expressions += keys.expressions
    case .index: break
    case .indexOnly(let path, _): expressions += path.keys.expressions
    case .joined(let tree):
      guard tree.leaves.count <= Self.relationsMax else { return false }
      expressions += tree.conditions + tree.leaves.flatMap(\.lateral).map(\.value)
    case .setOperation(let operation): guard operation.kind == .union, !operation.types.isEmpty else { return false }
    case .common(let table): guard table.inlined != nil else { return false }
    case .view, .functions, .values: return false
    }
    var budget = CostBudget()
    if case .grouped(_, let aggregates, _, _) = plan.shape {
      let names = aggregates.map { FunctionCatalog.aggregate($0.function)?.name ?? "" }
      guard names.count <= Self.aggregatesMax, names.allSatisfy(Self.linearAggregates.contains) else { return false }
    }
    for expression in expressions {
      guard budget.holds, !expression.isLarger(than: 2_000), !expression.isVolatile else { return false }
      budget.charge(probe(expression))
    }
    return budget.holds && plan.inner.allSatisfy { admits($0) }
  }

  /// Functions beside those of `CostBudget` whose time is linear in their arguments.
  private static let linearNames: Set<String> = [
    "starts_with", "date_trunc", "date_part", "extract", "jsonb_object_field", "jsonb_object_field_text", "timezone",
    "array", "cardinality", "array_length", "json_build_object", "jsonb_build_object", "json_build_array",
    "jsonb_build_array", "to_json", "to_jsonb", "row_to_json",
  ]
  private static let linearAggregates: Set<String> = [
    "count", "sum", "min", "max", "avg", "bool_and", "bool_or", "every", "array_agg", "string_agg", "json_agg",
    "jsonb_agg",
  ]
  private static let likeNames: Set<String> = ["textlike", "textnlike", "texticlike", "texticnlike"]

  /// The expression without the calls that are cheap here, though not for `CostBudget`.
  private mutating func probe(_ expression: Expression) -> Expression {
    if let search = withoutSearchValue(expression) { return search }
    let inner = expression.mapOperands { probe($0) }
    // An array is converted element by element.
    if case .cast(let operand, let type, _) = inner, let from = operand.type.kind.element, let to = type.kind.element,
      type.modifier == .none, !operand.readsColumns
    {
      return .coalesce([operand, .cast(.constant(.null, SQLType(from)), to: SQLType(to), isExplicit: true)], type)
    }
    guard case .call(let id, let operands, let type) = expression, let name = FunctionCatalog.function(id)?.name else {
      return inner
    }
    switch name {
    case _ where Self.linearNames.contains(name): return .coalesce(inner.operands, type)
    case "textanycat", "anytextcat", "concat":
      return .coalesce(inner.operands.map { .cast($0, to: .text, isExplicit: false) }, type)
    case _ where Self.likeNames.contains(name) && hasShortPattern(expression, operands[1]):
      return .coalesce(inner.operands, type)
    default: return inner
    }
  }

  /// A search for a value that each execution checks, with a small constant in its place.
  private mutating func withoutSearchValue(_ expression: Expression) -> Expression? {
    guard case .call(let id, let operands, let type) = expression, operands.count == 2,
      BuiltinFunction.searchNames.contains(FunctionCatalog.function(id)?.name ?? ""),
      let place = operands.firstIndex(where: { $0.isKnown(withParameters: userParameterCount) }),
      searchValues.count < Self.searchValuesMax
    else { return nil }
    searchValues.append(operands[place])
    return .call(id, [probe(operands[1 - place]), .constant(.null, operands[place].type)], type)
  }

  private mutating func hasShortPattern(_ condition: Expression, _ pattern: Expression) -> Bool {
    if case .constant(.text(let text), _) = pattern { return text.utf8.count <= QueryTree.LikePattern.bytesMax }
    guard pattern.isKnown(withParameters: userParameterCount) else { return false }
    patterns.append(condition)
    return true
  }
}

extension Expression {
  /// Whether it can be computed from the first parameters alone.
  func isKnown(withParameters count: Int) -> Bool {
    !readsColumns && !contains { if case .parameter(let index, _) = $0 { index >= count } else { false } }
  }
}
