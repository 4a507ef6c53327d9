import Expressions
import Values

/// The definition of an index is shown with its implicit casts, and with arrays for its lists. So an index that was restored
/// from a dump has other expressions than the statements that it was made for.
extension Expression {
  /// Whether two expressions differ at most in these ways.
  package func isEquivalent(to other: Expression) -> Bool {
    if isSame(as: other) { return true }
    guard columnsUsed == other.columnsUsed else { return false }
    // This runs on the session's loop, so a call that may take long stays as it is.
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, isCanceled: { true })
    let forms = [self, other].map { $0.normalForm.withLiteralsFolded.foldConstants(context, includingStable: false) }
    return forms[0].isSame(as: forms[1])
  }

  /// With constants for the casts and arrays of literals.
  package var withLiteralsFolded: Expression {
    let context = EvaluationContext(statementTime: 0, transactionTime: 0)
    return replacing { $0.isLiteral ? $0.foldConstants(context, includingStable: false) : nil }
  }

  private var isLiteral: Bool {
    switch self {
    case .constant: true
    case .cast, .call(.array, _, _): operands.allSatisfy(\.isLiteral)
    default: false
    }
  }

  private var normalForm: Expression { mapOperands(\.normalForm).withNormalRoot() }

  @inline(never)
  private func withNormalRoot() -> Expression {
    switch self {
    case .cast(.cast(let operand, let inner, _), let type, _) where inner == operand.type && type.kind == .text:
      // The inner cast is a COLLATE, and the outer one has its collation.
      return .cast(operand, to: type, isExplicit: false)
    case .inList(let operand, _) where operand.type.kind == .varchar:
      return mapOperands {
        Expression.cast($0, to: SQLType.text.collated(like: $0.type.kind), isExplicit: false).withNormalRoot()
      }
    case .when(let clauses, .constant(.null, _)?, let type): return .when(clauses, otherwise: nil, type)
    case .not(.or(let branches)): return .and(branches.map { Expression.not($0).withNormalRoot() })
    case .not(.and(let bounds)) where bounds.count == 2:
      guard let below = bounds[0].comparing(by: "<", insteadOf: ">="),
        let above = bounds[1].comparing(by: ">", insteadOf: "<=")
      else { return self }
      return .or([below, above])
    default: return self
    }
  }

  /// Nil unless it is a comparison by the operator `old`.
  private func comparing(by new: String, insteadOf old: String) -> Expression? {
    guard case .call(let function, let sides, _) = self, sides.count == 2, Comparison(function) != nil,
      (try? FunctionCatalog.bindOperator(old, left: sides[0], right: sides[1]))?.isSame(as: self) == true
    else { return nil }
    return try? FunctionCatalog.bindOperator(new, left: sides[0], right: sides[1])
  }
}
