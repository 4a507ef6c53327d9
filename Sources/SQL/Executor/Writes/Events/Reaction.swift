import Keys
import Operations
import Schema
import Values

/// One firing of a trigger.
package struct TriggerEvent: Sendable {
  package var table: TableDescriptor
  package var trigger: TriggerDescriptor
  package var operation: TriggerDescriptor.Operation
  /// Has no rows for a statement's trigger.
  package var change: RowChange
  /// What its transition tables hold.
  package var transitions: [RowChange] = []
  /// Set where it fires inside of the action of a foreign key, which runs as this role and counts as a trigger itself.
  package var actionOwner: RoleID?

  init(
    _ trigger: TriggerDescriptor, of table: TableDescriptor, _ operation: TriggerDescriptor.Operation,
    _ change: RowChange
  ) {
    (self.trigger, self.table, self.operation, self.change) = (trigger, table, operation, change)
  }
}

/// Something that follows a write at the end of its statement. PostgreSQL implements all of these as AFTER triggers.
final class Reaction: Sendable {
  indirect enum Kind: Sendable {
    case trigger(TriggerDescriptor, TriggerDescriptor.Operation)
    /// A key that rows of `child` may refer to goes away.
    case referenced(ForeignKey, child: TableDescriptor)
    /// A row refers to a key.
    case referring(ForeignKey)
    /// A row has a provisional entry of a deferrable unique or exclusion constraint.
    case recheck(IndexDescriptor)
  }

  let kind: Kind
  let table: TableDescriptor
  let isTrigger: Bool
  /// Whether it is a trigger with `WHEN`.
  let hasCondition: Bool
  /// Whether it is about a key that goes away.
  let isOfReferencedKey: Bool
  /// Set where a row refers to a key.
  let referring: ForeignKeyChecks.Subject?
  /// Nil unless it is of a deferrable constraint.
  let deferrable: (name: DeferrableConstraint, isInitiallyDeferred: Bool)?
  /// Those whose change calls for it.
  private let columns: [Int]
  private let partitionPosition: Int?
  /// Of a trigger that follows an update: whether it fires for rows that move to another partition, or for the others.
  private let isOfMoves: Bool?
  /// PostgreSQL evaluates the `WHEN` of an update trigger also for a row that moves, and then does not fire it.
  let isOnlyCondition: Bool
  private let disabled: DisabledPartitions?

  init(_ kind: Kind, on table: TableDescriptor, besides disabled: DisabledPartitions? = nil, isOfMoves: Bool? = nil) {
    self.disabled = disabled
    let (owner, name, deferral): (TableID, String, ConstraintDeferral?)
    switch kind {
    case .trigger(let trigger, _): (owner, name, deferral, columns) = (table.id, trigger.name, trigger.deferral, [])
    case .referenced(let key, let child):
      (owner, name, deferral, columns) = (child.id, key.name, key.deferral, key.referencedColumns)
    case .referring(let key): (owner, name, deferral, columns) = (table.id, key.name, key.deferral, key.columns)
    case .recheck(let index):
      (owner, name, deferral, columns) = (table.id, index.name, index.deferral, index.columnsUsed(of: table).sorted())
    }
    isOnlyCondition = if case .trigger(_, .update) = kind { isOfMoves == true } else { false }
    isTrigger = if case .trigger = kind { true } else { false }
    hasCondition = if case .trigger(let trigger, _) = kind { trigger.condition != nil } else { false }
    referring = if case .referring(let key) = kind { ForeignKeyChecks.Subject(key, of: table) } else { nil }
    isOfReferencedKey = if case .referenced = kind { true } else { false }
    deferrable =
      deferral?.isDeferrable == true ? (DeferrableConstraint(table: owner, name: name), deferral == .initially) : nil
    (self.kind, self.table, self.isOfMoves) = (kind, table, isOfMoves)
    // The move of a regional table's row concerns only the rows that follow it.
    let isFollowed = if case .referenced(let key, let child) = kind { child.isPlaced(by: key) } else { false }
    partitionPosition = isFollowed ? table.partitionPosition : table.declaredPartitionPosition
  }

