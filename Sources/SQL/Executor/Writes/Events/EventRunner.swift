import Expressions
import KeyValueLayer
import Keys
import Mutants
import Operations
import Plan
import Schema
import SessionState
import Values

/// Runs AFTER events in their order. The actions of foreign keys add their own events to the same queue, behind all that are there.
///
/// The rule that batches events runs neighbours together where their order cannot show.
final class EventRunner {
  /// Events of one reaction that run as one request.
  private struct Group {
    let reaction: Reaction
    let action: (kind: ReferentialAction, isOnDelete: Bool)?
    var changes: [RowChange] = []
  }

  private let executor: Executor
  private let statement: WritingStatement
  private let keyValues: KeyValueTransaction
  /// Nil until a foreign key has an action.
  private var knownActions: ForeignKeyActions?
  private var groups: [Group] = []
  /// The events of the groups, in order.
  private var batch: [AfterEvent] = []
  private var isDeferred = false

  private static let batchMax = 20_000

  init(_ executor: Executor) throws(SQLError) {
    (self.executor, statement, keyValues) = (executor, try executor.writingStatement, try executor.keyValues)
  }

  private var actions: ForeignKeyActions {
    let actions = knownActions ?? ForeignKeyActions(executor, keyValues)
    knownActions = actions
    return actions
  }

  /// Runs the statement's queue until it is empty.
  func drain() async throws(SQLError) {
    repeat {
      while !statement.queue.isEmpty, var level = try await statement.queue.takeLevel() {
        let rank = statement.deferred.drawRank()
        while let events = try await statement.queue.next(of: &level) {
          for event in events {
            if statement.deferred.defers(event) {
              try statement.deferred.append(event, rank: rank)
            } else {
              try await add(event)
            }
          }
          if try statement.endsTurn() { await Task.yield() }
        }
        if !groups.isEmpty { try await runBatch() }
        try await knownActions?.endLevel()
      }
    } while try await knownActions?.searchAgain() == true
    precondition(groups.isEmpty, "batched events have not run")
  }

  /// Runs events that were deferred.
  func run(due events: [AfterEvent]) async throws(SQLError) {
    isDeferred = true
    for event in events { try await add(event) }
    try await runBatch()
    isDeferred = false
    try await drain()
  }

  private func add(_ event: AfterEvent) async throws(SQLError) {
    if event.reaction.isTrigger {
      if !groups.isEmpty { try await runBatch() }
      return try await fire(event)
    }
    var new = Group(reaction: event.reaction, action: event.reaction.action(for: event.change))
    if let place = groups.firstIndex(where: {
      $0.reaction === new.reaction && $0.action?.isOnDelete == new.action?.isOnDelete
    }) {
      groups[place].changes.append(event.change)
    } else {
      new.changes = [event.change]
      guard mayBatch(new) else {
        try await runBatch()
        return try await run(new)
      }
      if !groups.allSatisfy({ commute($0, new) }) { try await runBatch() }
      groups.append(new)
    }
    batch.append(event)
    if batch.count >= Self.batchMax { try await runBatch() }
  }

  private func runBatch() async throws(SQLError) {
    let (groups, events) = (groups, batch)
    (self.groups, batch) = ([], [])
    for (place, group) in groups.enumerated() {
      let mark = keyValues.mark()
      do throws(SQLError) { try await run(group) } catch {
        // A check of a later group may fail for an earlier event.
        guard place + 1 < groups.count, error.breaksForeignKey || error.refusesClaim else { throw error }
        if error.refusesClaim { try await keyValues.rollback(to: mark) }
        try await checkInOrder(events)
        throw error
      }
    }
  }

  /// Each check may cost a scan, so this is for few events.
  private func checkInOrder(_ events: [AfterEvent]) async throws(SQLError) {
    for event in events where events.count <= 64 {
      let single = Group(
        reaction: event.reaction, action: event.reaction.action(for: event.change), changes: [event.change])
      if changedTable(of: single) == nil { try await run(single) }
    }
  }

  // MARK: Order

  /// The table whose rows an action changes.
  private func changedTable(of group: Group) -> (child: TableDescriptor, key: ForeignKey)? {
    guard group.action?.kind.changesRows == true, case .referenced(let key, let child) = group.reaction.kind else {
      return nil
    }
    return (child, key)
  }

  private func mayBatch(_ group: Group) -> Bool {
    executor.settings.optimizes && changedTable(of: group).map { actions.isQuiet(from: $0.child) } ?? true
  }

  private func commute(_ first: Group, _ second: Group) -> Bool {
    switch (changedTable(of: first), changedTable(of: second)) {
    case (nil, nil): return true
    case (let action?, nil): return !tables(readBy: second).contains(action.child.id)
    case (nil, let action?): return !tables(readBy: first).contains(action.child.id)
    case (let one?, let other?):
      guard one.child.id == other.child.id else { return true }
      let deletes = [first, second].map { $0.action?.kind == .cascade && $0.action?.isOnDelete == true }
      if deletes[0], deletes[1] { return true }
      // Setting a column of a row that the other action deletes may fail, or not.
      let set = (deletes[0] ? [] : one.key.columns) + (deletes[1] ? [] : other.key.columns)
      return Set(one.key.columns).isDisjoint(with: other.key.columns) && one.child.checks.isEmpty
        && !set.contains { one.child.columns[$0].isNotNull }
    }
  }

