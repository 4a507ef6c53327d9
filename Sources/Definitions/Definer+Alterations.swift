import Expressions
import Keys
import Planner
import Schema
import Syntax
import Values

extension Definer {
  // MARK: - CREATE INDEX and DROP INDEX

  package func createIndex(_ syntax: CreateIndexSyntax) async throws(SQLError) {
    let changes = try schemaChanges("CREATE INDEX")
    let context = bindingContext()
    let table: TableDescriptor
    let new: NewIndex
    do throws(SQLError) {
      table = try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        .table(syntax.relation, orMaterializedView: true)
      new = try ConstraintBuilder(context: context, table: table).index(syntax)
    } catch { throw error.located(in: sourceText) }
    if context.catalog.relation(schema: table.schema, name: new.name) != nil {
      let existing = "relation \"\(new.name)\" already exists"
      guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
      try await notice(SQLError(.duplicateTable, "\(existing), skipping"), .notice)
      return
    }
    let isMade = try await IndexBuild(self, changes: changes)
      .run(new, on: table, ifNotExists: syntax.ifNotExists)
    if !isMade {
      try await notice(
        SQLError(.duplicateTable, "relation \"\(new.name)\" already exists, skipping"), .notice)
    }
  }

  package func dropIndexes(
    _ relations: [RelationSyntax], ifExists: Bool, cascade: Bool
  ) async throws(SQLError) {
    let changes = try schemaChanges("DROP INDEX")
    let catalog = changes.catalog
    var dropped: [(table: TableDescriptor, index: IndexDescriptor)] = []
    for relation in relations {
      let schemas = bindingContext().schemas(of: relation)
      let found = schemas.lazy.compactMap { catalog.relation(schema: $0, name: relation.name) }.first
      guard let found else {
        guard ifExists else { throw SQLError(.undefinedObject, "index \"\(relation.name)\" does not exist") }
        try await notice(
          SQLError(SQLState(code: "00000"), "index \"\(relation.name)\" does not exist, skipping"), .notice)
        continue
      }
      guard let base = found.indexedTable, let table = catalog.tables[base],
        let index = table.index(relation: found.id)
      else {
        throw SQLError(
          .wrongObjectType, "\"\(relation.name)\" is not an index", hint: "Use DROP TABLE to remove a table.")
      }
      if index.isConstraint {
        throw SQLError(
          "2BP01",
          "cannot drop index \(index.name) because constraint \(index.name) on table \(table.name) requires it",
          hint: "You can drop constraint \(index.name) on table \(table.name) instead.")
      }
      dropped.append((table, index))
    }
    for (table, index) in dropped { try await drop(index, of: table, cascade: cascade, changes) }
  }

  /// Readers leave first, then the index goes.
  private func drop(
    _ index: IndexDescriptor, of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if let (user, key) = changes.catalog.foreignKey(on: index, of: table) {
      guard cascade else {
        throw .hasDependents(
          index.isConstraint
            ? "constraint \(index.name) on table \(table.name)" : "index \(index.name)",
          dependents: ["constraint \(key.name) on table \(user.name)"], on: "index \(index.name)")
      }
      try await changes.change(.alterTable(user.id, .dropForeignKey(key.name)))
    }
    changes.dataPlane.works(on: index.relation, true)
    defer { changes.dataPlane.works(on: index.relation, false) }
    let drop = CatalogChange.alterTable(table.id, .dropIndex(relation: index.relation))
    // In a transaction the readers leave after its commit.
    guard index.state.isReadable, changes.transaction == nil else {
      try await changes.change(drop)
      return
    }
    try await changes.change(
      .alterTable(
        table.id, .setIndexState(relation: index.relation, .dropping, readableFrom: index.readableFrom)))
    do throws(SQLError) {
      try await changes.change(drop)
    } catch {
      // Another statement may have dropped it in the meantime.
      if error.state == .undefinedObject { return }
      throw SQLError(
        .statementCompletionUnknown, "index \"\(index.name)\" is on its way out, and may still be listed",
        detail: error.message, hint: "The cluster removes it within seconds.")
    }
  }

  // MARK: - ALTER TABLE

