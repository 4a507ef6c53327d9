import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// Takes proposed rows into a table, for INSERT and COPY.
package final class RowInserter: @unchecked Sendable {
  // `@unchecked`: it belongs to one statement. COPY admits rows while it stores others, but only where `isQuiet`: `admit` then changes
  // nothing.

  private let compiled: CompiledInsert
  private let insert: RowOperation
  /// Of `ON CONFLICT DO UPDATE`.
  private let update: RowOperation?
  private let output: WriteOutput
  private let executor: Executor
  private var writer: RowWriter?
  private var conflicts: ConflictResolver?
  /// Whether each row has to be stored before the next one is made.
  package let isRowByRow: Bool
  /// Whether that holds only where a `BEFORE` trigger runs a statement (`admit(_:storing:)`).
  let mayWaitForTriggers: Bool
  private let refusesRows: Bool

  /// Fires the `BEFORE` triggers of the statement.
  init(_ compiled: CompiledInsert, _ executor: Executor, _ output: WriteOutput) async throws(SQLError) {
    let table = compiled.table
    func returning(isUpdate: Bool) -> RowProgram? {
      guard let returning = compiled.returning else { return nil }
      guard let mark = compiled.plan.updateMark else { return RowProgram(returning, executor) }
      var parameters = executor.evaluation.parameters
      parameters[mark] = .bool(isUpdate)
      return RowProgram(returning, executor.with(parameters: parameters))
    }
    let insert = try RowOperation(.insert, on: table, checks: compiled.checks, executor)
    insert.returning = returning(isUpdate: false)
    var update: RowOperation?
    if let assigned = compiled.assigned {
      update = try RowOperation(.update, on: table, assigned: assigned, checks: compiled.checks, executor)
      update?.mayChangePartition = false
      update?.returning = compiled.plan.updateMark == nil ? insert.returning : returning(isUpdate: true)
    }
    let statement = try executor.writingStatement
    let hasOtherCause = statement.isRowByRow || compiled.callsRoutines
    isRowByRow = hasOtherCause || insert.steps.callsBetweenRows || update?.steps.callsBetweenRows == true
    mayWaitForTriggers =
      insert.steps.callsOnlyTriggersBetweenRows && !hasOtherCause && compiled.conflicts == nil && !statement.hasParts
      && table.isStored && !insert.hasCheckOptions
    refusesRows = executor.restoresBeforePlacing(table)
    self.compiled = compiled
    self.insert = insert
    self.update = update
    self.output = output
    self.executor = executor
    if insert.steps.hasStatementEvents { try await insert.begin() }
    if let update, update.steps.hasStatementEvents { try await update.begin() }
  }

  /// For COPY.
  /// - Parameter sources: of each row.
  package convenience init(into table: TableDescriptor, _ sources: [ColumnSource], _ executor: Executor)
    async throws(SQLError)
  {
    let plan = PhysicalInsert(table: table, source: .values([sources]), onConflict: .fail)
    try await self.init(CompiledInsert(plan), executor, WriteOutput("COPY", executor.limits))
  }

  /// Whether the session runs no function for its rows.
  package var runsNoFunction: Bool { !isRowByRow && insert.steps.isQuiet && update?.steps.isQuiet != false }

  /// Whether its rows also get the checks that a tablet makes by itself: a replica skips foreign keys.
  package var isQuiet: Bool { runsNoFunction && !executor.settings.isReplica }

  /// Whether `admit` fires triggers.
  var hasTriggersBefore: Bool { !insert.steps.before.isEmpty }

  /// The rows that it has stored.
  package var count: Int { output.count }

  /// - Returns: nil where a trigger skips the row.
  package func admit(_ row: Row) async throws(SQLError) -> Row? {
    if refusesRows { throw .restoreWithoutRegions(of: compiled.table) }
    return try await insert.admit(RowChange(old: nil, new: row))?.new
  }

  /// - Parameter storing: stores the earlier rows, where a trigger could see them.
  func admit(_ row: Row, storing: RowStoring?) async throws(SQLError) -> Row? {
    if refusesRows { throw .restoreWithoutRegions(of: compiled.table) }
    insert.storeAdmitted = storing
    defer { insert.storeAdmitted = nil }
    return try await insert.admit(RowChange(old: nil, new: row))?.new
  }

  /// Stores rows that it has admitted.
  /// - Parameter areAll: whether the command has no others.
  package func store(_ rows: [Row], areAll: Bool = false) async throws(SQLError) {
    if rows.isEmpty { return }
    precondition(!areAll || writer == nil, "a command has rows before all of its rows")
    let hasOneRow = areAll && rows.count == 1
    let writer =
      if let writer { writer } else {
        try openWriter(
          executor.transaction == nil ? try await executor.inTransaction() : executor, hasOneRow: hasOneRow)
      }
    if let conflicts {
      return try await conflicts.store(writer.hasPlacedInserts ? try await writer.placed(rows) : rows)
    }
    for row in rows {
      writer.add(RowChange(old: nil, new: row), by: insert)
      if writer.isFull { try await writer.flush() }
    }
    try await writer.flush()
  }

  var hasStatementEvents: Bool { insert.steps.hasStatementEvents || update?.steps.hasStatementEvents == true }

  /// Queues the `AFTER` triggers of the statement.
  package func finish() async throws(SQLError) {
    if let update, update.steps.hasStatementEvents { try await update.end() }
    if insert.steps.hasStatementEvents { try await insert.end() }
  }

  /// - Parameter executor: has a transaction.
  private func openWriter(_ executor: Executor, hasOneRow: Bool) throws(SQLError) -> RowWriter {
    let operations = update.map { [insert, $0] } ?? [insert]
    let writer = try RowWriter(
      operations, of: compiled.table, output: output, holdsClaims: false, takesWindows: mayWaitForTriggers, executor)
    self.writer = writer
    writer.hasOneRow = hasOneRow
    guard let store = writer.store else { return writer }
    let mayMeetRowTwice = update != nil && !hasOneRow
    writer.changedKeys = try executor.writingStatement.changedKeys(in: compiled.table.id, isNeeded: mayMeetRowTwice)
    guard let clause = compiled.conflicts else { return writer }
    writer.hasPlacedInserts = store.writes.isRegional
    conflicts = try ConflictResolver(clause, insert: insert, update: update, writer, store, executor)
    return writer
  }
}
