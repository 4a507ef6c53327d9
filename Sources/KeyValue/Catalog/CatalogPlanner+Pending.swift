import CatalogChanges
import Keys
import Schema
import Values

/// Changes that belong to a transaction which is not over: written beside the catalog that everybody sees, and put in its
/// place, or dropped, when the transaction ends.
extension CatalogPlanner {
  /// A plan, or who has to be waited for.
  package enum Decision: Sendable {
    case plan(Plan)
    case blocked(CatalogChangeOutcome.Blocker)
  }

  /// A change for everybody (`owner` nil) or for a transaction.
  package func decide(
    _ change: CatalogChange, owner: CatalogChangeRequest.Owner?
  ) throws(SQLError) -> Decision {
    if case .raiseMark = change { return .plan(try plan(change)) }
    var view = self
    if let owner {
      view.catalog = catalog.view(of: owner.transaction)
      view.isForTransaction = true
    }
    let conflicts = ChangeConflicts(of: change, by: owner?.transaction, in: catalog, view: view.catalog)
    if let conflict = conflicts.beforePlanning { return try conflict.decision() }
    let plan: Plan
    do throws(SQLError) {
      plan = try view.plan(change)
    } catch {
      // What stands in the way may be gone when its maker is over.
      if let blocker = blocker(ofNamesIn: change, besides: owner?.transaction) { return .blocked(blocker) }
      throw error
    }
    try requirePrimary(for: change, planned: plan)
    if let blocker = blocker(of: plan, besides: owner?.transaction) { return .blocked(blocker) }
    if let conflict = conflicts.of(plan) { return try conflict.decision() }
    // A definition names the catalog that it was made from (`made`), so this is `setval`.
    if owner != nil, case .restartSequence(let id, _) = change, let lasting = lasting(plan, of: id) {
      return .plan(lasting)
    }
    if let owner, !plan.isEmpty {
      // The commit checks the objects. The nodes make the replicas before that.
      try view.checkNewReplicas(of: plan)
      return .plan(pending(plan, of: owner, cause: cause(of: change)))
    }
    try check(plan)
    return .plan(plan)
  }

  // MARK: Who is in the way

  private func blocker(of plan: Plan, besides owner: TransactionID?) -> CatalogChangeOutcome.Blocker? {
    var names: Set<TableName> = []
    var touched: [TableID] = []
    for record in plan.puts {
      guard case .table(let table) = record else { continue }
      touched.append(table.id)
      names.insert(TableName(schema: table.schema, name: table.name))
    }
    for case .table(let id) in plan.removals { touched.append(id) }
    if let blocker = blocker(ofSchemasIn: plan, besides: owner) { return blocker }
    for id in touched {
      if let holder = catalog.holder(of: id, besides: owner) { return .init(transaction: holder, table: id) }
    }
    return blocker(ofNames: names, besides: owner)
  }

  /// Another transaction that drops or renames the schema of what the plan makes.
  private func blocker(ofSchemasIn plan: Plan, besides owner: TransactionID?) -> CatalogChangeOutcome.Blocker? {
    for case .table(let object) in plan.puts {
      guard let schema = catalog.schema(named: object.schema), let pending = catalog.pending[schema.id],
        pending.owner != owner, pending.newest?.name != schema.name
      else { continue }
      return .init(transaction: pending.owner, table: schema.id)
    }
    return nil
  }

  /// Another transaction that has made, dropped or renamed something of this name.
  private func blocker(
    ofNames names: Set<TableName>, besides owner: TransactionID?
  ) -> CatalogChangeOutcome.Blocker? {
    for (id, pending) in catalog.pending(besides: owner) {
      let known = [catalog.tables[id], pending.newest].compactMap { $0 }
      if known.contains(where: { names.contains(TableName(schema: $0.schema, name: $0.name)) }) {
        return .init(transaction: pending.owner, table: id)
      }
    }
    return nil
  }

  private func blocker(
    ofNamesIn change: CatalogChange, besides owner: TransactionID?
  ) -> CatalogChangeOutcome.Blocker? {
    switch change {
    case .createTable(let table, _):
      blocker(ofNames: [table.name, TableName(schema: "", name: table.name.schema)], besides: owner)
    case .made(let change, _): blocker(ofNamesIn: change, besides: owner)
    case .standby: nil
    case .dropTables(let names, _, _): blocker(ofNames: Set(names), besides: owner)
    case .createIndex(let index, let id, _):
      blocker(
        ofNames: Set(catalog.anyTable(id).map { [TableName(schema: $0.schema, name: index.name)] } ?? []),
        besides: owner)
    case .createObject(let object), .redefine(let object):
      blocker(
        ofNames: [TableName(schema: object.schema, name: object.name), TableName(schema: "", name: object.schema)],
        besides: owner)
    case .truncate, .freeze, .replaceStorage, .moveStorage, .alterTable, .dropObjects, .restartSequence, .tablespace,
      .node, .joinNode, .removeNode, .describe, .setAccess, .preferLeader, .splitTablet, .mergeTablets, .balance,
      .upgrade, .spendToken, .endReadLeases, .adopt, .openLinked, .note, .slot, .inheritIDs, .transferStorage,
      .raiseMark:
      nil
    }
  }

