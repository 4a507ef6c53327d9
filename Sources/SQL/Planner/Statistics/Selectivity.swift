import Expressions
import Plan
import Schema
import Values

/// Estimates which part of a relation's rows a condition lets through, by the statistics of its columns.
///
/// A condition on one column is tried on the column's common values and on the bounds of its histogram, whatever it is: a
/// range, LIKE, an expression. Only an equality needs a rule of its own, as the value that it names need not be among them.
struct Selectivity {
  /// Of the relation's columns, by their positions; empty where nothing is known.
  let columns: [Int: ColumnStatistics]
  let rowCount: Double
  let context: EvaluationContext

  /// PostgreSQL's guesses where nothing is known (`selfuncs.h`).
  private static let equality = 0.005
  private static let inequality = 1.0 / 3
  private static let pattern = 0.05

  func fraction(of condition: Expression?) -> Double {
    guard let condition else { return 1 }
    return max(part(condition), 1e-9)
  }

  private func part(_ condition: Expression) -> Double {
    switch condition {
    case .constant(let value, _):
      if case .bool(true) = value { return 1 }
      return 0
    case .and(let operands):
      // Conditions on one column, as the two ends of a range, depend on one another.
      var (fraction, byColumn): (Double, [Int: [Expression]]) = (1, [:])
      for operand in operands {
        let used = operand.columnsUsed
        if used.count == 1, let place = used.first {
          byColumn[place, default: []].append(operand)
        } else {
          fraction *= part(operand)
        }
      }
      for (_, conditions) in byColumn.sorted(by: { $0.key < $1.key }) {
        fraction *= conditions.count > 1 ? tried(.and(conditions)) ?? independent(conditions) : part(conditions[0])
      }
      return fraction
    case .or(let operands): return 1 - operands.reduce(1) { $0 * (1 - part($1)) }
    case .inList(let operand, let elements):
      if elements.count > Self.listedMax { return listed(operand, count: Double(elements.count)) }
      return min(1, elements.reduce(0) { $0 + equality(operand, $1) })
    case .quantified(let function, let operand, let array, isAll: false)
    where Comparison(function) == .equal && !array.readsColumns && !array.isVolatile:
      if case .array(let list)? = try? array.evaluate(row: [], context), list.elements.count > Self.listedMax {
        return listed(operand, count: Double(list.elements.count))
      }
      return tried(condition) ?? guess(condition)
    case .call(let function, let operands, _) where Comparison(function) == .equal && operands.count == 2:
      if !operands[1].readsColumns { return equality(operands[0], operands[1]) }
      if !operands[0].readsColumns { return equality(operands[1], operands[0]) }
      return Self.equality
    case .call(let function, let operands, _) where Comparison(function) == .notEqual && operands.count == 2:
      if !operands[1].readsColumns { return 1 - equality(operands[0], operands[1]) }
      return 1 - Self.equality
    case .not(let operand):
      if let tried = tried(condition) { return tried }
      return 1 - part(operand)
    default: return tried(condition) ?? guess(condition)
    }
  }

  private func independent(_ conditions: [Expression]) -> Double {
    // The two ends of a range, as PostgreSQL's `DEFAULT_RANGE_INEQ_SEL`.
    if conditions.count(where: { lacksValues(for: $0) && guess($0) == Self.inequality }) > 1 { return Self.equality }
    return conditions.reduce(1) { $0 * part($1) }
  }

  /// Whether a condition can only be guessed at, since the statistics of a confined table have no values here.
  func lacksValues(for condition: Expression) -> Bool {
    switch condition {
    case .inList, .isNull: false
    case .call(let function, _, _) where Comparison(function) == .equal: false
    default: condition.columnsUsed.contains { columns[$0]?.withholdsValues == true }
    }
  }

  /// Longer lists are not looked at value by value.
  private static let listedMax = 64

  private func listed(_ operand: Expression, count: Double) -> Double {
    guard case .column(let place, _) = operand.withoutWidening, let column = columns[place] else { return 0.5 }
    return min(1, count / max(1, column.distinctCount)) * (1 - column.nullFraction)
  }

  /// `operand = value`, where the value is the same for all rows.
  private func equality(_ operand: Expression, _ value: Expression) -> Double {
    guard case .column(let place, _) = operand.withoutWidening, let column = columns[place] else {
      return min(Self.equality, 1 / max(1, rowCount))
    }
    let rest = max(0, 1 - column.nullFraction - column.common.reduce(0) { $0 + $1.fraction })
    let others = max(1, column.distinctCount - Double(column.common.count))
    guard let value = try? value.evaluate(row: [], context) else {
      return (1 - column.nullFraction) / max(1, column.distinctCount)
    }
    if value.isNull { return 0 }
    if let common = column.common.first(where: { $0.value.isEqual(to: value, as: column.type) }) {
      return common.fraction
    }
    return rest / others
  }

  /// The condition's part of the values that the statistics list, if it reads one column alone.
  private func tried(_ condition: Expression) -> Double? {
    let used = condition.columnsUsed
    guard used.count == 1, let place = used.first, let column = columns[place], !condition.isVolatile,
      !condition.hasUnusableValue(context)
    else { return nil }
    if column.withholdsValues {
      if case .isNull(.column) = condition { return column.nullFraction }
      return nil
    }
    let compiled = CompiledExpression(condition.mapColumns { _ in 0 })
    func holds(_ value: Datum) -> Bool? { try? compiled.isTrue([value], context) }
    var part = 0.0
    if column.nullFraction > 0 {
      guard let passes = holds(.null) else { return nil }
      if passes { part += column.nullFraction }
    }
    for common in column.common {
      guard let passes = holds(common.value) else { return nil }
      if passes { part += common.fraction }
    }
    let rest = max(0, 1 - column.nullFraction - column.common.reduce(0) { $0 + $1.fraction })
    if column.bounds.isEmpty || rest == 0 { return part }
    var count = 0.0
    for bound in column.bounds {
      guard let passes = holds(bound) else { return nil }
      if passes { count += 1 }
    }
    // Between two bounds there may be some that pass, or that do not.
    let size = Double(column.bounds.count)
    return part + rest * min(max(count, 0.3), size) / size
  }

  private func guess(_ condition: Expression) -> Double {
    switch condition {
    case .call(let function, _, _):
      if Comparison(function) != nil { return Self.inequality }
      return Self.pattern
    case .isNull: return Self.equality
    case .column, .isBool, .isDistinct: return 0.5
    default: return Self.inequality
    }
  }
}

extension Expression {
  /// The operand of a conversion that leaves the value alone.
  var withoutWidening: Expression {
    if case .cast(let inner, _, _) = self, case .column = inner { return inner }
    return self
  }

  /// Whether it reads a parameter whose value is not known yet, or a value that is too long to be tried for each statistic.
  fileprivate func hasUnusableValue(_ context: EvaluationContext) -> Bool {
    let bytesMax = 16 << 10
    return contains { node in
      switch node {
      case .parameter(let index, _):
        index >= context.parameters.count || context.parameters[index].heapSizeEstimate > bytesMax
      case .constant(let value, _): value.heapSizeEstimate > bytesMax
      default: false
      }
    }
  }
}

extension Datum {
  /// Equality of values that may be held by neighbouring types, as `int4` and `int8`.
  fileprivate func isEqual(to other: Datum, as type: TypeKind) -> Bool {
    if let a = integer, let b = other.integer { return a == b }
    return Datum.compare(self, other, as: SQLType(type)) == 0
  }
}
