import Values

/// `CREATE PUBLICATION`, and the forms of `ALTER PUBLICATION` that other objects do not have (`AuxiliarySyntax`).
package struct PublicationSyntax: Sendable {
  package enum Action: Sendable {
    case create(hasAllTables: Bool)
    case add, set, drop
  }

  package struct Table: Sendable {
    package var relation: RelationSyntax
    /// None for all.
    package var columns: [String]
    package var filter: ExpressionSyntax?
  }

  package var name: String
  package var action: Action
  package var options: [OptionSyntax]
  package var tables: [Table] = []
  /// Nil stands for `CURRENT_SCHEMA`.
  package var schemas: [String?] = []

  package var command: String { if case .create = action { "CREATE PUBLICATION" } else { "ALTER PUBLICATION" } }
}

extension TreeReader {
  /// Nil for any other statement.
  mutating func publication(_ tag: String, _ body: ParseNode) throws(SQLError) -> PublicationSyntax? {
    let action: PublicationSyntax.Action
    switch tag {
    case "CreatePublicationStmt": action = .create(hasAllTables: body.bool("for_all_tables"))
    case "AlterPublicationStmt":
      action = ["AP_SetObjects": .set, "AP_DropObjects": .drop][body.string("action") ?? ""] ?? .add
    default: return nil
    }
    var syntax = PublicationSyntax(
      name: body.string("pubname") ?? "", action: action, options: options(body.list("options")))
    for object in body.list("pubobjects").map(\.tagged.body) {
      guard object.string("pubobjtype") == "PUBLICATIONOBJ_TABLE", let table = object["pubtable"] else {
        syntax.schemas.append(object.string("name"))
        continue
      }
      // The grammar leaves it behind in a table that follows another one.
      object["name"]?.skip()
      syntax.tables.append(
        .init(
          relation: relation(table["relation"]), columns: table.names("columns"),
          filter: try optional(table["whereClause"])))
    }
    return syntax
  }
}
