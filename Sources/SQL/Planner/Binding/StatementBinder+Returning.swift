import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// Binds a RETURNING list over the row that is written.
  /// - Parameters:
  ///   - types: the columns of that row, with those of other relations behind them.
  ///   - changed: the tables that the statement changes. Subqueries see them as they were before.
  /// - Returns: what the change yields of each row. With subqueries this is the row, for `returned`.
  mutating func bindReturning(
    _ items: [TargetSyntax], _ scopes: Scopes, over types: [SQLType], changing changed: [TableDescriptor]
  ) throws(SQLError) -> (expressions: [Expression], columns: [ResultColumn])? {
    returned = nil
    if items.isEmpty { return nil }
    context.read(beforeChanging: changed)
    subqueries = []
    var binder = self.binder(scopes, clause: "RETURNING")
    binder.rowsAreMany = true
    var expressions: [Expression] = []
    var columns: [ResultColumn] = []
    for item in inWrittenOrder(try expandStars(items, scopes), of: changed.first, scopes) {
      let bound = try binder.bind(item.value)
      expressions.append(bound)
      columns.append(resultColumn(item, bound, scopes))
    }
    absorb(binder)
    let inner = takeSubqueries()
    if inner.isEmpty { return (expressions, columns) }
    let rows = CommonTable(
      name: "RETURNING", columns: types.map { ScopeColumn(name: "", type: $0) }, rows: .working, isMaterialized: true)
    var query = SelectPlan(
      source: .common(rows), filter: nil, shape: .plain(expressions), sort: [], isDistinct: false, limit: nil,
      offset: nil, visibleCount: expressions.count, columns: columns)
    query.subqueries = inner
    returned = ReturnedQuery(rows: rows, query: query)
    return (types.enumerated().map { .column($0.offset, $0.element) }, columns)
  }
}
