import Schema
import Values

/// `CREATE`, `ALTER`, `DROP` and `COMMENT ON POLICY`.
package struct PolicySyntax: Sendable {
  package enum Change: Sendable {
    case create(Policy.Command, isPermissive: Bool)
    case alter
    case rename(to: String)
    case drop(ifExists: Bool)
    case comment(String?)
  }

  package var name: String
  package var table: RelationSyntax
  package var change: Change
  /// None where the statement leaves them as they are.
  package var roles: [RoleSyntax] = []
  package var using: ExpressionSyntax?
  package var check: ExpressionSyntax?

  package var command: String {
    switch change {
    case .create: "CREATE POLICY"
    case .alter, .rename: "ALTER POLICY"
    case .drop: "DROP POLICY"
    case .comment: "COMMENT"
    }
  }
}

/// A clause of `ALTER TABLE` or `ALTER VIEW` that changes the relation's `ObjectTraits`.
package enum TraitSyntax: Sendable {
  case rowSecurity(Bool)
  case forcedRowSecurity(Bool)
  case replicaIdentity(ObjectTraits.ReplicaIdentity)
  case replicaIndex(String)
  case viewOptions([OptionSyntax], isReset: Bool)
  /// Options of a table, of which some are about the expiry of its rows.
  case expiry([OptionSyntax], isReset: Bool)
  /// Options of a table, of which one is the rule of a regional table.
  case placement([OptionSyntax], isReset: Bool)
  /// Options of a table, of which one is about the tags of its keys.
  case hashTags([OptionSyntax], isReset: Bool)
}

extension TreeReader {
  /// Nil for a statement that is not about a policy.
  mutating func policy(_ tag: String, _ body: ParseNode) throws(SQLError) -> PolicySyntax? {
    func isMeant(_ member: StaticString) -> Bool { body.peek(member)?.string == "OBJECT_POLICY" }
    func named(_ object: ParseNode?, _ change: PolicySyntax.Change) -> PolicySyntax {
      let names = names(of: object, partsMax: 3)
      // Nothing depends on a policy.
      body.skip()
      return PolicySyntax(name: names.last ?? "", table: relation(named: names.dropLast()), change: change)
    }
    switch tag {
    case "CreatePolicyStmt", "AlterPolicyStmt":
      let commands: [String: Policy.Command] = [
        "select": .select, "insert": .insert, "update": .update, "delete": .delete,
      ]
      let creation = PolicySyntax.Change.create(
        commands[body.string("cmd_name") ?? ""] ?? .all, isPermissive: body.bool("permissive"))
      var policy = PolicySyntax(
        name: body.string("policy_name") ?? "", table: relation(body["table"]),
        change: tag == "AlterPolicyStmt" ? .alter : creation, roles: body.list("roles").map { role($0) })
      policy.using = try optional(body["qual"])
      policy.check = try optional(body["with_check"])
      return policy
    case "RenameStmt" where isMeant("renameType"):
      body.skip()
      return PolicySyntax(
        name: body.string("subname") ?? "", table: relation(body["relation"]),
        change: .rename(to: body.string("newname") ?? ""))
    case "DropStmt" where isMeant("removeType"):
      return named(body.list("objects").first, .drop(ifExists: body.bool("missing_ok")))
    case "CommentStmt" where isMeant("objtype"):
      return named(body["object"], .comment(body.string("comment").flatMap { $0.isEmpty ? nil : $0 }))
    default: return nil
    }
  }

  /// Nil for any other clause.
  func trait(_ command: ParseNode) -> TraitSyntax? {
    switch command.string("subtype") {
    case "AT_EnableRowSecurity": return .rowSecurity(true)
    case "AT_DisableRowSecurity": return .rowSecurity(false)
    case "AT_ForceRowSecurity": return .forcedRowSecurity(true)
    case "AT_NoForceRowSecurity": return .forcedRowSecurity(false)
    case "AT_ReplicaIdentity":
      let identity = command["def"]?["ReplicaIdentityStmt"]
      return switch identity?.string("identity_type") {
      case "f": .replicaIdentity(.full)
      case "n": .replicaIdentity(.nothing)
      case "i": .replicaIndex(identity?.string("name") ?? "")
      default: .replicaIdentity(.standard)
      }
    case "AT_SetRelOptions", "AT_ResetRelOptions":
      let options = options(command["def"]?["List"]?.list("items") ?? [])
      let isReset = command.string("subtype") == "AT_ResetRelOptions"
      if options.contains(where: { $0.name == RowPlacement.parameter }) { return .placement(options, isReset: isReset) }
      if options.contains(where: { $0.name == HashTag.parameter }) { return .hashTags(options, isReset: isReset) }
      if options.contains(where: \.isOfExpiry) { return .expiry(options, isReset: isReset) }
      guard options.contains(where: { $0.name.hasPrefix("security_") || $0.name == "check_option" }) else { return nil }
      return .viewOptions(options, isReset: isReset)
    default: return nil
    }
  }

  /// Those of `CREATE VIEW`, with `WITH CHECK OPTION` as one of them.
  func viewOptions(_ body: ParseNode) -> [OptionSyntax] {
    let levels = ["LOCAL_CHECK_OPTION": "local", "CASCADED_CHECK_OPTION": "cascaded"]
    let level = levels[body.string("withCheckOption") ?? ""]
    return options(body.list("options")) + (level.map { [OptionSyntax(name: "check_option", value: .text($0))] } ?? [])
  }
}

extension OptionSyntax {
  package var isOfExpiry: Bool { name == "ttl" || name.hasPrefix("ttl_") }
}
