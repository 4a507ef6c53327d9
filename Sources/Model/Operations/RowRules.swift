import Expressions
import Schema
import Values

/// What every new row of a table must satisfy, made ready for many rows.
package final class RowRules: Sendable {
  private let table: TableDescriptor
  private let notNullPositions: [Int]
  private let domains: [(position: Int, domain: ColumnDomain)]
  private let checks: [(constraint: CheckConstraint, condition: CompiledExpression)]
  /// Whether an event loop may check them.
  package let areCheap: Bool

  package init(_ table: TableDescriptor) {
    var budget = CostBudget()
    budget.charge(checksOf: table)
    areCheap = budget.holds
    self.table = table
    let keyPositions = Set(table.keyPositions)
    // The keys of an index may be NULL.
    notNullPositions = table.columns.indices.filter {
      table.columns[$0].isNotNull || (keyPositions.contains($0) && !table.isIndex)
    }
    domains = table.columns.enumerated().compactMap { position, column in column.domain.map { (position, $0) } }
    checks = table.orderedChecks.map { ($0, CompiledExpression($0.expression)) }
  }

  /// - Parameters:
  ///   - old: what the row was before. The rules of a domain are about values that it is given, so one that is
  ///     `NOT VALID` lets those be that were there.
  ///   - catalog: gives errors the labels of enumerations, where the context is not that of a session.
  /// - Throws: 23502 or 23514, for the first rule that the row breaks. A check that is NULL holds.
  package func check(
    _ row: Row, replacing old: Row? = nil, _ context: EvaluationContext, in catalog: CatalogSnapshot? = nil
  ) throws(SQLError) {
    for (position, domain) in domains where isNew(row[position], insteadOf: old?[position]) {
      try domain.check(row[position], context)
    }
    for position in notNullPositions where row[position].isNull {
      throw table.notNullViolation(at: position, in: row, catalog?.labeling(context.settings) ?? context.settings)
    }
    for check in checks {
      if case .bool(false) = try check.condition.evaluate(row, context) {
        throw table.checkViolation(
          of: check.constraint, in: row, catalog?.labeling(context.settings) ?? context.settings)
      }
    }
  }

  private func isNew(_ value: Datum, insteadOf old: Datum?) -> Bool {
    guard let old, old.isNull == value.isNull else { return true }
    return !value.isNull && Datum.compare(old, value) != 0
  }
}
