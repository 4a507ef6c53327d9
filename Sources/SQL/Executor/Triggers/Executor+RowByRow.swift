import Expressions
import Plan
import Schema
import SessionState
import Values

/// Statements that write each row before they call their volatile functions for the next.
extension Executor {
  func writeRowByRow(_ plan: JoinedWritePlan) async throws(SQLError) -> WriteOutcome {
    guard let transaction, let triggers, plan.query.hasLateCondition else {
      return try await writeRowByRow(plan, locksFirst: true) ?? WriteOutcome(.none)
    }
    // Rows that fail the condition should stay free for others. Only if one that passes has changed meanwhile are all locked first.
    let marks = (transaction.mark(), triggers.mark)
    if let outcome = try await writeRowByRow(plan, locksFirst: false) { return outcome }
    try await transaction.rollback(to: marks.0)
    triggers.rollBack(to: marks.1)
    transaction.beginStatement()
    return try await writeRowByRow(plan, locksFirst: true) ?? WriteOutcome(.none)
  }

  /// - Returns: nil where a row has changed before it was locked.
  private func writeRowByRow(_ plan: JoinedWritePlan, locksFirst: Bool) async throws(SQLError) -> WriteOutcome? {
    var (outcome, known): (WriteOutcome?, Set<[UInt8]>) = (WriteOutcome(.none), [])
    var query = plan.query
    if !locksFirst { query.joinLocks = [] }
    try await deferringKeys(to: plan.table, assigned: plan.assigned ?? Array(plan.table.columns.indices)) {
      () throws(SQLError) in
      try await forEachRow(of: query) { row throws(SQLError) in
        let key = try plan.table.documentKey(for: Array(row.prefix(plan.table.columns.count)))
        guard known.insert(key).inserted else { return true }
        if !locksFirst, try await lockAll([row], plan.query.joinLocks) == nil {
          outcome = nil
          return false
        }
        var found = FoundWrites(plan: plan)
        (found.keys, found.rows) = ([key], [row])
        try await requireChecks(of: found)
        let part = try await write(found)
        outcome?.add(part)
        return true
      }
    }
    return outcome
  }

  func insertRowByRow(_ given: InsertPlan, random: () -> UInt64) async throws(SQLError) -> WriteOutcome {
    var (plan, outcome) = (given, WriteOutcome(.none))
    // The other subqueries read the table as it was.
    for number in given.subqueries.lateCalls() ?? [] { plan.subqueries[number].isPruned = true }
    plan.put(try await results(of: plan.subqueries))
    try await deferringKeys(to: plan.table, assigned: []) { () throws(SQLError) in
      switch plan.source {
      case .values(let rows):
        for row in rows {
          let used = row.flatMap { source -> Set<Int> in
            if case .value(let value) = source { value.columnsUsed } else { [] }
          }
          let asked = plan.subqueries.asked(by: Set(used))
          for number in plan.subqueries.indices { plan.subqueries[number].isPruned = !asked.contains(number) }
          plan.source = .values([row])
          outcome.add(try await insertAtOnce(plan, random: random))
        }
      case .query(let query, let sources):
        let maker = RowMaker(table: plan.table, executor: self)
        try await forEachRow(of: query) { row throws(SQLError) in
          outcome.add(try await insert(try await maker.rows(from: [row], sources, random: random), plan))
          return true
        }
      }
    }
    return outcome
  }

  private func deferringKeys(to table: TableDescriptor, assigned: [Int], _ body: () async throws(SQLError) -> Void)
    async throws(SQLError)
  {
    guard let triggeredWriter else { return try await body() }
    try await triggeredWriter.deferringOwnKeys(of: table, assigned: assigned, body)
  }

  /// Finds all rows of a query first. Its late calls are made for one row at a time.
  /// - Parameter body: says whether to go on.
  private func forEachRow(of query: SelectPlan, _ body: (Row) async throws(SQLError) -> Bool) async throws(SQLError) {
    let rest = LateWork(of: query, self)
    var found = RowKeeper("A statement that calls a volatile function", limits)
    let cursor = try await open(rest?.search ?? query)
    while let batch = try await cursor.next() { try await found.append(batch) }
    let rows = try await found.finish().cursor
    while let batch = try await rows.next() {
      for row in batch {
        let output = if let rest { try await rest.output(of: row) } else { row }
        if let output, try await !body(output) { return }
      }
    }
  }
}

