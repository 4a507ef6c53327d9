import Expressions
import Keys
import Plan
import Schema
import Values

/// What a write did.
package struct WriteOutcome {
  package var affectedCount: Int
  package var returned: [Row]
}

extension WriteOutcome {
  package init(_ result: MutationResult) { self.init(affectedCount: result.affectedCount, returned: result.returned) }
}

extension Executor {
  /// Carries out an INSERT, UPDATE or DELETE.
  package func change(_ body: StatementPlan.Body, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    try await triggeredWriter?.begin(body)
    return switch body {
    case .insert(let plan): try await insert(plan, random: random)
    case .update(let plan): try await update(plan)
    case .delete(let plan): try await delete(plan)
    case .joinedWrite(let plan): try await write(plan)
    case .select, .explain, .utility, .routine: throw SQLError(.internalError, "a statement that changes no rows")
    }
  }

  package func update(_ bound: UpdatePlan) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty {
      let results = try await results(of: plan.subqueries)
      if let joined = plan.joined, results.contains(where: { $0 == nil }) { return try await write(joined) }
      plan.assignments = plan.assignments.map { Assignment(column: $0.column, value: $0.value.putting(results)) }
      (plan.rows, plan.filter) = try settled(plan.rows, plan.filter, of: plan.table, results)
    }
    return try await change(WritePlan(plan))
  }

  package func delete(_ bound: DeletePlan) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty {
      let results = try await results(of: plan.subqueries)
      if let joined = plan.joined, results.contains(where: { $0 == nil }) { return try await write(joined) }
      (plan.rows, plan.filter) = try settled(plan.rows, plan.filter, of: plan.table, results)
    }
    return try await change(WritePlan(plan))
  }

  /// The choice of rows once the values of the subqueries in its condition are known.
  private func settled(
    _ rows: RowChoice, _ filter: Expression?, of table: TableDescriptor, _ results: [Expression?]
  ) throws(SQLError) -> (RowChoice, Expression?) {
    guard !results.contains(where: { $0 == nil }) else {
      throw SQLError(
        .programLimitExceeded, "a subquery of UPDATE or DELETE yields more than \(Self.listedMax) rows",
        hint: "Change the rows in several statements.")
    }
    guard let filter, filter.columnsUsed.contains(where: { $0 >= SubqueryPlan.valueBase }) else {
      return (rows, filter)
    }
    return RowChoice.choice(of: table, filter.putting(results), in: catalog)
  }

  /// An UPDATE or a DELETE.
  private func change(_ plan: WritePlan) async throws(SQLError) -> WriteOutcome {
    if let index = plan.index { try requireReadable(index.index) } else { try requirePartitions(of: plan.table) }
    switch try plan.step(over: nil, evaluation) {
    case .send(let write): return try await send(sharesSnapshot ? write.searching : write, of: plan)
    case .waits: return try await changeFoundRows(plan)
    case .nothing: return WriteOutcome(.none)
    }
  }

  /// Carries out what a plan of a change has come to.
  package func send(_ write: LeaderWrite, of plan: WritePlan) async throws(SQLError) -> WriteOutcome {
    guard case .change(let mutation) = write.action else { throw SQLError(.internalError, "a lock that changes rows") }
    if case .insert(let rows, let onConflict) = mutation.mutation, onConflict.needsCatalog, let own = plan.insertPlan {
      return try await insert(rows, own, onConflict)
    }
    if write.lookup == nil { return WriteOutcome(try await mutate(mutation)) }
    if let result = try await runAtLeader(write, of: plan) { return WriteOutcome(result) }
    guard case .insert(let rows, let onConflict) = mutation.mutation, let insertPlan = plan.insertPlan else {
      return try await changeFoundRows(plan)
    }
    return try await insert(rows, insertPlan, onConflict)
  }

  /// - Returns: nil where the statement takes several steps. So it does for EXPLAIN ANALYZE, which counts the rows of each.
  package func runAtLeader(_ write: LeaderWrite, of plan: WritePlan) async throws(SQLError) -> MutationResult? {
    guard counters == nil, triggers == nil else { return nil }
    limits.spillSpace?.sources?.add(plan.table.allKeys, in: catalog)
    if let transaction { return try await transaction.run(write, deadline: deadline) }
    return try await dataPlane.run(write, deadline: deadline)
  }

  /// Reads the index first.
  private func changeFoundRows(_ plan: WritePlan) async throws(SQLError) -> WriteOutcome {
    guard let index = plan.index, let found = try await keys(of: index),
      case .send(let write) = try plan.step(over: found, evaluation)
    else { return WriteOutcome(.none) }
    return try await send(write, of: plan)
  }

  // MARK: - INSERT

  package func insert(_ bound: InsertPlan, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    if bound.isRowByRow { return try await insertRowByRow(bound, random: random) }
    return try await insertAtOnce(bound, random: random)
  }

  func insertAtOnce(_ bound: InsertPlan, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty { plan.put(try await results(of: plan.subqueries, rowsCanAsk: true)) }
    let maker = RowMaker(table: plan.table, executor: self)
    switch plan.source {
    case .values(let sources):
      let rows = try await maker.rows(sources, random: random)
      return try await insert(rows, plan)
    case .query(let query, let sources): return try await insert(query, sources, plan, random: random)
    }
  }

  package func insert(_ rows: [Row], _ plan: InsertPlan) async throws(SQLError) -> WriteOutcome {
    if let triggeredWriter, triggeredWriter.takesPart(in: plan.table) {
      return try await triggeredWriter.insert(rows, plan)
    }
    if !plan.checks.isEmpty { try await require(plan.checks, .proposed, of: rows) }
    let onConflict = plan.onConflict.mapped { $0.foldConstants(evaluation) }
    if plan.separatesUpdates || plan.checks.contains(where: { $0.subject != .proposed }) {
      return try await insert(rows, plan, onConflict)
    }
    // What a subquery says of a row is known to the gateway only.
    let asksSubquery = onConflict.columnsUsed.contains { $0 >= SubqueryPlan.valueBase }
    let mayMeetOwnRows = if case .update = onConflict { plan.isRowByRow || !earlierWrites.rows.isEmpty } else { false }
    if asksSubquery || mayMeetOwnRows { return try await insert(rows, plan, onConflict) }
    let write = WritePlan(plan)
    return try await send(write.insert(rows, evaluation), of: write)
  }
}

