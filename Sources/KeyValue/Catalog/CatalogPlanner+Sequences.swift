import Keys
import Schema

/// The counters of sequences (`CatalogSnapshot.counting`).
extension CatalogPlanner {
  /// Gives a new counter to each sequence that the plan sets to a position or changes the options of.
  func renewCounters(in plan: inout Plan, counters: inout CatalogCounters) {
    var positioned: Set<TableID> = []
    for case .sequence(let id, _) in plan.puts { positioned.insert(id) }
    for index in plan.puts.indices {
      guard case .table(var object) = plan.puts[index], let new = object.sequence,
        let old = catalog.tables[object.id]?.sequence
      else { continue }
      if new.countsAlike(old), !positioned.contains(object.id) { continue }
      counters.storage += 1
      object.storage = StorageID(table: counters.storage)
      plan.puts[index] = .table(object)
    }
  }

  /// `setval` in a transaction that has changed the sequence. The new counter takes the place of the current one in every state
  /// that has it, so only a rollback of the current counter itself undoes it.
  func lasting(_ plan: Plan, of id: TableID) -> Plan? {
    guard var pending = catalog.pending[id], let current = pending.newest?.storage else { return nil }
    var result = Plan()
    for record in plan.puts {
      guard case .table(let renewed) = record else {
        result.puts.append(record)
        continue
      }
      if var base = catalog.tables[id], base.storage == current {
        pending.lastVersion += 1
        (base.storage, base.version) = (renewed.storage, pending.lastVersion)
        result.puts.append(.table(base))
      }
      for place in pending.states.indices where pending.states[place].table?.storage == current {
        pending.lastVersion += 1
        pending.states[place].table?.storage = renewed.storage
        pending.states[place].table?.version = pending.lastVersion
      }
      result.puts.append(.pending(id, pending))
    }
    return result
  }

  /// The position to restore if a transaction rolls this change of an object back; nil unless the change replaces a counter.
  func replacedPosition(by object: TableDescriptor) -> SequencePosition? {
    guard object.sequence != nil, let old = catalog.counting(object.id), old.storage != object.storage else {
      return nil
    }
    return sequencePosition(object.id)
  }
}
