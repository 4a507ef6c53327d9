import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// `INSERT`. It writes rows as it reads them, so their number is not bounded by the gateway's memory.
final class InsertOperator: WriteOperator {
  private var compiled: CompiledInsert
  private let executor: Executor
  private let statement: WritingStatement
  private let output: WriteOutput
  private var inserter: RowInserter?
  private var maker: RowMaker?
  /// Rows that are made and not admitted yet.
  private var proposed: ArraySlice<Row> = []
  /// Rows that are admitted and not stored yet.
  private var window: [Row] = []
  private var values: ArraySlice<[ColumnSource]> = []
  private var query: (any Operator)?
  private var inputs: ArraySlice<Row> = []
  private var isFirstWindow = true
  private var isAtEnd = false
  private var load: TableLoad?
  private var loadedCount = 0
  private var activity: SessionActivity?

  private static let windowBytesMax = 4 << 20

  init(_ compiled: CompiledInsert, _ executor: Executor, _ output: WriteOutput) throws(SQLError) {
    self.compiled = compiled
    self.executor = executor
    self.output = output
    statement = try executor.writingStatement
  }

  deinit { activity?.begin(nil) }

  func advance() async throws(SQLError) -> Bool {
    let inserter = if let inserter { inserter } else { try await begin() }
    if isAtEnd {
      precondition(window.isEmpty && proposed.isEmpty, "an insert ends with rows that are not stored")
      if inserter.hasStatementEvents { try await inserter.finish() }
      return false
    }
    var failure: SQLError?
    do throws(SQLError) {
      isAtEnd = try await admit(by: inserter)
    } catch {
      guard error.isOfRow, load == nil else { throw error }
      failure = error
    }
    let rows = exchange(&window, with: [])
    // The rows before one that fails come first, and may fail first.
    if let failure {
      try await inserter.store(rows)
      throw failure
    }
    let areAll = isFirstWindow && isAtEnd
    if isFirstWindow {
      isFirstWindow = false
      if isAtEnd, compiled.fitsLeader, try await insertAtLeader(rows, inserter) { return false }
      if !isAtEnd { try await beginMany(inserter) }
    }
    if let load, !load.isOver {
      try await load.add(rows, ordinals: loadedCount...)
      loadedCount += rows.count
      if isAtEnd, !load.isOver { try await load.finish() }
      output.add(count: rows.count)
    } else {
      try await inserter.store(rows, areAll: areAll)
    }
    activity?.advance { [count = output.count] in $0.rowsWritten = count }
    return true
  }

  private func begin() async throws(SQLError) -> RowInserter {
    if !compiled.plan.subqueries.isEmpty, executor.settings.optimizes, !statement.hasParts {
      // The rule that computes early what is the same for all rows, so that a leader can take the statement.
      var plan = compiled.plan
      let results = try await executor.results(of: plan.subqueries.waitingForTheirRows)
      if case .values(let rows) = plan.source { plan.source = .values(rows.map { $0.map { $0.putting(results) } }) }
      plan.onConflict = plan.onConflict.mapped { $0.putting(results) }
      plan.subqueries = plan.subqueries.putting(results)
      compiled = CompiledInsert(plan)
    }
    let inserter = try await RowInserter(compiled, executor, output)
    self.inserter = inserter
    switch compiled.plan.source {
    case .values(let rows): values = rows[...]
    case .query(let source, let sources):
      let plan = compiled.plan
      if !inserter.isRowByRow, !statement.hasParts, plan.subqueries.isEmpty,
        plan.returning?.subqueries.isEmpty != false,
        plan.checks.allSatisfy(\.subqueries.isEmpty)
      {
        statement.soleDraws = sources.flatMap(\.sequences)
      }
      query = try await executor.open(source)
    }
    return inserter
  }

