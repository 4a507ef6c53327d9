import Expressions
import Keys
import Plan
import Schema
import Values

extension Executor {
  /// How often a statement looks again because rows had changed before it could lock them.
  private static let attemptsMax = 100
  private static let spareCandidates = 32

  /// The rows of a query, with those of some of its relations locked.
  ///
  /// A tablet alone cannot test the condition of a join again. So where a row is not what the query saw when its lock is
  /// there, the whole query runs again on a newer snapshot, and keeps the locks that it has.
  /// - Parameter target: the table whose columns come first, if later runs must not add rows of it.
  func openLocked(_ bound: SelectPlan, keepingRowsOf target: TableDescriptor? = nil) async throws(SQLError)
    -> any RowCursor
  {
    guard let transaction else { throw SQLError(.internalError, "row locks without a transaction") }
    let clause = RowLimit(of: bound.subqueries.contains(where: \.runsFirst) ? try await resolved(bound) : bound)
    let slice = try Slice(clause, evaluation)
    let (limit, offset) = (slice.limit, slice.offset)
    guard case .plain(let output) = bound.shape else { throw SQLError(.internalError, "locks of grouped rows") }
    var plan = bound
    plan.joinLocks = []
    plan.visibleCount = output.count
    // Rows that are skipped make room for others, so it reads further candidates, and many more if these are too few.
    let skips = bound.joinLocks.contains { $0.locking.policy == .skipLocked }
    let wanted =
      skips ? limit.map { $0.addingReportingOverflow(offset) }.map { $0.overflow ? .max : $0.partialValue } : nil
    var candidatesMax = wanted.flatMap { $0 > Int32.max || bound.isVolatile ? nil : $0 + Self.spareCandidates }
    // The query runs its functions again with each attempt.
    let mark = plan.subqueries.contains { $0.routineCall != nil } ? transaction.mark() : nil
    var earlier: [Row]?
    for _ in 0..<Self.attemptsMax {
      if skips { (plan.limit, plan.offset) = (candidatesMax.map { .constant(.int8(Int64($0)), .int8) }, nil) }
      var rows = try await all(of: try await open(plan), "A query that locks rows")
      if let target {
        if let earlier { rows = try target.rows(rows, withKeysOf: earlier) }
        earlier = rows
      }
      if let locked = try await lock(rows, bound.joinLocks, wanted: wanted) {
        if rows.count == candidatesMax, locked.count != wanted {
          candidatesMax = 16 * rows.count
          continue
        }
        let cursor = ListCursor(locked)
        return slicing(
          cursor, offset: skips ? offset : 0, limit: skips ? limit : nil, visibleCount: bound.visibleCount)
      }
      if let mark { try await transaction.rollback(to: mark) }
      transaction.beginStatement()
    }
    throw SQLError(
      .serializationFailure, "could not serialize access due to concurrent update",
      hint: "Run the transaction again.")
  }

  /// - Parameter wanted: how many are enough; nil for all.
  /// - Returns: nil where a row is another one by now.
  private func lock(_ rows: [Row], _ locks: [JoinLock], wanted: Int?) async throws(SQLError) -> [Row]? {
    guard let wanted else { return try await lockAll(rows, locks) }
    var locked: [Row] = []
    var next = 0
    while locked.count < wanted, next < rows.count {
      let end = min(rows.count, next + wanted - locked.count)
      guard let some = try await lockAll(Array(rows[next..<end]), locks) else { return nil }
      locked += some
      next = end
    }
    return locked
  }

  func lockAll(_ rows: [Row], _ locks: [JoinLock]) async throws(SQLError) -> [Row]? {
    var left = rows
    for lock in locks where !left.isEmpty {
      let table = lock.table
      let range = lock.offset..<lock.offset + table.columns.count
      var seen: [[UInt8]: Row] = [:]
      var keys: [[UInt8]] = []
      for row in left {
        let own = Array(row[range])
        if lock.isOfMerge, own[table.keyPositions[0]].isNull { continue }
        let key = try table.documentKey(for: own)
        keys.append(key)
        guard seen.updateValue(own, forKey: key) != nil, lock.isOfMerge else { continue }
        throw SQLError(
          .cardinalityViolation, "MERGE command cannot affect row a second time",
          hint: "Ensure that not more than one source row matches any one target row.")
      }
      if seen.isEmpty { continue }
      let projection = table.columns.enumerated().map { Expression.column($0.offset, $0.element.type) }
      let read = TableRead(
        table: table.id, schemaVersion: table.version,
        selection: .points(seen.keys.sorted(by: KeyRange.isLess)),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false)
      var found: Set<[UInt8]> = []
      let batches = try await self.read(read, locking: lock.locking)
      while let batch = try await batches.next() {
        for row in batch {
          let key = try table.documentKey(for: row)
          guard let old = seen[key], old.isSame(as: row) else { return nil }
          found.insert(key)
        }
      }
      if found.count == seen.count { continue }
      // Gone since, or somebody else's.
      guard lock.locking.policy == .skipLocked else { return nil }
      left = zip(left, keys).filter { found.contains($0.1) }.map(\.0)
    }
    return left
  }

  // MARK: - UPDATE … FROM and DELETE … USING

  package func write(_ plan: JoinedWritePlan) async throws(SQLError) -> WriteOutcome {
    plan.isRowByRow ? try await writeRowByRow(plan) : try await write(try await find(plan))
  }