  package func alterTable(
    _ relation: RelationSyntax, _ alterations: [AlterationSyntax], ifExists: Bool
  ) async throws(SQLError) {
    let context = bindingContext()
    let alterations = context.object(relation)?.partitioning == nil ? alterations : alterations.map(\.keyedByIndex)
    if case .addConstraint(let constraint)? = alterations.first, case .primaryKey = constraint.kind,
      alterations.count == 1
    {
      return try await addPrimaryKey(relation, constraint, ifExists: ifExists)
    }
    var isOneStep = alterations.count == 1 && alterations[0].isOneStep
    // A domain brings a default and rules for the rows that are there.
    if case .addColumn(let column, _)? = alterations.first, context.domain(column.type) != nil { isOneStep = false }
    let changes = try schemaChanges("ALTER TABLE", isOneStep: isOneStep)
    var found: TableID?
    for alteration in alterations {
      // Each sees what those before it have done.
      let table: TableDescriptor
      if let found, let current = changes.catalog.tables[found] {
        table = current
      } else {
        do throws(SQLError) {
          table = try alteredTable(relation, alteration)
        } catch {
          guard ifExists, error.state == .undefinedTable else { throw error.located(in: sourceText) }
          try await notice(
            SQLError(SQLState(code: "00000"), "relation \"\(relation.name)\" does not exist, skipping"), .notice)
          return
        }
      }
      found = table.id
      try await alter(table, alteration, changes)
    }
  }

  private func alteredTable(
    _ relation: RelationSyntax, _ alteration: AlterationSyntax
  ) throws(SQLError) -> TableDescriptor {
    if case .setTablespace = alteration, let table = primaryKeyTable(relation) {
      throw .unsupported(
        "a tablespace for a primary key alone",
        hint: "The rows lie in their key. Use ALTER TABLE \(table.name) SET TABLESPACE.")
    }
    // An owner and a tablespace are all that ALTER TABLE can change of other relations here.
    switch alteration {
    case .changeOwner, .setTablespace, .tune: if let object = bindingContext().object(relation) { return object }
    default: break
    }
    return try StatementBinder(context: bindingContext(), parameters: ParameterTypes(count: 0, given: []))
      .table(relation)
  }

  private func alter(
    _ table: TableDescriptor, _ alteration: AlterationSyntax, _ changes: SchemaChanges
  ) async throws(SQLError) {
    switch alteration {
    case .addConstraint(let constraint):
      guard case .usingIndex(let name, let isPrimaryKey) = constraint.kind else {
        return try await add(constraint, to: table, changes)
      }
      do throws(SQLError) {
        try await add(constraint, usingIndex: name, isPrimaryKey: isPrimaryKey, to: table, changes)
      } catch { throw error.located(in: sourceText) }
    case .dropConstraint(let name, let isMissingFine, let cascade):
      // That copies the table.
      let isKey = table.hasUserKey && table.primaryKey.constraintName == name
      let changes = try isKey ? schemaChanges("ALTER TABLE", isOneStep: false) : changes
      guard try await dropConstraint(name, of: table, cascade: cascade, changes) else {
        let missing = "constraint \"\(name)\" of relation \"\(table.name)\" does not exist"
        guard isMissingFine else { throw SQLError(.undefinedObject, missing) }
        try await notice(SQLError(SQLState(code: "00000"), "\(missing), skipping"), .notice)
        return
      }
    case .skipForeignKeys(let skips): try await changes.redefine(table.id) { $0.skipsForeignKeys = skips }
    case .validateConstraint(let name): try await validateConstraint(name, of: table, changes)
    case .addColumn(let column, let ifNotExists):
      if ifNotExists, table.column(named: column.name) != nil {
        try await notice(
          SQLError(
            .duplicateColumn, "column \"\(column.name)\" of relation \"\(table.name)\" already exists, skipping"),
          .notice)
        return
      }
      try await add(column, to: table, changes)
    case .dropColumn(let name, let isMissingFine, let cascade):
      if isMissingFine, table.visibleColumns.allSatisfy({ $0.name != name }) {
        try await notice(
          SQLError(
            SQLState(code: "00000"), "column \"\(name)\" of relation \"\(table.name)\" does not exist, skipping"),
          .notice)
        return
      }
      try await dropColumn(name, of: table, cascade: cascade, changes)
    case .setDefault(let name, let value): try await setDefault(value, of: name, in: table, changes)
    case .setNotNull(let name, let isNotNull): try await setNotNull(isNotNull, name, of: table, changes)
    case .setType(let name, let type, let collation, let using):
      try await setType(type, collation: collation, using: using, of: name, in: table, changes)
    case .addIdentity(let name, let always, let options):
      try await addIdentity(name, always: always, options, of: table, changes)
    case .dropIdentity(let name, let isMissingFine):
      try await dropIdentity(name, ifExists: isMissingFine, of: table, changes)
    case .setIdentity(let name, let always, let options):
      try await setIdentity(name, always: always, options, of: table, changes)
    case .dropExpression(let name, let isMissingFine):
      try await dropExpression(name, ifExists: isMissingFine, of: table, changes)
    case .alterConstraint(let name, let deferral): try await alterConstraint(name, deferral, of: table, changes)
    case .changeOwner(let role): if let role { try requireRole(role) }
    case .tune: break
    case .setTablespace(let name): try await setTablespace(of: table, to: try tablespace(named: name), changes)
    case .attachPartition(let relation, let bound):
      do throws(SQLError) {
        try await attach(relation, bound, to: table)
      } catch { throw error.located(in: sourceText) }
    case .detachPartition(let relation): try await detach(relation, from: table)
    case .split(let split, let rows):
      do throws(SQLError) {
        try await self.split(table, split, rows, changes)
      } catch { throw error.located(in: sourceText) }
    }
  }

