import Expressions
import Plan
import Schema
import Values

/// Says which parts of a partition's bounds the valid checks of a table repeat. `ATTACH` need not read the rows for these.
struct BoundProof {
  /// None of them is false for a row.
  private let known: [Expression]
  private var notNull: Set<Int> = []

  /// - Parameter table: has the same columns, at the positions that the bounds name.
  init(by given: TableDescriptor, over table: TableDescriptor) {
    let moved = table.positions(ofColumnsOf: given)
    known = given.checks.filter(\.isValidated).flatMap { $0.expression.mapColumns(moved).conjuncts }
    for (position, column) in given.columns.enumerated() where column.isNotNull && !column.isHidden {
      notNull.insert(moved(position))
    }
    for case .not(.isNull(.column(let position, _))) in known { notNull.insert(position) }
  }

  func implies(_ condition: Expression) -> Bool {
    if case .not(.isNull(.column(let position, _))) = condition { return notNull.contains(position) }
    // A check lets NULL pass, and a bound does not.
    guard let wanted = Test(condition), notNull.contains(wanted.position) else { return false }
    return known.compactMap(Test.init).contains { test in
      test.position == wanted.position && test.comparison == wanted.comparison
        && test.values.allSatisfy { value in wanted.values.contains { Datum.compare($0, value, as: test.type) == 0 } }
    }
  }

  /// A comparison of a column with a constant, or with any of several.
  private struct Test {
    var position: Int
    var type: SQLType
    var comparison: Comparison
    var values: [Datum] = []

    init?(_ condition: Expression) {
      let operands: [Expression]
      switch condition {
      case .inList(let column, let elements): (operands, comparison) = ([column] + elements, .equal)
      case .call(let function, let arguments, _) where arguments.count == 2:
        guard let found = Comparison(function) else { return nil }
        (operands, comparison) = (arguments, found)
      default: return nil
      }
      guard case .column(let position, let type) = operands[0] else { return nil }
      (self.position, self.type) = (position, type)
      for operand in operands.dropFirst() {
        guard case .constant(let constant, let own) = operand, !constant.isNull,
          own.kind == type.kind || TypeKind.integers.isSuperset(of: [own.kind, type.kind]),
          let value = constant.exactly(as: type)
        else { return nil }
        values.append(value)
      }
    }
  }
}