  func write(_ found: FoundWrites) async throws(SQLError) -> WriteOutcome {
    let plan = found.plan
    if let triggeredWriter, triggeredWriter.takesPart(in: plan.table), !plan.isShared {
      return try await triggeredWriter.write(found)
    }
    if plan.isShared {
      let own = commonRows.outermost.sharedWrites.withLock { $0.take(found) }
      let outcome = try outcome(of: own)
      try await makeSharedWrites()
      return outcome
    }
    let outcome = try outcome(of: found)
    try await make(found)
    return outcome
  }

  /// The rows that a write is about, locked, with their new values.
  func find(_ plan: JoinedWritePlan) async throws(SQLError) -> FoundWrites {
    var found = FoundWrites(plan: plan)
    let count = plan.table.columns.count
    var known: Set<[UInt8]> = []
    let keepsRows = sharesSnapshot && plan.query.joinLocks.first?.isOfMerge == false
    let cursor = try await keepsRows ? openLocked(plan.query, keepingRowsOf: plan.table) : open(plan.query)
    while let batch = try await cursor.next() {
      for row in batch {
        // The rows of a view have no keys.
        guard plan.table.isStored else {
          found.rows.append(row)
          continue
        }
        let key = try plan.table.documentKey(for: Array(row.prefix(count)))
        // Of several partners one counts, as in PostgreSQL any.
        guard known.insert(key).inserted else { continue }
        found.keys.append(key)
        found.rows.append(row)
      }
    }
    try await requireChecks(of: found)
    return found
  }

  func requireChecks(of found: FoundWrites) async throws(SQLError) {
    let plan = found.plan
    if plan.checks.isEmpty { return }
    try await require(plan.checks, .stored, of: found.rows)
    // Triggers may still change the rows. Their writer tests them.
    if triggeredWriter?.takesPart(in: plan.table) == true { return }
    try await require(plan.checks, .updated, of: found.rows.map(plan.updated))
  }

  /// What RETURNING says of the rows.
  func outcome(of found: FoundWrites) throws(SQLError) -> WriteOutcome {
    var returned: [Row] = []
    if let returning = found.plan.returning {
      let expressions = returning.map { CompiledExpression($0.foldConstants(evaluation)) }
      for row in found.rows {
        let new = found.plan.updated(row)
        var values: Row = []
        for expression in expressions { values.append(try expression.evaluate(new, evaluation)) }
        returned.append(values)
      }
    }
    return WriteOutcome(affectedCount: found.rows.count, returned: returned)
  }

  private func make(_ found: FoundWrites) async throws(SQLError) {
    if let triggeredWriter, triggeredWriter.takesPart(in: found.plan.table) {
      let returned = try await triggeredWriter.write(found).returned
      // The other parts have read its rows before the triggers ran.
      let told = try outcome(of: found).returned
      guard returned.elementsEqual(told, by: { $0.isSame(as: $1) }) else {
        throw .unsupported(
          "RETURNING of what a BEFORE trigger changes, where several parts of a statement change the table,",
          hint: "Use two statements, or return other columns.")
      }
      return
    }
    if found.rows.isEmpty { return }
    let table = found.plan.table
    let count = table.columns.count
    let mutation: Mutation
    if let assigned = found.plan.assigned, assigned.contains(where: table.keyPositions.contains) {
      mutation = try moving(found, assigned)
    } else if let assigned = found.plan.assigned {
      // The rows are locked, so each of them is there, and takes its new values as if it had been proposed.
      let assignments = assigned.map { Assignment(column: $0, value: .column(count + $0, table.columns[$0].type)) }
      mutation = .insert(
        rows: found.rows.map { Array(found.plan.updated($0).prefix(count)) },
        onConflict: .update(assignments, filter: nil))
    } else {
      mutation = .delete(.points(found.keys.sorted(by: KeyRange.isLess)), filter: nil)
    }
    _ = try await mutate(
      TableMutation(table: table.id, schemaVersion: table.version, mutation: mutation, returning: nil))
  }

  /// Makes the changes that several parts of the statement have found rows for.
  func makeSharedWrites() async throws(SQLError) {
    for write in commonRows.outermost.sharedWrites.withLock({ $0.end() }) { try await make(write) }
  }

  /// An update by which rows get other keys: each finds its new values by its old key.
  private func moving(_ found: FoundWrites, _ assigned: [Int]) throws(SQLError) -> Mutation {
    let table = found.plan.table
    let values = try KeyedValues(found.rows, of: table, by: table.keyPositions[...])
    let assignments = assigned.enumerated().map { offset, column in
      Assignment(
        column: column, value: values.expression(at: found.plan.width + offset, as: table.columns[column].type))
    }
    return .update(.points(found.keys.sorted(by: KeyRange.isLess)), filter: nil, assignments)
  }
}

extension TableDescriptor {
  /// Each row begins with the table's columns.
  fileprivate func rows(_ rows: [Row], withKeysOf others: [Row]) throws(SQLError) -> [Row] {
    var (keys, kept): (Set<[UInt8]>, [Row]) = ([], [])
    for row in others { keys.insert(try documentKey(for: Array(row.prefix(columns.count)))) }
    for row in rows where keys.contains(try documentKey(for: Array(row.prefix(columns.count)))) { kept.append(row) }
    return kept
  }
}

extension Row {
  /// Whether all values are held alike.
  fileprivate func isSame(as other: Row) -> Bool {
    count == other.count
      && zip(self, other).allSatisfy { $0.isNull ? $1.isNull : !$1.isNull && Datum.compare($0, $1) == 0 }
  }
}
