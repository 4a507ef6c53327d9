import Binder
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The privileges that follow from the text of a definition. What a statement names wrongly passes here, and fails when the statement runs.
/// `Authorized` has the checks of the objects that a statement finds as it runs.
extension Definer {
  /// - Throws: 42501, also for each kind of statement that is not listed.
  func requirePrivileges(for syntax: StatementSyntax) throws(SQLError) {
    if rights.isSuperuser { return }
    switch syntax {
    case .createAggregate(let create): try requireCreation(of: create.name)
    case .createTable(let create): try requirePrivileges(for: create)
    case .createTableAs(let create): try requireCreation(of: create.relation)
    case .createView(let create): try requireCreation(of: create.relation)
    case .createSequence(let relation, _, _): try requireCreation(of: relation)
    case .createEnumeration(let name, _): try requireCreation(of: name)
    case .createDomain(let create):
      try requireCreation(of: create.name)
      try requireUsage(of: create.type)
    case .createFunction(let create):
      try requireCreation(of: create.name)
      for type in create.parameters.map(\.type) + (create.result.map { [$0] } ?? []) { try requireUsage(of: type) }
    case .refreshView(let relation, _, _), .reindex(.index(let relation)), .reindex(.table(let relation)):
      try bindingContext().requireUsage(ofSchema: relation.schema)
    case .dropTables(let relations, _, _), .dropIndexes(let relations, _, _, _), .dropObjects(_, let relations, _, _),
      .truncate(let relations, _, _):
      for relation in relations { try bindingContext().requireUsage(ofSchema: relation.schema) }
    case .dropFunctions(let names, _, _):
      for name in names { try bindingContext().requireUsage(ofSchema: name.name.schema) }
    case .createSchema(_, let owner, _, _):
      let role = try role(owner ?? .current)
      try rights.require(.create, on: ownDatabase)
      try requireMembership(of: role)
    case .createDatabase:
      guard rights.attributes.createsDatabases else { throw .denied("permission denied to create database") }
    case .dropDatabase(let name, _, _):
      if let database = try? database(named: name) { try rights.requireOwnership(of: shown(database)) }
    case .tablespace(let name, .create, _):
      throw SQLError(
        .insufficientPrivilege, "permission denied to create tablespace \"\(name)\"",
        hint: "Must be superuser to create a tablespace.")
    case .tablespace(let name, _, _): throw .denied("must be owner of tablespace \(name)")
    // These have each object authorized that they find.
    case .access, .trigger, .policy, .alterTable, .alterSequence, .alterEnumeration, .alterDomain, .alterFunction,
      .rename, .moveToSchema, .comment, .createIndex, .reindex(.schema), .reindex(.database):
      break
    case .typeDefinition(.createComposite(let name, _)), .typeDefinition(.createRange(let name, _)):
      try requireCreation(of: name)
    case .typeDefinition: break
    default: try rights.requireSuperuser(to: "run this statement")
    }
  }

  private func requirePrivileges(for create: CreateTableSyntax) throws(SQLError) {
    try requireCreation(of: create.relation)
    for column in create.columns { try requireUsage(of: column.type) }
  }

  func requirePrivileges(for alteration: AlterationSyntax, of table: TableDescriptor) throws(SQLError) {
    var constraints: [ConstraintSyntax] = []
    switch alteration {
    case .addConstraint(let constraint): constraints = [constraint]
    case .addColumn(let column, _):
      try requireUsage(of: column.type)
      constraints = column.constraints
    case .setType(_, let type, _, _): try requireUsage(of: type)
    case .skipForeignKeys where !table.foreignKeys.isEmpty || !catalog.referencing(table.id).isEmpty:
      try rights.requireSuperuser(to: "enable or disable the checks of foreign keys")
    default: break
    }
    for constraint in constraints {
      switch constraint.kind {
      case .unique, .primaryKey, .deferrablePrimaryKey, .exclusion: try requireCreation(in: table.schema)
      default: break
      }
    }
  }

  // MARK: Objects

  var ownDatabase: TableDescriptor { shown(facts.databaseObject(in: catalog)) }

  /// Comes before the statement makes a temporary schema, or binds a query.
  private func requireCreation(of relation: RelationSyntax) throws(SQLError) {
    if bindingContext().isTemporary(new: relation) { return try requireTemporary() }
    if let schema = try? TableBuilder.targetSchema(relation, bindingContext()) { try requireCreation(in: schema) }
  }

  func requireCreation(in name: String) throws(SQLError) {
    if name.utf8.contains(0x1f) { throw .denied("permission denied for schema \(name)") }
    if TemporarySchema.processID(of: name) != nil { return try requireTemporary() }
    if let schema = catalog.schema(named: name) { try rights.require(.create, on: schema) }
  }

  private func requireTemporary() throws(SQLError) {
    guard !rights.has(.temporary, on: ownDatabase) else { return }
    throw .denied("permission denied to create temporary tables in database \"\(facts.database)\"")
  }

  func requireUsage(of type: TypeNameSyntax) throws(SQLError) {
    if type.names.last == TypeNameSyntax.ofColumn { return }
    let context = bindingContext()
    try context.requireUsage(ofSchema: type.names.dropLast().last)
    guard let own = context.ownType(named: type.names), own.isType else { return }
    try rights.require(.usage, on: own)
  }
}
