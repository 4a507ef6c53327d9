import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import Values

/// `UPDATE`, `DELETE` and `MERGE`.
///
/// A query finds the rows as of the statement's snapshot. For each, the operator chooses a clause, computes the new values and locks the
/// row. If another transaction has changed it since, the operator evaluates that one row again, with the rows that it was joined to.
final class ChangeOperator: WriteOperator {
  private struct Clause {
    enum Action {
      case nothing
      case insert(RowOperation, [ColumnSource])
      /// The second program leaves out the values that the search has computed.
      case update(RowOperation, AssignmentProgram, afterSearch: AssignmentProgram)
      case delete(RowOperation)
    }

    var match: MergeMatch
    var condition: RowProgram?
    var action: Action

    /// Nil where it changes no stored row.
    var strength: RowLockStrength? {
      switch action {
      case .update(let operation, _, _), .delete(let operation): operation.steps.strength
      case .nothing, .insert: nil
      }
    }
  }

  /// What the operator has once the search is open.
  private final class Run {
    let search: any Operator
    let clauses: [Clause]
    let maker: RowMaker
    let writer: RowWriter
    let locks: RowLocks?

    init(search: any Operator, clauses: [Clause], maker: RowMaker, writer: RowWriter, locks: RowLocks?) {
      self.search = search
      self.clauses = clauses
      self.maker = maker
      self.writer = writer
      self.locks = locks
    }
  }

  private let compiled: CompiledChange
  private var executor: Executor
  private let statement: WritingStatement
  private let output: WriteOutput
  private let columnCount: Int
  /// A column that is NULL only where MERGE has found no row of the table.
  private let keyColumn: Int?
  private var run: Run?
  /// The tests of changed rows, by the places of their conjuncts.
  private var rechecks: [[Int]: RowProgram] = [:]
  private var waiting: ArraySlice<Row> = []
  /// The keys that a join has yielded, of a view that is changed as a table is. Nil for any other relation.
  private var viewKeys: Set<[UInt8]>?

  init(_ compiled: CompiledChange, _ executor: Executor, _ output: WriteOutput) throws(SQLError) {
    self.compiled = compiled
    self.executor = executor
    self.output = output
    statement = try executor.writingStatement
    columnCount = compiled.table.columns.count
    keyColumn = compiled.plan.command == .merge ? compiled.table.keyPositions.first : nil
    if compiled.joinsLockedView { viewKeys = [] }
  }

  private var plan: PhysicalChange { _read { yield compiled.plan } }

  func advance() async throws(SQLError) -> Bool {
    if run == nil { run = try await begin() }
    guard let run else { return false }
    do throws(SQLError) {
      repeat {
        if waiting.isEmpty {
          if try statement.endsTurn() { await Task.yield() }
          guard let rows = try await run.search.nextRows() else {
            try await run.writer.finish()
            return false
          }
          waiting = rows[...]
        }
        try await change(waiting.removeFirst(), run)
        // Reading on may run another part of the statement, which has to find these rows written.
      } while !run.writer.isEmpty && !(waiting.isEmpty && statement.hasParts)
      try await run.writer.flush()
    } catch { throw await run.writer.firstError(before: error) }
    return true
  }

  // MARK: One row