  /// What follows each row of an operation, in PostgreSQL's order: by the names of the triggers, where those of foreign keys begin with
  /// `RI_ConstraintTrigger_a` on the referenced side and `RI_ConstraintTrigger_c` on the referring one.
  /// - Parameter changed: the columns that may get new values.
  static func all(
    of operation: TriggerDescriptor.Operation, on table: TableDescriptor, changing changed: [Int],
    triggers: [TriggerDescriptor],
    ofMoves: [TriggerDescriptor], skipsForeignKeys: Bool, besides disabled: DisabledPartitions?,
    in catalog: CatalogSnapshot
  ) -> [Reaction] {
    var own: [Reaction] = []
    if operation != .insert {
      let keys = catalog.referencing(table.id).flatMap { child in
        child.foreignKeys.filter { $0.referencedTable == table.id }.compactMap { key in
          child.kept(key, isSkipped: skipsForeignKeys || table.skipsKey(enabledIn: key.enabledIn.referenced))
        }.map { (key: $0, child: child) }
      }
      own += keys.sorted { $0.child.age(of: $0.key) < $1.child.age(of: $1.key) }.map {
        Reaction(.referenced($0.key, child: $0.child), on: table, besides: disabled)
      }
    }
    if operation == .insert || operation == .update {
      own += checks(of: table, skipsForeignKeys: skipsForeignKeys, besides: disabled)
      own += table.indexes.filter { $0.deferral.isDeferrable && $0.state.addsEntries }.map {
        Reaction(.recheck($0), on: table)
      }
    }
    if table.partitionPosition.map(changed.contains) != true {
      own.removeAll { !$0.columns.contains(where: changed.contains) }
    }

    let after = triggers.filter { $0.isForEachRow && $0.timing == .after }
    let earlyCount = after.count(where: \.precedesForeignKeys)
    let fired = after.map {
      Reaction(.trigger($0, operation), on: table, besides: disabled, isOfMoves: operation == .update ? false : nil)
    }
    let moved = [TriggerDescriptor.Operation.delete, .insert].flatMap { step in
      ofMoves.filter { $0.timing == .after && $0.operations.contains(step) }.map {
        Reaction(.trigger($0, step), on: table, besides: disabled, isOfMoves: true)
      }
    }
    let mayMove = operation == .update && table.declaredPartitionPosition.map(changed.contains) == true
    let tested = after.filter { own in
      mayMove && own.condition != nil && table.triggers.contains { $0.name == own.name }
    }.map {
      Reaction(.trigger($0, .update), on: table, besides: disabled, isOfMoves: true)
    }
    return Array(fired[..<earlyCount]) + own + Array(fired[earlyCount...]) + moved + tested
  }

  /// The places of an update's reactions in their order for a row that moves to another partition. PostgreSQL queues the events of the
  /// delete, then those of the insert, and then those of the update.
  static func orderOfMoves(_ reactions: [Reaction]) -> [Int] {
    func step(_ reaction: Reaction) -> Int {
      switch reaction.kind {
      case .trigger(_, .delete): 0
      case .trigger(let trigger, .insert): trigger.precedesForeignKeys ? 1 : 3
      case .referring, .recheck: 2
      case .referenced: 4
      case .trigger: 5
      }
    }
    return reactions.indices.sorted { (step(reactions[$0]), $0) < (step(reactions[$1]), $1) }
  }

  /// Those of a table's own foreign keys.
  static func checks(of table: TableDescriptor, skipsForeignKeys: Bool, besides disabled: DisabledPartitions?)
    -> [Reaction]
  {
    let keys = table.foreignKeys.compactMap {
      table.kept($0, isSkipped: skipsForeignKeys || table.skipsKey(enabledIn: $0.enabledIn.referring))
    }
    return keys.sorted { table.age(of: $0) < table.age(of: $1) }.map {
      Reaction(.referring($0), on: table, besides: disabled)
    }
  }

