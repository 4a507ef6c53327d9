import Plan
import Planner
import Schema

extension SelectPlan {
  /// The same query by the best way to its rows, now that its conditions are complete.
  func improved(in catalog: CatalogSnapshot) -> SelectPlan {
    var plan = self
    SelectPlanner.improve(&plan, in: catalog)
    return plan
  }

  /// For a query that may have its keys already. Its filter then lacks the conditions that they stand for.
  func keepingKeysOrImproved(in catalog: CatalogSnapshot) -> SelectPlan {
    if case .table(_, let keys) = source, !keys.isWhole { self } else { improved(in: catalog) }
  }
}
