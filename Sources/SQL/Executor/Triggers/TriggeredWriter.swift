import Expressions
import Keys
import MVCC
import Plan
import Schema
import Values

/// Writes rows for a statement that may fire triggers.
///
/// Without `BEFORE` and `INSTEAD OF` triggers for rows, a write stays one mutation, which reports its rows to the queue. With them,
/// the writer locks the rows and then writes one after the other, so that each firing sees the rows before it.
struct TriggeredWriter: Sendable {
  let executor: Executor
  let queue: TriggerQueue

  /// Fires the `BEFORE` triggers of a statement, also if it finds no row.
  func begin(_ body: StatementPlan.Body) async throws(SQLError) {
    switch body {
    case .insert(let plan):
      try await queue.begin(.insert, on: plan.table)
      guard case .update(let assignments, _) = plan.onConflict else { return }
      try await queue.begin(.update, on: plan.table, assigned: assignments.map(\.column))
    case .update(let plan): try await queue.begin(.update, on: plan.table, assigned: plan.assignments.map(\.column))
    case .delete(let plan): try await queue.begin(.delete, on: plan.table)
    case .joinedWrite(let plan):
      try await queue.begin(plan.assigned == nil ? .delete : .update, on: plan.table, assigned: plan.assigned ?? [])
    default: break
    }
  }

  // MARK: - UPDATE and DELETE

  func mutate(_ mutation: TableMutation) async throws(SQLError) -> MutationResult {
    let version = executor.version(of: mutation.table, planned: mutation.schemaVersion)
    guard let table = executor.catalog.table(mutation.table, version: version) else {
      throw SQLError(
        .serializationFailure, "a table was changed during the statement", hint: "Run the statement again.")
    }
    let (selection, filter, assignments): (KeySelection, Expression?, [Assignment]?)
    switch mutation.mutation {
    case .update(let keys, let condition, let own): (selection, filter, assignments) = (keys, condition, own)
    case .delete(let keys, let condition): (selection, filter, assignments) = (keys, condition, nil)
    case .insert(let rows, let onConflict):
      guard takesPart(in: table) else { return try await send(mutation, queue.write(.insert, on: table)) }
      let plan = InsertPlan(table: table, source: .values([]), onConflict: onConflict, returning: mutation.returning)
      let outcome = try await insert(rows, plan)
      return MutationResult(affectedCount: outcome.affectedCount, returned: outcome.returned)
    }
    var prepared = queue.write(
      assignments == nil ? .delete : .update, on: table, assigned: assignments?.map(\.column) ?? [])
    prepared.postponeAction = mutation.postponeAction
    let write = prepared
    try await queue.begin(write.operation, on: table, assigned: write.assigned)
    guard write.isRowByRow else { return try await send(mutation, write) }
    let keepsKeys = assignments.map { !table.hasKeyColumn(among: $0) } ?? false
    let whole = table.columns.enumerated().map { Expression.column($0, $1.type) }
    let read = TableRead(
      table: table.id, schemaVersion: table.version, selection: selection,
      pipeline: RowPipeline(filter: filter, output: .rows(projection: whole, limit: nil)), isOrdered: false)
    var found = RowKeeper("A write with triggers", executor.limits)
    let batches = try await executor.read(
      read, locking: RowLocking(strength: keepsKeys ? .noKeyUpdate : .update, policy: .wait))
    while let batch = try await batches.next() { try await found.append(batch) }
    let rows = try await found.finish().cursor
    let change = try assignments.map { own throws(SQLError) in try RowAssignments(own, columnCount: whole.count) }
    var outcome = WriteOutcome(.none)
    try await changingRows(of: table) { () throws(SQLError) in
      while let batch = try await rows.next() {
        for old in batch {
          let new = try change?.apply(to: old, seeing: old, executor.evaluation)
          try add(try await execute(RowChange(old: old, new: new), write), returning: mutation.returning, to: &outcome)
        }
      }
    }
    return MutationResult(affectedCount: outcome.affectedCount, returned: outcome.returned)
  }

