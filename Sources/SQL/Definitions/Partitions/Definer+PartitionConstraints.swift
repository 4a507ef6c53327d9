import Binder
import CatalogChanges
import Expressions
import Keys
import Plan
import Schema
import Syntax
import SystemCatalog
import Values

/// `ALTER TABLE` of a partition's constraints. Each clause is part of a transaction that has locked the table.
extension Definer {
  /// - Returns: false for a clause that is the same for tables and partitions.
  func alter(
    partition object: TableDescriptor, _ alteration: AlterationSyntax, isOnly: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) -> Bool {
    switch alteration {
    case .addConstraint(let constraint): try await add(constraint, toPartition: object, isOnly: isOnly, changes)
    case .setNotNull(let name, let isNotNull):
      let table = try await changes.lock(try changes.table(of: object).id)
      try await setNotNull(isNotNull, at: try table.requirePosition(of: name), ofPartition: object, changes)
    case .validateConstraint(let name):
      if object.checks.contains(where: { $0.name == name }) { break }
      try await validateConstraint(try source(of: name, in: object), of: try changes.table(of: object), changes)
    case .alterConstraint(let name, let deferral, let isEnforced):
      guard constraint(named: name, of: object)?.part.state != .attached else {
        throw SQLError(
          .objectNotInPrerequisiteState, "cannot alter constraint \"\(name)\" on relation \"\(object.name)\"")
      }
      try await alterConstraint(
        try source(of: name, in: object), deferral, isEnforced: isEnforced, of: try changes.table(of: object), changes)
    default: return false
    }
    return true
  }

  private func source(of name: String, in object: TableDescriptor) throws(SQLError) -> String {
    guard let held = constraint(named: name, of: object) else {
      throw SQLError(.undefinedObject, "constraint \"\(name)\" of relation \"\(object.name)\" does not exist")
    }
    return held.part.source
  }

  /// - Returns: whether there is such a constraint.
  func dropConstraint(
    _ name: String, ofPartition object: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) -> Bool {
    // Earlier releases kept the checks that the bound implies with the partition.
    if object.checks.contains(where: { $0.name == name }) {
      try await changes.redefine(object.id) { $0.checks.removeAll { $0.name == name } }
      return true
    }
    guard let held = constraint(named: name, of: object) else { return false }
    guard held.part.state != .attached else {
      throw SQLError(
        .invalidTableDefinition, "cannot drop inherited constraint \"\(name)\" of relation \"\(object.name)\"")
    }
    try await drop(held, of: object, changes)
    return true
  }

  // MARK: - ADD CONSTRAINT

  /// - Parameter column: the column that the constraint stands with, if it stands with one.
  func add(
    _ constraint: ConstraintSyntax, of column: String? = nil, toPartition object: TableDescriptor, isOnly: Bool,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    try await changes.lock(try changes.table(of: object).id)
    let builder = constraintBuilder(ofPartition: object)
    let own = column.map { [$0] }
    do throws(SQLError) {
      switch constraint.keyedByIndex.kind {
      case .unique(let names, let includes, let nullsAreEqual, let deferral):
        let new = try builder.unique(
          constraint, columns: own ?? names, includes: includes, nullsAreEqual: nullsAreEqual, deferral: deferral)
        try await add(try new.definition(onPartition: object), to: object, isOnly: isOnly, changes)
      case .deferrablePrimaryKey(let names, let deferral):
        try builder.table.requireNoPrimaryKey()
        let index = try builder.primaryKey(constraint, columns: own ?? names, deferral).definition(onPartition: object)
        for position in index.keys.compactMap(\.column) {
          try await setNotNull(true, at: position, ofPartition: object, changes)
        }
        try await add(index, to: object, isOnly: isOnly, changes)
      case .exclusion(let syntax, let deferral):
        if object.isDivided, facts.dialect < .postgres18 {
          throw SQLError(.featureNotSupported, "exclusion constraints are not supported on partitioned tables")
        }
        let index = try builder.exclusion(constraint, syntax, deferral).definition(onPartition: object)
        if index.isPrimaryKey { try builder.table.requireNoPrimaryKey() }
        for position in index.keys.compactMap(\.column) where index.isPrimaryKey {
          try await setNotNull(true, at: position, ofPartition: object, changes)
        }
        try await add(index, to: object, isOnly: isOnly, changes)
      case .usingIndex(let name, let isPrimaryKey, let deferral):
        guard deferral == .never else {
          throw .unsupported("a deferrable constraint USING INDEX of a partition", hint: "Name its columns.")
        }
        try await add(constraint, usingIndex: name, isPrimaryKey: isPrimaryKey, toPartition: object, changes)
      case .check(let condition):
        var check = try builder.check(constraint, condition)
        check.isValidated = !constraint.skipsValidation
        let stored = try await add(check, to: object, changes)
        if check.isValidated { try await requireAll(try changes.table(of: object).id, stored, changes) }
      case .foreignKey(let syntax):
        let source = try await add(try builder.foreignKey(constraint, syntax, column: column), to: object, changes)
        if constraint.skipsValidation { return }
        try await validateForeignKey(source, of: try changes.table(of: object).id, changes)
      default: throw .unsupported("adding this constraint to a partition")
      }
    } catch { throw error.located(in: sourceText) }
  }

