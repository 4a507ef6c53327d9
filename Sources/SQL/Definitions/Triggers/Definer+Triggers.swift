import Binder
import CatalogChanges
import Keys
import Schema
import Syntax
import Values

/// The statements about triggers, and what other changes of a table owe to them.
extension Definer {
  func changeTrigger(_ name: String, on relation: RelationSyntax, _ change: TriggerChangeSyntax) async throws(SQLError)
  {
    let context = bindingContext()
    let hasRelatives = context.object(relation).map { $0.partition != nil || $0.isDivided } ?? false
    let changes = try schemaChanges(change.command, isOneStep: !hasRelatives)
    var isMissingFine = false
    if case .drop(ifExists: true) = change { isMissingFine = true }
    if isMissingFine, context.object(relation) == nil {
      return try await skip("relation \"\(relation.name)\" does not exist")
    }
    _ = try context.relation(relation)
    guard let table = context.object(relation) else {
      throw SQLError(.insufficientPrivilege, "permission denied: \"\(relation.name)\" is a system catalog")
    }
    let known = table.trigger(named: name).flatMap { catalog.isCopy($0, in: table) ? nil : $0 }
    if case .create(let syntax) = change {
      _ = try authorize(addingTriggerTo: table)
      let trigger = try TriggerBuilder(table: catalog.presentedInTableOrder(table), context: context).build(syntax)
      for partition in trigger.isForEachRow ? catalog.partitions(below: table) : [] {
        _ = try authorize(addingTriggerTo: partition)
      }
      if table.partition != nil, !trigger.suitsPartition {
        throw .unsupported(
          "a statement trigger, constraint trigger or transition table of a partition",
          hint: "Create the trigger on the partitioned table.")
      }
      if let known {
        guard syntax.replaces else { throw Self.existing(name, on: table) }
        guard known.deferral == nil else {
          throw SQLError(.duplicateObject, "trigger \"\(name)\" for relation \"\(table.name)\" is a constraint trigger")
        }
      }
      let switched: TextMap<TriggerDescriptor.Enabling> = trigger.isForEachRow ? [name: .origin] : [:]
      return try await changes.changeTriggers(of: table, switched: switched) { () async throws(SQLError) in
        try changes.catalog.requireFreeName(of: trigger, aroundPartitionsOf: table)
        try await changes.redefine(table.id) { $0.put(trigger) }
      }
    }
    guard let trigger = known else {
      guard isMissingFine else { throw Self.missing(name, on: table) }
      return try await skip("trigger \"\(name)\" for relation \"\(table.name)\" does not exist")
    }
    _ = try authorize(changing: table)
    var renamed: (old: String, new: String)?
    if case .rename(let new) = change { renamed = (name, new) }
    try await changes.changeTriggers(of: table, renamed: renamed) { () async throws(SQLError) in
      try await apply(change, to: trigger, of: table, changes)
    }
  }

  private func apply(
    _ change: TriggerChangeSyntax, to former: TriggerDescriptor, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let name = former.name
    var trigger = former
    if case .rename(let new) = change {
      var renamed = trigger
      renamed.name = new
      try changes.catalog.requireFreeName(of: renamed, aroundPartitionsOf: table)
    }
    try await changes.redefine(table.id) { table throws(SQLError) in
      switch change {
      case .create: break
      case .drop: table.removeTrigger(named: name)
      case .comment(let text): table.comments[.trigger(name)] = text
      case .rename(let new):
        guard table.trigger(named: new) == nil else { throw Self.existing(new, on: table) }
        let (id, comment) = (table.partIDs[.trigger(name)], table.comments[.trigger(name)])
        table.removeTrigger(named: name)
        trigger.name = new
        table.put(trigger)
        table.partIDs[.trigger(new)] = id
        table.comments[.trigger(new)] = comment
      }
    }
  }