  /// - Parameter column: the column that the constraint stands with, if it stands with one.
  package func add(
    _ constraint: ConstraintSyntax, of column: String? = nil, to table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let builder = ConstraintBuilder(context: bindingContext(), table: table)
    let build = IndexBuild(self, changes: changes)
    do throws(SQLError) {
      switch constraint.kind {
      case .unique(let names, let includes, let nullsAreEqual, let deferral):
        let names = column.map { [$0] } ?? names
        let new = try builder.unique(
          constraint, columns: names, includes: includes, nullsAreEqual: nullsAreEqual, deferral: deferral)
        _ = try await build.run(new, on: table, ifNotExists: false)
      case .check(let condition):
        var check = try builder.check(constraint, condition, column: column)
        check.isValidated = !constraint.skipsValidation
        try await changes.change(.alterTable(table.id, .addCheck(check)))
        if constraint.skipsValidation { return }
        do throws(SQLError) {
          try await requireAll(table.id, check, changes)
        } catch {
          await changes.takeBack(.dropCheck(check.name), of: table.id)
          throw error
        }
      case .foreignKey(let syntax):
        let key = try builder.foreignKey(constraint, syntax, column: column)
        try await changes.change(.alterTable(table.id, .addForeignKey(key)))
        if constraint.skipsValidation { return }
        do throws(SQLError) {
          try await validateForeignKey(key.name, of: table.id, changes)
        } catch {
          await changes.takeBack(.dropForeignKey(key.name), of: table.id)
          throw error
        }
      case .primaryKey(let names, let orders):
        try await addPrimaryKey(
          constraint, names: column.map { [$0] } ?? names, orders: orders, to: table, changes)
      case .deferrablePrimaryKey(let names, let deferral):
        guard !table.hasPrimaryKey else {
          throw SQLError(
            .invalidTableDefinition, "multiple primary keys for table \"\(table.name)\" are not allowed")
        }
        let new = try builder.primaryKey(constraint, columns: column.map { [$0] } ?? names, deferral)
        for key in new.keys {
          guard let position = key.column, position != table.partitionPosition else { continue }
          try await setNotNull(true, table.columns[position].name, of: table, changes)
        }
        guard let current = changes.catalog.tables[table.id] else { return }
        _ = try await build.run(new, on: current, ifNotExists: false)
      default: throw .unsupported("adding this constraint to a table")
      }
    } catch { throw error.located(in: sourceText) }
  }

