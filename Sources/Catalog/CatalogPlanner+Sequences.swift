import Keys
import Schema

/// The counters of sequences (`CatalogSnapshot.counting`).
extension CatalogPlanner {
  /// Gives a new counter to each sequence that the plan sets to a position or changes the options of.
  func renewCounters(in plan: inout Plan, counters: inout CatalogCounters) {
    for index in plan.puts.indices {
      guard case .table(var object) = plan.puts[index], let new = object.sequence,
        let old = catalog.tables[object.id]?.sequence
      else { continue }
      if new.countsAlike(old), !plan.puts.contains(where: { $0.key == .sequence(object.id) }) { continue }
      counters.storage += 1
      object.storage = StorageID(table: counters.storage)
      plan.puts[index] = .table(object)
    }
  }

  /// The position to restore if a transaction rolls this change of an object back; nil unless the change replaces a counter.
  func replacedPosition(by object: TableDescriptor) -> SequencePosition? {
    guard object.sequence != nil, let old = catalog.counting(object.id), old.storage != object.storage else {
      return nil
    }
    return sequencePosition(object.id)
  }
}