  /// `UPDATE … FROM`, `DELETE … USING`, and either for a view.
  func write(_ found: FoundWrites) async throws(SQLError) -> WriteOutcome {
    let plan = found.plan
    var write = queue.write(plan.assigned == nil ? .delete : .update, on: plan.table, assigned: plan.assigned ?? [])
    try await queue.begin(write.operation, on: plan.table, assigned: write.assigned)
    write.checks = plan.checks
    let count = plan.table.columns.count
    var outcome = WriteOutcome(.none)
    try await changingRows(of: plan.table) { () throws(SQLError) in
      for row in found.rows {
        let new = plan.assigned.map { _ in Array(plan.updated(row).prefix(count)) }
        let written = try await execute(RowChange(old: Array(row.prefix(count)), new: new), write)
        try add(written.map { $0 + row.dropFirst(count) }, returning: plan.returning, to: &outcome)
      }
    }
    return outcome
  }

  // MARK: - INSERT

  /// Whether writes to a table differ from those of a statement without triggers.
  func takesPart(in table: TableDescriptor) -> Bool {
    queue.isReplica || !table.triggers.isEmpty || table.hasRoutineChecks
      || executor.catalog.hasPartitionTriggers(table)
  }

  func insert(_ rows: [Row], _ plan: InsertPlan) async throws(SQLError) -> WriteOutcome {
    let write = queue.write(.insert, on: plan.table)
    try await queue.begin(.insert, on: plan.table)
    if !write.isRowByRow, plan.table.isStored { return try await store(rows, plan, write) }
    let maker = RowMaker(table: plan.table, evaluation: executor.evaluation)
    var outcome = WriteOutcome(.none)
    try await deferringOwnKeys(of: plan.table) { () throws(SQLError) in
      for given in rows {
        guard let row = try await fireBefore(RowChange(old: nil, new: given), write) else { continue }
        guard plan.table.isStored else {
          try add(row, returning: plan.returning, to: &outcome)
          continue
        }
        try maker.check(row)
        if write.checksReadTable { try await requireRoutineChecks(of: [RowChange(old: nil, new: row)], in: plan.table) }
        let part = try await store([row], plan, write)
        outcome.affectedCount += part.affectedCount
        outcome.returned += part.returned
      }
    }
    return outcome
  }

  private func store(_ rows: [Row], _ plan: InsertPlan, _ write: TriggerQueue.Write) async throws(SQLError)
    -> WriteOutcome
  {
    try await executor.require(plan.checks, .proposed, of: rows)
    guard case .fail = plan.onConflict, plan.updateMark == nil else {
      // A row that meets a conflict is never written, and has to keep the rules all the same.
      if plan.table.hasRoutineChecks, !write.checksReadTable {
        try await requireRoutineChecks(of: rows.map { RowChange(old: nil, new: $0) }, in: plan.table)
      }
      return try await executor.insert(rows, plan, plan.onConflict.mapped { $0.foldConstants(executor.evaluation) })
    }
    let returning = plan.returning?.map { $0.foldConstants(executor.evaluation) }
    return WriteOutcome(try await send(mutation(.insert(rows: rows, onConflict: .fail), plan.table, returning), write))
  }

  /// Writes what `ON CONFLICT` has decided. Where that fails, the caller rolls it back and may try again.
  func write(_ resolution: ConflictResolution, _ plan: InsertPlan) async throws(SQLError) -> WriteOutcome {
    let (table, mark) = (plan.table, queue.mark)
    var written = resolution.inserted
    func writeAll() async throws(SQLError) {
      if case .update(let assignments, _) = plan.onConflict {
        var write = queue.write(.update, on: table, assigned: assignments.map(\.column))
        write.checks = plan.checks
        for (position, new) in resolution.updated {
          let change = RowChange(old: resolution.replaced[position], new: new)
          if let row = try await execute(change, write) { written.append((position, row)) }
        }
      }
      if !resolution.inserted.isEmpty {
        let insert = mutation(.insert(rows: resolution.inserted.map(\.row), onConflict: .fail), table)
        _ = try await send(insert, queue.write(.insert, on: table))
      }
    }
    do throws(SQLError) {
      // With `BEFORE INSERT` triggers the rows come one by one, and the caller defers the keys.
      if resolution.updated.isEmpty || resolution.updated.count + written.count == 1 {
        try await writeAll()
      } else {
        try await deferringOwnKeys(of: table, writeAll)
      }
    } catch {
      queue.rollBack(to: mark)
      throw error
    }
    var outcome = WriteOutcome(.none)
    for (position, row) in written.sorted(by: { $0.position < $1.position }) {
      var parameters = executor.evaluation.parameters
      if let mark = plan.updateMark { parameters[mark] = .bool(resolution.replaced[position] != nil) }
      let context = executor.evaluation.with(parameters: parameters)
      try add(row, returning: plan.returning?.map { $0.foldConstants(context) }, to: &outcome)
      let key = try table.documentKey(for: row)
      executor.commonRows.outermost.earlierWrites.withLock { $0.rows[key] = .fail(ConflictResolution.secondUpdate) }
    }
    return outcome
  }

