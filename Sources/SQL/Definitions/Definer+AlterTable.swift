import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// `ALTER TABLE`: finds the relation, and executes the clauses in PostgreSQL's order.
extension Definer {
  func alterTable(_ relation: RelationSyntax, _ given: [AlterationSyntax], ifExists: Bool) async throws(SQLError) {
    try session.requireWritable("ALTER TABLE")
    if case .attachIndex(let index)? = given.first { return try await attachIndex(index, to: relation) }
    if case .detachPartition(_, isConcurrent: true)? = given.first {
      try session.requireNoBlock("ALTER TABLE ... DETACH CONCURRENTLY")
    }
    let authorized: Authorized<TableDescriptor>
    do throws(SQLError) {
      authorized = try authorize(altering: try alteredTable(relation, given), by: given, isOnly: relation.isOnly)
    } catch {
      guard ifExists, error.state == .undefinedTable else { throw error.located(in: sourceText) }
      return try await skip("relation \"\(relation.name)\" does not exist")
    }
    let table = authorized.value
    let alterations = table.partitioning == nil && table.partition == nil ? given : given.map(\.keyedByIndex)
    for alteration in alterations { try await requireFit(alteration, for: table, isOnly: relation.isOnly) }
    for alteration in alterations {
      switch alteration {
      case .addColumn, .dropColumn, .setType: try requireNoStoredRows(of: table)
      default: break
      }
    }
    let changes = try schemaChanges("ALTER TABLE", isOneStep: isOneStep(alterations, of: table))
    try await requireNoPendingChecks(of: [table.partition?.table ?? table.id], for: "ALTER TABLE", changes)
    try await protectOldViews(reading: table, changes)
    if alterations.count == 1, case .addConstraint(let constraint) = alterations[0], case .primaryKey = constraint.kind
    {
      try await addPrimaryKey(relation, constraint, ifExists: ifExists)
      try await FamilyAlteration(of: table, isOnly: relation.isOnly, by: self, changes)?.passOnNotNullOfKey()
      return
    }
    let followers = changes.catalog.followers(of: table).map(\.table)
    try await alter(authorized, by: alterations, isOnly: relation.isOnly, changes)
    let regional = RegionalDefiner(definer: self)
    try await regional.settle(around: table.id, changes)
    for former in [table] + followers { try await regional.warnOfLostKey(of: former, in: changes.catalog) }
  }

  private func alter(
    _ authorized: Authorized<TableDescriptor>, by alterations: [AlterationSyntax], isOnly: Bool,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    let table = authorized.value
    let family = FamilyAlteration(of: table, isOnly: isOnly, by: self, changes)
    var conversions: [ColumnConversion] = []
    if alterations.contains(where: { $0.pass == .type }) {
      conversions = try await self.conversions(among: alterations, of: try await changes.lock(table.id))
      for child in try await family?.retypedDescendants(by: alterations) ?? [] {
        try await convert(try await self.conversions(among: alterations, of: child), of: child, changes)
      }
    }
    // USING may read a column that the statement drops.
    let read = Set(conversions.flatMap(\.value.columnsUsed)).subtracting(conversions.map(\.position))
    let columns = try changes.table(table.id).columns
    func pass(_ alteration: AlterationSyntax) -> AlterationSyntax.Pass {
      guard case .dropColumn(let name, _, _) = alteration, read.contains(where: { columns[$0].name == name }) else {
        return alteration.pass
      }
      return .dropRead
    }
    for next in AlterationSyntax.Pass.allCases {
      if next == .type, !conversions.isEmpty {
        try await convert(conversions, of: try changes.table(table.id), changes)
      }
      for alteration in alterations where pass(alteration) == next {
        if let family {
          try await family.run(alteration)
        } else {
          try await alter(try changes.table(table.id), alteration, isOnly: isOnly, changes)
        }
      }
    }
  }