  /// Looks for a row that breaks a check which new rows have to keep already.
  func requireAll(
    _ id: TableID, _ check: CheckConstraint, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard let table = changes.catalog.tables[id] else { throw SQLError(.undefinedTable, "the table was dropped") }
    let rows = try await changes.read(
      TableRead(
        table: id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
        pipeline: RowPipeline(
          filter: .isBool(try await folded(check.expression), expected: false),
          output: .rows(projection: [], limit: 1)), isOrdered: false))
    guard try await rows.next() == nil else {
      var error = SQLError(
        .checkViolation, "check constraint \"\(check.name)\" of relation \"\(table.name)\" is violated by some row")
      (error.schema, error.table, error.constraint) = (table.schema, table.name, check.name)
      throw error
    }
  }

  private func validateConstraint(
    _ name: String, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if let check = table.checks.first(where: { $0.name == name }) {
      if check.isValidated { return }
      try await requireAll(table.id, check, changes)
      return try await changes.redefine(table.id) { table in
        for place in table.checks.indices where table.checks[place].name == name {
          table.checks[place].isValidated = true
        }
      }
    }
    guard table.foreignKeys.contains(where: { $0.name == name }) else {
      throw SQLError(
        .undefinedObject, "constraint \"\(name)\" of relation \"\(table.name)\" does not exist")
    }
    try await validateForeignKey(name, of: table.id, changes)
  }

  /// Looks up what the rows that are there refer to.
  private func validateForeignKey(
    _ name: String, of table: TableID, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let deadline = changes.deadline
    try await changes.scan(table) { (rows, table, transaction) throws(SQLError) in
      guard let key = table.foreignKeys.first(where: { $0.name == name }) else {
        throw SQLError(.undefinedObject, "the constraint was dropped by another statement")
      }
      var keys = try ReferencedKeys(of: key, on: table, in: changes.catalog)
      for row in rows { try keys.add(row) }
      guard let read = keys.read else { return }
      let batches = try await transaction.read(read, locking: ReferencedKeys.locking, deadline: deadline)
      var found: [Row] = []
      while let batch = try await batches.next() { found += batch }
      try keys.check(found)
    }
    try await changes.change(.alterTable(table, .validateForeignKey(name)))
  }

  /// `ALTER CONSTRAINT … DEFERRABLE`, of foreign keys only, as in PostgreSQL.
  private func alterConstraint(
    _ name: String, _ deferral: ConstraintDeferral, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard table.foreignKeys.contains(where: { $0.name == name }) else {
      guard table.constraintNames.contains(name) else {
        throw SQLError(.undefinedObject, "constraint \"\(name)\" of relation \"\(table.name)\" does not exist")
      }
      throw SQLError(
        .wrongObjectType, "constraint \"\(name)\" of relation \"\(table.name)\" is not a foreign key constraint")
    }
    try await changes.redefine(table.id) { table in
      guard let place = table.foreignKeys.firstIndex(where: { $0.name == name }) else { return }
      table.foreignKeys[place].deferral = deferral
    }
  }

  /// - Returns: whether there is such a constraint.
  private func dropConstraint(
    _ name: String, of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) -> Bool {
    if table.checks.contains(where: { $0.name == name }) {
      try await changes.change(.alterTable(table.id, .dropCheck(name)))
    } else if table.foreignKeys.contains(where: { $0.name == name }) {
      try await changes.change(.alterTable(table.id, .dropForeignKey(name)))
    } else if let index = table.index(named: name), index.isConstraint {
      try await drop(index, of: table, cascade: cascade, changes)
    } else if table.hasUserKey, table.primaryKey.constraintName == name {
      try await dropPrimaryKey(of: table, cascade: cascade, changes)
    } else {
      return false
    }
    return true
  }
}

extension AlterationSyntax {
  /// The same, with a new primary key as a unique index. The rows of a partitioned table then stay in their tablespaces.
  fileprivate var keyedByIndex: AlterationSyntax {
    guard case .addConstraint(var constraint) = self, case .primaryKey(let names, let orders) = constraint.kind,
      !orders.contains(.hash)
    else { return self }
    constraint.kind = .deferrablePrimaryKey(names, .never)
    return .addConstraint(constraint)
  }
}
