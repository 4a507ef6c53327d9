import Expressions
import Values

/// Tells which partitions of a table can have rows with given values in some columns.
package struct PartitionFinder {
  private let number: Expression
  private let columnCount: Int
  private let positions: [Int]
  /// The given columns that no expression of a partition key reads. An expression may tell equal values apart, as 1.0 and 1.00.
  private let known: Set<Int>

  /// - Returns: nil where these columns exclude no partition.
  package init?(of table: TableDescriptor, by positions: [Int], in catalog: CatalogSnapshot) {
    guard let position = table.partitionPosition, case .generated(let number, _)? = table.columns[position].defaultValue
    else { return nil }
    let computed = catalog.partitionings(below: table).flatMap(\.expressions).flatMap(\.expression.columnsUsed)
    known = Set(positions).subtracting(computed)
    if known.isDisjoint(with: number.columnsUsed) { return nil }
    self.number = number
    self.positions = positions
    columnCount = table.columns.count
  }

  /// - Parameter values: one for each of the positions, of its column's type.
  package func numbers(for values: [Datum]) -> Set<Int16> {
    var row = Row(nulls: columnCount)
    for (position, value) in zip(positions, values) { row[position] = value }
    return numbers(of: number, for: row)
  }

  private func numbers(of choice: Expression, for row: Row) -> Set<Int16> {
    guard case .when(let clauses, let otherwise, _) = choice else { return choice.partitionNumbers ?? [] }
    let context = EvaluationContext(statementTime: 0, transactionTime: 0)
    var possible: Set<Int16> = []
    for clause in clauses {
      let isKnown = clause.condition.columnsUsed.allSatisfy(known.contains)
      guard isKnown, let holds = try? clause.condition.evaluate(row: row, context) else {
        possible.formUnion(numbers(of: clause.result, for: row))
        continue
      }
      if case .bool(true) = holds { return possible.union(numbers(of: clause.result, for: row)) }
    }
    return possible.union(otherwise.map { numbers(of: $0, for: row) } ?? [])
  }
}
