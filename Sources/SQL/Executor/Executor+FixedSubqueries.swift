import Expressions
import Keys
import Plan
import Planner
import Schema
import Values

/// Subqueries that are the same for all rows.
///
/// PostgreSQL runs one when a row first asks for its value. Here it runs before the query, so that its value can go to the tablets and
/// choose a key. Where that would show, by an effect or an error, it is left to the rows.
extension Executor {
  /// The most values of `IN (SELECT …)` that are sent to the tablets.
  static var listedMax: Int { 10_000 }

  /// Puts the results into the expressions.
  func resolved(_ plan: SelectPlan) async throws(SQLError) -> SelectPlan {
    plan.subqueries.isEmpty ? plan : try await withResults(plan).keepingKeysOrImproved(in: catalog)
  }

  /// The same before a way to the rows is chosen. A subquery whose result it has does not run again.
  func withResults(_ plan: SelectPlan) async throws(SQLError) -> SelectPlan {
    guard !plan.subqueries.isEmpty else { return plan }
    if let overRows = try await withRowsOfRoutine(plan) { return overRows }
    var conditions = plan.filter?.conjuncts ?? []
    if case .joined(let tree) = plan.source { conditions += tree.conditions }
    let choosing = plan.subqueries.asked(by: Set(conditions.flatMap(\.columnsUsed)))
    let results = try await results(of: plan.subqueries, rowsCanAsk: true, choosing: choosing)
    var settled = plan.putting(results)
    for number in results.indices where results[number] != nil { settled.subqueries[number].isPruned = true }
    return settled
  }

  /// Runs the function whose set is all that a query reads. Unlike an array, its rows can go to a file.
  /// - Returns: the query over these rows; nil for any other query.
  private func withRowsOfRoutine(_ plan: SelectPlan) async throws(SQLError) -> SelectPlan? {
    guard case .functions(let functions, hasOrdinality: false) = plan.source, functions.count == 1, let calls,
      let subquery = plan.subqueries.last, case .call(.routine(let call, let parameters)) = subquery.kind,
      call.function.returnsSet, case .call(_, let operands, _) = functions[0].call, operands.count == 1,
      case .column(SubqueryPlan.valueBase + plan.subqueries.count - 1, _) = operands[0]
    else { return nil }
    let known = try await results(of: Array(plan.subqueries.dropLast()))
    var arguments: Row = []
    for outer in subquery.outer.prefix(parameters.count) {
      arguments.append(try outer.value.putting(known).evaluate(row: [], evaluation))
    }
    let columns = functions[0].types.map { ScopeColumn(name: functions[0].name, type: $0) }
    let table = CommonTable(name: functions[0].name, columns: columns, rows: .working, isMaterialized: true)
    commonRows[table] = try await calls.rows(of: call, arguments)
    var overRows = plan
    (overRows.source, overRows.subqueries) = (.common(table), [])
    return overRows
  }

  /// What stands for the value of each subquery; nil where rows have to ask for it, or it is too large to be written out.
  /// - Parameters:
  ///   - rowsCanAsk: whether the statement can run a subquery when a row needs its value.
  ///   - choosing: those whose values choose the rows.
  func results(of subqueries: [SubqueryPlan], rowsCanAsk: Bool = false, choosing: Set<Int> = []) async throws(SQLError)
    -> [Expression?]
  {
    // What they read, and what the statement around them reads or searches, is of one time.
    if subqueries.readTables { try await transaction?.takeSnapshot() }
    var results: [Expression?] = []
    for (number, given) in subqueries.enumerated() {
      // It may read the values of subqueries that stand before it.
      let subquery = given.mappingInputs { $0.putting(results) }
      let mayWait = rowsCanAsk && !subquery.runsFirst
      let isLate = mayWait && !choosing.contains(number)
      do throws(SQLError) {
        // A policy below it may read a setting that the statement changes.
        let readsSession = !subquery.isCall && [subquery].containsCall(where: \.isOrdered)
        let waits =
          isLate && (subquery.hasEffects || subquery.query.hasOrderedCalls || readsSession)
          || mayWait && subquery.isCall && !settings.optimizes
        results.append(waits ? nil : try await within(PlanStep.expression).running(subquery).result(of: subquery))
      } catch {
        let recurs = error.isOfValues || subquery.isReadingCall && error.state != .queryCanceled
        guard isLate || mayWait && !subquery.guards.isEmpty, !subquery.hasEffects, recurs else { throw error }
        results.append(nil)
      }
    }
    return results
  }

