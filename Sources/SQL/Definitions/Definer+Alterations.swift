import Binder
import CatalogChanges
import Expressions
import Keys
import Operations
import Schema
import Syntax
import Values

extension Definer {
  // MARK: - CREATE INDEX and DROP INDEX

  package func createIndex(_ syntax: CreateIndexSyntax) async throws(SQLError) {
    let changes = try schemaChanges("CREATE INDEX")
    let context = bindingContext()
    let named = try target(syntax.relation)?.value
    if let named { _ = try authorize(creatingIn: named.schema) }
    if let object = named, object.partition != nil {
      return try await createIndex(syntax, onPartition: object, changes)
    }
    let table: TableDescriptor
    let new: NewIndex
    do throws(SQLError) {
      table = try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        .table(syntax.relation, orMaterializedView: true)
      new = try ConstraintBuilder(context: context, table: table).index(syntax)
    } catch { throw error.located(in: sourceText) }
    if isRelation(new.name, in: table.schema) {
      let existing = "relation \"\(new.name)\" already exists"
      guard syntax.ifNotExists else { throw SQLError(.duplicateTable, existing) }
      try await skip(existing, .duplicateTable)
      return
    }
    try await requireNoPendingChecks(of: [table.id], for: "CREATE INDEX", changes)
    if syntax.split != nil, new.colocated(with: table) != nil {
      try await notice(SQLError("00000", "index \"\(new.name)\" gets the tablets of its colocation group"), .notice)
    }
    let isMade = try await build(
      new, on: table, isOnly: syntax.relation.isOnly, ifNotExists: syntax.ifNotExists, changes)
    if !isMade {
      try await noticeSkipping("relation \"\(new.name)\" already exists", .duplicateTable)
    }
    if table.isRegional { try await RegionalDefiner(definer: self).settle(around: table.id, changes) }
  }

  package func dropIndexes(
    _ relations: [RelationSyntax], ifExists: Bool, cascade: Bool
  ) async throws(SQLError) {
    let changes = try schemaChanges("DROP INDEX", isOneStep: relations.count == 1 && !cascade)
    let catalog = changes.catalog
    var dropped: [(table: TableDescriptor, index: IndexDescriptor)] = []
    var ofPartitions: [RelationSyntax] = []
    for relation in relations {
      if let (object, held) = partitionIndex(relation) {
        _ = try authorize(dropping: object)
        try requireDroppable(held, of: object)
        ofPartitions.append(relation)
        continue
      }
      let schemas = bindingContext().schemas(of: relation)
      let found = schemas.lazy.compactMap { catalog.relation(schema: $0, name: relation.name) }.first
      guard let found else {
        if let table = primaryKeyTable(relation) {
          _ = try authorize(dropping: table)
          throw .neededByConstraint(relation.name, on: table)
        }
        guard ifExists else { throw SQLError(.undefinedObject, "index \"\(relation.name)\" does not exist") }
        try await skip("index \"\(relation.name)\" does not exist")
        continue
      }
      _ = try authorize(dropping: found)
      guard let base = found.indexedTable, let table = catalog.tables[base],
        let index = table.index(relation: found.id)
      else {
        throw SQLError(
          .wrongObjectType, "\"\(relation.name)\" is not an index", hint: "Use DROP TABLE to remove a table.")
      }
      if index.isConstraint { throw .neededByConstraint(index.name, on: table) }
      if !dropped.contains(where: { $0.index.relation == index.relation }) { dropped.append((table, index)) }
    }
    for relation in ofPartitions {
      // The drop of one index may have changed or taken another.
      guard let (object, held) = partitionIndex(relation) else { continue }
      _ = try authorize(dropping: object)
      try await drop(held, of: object, changes)
    }
    for (table, index) in dropped { try await drop(index, of: table, cascade: cascade, changes) }
  }

  func drop(
    _ index: IndexDescriptor, of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    try await keepNumberedIndexNames(in: table.id, changes)
    try await separateIndexes(from: index, of: table.id, changes)
    try await remove(index, of: table, cascade: cascade, changes)
    try await forgetParts(of: index.name, isIndex: true, in: table.id, changes)
  }

