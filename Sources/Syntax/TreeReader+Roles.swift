import Values

/// Statements about roles and what they may do, and upkeep by hand.
extension TreeReader {
  /// Nil for any other statement.
  func administration(_ tag: String, _ body: ParseNode) -> StatementSyntax? {
    let hint = "There is one role, which has the name that one connects with and may do everything."
    switch tag {
    case "GrantStmt": return .privileges(privileges(body))
    case "AlterDefaultPrivilegesStmt":
      var change = privileges(body["action"]?["GrantStmt"] ?? body["action"])
      change.command = "ALTER DEFAULT PRIVILEGES"
      (change.type, change.objects) = (nil, [])
      return .privileges(change)
    case "GrantRoleStmt": return .unsupported("membership in roles", hint: hint)
    case "CreateRoleStmt", "AlterRoleStmt":
      let verb = tag.hasPrefix("Create") ? "CREATE" : "ALTER"
      let type = body.string("stmt_type") == "ROLESTMT_USER" ? "USER" : "ROLE"
      return .unsupported("\(verb) \(type)", hint: hint)
    case "AlterRoleSetStmt", "AlterDatabaseSetStmt":
      return .unsupported(
        "a setting of a role or database",
        hint: "Set it when a session begins, as by options=-csearch_path=… in the connection string.")
    case "DropRoleStmt":
      return .dropRoles(body.list("roles").map { role($0) }, ifExists: body.bool("missing_ok"))
    case "ReindexStmt":
      let isIndex = body.string("kind") == "REINDEX_OBJECT_INDEX"
      return .reindex(isIndex ? .index : .table, body["relation"].map { relation($0) })
    // What is committed is on stable storage.
    case "CheckPointStmt": return .needless(command: "CHECKPOINT", notice: nil)
    default: return nil
    }
  }

  private func privileges(_ body: ParseNode?) -> PrivilegesSyntax {
    guard let body else { return PrivilegesSyntax(command: "GRANT", isGrant: true) }
    let isGrant = body.bool("is_grant")
    var change = PrivilegesSyntax(command: isGrant ? "GRANT" : "REVOKE", isGrant: isGrant)
    change.roles = body.list("grantees").map { role($0) }
    switch (body.string("targtype"), body.string("objtype")) {
    case ("ACL_TARGET_ALL_IN_SCHEMA", _), (_, "OBJECT_SCHEMA"):
      (change.type, change.objects) = (.schema, body.names("objects").map { relation(named: [$0]) })
    case (_, "OBJECT_TABLE"), (_, "OBJECT_SEQUENCE"):
      (change.type, change.objects) = (.table, body.list("objects").map { relation($0) })
    default: break
    }
    return change
  }
}
