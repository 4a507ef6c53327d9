import Batches
import Expressions
import Plan
import Planner
import Schema

/// A grouping of one table that leaves few rows in each group. A partial group costs as much as a hundred rows in columns, so the tablets
/// send the rows, and the gateway groups them.
struct ManyGroups {
  /// Yields the columns of `places`.
  private(set) var scan: SelectPlan
  let places: [Int]
  /// The first column of the primary key, where it is a key of the groups. The scan is in key order then.
  let run: Expression?

  private static let rowsMin = 20_000.0
  private static let rowsOfGroupMax = 50.0

  /// Whether a query is such a grouping, by the estimates.
  static func suits(_ plan: SelectPlan, _ executor: Executor) -> Bool {
    guard case .table(let table, _) = plan.source, let keys = keys(of: plan), !keys.isEmpty,
      executor.catalog.statistics(of: table)?.rowCount ?? 0 >= rowsMin, executor.usesColumnCache, plan.direction == nil,
      plan.locking == nil, !plan.isPlannedLate, !plan.isVolatile
    else { return false }
    let estimator = executor.estimator
    let rows = estimator.inputRows(of: plan)
    return rows >= rowsMin && estimator.groupCount(of: keys, in: plan.source, rows: rows) * rowsOfGroupMax > rows
  }

  /// Nil for a query that is no grouping of one table.
  init?(_ plan: SelectPlan) {
    guard case .table(let table, _) = plan.source, let keys = Self.keys(of: plan), !plan.needsBlock else { return nil }
    places = Set(plan.shape.inputExpressions.flatMap(\.columnsUsed)).sorted()
    let first = table.primaryKey.columns[0].column
    run =
      table.primaryKey.hashColumnCount > 1 ? nil : keys.first { if case .column(first, _) = $0 { true } else { false } }
    scan = SelectPlan(
      source: plan.source, filter: plan.filter, shape: .plain(places.map { .column($0, table.columns[$0].type) }),
      sort: [],
      isDistinct: false, limit: nil, offset: nil, visibleCount: places.count, columns: [])
    if run != nil { scan.direction = .forward }
  }

  private static func keys(of plan: SelectPlan) -> [Expression]? {
    switch plan.shape {
    case .grouped(let keys, _, _, _): keys
    case .plain(let projection): plan.isDistinct ? projection : nil
    }
  }
}

extension Executor {
  /// The steps of a query at the gateway.
  func steps(of plan: SelectPlan) -> PlanNode { PlanNode(of: plan, isBlock: ManyGroups.suits(plan, self)) }
}
