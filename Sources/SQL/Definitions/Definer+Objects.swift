import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Schemas, sequences, and what can be said of any object: its name, its schema, a comment, its end.
extension Definer {
  /// For `IF EXISTS` and `IF NOT EXISTS`. The statement that dropped or made the object may have ended with an unknown outcome,
  /// before all nodes had its change. An empty change of the catalog waits for them, so the client finds the same through any node.
  package func skip(
    _ message: String, _ state: SQLState = SQLState(code: "00000")
  ) async throws(SQLError) {
    _ = try await dataPlane.change(.dropObjects([], cascade: false), deadline: executor.deadline)
    try await noticeSkipping(message, state)
  }

  func noticeSkipping(_ message: String, _ state: SQLState) async throws(SQLError) {
    try await notice(SQLError(state, "\(message), skipping"), .notice)
  }

  // MARK: - Making

  package func createSchema(
    name: String?, owner: RoleSyntax?, ifNotExists: Bool
  ) async throws(SQLError) {
    let changes = try schemaChanges("CREATE SCHEMA")
    let owner = try role(owner ?? .current).id
    let name = name ?? facts.shownName(of: owner, in: catalog)
    guard !name.utf8.contains(0x1f) else { throw SQLError("42602", "invalid schema name \"\(name)\"") }
    guard !name.utf8.starts(with: "pg_".utf8) else {
      throw SQLError(
        SQLState(code: "42939"), "unacceptable schema name \"\(name)\"",
        detail: "The prefix \"pg_\" is reserved for system schemas.")
    }
    if bindingContext().schemaExists(name) {
      let existing = "schema \"\(name)\" already exists"
      let state = SQLState(code: "42P06")
      guard ifNotExists else { throw SQLError(state, existing) }
      return try await skip(existing, state)
    }
    var schema = TableDescriptor(.schema, schema: "", name: name)
    schema.access = rights.of(owner).access(ofNew: .schema, in: nil)
    try await changes.change(.createObject(schema))
  }

  // MARK: - Finding

  /// An object that a statement names, of the kind that it says; nil where it is missing and that is fine.
  /// - Throws: 42P01 or 3F000 where there is none, 42809 where it is of another kind.
  package func object(
    _ relation: RelationSyntax, _ type: ObjectTypeSyntax, ifExists: Bool
  ) async throws(SQLError) -> TableDescriptor? {
    let context = bindingContext()
    let found = type == .schema ? context.catalog.schema(named: relation.name) : context.object(relation)
    guard let found else {
      let isSystem =
        type == .schema
        ? context.virtualTables.hasSchema(relation.name)
        : context.schemas(of: relation).contains {
          context.virtualTables.table(schema: $0, name: relation.name) != nil
        }
      if isSystem {
        throw SQLError(
          .insufficientPrivilege,
          "permission denied: \"\(relation.name)\" is a system \(type == .schema ? "schema" : "view")")
      }
      let missing = "\(type == .domain ? "type" : type.rawValue) \"\(relation.name)\" does not exist"
      let state: SQLState =
        switch type {
        case .schema: SQLState(code: "3F000")
        case .type, .domain: .undefinedObject
        default: .undefinedTable
        }
      guard ifExists else { throw SQLError(state, missing) }
      try await skip(missing)
      return nil
    }
    let kind = found.syntaxType
    guard kind == type || type == .type && kind == .domain else {
      let article = type == .index ? "an" : "a"
      throw SQLError(
        .wrongObjectType, "\"\(found.name)\" is not \(article) \(type.rawValue)",
        hint: "Use DROP \(kind.rawValue.uppercased()) to remove \(kind == .index ? "an" : "a") \(kind.rawValue).")
    }
    return found
  }

  // MARK: - Dropping

