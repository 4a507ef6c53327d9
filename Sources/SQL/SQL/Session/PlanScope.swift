import Expressions
import Keys
import Plan
import Planner
import Schema
import Synchronization

/// The keys that the executions of a plan can read (`ReadScope`). Unless it reads partitions, they are the same for all.
final class PlanScope: Sendable {
  let plan: StatementPlan
  private let known = Mutex<(catalogVersion: UInt64, keys: [KeyRange])?>(nil)

  init(of plan: StatementPlan) { self.plan = plan }

  func keys(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> [KeyRange] {
    if let last = known.withLock({ $0 }), last.catalogVersion == catalog.version { return last.keys }
    let scope = ReadScope(of: plan, in: catalog, context)
    let keys = scope.keys
    if scope.tables.allSatisfy({ $0.partitioning == nil }) { known.withLock { $0 = (catalog.version, keys) } }
    return keys
  }
}
