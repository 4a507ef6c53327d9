import Schema
import Values

/// Statements about roles and what they may do, and upkeep by hand.
extension TreeReader {
  /// Nil for any other statement.
  mutating func administration(_ tag: String, _ body: ParseNode) throws(SQLError) -> StatementSyntax? {
    switch tag {
    case "ReindexStmt":
      if options(body.list("params")).contains(where: { $0.name == "tablespace" }) {
        return .unsupported("REINDEX into a tablespace", hint: "Use ALTER INDEX … SET TABLESPACE.")
      }
      let kind = body.string("kind")
      if let named = body["relation"].map({ relation($0) }) {
        return .reindex(kind == "REINDEX_OBJECT_INDEX" ? .index(named) : .table(named))
      }
      let name = body.string("name") ?? ""
      if kind == "REINDEX_OBJECT_SCHEMA" { return .reindex(.schema(name)) }
      return .reindex(
        .database(name == ClauseMark.unnamed.rawValue ? nil : name, isSystem: kind == "REINDEX_OBJECT_SYSTEM"))
    // What is committed is on stable storage.
    case "CheckPointStmt": return .needless(command: "CHECKPOINT", notice: nil)
    default: return try access(tag, body).map { .access($0) }
    }
  }

  func role(_ node: ParseNode?) -> RoleSyntax {
    let spec = node?["RoleSpec"] ?? node
    return switch spec?.string("roletype") {
    case "ROLESPEC_CURRENT_USER", "ROLESPEC_CURRENT_ROLE": .current
    case "ROLESPEC_SESSION_USER": .session
    case "ROLESPEC_PUBLIC": .everyone
    default: .named(spec?.string("rolename") ?? "")
    }
  }

  /// `ALTER … OWNER TO` of what is no relation.
  func changeOwner(_ body: ParseNode) -> StatementSyntax {
    let kind = body.string("objectType")
    let words = words(of: kind)
    guard kind != "OBJECT_TABLESPACE", let object = body["object"], let target = target(object, kind) else {
      return .unsupported("ALTER \(words) … OWNER TO", hint: nil)
    }
    return .access(.changeOwner(target, to: role(body["newowner"]), command: "ALTER \(words)"))
  }

  private mutating func access(_ tag: String, _ body: ParseNode) throws(SQLError) -> AccessSyntax? {
    switch tag {
    case "CreateRoleStmt": return createRole(body)
    case "AlterRoleStmt":
      // The parser's number for DROP is negative, and so may be missing from its tree.
      let isGrant = body.int("action") > 0
      guard let members = roles(in: body.list("options"), option: "rolemembers") else {
        return .alterRole(role(body["role"]), options(body.list("options")))
      }
      let change = MembershipSyntax(roles: [role(body["role"])], members: members, isGrant: isGrant)
      return .membership(change, command: "ALTER ROLE")
    case "DropRoleStmt": return .dropRoles(roles(body.list("roles")), ifExists: body.bool("missing_ok"))
    case "GrantRoleStmt":
      let granted = items(body.list("granted_roles"))
      guard granted.allSatisfy(\.columns.isEmpty) else {
        throw SQLError("0LP01", "column names cannot be included in GRANT/REVOKE ROLE")
      }
      let isGrant = body.bool("is_grant")
      let grantor = body["grantor"].map { role($0) } ?? clauses.revokedGrantors.first { holds($0.offset) }?.role
      var change = MembershipSyntax(
        roles: granted.map { .named($0.name ?? "") }, members: roles(body.list("grantee_roles")),
        isGrant: isGrant, isAdmin: try namesAdminOption(body) ? isGrant : nil, grantor: grantor,
        cascade: isCascade(body))
      for option in clauses.membershipOptions where holds(option.offset) {
        switch option.name {
        case "admin": change.isAdmin = option.isOn
        case "inherit": change.inherits = option.isOn
        default: change.maySet = option.isOn
        }
      }
      return .membership(change, command: change.isGrant ? "GRANT ROLE" : "REVOKE ROLE")
    case "AlterRoleSetStmt", "AlterDatabaseSetStmt":
      guard let setting = body["setstmt"] else { return nil }
      let (role, database) = (body["role"].map { self.role($0) }, body.string("database") ?? body.string("dbname"))
      guard role != nil || database != nil else {
        throw .unsupported("ALTER ROLE ALL without a database", hint: "Use ALTER DATABASE … SET for each database.")
      }
      return .setting(role: role, database: database, try set(setting["VariableSetStmt"] ?? setting))
    case "AlterDatabaseStmt": return .alterDatabase(body.string("dbname") ?? "", options(body.list("options")))
    case "GrantStmt":
      let kind = body.string("objtype")
      let routines: FunctionNameSyntax.Kind =
        kind == "OBJECT_PROCEDURE" ? .procedure : kind == "OBJECT_FUNCTION" ? .function : .routine
      let targets =
        body.string("targtype") == "ACL_TARGET_ALL_IN_SCHEMA"
        ? body.names("objects").map { .members(ofSchema: $0, routines: routines) }
        : body.list("objects").compactMap { target($0, kind) }
      return .privileges(try privileges(body), on: targets)
    case "AlterDefaultPrivilegesStmt":
      guard let action = body["action"] else { return nil }
      // It is always ACL_TARGET_DEFAULTS.
      (action["GrantStmt"] ?? action)["targtype"]?.skip()
      let schemas = body.list("options").compactMap { $0["DefElem"] }.filter { $0.string("defname") == "schemas" }
      return .defaultPrivileges(
        try privileges(action["GrantStmt"] ?? action), creators: roles(in: body.list("options"), option: "roles") ?? [],
        schemas: schemas.flatMap { $0["arg"]?["List"]?.names("items") ?? [] })
    case "ReassignOwnedStmt": return .reassignOwned(roles(body.list("roles")), to: role(body["newrole"]))
    case "DropOwnedStmt": return .dropOwned(roles(body.list("roles")), cascade: isCascade(body))
    default: return nil
    }
  }

