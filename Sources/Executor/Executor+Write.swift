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

extension Executor {
  /// Carries out an INSERT, UPDATE or DELETE.
  package func change(_ body: StatementPlan.Body, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    switch body {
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
    guard let selection = try await selection(of: plan.rows, in: plan.table) else {
      return WriteOutcome(affectedCount: 0, returned: [])
    }
    let filter = plan.filter?.foldConstants(evaluation)
    if filter?.isNeverTrue ?? false { return WriteOutcome(affectedCount: 0, returned: []) }
    let mutation = Mutation.update(
      selection, filter: filter, plan.assignments.folded(evaluation))
    return try await mutate(mutation, of: plan.table, returning: plan.returning, hasFoundKeys: plan.rows.isFound)
  }

  package func delete(_ bound: DeletePlan) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty {
      let results = try await results(of: plan.subqueries)
      if let joined = plan.joined, results.contains(where: { $0 == nil }) { return try await write(joined) }
      (plan.rows, plan.filter) = try settled(plan.rows, plan.filter, of: plan.table, results)
    }
    guard let selection = try await selection(of: plan.rows, in: plan.table) else {
      return WriteOutcome(affectedCount: 0, returned: [])
    }
    let filter = plan.filter?.foldConstants(evaluation)
    if filter?.isNeverTrue ?? false { return WriteOutcome(affectedCount: 0, returned: []) }
    let mutation = Mutation.delete(selection, filter: filter)
    return try await mutate(mutation, of: plan.table, returning: plan.returning, hasFoundKeys: plan.rows.isFound)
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

  private func selection(of rows: RowChoice, in table: TableDescriptor) async throws(SQLError) -> KeySelection? {
    switch rows {
    case .keys(let keys): try selection(of: keys, in: table, isSearch: true)
    case .index(let path): try await keys(of: path)
    }
  }

  private func mutate(
    _ mutation: Mutation, of table: TableDescriptor, returning: [Expression]?, hasFoundKeys: Bool = false
  ) async throws(SQLError) -> WriteOutcome {
    var mutation = TableMutation(
      table: table.id, schemaVersion: table.version, mutation: mutation,
      returning: returning?.map { $0.foldConstants(evaluation) })
    mutation.hasFoundKeys = hasFoundKeys
    let result = try await mutate(mutation)
    return WriteOutcome(affectedCount: result.affectedCount, returned: result.returned)
  }

  // MARK: - INSERT

  package func insert(_ bound: InsertPlan, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    var plan = bound
    if !plan.subqueries.isEmpty { plan.put(try await results(of: plan.subqueries)) }
    let maker = RowMaker(table: plan.table, executor: self)
    switch plan.source {
    case .values(let sources):
      let rows = try await maker.rows(sources, random: random)
      return try await insert(rows, plan)
    case .query(let query, let sources): return try await insert(query, sources, plan, random: random)
    }
  }

  package func insert(_ rows: [Row], _ plan: InsertPlan) async throws(SQLError) -> WriteOutcome {
    let onConflict = plan.onConflict.mapped { $0.foldConstants(evaluation) }
    // What a subquery says of a row is known to the gateway only.
    let asksSubquery = onConflict.columnsUsed.contains { $0 >= SubqueryPlan.valueBase }
    let mayMeetOwnRows = if case .update = onConflict { !earlierWrites.rows.isEmpty } else { false }
    if !plan.arbiter.indexes.isEmpty || asksSubquery || mayMeetOwnRows {
      return try await insert(rows, plan, onConflict)
    }
    return try await mutate(.insert(rows: rows, onConflict: onConflict), of: plan.table, returning: plan.returning)
  }
}

extension RowChoice {
  /// Whether an index says which rows.
  fileprivate var isFound: Bool { if case .index = self { true } else { false } }
}

extension InsertPlan {
  /// Writes what is known of its subqueries into its expressions.
  fileprivate mutating func put(_ results: [Expression?]) {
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
