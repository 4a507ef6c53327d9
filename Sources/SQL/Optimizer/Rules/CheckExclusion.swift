import Expressions
import Plan
import Schema
import Values

/// Spares the scan of a child whose checks contradict the query's conditions.
///
/// For `CHECK (day >= 10 AND day < 20)`, the condition `day > $1` gets the companion `$1 < 20`. That reads no row, so a scan for which
/// it is false asks no tablet, and one plan serves all values.
struct CheckExclusion {
  /// A comparison of a column with a value that is the same for all rows.
  private struct Bound {
    let column: Int
    let comparison: Comparison
    let value: Expression

    init?(_ condition: Expression) {
      guard case .call(let function, let operands, _) = condition, operands.count == 2, let own = Comparison(function),
        let side = operands.firstIndex(where: \.readsColumns), case .column(let column, let type) = operands[side],
        CheckExclusion.isComparable(operands[1 - side], with: type)
      else { return nil }
      // Two comparisons of texts may have different collations.
      if type.representation == .text, own != .equal { return nil }
      self.column = column
      comparison = side == 0 ? own : own.commuted
      value = operands[1 - side].withLiteralsFolded
    }

    var isLower: Bool { [.equal, .greater, .greaterOrEqual].contains(comparison) }
    var isUpper: Bool { [.equal, .less, .lessOrEqual].contains(comparison) }
    var isStrict: Bool { comparison == .less || comparison == .greater }
  }

  /// What the validated checks of the table are made of, over the scan's columns.
  private let parts: [Expression]

  /// Nil unless the table has a parent.
  init?(_ scan: Relation.Scan) {
    if scan.table.traits.parents.isEmpty { return nil }
    parts = scan.table.checks.filter(\.isValidated).flatMap { check in
      check.expression.withoutRecord.mapColumns { $0 + scan.firstID }.conjuncts
    }
  }

  /// Conditions that read no row, and hold wherever a row of the table meets the given ones.
  func companions(of conditions: [Expression]) -> [Expression] {
    conditions.compactMap(Bound.init).flatMap { asked in parts.flatMap { Self.companions(of: asked, by: $0) } }
  }

  private static func companions(of asked: Bound, by part: Expression) -> [Expression] {
    if case .inList(.column(asked.column, let type), let values) = part, asked.comparison == .equal,
      asked.value.type.kind == type.kind, values.allSatisfy({ isKnown($0) && isComparable($0, with: type) })
    {
      return [.inList(asked.value, values)]
    }
    guard let kept = Bound(part), kept.column == asked.column, isKnown(kept.value) else { return [] }
    var pairs: [(String, Expression, Expression)] = []
    if asked.comparison == .equal, kept.comparison == .equal {
      pairs = [("=", asked.value, kept.value)]
    } else {
      for (lower, upper) in [(asked, kept), (kept, asked)] where lower.isLower && upper.isUpper {
        pairs.append((lower.isStrict || upper.isStrict ? "<" : "<=", lower.value, upper.value))
      }
    }
    return pairs.compactMap { try? FunctionCatalog.bindOperator($0, left: $1, right: $2) }
  }

  /// A check also passes where it is NULL.
  private static func isKnown(_ value: Expression) -> Bool {
    if case .constant(let datum, _) = value { !datum.isNull } else { false }
  }

  /// Whether two such values compare with each other as each does with the column.
  private static func isComparable(_ value: Expression, with column: SQLType) -> Bool {
    let (own, other) = (value.type.kind, column.kind)
    let integers: [TypeKind] = [.int2, .int4, .int8]
    return !value.readsColumns && !value.isVolatile && !value.hasPlaceholder()
      && KeyPlanner.hasExactKeys(own) && !own.hasLooseEquality && !other.hasLooseEquality
      && (own == other || integers.contains(own) && integers.contains(other))
  }
}