extension LeaderWrite {
  /// A change by keys meets the newest rows. The same by ranges meets those of the statement's snapshot.
  fileprivate var searching: LeaderWrite {
    guard lookup == nil, case .change(var change) = action else { return self }
    func ranges(_ keys: [[UInt8]]) -> KeySelection { .ranges(keys.compactMap { KeyRange(prefix: $0) }) }
    switch change.mutation {
    case .update(.points(let keys), let filter, let assignments):
      change.mutation = .update(ranges(keys), filter: filter, assignments)
    case .delete(.points(let keys), let filter): change.mutation = .delete(ranges(keys), filter: filter)
    case .insert, .update, .delete: break
    }
    return LeaderWrite(.change(change))
  }
}

extension InsertPlan {
  /// Writes what is known of its subqueries into its expressions.
  mutating func put(_ results: [Expression?]) {
    if case .values(let rows) = source { source = .values(rows.map { $0.map { $0.putting(results) } }) }
    onConflict = onConflict.mapped { $0.putting(results) }
    subqueries = subqueries.putting(results)
  }
}

extension ColumnSource {
  fileprivate func putting(_ results: [Expression?]) -> ColumnSource {
    if case .value(let expression) = self { .value(expression.putting(results)) } else { self }
  }
}

extension [Assignment] {
  func folded(_ evaluation: EvaluationContext) -> [Assignment] {
    map { Assignment(column: $0.column, value: $0.value.foldConstants(evaluation)) }
  }
}
