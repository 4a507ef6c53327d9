import Expressions
import Plan
import Schema
import SessionState
import Values

/// Statements that write each row before they call their volatile functions for the next.
extension Executor {
  func writeRowByRow(_ plan: JoinedWritePlan) async throws(SQLError) -> WriteOutcome {
    var (outcome, known): (WriteOutcome, Set<[UInt8]>) = (WriteOutcome(.none), [])
    try await forEachRow(of: plan.query) { row throws(SQLError) in
      let key = try plan.table.documentKey(for: Array(row.prefix(plan.table.columns.count)))
      guard known.insert(key).inserted else { return }
      var found = FoundWrites(plan: plan)
      (found.keys, found.rows) = ([key], [row])
      try await requireChecks(of: found)
      outcome.add(try await write(found))
    }
    return outcome
  }

  func insertRowByRow(_ given: InsertPlan, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    var (plan, outcome) = (given, WriteOutcome(.none))
    plan.isRowByRow = false
    switch given.source {
    case .values(let rows):
      for row in rows {
        let used = row.flatMap { source -> Set<Int> in
          if case .value(let value) = source { value.columnsUsed } else { [] }
        }
        let asked = given.subqueries.asked(by: Set(used))
        for number in plan.subqueries.indices { plan.subqueries[number].isPruned = !asked.contains(number) }
        plan.source = .values([row])
        outcome.add(try await insert(plan, random: random))
      }
    case .query(let query, let sources):
      let maker = RowMaker(table: plan.table, executor: self)
      try await forEachRow(of: query) { row throws(SQLError) in
        outcome.add(try await insert(try await maker.rows(from: [row], sources, random: random), plan))
      }
    }
    return outcome
  }

  /// Finds all rows of a query first. The calls of its outputs are made for one row at a time.
  private func forEachRow(of query: SelectPlan, _ body: (Row) async throws(SQLError) -> Void) async throws(SQLError) {
    let late = query.outputsOfVolatileCalls
    // The columns of its source come before the outputs.
    let types = late.isEmpty ? [] : query.source.types
    var (search, values): (SelectPlan, [Expression]) = (query, [])
    if !late.isEmpty {
      var output = query.shape.projection
      values = late.map { output[$0].foldConstants(evaluation) }
      for place in late { output[place] = .constant(.null, output[place].type) }
      output = types.enumerated().map { Expression.column($0, $1) } + output
      (search.shape, search.visibleCount) = (.plain(output), output.count)
      search.columns = output.map { ResultColumn(name: "", type: $0.type) }
      for place in search.sort.indices { search.sort[place].column += types.count }
    }
    var found = RowKeeper("A statement that calls a volatile function", limits)
    let cursor = try await open(search)
    while let batch = try await cursor.next() { try await found.append(batch) }
    let rows = try await found.finish().cursor
    let (calls, places) = applied(query.subqueries, for: Set(values.flatMap(\.columnsUsed)), behind: types.count)
    let settled = values.map { value in CompiledExpression(value.mapColumns { places[$0] ?? $0 }) }
    while let batch = try await rows.next() {
      for row in batch {
        var (input, output) = (Array(row.prefix(types.count)), Array(row.dropFirst(types.count)))
        for call in calls { input.append(try await call.value(for: input)) }
        for (place, value) in zip(late, settled) { output[place] = try value.evaluate(input, evaluation) }
        try await body(output)
      }
    }
  }
}

extension WriteOutcome {
  fileprivate mutating func add(_ part: WriteOutcome) {
    affectedCount += part.affectedCount
    returned += part.returned
  }
}
