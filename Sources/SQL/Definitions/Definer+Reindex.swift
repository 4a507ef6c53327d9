import Binder
import Keys
import Plan
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

extension Definer {
  /// Indexes need no upkeep: they are changed with their rows, and what is deleted leaves no room behind. Only those
  /// are built again that can join their table's colocation group, or learn a new model.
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
    let scattered = context.catalog.tables.objects(.colocated).filter { !$0.isOfOtherDatabase }.flatMap { table in
      context.catalog.scatteredIndexes(of: table).map { (table: table, index: $0) }
    }
    let learning = context.catalog.sortedTables.flatMap { table in
      table.indexes.filter { $0.nearest != nil && $0.state == .ready }.map { (table: table, index: $0) }
    }
    let rebuilt = (scattered + learning).filter { table, index in
      // PostgreSQL allows the statement in a transaction that only reads.
      guard !executor.settings.isReadOnly, let named = relation.flatMap(context.object)?.id else { return false }
      return named == table.id || named == index.relation
    }
    for (table, index) in rebuilt {
      let name = DerivedName.of(index.name, [], "ccnew") { isRelation($0, in: table.schema) }
      try await IndexReplacement(index: index, table: table.id, changes: try schemaChanges("REINDEX")).run(as: name)
    }
    guard rebuilt.isEmpty else { return }
    try await notice(
      SQLError("00000", "indexes need no rebuilding here", hint: "DROP INDEX and CREATE INDEX build one anew."),
      .notice)
  }
}