  package func dropObjects(
    _ type: ObjectTypeSyntax, _ relations: [RelationSyntax], ifExists: Bool, cascade: Bool
  ) async throws(SQLError) {
    let command = "DROP \(type.rawValue.uppercased())"
    try session.requireWritable(command)
    var dropped: [Authorized<TableID>] = []
    for relation in relations {
      guard let found = try await object(relation, type, ifExists: ifExists) else { continue }
      dropped.append(try authorize(dropping: found))
      if let owner = found.sequenceOwner, owner.isIdentity, let table = catalog.tables[owner.table],
        let column = table.column(id: owner.column)
      {
        let shown = "column \(column.name) of table \(table.name)"
        throw SQLError(
          "2BP01", "cannot drop sequence \(found.name) because \(shown) requires it",
          hint: "You can drop \(shown) instead.")
      }
    }
    try await drop(dropped, cascade: cascade, by: command)
  }

  /// Says what goes with the objects, as PostgreSQL does.
  /// - Throws: 2BP01 for a member of an extension.
  func noticeDependents(
    of ids: [TableID], _ catalog: CatalogSnapshot
  ) async throws(SQLError) {
    // With one of its members, an extension would go, and all columns of its types.
    for member in ids.compactMap({ catalog.tables[$0] }) {
      guard let owner = catalog.owningExtension(of: member), let name = owner.extensionName,
        name != Extension.cron.name,
        !ids.contains(owner.id)
      else { continue }
      throw SQLError(
        "2BP01", "cannot drop \(member.shownKind) because extension \(name) requires it",
        hint: "You can drop extension \(name) instead.")
    }
    let dependents = Dependents(of: ids, in: catalog)
    let names = catalog.withoutCopies(dependents.names, of: dependents)
    guard let first = names.first else { return }
    let message = names.count == 1 ? "drop cascades to \(first)" : "drop cascades to \(names.count) other objects"
    let detail = names.count == 1 ? nil : names.map { "drop cascades to \($0)" }.joined(separator: "\n")
    try await notice(SQLError(SQLState(code: "00000"), message, detail: detail), .notice)
  }

  // MARK: - Names

