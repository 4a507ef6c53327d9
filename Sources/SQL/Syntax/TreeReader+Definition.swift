import Schema
import Values

/// Statements that make, change and drop objects.
extension TreeReader {
  func isCascade(_ body: ParseNode) -> Bool { body.string("behavior") == "DROP_CASCADE" }

  package mutating func definition(_ tag: String, _ body: ParseNode) throws(SQLError) -> StatementSyntax {
    switch tag {
    case "CreateSchemaStmt":
      if let element = body.list("schemaElts").first {
        return .unsupported(
          "CREATE SCHEMA with its objects", hint: "Create them by statements of their own (\(element.tagged.tag)).")
      }
      return .createSchema(
        name: body.string("schemaname"), owner: body["authrole"].map { role($0) },
        ifNotExists: body.bool("if_not_exists"),
        location: nil)
    case "CreateSeqStmt":
      return .createSequence(
        try newRelation(body["sequence"], "sequence"), options(body.list("options")),
        ifNotExists: body.bool("if_not_exists"))
    case "AlterSeqStmt":
      return .alterSequence(
        relation(body["sequence"]), options(body.list("options")), ifExists: body.bool("missing_ok"))
    case "ViewStmt":
      guard let query = body["query"]?["SelectStmt"] else { return .unsupported("this view", hint: nil) }
      return .createView(
        CreateViewSyntax(
          relation: try newRelation(body["view"], "view"), columnNames: body.names("aliases"), query: try select(query),
          replaces: body.bool("replace"), options: viewOptions(body)))
    case "CreateEnumStmt":
      return .createEnumeration(relation(named: body.qualifiedName("typeName")), body.names("vals"))
    case "AlterEnumStmt":
      let type = relation(named: body.qualifiedName("typeName"))
      let new = body.string("newVal") ?? ""
      if let old = body.string("oldVal"), !old.isEmpty { return .alterEnumeration(type, .rename(old, to: new)) }
      return .alterEnumeration(
        type,
        .add(
          new, neighbor: body.string("newValNeighbor").flatMap { $0.isEmpty ? nil : $0 },
          isAfter: body.bool("newValIsAfter"), ifNotExists: body.bool("skipIfNewValExists")))
    case "AlterOwnerStmt": return changeOwner(body)
    case "CreateTableAsStmt": return try createTableAs(body)
    case "RefreshMatViewStmt":
      return .refreshView(
        relation(body["relation"]), isConcurrent: body.bool("concurrent"), isFilled: !body.bool("skipData"))
    case "RenameStmt": return rename(body)
    case "AlterObjectSchemaStmt":
      guard let type = objectType(body.string("objectType")) else {
        return .unsupported("this form of ALTER … SET SCHEMA", hint: nil)
      }
      if let function = functionName(body["object"], type: body.string("objectType")) {
        return .alterFunction(function, FunctionChangeSyntax(schema: body.string("newschema")))
      }
      return .moveToSchema(
        type,
        type == .type || type == .domain ? relation(named: names(of: body["object"])) : relation(body["relation"]),
        schema: body.string("newschema") ?? "", ifExists: body.bool("missing_ok"))
    default: return comment(body)
    }
  }

  private func objectType(_ name: String?) -> ObjectTypeSyntax? {
    switch name {
    case "OBJECT_TABLE": .table
    case "OBJECT_VIEW": .view
    case "OBJECT_MATVIEW": .materializedView
    case "OBJECT_SEQUENCE": .sequence
    case "OBJECT_INDEX": .index
    case "OBJECT_SCHEMA": .schema
    case "OBJECT_COLUMN": .column
    case "OBJECT_AGGREGATE": .function
    case "OBJECT_TABCONSTRAINT": .constraint
    case "OBJECT_TYPE": .type
    case "OBJECT_DOMAIN": .domain
    case "OBJECT_FUNCTION", "OBJECT_PROCEDURE", "OBJECT_ROUTINE": .function
    default: nil
    }
  }

  func words(of objectType: String?) -> String {
    (objectType ?? "").replacing("_TS", with: "_TEXT_SEARCH_").dropFirst("OBJECT_".count).split(separator: "_").joined(
      separator: " ")
  }