  private func add(
    _ constraint: ConstraintSyntax, usingIndex name: String, isPrimaryKey: Bool, toPartition object: TableDescriptor,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    let shown = catalog.presentedInTableOrder(object)
    let columns = try await keyColumns(ofIndex: name, for: constraint, in: shown)
    guard var held = catalog.partitionIndex(schema: object.schema, name: name)?.held else { return }
    if isPrimaryKey { try shown.requireNoPrimaryKey() }
    for position in isPrimaryKey ? columns : [] {
      try await setNotNull(true, at: position, ofPartition: object, changes)
    }
    held.part.role = isPrimaryKey ? .primaryKey : .unique
    try await rename(held.part, isOwn: held.isOwn, of: object, to: constraint.name ?? name, changes)
  }

  /// - Returns: the check as the table keeps it. No row was looked at.
  @discardableResult
  func add(
    _ check: CheckConstraint, to object: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) -> CheckConstraint {
    let table = try changes.table(of: object)
    guard !check.expression.needsSession else {
      throw .unsupported(
        "a check of a single partition that calls such a function", hint: "Give it to the table \"\(table.name)\".")
    }
    var stored = PartitionScope(of: object, in: changes.catalog).limiting(check, on: table)
    stored.name = sourceName(for: check.name, of: object, isIndex: false, in: table)
    try await add(.addCheck(stored), as: stored.name, named: check.name, .check, to: object, changes)
    return stored
  }

  /// - Returns: the name under which the table keeps it. No row was looked at.
  func add(_ key: NewForeignKey, to object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) -> String
  {
    guard key.referencedTable != nil, key.referencedPartition == nil || key.referencedTable != object.partition?.table
    else { throw .referenceToPartition(at: nil) }
    var stored = key
    stored.scope = PartitionScope(of: object, in: changes.catalog)
    stored.name = sourceName(for: key.name, of: object, isIndex: false, in: try changes.table(of: object))
    try await add(.addForeignKey(stored), as: stored.name, named: key.name, .foreignKey, to: object, changes)
    return stored.name
  }

  private func add(
    _ alteration: TableAlteration, as source: String, named name: String, _ role: PartitionPart.Role,
    to object: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let id = try changes.table(of: object).id
    try await forgetParts(of: source, isIndex: false, in: id, changes)
    try await changes.change(.alterTable(id, alteration))
    if source != name {
      let part = PartitionPart(partition: object.id, source: source, name: name, role: role, state: .separate)
      try await changes.redefine(id) { $0.store(part) }
    }
    try await adopt(source, isIndex: false, below: object, changes)
  }

  // MARK: - NOT NULL

