import Batches
import Expressions
import Keys
import Planner
import Schema
import Syntax
import Values

/// The forms of ALTER TABLE that concern a column. Columns keep their places in the table for ever, as expressions name them
/// by those: a dropped one stays as a hidden column without a value.
extension Definer {
  private func position(of name: String, in table: TableDescriptor) throws(SQLError) -> Int {
    guard let position = table.position(ofColumnNamed: name), !table.columns[position].isHidden else {
      throw SQLError(.undefinedColumn, "column \"\(name)\" of relation \"\(table.name)\" does not exist")
    }
    return position
  }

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
    switch column.insertedDefault {
    case .expression(let value, _) where !value.isVolatile:
      column.missingValue = try await evaluate(value, evaluation)
    case .expression(let value, _), .generated(let value, _): rewritten = value
    case .nextValue, .identity, .rowID, nil: break
    }
    let (isNotNull, value) = (column.isNotNull, column.defaultValue)
    if rewritten == nil, let domain = column.domain {
      do throws(SQLError) {
        try domain.check(column.missingValue ?? .null, evaluation)
      } catch {
        table = try await changes.hold(table)
        guard try await changes.isEmpty(table) else { throw error }
      }
    }
    var takesNumbers = false
    if sequence != nil || rewritten != nil || isNotNull && column.missingValue?.isNull ?? true {
      table = try await changes.hold(table)
    }
    if sequence != nil { takesNumbers = try await !changes.isEmpty(table) }
    if rewritten != nil || takesNumbers { column.isNotNull = false }
    // An identity cannot be written to.
    if takesNumbers { column.defaultValue = .nextValue(of: TableID(0)) }
    if column.isNotNull, column.missingValue?.isNull ?? true, try await !changes.isEmpty(table) {
      throw containsNull(column.name, table)
    }
    try await changes.change(.alterTable(table.id, .addColumn(column)))
    if let sequence { try await add(sequence, to: table.id, changes) }
    if takesNumbers, let sequence {
      try await number(column, by: sequence, table)
      if case .identity(let always, _)? = value {
        try await changes.redefine(table.id) { table in
          guard let position = table.position(ofColumn: column.id),
            let sequence = table.columns[position].defaultValue?.sequence
          else { return }
          table.columns[position].defaultValue = .identity(always: always, sequence: sequence)
        }
      }
      if isNotNull { try await setNotNull(true, column.name, of: table, changes) }
    }
    if let rewritten {
      try await update(table.id, changes) { [Assignment(column: $0.columns.count - 1, value: rewritten)] }
      if isNotNull { try await setNotNull(true, column.name, of: table, changes) }
    }
    for constraint in syntax.constraints {
      switch constraint.kind {
      case .unique, .check, .foreignKey, .primaryKey, .deferrablePrimaryKey:
        guard let current = changes.catalog.tables[table.id] else { return }
        try await add(constraint, of: column.name, to: current, changes)
      default: break
      }
    }
  }

  /// Gives each row that is there the next value of a sequence.
  private func number(
    _ column: ColumnDescriptor, by sequence: NewSequence, _ table: TableDescriptor
  ) async throws(SQLError) {
    let schema = Deparser.quoted(table.schema)
    let name = Deparser.literal("\(schema).\(Deparser.quoted(sequence.name))")
    let sql = """
      UPDATE \(schema).\(Deparser.quoted(table.name)) SET \(Deparser.quoted(column.name)) = nextval(\(name))
      """
    try await session.runPart(sql)
  }

  private func containsNull(_ column: String, _ table: TableDescriptor) -> SQLError {
    var error = SQLError(
      .notNullViolation, "column \"\(column)\" of relation \"\(table.name)\" contains null values")
    (error.schema, error.table, error.column) = (table.schema, table.name, column)
    return error
  }

  /// Writes all rows of a table anew.
  private func update(
    _ id: TableID, _ changes: SchemaChanges, _ assignments: (TableDescriptor) -> [Assignment]
  ) async throws(SQLError) {
    guard let transaction = changes.transaction, let table = changes.catalog.tables[id] else {
      throw SQLError(.internalError, "rows are written anew without a transaction")
    }
    try changes.requireAllRows(of: id)
    transaction.beginStatement()
    _ = try await transaction.mutate(
      TableMutation(
        table: id, schemaVersion: table.version,
        mutation: .update(.ranges([table.wholeRange]), filter: nil, assignments(table)), returning: nil),
      deadline: changes.deadline)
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
    let position = try position(of: name, in: table)
    let column = table.columns[position]
    if table.partitionKeyPositions.contains(position) {
      throw SQLError(
        .invalidTableDefinition,
        "cannot drop column \"\(name)\" because it is part of the partition key of relation \"\(table.name)\"")
    }
    if table.keyPositions.contains(position) {
      try await dropPrimaryKey(of: table, cascade: cascade, changes)
      guard let left = changes.catalog.tables[table.id] else { return }
      return try await dropColumn(name, of: left, cascade: cascade, changes)
    }
    let catalog = changes.catalog
    let shown = "column \(name) of table \(table.name)"
    let views = catalog.tables.values.filter { $0.view?.reads(table.id, column: column.id) ?? false }
      .sorted { $0.id < $1.id }
    let users = catalog.foreignKeys(to: table, besides: [table.id]).filter {
      $0.key.referencedColumns.contains(position)
    }
    let generated = table.columns.filter { other in
      if case .generated(let value, _)? = other.defaultValue { value.columnsUsed.contains(position) } else { false }
    }
    let dependents =
      views.map(\.shownKind) + users.map { "constraint \($0.key.name) on table \($0.table.name)" }
      + generated.map { "column \($0.name) of table \(table.name)" }
    if !dependents.isEmpty {
      guard cascade else { throw .hasDependents(shown, dependents: dependents) }
      for dependent in dependents {
        try await notice(SQLError(SQLState(code: "00000"), "drop cascades to \(dependent)"), .notice)
      }
    }
    if !views.isEmpty { try await changes.change(.dropObjects(views.map(\.id), cascade: true)) }
    for user in users { try await changes.change(.alterTable(user.table.id, .dropForeignKey(user.key.name))) }
    try await changes.redefine(table.id) { table throws(SQLError) in
      for id in [column.id] + generated.map(\.id) {
        if let position = table.position(ofColumn: id) { table.dropColumn(at: position) }
      }
    }
  }

  // MARK: - ALTER COLUMN

  func setDefault(
    _ syntax: ExpressionSyntax?, of name: String, in table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try position(of: name, in: table)]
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
    try await changes.redefine(table.id) { table throws(SQLError) in
      if let position = table.position(ofColumn: column.id) { table.columns[position].defaultValue = value }
    }
  }

  func setNotNull(
    _ isNotNull: Bool, _ name: String, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let current = changes.catalog.tables[table.id] ?? table
    let position = try position(of: name, in: current)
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
    if column.isNotNull == isNotNull { return }
    try await changes.redefine(table.id) { table throws(SQLError) in
      if let position = table.position(ofColumn: column.id) { table.columns[position].isNotNull = isNotNull }
    }
    if isNotNull { try await requireNoNulls(in: position, of: table.id, changes) }
  }

  private func requireNoNulls(
    in position: Int, of id: TableID, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard let table = changes.catalog.tables[id] else { return }
    let column = table.columns[position]
    let rows = try await changes.read(
      TableRead(
        table: id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
        pipeline: RowPipeline(
          filter: .isNull(.column(position, column.type)), output: .rows(projection: [], limit: 1)), isOrdered: false))
    if try await rows.next() != nil { throw containsNull(column.name, table) }
  }

  func addIdentity(
    _ name: String, always: Bool, _ options: [OptionSyntax], of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try position(of: name, in: table)]
    guard [.int2, .int4, .int8].contains(column.type.kind) else {
      throw SQLError(.invalidParameterValue, "identity column type must be smallint, integer, or bigint")
    }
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
    let sequence = NewSequence(
      name: bindingContext().freeRelationName("\(table.name)_\(name)", "seq", schema: table.schema), column: column.id,
      sequence: try SequenceBuilder(type: column.type.kind, options).sequence)
    try await add(sequence, to: table.id, changes)
  }

  func dropIdentity(
    _ name: String, ifExists: Bool, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try position(of: name, in: table)]
    guard column.defaultValue?.isIdentity ?? false else {
      let missing = "column \"\(name)\" of relation \"\(table.name)\" is not an identity column"
      guard ifExists else { throw SQLError(.objectNotInPrerequisiteState, missing) }
      return try await notice(SQLError(SQLState(code: "00000"), "\(missing), skipping"), .notice)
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
    let column = table.columns[try position(of: name, in: table)]
    guard case .identity(let wasAlways, let id) = column.defaultValue,
      let old = changes.catalog.tables[id]?.sequence
    else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "column \"\(name)\" of relation \"\(table.name)\" is not an identity column")
    }
    let builder = try SequenceBuilder(old, options)
    guard builder.ownedBy == nil else {
      throw SQLError(.syntaxError, "sequence option \"owned_by\" not supported here")
    }
    if let always, always != wasAlways {
      try await changes.redefine(table.id) { table in
        guard let position = table.position(ofColumn: column.id) else { return }
        table.columns[position].defaultValue = .identity(always: always, sequence: id)
      }
    }
    if builder.sequence != old {
      try await builder.requireInside(positionOf: id, dataPlane)
      try await changes.redefine(id) { $0.sequences = [builder.sequence] }
    }
    if let next = builder.restart { try await changes.change(.restartSequence(id, .before(next))) }
  }

  /// A generated column becomes one like any other, and keeps its values.
  func dropExpression(
    _ name: String, ifExists: Bool, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[try position(of: name, in: table)]
    guard column.isGenerated else {
      let missing = "column \"\(name)\" of relation \"\(table.name)\" is not a stored generated column"
      guard ifExists else { throw SQLError(.objectNotInPrerequisiteState, missing) }
      return try await notice(SQLError(SQLState(code: "00000"), "\(missing), skipping"), .notice)
    }
    try await changes.redefine(table.id) { table in
      if let position = table.position(ofColumn: column.id) { table.columns[position].defaultValue = nil }
    }
  }

  // MARK: - TYPE

  func setType(
    _ syntax: TypeNameSyntax, collation: String?, using: ExpressionSyntax?, of name: String, in table: TableDescriptor,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    let position = try position(of: name, in: table)
    guard using == nil || !table.columns[position].isGenerated else {
      throw SQLError(
        SQLState(code: "42611"), "cannot specify USING when altering type of generated column",
        detail: "Column \"\(name)\" is a generated column.")
    }
    var change: ColumnTypeChange
    do throws(SQLError) {
      change = try ColumnTypeChange(
        of: position, in: table, to: try bindingContext().type(syntax), using: using, catalog: changes.catalog,
        bindingContext())
      change.column.domain = bindingContext().domain(syntax)
      change.column.collation = try CollationNames.oid(of: collation, for: change.column.type, at: syntax.location)
    } catch { throw error.located(in: sourceText) }
    try await apply(change, at: position, of: table, changes)
    guard let changed = changes.catalog.tables[table.id] else { return }
    for rule in change.column.domain?.rules ?? [] {
      try await requireAll(changed, position, keep: rule, changes)
    }
  }

  private func apply(
    _ change: ColumnTypeChange, at position: Int, of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if let key = change.key {
      try await rewriteKeys(of: table, changing: position, change.column, key, changes)
      return
    }
    // Their keys are of the old type.
    for index in change.indexes {
      try await changes.change(.alterTable(table.id, .dropIndex(relation: index.descriptor.relation)))
    }
    if let rewrite = change.rewrite {
      let value = try await folded(rewrite)
      var new = change.column
      (new.id, new.isNotNull, new.defaultValue, new.name) = (table.nextColumnID, false, nil, "........apus.new........")
      new.isHidden = true
      let added = new
      // Rows that break a check which is NOT VALID have to be written, too.
      let checks = change.checks(of: table)
      try await changes.redefine(table.id) { table in
        table.columns.append(added)
        for place in table.checks.indices where !table.checks[place].isValidated {
          table.checks[place].expression = .constant(.bool(true), .boolean)
        }
      }
      try await update(table.id, changes) { [Assignment(column: $0.columns.count - 1, value: value)] }
      try await changes.redefine(table.id) { table throws(SQLError) in
        table.columns.removeLast()
        table.replaceColumn(at: position, by: change.column, id: added.id)
        table.retype(position, as: change.column.type)
        table.checks = table.checks.map { old in checks.first { $0.name == old.name } ?? old }
      }
      if change.column.isNotNull { try await requireNoNulls(in: position, of: table.id, changes) }
      for check in change.checks where check.isValidated { try await requireAll(table.id, check, changes) }
      for sequence in changes.catalog.sequences(of: table.id) where sequence.sequenceOwner?.column == change.column.id {
        try await changes.redefine(sequence.id) { sequence throws(SQLError) in
          guard case .sequence(var owner?) = sequence.kind else { return }
          owner.column = added.id
          sequence.kind = .sequence(owner: owner)
        }
      }
    } else {
      try await changes.redefine(table.id) { table throws(SQLError) in
        table.columns[position] = change.column
        table.retype(position, as: change.column.type)
        table.checks = change.checks(of: table)
      }
    }
    for index in change.indexes {
      guard let current = changes.catalog.tables[table.id] else { return }
      _ = try await IndexBuild(self, changes: changes).run(
        index.rebuilt(on: current), on: current, ifNotExists: false)
    }
  }

  /// Copies the table, with its indexes, to where the rows have the new type in their keys.
  private func rewriteKeys(
    of table: TableDescriptor, changing position: Int, _ column: ColumnDescriptor, _ value: Expression,
    _ changes: SchemaChanges
  ) async throws(SQLError) {
    if changes.transaction?.hasSnapshot ?? false {
      throw .unsupported(
        "another type for the primary key in a transaction whose snapshot may be older than some of the rows",
        hint: "Change the table in a READ COMMITTED transaction.")
    }
    var retyped = table
    retyped.columns[position].type = column.type
    retyped.retype(position, as: column.type)
    let copy = retyped.emptyCopy(in: table.tablespace, .range(splits: []), changes.catalog)
    try await TableRewrite(
      changes: changes, table: table, hidden: [], replacement: copy, isMove: true,
      converted: [position: try await folded(value)]
    ).run()
    try await changes.redefine(table.id) { table throws(SQLError) in
      table.columns[position] = column
      table.retype(position, as: column.type)
    }
  }

  // MARK: - RENAME

  func renameColumn(
    _ name: String, of relation: TableDescriptor, to new: String, _ changes: SchemaChanges
  ) async throws(SQLError) {
    guard relation.isTable || relation.view != nil else {
      throw SQLError(.wrongObjectType, "\"\(relation.name)\" is not a table or view")
    }
    guard relation.column(named: name) != nil else {
      throw SQLError(.undefinedColumn, "column \"\(name)\" does not exist")
    }
    let position = try position(of: name, in: relation)
    guard relation.column(named: new) == nil else {
      throw SQLError(
        .duplicateColumn, "column \"\(new)\" of relation \"\(relation.name)\" already exists")
    }
    // Views name the column in their queries: those are written again.
    let column = relation.columns[position]
    for view in changes.catalog.tables.values.sorted(by: { $0.id < $1.id })
    where view.view?.reads(relation.id, column: column.id) ?? false {
      guard var definition = view.view else { continue }
      let query = try StoredQuery.parse(definition.sql)
      if query.mergesColumns(named: name) {
        throw .unsupported(
          "renaming a column that view \"\(view.name)\" joins by USING", hint: "Drop the view, and create it again.")
      }
      var context = bindingContext()
      let names = NameLog()
      (context.names, context.isStored) = (names, true)
      var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
      _ = try binder.bindSelect(query)
      definition.sql = StoredQuery.text(of: query, names, renamed: (relation.id, position + 1, new))
      let renamed = definition
      try await changes.redefine(view.id) { $0.view = renamed }
    }
    try await changes.redefine(relation.id) { relation throws(SQLError) in
      relation.columns[position].name = new
      relation.writeExpressionsAgain()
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
      case .deferrablePrimaryKey, .usingIndex: false
      default: true
      }
    case .dropConstraint, .validateConstraint, .skipForeignKeys, .changeOwner, .setTablespace, .tune, .split: true
    // A serial column comes with a sequence, and rows that are there get values of it.
    case .addColumn(let column, _):
      !column.isSerial && column.constraints.allSatisfy { if case .null = $0.kind { true } else { false } }
    case .dropColumn, .setDefault, .setNotNull, .setType, .addIdentity, .dropIdentity, .setIdentity, .dropExpression,
      .alterConstraint, .attachPartition, .detachPartition:
      false
    }
  }
}

extension SelectSyntax {
  /// Whether a join merges columns of this name, here or in a query below.
  func mergesColumns(named name: String) -> Bool {
    func merges(_ item: FromSyntax) -> Bool {
      switch item {
      case .join(let join): join.isNatural || join.using.contains(name) || merges(join.left) || merges(join.right)
      case .subquery(let query, _, _, _): query.mergesColumns(named: name)
      case .relation, .functions, .unsupported: false
      }
    }
    return from.contains(where: merges) || (setOperation?.branches.contains { $0.mergesColumns(named: name) } ?? false)
      || (with?.tables.contains { $0.query?.mergesColumns(named: name) ?? false } ?? false)
  }
}