  private func change(_ found: Row, _ run: Run) async throws(SQLError) {
    try Pace.checkCancellation()
    if viewKeys != nil, case .bytes(let key)? = found.first, viewKeys?.insert(key).inserted == false { return }
    var row = found
    var match = match(of: found)
    var (lockedAt, isNewer): (Int?, Bool) = (nil, false)
    while let clause = try await clause(for: row, match, run) {
      let old = row.count == columnCount ? row : Array(row[..<columnCount])
      let (operation, new): (RowOperation, Row?)
      switch clause.action {
      case .nothing: return
      case .insert(let insert, let sources):
        let proposed = try await run.maker.rows(from: [row], sources)[0]
        guard let admitted = try await insert.admit(RowChange(old: nil, new: proposed)) else { return }
        run.writer.add(admitted, by: insert, joined: row[columnCount..<plan.width])
        if run.writer.isFull { try await run.writer.flush() }
        return
      case .update(let update, let all, let rest):
        if update.hasChecks { try await update.requireChangeable(old) }
        var values = try await (lockedAt == nil ? rest : all).apply(to: old, seeing: row)
        if lockedAt == nil {
          for (offset, column) in plan.foundColumns.enumerated() { values[column] = row[plan.width + offset] }
        }
        (operation, new) = (update, values)
      case .delete(let delete):
        if delete.hasChecks { try await delete.requireChangeable(old) }
        (operation, new) = (delete, nil)
      }

      if lockedAt == nil, let locks = run.locks, let strength = clause.strength {
        let key = try plan.table.documentKey(for: old)
        let verb = plan.command == .merge ? "updated or deleted" : new == nil ? "deleted" : "updated"
        if run.writer.changedKeys?.hasChanged(key) == true { return try await refuseSecondChange(of: key, verb, run) }
        let changesKey = new != nil && run.writer.store?.writes.changesKey(RowChange(old: old, new: new)) == true
        let current = try await locks.row(at: key, strength, changesKey: changesKey) {
          await self.keys(ahead: $0, lockedFor: strength, run)
        }
        lockedAt = run.writer.foreignWriteCount
        if current?.isStill(old) != true {
          if try await isChangedByTrigger(key, now: current, run) { throw .changedByTrigger(verb) }
          row.replaceSubrange(..<columnCount, with: current?.row ?? Row(nulls: columnCount))
          isNewer = true
          // A row without a partner in the source stays without one.
          if match == .target, current == nil { return }
          if match == .target { continue }
          if current != nil, try await recheck(of: row, foundAs: found).holds(for: row) { continue }
          if current != nil, let mark = plan.sourceMark, try await program(plan.visibility).holds(for: row) {
            // The two rows are no partners any more, so each takes a clause of its own.
            waiting.insert(Row(nulls: columnCount) + row[columnCount...], at: waiting.startIndex)
            row.replaceSubrange(columnCount..<plan.width, with: Row(nulls: plan.width - columnCount))
            precondition(row[mark].isNull, "the mark of the source is no column of the source")
            match = .target
          } else {
            match = .source
          }
          continue
        }
      }
      precondition(lockedAt != nil || run.locks == nil, "a stored row is changed without its lock")
      return try await run.writer.change(
        RowChange(old: old, new: new), by: operation, lockedAt: lockedAt ?? 0, isNewer: isNewer,
        joined: row[columnCount..<plan.width])
    }
  }

  /// The conditions that a row has to meet again after another transaction has changed it.
  private func recheck(of row: Row, foundAs found: Row) -> RowProgram {
    let conjuncts = plan.conditions.flatMap(\.conjuncts)
    let places = conjuncts.indices.filter { place in
      plan.subqueries.columns(deciding: conjuncts[place])?.contains {
        $0 < columnCount && !row[$0].isIdentical(to: found[$0])
      } ?? true
    }
    let test = rechecks[places] ?? program(places.map { conjuncts[$0] })
    rechecks[places] = test
    return test
  }

  private func match(of row: Row) -> MergeMatch {
    guard let keyColumn else { return .both }
    if row[keyColumn].isNull { return .source }
    return plan.sourceMark.map { row[$0].isNull } == true ? .target : .both
  }

  private func clause(for row: Row, _ match: MergeMatch, _ run: Run) async throws(SQLError) -> Clause? {
    for clause in run.clauses where clause.match == match {
      if try await clause.condition?.holds(for: row) ?? true { return clause }
    }
    return nil
  }

  /// Of several partners of a row, UPDATE and DELETE take the first. PostgreSQL follows a row that another transaction has changed to its
  /// newest version, and so notices a function's write to it.
  private func refuseSecondChange(of key: [UInt8], _ verb: String, _ run: Run) async throws(SQLError) {
    if let written = run.writer.changedKeys?.followed[key], run.writer.foreignWriteCount > 0 {
      try await run.writer.flush()
      let current = try await run.writer.store?.keyValues.get([key], in: plan.table)[key]
      if current?.isIdentical(to: written) == false { throw .changedByTrigger(verb) }
    }
    guard plan.command == .merge else { return }
    throw SQLError(
      .cardinalityViolation, "MERGE command cannot affect row a second time",
      hint: "Ensure that not more than one source row matches any one target row.")
  }

  private func isChangedByTrigger(_ key: [UInt8], now current: LockedRow?, _ run: Run) async throws(SQLError) -> Bool {
    if current?.version == .own { return true }
    guard run.writer.foreignWriteCount > 0, current == nil, let store = run.writer.store else { return false }
    // A read of the snapshot shows the transaction's own delete, and no other.
    return try await store.keyValues.get([key], in: plan.table)[key] == nil
  }