  package func relation(named names: [String]) -> RelationSyntax {
    RelationSyntax(schema: names.count > 1 ? names[names.count - 2] : nil, name: names.last ?? "", location: nil)
  }

  /// An object's name with its schema: a list of words, one word, or a type's name.
  /// - Parameter partsMax: 3 for a part of a table, such as a column.
  func names(of object: ParseNode?, partsMax: Int = 2) -> [String] {
    if let type = object?["TypeName"] { return type.qualifiedName("names") }
    return object?["List"]?.qualifiedName("items", partsMax: partsMax) ?? object?["String"]?.string("sval").map { [$0] }
      ?? []
  }

  package func drop(_ body: ParseNode) -> StatementSyntax {
    let relations = body.list("objects").map { relation(named: names(of: $0)) }
    let (ifExists, cascade) = (body.bool("missing_ok"), isCascade(body))
    switch objectType(body.string("removeType")) {
    case .table: return .dropTables(relations, ifExists: ifExists, cascade: cascade)
    case .index:
      return .dropIndexes(relations, ifExists: ifExists, cascade: cascade, isConcurrent: body.bool("concurrent"))
    case .function:
      return .dropFunctions(
        body.list("objects").compactMap { functionName($0, type: body.string("removeType")) }, ifExists: ifExists,
        cascade: cascade)
    case let type? where [.view, .materializedView, .sequence, .schema, .type, .domain].contains(type):
      return .dropObjects(type, relations, ifExists: ifExists, cascade: cascade)
    default: return .unsupported("DROP \(words(of: body.string("removeType")))", hint: nil)
    }
  }

  private func rename(_ body: ParseNode) -> StatementSyntax {
    if body.string("renameType") == "OBJECT_ROLE" {
      return .access(.renameRole(body.string("subname") ?? "", to: body.string("newname") ?? ""))
    }
    if body.string("renameType") == "OBJECT_DATABASE" {
      return .access(.renameDatabase(body.string("subname") ?? "", to: body.string("newname") ?? ""))
    }
    if body.string("renameType") == "OBJECT_DOMCONSTRAINT" {
      return .alterDomain(
        relation(named: names(of: body["object"])),
        .renameConstraint(body.string("subname") ?? "", to: body.string("newname") ?? ""))
    }
    if objectType(body.string("renameType")) == .function,
      let function = functionName(body["object"], type: body.string("renameType"))
    {
      return .alterFunction(function, FunctionChangeSyntax(name: body.string("newname")))
    }
    guard let type = objectType(body.string("renameType")) else {
      return .unsupported("ALTER \(words(of: body.string("renameType"))) … RENAME", hint: nil)
    }
    let subject = body.string("subname")
    let object: RelationSyntax =
      switch type {
      case .schema: relation(named: [subject ?? ""])
      case .type, .domain: relation(named: names(of: body["object"]))
      default: relation(body["relation"])
      }
    return .rename(
      RenameSyntax(
        type: type, relation: object, part: [.schema, .type, .domain].contains(type) ? nil : subject,
        name: body.string("newname") ?? "", ifExists: body.bool("missing_ok"),
        altered: type == .column
          ? objectType(body.string("relationType")) ?? .table : type == .constraint ? .table : type))
  }

  private func comment(_ body: ParseNode) -> StatementSyntax {
    let function = functionName(body["object"], type: body.string("objtype"))
    let hasPart = ["OBJECT_COLUMN", "OBJECT_TABCONSTRAINT"].contains(body.string("objtype"))
    let names = function.map { [$0.name.name] } ?? names(of: body["object"], partsMax: hasPart ? 3 : 2)
    if let kind = body.string("objtype"), kind == "OBJECT_ROLE" || kind == "OBJECT_DATABASE" {
      let text = body.string("comment").flatMap { $0.isEmpty ? nil : $0 }
      return .access(.comment(name: names.last ?? "", isOfRole: kind == "OBJECT_ROLE", text))
    }
    if body.string("objtype") == "OBJECT_DOMCONSTRAINT", let items = body["object"]?["List"]?.list("items") {
      return .comment(
        CommentSyntax(
          type: .domain, relation: relation(named: self.names(of: items.first)), part: self.names(of: items.last).last,
          function: nil, text: body.string("comment").flatMap { $0.isEmpty ? nil : $0 }))
    }
    guard let type = objectType(body.string("objtype")), !names.isEmpty else {
      return .unsupported("COMMENT ON \(words(of: body.string("objtype")))", hint: nil)
    }
    return .comment(
      CommentSyntax(
        type: type, relation: relation(named: hasPart ? names.dropLast() : names), part: hasPart ? names.last : nil,
        function: function,
        text: body.string("comment").flatMap { $0.isEmpty ? nil : $0 }))
  }

