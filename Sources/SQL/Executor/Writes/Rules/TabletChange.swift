import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The rule that lets the tablets find, lock and change the rows of an UPDATE or a DELETE (`DirectChange`).
///
/// Where one tablet has the rows and nothing follows from them, its leader does everything in one request. Otherwise the tablets report their
/// changes, and the statement's `RowWriter` goes on from there.
final class TabletChange: @unchecked Sendable {
  // `@unchecked`: the transaction hands over the changes of several tablets one part at a time.

  /// What follows from the plan.
  final class Compiled: Sendable {
    fileprivate let search: RowSearch
    fileprivate let filter: Expression?
    /// Nil for a delete.
    fileprivate let assignments: [Assignment]?
    fileprivate let returning: [Expression]?
    fileprivate let hasStableChecks: Bool
    /// Whether entries of an index go or come with its rows.
    fileprivate let changesEntries: Bool
    /// Whether a unique or exclusion constraint can refuse the new values.
    fileprivate let mayBeRefused: Bool
    fileprivate let inlinesTriggers: Bool
    fileprivate let returnsSubqueries: Bool
    fileprivate let needsRecording: Bool

    /// Nil where an expression waits for a subquery.
    init?(_ direct: DirectChange, of change: PhysicalChange) {
      let expressions = (direct.assignments ?? []).map(\.value) + (direct.filter.map { [$0] } ?? [])
      if expressions.contains(where: { $0.hasPlaceholder() }) { return nil }
      search = RowSearch(direct.rows, of: change.table)
      filter = direct.filter
      assignments = direct.assignments
      returning = change.returning?.expressions
      hasStableChecks = change.table.hasStableChecks
      let assigned = direct.assignments?.map(\.column)
      changesEntries = change.table.indexes.contains { index in
        assigned?.contains(where: index.columnsUsed(of: change.table).contains) ?? true
      }
      mayBeRefused = assigned.map(change.table.hasUniqueColumn) ?? false
      needsRecording = change.needsRecording(direct)
      inlinesTriggers = direct.inlinesTriggers
      returnsSubqueries = change.returning?.subqueries.isEmpty == false
    }
  }

  private let compiled: Compiled
  private let operation: RowOperation
  /// False where the session runs a function or a subquery for the changed rows.
  private let mayUseLeader: Bool
  private var executor: Executor
  private var writer: RowWriter?

  /// The gateway works on so many changed rows at a time.
  private var rowsPerPart: Int { 5 * executor.limits.queriedBatchRows }

  /// - Returns: nil where the operator has to run.
  init?(_ compiled: Compiled, _ operation: RowOperation, _ executor: Executor) {
    if compiled.needsRecording, executor.sequenceValues.draws.isRecording { return nil }
    // The tablets would see what a trigger or a function of the statement has written.
    if let mark = executor.beginning,
      executor.transaction?.hasWritten(to: compiled.search.table.id, since: mark) == true
    {
      return nil
    }
    self.compiled = compiled
    self.operation = operation
    self.executor = executor
    mayUseLeader =
      (operation.steps.isQuiet || compiled.inlinesTriggers) && !executor.settings.isReplica
      && !compiled.returnsSubqueries
  }

  private var search: RowSearch { compiled.search }
  private var table: TableDescriptor { compiled.search.table }

  /// - Returns: false, with nothing done, where the operator has to run.
  func execute(_ output: WriteOutput) async throws(SQLError) -> Bool {
    let asksLeader = mayUseLeader && !compiled.changesEntries && search.fitsLeader(in: executor.transaction)
    var mutation: TableMutation?
    if let index = search.index {
      try executor.requireReadable(index.index)
      mutation = self.mutation(of: .points([]))
      if asksLeader, let mutation, let entries = try search.entries(of: index, executor.evaluation),
        try await runAtLeader(LeaderWrite(.change(mutation), keySource: entries), output)
      {
        return true
      }
    } else {
      mutation = try executor.selection(of: search.keys, in: table, isSearch: true).flatMap(self.mutation(of:))
      if asksLeader, let mutation, try await runAtLeader(LeaderWrite(.change(mutation)), output) { return true }
    }
    if executor.transaction == nil { executor = try await executor.inTransaction() }
    if let index = search.index, mutation != nil {
      mutation = try await executor.keys(of: index).flatMap(self.mutation(of:))
    }
    let writer = try RowWriter([operation], of: table, output: output, holdsClaims: true, executor)
    self.writer = writer
    if let mutation, try await !send(mutation, writer, output) { return false }
    // `keys(of:)` has counted the scan of an index.
    if search.index == nil, mutation != nil { executor.count(search.scan) }
    try await writer.finish()
    return true
  }

  /// Nil where no row can match.
  private func mutation(of keys: KeySelection) -> TableMutation? {
    let evaluation = executor.evaluation
    let filter = compiled.filter?.foldConstants(evaluation)
    if filter?.isNeverTrue == true { return nil }
    let assignments = compiled.assignments?.map {
      Assignment(column: $0.column, value: $0.value.foldConstants(evaluation))
    }
    var mutation = TableMutation(
      table: table.id, schemaVersion: table.version,
      mutation: assignments.map { .update(keys, filter: filter, $0) } ?? .delete(keys, filter: filter),
      returning: compiled.returning?.map { $0.foldConstants(evaluation) })
    mutation.hasFoundKeys = search.index != nil
    mutation.followsRows = true
    if compiled.hasStableChecks { mutation.session = evaluation.session }
    return mutation
  }

  private func runAtLeader(_ write: LeaderWrite, _ output: WriteOutput) async throws(SQLError) -> Bool {
    guard let result = try await executor.result(atLeader: write, on: table) else { return false }
    executor.count(search.scan)
    try await output.append(result)
    return true
  }

  private func send(_ given: TableMutation, _ writer: RowWriter, _ output: WriteOutput) async throws(SQLError) -> Bool {
    guard let store = writer.store else { return false }
    let mayBeRefused = compiled.mayBeRefused
    let isFew =
      if case .points(let keys) = given.keys(in: executor.catalog) { keys.count <= rowsPerPart } else { false }
    // The writer follows many rows while the tablets go on. It can neither roll back nor run a statement then.
    guard isFew || !mayBeRefused && mayUseLeader else { return false }
    var mutation = given
    mutation.schemaVersion = executor.version(of: table.id, planned: given.schemaVersion)
    mutation.returning = nil
    if mutation.needsCatalog { return false }
    mutation.wantsChanges =
      operation.returning != nil || !operation.reactions.isEmpty
      || operation.steps.hasTransitionTables || compiled.changesEntries
    var early: EarlyChanges?
    if mutation.wantsChanges, !isFew {
      early = EarlyChanges(rowCount: rowsPerPart) { changes throws(SQLError) in
        try await self.writer?.adopt(changes, of: self.operation, mayBeRefused: false)
      }
    }
    executor.counters?.countWrite()
    let mark = store.keyValues.mark()
    let result = try await store.keyValues.base.write(mutation, early: early, deadline: executor.deadline)
    guard mutation.wantsChanges else {
      output.add(count: result.affectedCount)
      return true
    }
    if mayBeRefused, try await !store.lockKeysIfFree(of: result.changes) {
      try await store.keyValues.rollback(to: mark)
      return false
    }
    do throws(SQLError) {
      for start in stride(from: 0, to: result.changes.count, by: rowsPerPart) {
        try await writer.adopt(
          Array(result.changes[start...].prefix(rowsPerPart)), of: operation, mayBeRefused: mayBeRefused)
      }
    } catch { throw await writer.firstError(before: error) }
    return true
  }
}