  private func tables(readBy check: Group) -> [TableID] {
    switch check.reaction.kind {
    case .referenced(_, let child): [check.reaction.table.id, child.id]
    case .referring(let key): [check.reaction.table.id, key.referencedTable]
    case .recheck, .trigger: [check.reaction.table.id]
    }
  }

  // MARK: Running

  private func fire(_ queued: AfterEvent) async throws(SQLError) {
    guard var event = queued.reaction.triggerEvent(for: queued.change) else { return }
    if let events = queued.statement {
      guard event.trigger.isForEachRow || queued.round == events.round else { return }
      if event.trigger.hasTransitionTable { (event.transitions, events.isClosed) = (events.transitions, true) }
    }
    if isDeferred {
      guard let name = event.nameOfTrigger(in: executor.catalog) else { return }
      event.trigger.name = name
    }
    _ = try await statement.session.fire(event)
  }

  /// Whether some rows of a table may have to move to their parents.
  private func gathers(_ table: TableDescriptor, by key: ForeignKey) -> Bool {
    !statement.deferred.scattered.isEmpty && executor.catalog.placingKey(of: table)?.name == key.name
      && Rule.rowsFollowParents.holds
  }

  /// A check may wait for a change of a table. It then begins again by itself, since a commit or a `COPY` cannot.
  private func run(_ group: Group) async throws(SQLError) {
    while true {
      let version = executor.catalog.version
      let mark = keyValues.mark()
      do throws(SQLError) { return try await attempt(group) } catch {
        guard error.needsNewPlan, executor.catalog.version != version, mayRepeat(group) else { throw error }
        try await keyValues.rollback(to: mark)
      }
    }
  }

  /// Actions, and moves of rows to their parents, leave state in the statement.
  private func mayRepeat(_ group: Group) -> Bool {
    changedTable(of: group) == nil && statement.deferred.scattered.isEmpty
  }

  /// A constraint that was dropped since the events were queued asks for nothing.
  private func attempt(_ group: Group) async throws(SQLError) {
    let (catalog, written) = (executor.catalog, group.reaction.table)
    guard let table = catalog.tables[written.id] else { return }
    let changes = table.changes(group.changes, of: written)
    switch group.reaction.kind {
    case .trigger: throw SQLError(.internalError, "a trigger in a batch")
    case .recheck(let queued):
      guard let index = table.index(relation: queued.relation) else { return }
      try await RowStore(table, keyValues).settle(changes.compactMap(\.new), in: index)
    case .referring(let queued):
      guard let key = table.foreignKey(queued, of: written), key.isEnforced else { return }
      let rows = changes.compactMap(\.new)
      try await ForeignKeyChecks(key, of: table, keyValues).requireReferenced(by: rows)
      if gathers(table, by: key) { try await RowGathering(executor).gather(rows, of: table, by: key) }
    case .referenced(let queued, let former):
      guard let child = catalog.tables[former.id], let key = child.foreignKey(queued, of: former), key.isEnforced,
        let (kind, isOnDelete) = group.action
      else { return }
      if gathers(child, by: key) {
        try await RowGathering(executor).gather(following: changes, of: table, in: child, by: key)
      }
      let isAligned = child.regionalRule?.alignedFrom != nil && child.isPlaced(by: key)
      let all = GoneKeys(
        changes, of: key, from: table, in: child, scattered: isAligned ? statement.deferred.scattered.numbers : nil)
      let gone = isOnDelete ? all.deleted : all.updated
      if gone.isEmpty { return }
      try await ForeignKeyChecks(key, of: child, keyValues).excludeReferences(to: gone)
      if kind.changesRows { try await actions.execute(kind, of: key, in: child, for: gone, causedBy: group.reaction) }
      // A row whose default is the very key that went away still has it.
      guard kind != .cascade, kind != .setNull else { return }
      try await ForeignKeyChecks(key, of: child, keyValues).requireUnreferenced(
        gone, of: table, mayComeBack: kind != .restrict, in: executor.evaluation.settings.dialect)
    }
  }
}

extension TableDescriptor {
  /// A key of another version of the table, which may have another name by now.
  fileprivate func foreignKey(_ key: ForeignKey, of former: TableDescriptor) -> ForeignKey? {
    if version != former.version, let id = former.partIDs[.constraint(key.name)],
      let same = foreignKeys.first(where: { partIDs[.constraint($0.name)] == id })
    {
      return same
    }
    return foreignKeys.first { $0.name == key.name }
  }

  /// Changes that were made under another version of the table, with the columns of this one.
  fileprivate func changes(_ changes: [RowChange], of former: TableDescriptor) -> [RowChange] {
    if version == former.version { return changes }
    let places = columns.map { column in former.columns.firstIndex { $0.id == column.id } }
    func converted(_ row: Row) -> Row {
      zip(places, columns).map { place, column in place.map { row[$0] } ?? column.missingValue ?? .null }
    }
    return changes.map { RowChange(old: $0.old.map(converted), new: $0.new.map(converted)) }
  }
}

extension TriggerEvent {
  /// Nil where the trigger was dropped.
  fileprivate func nameOfTrigger(in catalog: CatalogSnapshot) -> String? {
    guard let current = catalog.tables[table.id] else { return nil }
    guard let id = table.partIDs[.trigger(trigger.name)] else { return current.trigger(named: trigger.name)?.name }
    return current.triggers.first { current.partIDs[.trigger($0.name)] == id }?.name
  }
}
