import Expressions
import Schema
import Values

/// `SET a = …, b = …`, ready for a mutation's rows.
package struct RowAssignments: Sendable {
  private let assignments: [Assignment]
  /// Empty for one row: compiling would take longer than evaluating.
  private let compiled: [CompiledExpression]

  /// - Throws: `internal_error` for a column that is not there.
  package init(_ assignments: [Assignment], columnCount: Int, isForOneRow: Bool = false) throws(SQLError) {
    guard assignments.allSatisfy({ (0..<columnCount).contains($0.column) }) else {
      throw SQLError(.internalError, "an assignment names a column that the table does not have")
    }
    self.assignments = assignments
    compiled = isForOneRow ? [] : assignments.map { CompiledExpression($0.value) }
  }

  /// The new row: each value is evaluated over `input`.
  package func apply(to row: Row, seeing input: Row, _ context: EvaluationContext) throws(SQLError) -> Row {
    var new = row
    for place in assignments.indices {
      new[assignments[place].column] =
        try compiled.isEmpty
        ? assignments[place].value.evaluate(row: input, context) : compiled[place].evaluate(input, context)
    }
    return new
  }
}
