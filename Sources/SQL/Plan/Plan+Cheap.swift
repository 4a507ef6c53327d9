import Expressions
import Schema

extension StatementPlan {
  /// Whether the session's loop may compute what the gateway computes of it: it has one table, and cheap expressions.
  package func isCheap(in catalog: CatalogSnapshot) -> Bool {
    guard changes.isEmpty, body.returning?.subqueries.isEmpty != false else { return false }
    var budget = CostBudget()
    switch body {
    case .select(let plan): budget.charge(plan)
    case .insert(let plan):
      guard plan.subqueries.isEmpty, case .values(let rows) = plan.source, rows.count <= Self.cheapRowsMax else {
        return false
      }
      guard plan.checks.allSatisfy(\.subqueries.isEmpty) else { return false }
      budget.charge(plan.checks.map(\.condition))
      budget.charge(plan.onConflict)
      budget.charge(plan.returning?.expressions ?? [])
      budget.charge(checksOf: plan.table)
      budget.charge(changeOf: plan.table, isDelete: false, in: catalog)
      return rows.allSatisfy { row in
        var budget = budget
        budget.charge(row)
        return budget.holds
      }
    case .change(let plan):
      guard plan.command != .merge, !plan.isJoined, let clause = plan.clauses.first,
        clause.checks.allSatisfy(\.subqueries.isEmpty)
      else { return false }
      budget.charge(plan.subqueries)
      budget.charge(clause.checks.map(\.condition))
      budget.charge(plan.returning?.expressions ?? [])
      budget.charge(plan.direct?.assignments ?? plan.assignments)
      budget.charge(changeOf: plan.table, isDelete: plan.command == .delete, in: catalog)
      switch (plan.direct, plan.search.source) {
      case (let direct?, _): budget.charge(direct.rows, direct.filter)
      case (nil, .table(_, let keys)): budget.charge(.keys(keys), plan.search.filter)
      case (nil, .index(let path)): budget.charge(.index(path), plan.search.filter)
      case (nil, _): return false
      }
      if plan.direct == nil, plan.command == .update { budget.charge(checksOf: plan.table) }
    case .explain, .routine, .utility: return false
    }
    return budget.holds
  }

  private static let cheapRowsMax = 2_000
}

extension SelectPlan {
  /// Whether it locks the first few rows in the order of a table or an index, as the worker of a queue does. The gateway then
  /// gets few rows at a time.
  package var locksFewRows: Bool {
    var limit = limit
    if case .cast(let written, _, _)? = limit { limit = written }
    guard locking != nil, offset == nil, !isPlannedLate, sort.isEmpty || isSortedBySource, case .plain = shape,
      case .constant(let count, _)? = limit, let count = count.integer, count <= 100
    else { return false }
    switch source {
    case .table: return true
    case .index(let path): return path.isOneRead
    default: return false
    }
  }
}

extension CostBudget {
  package mutating func charge(_ sources: [ColumnSource]) {
    for source in sources {
      switch source {
      case .value(.constant), .sequence, .rowID: break
      case .numbered: exhaust()
      case .value(let expression), .generated(let expression): charge(expression)
      }
    }
  }

  fileprivate mutating func charge(_ plan: SelectPlan) {
    guard plan.subqueries.isEmpty, plan.sets.isEmpty, plan.windows.isEmpty else { return exhaust() }
    switch plan.source {
    case .nothing: break
    case .table(_, let keys): charge(keys.expressions)
    case .indexOnly(let path, _): charge(path.keys.expressions)
    case .index(let path) where plan.locksFewRows: charge(path.keys.expressions)
    case .index, .view, .functions, .values, .subquery, .joined, .setOperation, .common: return exhaust()
    }
    charge(plan.ownExpressions)
  }

  fileprivate mutating func charge(_ subqueries: [SubqueryPlan]) {
    for subquery in subqueries {
      guard !subquery.isCorrelated, !subquery.isPruned, subquery.query.locksFewRows else {
        return exhaust()
      }
      charge(subquery.inputs)
      charge(subquery.query)
    }
  }

  fileprivate mutating func charge(_ rows: RowChoice, _ filter: Expression?) {
    // The filter of a path through an index is the whole condition.
    if case .keys(let keys) = rows { charge(keys.expressions) }
    charge(filter)
  }

  /// The gateway makes the entries of indexes, also in the tables to which foreign keys carry the change.
  fileprivate mutating func charge(changeOf table: TableDescriptor, isDelete: Bool, in catalog: CatalogSnapshot) {
    for changed in catalog.tablesChanged(with: table, isDelete: isDelete) { charge(changed.indexes) }
  }
}
