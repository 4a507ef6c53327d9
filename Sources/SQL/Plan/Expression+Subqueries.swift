import Expressions
import Values

/// How a bound expression reads the subqueries of its query.
extension Expression {
  /// The places of the subqueries whose values it reads.
  package var subqueriesUsed: Set<Int> {
    if case .placeholder(.subquery(let number), _) = self { return [number] }
    return operands.reduce(into: []) { $0.formUnion($1.subqueriesUsed) }
  }

  /// With something else in the place of their values; nil leaves one as it is.
  package func replacingSubqueries(_ replace: (_ number: Int, SQLType) -> Expression?) -> Expression {
    replacing { if case .placeholder(.subquery(let number), let type) = $0 { replace(number, type) } else { nil } }
  }

  /// With what is known of subqueries in the place of their values.
  package func putting(_ results: [Expression?]) -> Expression { replacingSubqueries { number, _ in results[number] } }

  /// Of a comparison with the rows of a subquery: whether it reads nothing of the query around it.
  package var readsOnlySubqueryRow: Bool {
    columnsUsed.isEmpty && !hasPlaceholder { if case .subqueryColumn = $0 { false } else { true } }
  }

  /// Of such a part of a comparison: the same over the subquery's row.
  package var overSubqueryRow: Expression {
    replacing { if case .placeholder(.subqueryColumn(let place), let type) = $0 { .column(place, type) } else { nil } }
  }
}
