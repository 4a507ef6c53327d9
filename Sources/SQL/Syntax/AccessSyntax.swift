import Schema

/// A role as a statement names it.
package enum RoleSyntax: Sendable {
  case named(String)
  /// `CURRENT_USER` and `CURRENT_ROLE`.
  case current
  case session
  /// `PUBLIC`.
  case everyone
}

/// A statement about roles, owners or privileges.
package enum AccessSyntax: Sendable {
  /// The options have the parser's names, such as `canlogin`.
  case createRole(String, [OptionSyntax], memberships: [MembershipSyntax])
  case alterRole(RoleSyntax, [OptionSyntax])
  case renameRole(String, to: String)
  case dropRoles([RoleSyntax], ifExists: Bool)
  case membership(MembershipSyntax, command: String)
  /// `ALTER ROLE … SET` and `ALTER DATABASE … SET`; at least one of the two is named.
  case setting(role: RoleSyntax?, database: String?, SetSyntax)
  case alterDatabase(String, [OptionSyntax])
  case renameDatabase(String, to: String)
  /// `COMMENT ON ROLE` or `DATABASE`.
  case comment(name: String, isOfRole: Bool, String?)
  case largeObjectComment(UInt32, String?)
  case privileges(PrivilegesSyntax, on: [AccessTargetSyntax])
  case defaultPrivileges(PrivilegesSyntax, creators: [RoleSyntax], schemas: [String])
  case changeOwner(AccessTargetSyntax, to: RoleSyntax, command: String)
  case reassignOwned([RoleSyntax], to: RoleSyntax)
  case dropOwned([RoleSyntax], cascade: Bool)

  /// Its command tag.
  package var command: String {
    switch self {
    case .createRole: "CREATE ROLE"
    case .alterRole, .renameRole: "ALTER ROLE"
    case .dropRoles: "DROP ROLE"
    case .membership(_, let command), .changeOwner(_, _, let command): command
    case .setting(let role, _, _): role == nil ? "ALTER DATABASE" : "ALTER ROLE"
    case .alterDatabase, .renameDatabase: "ALTER DATABASE"
    case .comment, .largeObjectComment: "COMMENT"
    case .privileges(let change, _): change.isGrant ? "GRANT" : "REVOKE"
    case .defaultPrivileges: "ALTER DEFAULT PRIVILEGES"
    case .reassignOwned: "REASSIGN OWNED"
    case .dropOwned: "DROP OWNED"
    }
  }
}

/// `GRANT role TO member`, and its reverse.
package struct MembershipSyntax: Sendable {
  package var roles: [RoleSyntax]
  package var members: [RoleSyntax]
  package var isGrant = true
  /// The options that the statement names; nil for the others. `REVOKE … OPTION FOR` gives false.
  package var isAdmin: Bool?
  package var inherits: Bool?
  package var maySet: Bool?
  package var grantor: RoleSyntax?
  package var cascade = false

  package var namesOption: Bool { isAdmin != nil || inherits != nil || maySet != nil }
}

/// What `GRANT` and `REVOKE` say, apart from their objects.
package struct PrivilegesSyntax: Sendable {
  package struct Item: Sendable {
    /// Nil for `ALL`.
    package var name: String?
    package var columns: [String]
  }

  package var isGrant: Bool
  package var objects: AccessClass
  package var items: [Item]
  package var grantees: [RoleSyntax]
  /// `WITH GRANT OPTION`, or `GRANT OPTION FOR`.
  package var isOption: Bool
  package var cascade: Bool
  package var grantor: RoleSyntax?
}

package enum AccessTargetSyntax: Sendable {
  case relation(RelationSyntax)
  case function(FunctionNameSyntax)
  case type(ObjectTypeSyntax, RelationSyntax)
  case schema(String)
  case database(String)
  case tablespace(String)
  case language(String)
  case largeObject(UInt32)
  /// `ALL TABLES IN SCHEMA` and its like.
  case members(ofSchema: String, routines: FunctionNameSyntax.Kind)
}
