import Expressions
import Plan
import Values

/// Tells whether an event loop may evaluate some expressions for a few rows.
///
/// It allows what `CostBudget` does, more functions whose time is linear in their arguments, and patterns and searches for small values.
struct LoopBudget {
  private var budget = CostBudget()
  /// The patterns, and what operators such as `@>` search for.
  private(set) var boundedValues: [TreePlace.BoundedValue] = []

  /// The time of a match is the length of the text times that of the pattern.
  private static let patternBytesMax = 64
  /// The time of a search is the size of a row's value times that of the value that it looks for.
  private static let searchBytesMax = 512
  private static let aggregatesMax = 50

  private static let linearNames: Set<String> = [
    "starts_with", "date_trunc", "date_part", "extract", "jsonb_object_field", "jsonb_object_field_text", "timezone",
    "array", "cardinality", "array_length", "json_build_object", "jsonb_build_object", "json_build_array",
    "jsonb_build_array", "to_json", "to_jsonb", "row_to_json", "key of address", "unnest", "generate_series",
    "jsonb_array_elements", "jsonb_array_elements_text", "jsonb_each", "jsonb_each_text", "array_append",
    "array_prepend", "array_cat", "prefix start", "prefix end",
  ]
  private static let linearAggregates: Set<String> = [
    "count", "sum", "min", "max", "avg", "bool_and", "bool_or", "every", "array_agg", "string_agg", "json_agg",
    "jsonb_agg",
  ]
  private static let likeNames: Set<String> = ["textlike", "textnlike", "texticlike", "texticnlike"]

  /// For an expression whose parameters the context has.
  static func allows(_ expression: Expression, _ context: EvaluationContext) -> Bool {
    var budget = LoopBudget()
    budget.charge([expression]) { _ in true }
    return budget.holds && budget.boundedValues.allSatisfy { $0.holds(context) }
  }

  var holds: Bool { budget.holds }

  /// - Parameter isKnown: whether a value that reads no column is there before the query runs.
  mutating func charge(_ expressions: [Expression], isKnown: (Expression) -> Bool) {
    for expression in expressions where holds {
      guard !expression.isLarger(than: 2_000), !expression.isVolatile else { return budget.exhaust() }
      budget.charge(probe(expression, isKnown))
    }
  }

  mutating func charge(_ aggregates: [AggregateCall]) {
    let names = aggregates.map { FunctionCatalog.aggregate($0.function)?.name ?? "" }
    if names.count > Self.aggregatesMax || !names.allSatisfy(Self.linearAggregates.contains) { budget.exhaust() }
  }

  /// The expression without the calls that are cheap here, though not for `CostBudget`.
  private mutating func probe(_ expression: Expression, _ isKnown: (Expression) -> Bool) -> Expression {
    guard case .call(let id, let operands, let type) = expression, let name = FunctionCatalog.function(id)?.name else {
      let inner = expression.mapOperands { probe($0, isKnown) }
      // An array is converted element by element.
      guard case .cast(let operand, let type, _) = inner, let from = operand.type.kind.element,
        let to = type.kind.element,
        type.modifier == .none, !operand.readsColumns
      else { return inner }
      return .coalesce([operand, .cast(.constant(.null, SQLType(from)), to: SQLType(to), isExplicit: true)], type)
    }
    let fixed = operands.lastIndex { !$0.readsColumns && isKnown($0) }
    if operands.count == 2, let fixed, BuiltinFunction.searchNames.contains(name) {
      boundedValues.append(.init(operands[fixed], bytesMax: Self.searchBytesMax))
      return .call(id, [probe(operands[1 - fixed], isKnown), .constant(.null, operands[fixed].type)], type)
    }
    if fixed == 1, Self.likeNames.contains(name) {
      boundedValues.append(.init(operands[1], bytesMax: Self.patternBytesMax))
      return .coalesce([probe(operands[0], isKnown)], type)
    }
    let inner = operands.map { probe($0, isKnown) }
    if Self.linearNames.contains(name) { return .coalesce(inner, type) }
    guard ["textanycat", "anytextcat", "concat"].contains(name) else { return .call(id, inner, type) }
    return .coalesce(inner.map { .cast($0, to: .text, isExplicit: false) }, type)
  }
}
