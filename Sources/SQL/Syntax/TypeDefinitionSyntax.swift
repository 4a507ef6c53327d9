import Schema
import Values

/// A statement about a composite or range type, a collation, an extension or an auxiliary object. What composite types share with all types, such as `DROP TYPE`,
/// is not here.
package enum TypeDefinitionSyntax: Sendable {
  case createComposite(RelationSyntax, [ColumnSyntax])
  /// `ADD`, `DROP` and `ALTER ATTRIBUTE` are as for the columns of a table.
  case alterComposite(RelationSyntax, [AlterationSyntax])
  case renameAttribute(RelationSyntax, String, to: String)
  case createRange(RelationSyntax, [AuxiliarySyntax.Attribute])
  case auxiliary(AuxiliarySyntax)
  case publication(PublicationSyntax)
  case subscription(SubscriptionSyntax)
  case createCollation(RelationSyntax, [OptionSyntax], ifNotExists: Bool)
  case createExtension(String, [OptionSyntax], ifNotExists: Bool)
  /// The type is `.collation` or `.extension`.
  case change(ObjectTypeSyntax, RelationSyntax, Change)
  case drop(ObjectTypeSyntax, [RelationSyntax], ifExists: Bool, cascade: Bool)

  package enum Change: Sendable {
    case rename(to: String)
    case move(toSchema: String)
    case comment(String?)
    /// `REFRESH VERSION` of a collation, `UPDATE [TO version]` of an extension.
    case update(to: String?)
  }

  package var command: String {
    switch self {
    case .createComposite, .createRange: "CREATE TYPE"
    case .auxiliary(let syntax): syntax.command
    case .publication(let syntax): syntax.command
    case .subscription(let syntax): syntax.command
    case .alterComposite, .renameAttribute: "ALTER TYPE"
    case .createCollation: "CREATE COLLATION"
    case .createExtension: "CREATE EXTENSION"
    case .change(_, _, .comment): "COMMENT"
    case .change(let type, _, _): "ALTER \(type.rawValue.uppercased())"
    case .drop(let type, _, _, _): "DROP \(type.rawValue.uppercased())"
    }
  }
}

extension TreeReader {
  /// Nil for any other statement.
  mutating func typeDefinition(_ tag: String, _ body: ParseNode) throws(SQLError) -> TypeDefinitionSyntax? {
    if let own = try auxiliary(tag, body) { return .auxiliary(own) }
    if let own = try publication(tag, body) { return .publication(own) }
    if let own = try subscription(tag, body) { return .subscription(own) }
    switch tag {
    case "CreateStatsStmt": return .auxiliary(.createStatistics(try createStatistics(body)))
    case "CreateRangeStmt":
      return .createRange(relation(named: body.qualifiedName("typeName")), attributes(body.list("params")))
    case "CompositeTypeStmt":
      var attributes: [ColumnSyntax] = []
      for node in body.list("coldeflist") { attributes.append(try column(node.tagged.body)) }
      return .createComposite(relation(body["typevar"]), attributes)
    case "AlterTableStmt" where body.string("objtype") == "OBJECT_TYPE":
      var alterations: [AlterationSyntax] = []
      for command in body.list("cmds") {
        // It is about tables OF the type, which there are none of.
        command.tagged.body["behavior"]?.skip()
        guard let alteration = try alteration(command.tagged.body) else {
          throw .unsupported("this form of ALTER TYPE")
        }
        alterations.append(alteration)
      }
      return .alterComposite(relation(body["relation"]), alterations)
    case "RenameStmt" where body.string("renameType") == "OBJECT_ATTRIBUTE":
      body["behavior"]?.skip()
      return .renameAttribute(
        relation(body["relation"]), body.string("subname") ?? "", to: body.string("newname") ?? "")
    case "DefineStmt" where body.string("kind") == "OBJECT_COLLATION":
      return .createCollation(
        relation(named: body.qualifiedName("defnames")), options(body.list("definition")),
        ifNotExists: body.bool("if_not_exists"))
    case "CreateExtensionStmt":
      return .createExtension(
        body.string("extname") ?? "", options(body.list("options")), ifNotExists: body.bool("if_not_exists"))
    case "AlterCollationStmt":
      return .change(.collation, relation(named: body.qualifiedName("collname")), .update(to: nil))
    case "AlterExtensionStmt":
      let version = if case .text(let text)? = options(body.list("options")).first?.value { text } else { String?.none }
      return .change(.extension, relation(named: [body.string("extname") ?? ""]), .update(to: version))
    case "DropStmt":
      return ownType(body.string("removeType")).map { type in
        .drop(
          type, body.list("objects").map { relation(named: names(of: $0)) }, ifExists: body.bool("missing_ok"),
          cascade: isCascade(body))
      }
    case "RenameStmt": return change(body, body.string("renameType")) { .rename(to: body.string("newname") ?? "") }
    case "AlterObjectSchemaStmt":
      return change(body, body.string("objectType")) { .move(toSchema: body.string("newschema") ?? "") }
    case "CommentStmt":
      return change(body, body.string("objtype")) { .comment(body.string("comment").flatMap { $0.isEmpty ? nil : $0 }) }
    default: return nil
    }
  }

  private func ownType(_ name: String?) -> ObjectTypeSyntax? {
    name == "OBJECT_COLLATION" ? .collation : name == "OBJECT_EXTENSION" ? .extension : nil
  }

  private func change(_ body: ParseNode, _ type: String?, _ read: () -> TypeDefinitionSyntax.Change)
    -> TypeDefinitionSyntax?
  {
    ownType(type).map { .change($0, relation(named: names(of: body["object"])), read()) }
  }
}

/// One step from a column to the part of it that is assigned to.
package enum TargetStep: Sendable {
  case field(String)
  case subscripts([SubscriptSyntax])
}

extension TargetSyntax {
  /// Whether all of the column is set.
  package var isWhole: Bool { subscripts.isEmpty && steps.isEmpty }

  mutating func append(_ bounds: SubscriptSyntax) {
    switch steps.last {
    case nil: subscripts.append(bounds)
    case .field: steps.append(.subscripts([bounds]))
    case .subscripts(let before): steps[steps.count - 1] = .subscripts(before + [bounds])
    }
  }
}
