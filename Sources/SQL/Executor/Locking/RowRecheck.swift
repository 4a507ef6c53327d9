import Expressions
import Keys
import Plan
import Planner
import Schema
import SessionState
import Values

/// Evaluates a locking query over one row of its source, as PostgreSQL's `EvalPlanQual` does: each relation yields only the
/// row that it had in the join. Subqueries keep the statement's snapshot.
struct RowRecheck {
  /// The query without its locks, its order and its limit. All its output columns are visible.
  private let query: SelectPlan
  private let types: [SQLType]
  /// The source's columns that it needs, in their order.
  private let columnsRead: [Int]

  init(_ plan: SelectPlan) {
    var query = plan.unordered
    query.showColumns()
    query = query.withoutUnaskedSubqueries
    var expressions = query.ownExpressions + query.subqueries.filter { !$0.isPruned }.flatMap(\.inputs)
    if case .joined(let tree) = query.source {
      expressions += tree.conditions + tree.leaves.flatMap(\.lateral).map(\.value)
    }
    let types = query.source.types
    let read = Set(expressions.flatMap(\.columnsUsed) + plan.joinLocks.flatMap(\.columns))
    self.query = query
    self.types = types
    columnsRead = types.indices.filter(read.contains)
  }

  var outputCount: Int { query.visibleCount }

  /// The query that finds the rows without locking them. Behind its output it yields what `source(of:)` reads.
  func search(sortedBy sort: [SortKey]) -> SelectPlan {
    var plan = query
    plan.sort = sort
    plan.shape.projection += columnsRead.map { .column($0, types[$0]) }
    plan.showColumns()
    return plan
  }

  /// - Parameter found: a row of `search`.
  func source(of found: Row) -> Row {
    var row = Row(repeating: .null, count: types.count)
    for (place, value) in zip(columnsRead, found.dropFirst(outputCount)) { row[place] = value }
    return row
  }

  /// - Parameter changed: the offsets of the tables whose columns in `source` are those of a newer version. A view or a policy over
  ///   such a table is evaluated again, too.
  /// - Parameter isTested: whether the row has passed the query's condition as it is.
  /// - Returns: nil where the row does not pass any more.
  func output(of source: Row, changed: Set<Int>, isTested: Bool = false, _ executor: Executor) async throws(SQLError)
    -> Row?
  {
    var plan = query
    if isTested {
      plan.filter = nil
      plan = plan.withoutUnaskedSubqueries
    }
    if case .joined(let tree) = query.source {
      plan.source = .joined(reading(source, in: tree, changed: changed))
    } else {
      plan.source = changed.max().map { query.source.withTable(replacedBy: source[$0...]) } ?? .only(source[...], types)
    }
    var own = executor
    own.counters = nil
    return try await own.open(plan).next()?.first
  }

  /// A relation that an outer join has left out yields a row of NULLs. Whether that passes or not, its columns stay NULL.
  private func reading(_ row: Row, in tree: JoinTree, changed: Set<Int>) -> JoinTree {
    switch tree {
    case .join(var join):
      join.left = reading(row, in: join.left, changed: changed)
      join.right = reading(row, in: join.right, changed: changed)
      return .join(join)
    case .leaf(var leaf):
      if let offset = changed.first(where: leaf.range.contains) {
        leaf.query.source = leaf.query.source.withTable(replacedBy: row[offset..<leaf.range.upperBound])
      } else {
        (leaf.query.source, leaf.lateral) = (.only(row[leaf.range], leaf.types), [])
      }
      return .leaf(leaf)
    }
  }
}

extension JoinLock {
  /// The places of the table's columns.
  var columns: Range<Int> { offset..<offset + table.columns.count }
}

extension RowSource {
  fileprivate static func only(_ row: ArraySlice<Datum>, _ types: [SQLType]) -> RowSource {
    .values([zip(row, types).map { Expression.constant($0, $1) }])
  }

  /// Of a table, or of views and policies over one: the same source if that table had only this row.
  fileprivate func withTable(replacedBy row: ArraySlice<Datum>) -> RowSource {
    guard case .subquery(let inner) = self else { return .only(row, types) }
    var query = inner.unordered
    query.source = query.source.withTable(replacedBy: row)
    return .subquery(query)
  }
}

extension SelectPlan {
  /// The same query without locks, order and limit, and before a way to its table's rows was chosen.
  fileprivate var unordered: SelectPlan {
    var plan = self
    if case .indexOnly(_, let instead) = source {
      (plan.source, plan.shape, plan.filter) = (instead.source, instead.shape, instead.filter)
    }
    if case .index(let path) = plan.source { plan.source = .table(path.table, .whole) }
    (plan.sort, plan.direction, plan.locking, plan.joinLocks) = ([], nil, nil, [])
    (plan.limit, plan.offset, plan.rowsDemanded, plan.hasTies, plan.isPlannedLate) = (nil, nil, nil, false, false)
    return plan
  }

  fileprivate mutating func showColumns() {
    columns = shape.projection.map { ResultColumn(name: "?column?", type: $0.type) }
    visibleCount = columns.count
  }

  /// The planner merges a view only into a query without subqueries.
  var withoutUnaskedSubqueries: SelectPlan {
    var plan = self
    let asked = subqueriesAsked
    if asked.isEmpty { plan.subqueries = [] }
    for number in plan.subqueries.indices where !asked.contains(number) {
      plan.subqueries[number] = SubqueryPlan(
        kind: .exists, query: SelectPlan(allOf: .nothing, []), outer: [], type: .boolean, isOverGroups: false,
        isPruned: true)
    }
    return plan
  }
}
