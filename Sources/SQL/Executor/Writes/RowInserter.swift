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

  private let plan: InsertPlan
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

  /// Fires the `BEFORE` triggers of the statement.
  init(_ plan: InsertPlan, _ executor: Executor, _ output: WriteOutput) async throws(SQLError) {
    let table = plan.table
    func returning(isUpdate: Bool) -> RowProgram? {
      var parameters = executor.evaluation.parameters
      if let mark = plan.updateMark { parameters[mark] = .bool(isUpdate) }
      return plan.returning.map {
        RowProgram($0.expressions, $0.subqueries, behind: table.columns.count, executor.with(parameters: parameters))
      }
    }
    let insert = try RowOperation(.insert, on: table, checks: plan.checks, executor)
    insert.returning = returning(isUpdate: false)
    var update: RowOperation?
    if case .update(let assignments, _) = plan.onConflict {
      update = try RowOperation(.update, on: table, assigned: assignments.map(\.column), checks: plan.checks, executor)
      update?.mayChangePartition = false
      update?.returning = plan.updateMark == nil ? insert.returning : returning(isUpdate: true)
    }
    let sources: [ColumnSource] =
      switch plan.source {
      case .values(let rows): table.hasRoutineDefaults ? Array(rows.joined()) : []
      case .query(_, let sources): sources
      }
    let statement = try executor.writingStatement
    let hasOtherCause = statement.isRowByRow || sources.contains(where: \.callsRoutine)
    isRowByRow = hasOtherCause || insert.steps.callsBetweenRows || update?.steps.callsBetweenRows == true
    let failsOnConflict = if case .fail = plan.onConflict { true } else { false }
    mayWaitForTriggers =
      insert.steps.callsOnlyTriggersBetweenRows && !hasOtherCause && failsOnConflict && !statement.hasParts
      && table.isStored
      && !insert.hasCheckOptions
    (self.plan, self.insert, self.update, self.output, self.executor) = (plan, insert, update, output, executor)
    try await insert.begin()
    try await update?.begin()
  }

  /// For COPY.
  /// - Parameter sources: of each row.
  package convenience init(into table: TableDescriptor, _ sources: [ColumnSource], _ executor: Executor)
    async throws(SQLError)
  {
    let plan = InsertPlan(table: table, source: .values([sources]), onConflict: .fail)
    try await self.init(plan, executor, WriteOutput("COPY", executor.limits))
  }

  /// Whether the session runs no function for its rows.
  package var runsNoFunction: Bool { !isRowByRow && insert.steps.isQuiet && update?.steps.isQuiet != false }

  /// Whether its rows also get the checks that a tablet makes by itself: a replica skips foreign keys.
  package var isQuiet: Bool { runsNoFunction && !executor.settings.isReplica }

  /// The rows that it has stored.
  package var count: Int { output.count }

  /// - Returns: nil where a trigger skips the row.
  package func admit(_ row: Row) async throws(SQLError) -> Row? {
    try await insert.admit(RowChange(old: nil, new: row))?.new
  }

  /// - Parameter storing: stores the earlier rows, where a trigger could see them.
  func admit(_ row: Row, storing: @escaping RowStoring) async throws(SQLError) -> Row? {
    insert.storeAdmitted = storing
    defer { insert.storeAdmitted = nil }
    return try await insert.admit(RowChange(old: nil, new: row))?.new
  }

  /// Stores rows that it has admitted.
  /// - Parameter areAll: whether the command has no others.
  package func store(_ rows: [Row], areAll: Bool = false) async throws(SQLError) {
    if rows.isEmpty { return }
    let writer = try await openWriter()
    writer.hasOneRow = areAll && rows.count == 1
    if let conflicts { return try await conflicts.store(rows) }
    for row in rows {
      writer.add(RowChange(old: nil, new: row), by: insert)
      if writer.isFull { try await writer.flush() }
    }
    try await writer.flush()
  }

  /// Queues the `AFTER` triggers of the statement.
  package func finish() async throws(SQLError) {
    try await update?.end()
    try await insert.end()
  }

  private func openWriter() async throws(SQLError) -> RowWriter {
    if let writer { return writer }
    let executor = try await executor.inTransaction()
    let operations = [insert] + (update.map { [$0] } ?? [])
    let writer = try RowWriter(
      operations, of: plan.table, output: output, holdsClaims: false, takesWindows: mayWaitForTriggers, executor)
    self.writer = writer
    guard let store = writer.store else { return writer }
    writer.changedKeys = try executor.writingStatement.changedKeys(in: plan.table.id, isNeeded: update != nil)
    if case .fail = plan.onConflict { return writer }
    conflicts = try ConflictResolver(plan, insert: insert, update: update, writer, store, executor)
    return writer
  }
}