  /// The INTO of a query, which stands in the first branch of a set operation.
  static func into(of query: ParseNode) -> ParseNode? {
    var first = query
    while let left = first["larg"] { first = left }
    return first["intoClause"]
  }

  /// Also `SELECT … INTO`.
  package mutating func createTableAs(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    let isSelect = body["into"] == nil
    let into = body["into"] ?? Self.into(of: body)
    let relation = try newRelation(into?["rel"], "table")
    skipStorageOptions(into?.list("options") ?? [])
    if let method = into?.string("accessMethod"), method != "heap" { throw .unsupported("the access method \(method)") }
    var create = CreateTableAsSyntax(
      relation: relation, onCommit: into?.string("onCommit").flatMap(CommitActionSyntax.init),
      columnNames: into?.names("colNames") ?? [], query: SelectSyntax(),
      isFilled: !(into?.bool("skipData") ?? false), ifNotExists: body.bool("if_not_exists"),
      isMaterializedView: body.string("objtype") == "OBJECT_MATVIEW", tablespace: into?.string("tableSpaceName"))
    if let query = isSelect ? body : body["query"]?["SelectStmt"] {
      create.query = try select(query, mayHaveInto: isSelect)
    } else if let execute = body["query"]?["ExecuteStmt"] {
      create.prepared = (execute.string("name") ?? "", try expressions(execute.list("params")))
    }
    return .createTableAs(create)
  }

  // MARK: - ALTER TABLE

  package mutating func alterTable(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    guard let type = objectType(body.string("objtype")),
      [.table, .sequence, .view, .materializedView, .index].contains(type)
    else {
      return .unsupported("ALTER \(words(of: body.string("objtype")))", hint: nil)
    }
    var alterations: [AlterationSyntax] = []
    for command in body.list("cmds") {
      guard let command = command["AlterTableCmd"] else { continue }
      guard let alteration = try alteration(command) else {
        let form = (command.string("subtype") ?? "").dropFirst("AT_".count)
        return .unsupported("this form of ALTER TABLE (\(form))", hint: nil)
      }
      if case .tune = alteration { command.skip() }
      // The constraint itself only gives the name.
      if case .addConstraint(let constraint) = alteration, let column = constraint.column {
        alterations.append(.setNotNull(column: column, true))
        if constraint.name == nil { continue }
      }
      alterations.append(alteration)
    }
    return .alterTable(type, relation(body["relation"]), alterations, ifExists: body.bool("missing_ok"))
  }