  // MARK: Beside the catalog

  private func cause(of change: CatalogChange) -> PendingTable.State.Cause {
    switch change.unwrapped {
    case .truncate(_, isLoad: true): .load
    case .createTable: .creation
    default: .change
    }
  }

  /// The same change, for its owner alone. Tablets are made at once, so that rows can be written to them.
  private func pending(_ plan: Plan, of owner: CatalogChangeRequest.Owner, cause: PendingTable.State.Cause) -> Plan {
    var result = Plan()
    result.skipped = plan.skipped
    var changed: [(id: TableID, table: TableDescriptor?)] = []
    for record in plan.puts {
      switch record {
      case .table(let table): changed.append((table.id, table))
      // Others go on reading it until the transaction commits (`publish`).
      case .retired: break
      default: result.puts.append(record)
      }
    }
    for case .table(let id) in plan.removals { changed.append((id, nil)) }
    for (id, table) in changed {
      var entry =
        catalog.pending[id]
        ?? PendingTable(
          owner: owner.transaction, states: [],
          lastVersion: catalog.tables[id]?.version ?? (catalog.isStandby ? unusedVersion : 0))
      if let position = table.flatMap(replacedPosition) {
        entry.formerValues.append(PendingTable.FormerValue(position: position, statement: owner.statement))
      }
      if var base = catalog.tables[id] {
        let hidden = table.map { unread(of: base, once: $0) } ?? []
        if catalog.pending[id] == nil || !hidden.isEmpty {
          // What others write was made for a version that is none any more, and so is what they read by such an index.
          entry.lastVersion += 1
          base.version = entry.lastVersion
          Self.set(.dropping, hidden, of: &base)
          entry.hiddenIndexes += hidden
          result.puts.append(.table(base))
        }
      }
      var state = table
      if state != nil {
        entry.lastVersion += 1
        state?.version = entry.lastVersion
      }
      entry.states.append(PendingTable.State(statement: owner.statement, table: state, cause: cause))
      result.puts.append(.pending(id, entry))
    }
    return result
  }

  /// Indexes that the owner drops, and that nobody may read from here on: when it commits nobody keeps them up.
  private func unread(of base: TableDescriptor, once table: TableDescriptor) -> [TableID] {
    base.indexes.filter { $0.state.isReadable && table.index(relation: $0.relation) == nil }.map(\.relation)
  }

  // MARK: The end

  /// What all sessions see from the owner's commit on: its new tables have all rows from there, and its new indexes all
  /// entries. Earlier snapshots go on with what it has dropped and emptied.
  package func publish(_ owner: TransactionID, at commitTime: HybridTime) -> Plan {
    var planner = self
    planner.time = commitTime
    return planner.publish(owner)
  }

  private func publish(_ owner: TransactionID) -> Plan {
    var plan = Plan()
    var (stored, dropped): ([TableDescriptor], [TableDescriptor]) = ([], [])
    let rowTypes = rowTypesChanged(by: owner)
    for (id, pending) in catalog.pending.sorted(by: { $0.key < $1.key }) where pending.owner == owner {
      plan.removals.append(.pending(id))
      if var table = pending.newest {
        // States that a savepoint has taken back had later versions, and tablets may still remember their columns.
        if table.version < pending.lastVersion { table.version = pending.lastVersion + 1 }
        // Old versions of rows need not lie where a new key looks for them.
        let hasNewKey = catalog.tables[id].map { $0.keyPositions != table.keyPositions } ?? false
        let written = catalog.tables[id].map(pending.writtenColumns) ?? []
        for (position, column) in table.columns.enumerated()
        where written.contains(column.id) || column.isOf(rowTypes: rowTypes) {
          table.columns[position].readableFrom = time
        }
        // A table that was attached and detached again is another one over the same rows.
        let isNew = catalog.isPrivate(id, to: owner) || table.isStored && pending.states.contains { $0.table == nil }
        if hasNewKey || isNew && !catalog.isAsCreated(id) { table.readableFrom = time }
        if table.isStored { stored.append(table) }
        if let base = catalog.tables[id],
          let lost = catalog.droppedNumber(of: base, by: owner) ?? attachedNumber(of: table, by: owner).map({ -$0 })
        {
          retire(base, losing: lost, for: &table, in: &plan)
        }
        // Plans take the order of an index to have no NULL where its column forbids that. An older snapshot may have some.
        let nullable = Set(catalog.tables[id]?.columns.filter { !$0.isNotNull }.map(\.id) ?? [])
        let tightened = table.columns.indices.filter {
          table.columns[$0].isNotNull && nullable.contains(table.columns[$0].id)
        }
        for (position, index) in table.indexes.enumerated()
        where index.readableFrom == .max
          || !tightened.isEmpty && !index.columnsUsed(of: table).isDisjoint(with: tightened)
        {
          table.indexes[position].readableFrom = time
        }
        if table.regionalRule?.alignedFrom == .max { table.partitioning?.regional?.alignedFrom = time }
        // Each is here once: to look for an earlier word on it takes long where a schema of hundreds of tables is made.
        plan.puts.append(.table(table))
        if let kept = statistics(ofCopied: table, pending) { plan.puts.append(.statistics(id, kept)) }
        // A table has become a partition.
        if !table.isStored, catalog.statistics[id] != nil { plan.removals.append(.statistics(id)) }
      } else if let base = catalog.tables[id] {
        dropped.append(base)
      } else {
        removeSequence(id, of: pending, from: &plan)
      }
      if let base = catalog.tables[id], base.storage != pending.newest?.storage { retire(base, in: &plan) }
    }
    remove(dropped, from: &plan)
    passOnTablets(to: stored, in: &plan)
    closeRetiredColumns(ofRowTypes: rowTypes, in: &plan)
    if !plan.isEmpty { plan.puts.append(.version(catalog.version + 1)) }
    return plan
  }

