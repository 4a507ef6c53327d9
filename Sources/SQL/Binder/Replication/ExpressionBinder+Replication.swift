import Expressions
import Schema
import Syntax
import Values

extension BindingContext {
  /// The stored row filter of a publication, over the rows of a table.
  package func rowFilter(_ sql: String, over table: TableDescriptor) throws(SQLError) -> Expression {
    var context = self
    context.isStored = true
    var binder = ExpressionBinder(
      context: context, scopes: Scopes([try Scope(table: table, alias: nil, at: nil)]),
      parameters: ParameterTypes(count: 0, given: []))
    binder.rowsAreMany = true
    return try binder.bindCondition(try context.syntax(of: sql))
  }
}
