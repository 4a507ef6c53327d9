import Plan
import Planner
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

extension Definer {
  /// Indexes need no upkeep: they are changed with their rows, and what is deleted leaves no room behind.
  package func reindex(_ type: ObjectTypeSyntax, _ relation: RelationSyntax?) async throws(SQLError) {
    let context = bindingContext()
    if let relation {
      let schemas = context.schemas(of: relation)
      let isIndex = schemas.contains { context.catalog.hasIndex(named: relation.name, in: $0) }
      if type == .index, !isIndex {
        _ = try context.relation(relation)
        throw SQLError(.wrongObjectType, "\"\(relation.name)\" is not an index")
      }
      if type != .index, context.object(relation)?.partition == nil {
        _ = try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
          .table(relation, orMaterializedView: true)
      }
    }
    try await notice(
      SQLError("00000", "indexes need no rebuilding here", hint: "DROP INDEX and CREATE INDEX build one anew."),
      .notice)
  }
}
