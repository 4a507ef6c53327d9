import Schema
import Values

/// `CALL`, `DO`, and the statements about triggers.
extension TreeReader {
  /// - Returns: nil for any other statement.
  mutating func procedural(_ tag: String, _ body: ParseNode) throws(SQLError) -> StatementSyntax? {
    func isTrigger(_ member: StaticString) -> Bool { body.string(member) == "OBJECT_TRIGGER" }
    func change(_ object: ParseNode?, _ change: TriggerChangeSyntax) -> StatementSyntax {
      let names = names(of: object, partsMax: 3)
      return .trigger(relation(named: names.dropLast()), name: names.last ?? "", change)
    }
    switch tag {
    case "CreateTrigStmt": return try createTrigger(body)
    case "DropStmt" where isTrigger("removeType"):
      // Nothing depends on a trigger.
      body["behavior"]?.skip()
      return change(body.list("objects").first, .drop(ifExists: body.bool("missing_ok")))
    case "RenameStmt" where isTrigger("renameType"):
      return .trigger(
        relation(body["relation"]), name: body.string("subname") ?? "", .rename(to: body.string("newname") ?? ""))
    case "CommentStmt" where isTrigger("objtype"):
      return change(body["object"], .comment(body.string("comment").flatMap { $0.isEmpty ? nil : $0 }))
    case "CallStmt":
      guard let node = body["funccall"] else { return nil }
      return .call(try functionCall(node))
    case "DoStmt": return try anonymousBlock(options(body.list("args")))
    default: return nil
    }
  }

  private func anonymousBlock(_ options: [OptionSyntax]) throws(SQLError) -> StatementSyntax {
    var text: String?
    for option in options {
      guard case .text(let value) = option.value else { continue }
      if option.name == "as" {
        text = value
      } else if ["sql", "c", "internal"].contains(value) {
        throw SQLError(.featureNotSupported, "language \"\(value)\" does not support inline code execution")
      } else if value != "plpgsql" {
        throw SQLError(.undefinedObject, "language \"\(value)\" does not exist")
      }
    }
    guard let text else { throw SQLError(.syntaxError, "no inline code specified") }
    return .anonymousBlock(text)
  }

  private mutating func createTrigger(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    let (timing, events) = (body.int("timing"), body.int("events"))
    var trigger = TriggerDescriptor(
      name: body.string("trigname") ?? "", function: .init(0),
      timing: timing == 0 ? .after : timing == 2 ? .before : .instead,
      operations: TriggerDescriptor.Operation.allCases.filter { events & Int($0.rawValue) != 0 },
      isForEachRow: body.bool("row"))
    trigger.arguments = body.list("args").map { $0["String"]?.string("sval") ?? "" }
    if body.bool("isconstraint") {
      let isDeferrable = body.bool("deferrable")
      trigger.deferral = body.bool("initdeferred") ? .initially : isDeferrable ? .onRequest : .never
    }
    for transition in body.list("transitionRels").compactMap({ $0["TriggerTransition"] }) {
      guard transition.bool("isTable") else {
        throw .unsupported("ROW variable naming in the REFERENCING clause", hint: "Use OLD TABLE or NEW TABLE.")
      }
      let isNew = transition.bool("isNew")
      guard (isNew ? trigger.newTable : trigger.oldTable) == nil else {
        throw SQLError("42P17", "\(isNew ? "NEW" : "OLD") TABLE cannot be specified multiple times")
      }
      if isNew { trigger.newTable = transition.string("name") } else { trigger.oldTable = transition.string("name") }
    }
    let create = CreateTriggerSyntax(
      trigger: trigger, function: body.qualifiedName("funcname"), columns: body.names("columns"),
      condition: try optional(body["whenClause"]), replaces: body.bool("replace"))
    return .trigger(relation(body["relation"]), name: trigger.name, .create(create))
  }
}