  /// - Parameter name: nil for all triggers of the table.
  func enableTrigger(
    _ name: String?, _ enabling: TriggerDescriptor.Enabling, of table: TableDescriptor, isOnly: Bool,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    let named = changes.catalog.rowTriggers(of: table).filter { name == nil || $0.name == name }
    if let name, named.isEmpty, table.trigger(named: name) == nil { throw Self.missing(name, on: table) }
    var switched: TextMap<TriggerDescriptor.Enabling> = [:]
    for trigger in named { switched[trigger.name] = enabling }
    try await changes.changeTriggers(of: table, switched: switched, isOnly: isOnly) { () async throws(SQLError) in
      try await changes.redefine(table.id) { $0.enableTriggers(named: name, enabling) }
    }
  }

  /// `DISABLE TRIGGER ALL` and `ENABLE TRIGGER ALL`, which also hold for foreign keys.
  ///
  /// The mark of a table (`skipsForeignKeys`) holds for all its rows. That of a partition holds for the rows in it, which then fire no
  /// trigger from above either. A partition that is divided again has the mark for the sake of its later partitions.
  /// The statement takes the objects out of the `EnabledObjects` of their keys. It does not disable the key of a partition below them.
  func setAllTriggers(
    disabled isDisabled: Bool, of object: TableDescriptor, isOnly: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if object.partition != nil { try rights.requireSuperuser(to: "enable or disable the triggers of a partition") }
    if object.partition != nil || object.isDivided {
      let table = try await changes.lock(try changes.table(of: object).id)
      let below = changes.catalog.partitions(below: try changes.table(object.id))
      if isOnly, isDisabled, !below.isEmpty {
        throw .unsupported("disabling the triggers of a table without those of its partitions", hint: "Leave out ONLY.")
      }
      if isOnly, below.contains(where: { table.skipsForeignKeys || changes.catalog.differsFromEnabled($0) }) {
        throw .unsupported("enabling the triggers of a table without those of its partitions", hint: "Leave out ONLY.")
      }
      if object.partition != nil, table.skipsForeignKeys { try await passMarkToPartitions(of: table, changes) }
    }
    var switched: TextMap<TriggerDescriptor.Enabling> = [:]
    for trigger in changes.catalog.rowTriggers(of: try changes.table(object.id)) {
      switched[trigger.name] = isDisabled ? .disabled : .origin
    }
    try await changes.changeTriggers(of: object, switched: switched) { () async throws(SQLError) in
      try await setMark(isDisabled, of: object, changes)
    }
  }

  private func setMark(_ isDisabled: Bool, of object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError)
  {
    let below = changes.catalog.partitions(below: try changes.table(object.id))
    for part in below {
      let isMarked = isDisabled && object.partition != nil
      if part.skipsForeignKeys != isMarked { try await changes.redefine(part.id) { $0.skipsForeignKeys = isMarked } }
    }
    let table = try changes.table(of: object)
    let within = Set(([object] + below).map(\.id))
    // Their own keys stay as they are.
    let spared = isDisabled ? below : []
    let unmarked = table.skipsForeignKeys ? [] : below.filter { !$0.skipsForeignKeys }.map(\.id)
    func cover(_ enabled: inout [TableID], isSpared: Bool) {
      if isSpared {
        enabled += unmarked.filter { [enabled] in !enabled.contains($0) }
      } else {
        // The lists of a table may also name partitions that are gone.
        enabled.removeAll { object.partition == nil || within.contains($0) }
      }
    }
    func coverKeys(of user: inout TableDescriptor) {
      for (place, key) in user.foreignKeys.enumerated() {
        if user.id == table.id {
          let isSpared = spared.contains { key.scope?.isOwned(by: $0) == true }
          cover(&user.foreignKeys[place].enabledIn.referring, isSpared: isSpared)
        }
        if key.referencedTable == table.id {
          let isSpared = spared.contains { key.referencedPartition?.id == $0.id }
          cover(&user.foreignKeys[place].enabledIn.referenced, isSpared: isSpared)
        }
      }
    }
    if object.partition != nil { try await changes.redefine(table.id) { coverKeys(of: &$0) } }
    try await changes.redefine(object.id) { own in
      own.skipsForeignKeys = isDisabled
      own.enableTriggers(named: nil, isDisabled ? .disabled : .origin)
      coverKeys(of: &own)
    }
    for user in changes.catalog.referencing(table.id) where user.id != table.id {
      var covered = user
      coverKeys(of: &covered)
      if covered.foreignKeys.map(\.enabledIn) == user.foreignKeys.map(\.enabledIn) { continue }
      try await changes.redefine(user.id) { coverKeys(of: &$0) }
    }
  }