  // MARK: - One row

  /// - Returns: the row that is to be written, or for a delete the old one; nil where a trigger skips it.
  private func fireBefore(_ given: RowChange, _ write: TriggerQueue.Write) async throws(SQLError) -> Row? {
    var change = given
    let columns = write.table.columns
    for position in columns.indices where columns[position].isGenerated && !columns[position].isHidden {
      change.new?[position] = .null
    }
    for trigger in write.before where trigger.applies(to: given.old ?? given.new, of: write.table) {
      guard try await queue.runner.holds(write.event(trigger, change)) else { continue }
      guard let row = try await queue.runner.fire(write.event(trigger, change)) else { return nil }
      if change.new != nil { change.new = row }
    }
    guard var new = change.new else { return change.old }
    for (position, column) in columns.enumerated() {
      guard case .generated(let value, _)? = column.defaultValue else { continue }
      new[position] = try value.evaluate(row: new, executor.evaluation)
    }
    if let place = write.table.partitionPosition, let old = given.new?[place], !old.isIdentical(to: new[place]) {
      throw SQLError(
        .featureNotSupported, "moving row to another partition during a BEFORE FOR EACH ROW trigger is not supported")
    }
    return new
  }

  /// Updates or deletes a row that is locked.
  /// - Returns: as `fireBefore` does.
  private func execute(_ change: RowChange, _ write: TriggerQueue.Write) async throws(SQLError) -> Row? {
    guard let old = change.old, var row = try await fireBefore(change, write) else { return nil }
    let table = write.table
    guard table.isStored else { return row }
    let key = KeySelection.points([try table.documentKey(for: old)])
    if write.moves(old, row) {
      let leaving = write.step(ofMove: .delete)
      guard try await fireBefore(RowChange(old: old, new: nil), leaving) != nil else { return nil }
      guard let arrived = try await fireBefore(RowChange(old: nil, new: row), write.step(ofMove: .insert)) else {
        // As in PostgreSQL, it has left its partition by now.
        _ = try await send(mutation(.delete(key, filter: nil), table), leaving)
        return nil
      }
      row = arrived
    }
    try await executor.require(write.checks, .updated, of: [row])
    if write.checksReadTable { try await requireRoutineChecks(of: [RowChange(old: old, new: row)], in: table) }
    let assignments = row.indices.filter { !row[$0].isIdentical(to: old[$0]) }.map {
      Assignment(column: $0, value: .constant(row[$0], table.columns[$0].type))
    }
    var own = mutation(change.new == nil ? .delete(key, filter: nil) : .update(key, filter: nil, assignments), table)
    own.wantsChanges = true
    let stored = try await send(own, write).changes.first?.old
    // The action of a key to the table itself may have followed an earlier row of the statement.
    let followers = table.foreignKeys.filter { $0.referencedTable == table.id && $0.onUpdate != .noAction }
      .flatMap(\.columns)
    guard let stored, old.indices.allSatisfy({ stored[$0].isIdentical(to: old[$0]) || followers.contains($0) }) else {
      // The action of a foreign key may have deleted it.
      if stored == nil, table.foreignKeys.contains(where: { $0.onDelete == .cascade }), change.new == nil { return nil }
      throw SQLError(
        "27000",
        "tuple to be \(change.new == nil ? "deleted" : "updated") was already modified by an operation triggered by the current command",
        hint: "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.")
    }
    return row
  }

  private func add(_ row: Row?, returning: [Expression]?, to outcome: inout WriteOutcome) throws(SQLError) {
    guard let row else { return }
    outcome.affectedCount += 1
    guard let returning else { return }
    outcome.returned.append(
      try returning.map { value throws(SQLError) in try value.evaluate(row: row, executor.evaluation) })
  }

  // MARK: - Sending