  func setNotNull(
    _ isNotNull: Bool, at position: Int, ofPartition object: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let (catalog, table) = (changes.catalog, try changes.table(of: object))
    let (shown, scope) = (catalog.presentedInTableOrder(object), PartitionScope(of: object, in: catalog))
    let column = shown.columns[position]
    guard let partition = object.partition, let parent = catalog.parent(of: object) else { return }
    if isNotNull {
      if column.isNotNull { return }
      try await add(CheckConstraint(notNull: position, of: table, in: partition), to: object, changes)
      return try await requireNoNulls(in: position, of: table.id, only: object, changes)
    }
    if shown.keyAndIndexes.contains(where: { $0.isPrimaryKey && $0.keys.contains { $0.column == position } }) {
      throw SQLError(.invalidTableDefinition, "column \"\(column.name)\" is in a primary key")
    }
    if let check = shown.notNullCheck(at: position) {
      _ = try await dropConstraint(check.name, ofPartition: object, changes)
    }
    if catalog.presentedInTableOrder(parent).columns[position].isNotNull {
      throw SQLError(.invalidTableDefinition, "column \"\(column.name)\" is marked NOT NULL in parent table")
    }
    for check in table.checks
    where check.notNullPosition == position && table.scope(of: check)?.numbers.first.map(scope.numbers.contains) == true
    {
      try await changes.change(.alterTable(table.id, .dropCheck(check.name)))
    }
  }

  // MARK: - COMMENT

  /// - Returns: whether the comment is about an index or a constraint of a partition.
  func comment(onPart comment: CommentSyntax, _ changes: SchemaChanges) async throws(SQLError) -> Bool {
    var found: (partition: TableDescriptor, held: HeldPart)?
    if comment.type == .index {
      found = try target(partitionIndex: comment.relation).map { ($0.partition.value, $0.held) }
      found?.held.part.indexComment = comment.text
    } else if comment.type == .constraint, let object = try target(comment.relation)?.value {
      found = constraint(named: comment.part ?? "", of: object).map { (object, $0) }
      found?.held.part.constraintComment = comment.text
    }
    guard let found else { return false }
    try await changes.redefine(try changes.table(of: found.partition).id) { $0.store(found.held.part) }
    return true
  }
}

extension ConstraintSyntax {
  /// The same, with a primary key as a unique index. The rows of a partitioned table then stay in their tablespaces.
  var keyedByIndex: ConstraintSyntax {
    guard case .primaryKey(let names, let orders) = kind, !orders.contains(.hash) else { return self }
    var constraint = self
    constraint.kind = .deferrablePrimaryKey(names, .never)
    return constraint
  }
}

extension TableDescriptor {
  func requireNoPrimaryKey() throws(SQLError) {
    guard hasPrimaryKey else { return }
    throw SQLError(.invalidTableDefinition, "multiple primary keys for table \"\(name)\" are not allowed")
  }
}

extension ConstraintBuilder {
  /// A foreign key to a partition as the catalog keeps it: to the partition's table, and to the index that this has for it.
  func key(_ given: NewForeignKey, toPartition object: TableDescriptor, at location: Int?) throws(SQLError)
    -> NewForeignKey
  {
    let catalog = context.catalog
    guard let partition = object.partition, !object.isDivided,
      partition.table != catalog.tables[table.id]?.partition?.table ?? table.id
    else { throw .referenceToPartition(at: location) }
    var key = given
    key.referencedTable = partition.table
    key.referencedPartition = ReferencedPartition(id: object.id, number: partition.number)
    key.referencedIndex = given.referencedIndex.map { name in
      catalog.parts(ofPartition: object).map(\.part).first { $0.role.isIndex && $0.name == name }?.source ?? name
    }
    return key
  }
}

extension SQLError {
  static func referenceToPartition(at location: Int?) -> SQLError {
    .unsupported(
      "a foreign key that refers to a partition of its own table, or to one that is divided again",
      hint: "Refer to the partitioned table.", at: location)
  }
}
