import Expressions
import Plan
import Schema
import SessionState
import Values

/// An INSERT of one row, or an UPDATE or DELETE by key, whose mutation follows from its parameters alone.
package final class RowWrite: Sendable {
  private enum Change {
    case insert([ColumnSource])
    case update(KeyPlan, filter: Expression?, [Assignment])
    case delete(KeyPlan, filter: Expression?)
  }

  package let table: TableDescriptor
  package let tag: CommandTag
  private let change: Change
  private let returning: [Expression]?

  /// Nil for every other statement.
  /// - Parameter plan: a cheap one, so it has no subqueries.
  package init?(_ plan: StatementPlan) {
    guard plan.slots.isEmpty, plan.rowAccess == .single else { return nil }
    switch plan.body {
    case .insert(let insert):
      guard case .values(let rows) = insert.source, rows.count == 1, case .fail = insert.onConflict,
        !rows[0].contains(where: { if case .sequence = $0 { true } else { false } })
      else { return nil }
      (table, tag, returning) = (insert.table, .insert, insert.returning)
      change = .insert(rows[0])
    case .update(let update):
      guard case .keys(let keys) = update.rows else { return nil }
      (table, tag, returning) = (update.table, .update, update.returning)
      change = .update(keys, filter: update.filter, update.assignments)
    case .delete(let delete):
      guard case .keys(let keys) = delete.rows else { return nil }
      (table, tag, returning) = (delete.table, .delete, delete.returning)
      change = .delete(keys, filter: delete.filter)
    case .select, .joinedWrite, .explain, .routine, .utility: return nil
    }
  }

  /// The mutation of one execution; nil where no row can match.
  package func mutation(_ evaluation: EvaluationContext) throws(SQLError) -> TableMutation? {
    let mutation: Mutation
    switch change {
    case .insert(let sources):
      mutation = .insert(rows: [try RowMaker(table: table, evaluation: evaluation).row(sources)], onConflict: .fail)
    case .update(let keys, let filter, let assignments):
      guard let selection = try keys.selection(in: table, evaluation, isSearch: true) else { return nil }
      mutation = .update(selection, filter: filter?.foldConstants(evaluation), assignments.folded(evaluation))
    case .delete(let keys, let filter):
      guard let selection = try keys.selection(in: table, evaluation, isSearch: true) else { return nil }
      mutation = .delete(selection, filter: filter?.foldConstants(evaluation))
    }
    let whole = TableMutation(
      table: table.id, schemaVersion: table.version, mutation: mutation,
      returning: returning?.map { $0.foldConstants(evaluation) })
    return whole.filter?.isNeverTrue == true ? nil : whole
  }
}