/// A query in two parts: a search, and what is computed for each row that it finds (`SelectPlan.lateCalls`).
private struct LateWork {
  /// Yields the columns of the source, then the values of the other subqueries, then the outputs that need not wait.
  private(set) var search: SelectPlan
  private let width: Int
  private var calls: [(call: AppliedSubquery, isOfCondition: Bool)] = []
  private var condition: CompiledExpression?
  private var outputs: [(place: Int, value: CompiledExpression)] = []
  private let evaluation: EvaluationContext

  init?(of query: SelectPlan, _ executor: Executor) {
    let late = query.lateCalls
    if late.isEmpty { return nil }
    let conjuncts = query.filter?.conjuncts ?? []
    let waiting = Expression.conjunction(conjuncts.filter { $0.reads(late) })
    var output = query.shape.projection
    // An output may fail, or have an effect, for a row that the condition leaves out.
    let places = output.indices.filter { output[$0].reads(late) || waiting != nil }
    let used = (places.map { output[$0] } + [waiting].compactMap { $0 }).flatMap(\.columnsUsed)
    let early = query.subqueries.asked(by: Set(used)).subtracting(late).sorted()
    var front = query.source.types.enumerated().map { Expression.column($0, $1) }
    var moved: [Int: Int] = [:]
    for number in early + late.sorted() { moved[SubqueryPlan.valueBase + number] = front.count + moved.count }
    front += early.map { .column(SubqueryPlan.valueBase + $0, query.subqueries[$0].type) }
    (search, width, evaluation) = (query, front.count, executor.evaluation)
    func settled(_ value: Expression) -> Expression { value.mapColumns { moved[$0] ?? $0 } }
    let asked = query.subqueries.asked(by: waiting?.columnsUsed ?? [])
    for number in late.sorted() {
      let call = AppliedSubquery(query.subqueries[number], at: width + calls.count, executor, settled)
      calls.append((call, asked.contains(number)))
      search.subqueries[number].isPruned = true
    }
    condition = waiting.map { CompiledExpression(settled($0.foldConstants(executor.evaluation))) }
    for place in places {
      outputs.append((place, CompiledExpression(settled(output[place].foldConstants(executor.evaluation)))))
      output[place] = .constant(.null, output[place].type)
    }
    search.filter = Expression.conjunction(conjuncts.filter { !$0.reads(late) })
    (search.shape, search.visibleCount) = (.plain(front + output), width + output.count)
    search.columns = (front + output).map { ResultColumn(name: "", type: $0.type) }
    for place in search.sort.indices { search.sort[place].column += width }
  }

  /// - Returns: nil for a row that fails the condition.
  func output(of found: Row) async throws(SQLError) -> Row? {
    var (input, output) = (Array(found.prefix(width)) + calls.map { _ in Datum.null }, Array(found.dropFirst(width)))
    for (call, isOfCondition) in calls where isOfCondition { input[call.place] = try await call.value(for: input) }
    if let condition, try !condition.isTrue(input, evaluation) { return nil }
    for (call, isOfCondition) in calls where !isOfCondition { input[call.place] = try await call.value(for: input) }
    for (place, value) in outputs { output[place] = try value.evaluate(input, evaluation) }
    return output
  }
}

extension SelectPlan {
  fileprivate var hasLateCondition: Bool { filter?.reads(lateCalls) ?? false }
}

extension Expression {
  fileprivate func reads(_ subqueries: Set<Int>) -> Bool {
    columnsUsed.contains { subqueries.contains($0 - SubqueryPlan.valueBase) }
  }
}

extension WriteOutcome {
  fileprivate mutating func add(_ part: WriteOutcome) {
    affectedCount += part.affectedCount
    returned += part.returned
  }
}
