import Batches
import Binder
import CatalogChanges
import Expressions
import Keys
import Operations
import Plan
import Schema
import Syntax
import Values

/// The forms of ALTER TABLE that concern a column. Columns keep their places in the table for ever, as expressions name them
/// by those: a dropped one stays as a hidden column without a value.
extension Definer {
  // MARK: - ADD COLUMN

  package func add(
    _ syntax: ColumnSyntax, to found: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    var table = found
    var column: ColumnDescriptor
    let sequence: NewSequence?
    do throws(SQLError) {
      (column, sequence) = try TableBuilder.addedColumn(syntax, to: table, context: bindingContext())
      for constraint in syntax.constraints {
        guard case .generated(let value) = constraint.kind else { continue }
        column.defaultValue = try DefaultBuilder(context: bindingContext()).generated(value, for: column, of: table)
      }
    } catch { throw error.located(in: sourceText) }
    let evaluation = executor.evaluation
    // Rows that are there get the same value without being written, unless each needs one of its own.
    var rewritten: Expression?
    var isNumbered = !ColumnSource(defaultOf: column).sequences.isEmpty
    // Only the session can run such a function, as only it can draw numbers.
    if case .expression(let value, _)? = column.insertedDefault, value.callsRoutine { isNumbered = true }
    switch column.insertedDefault {
    case .expression where isNumbered: break
    case .expression(let value, _) where !value.isVolatile:
      column.missingValue = try await evaluate(value, evaluation)
    case .expression(let value, _), .generated(let value, _): rewritten = value
    case .nextValue, .identity, .rowID, nil: break
    }
    let isNotNull = column.isNotNull
    if rewritten == nil, !isNumbered, let domain = column.domain {
      do throws(SQLError) {
        try domain.check(column.missingValue ?? .null, evaluation)
      } catch {
        table = try await changes.hold(table)
        guard try await changes.isEmpty(table) else { throw error }
      }
    }
    var takesNumbers = isNumbered
    if takesNumbers || rewritten != nil || isNotNull && column.missingValue?.isNull ?? true {
      table = try await changes.hold(table)
    }
    if takesNumbers { takesNumbers = try await !changes.isEmpty(table) }
    if rewritten != nil || takesNumbers { column.isNotNull = false }
    if column.isNotNull, column.missingValue?.isNull ?? true, try await !changes.isEmpty(table) {
      throw containsNull(column.name, table)
    }
    try await changes.change(.alterTable(table.id, .addColumn(column)))
    if let sequence { try await add(sequence, to: table.id, changes) }
    if takesNumbers { try await fillByDefault(column, of: table.id, changes) }
    if let rewritten {
      let position = try changes.table(table.id).columns.count - 1
      try await fillColumns(of: table.id, [Assignment(column: position, value: try await folded(rewritten))], changes)
    }
    // An update does not check a NULL that stays NULL.
    for rule in column.domain?.rules ?? [] where rule.conditionForSession != nil || rewritten != nil {
      let current = try await changes.hold(try changes.table(table.id))
      try await requireAll(current, current.columns.count - 1, keep: rule, changes)
    }
    if isNotNull, !column.isNotNull { try await setNotNull(true, column.name, of: table, changes) }
    for constraint in syntax.constraints {
      switch constraint.kind {
      case .unique, .check, .foreignKey, .primaryKey, .deferrablePrimaryKey:
        guard let current = changes.catalog.tables[table.id] else { return }
        try await add(constraint, of: column.name, to: current, changes)
      default: break
      }
    }
  }

  private func containsNull(_ column: String, _ table: TableDescriptor) -> SQLError {
    var error = SQLError(
      .notNullViolation, "column \"\(column)\" of relation \"\(table.name)\" contains null values")
    (error.schema, error.table, error.column) = (table.schema, table.name, column)
    return error
  }

