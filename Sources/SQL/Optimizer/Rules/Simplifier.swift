import Expressions
import Plan
import SessionState
import Values

/// Gives a condition or a sort key the form in which it can choose keys.
///
/// A *switch* is a test that reads no row, as in `$1 IS NULL OR k = $1` and `CASE WHEN $2 = 'id' THEN id END`. The simplifier keeps only the
/// branch that an execution's values choose. The plan then serves just the executions in which each switch has that result.
struct Simplifier {
  let planning: Planning

  private static let listedColumnsMax = 32

  private var isOn: Bool { planning.context.optimizes && planning.context.settings.disabledRule != .knownValues }

  func conditions(_ given: [Expression]) -> [Expression] {
    guard isOn else { return given }
    let all = given.flatMap { simplified($0).conjuncts }.filter { !$0.isSame(as: .constant(.bool(true), .boolean)) }
    // As in PostgreSQL, what all branches of an OR test is a guard of each branch.
    return all.flatMap { condition -> [Expression] in
      guard case .or = condition, condition.mayFail, !condition.hasPlaceholder() else { return [condition] }
      return condition.commonFactors
    }
  }

  func simplified(_ expression: Expression) -> Expression {
    guard isOn, expression.readsColumns, !expression.isVolatile else { return expression }
    switch expression {
    case .and(let operands): return connecting(operands, decisive: false)
    case .or(let operands): return connecting(operands, decisive: true)
    case .not(let operand): return Self.negated(simplified(operand))
    case .when(let clauses, let otherwise, let type):
      guard let first = clauses.first, let result = result(of: first.condition) else { return expression }
      let last = otherwise ?? .constant(.null, type)
      let rest = clauses.count > 1 ? Expression.when(Array(clauses.dropFirst()), otherwise: otherwise, type) : last
      return replacing(expression, by: result.isIdentical(to: .bool(true)) ? first.result : rest)
    case .coalesce(let values, let type) where values.count > 1:
      guard case .bool(let isNull)? = result(of: .isNull(values[0])) else { return expression }
      let rest = values.count > 2 ? Expression.coalesce(Array(values.dropFirst()), type) : values[1]
      return replacing(expression, by: isNull ? rest : values[0])
    case .call(let function, let operands, _) where Comparison(function) != nil:
      // An index may have the form `done = true`, and hardly `(k = 1) = true`.
      guard Comparison(function) == .equal, operands[0].isEquality, case .constant(.bool(true), _) = operands[1] else {
        return expression.mapOperands(simplified)
      }
      return simplified(operands[0])
    case .inList(let operand, let elements): return Self.equalities(of: operand, with: elements) ?? expression
    default: return expression
    }
  }

  /// `x = a OR x = b` for `x IN (a, b)`, so that each column may go by its index. Nil for a list without columns.
  private static func equalities(of operand: Expression, with elements: [Expression]) -> Expression? {
    let (columns, fixed) = elements.divided(by: \.readsColumns)
    guard (1...listedColumnsMax).contains(columns.count), !operand.isLarger(than: 20),
      operand.type.hasIdenticalEquals
    else { return nil }
    var branches = fixed.isEmpty ? [] : [Expression.inList(operand, fixed)]
    for column in columns {
      guard let equality = try? FunctionCatalog.bindOperator("=", left: operand, right: column) else { return nil }
      branches.append(equality)
    }
    return branches.count == 1 ? branches[0] : .or(branches)
  }

  private func replacing(_ choice: Expression, by branch: Expression) -> Expression {
    branch.type.kind == choice.type.kind && branch.type.kind.hasSameOrder(as: choice.type.kind)
      ? simplified(branch) : choice
  }

  private func connecting(_ operands: [Expression], decisive: Bool) -> Expression {
    var rest: [Expression] = []
    for operand in operands.map(simplified) {
      guard case .bool(let value)? = result(of: operand) else {
        rest.append(operand)
        continue
      }
      if value == decisive { return .constant(.bool(decisive), .boolean) }
    }
    if rest.count > 1 { return decisive ? .or(rest) : .and(rest) }
    return rest.first ?? .constant(.bool(!decisive), .boolean)
  }

  static func negated(_ condition: Expression) -> Expression {
    switch condition {
    case .not(let operand): return operand
    case .or(let branches): return .and(branches.map(negated))
    case .call(let function, let operands, _) where operands.allSatisfy({ KeyPlanner.hasExactKeys($0.type.kind) }):
      let opposites: [Comparison: Comparison] = [
        .notEqual: .equal, .less: .greaterOrEqual, .lessOrEqual: .greater, .greater: .lessOrEqual,
        .greaterOrEqual: .less,
      ]
      guard let opposite = Comparison(function).flatMap({ opposites[$0] }),
        operands[0].type.representation != .text
          || opposite == .equal && operands.allSatisfy({ $0.type.kind.hasSameOrder(as: .text) }),
        let turned = try? FunctionCatalog.bindOperator(opposite.rawValue, left: operands[0], right: operands[1])
      else { return .not(condition) }
      return turned
    default: return .not(condition)
    }
  }

  /// Of a switch; nil for any other test.
  func result(of test: Expression) -> Datum? {
    guard let result = planning.values.value(of: test) else { return nil }
    if test.volatility == .immutable { return result }
    guard planning.context.settings.cacheMode != .generic else { return nil }
    planning.add(ValueProbe(resultOf: test))
    return result
  }
}