  mutating func alteration(_ command: ParseNode) throws(SQLError) -> AlterationSyntax? {
    let name = command.string("name") ?? ""
    let isMissingFine = command.bool("missing_ok")
    let definition = command["def"]
    if let trait = trait(command) { return .setTrait(trait) }
    switch command.string("subtype") {
    case "AT_AddColumn":
      guard let node = definition?["ColumnDef"] else { return nil }
      return .addColumn(try column(node), ifNotExists: isMissingFine)
    case "AT_AddConstraint":
      guard let node = definition?["Constraint"] else { return nil }
      let constraint = try self.constraint(node)
      if case .unsupported(let what) = constraint.kind { throw .unsupported("ALTER TABLE … ADD \(what)") }
      return .addConstraint(constraint)
    case "AT_DropConstraint": return .dropConstraint(name, ifExists: isMissingFine, cascade: isCascade(command))
    case "AT_ValidateConstraint": return .validateConstraint(name)
    case "AT_DisableTrigAll": return .skipForeignKeys(true)
    case "AT_EnableTrigAll": return .skipForeignKeys(false)
    case "AT_EnableTrig": return .enableTrigger(name, .origin)
    case "AT_EnableAlwaysTrig": return .enableTrigger(name, .always)
    case "AT_EnableReplicaTrig": return .enableTrigger(name, .replica)
    case "AT_DisableTrig": return .enableTrigger(name, .disabled)
    case "AT_EnableTrigUser": return .enableTrigger(nil, .origin)
    case "AT_DisableTrigUser": return .enableTrigger(nil, .disabled)
    case "AT_DropColumn": return .dropColumn(name, ifExists: isMissingFine, cascade: isCascade(command))
    case "AT_ColumnDefault":
      let value = try optional(definition)
      return ClauseMark.expression.argument(in: value).map { .setExpression(column: name, $0) }
        ?? .setDefault(column: name, value)
    case "AT_SetNotNull": return .setNotNull(column: name, true)
    case "AT_DropNotNull": return .setNotNull(column: name, false)
    case "AT_AlterColumnType":
      guard let node = definition?["ColumnDef"] else { return nil }
      return .setType(
        column: name, typeName(node["typeName"]), collation: node["collClause"]?.qualifiedName("collname"),
        using: try optional(node["raw_default"]))
    case "AT_AddIdentity":
      guard let node = definition?["Constraint"] else { return nil }
      node["contype"]?.skip()
      return .addIdentity(
        column: name, always: node.string("generated_when") == "a", options(node.list("options")))
    case "AT_DropIdentity": return .dropIdentity(column: name, ifExists: isMissingFine)
    case "AT_SetIdentity":
      let options = options(definition?["List"]?.list("items") ?? [])
      var always: Bool?
      if let option = options.first(where: { $0.name == "generated" }) {
        always = option.value == .number(Int(UInt8(ascii: "a")))
      }
      return .setIdentity(column: name, always: always, options.filter { $0.name != "generated" })
    case "AT_DropExpression": return .dropExpression(column: name, ifExists: isMissingFine)
    case "AT_AlterConstraint":
      guard let node = definition?["Constraint"] else { return nil }
      node["contype"]?.skip()
      let name = node.string("conname") ?? ""
      let deferral = deferral(of: node)
      let enforcement = clauses.enforcements.last { holds($0.offset) && $0.constraint == name }
      return .alterConstraint(
        name, enforcement?.namesDeferral == false ? nil : deferral, isEnforced: enforcement?.isEnforced)
    case "AT_ChangeOwner": return .changeOwner(role(command["newowner"]))
    case "AT_SetTableSpace": return .setTablespace(name)
    case "AT_AddInherit": return .inherit(relation(definition))
    case "AT_DropInherit": return .noInherit(relation(definition))
    case "AT_AttachPartition":
      guard let partition = definition?["PartitionCmd"] else { return nil }
      guard let bound = partition["bound"] else { return .attachIndex(relation(partition["name"])) }
      return .attachPartition(relation(partition["name"]), try partitionBound(bound))
    case "AT_DetachPartition":
      guard let partition = definition?["PartitionCmd"] else { return nil }
      return .detachPartition(relation(partition["name"]), isConcurrent: partition.bool("concurrent"))
    // What the rewriter has put in the place of SPLIT. Every table is logged.
    case "AT_SetLogged":
      return clauses.sharding.split(in: statementStart...statementEnd).map { .split($0, rows: []) }
        ?? .tune(column: nil)
    case "AT_SetStatistics", "AT_SetStorage": return .tune(column: name.isEmpty ? nil : name, recurses: true)
    case "AT_SetCompression": return .tune(column: name.isEmpty ? nil : name)
    case "AT_ClusterOn", "AT_DropCluster", "AT_DropOids", "AT_SetUnLogged": return .tune(column: nil)
    case "AT_SetAccessMethod":
      guard name == "heap" else { throw .unsupported("the access method \(name)") }
      return .tune(column: nil)
    case "AT_SetOptions", "AT_ResetOptions": return .tune(column: name)
    case "AT_SetRelOptions", "AT_ResetRelOptions":
      let isKnown = definition?["List"]?.list("items").allSatisfy { option in
        let name = option["DefElem"]?.string("defname") ?? ""
        return name.hasPrefix("autovacuum_") || Self.storageOptions.contains(name)
      }
      return isKnown ?? false ? .tune(column: nil) : nil
    default: return nil
    }
  }
}