  /// Readers leave first, then the index goes.
  private func remove(
    _ index: IndexDescriptor, of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    while let (user, key) = changes.catalog.foreignKey(on: index, of: try changes.table(table.id)) {
      guard cascade else {
        throw .hasDependents(
          index.isConstraint
            ? "constraint \(index.name) on table \(table.name)" : "index \(index.name)",
          dependents: ["constraint \(key.name) on table \(user.name)"], on: "index \(index.name)")
      }
      try await requireNoPendingChecks(of: key.name, in: user, changes)
      try await notice(SQLError("00000", "drop cascades to constraint \(key.name) on table \(user.name)"), .notice)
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

  // MARK: - Constraints

  /// - Parameter column: the column that the constraint stands with, if it stands with one.
  package func add(
    _ constraint: ConstraintSyntax, of column: String? = nil, to table: TableDescriptor, isOnly: Bool = false,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    var table = table
    let constraint = table.isRegional ? constraint.keyedByIndex : constraint
    if table.hasScopedParts, let name = constraint.name {
      try await free(name, in: table, changes)
      table = try changes.table(table.id)
    }
    let builder = ConstraintBuilder(context: bindingContext(), table: table)
    do throws(SQLError) {
      switch constraint.kind {
      case .unique(let names, let includes, let nullsAreEqual, let deferral):
        let names = column.map { [$0] } ?? names
        let new = try builder.unique(
          constraint, columns: names, includes: includes, nullsAreEqual: nullsAreEqual, deferral: deferral)
        try await build(new, on: table, isOnly: isOnly, changes)
      case .exclusion(let syntax, let deferral):
        let new = try builder.exclusion(constraint, syntax, deferral)
        if new.isPrimaryKey {
          try table.requireNoPrimaryKey()
          for position in new.keys.compactMap(\.column) where position != table.partitionPosition {
            try await setNotNull(true, table.columns[position].name, of: table, changes)
          }
        }
        try await build(new, on: try changes.table(table.id), isOnly: isOnly, changes)
      case .notNull: try await NotNullDefiner(definer: self, changes: changes).name(by: constraint, of: table)
      case .check(let condition):
        var check = try builder.check(constraint, condition)
        // A statement on its own may end with its node before it has seen all rows.
        check.isValidated = !constraint.skipsValidation && changes.transaction != nil
        try await changes.change(.alterTable(table.id, .addCheck(check)))
        try await adopt(check.name, isIndex: false, below: table, changes)
        if constraint.skipsValidation { return }
        do throws(SQLError) {
          // As the table has it now: another statement may have moved its columns.
          let added = try changes.table(table.id).checks.first { $0.name == check.name }
          try await requireAll(table.id, added ?? check, changes)
          if !check.isValidated { try await markValidated(check.name, of: table.id, changes) }
        } catch {
          throw await changes.takeBack(.dropCheck(check.name), of: table.id, after: error)
        }
      case .foreignKey(let syntax):
        let key = try builder.foreignKey(constraint, syntax, column: column)
        try await changes.change(.alterTable(table.id, .addForeignKey(key)))
        try await adopt(key.name, isIndex: false, below: table, changes)
        if constraint.skipsValidation { return }
        do throws(SQLError) {
          try await validateForeignKey(key.name, of: table.id, changes)
        } catch {
          throw await changes.takeBack(.dropForeignKey(key.name), of: table.id, after: error)
        }
      case .primaryKey(let names, let orders):
        try await addPrimaryKey(
          constraint, names: column.map { [$0] } ?? names, orders: orders, to: table, changes)
      case .deferrablePrimaryKey(let names, let deferral):
        try table.requireNoPrimaryKey()
        let new = try builder.primaryKey(constraint, columns: column.map { [$0] } ?? names, deferral)
        for key in new.keys {
          guard let position = key.column, position != table.partitionPosition else { continue }
          try await setNotNull(true, table.columns[position].name, of: table, changes)
        }
        guard let current = changes.catalog.tables[table.id] else { return }
        try await build(new, on: current, isOnly: isOnly, changes)
      default: throw .unsupported("adding this constraint to a table")
      }
    } catch { throw error.located(in: sourceText) }
  }

  /// Looks for a row that breaks a check which new rows have to keep already.
  func requireAll(
    _ id: TableID, _ check: CheckConstraint, _ changes: SchemaChanges
  ) async throws(SQLError) {
    var (table, check) = (try changes.table(id), check)
    while true {
      do throws(SQLError) {
        return try await requireAll(of: table, keep: check, changes)
      } catch  where error.state == .serializationFailure && changes.transaction == nil {
        // Another statement may have changed the table, and bound the check anew.
        let newer = try changes.table(id)
        guard newer.version != table.version, let kept = newer.checks.first(where: { $0.name == check.name })
        else { throw error }
        (table, check) = (newer, kept)
      }
    }
  }

  private func requireAll(
    of table: TableDescriptor, keep check: CheckConstraint, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if check.isNotNull, table.scope(of: check) == nil, let position = check.expression.columnsUsed.first {
      return try await requireNoNulls(in: position, of: table.id, changes)
    }
    var error = SQLError(
      .checkViolation, "check constraint \"\(check.name)\" of relation \"\(table.name)\" is violated by some row")
    (error.schema, error.table, error.constraint) = (table.schema, table.name, check.name)
    let forTablets = check.expression.conditionForSession == nil ? try await folded(check.expression) : nil
    guard let forTablets, !forTablets.needsCatalog else {
      let condition = check.expression.conditionForSession ?? check.expression
      var executor = executor.running(checksOf: table)
      executor.transaction = changes.transaction
      let rows = try await changes.read(table.read(of: nil))
      while let batch = try await rows.next() {
        for row in batch { if case .bool(false) = try await executor.value(ofStored: condition, row) { throw error } }
      }
      return
    }
    let rows = try await changes.read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: .ranges([table.range(of: table.scope(of: check))]),
        pipeline: RowPipeline(
          filter: .isBool(forTablets, expected: false),
          output: .rows(projection: [], limit: 1)), isOrdered: false))
    guard try await rows.next() == nil else { throw error }
  }

