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
    case .policy(let policy): try requireOwnership(of: policy.table)
    case .createAggregate(let create): try requireCreation(of: create.name)
    case .createTable(let create): try requirePrivileges(for: create)
    case .createTableAs(let create):
      try requireCreation(of: create.relation)
      try requireTablespace(create.tablespace)
    case .createView(let create):
      let schema = try requireCreation(of: create.relation)
      // A view of temporary tables goes into the session's own schema, where others have nothing.
      if create.replaces, let known = schema.flatMap({ catalog.relation(schema: $0, name: create.relation.name) }) {
        try rights.requireOwnership(of: known)
      }
    case .createSequence(let relation, let options, _):
      try requireCreation(of: relation)
      try requireOwnership(ofTableIn: options)
    case .alterSequence(let relation, let options, _):
      try requireOwnership(of: relation)
      try requireOwnership(ofTableIn: options)
    case .createEnumeration(let name, _): try requireCreation(of: name)
    case .createDomain(let create):
      try requireCreation(of: create.name)
      try requireUsage(of: create.type)
    case .createFunction(let create):
      try requireCreation(of: create.name)
      for type in create.parameters.map(\.type) + (create.result.map { [$0] } ?? []) { try requireUsage(of: type) }
    case .createIndex(let create):
      if let table = try requireOwnership(of: create.relation) { try requireCreation(in: table.schema) }
      try requireTablespace(create.tablespace)
    case .alterTable(_, let relation, let alterations, _):
      // Only an owner may wait for the table.
      try requireOwnership(of: relation)
      for case .attachIndex(let index) in alterations { try requireOwnership(of: index) }
    case .alterEnumeration(let relation, _), .alterDomain(let relation, _): try requireOwnership(of: relation)
    case .refreshView(let relation, _, _), .reindex(.index(let relation)), .reindex(.table(let relation)):
      if let object = try named(relation), !rights.maintains(object) { try rights.requireOwnership(of: object) }
    case .reindex(.schema(let name)):
      if !rights.owns(ownDatabase), !rights.hasPrivileges(of: .maintain) { try requireOwnership(ofSchema: name) }
    case .reindex(.database): if !rights.hasPrivileges(of: .maintain) { try rights.requireOwnership(of: ownDatabase) }
    case .alterFunction(let name, let change):
      guard let function = try requireOwnership(of: name) else { return }
      if change.name != nil || change.schema != nil { try requireCreation(in: change.schema ?? function.schema) }
    case .dropIndexes(let relations, _, _, _):
      for relation in relations { if let index = try named(relation) { _ = try authorize(dropping: index) } }
    case .dropTables(let relations, _, _), .dropObjects(_, let relations, _, _), .truncate(let relations, _, _):
      for relation in relations { try bindingContext().requireUsage(ofSchema: relation.schema) }
    case .dropFunctions(let names, _, _):
      for name in names { try bindingContext().requireUsage(ofSchema: name.name.schema) }
    case .rename(let rename) where rename.type == .schema:
      try requireOwnership(ofSchema: rename.relation.name)
      try rights.require(.create, on: ownDatabase)
    case .rename(let rename):
      guard let object = try requireOwnership(of: rename.relation) else { return }
      if rename.part == nil, !object.isType { try requireCreation(in: object.schema) }
    case .moveToSchema(_, let relation, let schema, _):
      try requireOwnership(of: relation)
      try requireCreation(in: schema)
    case .comment(let comment) where comment.type == .schema: try requireOwnership(ofSchema: comment.relation.name)
    case .comment(let comment):
      if let function = comment.function {
        try requireOwnership(of: function)
      } else {
        try requireOwnership(of: comment.relation)
      }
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
    // These check for themselves.
    case .access, .trigger: break
    case .typeDefinition(.createComposite(let name, _)), .typeDefinition(.createRange(let name, _)):
      try requireCreation(of: name)
    case .typeDefinition: break
    default: try rights.requireSuperuser(to: "run this statement")
    }
  }

  private func requirePrivileges(for create: CreateTableSyntax) throws(SQLError) {
    try requireCreation(of: create.relation)
    try requireTablespace(create.tablespace)
    if let partition = create.partitionOf { try requireOwnership(of: partition.table) }
    for like in create.likes { if let source = try named(like.relation) { try rights.require(.select, on: source) } }
    for column in create.columns { try requireUsage(of: column.type) }
    for constraint in create.constraints + create.columns.flatMap(\.constraints) {
      try requirePrivileges(for: constraint)
    }
  }

  func requirePrivileges(for alteration: AlterationSyntax, of table: TableDescriptor) throws(SQLError) {
    var constraints: [ConstraintSyntax] = []
    switch alteration {
    case .addConstraint(let constraint): constraints = [constraint]
    case .addColumn(let column, _):
      try requireUsage(of: column.type)
      constraints = column.constraints
    case .setType(_, let type, _, _): try requireUsage(of: type)
    case .setTablespace(let name): try requireTablespace(name)
    case .attachPartition(let relation, _): try requireOwnership(of: relation)
    case .skipForeignKeys where !table.foreignKeys.isEmpty || !catalog.referencing(table.id).isEmpty:
      try rights.requireSuperuser(to: "enable or disable the checks of foreign keys")
    default: break
    }
    for constraint in constraints {
      switch constraint.kind {
      case .unique, .primaryKey, .deferrablePrimaryKey, .exclusion: try requireCreation(in: table.schema)
      default: break
      }
      try requirePrivileges(for: constraint)
    }
  }

  private func requirePrivileges(for constraint: ConstraintSyntax) throws(SQLError) {
    if let name = constraint.tablespace { try requireTablespace(name) }
    guard case .foreignKey(let key) = constraint.kind, let table = try named(key.referenced) else { return }
    let shown = catalog.presented(table)
    let primary = shown.immediateKeyPositions?.map { shown.columns[$0].name } ?? []
    let context = bindingContext()
    context.authorize(.references, on: key.referencedColumns.isEmpty ? primary : key.referencedColumns, of: table)
    try context.requirePrivileges()
  }

  // MARK: Objects

  private var ownDatabase: TableDescriptor { shown(facts.databaseObject(in: catalog)) }

  /// The index of a primary key has no record: its table stands for it.
  private func named(_ relation: RelationSyntax) throws(SQLError) -> TableDescriptor? {
    let context = bindingContext()
    try context.requireUsage(ofSchema: relation.schema)
    return partitionIndex(relation)?.partition ?? context.object(relation) ?? primaryKeyTable(relation)
  }

  private func named(_ name: FunctionNameSyntax) throws(SQLError) -> TableDescriptor? {
    try bindingContext().requireUsage(ofSchema: name.name.schema)
    return try? function(name)
  }

  @discardableResult
  private func requireOwnership(of relation: RelationSyntax) throws(SQLError) -> TableDescriptor? {
    guard let object = try named(relation) else { return nil }
    try rights.requireOwnership(of: object)
    return object
  }

  @discardableResult
  private func requireOwnership(of name: FunctionNameSyntax) throws(SQLError) -> TableDescriptor? {
    guard let object = try named(name) else { return nil }
    try rights.requireOwnership(of: object)
    return object
  }

  private func requireOwnership(ofSchema name: String) throws(SQLError) {
    if let schema = catalog.schema(named: name) { try rights.requireOwnership(of: schema) }
  }

  /// `OWNED BY table.column`.
  private func requireOwnership(ofTableIn options: [OptionSyntax]) throws(SQLError) {
    for option in options where option.name == "owned_by" {
      guard case .list(let names) = option.value, let table = names.dropLast().last else { continue }
      try requireOwnership(of: RelationSyntax(schema: names.dropLast(2).last, name: table))
    }
  }

  /// - Returns: the schema of the new object, unless that is a temporary one.
  @discardableResult
  private func requireCreation(of relation: RelationSyntax) throws(SQLError) -> String? {
    if bindingContext().isTemporary(new: relation) {
      try requireTemporary()
      return nil
    }
    guard let schema = try? TableBuilder.targetSchema(relation, bindingContext()) else { return nil }
    try requireCreation(in: schema)
    return schema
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

  /// - Parameter name: nil for `default_tablespace`.
  private func requireTablespace(_ name: String?) throws(SQLError) {
    if let id = try? tablespace(named: name) { try requireTablespace(id) }
  }

  func requireTablespace(_ id: TableID) throws(SQLError) {
    guard id != databaseTablespace else { return }
    try rights.require(.create, on: shown(catalog.tablespaceObject(id)))
  }

  func requireUsage(of type: TypeNameSyntax) throws(SQLError) {
    if type.names.last == TypeNameSyntax.ofColumn { return }
    let context = bindingContext()
    try context.requireUsage(ofSchema: type.names.dropLast().last)
    guard let own = context.ownType(named: type.names), own.isType else { return }
    try rights.require(.usage, on: own)
  }
}
