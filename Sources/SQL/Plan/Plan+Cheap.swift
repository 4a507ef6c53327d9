import Expressions
import Schema

extension PhysicalStatement {
  /// Whether the session's loop may compute what the gateway computes of a planned statement: it has one table, and cheap expressions.
  package func isCheap(in catalog: CatalogSnapshot) -> Bool {
    guard changes.isEmpty, body.returning?.subqueries.isEmpty != false else { return false }
    var budget = CostBudget()
    switch body {
    case .select(let plan): budget.charge(fewRowsOf: plan.tree)
    case .insert(let plan):
      guard plan.subqueries.isEmpty, case .values(let rows) = plan.source, rows.count <= Self.cheapRowsMax else {
        return false
      }
      guard plan.checks.allSatisfy({ $0.subqueries.isEmpty }) else { return false }
      budget.charge(plan.checks.map { $0.condition })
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
        clause.checks.allSatisfy({ $0.subqueries.isEmpty })
      else { return false }
      budget.charge(plan.subqueries)
      budget.charge(clause.checks.map { $0.condition })
      budget.charge(plan.returning?.expressions ?? [])
      budget.charge(plan.direct?.assignments ?? plan.assignments)
      budget.charge(changeOf: plan.table, isDelete: plan.command == .delete, in: catalog)
      if let direct = plan.direct {
        budget.charge(direct.rows, direct.filter)
      } else {
        guard let scan = plan.search.tree.root.scan else { return false }
        budget.charge(scan.access.rows, scan.filter)
      }
      if plan.direct == nil, plan.command == .update { budget.charge(checksOf: plan.table) }
    case .explain, .routine, .utility: return false
    }
    return budget.holds
  }

  private static let cheapRowsMax = 2_000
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

  /// A query is cheap if it reads or locks rows by their whole keys, or locks the first few in the order of a table or an index, as
  /// the worker of a queue does.
  fileprivate mutating func charge(fewRowsOf tree: QueryTree) {
    let locked = tree.lockedScan
    guard let scan = locked?.scan.scan ?? tree.root.scan, case .rows = scan.output, locked?.scan.sort.isEmpty != false
    else { return exhaust() }
    var limit = locked?.limit?.offset == nil ? locked?.limit?.limit : nil
    if case .cast(let written, _, _)? = limit { limit = written }
    let isLimited = if case .constant(let count, _)? = limit { count.integer ?? .max <= 100 } else { false }
    switch scan.access {
    case .table(_, let keys) where isLimited || keys.isPoints && !keys.hasSpan: charge(scan.expressions)
    case .index(let path) where isLimited && path.isOneRead: charge(scan.expressions)
    default: exhaust()
    }
  }

  fileprivate mutating func charge(_ subqueries: [PhysicalSubquery]) {
    for subquery in subqueries {
      guard !subquery.isCorrelated, subquery.query.tree.lockedScan != nil else { return exhaust() }
      charge(subquery.inputs)
      charge(fewRowsOf: subquery.query.tree)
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