  func validateConstraint(
    _ name: String, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if table.checks.contains(where: { $0.name == name && !$0.isEnforced })
      || table.foreignKeys.contains(where: { $0.name == name && !$0.isEnforced })
    {
      throw SQLError(.objectNotInPrerequisiteState, "cannot validate NOT ENFORCED constraint")
    }
    if let check = table.checks.first(where: { $0.name == name }) {
      if check.isValidated { return }
      if let column = table.column(markedBy: name) { return try await setNotNull(true, column, of: table, changes) }
      try await requireAll(table.id, check, changes)
      return try await markValidated(name, of: table.id, changes)
    }
    if NotNullDefiner(definer: self, changes: changes).constraint(named: name, of: table) != nil { return }
    guard table.foreignKeys.contains(where: { $0.name == name }) else {
      throw SQLError(
        .undefinedObject, "constraint \"\(name)\" of relation \"\(table.name)\" does not exist")
    }
    try await validateForeignKey(name, of: table.id, changes)
  }

  private func markValidated(_ check: String, of table: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    try await changes.redefine(table) { table in
      for place in table.checks.indices where table.checks[place].name == check {
        table.checks[place].isValidated = true
      }
    }
  }

  /// Looks up what the rows that are there refer to.
  func validateForeignKey(
    _ name: String, of table: TableID, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let scope = try changes.table(table).foreignKeys.first { $0.name == name }?.scope
    try await requireReferenced(by: name, of: table, in: scope, changes)
    try await changes.change(.alterTable(table, .validateForeignKey(name)))
  }

