import Keys
import Schema
import Tablet

/// Rules, drains and `DROP TABLESPACE` take the rows of retired relations away, whatever holds them.
extension CatalogService {
  /// A consumer that keeps up has read the last changes of a relation by then.
  private static var slotPatienceMicroseconds: UInt64 { 3_000_000 }

  /// Whether a plan has to wait a moment for slots that need rows which it takes away. Afterwards they lose these rows.
  func waitsForSlots(_ plan: CatalogPlanner.Plan) -> Bool {
    let catalog = box.current
    let taken = plan.removals.compactMap { if case .retired(let key) = $0 { catalog.retired[key] } else { nil } }
    if taken.isEmpty { return false }
    let holds = replica.slots.values.filter { $0.loss == nil }.map { NeededHistory.Slot($0, in: catalog) }
    guard let last = taken.filter({ old in holds.contains { $0.reads(old) } }).map(\.until).max() else { return false }
    if host.hybridTime < last.adding(microseconds: Self.slotPatienceMicroseconds) { return true }
    host.noteSlotsLoseHistory(because: "the former rows of a table may not stay where they are")
    return false
  }
}
