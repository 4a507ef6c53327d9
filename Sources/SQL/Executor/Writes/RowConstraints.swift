import Expressions
import MVCC
import Schema
import Values

/// The generated columns of a table, and the constraints that need no other row and no session.
struct RowConstraints: Sendable {
  private let table: TableDescriptor
  private let generated: [(column: Int, value: CompiledExpression)]
  private let partitionPosition: Int?
  private let rules: RowRules

  /// - Parameter assigned: set where the other columns keep their values.
  init(_ table: TableDescriptor, assigned: [Int]? = nil) {
    (self.table, partitionPosition, rules) = (table, table.partitionPosition, RowRules(table))
    generated = table.columns.enumerated().compactMap { position, column in
      guard case .generated(let value, _)? = column.defaultValue, assigned?.contains(position) ?? true else {
        return nil
      }
      return (position, CompiledExpression(value))
    }
  }

  func generate(in row: inout Row, _ evaluation: EvaluationContext) throws(SQLError) {
    for (column, value) in generated { row[column] = try value.evaluate(row, evaluation) }
  }

  /// Gives a row the number of its partition alone.
  /// - Throws: 23514 where it has none.
  func route(_ row: inout Row, replacing old: Row?, _ evaluation: EvaluationContext) throws(SQLError) {
    for (column, value) in generated where column == partitionPosition {
      row[column] = try value.evaluate(row, evaluation)
    }
    try requirePartition(of: row, replacing: old, evaluation)
  }

  /// The partition, the domains, NOT NULL and CHECK.
  func check(_ row: Row, replacing old: Row?, _ evaluation: EvaluationContext) throws(SQLError) {
    try requirePartition(of: row, replacing: old, evaluation)
    try rules.check(row, replacing: old, evaluation)
  }

  /// - Throws: 23514 where the statement names a partition, and the row is outside of it.
  func requireBounds(of row: Row, _ evaluation: EvaluationContext) throws(SQLError) {
    guard let bounds = table.checks.first(where: \.name.isEmpty),
      case .bool(false) = try bounds.expression.evaluate(row: row, evaluation)
    else { return }
    throw table.checkViolation(of: bounds, in: row, evaluation.settings)
  }

  private func requirePartition(of row: Row, replacing old: Row?, _ evaluation: EvaluationContext) throws(SQLError) {
    guard let partitionPosition, row[partitionPosition].isNull else { return }
    // A statement that names a partition has a check without a name for its bounds.
    guard old != nil, let bounds = table.checks.first(where: \.name.isEmpty) else {
      throw table.missingPartition(for: row)
    }
    throw table.checkViolation(of: bounds, in: row, evaluation.settings)
  }
}