  /// Admits the rows of one window.
  /// - Returns: whether they are the last.
  private func admit(by inserter: RowInserter) async throws(SQLError) -> Bool {
    let rowsMax = inserter.isRowByRow && !inserter.mayWaitForTriggers ? 1 : executor.limits.queriedBatchRows
    var storing: RowStoring?
    if inserter.hasTriggersBefore {
      storing = { [self] () throws(SQLError) in
        if window.isEmpty { return }
        if exchange(&isFirstWindow, with: false) { try await beginMany(inserter) }
        try await inserter.store(exchange(&window, with: []))
      }
    }
    var (count, bytes) = (0, 0)
    while count < rowsMax, bytes < Self.windowBytesMax {
      guard let row = proposed.popFirst() else {
        // Reading on may run another part of the statement, which has to find these rows stored.
        if statement.hasParts, !window.isEmpty, inputs.isEmpty, query != nil { return false }
        // A trigger may read or move the sequence of a default.
        if values.isEmpty, query == nil { return true }
        guard try await propose(upTo: inserter.isRowByRow ? 1 : rowsMax - count) else { return true }
        continue
      }
      guard let admitted = try await inserter.admit(row, storing: storing) else { continue }
      window.append(admitted)
      (count, bytes) = (count + 1, bytes + admitted.sizeEstimate)
    }
    if try statement.endsTurn() { await Task.yield() }
    return proposed.isEmpty && values.isEmpty && query == nil
  }

  /// - Returns: false where the source has no more rows.
  private func propose(upTo count: Int) async throws(SQLError) -> Bool {
    let maker = self.maker ?? RowMaker(compiled.rows, executor)
    self.maker = maker
    guard case .query(_, let sources) = compiled.plan.source else {
      // A call may read what the defaults of the rows before it have drawn.
      let count = compiled.rows.hasOrderedCalls ? 1 : count
      // The slice keeps the indices of the whole list.
      proposed = try await maker.rows(values.prefix(count), areOfList: values.endIndex > 1)[...]
      values = values.dropFirst(count)
      return !proposed.isEmpty
    }
    if inputs.isEmpty {
      guard let rows = try await query?.nextRows() else {
        query = nil
        return false
      }
      inputs = rows[...]
    }
    proposed = try await maker.rows(from: Array(inputs.prefix(count)), sources)[...]
    inputs = inputs.dropFirst(count)
    return true
  }

  /// The rule that sends a whole statement to the leader of its tablet.
  private func insertAtLeader(_ rows: [Row], _ inserter: RowInserter) async throws(SQLError) -> Bool {
    guard !rows.isEmpty, !statement.hasParts, inserter.isQuiet else { return false }
    if executor.sequenceValues.draws.isRecording, compiled.plan.needsRecording { return false }
    let table = compiled.table
    var mutation = TableMutation(
      table: table.id, schemaVersion: table.version, mutation: .insert(rows: rows, onConflict: .fail),
      returning: compiled.plan.returning?.expressions.map { $0.foldConstants(executor.evaluation) })
    if compiled.hasStableChecks {
      try await statement.session.requireSettings(executor.settings, forChecksOf: table)
      mutation.session = executor.evaluation.session
    }
    guard let result = try await executor.result(atLeader: LeaderWrite(.change(mutation)), on: table) else {
      return false
    }
    try await output.append(result)
    return true
  }

  /// Shows the progress of a statement with many rows. The rule that fills an empty table in bulk applies here.
  private func beginMany(_ inserter: RowInserter) async throws(SQLError) {
    let plan = compiled.plan
    guard case .query = plan.source, let shown = executor.loadPermission?.activity else { return }
    if !shown.showsProgress {
      activity = shown
      shown.begin(WorkProgress(.copyFrom, table: plan.table.id))
    }
    guard inserter.isQuiet, case .fail = plan.onConflict, plan.returning == nil, plan.checks.isEmpty else { return }
    load = try await TableLoad(into: plan.table, try await executor.inTransaction())
  }
}

extension [PhysicalSubquery] {
  /// The same where those in VALUES need not run before the statement: each row can ask for its own.
  fileprivate var waitingForTheirRows: [PhysicalSubquery] {
    map { given in
      var subquery = given
      subquery.runsFirst = false
      if subquery.isOrderedCall { subquery.isPruned = true }
      return subquery
    }
  }
}

extension ColumnSource {
  fileprivate func putting(_ results: [Expression?]) -> ColumnSource {
    if case .value(let expression) = self { .value(expression.putting(results)) } else { self }
  }
}
