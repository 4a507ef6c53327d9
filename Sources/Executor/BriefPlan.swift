import Plan

/// What a statement's plan gives for answering it within the client's message, where that is likely to do.
package enum BriefPlan: Sendable {
  /// The row at a key.
  case lookup(RowLookup)
  /// A few rows of one table.
  indirect case query(SelectPlan)
  /// A change of rows that it names.
  case write(RowWrite)

  /// Nil for every other statement.
  package init?(_ plan: StatementPlan) {
    if let lookup = RowLookup(plan) {
      self = .lookup(lookup)
      return
    }
    if let write = RowWrite(plan) {
      self = .write(write)
      return
    }
    guard plan.slots.isEmpty, plan.changes.isEmpty, case .select(let query) = plan.body, query.mayBeBrief else {
      return nil
    }
    self = .query(query)
  }
}
