import Expressions
import Keys
import MVCC
import Operations
import Plan
import Schema
import SessionState
import Values

/// One kind of change of one table: what happens to each row before it is stored, in the order of PostgreSQL's `nodeModifyTable.c`.
final class RowOperation {
  /// A policy or a check option, compiled.
  struct Check: Sendable {
    fileprivate let subject: CheckedRow
    fileprivate let program: RowProgram.Compiled
    fileprivate let error: SQLError

    init(_ check: PhysicalCheck, of table: TableDescriptor) {
      subject = check.subject
      program = RowProgram.Compiled([check.condition], check.subqueries, behind: table.columns.count)
      error = check.error
    }
  }

  let kind: TriggerDescriptor.Operation
  let table: TableDescriptor
  let steps: RowSteps
  /// Those of `steps`. The actions of foreign keys tell two commands apart by their reactions, so it has copies of these.
  let reactions: [Reaction]
  /// Stores the rows that it has admitted, where a trigger is about to run a statement.
  var storeAdmitted: RowStoring?
  var returning: RowProgram?
  /// False for `ON CONFLICT DO UPDATE`.
  var mayChangePartition = true

  private let checks: [(subject: CheckedRow, program: RowProgram, error: SQLError)]
  private let isStored: Bool
  /// Set for the action of a foreign key, which runs as the table's owner.
  let actionOwner: RoleID?
  private let executor: Executor
  private let statement: WritingStatement

  /// - Parameter assigned: the columns that an update sets.
  init(
    _ kind: TriggerDescriptor.Operation, on table: TableDescriptor, assigned: [Int] = [], checks: [Check] = [],
    isAction: Bool = false, _ executor: Executor
  ) throws(SQLError) {
    self.kind = kind
    self.table = table
    self.executor = executor
    statement = try executor.writingStatement
    let wanted = RowSteps.Kind(
      operation: kind, assigned: assigned, firesTriggers: statement.firesTriggers,
      skipsStatementTriggers: statement.skipsStatementTriggers, isReplica: executor.settings.isReplica)
    steps = RowSteps.of(wanted, on: table, in: executor.catalog)
    reactions =
      steps.followsReferencedKeys
      ? steps.reactions.map { [steps] in
        $0.isOfReferencedKey ? Reaction($0.kind, on: table, besides: steps.disabled) : $0
      }
      : steps.reactions
    isStored = table.isStored
    if steps.generatesKeys, statement.generated == nil { statement.generated = GeneratedValues() }
    actionOwner = isAction ? table.access.owner : nil
    self.checks = checks.map { ($0.subject, RowProgram($0.program, executor), $0.error) }
  }

  // MARK: The statement

  /// Fires the `BEFORE` triggers of the statement, unless another of its parts has done so.
  func begin() async throws(SQLError) {
    guard let events = statementEvents, !events.hasBegun else { return }
    events.hasBegun = true
    for trigger in steps.triggers where trigger.timing == .before && !trigger.isForEachRow {
      // The trigger may wait for a transaction whose rows the statement must not see.
      try await executor.inTransaction().transaction?.takeSnapshot(for: .statement)
      let event = event(trigger, kind, RowChange(old: nil, new: nil))
      if try await statement.session.holds(event) { _ = try await statement.session.fire(event) }
    }
  }

  /// Queues the `AFTER` triggers of the statement, in place of those that an earlier part has queued.
  func end() async throws(SQLError) {
    guard let events = statementEvents else { return }
    events.round += 1
    for trigger in steps.triggers where trigger.timing == .after && !trigger.isForEachRow {
      let change = RowChange(old: nil, new: nil)
      guard try await statement.session.holds(event(trigger, kind, change)) else { continue }
      statement.queue.append(AfterEvent(Reaction(.trigger(trigger, kind), on: table), change, among: events))
    }
  }

  /// Nil where no trigger looks at the statement as a whole.
  var statementEvents: StatementEvents? {
    steps.hasStatementEvents ? statement.queue.events(of: kind, on: table.id) : nil
  }

  // MARK: One row