  /// - Parameter scope: the partitions whose rows are to be checked; others may be, too.
  func requireReferenced(
    by name: String, of table: TableID, in scope: PartitionScope?, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let deadline = changes.deadline
    let given = try changes.table(table).foreignKeys.first { $0.name == name }
    if given?.isEnforced == false { return }
    if changes.transaction == nil {
      return try await ReferenceValidation(key: name, table: table, scope: scope, changes: changes).run()
    }
    // A global key could move between the locks of two partitions, and the search for periods locks no rows.
    if let given {
      let keys = try ReferencedKeys(of: given, on: try changes.table(table), in: changes.catalog)
      if given.hasPeriod || keys.partitionNumbers != nil { try await changes.lock(given.referencedTable) }
    }
    try await changes.scan(table, scope: scope) { (rows, table, transaction) throws(SQLError) in
      guard let key = table.foreignKeys.first(where: { $0.name == name }) else {
        throw SQLError(.undefinedObject, "the constraint was dropped by another statement")
      }
      func found(by read: TableRead) async throws(SQLError) -> [Row] {
        let locking = key.hasPeriod ? Exclusion.locking : ReferencedKeys.locking
        return if transaction.hasSnapshot {
          try await transaction.read(read, seeing: .newest(), locking: locking, deadline: deadline).all()
        } else {
          try await transaction.read(read, seeing: .snapshot, locking: locking, deadline: deadline).all()
        }
      }
      if key.hasPeriod {
        let periods = try ReferencedPeriods(of: key, on: table, in: changes.catalog)
        if let violation = try await periods.violations(by: rows, reading: found).first { throw violation.error }
        return
      }
      var keys = try ReferencedKeys(of: key, on: table, in: changes.catalog)
      for row in rows { try keys.add(row) }
      if let read = keys.read { try keys.check(try await found(by: read)) }
    }
  }

  /// `ALTER CONSTRAINT … DEFERRABLE` and `ENFORCED`, of foreign keys only, as in PostgreSQL.
  func alterConstraint(
    _ name: String, _ deferral: ConstraintDeferral?, isEnforced: Bool?, of table: TableDescriptor,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard let key = table.foreignKeys.first(where: { $0.name == name }) else {
      guard table.constraintNames.contains(name) else {
        throw SQLError(.undefinedObject, "constraint \"\(name)\" of relation \"\(table.name)\" does not exist")
      }
      throw SQLError(
        .wrongObjectType, "constraint \"\(name)\" of relation \"\(table.name)\" is not a foreign key constraint")
    }
    let isSwitched = isEnforced ?? key.isEnforced != key.isEnforced
    if isSwitched {
      guard !table.isRegional else { throw .unsupported("ENFORCED or NOT ENFORCED for a key of a regional table") }
      // The writers of the referenced table have to follow, too.
      try await requireNoPendingChecks(of: name, in: table, changes)
      try await changes.raiseVersion(of: key.referencedTable)
    }
    try await changes.redefine(table.id) { table in
      guard let place = table.foreignKeys.firstIndex(where: { $0.name == name }) else { return }
      table.foreignKeys[place].deferral = deferral ?? key.deferral
      guard isSwitched else { return }
      table.foreignKeys[place].isEnforced = !key.isEnforced
      table.foreignKeys[place].isValidated = false
    }
    if isSwitched { try await validateForeignKey(name, of: table.id, changes) }
  }

  /// - Returns: whether there is such a constraint.
  func dropConstraint(
    _ name: String, of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) -> Bool {
    if try await NotNullDefiner(definer: self, changes: changes).drop(name, of: table) { return true }
    if table.partition != nil { return try await dropConstraint(name, ofPartition: table, changes) }
    guard changes.catalog.presented(table).constraintNames.contains(name) else { return false }
    if table.checks.contains(where: { $0.name == name }) {
      try await changes.change(.alterTable(table.id, .dropCheck(name)))
    } else if table.foreignKeys.contains(where: { $0.name == name }) {
      try await requireNoPendingChecks(of: name, in: table, changes)
      try await changes.change(.alterTable(table.id, .dropForeignKey(name)))
    } else if let index = table.index(named: name), index.isPrimaryKey {
      try await droppingKey(of: table, cascade: cascade, changes) { () async throws(SQLError) in
        try await drop(index, of: table, cascade: cascade, changes)
      }
    } else if let index = table.index(named: name), index.isConstraint {
      try await drop(index, of: table, cascade: cascade, changes)
    } else if table.hasUserKey, table.primaryKey.constraintName == name {
      try await dropPrimaryKey(of: table, cascade: cascade, changes)
    } else {
      return false
    }
    try await forgetParts(of: name, isIndex: false, in: table.id, changes)
    return true
  }
}

extension SQLError {
  static func neededByConstraint(_ index: String, on table: TableDescriptor) -> SQLError {
    SQLError(
      "2BP01", "cannot drop index \(index) because constraint \(index) on table \(table.name) requires it",
      hint: "You can drop constraint \(index) on table \(table.name) instead.")
  }
}
