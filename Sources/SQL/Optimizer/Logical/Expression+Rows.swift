import Expressions
import Plan
import Values

/// Spares the making of a row value where its reader needs only a part of it.
extension Expression {
  /// Of a row constructor whose fields need not be computed for an error or an effect.
  private var harmlessFields: [Expression]? {
    guard case .call(.record, let operands, _) = self, operands.allSatisfy({ $0.cannotFail && !$0.isVolatile }) else {
      return nil
    }
    return Array(operands.dropFirst())
  }

  /// `b` for `(ROW(a, b)).f2`, so that it can choose keys. Any other expression stays.
  var withoutRow: Expression {
    guard case .call(.field, let operands, let type) = self, let fields = operands[0].harmlessFields,
      case .constant(.int4(let place), _) = operands[1], let field = fields.dropFirst(Int(place)).first,
      field.type.kind == type.kind, field.type.kind.hasSameOrder(as: type.kind)
    else { return self }
    return field
  }

  /// For a whole row, also of an outer join: a boolean that is NULL just where the row is. Nil for any other expression.
  var presenceOfRow: Expression? {
    if harmlessFields != nil { return .constant(.bool(true), .boolean) }
    if case .constant(.null, _) = self { return .constant(.null, .boolean) }
    guard case .when(let clauses, let otherwise, _) = self, clauses.count == 1,
      let first = clauses[0].result.presenceOfRow,
      let second = (otherwise ?? .constant(.null, .boolean)).presenceOfRow
    else { return nil }
    return .when([WhenClause(condition: clauses[0].condition, result: first)], otherwise: second, .boolean)
  }
}
