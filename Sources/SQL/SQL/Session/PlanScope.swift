import Expressions
import Keys
import Plan
import Planner
import Schema
import Synchronization

/// The keys that the executions of a plan can read (`ReadScope`). Unless it reads partitions, they are the same for all.
final class PlanScope: Sendable {
  let plan: StatementPlan
  /// The keys are nil where the values of an execution decide.
  private let known = Mutex<(catalogVersion: UInt64, keys: [KeyRange]?)?>(nil)

  init(of plan: StatementPlan) { self.plan = plan }

  func keys(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> [KeyRange] {
    let last = known.withLock { $0 }
    if let last, last.catalogVersion == catalog.version {
      return last.keys ?? ReadScope.keys(of: plan, in: catalog, context)
    }
    let keys = ReadScope.keys(of: plan, in: catalog, context)
    let varies = ReadScope.tables(of: plan, in: catalog, context).contains { $0.partitioning != nil }
    known.withLock { $0 = (catalog.version, varies ? nil : keys) }
    return keys
  }
}
