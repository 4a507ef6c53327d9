import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The condition of a policy. It is stored as a query of its table, so that it keeps its meaning as a view does.
package enum StoredPolicy {
  package static func condition(_ syntax: ExpressionSyntax, on table: RelationSyntax, in context: BindingContext)
    throws(SQLError) -> ViewDefinition
  {
    let (query, names) = (SelectSyntax(from: [.relation(table)], filter: syntax), NameLog())
    try bind(query, in: context, noting: names)
    return ViewDefinition(
      sql: StoredQuery.text(of: [.select(query)], names), dependencies: names.dependencies(in: context.catalog))
  }

  /// The condition in which a table keeps its `ttl_expiration_expression`.
  package static func expiry(_ text: String, on table: RelationSyntax, in context: BindingContext) throws(SQLError)
    -> ViewDefinition
  {
    let invalid = SQLError(
      .invalidParameterValue, "\(Expiry.expressionOption) must be one expression of type timestamptz")
    // Only an expression can stand both with and without brackets.
    guard try SQLParser.parse("SELECT \(text)").statements.count == 1 else { throw invalid }
    var query = try StoredQuery.parse("SELECT (\(text)\n)")
    query.from = [.relation(table)]
    guard let value = query.items.first?.value else { throw invalid }
    let stored = try condition(.isNull(value, isNegated: false, at: nil), on: table, in: context)
    var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    guard try binder.bindSelect(query).columns.map(\.type.kind) == [.timestampTZ] else { throw invalid }
    guard !hasSubquery(value) else { throw .unsupported("a subquery in \(Expiry.expressionOption)") }
    return stored
  }

  private static func hasSubquery(_ value: ExpressionSyntax) -> Bool {
    switch value {
    case .subquery: true
    case .call(let call): call.arguments.contains(where: hasSubquery)
    default: value.children.contains(where: hasSubquery)
    }
  }

  /// The same condition for a table whose columns have other ids now.
  package static func rebound(_ stored: ViewDefinition, in context: BindingContext) throws(SQLError) -> ViewDefinition {
    let names = NameLog()
    try bind(try StoredQuery.parse(stored.sql), in: context.ofStored(stored), noting: names)
    return ViewDefinition(
      sql: stored.sql, dependencies: names.dependencies(in: context.catalog, keeping: stored.dependencies))
  }

  private static func bind(_ query: SelectSyntax, in context: BindingContext, noting names: NameLog) throws(SQLError) {
    var context = context
    (context.names, context.isForDefinition) = (names, true)
    var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    if case .grouped = try binder.bindSelect(query).shape {
      throw SQLError(.groupingError, "aggregate functions are not allowed in policy expressions")
    }
  }

  /// With the names of today. Types and functions of users still have their marks.
  package static func shown(
    _ stored: ViewDefinition, of table: TableDescriptor, isExpiry: Bool = false, in context: BindingContext,
    isVisible: @escaping (TableDescriptor) -> Bool
  ) -> String {
    guard let query = try? StoredQuery.parse(stored.sql), let condition = query.filter,
      case .relation(let relation)? = query.from.first
    else { return stored.sql }
    var inner = context.ofStored(stored)
    inner.skipsBodies = true
    let names = NameLog()
    try? bind(query, in: inner, noting: names)
    var spelling = Spelling(showing: names.findings, of: stored.sql, to: .init(context: context, isVisible: isVisible))
    spelling.imply(relation, as: table)
    return QueryWriter(spelling: spelling).text(isExpiry ? condition.children[0] : condition)
  }
}
