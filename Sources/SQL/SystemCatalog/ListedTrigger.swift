import Keys
import Schema

/// A row of `pg_trigger`.
struct ListedTrigger {
  /// As users see it.
  var table: TableDescriptor
  var trigger: TriggerDescriptor
  var oid: UInt32
  /// The trigger of the table or partition above that it comes from; 0 for none.
  var parent: UInt32 = 0

  /// The id of its row in `pg_constraint`; 0 for a plain trigger. No id is allocated for that: it follows from the trigger's.
  var constraintOID: UInt32 { trigger.deferral == nil ? 0 : oid | Self.constraintMark }

  fileprivate static let constraintMark: UInt32 = 3 << 30
}

extension CatalogSnapshot {
  /// By name. A partition also has the row triggers from above.
  func listedTriggers(of object: TableDescriptor) -> [ListedTrigger] {
    var listed = unmarkedTriggers(of: object)
    for place in listed.indices
    where object.skipsForeignKeys && object.trigger(named: listed[place].trigger.name) == nil {
      listed[place].trigger.enabling = .disabled
    }
    return listed
  }

  /// Each in the state that it has where it was created, or in the nearest copy.
  private func unmarkedTriggers(of object: TableDescriptor) -> [ListedTrigger] {
    let above = parent(of: object).map(unmarkedTriggers)?.filter(\.trigger.isForEachRow) ?? []
    if above.isEmpty, object.triggers.isEmpty { return [] }
    let table = presented(object)
    var listed = table.triggers.map {
      ListedTrigger(table: table, trigger: $0, oid: table.partIDs[.trigger($0.name)] ?? 0)
    }
    // No ids are allocated for what a partition has from above: they follow from its own, and from those above.
    var taken: Set<UInt32> = []
    for source in above.sorted(by: { $0.oid < $1.oid }) {
      if let copy = listed.firstIndex(where: { $0.trigger.name.utf8.elementsEqual(source.trigger.name.utf8) }) {
        listed[copy].parent = source.oid
        continue
      }
      var slot = source.oid % 1_024
      while taken.count < 1_024, !taken.insert(slot).inserted { slot = (slot + 1) % 1_024 }
      let oid: UInt32 = 1 << 31 | (object.id.rawValue % (1 << 20)) << 10 | slot
      listed.append(ListedTrigger(table: table, trigger: source.trigger, oid: oid, parent: source.oid))
    }
    return listed.sorted { $0.trigger.name.utf8.lexicographicallyPrecedes($1.trigger.name.utf8) }
  }

  /// The trigger of an id in `pg_trigger` or in `pg_constraint`.
  func listedTrigger(_ oid: UInt32) -> ListedTrigger? {
    let plain = oid & ~ListedTrigger.constraintMark
    let partitions = oid >> 31 == 0 ? [] : tables.objects(.partitioned).flatMap { self.partitions(below: $0) }
    let holders = tables.objects(.part(plain)) + partitions.filter { $0.id.rawValue % (1 << 20) == plain >> 10 }
    return holders.lazy.flatMap(listedTriggers).first { $0.oid == oid || $0.constraintOID == oid && oid != 0 }
  }

  /// Foreign keys are triggers in PostgreSQL.
  func hasTriggers(_ table: TableDescriptor) -> Bool {
    !table.foreignKeys.isEmpty || !referencing(table.id).isEmpty
      || !listedTriggers(of: tables[table.id] ?? table).isEmpty
  }
}
