import Keys
import Schema

/// The counters of sequences (`CatalogSnapshot.counting`).
extension CatalogPlanner {
  /// Gives a new counter to each sequence that the plan sets to a position, or whose options it changes or whose mark it raises.
  /// The new counter may yield the values of the old one again, so the mark covers these.
  func renewCounters(in plan: inout Plan, counters: inout CatalogCounters) {
    var positioned: Set<TableID> = []
    for case .sequence(let id, _) in plan.puts { positioned.insert(id) }
    for index in plan.puts.indices {
      guard case .table(var object) = plan.puts[index], let new = object.sequence,
        let earlier = catalog.tables[object.id], let old = earlier.sequence
      else { continue }
      // The descriptor may have been read before the mark was raised.
      if let mark = earlier.mark { object.raiseMark(to: mark) }
      plan.puts[index] = .table(object)
      if new.countsAlike(old), !positioned.contains(object.id), object.mark == earlier.mark { continue }
      if object.mark != nil {
        let position = old.ascends ? sequencePosition(object.id) : nil
        object.raiseMark(to: position.map { $0.isCalled || $0.value == .min ? $0.value : $0.value - 1 } ?? .max)
      }
      counters.storage += 1
      object.storage = StorageID(table: counters.storage)
      plan.puts[index] = .table(object)
    }
  }

  /// Raises the mark in every state of a sequence. They keep their versions and their counters.
  func raiseMark(of id: TableID, to value: Int64) -> Plan {
    var plan = Plan()
    if var base = catalog.tables[id], base.raiseMark(to: value) { plan.puts.append(.table(base)) }
    if var pending = catalog.pending[id] {
      var isRaised = false
      for place in pending.states.indices where pending.states[place].table?.raiseMark(to: value) == true {
        isRaised = true
      }
      if isRaised { plan.puts.append(.pending(id, pending)) }
    }
    if !plan.isEmpty { plan.puts.append(.version(catalog.version + 1)) }
    return plan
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
        if let mark = renewed.mark { base.raiseMark(to: mark) }
        result.puts.append(.table(base))
      }
      for place in pending.states.indices where pending.states[place].table?.storage == current {
        pending.lastVersion += 1
        pending.states[place].table?.storage = renewed.storage
        pending.states[place].table?.version = pending.lastVersion
        if let mark = renewed.mark { pending.states[place].table?.raiseMark(to: mark) }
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