  /// The keys of the next rows that will be locked so, as far as that is known without an effect.
  private func keys(ahead count: Int, lockedFor strength: RowLockStrength, _ run: Run) async -> [[UInt8]] {
    let conditions = plan.clauses.compactMap(\.condition)
    if !conditions.isEmpty,
      statement.isRowByRow || conditions.contains(where: \.isVolatile) || plan.subqueries.contains(where: \.hasEffects)
    {
      return []
    }
    var (keys, bytes): ([[UInt8]], Int) = ([], 0)
    for row in waiting.prefix(count) where match(of: row) != .source && bytes < RowLocks.aheadBytesMax {
      let old = Array(row[..<columnCount])
      guard let clause = try? await clause(for: row, match(of: row), run), clause.strength == strength,
        let key = try? plan.table.documentKey(for: old), run.writer.changedKeys?.hasChanged(key) != true
      else { continue }
      keys.append(key)
      bytes += old.sizeEstimate
    }
    return keys
  }

  // MARK: The beginning

  /// - Returns: nil where the tablets have made the change.
  private func begin() async throws(SQLError) -> Run? {
    var operations = try self.operations()
    for operation in operations where operation.steps.hasStatementEvents { try await operation.begin() }
    if !plan.fixedValues.isEmpty {
      executor = try await executor.withFixedValues(of: plan)
      operations = try self.operations()
    }
    let results = plan.subqueries.isEmpty ? nil : try await assignedSubqueries()
    var direct = compiled.direct
    if let results, var own = plan.direct {
      own.assignments = own.assignments?.putting(results)
      direct = TabletChange.Compiled(own, of: plan)
    }
    if !statement.hasParts, let direct, let first = operations.first,
      let change = TabletChange(direct, first, executor),
      try await change.execute(output)
    {
      return nil
    }
    var programs = compiled.clauses
    for place in programs.indices {
      guard let results, case .update(let own) = plan.clauses[place].action else { continue }
      var clause = plan.clauses[place]
      clause.action = .update(own.putting(results))
      programs[place] = CompiledChange.Clause(clause, of: plan)
    }
    if executor.transaction == nil {
      executor = try await executor.inTransaction()
      operations = try self.operations()
    }
    // The lock must find the rows that the search has found, to notice one that has moved since.
    try await executor.transaction?.takeSnapshot(for: .statement)
    let table = plan.table
    let writer = try RowWriter(operations, of: table, output: output, holdsClaims: true, executor)
    writer.isOfMerge = plan.command == .merge
    if table.isStored {
      let mayMove = table.hasKeyColumn(among: plan.assignments) || operations.contains(where: \.steps.callsBetweenRows)
      writer.changedKeys = statement.changedKeys(in: table.id, isNeeded: plan.isJoined || mayMove)
    }
    return Run(
      search: try await executor.open(plan.search),
      clauses: zip(plan.clauses, programs).map { clause(of: $0, $1, operations) },
      maker: RowMaker(compiled.rows, executor),
      writer: writer, locks: writer.store.map { RowLocks($0, writer, executor) })
  }

  /// One for each kind of change, in the order in which their statement triggers fire.
  private func operations() throws(SQLError) -> [RowOperation] {
    var operations: [RowOperation] = []
    for kind in compiled.kinds {
      let operation = try RowOperation(
        kind.operation, on: compiled.table, assigned: kind.assigned, checks: kind.checks, executor)
      operation.returning = compiled.returning.map { RowProgram($0, executor) }
      operations.append(operation)
    }
    return operations
  }

  private func clause(
    of planned: PhysicalChange.Clause, _ programs: CompiledChange.Clause, _ operations: [RowOperation]
  )
    -> Clause
  {
    var clause = Clause(
      match: planned.match, condition: programs.condition.map { RowProgram($0, executor) }, action: .nothing)
    guard let operation = operations.first(where: { $0.kind == planned.action.operation }) else { return clause }
    switch planned.action {
    case .nothing: break
    case .insert(let sources): clause.action = .insert(operation, sources)
    case .delete: clause.action = .delete(operation)
    case .update:
      guard let (all, rest) = programs.assignments else { preconditionFailure("an update has no assignments") }
      let whole = AssignmentProgram(all, executor)
      clause.action = .update(operation, whole, afterSearch: rest === all ? whole : AssignmentProgram(rest, executor))
    }
    return clause
  }

  private func program(_ expressions: [Expression]) -> RowProgram {
    RowProgram(expressions, plan.subqueries, behind: plan.width, executor)
  }

  /// Computes the subqueries of the assignments that are the same for all rows, so that the tablets can make the change.
  private func assignedSubqueries() async throws(SQLError) -> [Expression?] {
    let assigned = plan.subqueries.asked(by: (plan.direct?.assignments ?? []).map(\.value))
    var wanted = plan.subqueries
    for number in wanted.indices where !assigned.contains(number) { wanted[number].isPruned = true }
    return try await executor.results(of: wanted)
  }
}