  /// The rows of a tree's query behind its subquery.
  func open(_ first: InitPlan, then body: PlanNode, _ demand: Demand, from progress: Progress) async throws(SQLError)
    -> any RowCursor
  {
    guard let value = try await value(of: first, from: progress) else {
      guard let around = first.around else { throw SQLError(.internalError, "a node's subquery at the gateway") }
      return try await within(PlanStep.subquery).open(around)
    }
    var parameters = evaluation.parameters
    parameters[first.parameter] = value
    return try with(parameters: parameters).run(body, demand, from: progress[input: 1])
  }

  /// Nil where the value has to be left to the rows, or to be written out.
  private func value(of first: InitPlan, from progress: Progress) async throws(SQLError) -> Datum? {
    if let known = progress.state.first?.first { return known }
    let value = CompiledValue(first.value)
    let wanted = value.rowsWanted ?? Self.elementsMax + 1
    do throws(SQLError) {
      let cursor = try run(first.query, .first(wanted), from: progress[input: 0])
      var rows: [Row] = []
      while rows.count < wanted, let more = try await cursor.next() { rows += more }
      return value.rowsWanted == nil && rows.count >= wanted ? nil : try value.value(of: rows, beside: [], evaluation)
    } catch {
      guard error.isOfValues else { throw error }
      return nil
    }
  }

  /// Rows are compared with each element of an array.
  private static var elementsMax: Int { 200 }

  /// The executor of a subquery. A policy judges by the present, also where its statement reads the past.
  func running(_ subquery: SubqueryPlan) -> Executor {
    guard subquery.isOfPolicy, transaction?.options.readTime != nil else { return self }
    var present = self
    (present.transaction, present.commonRows) = (nil, CommonRows())
    return present
  }

  private func result(of subquery: SubqueryPlan) async throws(SQLError) -> Expression? {
    if subquery.isPruned { return nil }
    if subquery.runsFirst {
      return .constant(try await AppliedSubquery(subquery, at: 0, self) { $0 }.value(for: []), subquery.type)
    }
    if !subquery.isCorrelated, subquery.guards.contains(where: { $0.foldConstants(evaluation).isNeverTrue }) {
      return .constant(subquery.skippedValue, subquery.type)
    }
    if subquery.routineCall != nil || subquery.isReadingCall { return try await result(ofCall: subquery) }
    if subquery.isCorrelated { return nil }
    guard case .quantified(let comparison, let isAll) = subquery.kind else {
      return .constant(try await run(subquery, with: []).value(for: [], evaluation), subquery.type)
    }
    let cursor = try await open(subquery.query)
    var rows: [Row] = []
    while rows.count <= Self.listedMax, let more = try await cursor.next() { rows += more }
    if rows.count <= Self.listedMax { return comparison.written(over: rows, isAll: isAll) }
    guard comparison.columnsUsed.allSatisfy(SubqueryPlan.results.contains) else { return nil }
    // It reads nothing of a row, and so it is one value.
    rows += try await all(of: cursor, "A subquery")
    let compared = try ComparedRows(rows, comparison.foldConstants(evaluation), isAll: isAll, evaluation)
    return .constant(try compared.holds(for: [], evaluation), .boolean)
  }
}

extension SQLError {
  /// Whether it follows from the values that a query has met, or a function has raised it. A second attempt then gets the same.
  fileprivate var isOfValues: Bool {
    let kind = state.code.prefix(2)
    // `current_setting` and `currval` raise the last two.
    return kind == "21" || kind == "22" || state == .undefinedObject || state == .objectNotInPrerequisiteState
      || context != nil && !["08", "25", "40", "53", "54", "55", "57", "58", "72", "XX"].contains(kind)
  }
}

extension Expression {
  /// A comparison with all rows of a subquery, written out.
  fileprivate func written(over rows: [Row], isAll: Bool) -> Expression {
    if rows.isEmpty { return .constant(.bool(isAll), .boolean) }
    if !isAll, case .call(let function, let operands, _) = self, Comparison(function) == .equal,
      operands[0].type.kind == operands[1].type.kind, case .column(let place, let type) = operands[1]
    {
      return .inList(operands[0], rows.map { .constant($0[place - SubqueryPlan.resultBase], type) })
    }
    let parts = rows.map { comparing(with: $0) }
    return parts.count == 1 ? parts[0] : isAll ? .and(parts) : .or(parts)
  }
}