  package func rename(_ rename: RenameSyntax) async throws(SQLError) {
    let changes = try schemaChanges("ALTER \(rename.type.rawValue.uppercased())", isOneStep: false)
    if rename.type == .schema {
      guard let schema = try await target(rename.relation, .schema, ifExists: false)?.value else { return }
      try rights.require(.create, on: ownDatabase)
      guard !rename.name.utf8.starts(with: "pg_".utf8) else {
        throw SQLError(SQLState(code: "42939"), "unacceptable schema name \"\(rename.name)\"")
      }
      for name in [rename.relation.name, rename.name] where name.utf8.contains(0x1f) {
        throw SQLError("42602", "invalid schema name \"\(name)\"")
      }
      guard catalog.cronExtension(owning: schema) == nil else { throw .unsupported("renaming the schema of pg_cron") }
      // The standard access of a schema follows from its name.
      return try await changes.redefine(schema.id) { ($0.access, $0.name) = (schema.access, rename.name) }
    }
    if rename.part == nil, [.index, .table].contains(rename.type),
      let (object, held) = try target(partitionIndex: rename.relation)
    {
      _ = try authorize(creatingIn: object.value.schema)
      return try await self.rename(held, of: object.value, to: rename.name, changes)
    }
    if rename.type == .index, let table = try target(primaryKey: rename.relation)?.value {
      _ = try authorize(creatingIn: table.schema)
      return try await changes.redefine(table.id) { table throws(SQLError) in
        try table.renameConstraint(rename.relation.name, to: rename.name)
      }
    }
    guard let named = try await altered(rename.relation, ifExists: rename.ifExists)?.value else { return }
    if rename.part == nil, !named.isType { _ = try authorize(creatingIn: named.schema) }
    let isCheck = rename.type == .constraint && named.checks.contains { $0.name == rename.part }
    let recurses = !rename.relation.isOnly && (rename.type == .column || isCheck)
    let found = try authorize(changing: named, withPartitions: recurses).value
    let leavesOutPartitions = rename.relation.isOnly && !catalog.partitions(below: found).isEmpty
    let family = FamilyAlteration(of: found, isOnly: rename.relation.isOnly, by: self, changes)
    switch rename.type {
    case .column:
      guard !leavesOutPartitions else {
        throw SQLError(
          .invalidTableDefinition, "inherited column \"\(rename.part ?? "")\" must be renamed in child tables too")
      }
      let descendants = try await family?.descendants(renaming: .column(rename.part ?? "")) ?? []
      for table in [found] + descendants {
        try await renameColumn(rename.part ?? "", of: table, to: rename.name, changes)
      }
    case .constraint:
      try await NotNullDefiner(definer: self, changes: changes).keep(rename.part ?? "", of: found)
      let found = catalog.tables[found.id] ?? found
      if let held = constraint(named: rename.part ?? "", of: found) {
        return try await self.rename(held, of: found, to: rename.name, changes)
      }
      if leavesOutPartitions, found.checks.contains(where: { $0.name == rename.part }) {
        throw SQLError(
          .invalidTableDefinition, "inherited constraint \"\(rename.part ?? "")\" must be renamed in child tables too")
      }
      try await requireNoPendingChecks(of: rename.part ?? "", in: found, changes)
      guard catalog.presented(found).constraintNames.contains(rename.part ?? "") else {
        throw SQLError(
          .undefinedObject, "constraint \"\(rename.part ?? "")\" for table \"\(found.name)\" does not exist")
      }
      let descendants = try await family?.descendants(renaming: .check(rename.part ?? "")) ?? []
      for id in [found.id] + descendants.map(\.id) {
        try await changes.redefine(id) { table throws(SQLError) in
          try table.renameConstraint(rename.part ?? "", to: rename.name)
        }
      }
    default:
      // An index is renamed where its table lists it.
      if let base = found.indexedTable {
        return try await changes.redefine(base) { table throws(SQLError) in
          try table.renameConstraint(found.name, to: rename.name)
        }
      }
      if found.partition != nil { try await keepIndexNames(of: [found], changes) }
      try await NotNullDefiner(definer: self, changes: changes).keepNames(of: found)
      try await changes.redefine(found.id) { $0.name = rename.name }
    }
  }

  /// The table whose primary key an index name means: such an index has no record of its own.
  func primaryKeyTable(_ relation: RelationSyntax) -> TableDescriptor? {
    let context = bindingContext()
    if context.object(relation) != nil { return nil }
    let schemas = context.schemas(of: relation)
    return schemas.flatMap { context.catalog.tables.objects(.primaryKey(.init(schema: $0, name: relation.name))) }
      .min { $0.id < $1.id }
  }

  /// Any relation of a user: `ALTER TABLE` renames them all.
  private func altered(
    _ relation: RelationSyntax, ifExists: Bool
  ) async throws(SQLError) -> Authorized<TableDescriptor>? {
    if let found = try target(relation) { return found }
    let missing = "relation \"\(relation.name)\" does not exist"
    guard ifExists else { throw SQLError(.undefinedTable, missing) }
    try await skip(missing)
    return nil
  }

  package func moveToSchema(
    _ relation: RelationSyntax, schema: String, ifExists: Bool
  ) async throws(SQLError) {
    let changes = try schemaChanges("ALTER TABLE", isOneStep: false)
    guard let found = try await altered(relation, ifExists: ifExists)?.value else { return }
    if let owner = found.sequenceOwner, let table = changes.catalog.tables[owner.table] {
      throw SQLError(
        .featureNotSupported, "cannot move an owned sequence into another schema",
        detail: "Sequence \"\(found.name)\" is linked to table \"\(table.name)\".")
    }
    guard !found.isTemporary, !schema.hasPrefix(TemporarySchema.alias) else {
      throw SQLError(.featureNotSupported, "cannot move objects into or out of temporary schemas")
    }
    let new = try self.schema(ofNew: RelationSyntax(schema: schema, name: found.name)).value
    try await changes.redefine(found.id) { $0.schema = new }
  }