  private func isOneStep(_ alterations: [AlterationSyntax], of table: TableDescriptor) -> Bool {
    if catalog.hasFamily(table) { return false }
    // The constraints of partitions take several changes.
    if case .addConstraint? = alterations.first, table.partition != nil || table.hasScopedParts { return false }
    if case .skipForeignKeys? = alterations.first, table.partition != nil || table.partitioning != nil { return false }
    if case .skipForeignKeys? = alterations.first, !catalog.keysEnabled(to: table).isEmpty { return false }
    if case .enableTrigger? = alterations.first, table.partition != nil || table.isDivided { return false }
    if case .setTablespace(let name)? = alterations.first,
      name == TablespaceDescriptor.referenceName || table.keyLayout.hasProxyLocks || table.isRegional
    {
      return false
    }
    if case .validateConstraint(let name)? = alterations.first, catalog.presented(table).column(markedBy: name) != nil {
      return false
    }
    // A view may need the key.
    if case .dropConstraint(let name, _, _)? = alterations.first, table.index(named: name)?.isPrimaryKey == true {
      return false
    }
    // A domain brings a default and rules for the rows that are there.
    if case .addColumn(let column, _)? = alterations.first, bindingContext().domain(column.type) != nil { return false }
    return alterations.count == 1 && alterations[0].isOneStep
  }

  private func alteredTable(
    _ relation: RelationSyntax, _ alterations: [AlterationSyntax]
  ) throws(SQLError) -> TableDescriptor {
    var suitsAnyRelation = true
    for alteration in alterations {
      // An owner and a tablespace are all that ALTER TABLE can change of other relations here.
      switch alteration {
      case .setTablespace:
        guard let table = primaryKeyTable(relation) else { continue }
        throw .unsupported(
          "a tablespace for a primary key alone",
          hint: "The rows lie in their key. Use ALTER TABLE \(table.name) SET TABLESPACE.")
      case .setTrait: continue
      case .changeOwner, .tune: continue
      default: suitsAnyRelation = false
      }
    }
    if let object = bindingContext().object(relation), suitsAnyRelation || object.partition != nil { return object }
    return try StatementBinder(context: bindingContext(), parameters: ParameterTypes(count: 0, given: []))
      .table(relation)
  }

  /// Refuses what would make a partitioned table and its partitions differ.
  private func requireFit(
    _ alteration: AlterationSyntax, for table: TableDescriptor, isOnly: Bool
  ) async throws(SQLError) {
    if table.partition != nil || table.isDivided { try alteration.requireNoParentChange(of: table) }
    if table.partition != nil { return try alteration.requireFit(forPartition: table, of: catalog.shape(of: table)) }
    guard table.isDivided else { return }
    let leavesOutPartitions = isOnly && !catalog.partitions(of: table).isEmpty
    if leavesOutPartitions { try alteration.requireFitForOnly(table) }
    guard case .addConstraint(let constraint) = alteration else { return }
    switch constraint.kind {
    case .foreignKey where !isOnly && constraint.skipsValidation && facts.dialect >= .postgres18: break
    case .foreignKey(let key) where isOnly || constraint.skipsValidation:
      throw SQLError(
        .wrongObjectType,
        "cannot \(isOnly ? "use ONLY for" : "add NOT VALID") foreign key on partitioned table \"\(table.name)\" "
          + "referencing relation \"\(key.referenced.name)\"")
    default: break
    }
  }

  // MARK: - Deferred constraints

  /// A deferred check could get lost in a change of its table.
  /// - Throws: 55006 where the transaction has written to one of the tables, and a deferred constraint does not hold yet.
  func requireNoPendingChecks(
    of tables: [TableID], for command: String, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard changes.transaction != nil else { return }
    for table in tables.compactMap({ changes.catalog.tables[$0] }) where table.isTable {
      do throws(SQLError) {
        try await session.runDeferredChecks(of: table.id)
      } catch  where error.state == .foreignKeyViolation || error.state == .uniqueViolation {
        throw SQLError(
          "55006", "cannot \(command) \"\(table.name)\" because it has pending trigger events", detail: error.message)
      }
    }
  }

  /// The same before a constraint goes or gets another name: for both sides, if it is a foreign key.
  func requireNoPendingChecks(
    of constraint: String, in table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard let key = table.foreignKeys.first(where: { $0.name == constraint }) else { return }
    try await requireNoPendingChecks(of: [table.id, key.referencedTable], for: "ALTER TABLE", changes)
  }

  // MARK: - One clause