  /// Takes a row through triggers, generated columns, policies and constraints.
  /// - Parameter leave: deletes a row that moves, so that the triggers of its next partition do not find it.
  /// - Returns: what is to be stored; nil where a trigger skips the row.
  func admit(_ given: RowChange, leave: () async throws(SQLError) -> Void = {}) async throws(SQLError) -> RowChange? {
    precondition(
      (given.old == nil) == (kind == .insert) && (given.new == nil) == (kind == .delete), "a change of another kind")
    var change = given
    // The values whose domains are tested. A value has to pass before a trigger sees it.
    var tested = given.old
    if !steps.before.isEmpty || steps.movesInSteps {
      if isStored, let new = given.new {
        try await requireDomains(of: new, besides: exchange(&tested, with: new), areGenerated: false)
      }
      guard let fired = try await fireBefore(given, leave) else { return nil }
      change = fired
    }
    guard var new = change.new.take() else { return change }
    if isStored {
      try steps.constraints.generate(in: &new, executor.evaluation)
      if !mayChangePartition, let old = change.old { try requirePartition(of: old, for: new) }
      if !checks.isEmpty { try await require(change.old == nil ? .proposed : .updated, of: new, isWritten: false) }
      try steps.constraints.check(new, replacing: change.old, executor.evaluation)
      if steps.hasRoutineChecks {
        try await requireDomains(of: new, besides: tested, areGenerated: true)
        try await requireRoutineChecks(of: new)
      }
    }
    change.new = new
    return change
  }

  func changesPartition(_ change: RowChange) -> Bool {
    kind == .update && table.declaredPartitionPosition.map { !change.keeps([$0]) } == true
  }

  /// Whether a foreign key takes a change for a delete of the row that it refers to.
  func deletesReferenced(_ change: RowChange) -> Bool {
    reactions.contains { $0.action(for: change)?.isOnDelete == true && $0.concerns(change) }
  }

  var mayUpdateReferenced: Bool { kind == .update && steps.followsReferencedKeys }

  var mayDeleteReferenced: Bool {
    reactions.compactMap(\.referencedKey).contains { kind == .delete || $0.referencedPartition != nil }
  }

  /// The places of the reactions, in the order in which a row queues them.
  func reactionOrder(for change: RowChange) -> [Int] {
    reactions.count > 1 && changesPartition(change) ? steps.orderOfMoves : steps.order
  }

  /// The policies for a row that `ON CONFLICT` or MERGE has found.
  func requireChangeable(_ stored: Row) async throws(SQLError) {
    try await require(.stored, of: stored, isWritten: false)
  }

  var hasChecks: Bool { !checks.isEmpty }

  var hasCheckOptions: Bool { checks.contains { $0.error.state == .withCheckOptionViolation } }

  /// `WITH CHECK OPTION` comes behind the write, so a broken constraint is reported first.
  func requireCheckOptions(of written: Row) async throws(SQLError) {
    try await require(kind == .insert ? .inserted : .updated, of: written, isWritten: true)
  }

  private func require(_ subject: CheckedRow, of row: Row, isWritten: Bool) async throws(SQLError) {
    for check in checks where check.subject == subject && (check.error.state == .withCheckOptionViolation) == isWritten
    {
      if try await check.program.holds(for: row) { continue }
      var error = check.error
      if isWritten {
        error.detail = table.failingRow(row, executor.evaluation.settings)
        (error.schema, error.table) = (table.schema, table.name)
      }
      throw error
    }
  }

