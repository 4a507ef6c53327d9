import Expressions
import Plan
import Planner
import Schema
import Values

/// Decides whether the bounds of a partition imply a check. Such a check holds for each of its rows without being tested.
struct BoundImplication {
  private let context: BindingContext
  /// The partition and those that it is a part of, each with the columns that its bound concerns.
  private var levels: [(bound: Partition.Bound, key: [Int])] = []

  init(_ partition: Partition, of table: TableDescriptor, _ context: BindingContext) {
    self.context = context
    var next = Optional(partition)
    while let own = next {
      next = own.parent.flatMap { context.catalog.tables[$0]?.partition }
      guard let partitioning = next?.partitioning ?? table.partitioning else { break }
      levels.append((own.bound, table.positions(of: partitioning)))
    }
  }

  /// - Parameter check: over the columns of the partitioned table.
  func implies(_ check: Expression) -> Bool {
    check.conjuncts.allSatisfy { part in
      levels.contains { bound, key in
        switch bound {
        case .values(let values):
          return Self.onlyCompares(part, key[0]) && values.allSatisfy { holds(part, at: $0) }
        case .range(let from, let to):
          if case .not(.isNull(.column(let position, _))) = part { return key.contains(position) }
          return holds(part, of: key[0], from: from[0], to: to[0], isEndIncluded: key.count > 1)
        case .hash, .others: return false
        }
      }
    }
  }

  /// Whether it has the same result for all equal values of the column.
  private static func onlyCompares(_ condition: Expression, _ column: Int) -> Bool {
    switch condition {
    case .and(let parts), .or(let parts): parts.allSatisfy { onlyCompares($0, column) }
    case .not(let part): onlyCompares(part, column)
    case .isNull(let value): isColumn(value, column)
    case .inList(let value, let list): isColumn(value, column) && list.allSatisfy(isFixed)
    case .call(let function, let operands, _):
      Comparison(function) != nil && operands.allSatisfy { isColumn($0, column) || isFixed($0) }
    default: false
    }
  }

  /// Implicit casts keep the order of values.
  private static func isColumn(_ value: Expression, _ column: Int) -> Bool {
    switch value {
    case .column(let position, _): position == column
    case .cast(let operand, _, isExplicit: false): isColumn(operand, column)
    default: false
    }
  }

  private static func isFixed(_ value: Expression) -> Bool {
    switch value {
    case .constant: true
    case .cast(let operand, _, _): isFixed(operand)
    default: false
    }
  }

  private func holds(_ condition: Expression, at value: Datum) -> Bool {
    let known = condition.replacing { node in
      if case .column(_, let type) = node { .constant(value, type) } else { nil }
    }
    let evaluation = EvaluationContext(statementTime: 0, transactionTime: 0, settings: context.format)
    return switch try? known.evaluate(row: [], evaluation) {
    case .bool(true)?, .null?: true
    default: false
    }
  }

  private func holds(
    _ condition: Expression, of column: Int, from: Partition.RangeEnd, to: Partition.RangeEnd, isEndIncluded: Bool
  ) -> Bool {
    guard case .call(let function, let operands, _) = condition, let comparison = Comparison(function),
      comparison != .equal, comparison != .notEqual,
      let side = operands.firstIndex(where: { Self.isColumn($0, column) }), Self.isFixed(operands[1 - side])
    else { return false }
    let isUpper = (comparison == .less || comparison == .lessOrEqual) == (side == 0)
    guard case .value(let end) = isUpper ? to : from else { return false }
    if holds(condition, at: end) { return true }
    guard isUpper, !isEndIncluded else { return false }
    if let last = end.predecessor { return holds(condition, at: last) }
    var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    let reaches = try? binder.operation("=", left: operands[0], right: operands[1], operands: [], at: nil)
    return reaches.map { holds($0, at: end) } ?? false
  }
}

extension Datum {
  /// Of an integer or a date.
  fileprivate var predecessor: Datum? {
    switch self {
    case .int2(let value) where value > .min: .int2(value - 1)
    case .int4(let value) where value > .min: .int4(value - 1)
    case .int8(let value) where value > .min: .int8(value - 1)
    case .date(let value) where value > .min && value < .max: .date(value - 1)
    default: nil
    }
  }
}