  private func mutation(_ change: Mutation, _ table: TableDescriptor, _ returning: [Expression]? = nil) -> TableMutation
  {
    TableMutation(table: table.id, schemaVersion: table.version, mutation: change, returning: returning)
  }

  /// Executes a mutation whose `BEFORE` triggers have fired, and queues those that come after it.
  private func send(_ given: TableMutation, _ write: TriggerQueue.Write) async throws(SQLError) -> MutationResult {
    var mutation = given
    let isChecked = write.operation != .delete && !write.checksReadTable && write.table.hasRoutineChecks
    mutation.wantsChanges =
      given.wantsChanges || !write.after.isEmpty || !write.ofMoves.isEmpty || write.keepsRows || isChecked
    mutation.skipsForeignKeys = queue.isReplica
    mutation.actionWriter = { action async throws(SQLError) in try await self.mutate(action) }
    if queue.postponesActions(on: given.table) { mutation.postponeAction = { queue.postpone($0, on: given.table) } }
    if let postpone = write.postponeAction { (mutation.postponeAction, mutation.isAction) = (postpone, true) }
    let mark = queue.mark
    let result = try await executor.mutateWithoutTriggers(mutation)
    if isChecked { try await requireRoutineChecks(of: result.changes, in: write.table) }
    if !result.changes.isEmpty { try await queue.add(result.changes, of: write, at: mark) }
    return result
  }

  private func requireRoutineChecks(of changes: [RowChange], in table: TableDescriptor) async throws(SQLError) {
    for (position, column) in table.columns.enumerated() {
      guard let domain = column.domain, domain.needsSession else { continue }
      for change in changes {
        guard let value = change.new?[position], change.old?[position].isIdentical(to: value) != true else { continue }
        try await executor.require(domain, of: value)
      }
    }
    let rows = changes.compactMap(\.new)
    for check in table.orderedChecks {
      guard let condition = check.expression.conditionForSession else { continue }
      for row in rows {
        if case .bool(false) = try await executor.value(ofStored: condition, row) {
          throw table.checkViolation(of: check, in: row, executor.evaluation.settings)
        }
      }
    }
  }

  /// As in PostgreSQL, the actions of foreign keys follow the last row: until then its triggers see the rows as they were.
  private func changingRows(of table: TableDescriptor, _ body: () async throws(SQLError) -> Void) async throws(SQLError)
  {
    try await deferringOwnKeys(of: table) { () throws(SQLError) in
      guard executor.transaction != nil, queue.beginPostponingActions(on: table.id) else { return try await body() }
      do throws(SQLError) { try await body() } catch {
        _ = queue.endPostponingActions(on: table.id)
        throw error
      }
      let keys = table.foreignKeys.filter { $0.referencedTable == table.id && !$0.deferral.isDeferrable }
      try await executor.runPostponedActions(
        on: [table.id], deferred: keys.map { DeferrableConstraint(table: table.id, name: $0.name) })
    }
  }

  /// Rows of one statement may refer to each other, so a table's keys to itself are checked after the last row.
  /// - Parameter assigned: of an update. A row may take the key that another one gives up, so the keys to these columns wait, too.
  func deferringOwnKeys(of table: TableDescriptor, assigned: [Int] = [], _ body: () async throws(SQLError) -> Void)
    async throws(SQLError)
  {
    var all = table.foreignKeys.filter { $0.referencedTable == table.id }.map { (table: table, key: $0) }
    if !assigned.isEmpty {
      all += executor.catalog.foreignKeys(to: table, besides: [table.id]).filter {
        $0.key.referencedColumns.contains(where: assigned.contains)
      }
    }
    let keys = all.filter { !$0.key.deferral.isDeferrable }.map {
      DeferrableConstraint(table: $0.table.id, name: $0.key.name)
    }
    guard !keys.isEmpty, let transaction = executor.transaction, queue.beginDeferringKeys(to: table.id) else {
      return try await body()
    }
    defer { queue.endDeferringKeys(to: table.id) }
    transaction.setConstraints(keys, isDeferred: true)
    do throws(SQLError) { try await body() } catch {
      transaction.setConstraints(keys, isDeferred: false)
      throw error
    }
    transaction.setConstraints(keys, isDeferred: false)
    try await transaction.checkConstraints(deadline: executor.deadline)
  }
}