  private func fireBefore(_ given: RowChange, _ leave: () async throws(SQLError) -> Void) async throws(SQLError)
    -> RowChange?
  {
    var change = given
    let (evaluation, place) = (executor.evaluation, table.declaredPartitionPosition)
    if var new = change.new {
      for position in new.indices where table.columns[position].isGenerated && !table.columns[position].isHidden {
        new[position] = .null
      }
      if change.old == nil { try steps.constraints.route(&new, evaluation) }
      change.new = new
    }
    guard let fired = try await fire(steps.before, kind, change) else { return nil }
    guard let place, var new = fired.new, let old = fired.old, mayChangePartition else { return fired }
    new[place] = try steps.constraints.partition(of: new, evaluation)
    guard !new[place].isIdentical(to: old[place]) else { return fired }
    try steps.constraints.requireBounds(of: new, evaluation)
    guard try await fire(steps.beforeMoves, .delete, RowChange(old: old, new: nil)) != nil else { return nil }
    try await leave()
    try steps.constraints.requirePartition(of: new, replacing: old, evaluation)
    // As in PostgreSQL, the row has left its partition even if the next one does not take it.
    return RowChange(old: old, new: try await fire(steps.beforeMoves, .insert, RowChange(old: nil, new: new))?.new)
  }

  private func requirePartition(of old: Row, for new: Row) throws(SQLError) {
    guard let place = table.declaredPartitionPosition, !new[place].isIdentical(to: old[place]) else { return }
    throw SQLError(
      .featureNotSupported, "invalid ON UPDATE specification",
      detail: "The result tuple would appear in a different partition than the original tuple.")
  }

  private func fire(_ triggers: [TriggerDescriptor], _ operation: TriggerDescriptor.Operation, _ given: RowChange)
    async throws(SQLError) -> RowChange?
  {
    var change = given
    let place = operation == .insert ? table.declaredPartitionPosition : nil
    var hasLeft = false
    for trigger in triggers
    where trigger.operations.contains(operation) && trigger.applies(to: given.old ?? given.new, of: table) {
      if steps.disabled?.suppresses(trigger, for: given.old ?? given.new) == true { continue }
      let event = event(trigger, operation, change)
      guard try await statement.session.holds(event, beforeStatements: storeAdmitted) else { continue }
      guard var row = try await statement.session.fire(event, beforeStatements: storeAdmitted) else { return nil }
      if let place, row[place].isNull, let number = given.new?[place] {
        hasLeft = try !steps.constraints.partition(of: row, executor.evaluation).isIdentical(to: number)
        if hasLeft, table.trigger(named: trigger.name)?.isForEachRow == true {
          throw SQLError(
            .featureNotSupported,
            "moving row to another partition during a BEFORE FOR EACH ROW trigger is not supported")
        }
        row[place] = number
      }
      if change.new != nil { change.new = row }
    }
    guard hasLeft, let place, case .int2(let number)? = change.new?[place] else { return change }
    let name = executor.catalog.partitions(of: table).first { $0.partition?.number == number }?.name ?? table.name
    throw SQLError(.checkViolation, "new row for relation \"\(name)\" violates partition constraint").with(
      .outsidePartition)
  }

  private func event(_ trigger: TriggerDescriptor, _ operation: TriggerDescriptor.Operation, _ change: RowChange)
    -> TriggerEvent
  {
    var event = TriggerEvent(trigger, of: table, operation, change)
    event.actionOwner = actionOwner
    return event
  }

  /// - Parameter areGenerated: whether the generated columns have their values yet.
  private func requireDomains(of row: Row, besides tested: Row?, areGenerated: Bool) async throws(SQLError) {
    for (position, column) in table.columns.enumerated() where areGenerated || !column.isGenerated {
      guard let domain = column.domain, tested?[position].isIdentical(to: row[position]) != true else { continue }
      try domain.check(row[position], executor.evaluation)
      if domain.needsSession { try await executor.running(checksOf: table).require(domain, of: row[position]) }
    }
  }

  private func requireRoutineChecks(of row: Row) async throws(SQLError) {
    for check in table.orderedChecks {
      guard let condition = check.expression.conditionForSession else { continue }
      if case .bool(false) = try await executor.running(checksOf: table).value(ofStored: condition, row) {
        throw table.checkViolation(of: check, in: row, executor.evaluation.settings)
      }
    }
  }
}

extension TriggerDescriptor {
  /// Those that its `WHEN` calls.
  var functionsOfCondition: [TableID] { functions.filter { $0 != function } }
}

extension SQLState {
  fileprivate static let withCheckOptionViolation: SQLState = "44000"
}