  /// Makes a sequence for a column, which then takes its values.
  private func add(_ new: NewSequence, to id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    guard let table = changes.catalog.tables[id], let column = table.column(id: new.column) else { return }
    let sequence = new.descriptor(
      TableID(0), of: id, schema: table.schema, isIdentity: column.defaultValue?.isIdentity ?? false)
    try await changes.change(.createObject(sequence))
    guard let made = changes.catalog.relation(schema: table.schema, name: new.name) else {
      throw SQLError(.undefinedTable, "sequence \"\(new.name)\" was dropped by another statement")
    }
    try await changes.redefine(id) { table throws(SQLError) in
      guard let position = table.position(ofColumn: new.column) else { return }
      table.columns[position].defaultValue = table.columns[position].defaultValue?.taking(from: made.id)
    }
  }

  // MARK: - DROP COLUMN

  func dropColumn(
    _ name: String, of table: TableDescriptor, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let position = try table.requirePosition(of: name)
    let column = table.columns[position]
    try changes.catalog.requireOutsidePartitionKeys(position, of: table, to: "drop")
    guard table.regionalRule?.positions.contains(position) != true else {
      throw SQLError(
        "2BP01", "cannot drop column \"\(name)\" because it places the rows of table \"\(table.name)\"",
        hint: "Give the table another placement first.")
    }
    guard table.keyLayout.distributionColumn != position else {
      throw .unsupported("dropping the column that a table is distributed by")
    }
    if table.keyPositions.contains(position) || table.primaryKey.includes.contains(position) {
      try await dropPrimaryKey(of: table, cascade: cascade, changes)
      guard let left = changes.catalog.tables[table.id] else { return }
      return try await dropColumn(name, of: left, cascade: cascade, changes)
    }
    let catalog = changes.catalog
    let shown = "column \(name) of table \(table.name)"
    let views = catalog.possibleUsers(of: table).filter { $0.reads(table.id, column: column.id) }
      .sorted { $0.id < $1.id }
    let users = catalog.foreignKeys(to: table, besides: [table.id]).filter {
      $0.key.referencedColumns.contains(position)
    }
    let generated = table.columns.filter { other in
      if case .generated(let value, _)? = other.defaultValue { value.columnsUsed.contains(position) } else { false }
    }
    let sequences = catalog.sequences(of: table.id).filter { $0.sequenceOwner?.column == column.id }.map(\.id)
    // Partitions lose the column, too.
    let defaults = (sequences.isEmpty ? [] : Dependents(of: sequences, in: catalog).defaults).filter {
      $0.column.id != column.id || $0.table.partition?.table ?? $0.table.id != table.id
    }
    let policies = catalog.policies { $0.reads(table.id, column: column.id) }
    let triggers = catalog.withPartitionTriggers(table).triggers.filter { $0.reads(column: column.id) }
    var dependents =
      defaults.map { "default value for column \($0.column.name) of table \($0.table.name)" }
      + views.map(\.shownKind) + users.map { "constraint \($0.key.name) on table \($0.table.name)" }
      + generated.map { "column \($0.name) of table \(table.name)" }
    dependents += policies.map { $0.policy.shown(on: $0.table) }
    let members = catalog.members(reading: name, of: table)
    dependents += members.map(\.shown)
    for trigger in triggers {
      let holder = catalog.tables[trigger.owner?.partition ?? table.id] ?? table
      if !catalog.isCopy(trigger, in: holder) { dependents.append("trigger \(trigger.name) on table \(holder.name)") }
    }
    // It may be a key, or have dependents of its own.
    if cascade, let other = generated.first {
      try await notice(SQLError("00000", "drop cascades to column \(other.name) of table \(table.name)"), .notice)
      try await dropColumn(other.name, of: table, cascade: true, changes)
      return try await dropColumn(name, of: try changes.table(table.id), cascade: true, changes)
    }
    if !dependents.isEmpty {
      guard cascade else { throw .hasDependents(shown, dependents: dependents) }
      for dependent in dependents {
        try await notice(SQLError(SQLState(code: "00000"), "drop cascades to \(dependent)"), .notice)
      }
    }
    for (user, policy) in policies { try await changes.redefine(user.id) { $0.removePolicy(policy.name) } }
    try await changes.dropStatisticsObjects(reading: name, of: table)
    if !members.isEmpty { try await changes.change(.dropObjects(members.map(\.id), cascade: false)) }
    if !defaults.isEmpty { try await changes.change(.dropObjects(sequences, cascade: true)) }
    if !views.isEmpty { try await changes.change(.dropObjects(views.map(\.id), cascade: true)) }
    for user in users { try await changes.change(.alterTable(user.table.id, .dropForeignKey(user.key.name))) }
    for trigger in triggers {
      try await changes.redefine(trigger.owner?.partition ?? table.id) { $0.removeTrigger(named: trigger.name) }
    }
    try await changes.redefine(table.id) { table throws(SQLError) in
      if let position = table.position(ofColumn: column.id) { table.dropColumn(at: position) }
    }
  }