  func concerns(_ change: RowChange) -> Bool {
    let moves = partitionPosition.map { change.old != nil && !change.keeps([$0]) } ?? false
    switch kind {
    case .trigger(let trigger, let operation):
      guard isOfMoves == nil || isOfMoves == moves, let row = operation == .delete ? change.old : change.new else {
        return false
      }
      return trigger.applies(to: row, of: table) && disabled?.suppresses(trigger, for: row) != true
    case .referenced(let key, _):
      guard let old = change.old, !columns.contains(where: { old[$0].isNull }) else { return false }
      // For a row that moves, PostgreSQL fires the trigger of the partitioned table, and not that of the partition.
      let isOfTable = moves && change.new != nil && key.referencedPartition == nil
      if disabled?.skipsKey(enabledIn: key.enabledIn.referenced, for: isOfTable ? nil : old) == true { return false }
      return moves || !change.keeps(columns)
    case .referring(let key):
      guard let new = change.new, disabled?.skipsKey(enabledIn: key.enabledIn.referring, for: new) != true else {
        return false
      }
      let nullCount = columns.count { new[$0].isNull }
      if nullCount > 0 { return key.isMatchFull && nullCount < columns.count }
      return moves || change.old?.isEqual(to: new, at: columns) != true
    case .recheck: return change.new != nil && !change.keeps(columns)
    }
  }

  /// Nil for anything but a trigger.
  /// - Parameter actionOwner: for its `WHEN`, which is part of the action of a foreign key. Its function is not.
  func triggerEvent(for change: RowChange, actionOwner: RoleID? = nil) -> TriggerEvent? {
    guard isTrigger, case .trigger(let trigger, let operation) = kind else { return nil }
    let own = RowChange(old: operation == .insert ? nil : change.old, new: operation == .delete ? nil : change.new)
    var event = TriggerEvent(trigger, of: table, operation, own)
    event.actionOwner = actionOwner
    return event
  }

  /// Nil unless it is about a key that goes away.
  var referencedKey: ForeignKey? { if case .referenced(let key, _) = kind { key } else { nil } }

  /// Of a referenced key: what the foreign key does about this change. A row that leaves the referenced partition is deleted there.
  func action(for change: RowChange) -> (kind: ReferentialAction, isOnDelete: Bool)? {
    guard let key = referencedKey else { return nil }
    return change.new.map { key.mayRefer(to: $0, of: table) } == true ? (key.onUpdate, false) : (key.onDelete, true)
  }

  /// The change without the values that the reaction does not read.
  func essentials(of change: RowChange) -> RowChange {
    if isTrigger { return change }
    func narrowed(_ row: Row) -> Row {
      var kept = Row(nulls: row.count)
      for position in columns { kept[position] = row[position] }
      for position in table.keyPositions { kept[position] = row[position] }
      return kept
    }
    if case .referenced = kind { return RowChange(old: change.old.map(narrowed), new: change.new.map(narrowed)) }
    return RowChange(old: nil, new: change.new.map(narrowed))
  }
}

extension TableDescriptor {
  /// The foreign keys that some of its new rows have to keep.
  var checkedKeys: [ForeignKey] { foreignKeys.filter { $0.isEnforced && !skipsKey(enabledIn: $0.enabledIn.referring) } }

  func isPlaced(by key: ForeignKey) -> Bool { parentKey?.name == key.name }

  /// What holds of one of its foreign keys. The key that places its rows cannot be turned off: it then only waits for the commit.
  fileprivate func kept(_ key: ForeignKey, isSkipped: Bool) -> ForeignKey? {
    guard key.isEnforced else { return nil }
    guard isSkipped else { return key }
    guard isPlaced(by: key) else { return nil }
    var lenient = key
    lenient.onDelete = .noAction
    lenient.onUpdate = .noAction
    lenient.deferral = .initially
    return lenient
  }

  /// Older constraints have smaller ids.
  fileprivate func age(of key: ForeignKey) -> UInt32 { partIDs[.constraint(key.name)] ?? 0 }
}

extension TriggerDescriptor {
  fileprivate var precedesForeignKeys: Bool { name.utf8.lexicographicallyPrecedes("RI_ConstraintTrigger".utf8) }
}
