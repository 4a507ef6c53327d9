import Expressions
import Operations
import Schema
import Values

/// The generated columns of a table, and the constraints that need no other row and no session.
final class RowConstraints: Sendable {
  private let table: TableDescriptor
  private let generated: [(column: Int, value: CompiledExpression)]
  private let partitionPosition: Int?
  private let rules: RowRules

  /// - Parameter assigned: set where the other columns keep their values.
  init(_ table: TableDescriptor, assigned: [Int]? = nil) {
    (self.table, partitionPosition, rules) = (table, table.declaredPartitionPosition, RowRules(table))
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

  /// The number of the partition that a row's values ask for; NULL where there is none.
  func partition(of row: Row, _ evaluation: EvaluationContext) throws(SQLError) -> Datum {
    try generated.first { $0.column == partitionPosition }?.value.evaluate(row, evaluation) ?? .null
  }

  /// Gives a new row the number of its partition alone. One that the statement names takes the row whatever its values are.
  /// - Throws: 23514 where it has none.
  func route(_ row: inout Row, _ evaluation: EvaluationContext) throws(SQLError) {
    guard let partitionPosition else { return }
    if case .inList(_, let numbers)? = bounds?.expression, numbers.count == 1, case .constant(let named, _) = numbers[0]
    {
      return row[partitionPosition] = named
    }
    row[partitionPosition] = try partition(of: row, evaluation)
    try requirePartition(of: row, replacing: nil, evaluation)
    try requireBounds(of: row, evaluation)
  }

  /// The partition, the domains, NOT NULL and CHECK.
  func check(_ row: Row, replacing old: Row?, _ evaluation: EvaluationContext) throws(SQLError) {
    try requirePartition(of: row, replacing: old, evaluation)
    try rules.check(row, replacing: old, evaluation)
  }

  /// A statement that names a partition has a check without a name for its bounds.
  private var bounds: CheckConstraint? { table.checks.first(where: \.name.isEmpty) }

  /// - Throws: 23514 where the statement names a partition, and the row is outside of it.
  func requireBounds(of row: Row, _ evaluation: EvaluationContext) throws(SQLError) {
    guard let bounds else { return }
    if case .bool(true) = try bounds.expression.evaluate(row: row, evaluation) { return }
    throw table.checkViolation(of: bounds, in: row, evaluation.settings)
  }

  func requirePartition(of row: Row, replacing old: Row?, _ evaluation: EvaluationContext) throws(SQLError) {
    guard let partitionPosition, row[partitionPosition].isNull else { return }
    if old != nil { try requireBounds(of: row, evaluation) }
    throw table.missingPartition(for: row, evaluation.settings)
  }
}