  // MARK: - ALTER COLUMN

  func setDefault(
    _ syntax: ExpressionSyntax?, of name: String, in object: TableDescriptor, isOnly: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let table = try await changes.lock(object.partition?.table ?? object.id)
    let column = table.columns[try table.requirePosition(of: name)]
    switch column.defaultValue {
    case .identity:
      throw SQLError(
        .syntaxError, "column \"\(name)\" of relation \"\(table.name)\" is an identity column",
        hint: syntax == nil ? "Use ALTER TABLE ... ALTER COLUMN ... DROP IDENTITY instead." : nil)
    case .generated:
      throw SQLError(.syntaxError, "column \"\(name)\" of relation \"\(table.name)\" is a generated column")
    default: break
    }
    let value: DefaultValue?
    do throws(SQLError) {
      value = try syntax.flatMap { syntax throws(SQLError) in
        try DefaultBuilder(context: bindingContext()).value(syntax, for: column)
      }
    } catch { throw error.located(in: sourceText) }
    var inTable = column
    if object.partition == nil {
      inTable.defaultValue = value
      try await changes.redefine(table.id) { table throws(SQLError) in
        if let position = table.position(ofColumn: column.id) { table.columns[position].defaultValue = value }
      }
    }
    // Each partition notes where it differs from the table.
    for partition in (object.partition == nil ? [] : [object]) + changes.catalog.partitions(below: object) {
      let own = partition.partition?.ownDefaults.first { $0.column == column.id }
      let new = isOnly && partition.id != object.id ? own.map(\.value) ?? column.defaultValue : value
      if own == nil, inTable.has(default: new) { continue }
      try await changes.redefine(partition.id) { [inTable] in $0.partition?.setDefault(new, of: inTable) }
    }
  }

  func setNotNull(
    _ isNotNull: Bool, _ name: String, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let current = changes.catalog.tables[table.id] ?? table
    let position = try current.requirePosition(of: name)
    let column = current.columns[position]
    if !isNotNull {
      let isDeferrableKey = current.indexes.contains { index in
        index.isPrimaryKey && index.userKeys(of: current).contains { $0.column == position }
      }
      if isDeferrableKey || current.keyPositions.contains(position) {
        throw SQLError(.invalidTableDefinition, "column \"\(name)\" is in a primary key")
      }
      if column.defaultValue?.isIdentity ?? false {
        throw SQLError(
          .syntaxError, "column \"\(name)\" of relation \"\(table.name)\" is an identity column")
      }
    }
    let check = current.notNullCheck(at: position)
    if let check {
      guard check.isInheritable || !isNotNull else {
        throw SQLError(
          .featureNotSupported,
          "cannot change NO INHERIT status of NOT NULL constraint \"\(check.name)\" on relation \"\(table.name)\"")
      }
      _ = try await dropConstraint(check.name, of: current, cascade: false, changes)
    }
    if column.isNotNull == isNotNull { return }
    try await changes.redefine(table.id) { table throws(SQLError) in
      guard let position = table.position(ofColumn: column.id) else { return }
      table.columns[position].isNotNull = isNotNull
      if isNotNull, let check {
        table.columns[position].notNullName = check.name
        table.comments[.constraint(check.name)] = current.comments[.constraint(check.name)]
      }
      guard !isNotNull, let name = table.columns[position].notNullName else { return }
      table.comments[.constraint(name)] = nil
      table.columns[position].notNullName = nil
    }
    if isNotNull { try await requireNoNulls(in: position, of: table.id, changes) }
  }

