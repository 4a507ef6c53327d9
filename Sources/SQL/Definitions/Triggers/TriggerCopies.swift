import CatalogChanges
import Keys
import Schema
import Values

// In PostgreSQL each partition has a copy of a row trigger from above, with a switch of its own. Here a partition has a copy only
// where its state differs from that above, or the mark of `DISABLE TRIGGER ALL` does not tell it. The copy is stored among the
// partition's own triggers, and is known by the name that it shares. For a row, only the nearest holder of a name counts.

extension SchemaChanges {
  /// Runs a change of an object's triggers, or of marks below it, while it and its partitions have no copies.
  /// - Parameters:
  ///   - switched: the states that `body` gives to triggers. Each partition keeps its state of the others.
  ///   - isOnly: whether the partitions below the object keep their states of these, too.
  ///   - renamed: the names of a trigger before and after `body`.
  func changeTriggers(
    of object: TableDescriptor, switched: TextMap<TriggerDescriptor.Enabling> = [:], isOnly: Bool = false,
    renamed: (old: String, new: String)? = nil, _ body: () async throws(SQLError) -> Void
  ) async throws(SQLError) {
    guard object.partition != nil || object.isDivided else { return try await body() }
    // Writers of a partition know only the version of its table.
    try await raiseVersion(of: object.partition?.table ?? object.id)
    let before = catalog
    let parts = ([try table(object.id)] + before.partitions(below: object)).filter { $0.partition != nil }
    for part in parts where part.triggers.contains(where: { before.isCopy($0, in: part) }) {
      try await redefine(part.id) { $0.triggers.removeAll { before.isCopy($0, in: part) } }
    }
    try await body()
    for part in before.fromTheTop(parts) {
      let own = isOnly && part.id != object.id ? [:] : switched
      try await copyTriggers(to: part.id) { name in
        own[name] ?? before.enabling(ofTrigger: renamed?.new == name ? renamed?.old ?? name : name, in: part)
      }
    }
  }

  /// Gives a partition the copies that it needs.
  /// - Parameter wanted: its state of a trigger from above, by name; nil for that of its parent.
  /// - Precondition: it has no copies, and those above it have theirs.
  func copyTriggers(to id: TableID, wanted: (String) -> TriggerDescriptor.Enabling?) async throws(SQLError) {
    let part = try table(id)
    guard let parent = catalog.ancestors(of: part).first else { return }
    var copies: [TriggerDescriptor] = []
    for var trigger in catalog.rowTriggers(of: parent) {
      let above = trigger.enabling
      trigger.enabling = wanted(trigger.name) ?? catalog.enabling(ofTrigger: trigger.name, in: parent) ?? .disabled
      // The mark hides a trigger from the partition's own rows, and not from those of partitions below it.
      let isHidden = part.skipsForeignKeys && trigger.enabling != .disabled
      let differs = trigger.enabling != above && (part.isDivided || !part.skipsForeignKeys)
      if isHidden || differs { copies.append(trigger) }
    }
    if copies.isEmpty { return }
    try await redefine(id) { [copies] part in for copy in copies { part.put(copy) } }
  }
}

extension CatalogSnapshot {
  func isCopy(_ trigger: TriggerDescriptor, in object: TableDescriptor) -> Bool {
    ancestors(of: object).contains { $0.trigger(named: trigger.name)?.isForEachRow == true }
  }

  /// Those of an object and those from above, each as its nearest holder has it.
  func rowTriggers(of object: TableDescriptor) -> [TriggerDescriptor] {
    let above = ancestors(of: object).first.map(rowTriggers) ?? []
    return object.triggers.filter(\.isForEachRow) + above.filter { object.trigger(named: $0.name) == nil }
  }

  /// `pg_trigger.tgenabled`; nil where the object has no such row trigger.
  func enabling(ofTrigger name: String, in object: TableDescriptor) -> TriggerDescriptor.Enabling? {
    guard let trigger = rowTriggers(of: object).first(where: { $0.name.utf8.elementsEqual(name.utf8) }) else {
      return nil
    }
    guard object.skipsForeignKeys, object.trigger(named: name) == nil else { return trigger.enabling }
    // Earlier releases left the mark of a divided partition behind when they enabled its table.
    let below = object.isDivided ? partitions(below: object) : []
    return below.isEmpty || below.contains { $0.skipsForeignKeys && !$0.isDivided } ? .disabled : trigger.enabling
  }

  /// PostgreSQL does not name the copies that go with a trigger.
  /// - Parameter lines: each begins with the name of one of the dependents.
  func withoutCopies(_ lines: [String], of dependents: Dependents) -> [String] {
    var lines = lines
    for (part, name) in dependents.triggers {
      guard let trigger = part.trigger(named: name), isCopy(trigger, in: part) else { continue }
      let shown = "trigger \(name) on \(part.shownKind)"
      let place = lines.lastIndex { $0 == shown || $0.hasPrefix("\(shown) depends on ") }
      if let place { lines.remove(at: place) }
    }
    return lines
  }

  /// Each before those below it, and otherwise in the given order.
  func fromTheTop(_ objects: [TableDescriptor]) -> [TableDescriptor] {
    var left = Set(objects.map(\.id))
    return objects.flatMap { ancestors(of: $0).reversed() + [$0] }.filter { left.remove($0.id) != nil }
  }
}