  // MARK: - COMMENT

  package func comment(_ comment: CommentSyntax) async throws(SQLError) {
    if try await commentWithSharding(comment) { return }
    let changes = try schemaChanges("COMMENT")
    if try await self.comment(onPart: comment, changes) { return }
    if comment.type == .index, let table = try target(primaryKey: comment.relation)?.value {
      return try await changes.redefine(table.id) { $0.comments[.primaryKeyIndex] = comment.text }
    }
    let found: TableDescriptor
    switch comment.type {
    case .column, .constraint:
      guard let relation = try target(comment.relation)?.value else {
        throw SQLError(.undefinedTable, "relation \"\(comment.relation.name)\" does not exist")
      }
      if comment.type == .constraint {
        try await NotNullDefiner(definer: self, changes: changes).keep(comment.part ?? "", of: relation)
      }
      found = catalog.presented(changes.catalog.tables[relation.id] ?? relation)
    case .function:
      guard let name = comment.function, let object = try target(name)?.value else { return }
      found = object
    default:
      guard let object = try await target(comment.relation, comment.type, ifExists: false)?.value else { return }
      found = object
    }
    var part = ObjectPart.whole
    if comment.type == .column {
      guard let column = found.column(named: comment.part ?? ""), !column.isHidden else {
        throw SQLError(
          .undefinedColumn, "column \"\(comment.part ?? "")\" of relation \"\(found.name)\" does not exist")
      }
      part = .column(column.id)
    }
    if comment.type == .constraint {
      guard found.constraintNames.contains(comment.part ?? "") else {
        throw SQLError(
          .undefinedObject, "constraint \"\(comment.part ?? "")\" for table \"\(found.name)\" does not exist")
      }
      part = .constraint(comment.part ?? "")
    }
    if let domain = found.domain, let name = comment.part {
      guard domain.checks.contains(where: { $0.name == name }) else {
        throw SQLError(.undefinedObject, "constraint \"\(name)\" for domain \(found.name) does not exist")
      }
      part = .constraint(name)
    }
    try await changes.redefine(found.id) { $0.comments[part] = comment.text }
  }
}

extension TableDescriptor {
  var syntaxType: ObjectTypeSyntax {
    switch kind {
    case .table: isIndex ? .index : .table
    case .view: .view
    case .materializedView: .materializedView
    case .sequence: .sequence
    case .schema, .shared: .schema
    case .enumeration: .type
    case .composite, .range, .auxiliary: .type
    case .collation: .collation
    case .installedExtension: .extension
    case .partition: .table
    case .domain: .domain
    case .function: .function
    }
  }

  /// Gives a constraint, or an index of the table, another name: they are one where a constraint has an index.
  mutating func renameConstraint(_ name: String, to new: String) throws(SQLError) {
    guard !constraintNames.contains(new) else {
      throw SQLError(.duplicateObject, "constraint \"\(new)\" for relation \"\(self.name)\" already exists")
    }
    if primaryKey.constraintName == name { primaryKey.constraintName = new }
    for index in columns.indices where columns[index].notNullName == name { columns[index].notNullName = new }
    for index in checks.indices where checks[index].name == name { checks[index].name = new }
    for index in foreignKeys.indices where foreignKeys[index].name == name { foreignKeys[index].name = new }
    for index in indexes.indices where indexes[index].name == name { indexes[index].name = new }
    for index in partitionParts.indices where partitionParts[index].source == name {
      // A check has one name in all partitions.
      if partitionParts[index].role == .check, partitionParts[index].name == name { partitionParts[index].name = new }
      partitionParts[index].source = new
    }
    renameParts(ofConstraint: name, to: new)
  }
}
