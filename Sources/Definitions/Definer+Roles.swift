import Planner
import Schema
import Syntax
import SystemCatalog
import Values

extension Definer {
  /// `GRANT` and `REVOKE`, as schema files and migrations have them. There is one role, which has all privileges: GRANT adds none, and
  /// REVOKE takes none away.
  func changePrivileges(_ change: PrivilegesSyntax) async throws(SQLError) {
    let context = bindingContext()
    for object in change.objects {
      if change.type == .schema {
        guard context.schemaExists(object.name) else {
          throw SQLError("3F000", "schema \"\(object.name)\" does not exist")
        }
      } else if context.object(object) == nil {
        _ = try context.relation(object)
      }
    }
    for role in change.roles { if let role { try requireRole(role) } }
    guard !change.isGrant else { return }
    try await notice(
      SQLError("01006", "no privileges could be revoked: whoever can connect may do everything"), .warning)
  }

  package func dropRoles(_ roles: [String?], ifExists: Bool) async throws(SQLError) {
    for role in roles {
      guard let role, role != facts.user else { throw SQLError("55006", "current user cannot be dropped") }
      let missing = "role \"\(role)\" does not exist"
      guard ifExists else { throw SQLError(.undefinedObject, missing) }
      try await skip(missing)
    }
  }

  /// Indexes need no upkeep: they are changed with their rows, and what is deleted leaves no room behind.
  package func reindex(_ type: ObjectTypeSyntax, _ relation: RelationSyntax?) async throws(SQLError) {
    let context = bindingContext()
    if let relation {
      let schemas = context.schemas(of: relation)
      let isIndex = context.catalog.listedIndexes.contains {
        $0.name == relation.name && schemas.contains($0.table.schema)
      }
      if type == .index, !isIndex {
        _ = try context.relation(relation)
        throw SQLError(.wrongObjectType, "\"\(relation.name)\" is not an index")
      }
      if type != .index {
        _ = try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
          .table(relation, orMaterializedView: true)
      }
    }
    try await notice(
      SQLError("00000", "indexes need no rebuilding here", hint: "DROP INDEX and CREATE INDEX build one anew."),
      .notice)
  }
}