  /// `WITH ADMIN OPTION` or `ADMIN OPTION FOR`. From version 16 on, it is one of a list of options.
  private func namesAdminOption(_ body: ParseNode) throws(SQLError) -> Bool {
    let given = options(body.list("opt"))
    let meant = OptionSyntax.Value.text(body.bool("is_grant") ? "true" : "false")
    if let other = given.first(where: { $0.name != "admin" || $0.value != meant }) {
      throw .unsupported("this option of a membership", at: other.location)
    }
    return body.bool("admin_opt") || !given.isEmpty
  }

  private func createRole(_ body: ParseNode) -> AccessSyntax {
    let (name, nodes) = (body.string("role") ?? "", body.list("options"))
    var options = options(nodes).filter { !["addroleto", "rolemembers", "adminmembers"].contains($0.name) }
    if body.string("stmt_type") == "ROLESTMT_USER", !options.contains(where: { $0.name == "canlogin" }) {
      options.append(OptionSyntax(name: "canlogin", value: .text("true")))
    }
    let own = [RoleSyntax.named(name)]
    let memberships = [
      roles(in: nodes, option: "addroleto").map { MembershipSyntax(roles: $0, members: own) },
      roles(in: nodes, option: "adminmembers").map { MembershipSyntax(roles: own, members: $0, isAdmin: true) },
      roles(in: nodes, option: "rolemembers").map { MembershipSyntax(roles: own, members: $0) },
    ]
    return .createRole(name, options, memberships: memberships.compactMap { $0 })
  }

  private func roles(_ nodes: [ParseNode]) -> [RoleSyntax] { nodes.map { role($0) } }

  /// Nil without such an option.
  private func roles(in options: [ParseNode], option name: String) -> [RoleSyntax]? {
    let found = options.compactMap { $0["DefElem"] }.filter { $0.string("defname") == name }
    return found.isEmpty ? nil : found.flatMap { roles($0["arg"]?["List"]?.list("items") ?? []) }
  }

  private func items(_ nodes: [ParseNode]) -> [PrivilegesSyntax.Item] {
    nodes.compactMap { $0["AccessPriv"] }.map { .init(name: $0.string("priv_name"), columns: $0.names("cols")) }
  }

  func privileges(_ body: ParseNode) throws(SQLError) -> PrivilegesSyntax {
    let objects: AccessClass
    switch body.string("objtype") {
    case "OBJECT_TABLE": objects = .table
    case "OBJECT_SEQUENCE": objects = .sequence
    case "OBJECT_FUNCTION", "OBJECT_ROUTINE", "OBJECT_PROCEDURE": objects = .function
    case "OBJECT_TYPE", "OBJECT_DOMAIN", "OBJECT_LANGUAGE": objects = .type
    case "OBJECT_SCHEMA": objects = .schema
    case "OBJECT_DATABASE": objects = .database
    case "OBJECT_TABLESPACE": objects = .tablespace
    case "OBJECT_LARGEOBJECT": objects = .largeObject
    case let other: throw .unsupported("a privilege on \(words(of: other))", hint: "Leave the statement out.")
    }
    let given = items(body.list("privileges"))
    return PrivilegesSyntax(
      isGrant: body.bool("is_grant"), objects: objects, items: given.isEmpty ? [.init(name: nil, columns: [])] : given,
      grantees: roles(body.list("grantees")), isOption: body.bool("grant_option"), cascade: isCascade(body),
      grantor: body["grantor"].map { role($0) })
  }

  private func target(_ node: ParseNode, _ kind: String?) -> AccessTargetSyntax? {
    var name: String { names(of: node).last ?? "" }
    return switch kind {
    case "OBJECT_TABLE", "OBJECT_SEQUENCE": .relation(relation(node))
    case "OBJECT_FUNCTION", "OBJECT_ROUTINE", "OBJECT_PROCEDURE": functionName(node).map { .function($0) }
    case "OBJECT_AGGREGATE": functionName(node).map { .function($0) }
    case "OBJECT_TYPE": .type(.type, relation(named: names(of: node)))
    case "OBJECT_DOMAIN": .type(.domain, relation(named: names(of: node)))
    case "OBJECT_COLLATION": .type(.collation, relation(named: names(of: node)))
    case "OBJECT_SCHEMA": .schema(name)
    case "OBJECT_DATABASE": .database(name)
    case "OBJECT_TABLESPACE": .tablespace(name)
    case "OBJECT_LANGUAGE": .language(name)
    default: nil
    }
  }
}