  /// Lets the partitions of a table whose triggers are disabled differ from each other.
  private func passMarkToPartitions(of table: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    let partitions = changes.catalog.partitions(of: table)
    // Earlier releases marked the table for the sake of its marked partitions.
    let isForPartitions = partitions.contains(where: \.skipsForeignKeys)
    if !isForPartitions {
      try await changes.changeTriggers(of: table) { () async throws(SQLError) in
        for part in partitions where !part.isDivided {
          try await changes.redefine(part.id) { $0.skipsForeignKeys = true }
        }
      }
    }
    try await changes.redefine(table.id) { table in
      table.skipsForeignKeys = false
      guard isForPartitions else { return }
      for trigger in table.triggers where trigger.enabling == .disabled {
        table.enableTriggers(named: trigger.name, .origin)
      }
    }
  }

  /// Writers of a partition know only the version of its table. So that changes with the partition's triggers and policies.
  func holdRows(of object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    if let table = object.partition?.table { try await changes.raiseVersion(of: table) }
  }

  private static func missing(_ name: String, on table: TableDescriptor) -> SQLError {
    SQLError(.undefinedObject, "trigger \"\(name)\" for table \"\(table.name)\" does not exist")
  }

  private static func existing(_ name: String, on table: TableDescriptor) -> SQLError {
    SQLError(.duplicateObject, "trigger \"\(name)\" for relation \"\(table.name)\" already exists")
  }
}

extension SchemaChanges {
  /// Adds a foreign key that was dropped for a step of the transaction. It stays disabled where it was.
  func addAgain(_ key: ForeignKey, as definition: NewForeignKey, from user: TableID) async throws(SQLError) {
    try await change(.alterTable(user, .addForeignKey(definition)))
    try await changeEnabledObjects(ofKey: key.name, in: user) { enabled in
      enabled.referring.removeAll { !key.enabledIn.referring.contains($0) }
      enabled.referenced.removeAll { !key.enabledIn.referenced.contains($0) }
    }
  }

  /// Leaves the catalog alone where `body` changes nothing.
  /// - Precondition: the transaction holds the table.
  func changeEnabledObjects(
    ofKey name: String, in id: TableID, _ body: (inout EnabledObjects) -> Void
  ) async throws(SQLError) {
    let keys = try table(id).foreignKeys
    guard let place = keys.firstIndex(where: { $0.name == name }) else { return }
    var enabled = keys[place].enabledIn
    body(&enabled)
    if enabled == keys[place].enabledIn { return }
    try await redefine(id) { [enabled] in $0.foreignKeys[place].enabledIn = enabled }
  }
}

extension CatalogSnapshot {
  /// The foreign keys of other tables that work in a table, or in one of its partitions, despite `DISABLE TRIGGER ALL`.
  func keysEnabled(to table: TableDescriptor) -> [(table: TableDescriptor, key: ForeignKey)] {
    foreignKeys(to: table, besides: [table.id]).filter { !$0.key.enabledIn.referenced.isEmpty }
  }

  /// Whether `ENABLE TRIGGER ALL` would change the state of a partition's row trigger or mark.
  fileprivate func differsFromEnabled(_ part: TableDescriptor) -> Bool {
    part.skipsForeignKeys || rowTriggers(of: part).contains { $0.enabling != .origin }
  }

}

extension TableDescriptor {
  mutating func enableTriggers(named name: String?, _ enabling: TriggerDescriptor.Enabling) {
    for place in triggers.indices where name == nil || triggers[place].name == name {
      triggers[place].enabling = enabling
    }
  }

  /// - Throws: 0A000 where the definition of a trigger names the column.
  func requireNoTrigger(reading position: Int) throws(SQLError) {
    guard let trigger = triggers.first(where: { $0.reads(column: columns[position].id) }) else { return }
    throw SQLError(
      .featureNotSupported, "cannot alter type of a column used in a trigger definition",
      detail: "trigger \(trigger.name) on table \(name) depends on column \"\(columns[position].name)\"")
  }
}
