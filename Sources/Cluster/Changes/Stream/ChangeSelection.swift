import Binder
import Expressions
import Schema
import SystemCatalog
import Values

/// Which changes a consumer wants.
package enum ChangeSelection: Sendable {
  case publications([String])
  /// Of the tables and partitions that pass a test.
  case tables(PublicationDescriptor.Actions, where: @Sendable (TableName) -> Bool)

  /// - Returns: nil where no change of a table or a partition is wanted.
  func route(of leaf: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) -> ChangeRoute? {
    switch self {
    case .tables(let actions, let isWanted):
      guard isWanted(TableName(schema: leaf.schema, name: leaf.name)) else { return nil }
      return ChangeRoute(target: leaf, actions: actions, columns: nil, filters: [(actions, nil)])
    case .publications(let names):
      let all = names.compactMap(catalog.publication).compactMap { catalog.published(leaf, by: $0) }
      func depth(_ use: PublishedTable) -> Int { Array(sequence(first: use.target, next: catalog.parent)).count }
      guard let top = all.min(by: { depth($0) < depth($1) }) else { return nil }
      let uses = all.filter { $0.target.id == top.target.id }
      let every = catalog.columns(of: top.target).visibleColumns.filter { !$0.isGenerated }.map(\.name)
      let lists = Set(uses.map { Set($0.member?.columns ?? every) })
      guard lists.count == 1 else {
        throw SQLError(
          .featureNotSupported,
          "cannot use different column lists for table \"\(top.target.schema).\(top.target.name)\" in different publications"
        )
      }
      return ChangeRoute(
        target: top.target, actions: all.reduce([]) { $0.union($1.actions) }, columns: lists.first,
        filters: uses.map { ($0.actions, $0.filter) })
    }
  }
}

/// How the changes of a table or a partition reach the consumer.
struct ChangeRoute {
  /// Under whose name they go.
  var target: TableDescriptor
  var actions: PublicationDescriptor.Actions
  /// Nil for all.
  var columns: Set<String>?
  /// A row goes where one of those for its action lets it pass. Nil lets all pass.
  var filters: [(actions: PublicationDescriptor.Actions, sql: String?)]
}

/// The filters of a route, bound to the rows of its table.
struct RowFilter {
  private let conditions: [(actions: PublicationDescriptor.Actions, condition: CompiledExpression?)]

  /// Filters are immutable: no time and no setting can show.
  private static let context = EvaluationContext(statementTime: 0, transactionTime: 0)

  init(_ route: ChangeRoute, over table: TableDescriptor, names: CatalogNames) throws(SQLError) {
    var conditions: [(PublicationDescriptor.Actions, CompiledExpression?)] = []
    for (actions, sql) in route.filters {
      let bound = try sql.map { sql throws(SQLError) in try names.bindingContext.rowFilter(sql, over: table) }
      conditions.append((actions, bound.map { CompiledExpression($0) }))
    }
    self.conditions = conditions
  }

  func passes(_ row: Row, for action: PublicationDescriptor.Actions) throws(SQLError) -> Bool {
    var isFiltered = false
    for (actions, condition) in conditions where actions.contains(action) {
      if try condition?.isTrue(row, Self.context) ?? true { return true }
      isFiltered = true
    }
    return !isFiltered
  }
}
