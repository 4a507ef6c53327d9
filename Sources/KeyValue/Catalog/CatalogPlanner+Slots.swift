import Schema
import Values

extension CatalogPlanner {
  /// Only a new slot is a new version of the catalog: every node has to know of it before it collects history.
  func replace(_ old: ReplicationSlot?, by new: ReplicationSlot?) throws(SQLError) -> Plan {
    guard let key = (old ?? new)?.key, slots[key] == old else { throw .staleSlot }
    guard let new else { return Plan(removals: [.slot(key)]) }
    guard old == nil else { return Plan(puts: [.slot(new)]) }
    guard slots.count < ReplicationSlot.countMax else {
      throw SQLError(.configurationLimitExceeded, "all replication slots are in use", hint: "Free one.")
    }
    return completed(Plan(puts: [.slot(new)]), counters: counters)
  }
}
