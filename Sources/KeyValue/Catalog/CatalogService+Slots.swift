import Keys
import Schema
import Tablet

extension CatalogService {
  /// Plans leave the rows that slots need, but for those of tablets that will never have a leader again.
  func noteHistoryLost(by plan: CatalogPlanner.Plan, _ planner: CatalogPlanner) {
    let taken = plan.removals.compactMap { if case .retired(let key) = $0 { key } else { nil } }
    if taken.isEmpty || planner.heldBySlots.isDisjoint(with: taken) { return }
    host.noteSlotsLoseHistory(because: "the former rows of a table were on nodes that are lost")
  }
}
