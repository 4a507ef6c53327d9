import Expressions
import Values

extension Expression {
  /// Their results are about as large as their arguments.
  private static let builders = FunctionCatalog.ids(named: [
    "array", "jsonb_build_object", "jsonb_build_array", "to_jsonb", "to_tsquery", "plainto_tsquery", "phraseto_tsquery",
    "websearch_to_tsquery", "textanycat", "anytextcat", "textcat", "lower", "similar_to_escape", "like_escape", "upper",
    "concat",
  ])

  /// The value of an expression that reads no column, if an event loop may compute it: it only puts small values together.
  package func quickValue(_ context: EvaluationContext) -> Datum? {
    guard !hasOperand(where: { _ in true }) || !isLarger(than: 100) && isQuick(context) else { return nil }
    return try? evaluate(row: [], context)
  }

  private func isQuick(_ context: EvaluationContext) -> Bool {
    let isOwnQuick =
      switch self {
      case .constant(let value, _): value.heapSizeEstimate <= 256
      case .parameter(let number, _): context.parameters.dropFirst(number).first?.heapSizeEstimate ?? 0 <= 256
      case .cast(_, let type, _): type.modifier == .none && type.kind != .numeric
      case .call(let id, _, _): Self.builders.contains(id)
      case .quantified: false
      default: true
      }
    return isOwnQuick && !hasOperand { !$0.isQuick(context) }
  }
}
