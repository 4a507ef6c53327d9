import Values

/// A value that a query computes apart from the expression that reads it, by its place in the query's list of such values.
///
/// The binder and the optimizer replace each one by a column or a parameter. So none is stored, or sent to another node.
public enum Placeholder: Hashable, Sendable {
  case subquery(Int)
  /// A column of the subquery that a comparison such as `x = ANY (SELECT …)` belongs to.
  case subqueryColumn(Int)
  case window(Int)
  case setCall(Int)
  /// These two exist only while the binder reads a grouped query.
  case groupKey(Int)
  case aggregate(Int)
}

extension Expression {
  /// Whether it has a placeholder that satisfies a condition.
  package func hasPlaceholder(where condition: (Placeholder) -> Bool = { _ in true }) -> Bool {
    contains { if case .placeholder(let own, _) = $0 { condition(own) } else { false } }
  }
}

extension SQLError {
  static func unresolved(_ placeholder: Placeholder) -> SQLError {
    SQLError(.internalError, "an expression reads \(placeholder) of a query outside of that query")
  }
}