  func requireNoNulls(
    in position: Int, of id: TableID, only partition: TableDescriptor? = nil, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard let table = changes.catalog.tables[id] else { return }
    let column = table.columns[position]
    let scope = partition.map { PartitionScope(of: $0, in: changes.catalog) }
    let isNull = Expression.isNull(.column(position, column.type))
    let rows = try await changes.read(
      TableRead(
        table: id, schemaVersion: table.version, selection: .ranges([table.range(of: scope)]),
        pipeline: RowPipeline(
          filter: scope.map { .and([$0.condition(on: table), isNull]) } ?? isNull,
          output: .rows(projection: [], limit: 1)), isOrdered: false))
    if try await rows.next() != nil { throw containsNull(column.name, partition ?? table) }
  }

  func addIdentity(
    _ name: String, always: Bool, _ options: [OptionSyntax], of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try table.requirePosition(of: name)]
    try SequenceBuilder.requireIdentityType(column.type, domain: column.domain, at: nil)
    guard column.isNotNull else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "column \"\(name)\" of relation \"\(table.name)\" must be declared NOT NULL before identity can be added")
    }
    if let value = column.defaultValue {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "column \"\(name)\" of relation \"\(table.name)\" already \(value.isIdentity ? "is an identity column" : "has a default value")"
      )
    }
    try await changes.redefine(table.id) { table throws(SQLError) in
      if let position = table.position(ofColumn: column.id) {
        table.columns[position].defaultValue = .identity(always: always, sequence: TableID(0))
      }
    }
    let (restart, others) = (options.filter { $0.name == "restart" }, options.filter { $0.name != "restart" })
    let sequence = try NewSequence(for: column, others, in: bindingContext()) {
      bindingContext().freeRelationName(table.name, [name], "seq", schema: table.schema)
    }
    try await add(sequence, to: table.id, changes)
    if !restart.isEmpty { try await setIdentity(name, always: nil, restart, of: try changes.table(table.id), changes) }
  }

  func dropIdentity(
    _ name: String, ifExists: Bool, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try table.requirePosition(of: name)]
    guard column.defaultValue?.isIdentity ?? false else {
      let missing = "column \"\(name)\" of relation \"\(table.name)\" is not an identity column"
      guard ifExists else { throw SQLError(.objectNotInPrerequisiteState, missing) }
      return try await skip(missing)
    }
    // Its sequence goes with it.
    try await changes.redefine(table.id) { table throws(SQLError) in
      if let position = table.position(ofColumn: column.id) { table.columns[position].defaultValue = nil }
    }
  }

  /// `SET GENERATED …`, `RESTART` and the options of an identity's sequence.
  func setIdentity(
    _ name: String, always: Bool?, _ options: [OptionSyntax], of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try table.requirePosition(of: name)]
    guard case .identity(let wasAlways, let id) = column.defaultValue else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "column \"\(name)\" of relation \"\(table.name)\" is not an identity column")
    }
    guard !options.contains(where: { $0.name == "owned_by" }) else {
      throw SQLError(.syntaxError, "sequence option \"owned_by\" not supported here")
    }
    if let always, always != wasAlways {
      try await changes.redefine(table.id) { table in
        guard let position = table.position(ofColumn: column.id) else { return }
        table.columns[position].defaultValue = .identity(always: always, sequence: id)
      }
    }
    if !options.isEmpty { try await alterSequence(id, options, changes) }
  }

  /// A generated column becomes one like any other, and keeps its values.
  func dropExpression(
    _ name: String, ifExists: Bool, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try table.requirePosition(of: name)]
    try column.requireStored(for: "DROP EXPRESSION")
    guard column.isGenerated else {
      let missing = "column \"\(name)\" of relation \"\(table.name)\" is not a stored generated column"
      guard ifExists else { throw SQLError(.objectNotInPrerequisiteState, missing) }
      return try await skip(missing)
    }
    try await changes.redefine(table.id) { table in
      if let position = table.position(ofColumn: column.id) { table.columns[position].defaultValue = nil }
    }
  }

  // MARK: - RENAME

  func renameColumn(
    _ name: String, of relation: TableDescriptor, to new: String, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if relation.partition != nil {
      _ = try changes.catalog.shape(of: relation).requirePosition(of: name)
      throw SQLError(.invalidTableDefinition, "cannot rename inherited column \"\(name)\"")
    }
    try requireNoStoredRows(of: relation)
    if relation.isTable { try SystemColumns.requireOther(than: new, at: nil) }
    guard relation.isTable || relation.view != nil else {
      throw SQLError(.wrongObjectType, "\"\(relation.name)\" is not a table or view")
    }
    guard relation.column(named: name) != nil else {
      throw SQLError(.undefinedColumn, "column \"\(name)\" does not exist")
    }
    let position = try relation.requirePosition(of: name)
    guard relation.column(named: new) == nil else {
      throw SQLError(
        .duplicateColumn, "column \"\(new)\" of relation \"\(relation.name)\" already exists")
    }
    try await NotNullDefiner(definer: self, changes: changes).keepNames(of: relation)
    try await keepIndexNames(of: changes.catalog.partitions(of: relation), changes)
    try await changes.renameInPublications(name, of: relation, to: new)
    try await changes.renameInStatisticsObjects(name, of: relation, to: new)
    try await renaming(name, of: relation, to: new, changes) { () async throws(SQLError) in
      try await changes.redefine(relation.id) { relation throws(SQLError) in
        relation.renameColumn(at: position, to: new)
        relation.renameInPartitionKey(name, to: new)
      }
      for object in changes.catalog.partitions(of: relation) where !object.checks.isEmpty || object.isDivided {
        try await changes.redefine(object.id) { object in
          object.renameInChecks(name, to: new)
          object.renameInPartitionKey(name, to: new)
        }
      }
    }
  }
}

extension AlterationSyntax {
  /// Whether it is one change of the catalog, or can be taken back step by step.
  var isOneStep: Bool {
    switch self {
    // Its columns become NOT NULL before there is an index.
    case .addConstraint(let constraint):
      switch constraint.kind {
      case .primaryKey, .deferrablePrimaryKey, .usingIndex: false
      case .exclusion: constraint.temporalKey != .primary
      default: true
      }
    case .setTrait: false
    case .dropConstraint(_, _, let cascade): !cascade
    case .validateConstraint, .skipForeignKeys, .enableTrigger, .changeOwner, .setTablespace, .tune, .split: true
    // A serial column comes with a sequence, and rows that are there get values of it.
    case .addColumn(let column, _):
      !column.isSerial && column.constraints.allSatisfy { if case .null = $0.kind { true } else { false } }
    case .dropColumn, .setDefault, .setNotNull, .setType, .addIdentity, .dropIdentity, .setIdentity, .setExpression,
      .dropExpression,
      .alterConstraint, .attachPartition, .detachPartition, .attachIndex, .distribute, .inherit, .noInherit:
      false
    }
  }
}
