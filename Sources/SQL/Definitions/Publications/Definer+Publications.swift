import Binder
import Executor
import Keys
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// `CREATE` and `ALTER PUBLICATION`.
extension Definer {
  func define(_ syntax: PublicationSyntax) async throws(SQLError) {
    let changes = try schemaChanges(syntax.command, isOneStep: false)
    var object: TableDescriptor
    if case .create(let hasAllTables) = syntax.action {
      object = try await createPublication(syntax.name, hasAllTables: hasAllTables, changes)
    } else {
      object = try publication(named: syntax.name)
      _ = try authorize(changing: object)
    }
    guard var own = object.publication else { return }
    try own.apply(syntax.options)
    // Also without options: the change of the publication itself puts all changes of its members into one order.
    try await changes.redefine(object.id) { [own] in
      $0.kind = .auxiliary(Auxiliary(name: syntax.name, .publication(own)))
    }
    object = try changes.table(object.id)
    if !syntax.tables.isEmpty || !syntax.schemas.isEmpty { try await changeMembers(of: object, syntax, changes) }
    try requireFittingMembers(of: object, isNew: !syntax.tables.isEmpty || !syntax.schemas.isEmpty)
  }

  /// - Throws: 42704 where there is none.
  func publication(named name: String) throws(SQLError) -> TableDescriptor {
    guard let object = catalog.publication(named: name) else {
      throw SQLError(.undefinedObject, "publication \"\(name)\" does not exist")
    }
    return object
  }

  func requireFree(publication name: String) throws(SQLError) {
    try rights.require(.create, on: shown(facts.databaseObject(in: catalog)))
    guard catalog.publication(named: name) == nil else {
      throw SQLError(.duplicateObject, "publication \"\(name)\" already exists")
    }
  }

  /// - Throws: 42501 where a role may not own a publication.
  func requireOwner(_ role: RoleID, ofPublication object: TableDescriptor) throws(SQLError) {
    guard let own = object.publication, !rights.isSuperuser, !rights.of(role).isSuperuser else { return }
    try rights.of(role).require(.create, on: shown(facts.databaseObject(in: catalog)))
    guard own.hasAllTables || members(of: object).contains(where: { catalog.tables[$0.own.object]?.isSchema == true })
    else { return }
    throw SQLError(
      .insufficientPrivilege, "permission denied to change owner of publication \"\(object.plainName)\"",
      hint:
        "The owner of a FOR \(own.hasAllTables ? "ALL TABLES" : "TABLES IN SCHEMA") publication must be a superuser.")
  }

  private func createPublication(_ name: String, hasAllTables: Bool, _ changes: SchemaChanges) async throws(SQLError)
    -> TableDescriptor
  {
    try requireFree(publication: name)
    if hasAllTables { try rights.requireSuperuser(to: "create FOR ALL TABLES publication") }
    let own = Auxiliary(name: name, .publication(PublicationDescriptor(hasAllTables: hasAllTables)))
    try await changes.change(.createObject(TableDescriptor(own, schema: "pg_catalog")))
    return try publication(named: name)
  }

  private func members(of publication: TableDescriptor) -> [(id: TableID, own: PublicationMember)] {
    catalog.members(naming: publication.id).compactMap { object in object.publicationMember.map { (object.id, $0) } }
  }

