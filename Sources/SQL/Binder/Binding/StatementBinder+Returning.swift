import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// Binds a RETURNING list over the row that is written.
  mutating func bindReturning(
    _ items: [TargetSyntax], _ scopes: Scopes, of table: TableDescriptor
  ) throws(SQLError) -> (plan: BoundReturning, columns: [ResultColumn])? {
    if items.isEmpty { return nil }
    context.changedTables.insert(table.id)
    subqueries = []
    var binder = self.binder(scopes, clause: "RETURNING")
    binder.rowsAreMany = true
    var expressions: [Expression] = []
    var columns: [ResultColumn] = []
    for item in inWrittenOrder(try expandStars(items, scopes), of: table, scopes) {
      let bound = try binder.bind(item.value)
      expressions.append(bound)
      columns.append(resultColumn(item, bound, binder))
    }
    absorb(binder)
    return (BoundReturning(expressions, subqueries: takeSubqueries()), columns)
  }
}
