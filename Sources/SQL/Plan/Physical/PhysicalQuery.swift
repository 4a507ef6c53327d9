/// A query with the tree that runs it.
package final class PhysicalQuery: QueryForm {
  package let bound: SelectPlan
  package let tree: QueryTree

  package init(_ bound: SelectPlan, _ tree: QueryTree) {
    self.bound = bound
    self.tree = tree
  }

  /// For rows that the optimizer itself has chosen to compute apart.
  package convenience init(_ tree: QueryTree) { self.init(SelectPlan(allOf: .nothing, []), tree) }

  package var readsInSteps: Bool { tree.readsInSteps }

  package static func change(in table: KeptTable) -> PhysicalStatement.Body? {
    if case .change(let body) = table.rows { body } else { nil }
  }

  fileprivate static let ofCall = PhysicalQuery(QueryTree(PlanNode(.values([[]]), columns: []), parameterCount: 0))
}

/// Rows that an execution computes once: a table of `WITH`, or a part of a loop that no outer row changes.
package final class KeptTable: Sendable {
  package indirect enum Rows: Sendable {
    case query(PhysicalQuery)
    /// The rows of a recursion's last step.
    case working
    /// What a statement that changes data returns. It runs as far as its rows are read, and to its end behind the statement.
    case change(PhysicalStatement.Body)
  }

  /// Empty for a part of a loop.
  package let name: String
  package let columns: [ScopeColumn]
  package let rows: Rows
  /// These two are as in `CommonTable`.
  package let isCorrelated: Bool
  package let mayBeEndless: Bool

  package init(name: String, columns: [ScopeColumn], rows: Rows, isCorrelated: Bool = false, mayBeEndless: Bool = false)
  {
    self.name = name
    self.columns = columns
    self.rows = rows
    self.isCorrelated = isCorrelated
    self.mayBeEndless = mayBeEndless
  }

  package var isWorking: Bool { if case .working = rows { true } else { false } }

  /// Whether its rows differ from one run to the next within a statement.
  package var varies: Bool { isWorking || isCorrelated }

  package var query: PhysicalQuery? { if case .query(let query) = rows { query } else { nil } }
}

extension BoundSubquery {
  /// A function of the session needs no plan.
  package var asCall: PhysicalSubquery {
    assert(isCall, "a subquery runs without a plan")
    return with(PhysicalQuery.ofCall)
  }
}