  private func changeMembers(of publication: TableDescriptor, _ syntax: PublicationSyntax, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    if !syntax.schemas.isEmpty {
      switch syntax.action {
      case .create: try rights.requireSuperuser(to: "create FOR TABLES IN SCHEMA publication")
      case .add, .set: try rights.requireSuperuser(to: "add or set schemas")
      case .drop: break
      }
    }
    if publication.publication?.hasAllTables == true {
      throw SQLError(
        .objectNotInPrerequisiteState, "publication \"\(syntax.name)\" is defined as FOR ALL TABLES",
        detail:
          "\(syntax.tables.isEmpty ? "Schemas" : "Tables") cannot be added to or dropped from FOR ALL TABLES publications."
      )
    }
    let named: [PublicationMember]
    do throws(SQLError) {
      named = try MemberBuilder(publication: publication.id, context: bindingContext(), rights: rights).members(
        of: syntax)
    } catch { throw error.located(in: sourceText) }
    let existing = members(of: publication)
    var dropped: [TableID] = []
    if case .set = syntax.action { dropped = existing.map(\.id) }
    for member in named {
      let (object, known) = (try changes.table(member.object), existing.first { $0.own.object == member.object })
      switch syntax.action {
      case .drop:
        guard let known else {
          let what = object.isSchema ? "tables from schema \"\(object.name)\" are" : "relation \"\(object.name)\" is"
          throw SQLError(.undefinedObject, "\(what) not part of the publication")
        }
        dropped.append(known.id)
        continue
      case .add where known != nil:
        throw SQLError(
          .duplicateObject,
          "\(object.isSchema ? "schema" : "relation") \"\(object.name)\" is already member of publication \"\(syntax.name)\""
        )
      case .create, .add, .set: try await add(member, changes)
      }
    }
    if !dropped.isEmpty { try await changes.change(.dropObjects(dropped, cascade: false)) }
  }

  private func add(_ member: PublicationMember, _ changes: SchemaChanges) async throws(SQLError) {
    // No other statement may drop or rename the columns meanwhile.
    if member.columns != nil || member.filter != nil {
      try await changes.lock(try changes.table(member.object).partition?.table ?? member.object)
    }
    // Ids would not stay unique as a name, since a restore changes them.
    let own = Auxiliary(
      name: String(session.random.next(), radix: 36), .publicationMember(member),
      needs: [member.publication, member.object])
    var object = TableDescriptor(own, schema: "pg_catalog")
    object.storedAccess = .standard
    try await changes.change(.createObject(object))
  }

  /// - Parameter isNew: whether the statement has changed members, and not options.
  private func requireFittingMembers(of publication: TableDescriptor, isNew: Bool) throws(SQLError) {
    let all = members(of: publication).compactMap { member in catalog.tables[member.own.object].map { ($0, member.own) }
    }
    for (table, member) in all where member.columns != nil || member.filter != nil {
      let list =
        "cannot use column list for relation \"\(table.schema).\(table.name)\" in publication \"\(publication.plainName)\""
      if member.columns != nil, all.contains(where: \.0.isSchema) {
        throw SQLError(
          .invalidParameterValue, list,
          detail: "Column lists cannot be specified in publications containing FOR TABLES IN SCHEMA elements.")
      }
      guard table.isDivided, publication.publication?.isViaRoot == false else { continue }
      let message =
        !isNew
        ? "cannot set parameter \"publish_via_partition_root\" to false for publication \"\(publication.plainName)\""
        : member.filter == nil ? list : "cannot use publication WHERE clause for relation \"\(table.name)\""
      throw SQLError(
        .invalidParameterValue, message,
        detail: "A partitioned table can have a WHERE clause or a column list only with publish_via_partition_root.")
    }
  }
}

extension PublicationDescriptor {
  fileprivate mutating func apply(_ options: [OptionSyntax]) throws(SQLError) {
    guard Set(options.map(\.name)).count == options.count else {
      throw SQLError(.syntaxError, "conflicting or redundant options")
    }
    for option in options {
      switch (option.name, option.value) {
      case ("publish_via_partition_root", _):
        guard let isOn = try? StatementBinder.isOn(option) else {
          throw SQLError(.syntaxError, "\(option.name) requires a Boolean value")
        }
        isViaRoot = isOn
      case ("publish", .text(let list)):
        actions = []
        for word in list.lowercased().split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
          guard let action = Actions(named: String(word)) else {
            throw SQLError(.syntaxError, "unrecognized value for publication option \"publish\": \"\(word)\"")
          }
          actions.insert(action)
        }
      case ("publish", _): throw SQLError(.syntaxError, "invalid list syntax in parameter \"publish\"")
      default: throw SQLError(.syntaxError, "unrecognized publication parameter: \"\(option.name)\"")
      }
    }
  }
}