  /// The statistics of a table whose rows were copied to another storage. Only a copy freezes the table before that.
  private func statistics(ofCopied table: TableDescriptor, _ pending: PendingTable) -> TableStatistics? {
    guard let base = catalog.tables[table.id], base.storage != table.storage,
      let old = catalog.statistics[table.id], old.storage == base.storage
    else { return nil }
    let states = [base] + pending.states.compactMap(\.table)
    guard zip(states, states.dropFirst()).allSatisfy({ $0.storage == $1.storage || $0.isFrozen }) else { return nil }
    let kept = TableStatistics(storage: table.storage, rowCount: old.rowCount, columns: old.columns)
    return catalog.storable(kept, of: table)
  }

  /// The number of a partition that has brought its rows along.
  private func attachedNumber(of table: TableDescriptor, by owner: TransactionID) -> Int16? {
    guard table.partitioning != nil else { return nil }
    return catalog.transferredStorages(to: table.id, by: owner).compactMap(table.partitionStorages.number).min()
  }

  /// Drops what statements after `statement` have changed; with nil all of it.
  /// - Parameter releasesTables: whether other transactions may use a table again of whose changes none is left.
  package func discard(_ owner: TransactionID, after statement: UInt32?, releasesTables: Bool) -> Plan {
    var plan = Plan()
    for (id, pending) in catalog.pending.sorted(by: { $0.key < $1.key }) where pending.owner == owner {
      var left = pending
      left.states = statement.map { last in pending.states.filter { $0.statement <= last } } ?? []
      if left.states.count == pending.states.count { continue }
      if let first = pending.formerValues.firstIndex(where: { $0.statement > statement ?? 0 }) {
        left.formerValues.removeSubrange(first...)
        // A sequence that goes away with the rollback keeps no position.
        if !left.states.isEmpty || catalog.tables[id] != nil {
          plan.puts.append(.sequence(id, pending.formerValues[first].position))
        }
      }
      var base = catalog.tables[id]
      if left.states.isEmpty, var restored = base {
        left.lastVersion = pending.restoredVersion
        restored.version = left.lastVersion
        // Those that were not dropped in the end can be read again: nobody else wrote meanwhile.
        Self.set(.ready, left.hiddenIndexes, of: &restored)
        base = restored
        // The lock still belongs to the statement that took it, so a rollback to an earlier savepoint releases it.
        if !releasesTables {
          left.states = [PendingTable.State(statement: pending.states[0].statement, table: restored)]
        }
      }
      guard left.states.isEmpty else {
        plan.puts.append(.pending(id, left))
        continue
      }
      plan.removals.append(.pending(id))
      if let base {
        plan.puts.append(.table(base))
      } else {
        removeSequence(id, of: pending, from: &plan)
      }
    }
    if !plan.isEmpty { plan.puts.append(.version(catalog.version + 1)) }
    return plan
  }

  /// The next value of a sequence that nobody but its owner has seen.
  private func removeSequence(_ id: TableID, of pending: PendingTable, from plan: inout Plan) {
    guard pending.states.contains(where: { $0.table?.sequence != nil }) else { return }
    plan.removals.append(.sequence(id))
  }

  private static func set(_ state: IndexState, _ relations: [TableID], of table: inout TableDescriptor) {
    for position in table.indexes.indices where relations.contains(table.indexes[position].relation) {
      table.indexes[position].state = state
    }
  }
}

extension PendingTable {
  /// The ids of the columns in which older versions of the rows would show NULL: converted ones, which have new ids, and added
  /// ones whose values are written row by row, or that need the table to be empty.
  fileprivate func writtenColumns(since base: TableDescriptor) -> [UInt16] {
    let tables = [base] + states.compactMap(\.table)
    return zip(tables, tables.dropFirst()).flatMap { before, after in
      let converted = zip(before.columns, after.columns).filter { $0.id != $1.id }.map(\.1)
      let filled = after.columns.dropFirst(before.columns.count).filter { column in
        guard let value = column.missingValue else { return column.isNotNull || column.insertedDefault != nil }
        return value.isNull && column.isNotNull
      }
      return (converted + filled).map(\.id)
    }
  }
}