  func alter(
    _ table: TableDescriptor, _ alteration: AlterationSyntax, isOnly: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if table.partition != nil, try await alter(partition: table, alteration, isOnly: isOnly, changes) { return }
    switch alteration {
    case .attachIndex: throw SQLError(.wrongObjectType, "\"\(table.name)\" is not an index")
    case .distribute(let distribution): try await distribute(table, distribution, changes)
    case .addConstraint(let constraint):
      guard case .usingIndex(let name, let isPrimaryKey, let deferral) = constraint.kind else {
        return try await add(constraint, to: table, isOnly: isOnly, changes)
      }
      do throws(SQLError) {
        let changes = try deferral == .never ? changes : schemaChanges("ALTER TABLE", isOneStep: false)
        try await add(constraint, usingIndex: name, isPrimaryKey: isPrimaryKey, deferral, to: table, changes)
      } catch { throw error.located(in: sourceText) }
    case .dropConstraint(let name, let isMissingFine, let cascade):
      // That copies the table.
      let isKey = table.hasUserKey && table.primaryKey.constraintName == name
      let changes = try isKey ? schemaChanges("ALTER TABLE", isOneStep: false) : changes
      guard try await dropConstraint(name, of: table, cascade: cascade, changes) else {
        let missing = "constraint \"\(name)\" of relation \"\(table.name)\" does not exist"
        guard isMissingFine else { throw SQLError(.undefinedObject, missing) }
        try await skip(missing)
        return
      }
    case .skipForeignKeys(let skips): try await setAllTriggers(disabled: skips, of: table, isOnly: isOnly, changes)
    case .enableTrigger(let name, let enabling):
      try await enableTrigger(name, enabling, of: table, isOnly: isOnly, changes)
    case .setTrait(let trait): try await set(trait, of: table, changes)
    case .validateConstraint(let name): try await validateConstraint(name, of: table, changes)
    case .addColumn(let column, let ifNotExists):
      if ifNotExists, table.column(named: column.name) != nil {
        return try await skip(
          "column \"\(column.name)\" of relation \"\(table.name)\" already exists", .duplicateColumn)
      }
      try await add(column, to: table, changes)
    case .dropColumn(let name, let isMissingFine, let cascade):
      if isMissingFine, table.visibleColumns.allSatisfy({ $0.name != name }) {
        try await skip("column \"\(name)\" of relation \"\(table.name)\" does not exist")
        return
      }
      try await dropColumn(name, of: table, cascade: cascade, changes)
    case .setDefault(let name, let value): try await setDefault(value, of: name, in: table, isOnly: isOnly, changes)
    case .setNotNull(let name, let isNotNull): try await setNotNull(isNotNull, name, of: table, changes)
    // All of them together have their turn in `convert`.
    case .setType: break
    case .addIdentity(let name, let always, let options):
      try await addIdentity(name, always: always, options, of: table, changes)
    case .dropIdentity(let name, let isMissingFine):
      try await dropIdentity(name, ifExists: isMissingFine, of: table, changes)
    case .setIdentity(let name, let always, let options):
      try await setIdentity(name, always: always, options, of: table, changes)
    case .setExpression(let name, let value): try await setExpression(value, of: name, in: table, changes)
    case .dropExpression(let name, let isMissingFine):
      try await dropExpression(name, ifExists: isMissingFine, of: table, changes)
    case .alterConstraint(let name, let deferral, let isEnforced):
      try await alterConstraint(name, deferral, isEnforced: isEnforced, of: table, changes)
    case .changeOwner(let role): try await store(try await owned(table, by: role), by: "ALTER TABLE", in: changes)
    case .tune(let column, _):
      if let column, table.syntaxType == .table { _ = try catalog.shape(of: table).requirePosition(of: column) }
    case .setTablespace(let name):
      try await setTablespace(of: table, to: try tablespace(named: name), changes)
      try await changes.adjustProxyLocks(of: table.id)
    case .inherit(let parent): try await ParentChange(definer: self, changes: changes).add(parent, to: table)
    case .noInherit(let parent): try await ParentChange(definer: self, changes: changes).remove(parent, from: table)
    case .attachPartition(let relation, let bound):
      do throws(SQLError) {
        try await attach(relation, bound, to: table, isOnly: isOnly)
      } catch { throw error.located(in: sourceText) }
    case .detachPartition(let relation, let isConcurrent):
      try await detach(relation, from: table, isConcurrent: isConcurrent)
    case .split(let split, let rows):
      do throws(SQLError) {
        try await self.split(table, split, rows, changes)
      } catch { throw error.located(in: sourceText) }
    }
  }
}

extension AlterationSyntax {
  fileprivate var keyedByIndex: AlterationSyntax {
    if case .addConstraint(let constraint) = self { .addConstraint(constraint.keyedByIndex) } else { self }
  }
}
