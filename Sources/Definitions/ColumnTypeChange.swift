import Batches
import Expressions
import Keys
import Planner
import Schema
import Syntax
import SystemCatalog
import Values

/// What `ALTER COLUMN … TYPE` has to do: nothing but say so, where the values are held alike; write all rows anew; and in
/// either case make indexes again whose keys would be other bytes.
struct ColumnTypeChange {
  struct Index {
    var descriptor: IndexDescriptor
    var hashColumnCount: Int
    var tablespace: TableID?

    /// The same index over the table as it is now.
    func rebuilt(on table: TableDescriptor) -> NewIndex {
      var keys = descriptor.keys
      for position in keys.indices {
        if let column = keys[position].column {
          keys[position].expression = .column(column, table.columns[column].type)
        }
      }
      var new = NewIndex(
        name: descriptor.name, isUnique: descriptor.isUnique, nullsAreEqual: descriptor.nullsAreEqual,
        isConstraint: descriptor.isConstraint, keys: keys, includes: descriptor.includes,
        predicate: descriptor.predicate, hashColumnCount: hashColumnCount,
        sharding: hashColumnCount > 0 ? .hash(tabletCount: nil) : .range(splits: []), tablespace: tablespace)
      (new.deferral, new.isPrimaryKey) = (descriptor.deferral, descriptor.isPrimaryKey)
      return new
    }
  }

  /// As it will be.
  var column: ColumnDescriptor
  /// The new value over the table's row; nil where stored values need not change.
  private(set) var rewrite: Expression?
  private(set) var indexes: [Index] = []
  /// The checks that the new values have to pass, over the new type.
  private(set) var checks: [CheckConstraint] = []
  /// Set where it is of the primary key: all rows get other keys. The new value over the table's row.
  private(set) var key: Expression?

  init(
    of position: Int, in table: TableDescriptor, to type: SQLType, using: ExpressionSyntax?,
    catalog: CatalogSnapshot, _ context: BindingContext
  ) throws(SQLError) {
    let old = table.columns[position]
    if table.partitionKeyPositions.contains(position) {
      throw SQLError(
        .invalidTableDefinition,
        "cannot alter column \"\(old.name)\" because it is part of the partition key of relation \"\(table.name)\"")
    }
    column = old
    column.type = type
    let views = catalog.tables.values.filter { $0.view?.reads(table.id, column: old.id) ?? false }
    if let view = views.min(by: { $0.id < $1.id }) {
      throw SQLError(
        .featureNotSupported, "cannot alter type of a column used by a view or rule",
        detail: "rule _RETURN on view \(view.name) depends on column \"\(old.name)\"")
    }
    for other in table.columns {
      if case .generated(let value, _)? = other.defaultValue, value.columnsUsed.contains(position) {
        throw SQLError(
          .featureNotSupported, "cannot alter type of a column used by a generated column",
          detail: "Column \"\(old.name)\" is used by generated column \"\(other.name)\".")
      }
    }
    var binder = ExpressionBinder(
      context: context, scopes: Scopes([try Scope(table: table, alias: nil, at: nil)]),
      parameters: ParameterTypes(count: 0, given: []))
    binder.clause = "transform expressions"
    binder.rowsAreMany = true
    let own = Expression.column(position, old.type)
    let source = try using.map { using throws(SQLError) in try binder.bindUnsettled(using) } ?? own
    guard source.type.kind == .unknown || FunctionCatalog.canCoerce(source.type.kind, to: type.kind, .assignment) else {
      let shown = TypeCatalog.format(SQLType(type.kind))
      guard using == nil else {
        throw SQLError(
          .datatypeMismatch,
          "result of USING clause for column \"\(old.name)\" cannot be cast automatically to type \(shown)",
          hint: "You might need to add an explicit cast.")
      }
      throw SQLError(
        .datatypeMismatch, "column \"\(old.name)\" cannot be cast automatically to type \(shown)",
        hint: "You might need to specify \"USING \(Deparser.quoted(old.name))::\(TypeCatalog.format(type))\".")
    }
    let isItself = source.isSame(as: own) || source.isCast(of: own, to: type)
    if !isItself || !old.type.isHeldAlike(as: type) {
      rewrite = try binder.coerce(source, to: type, .assignment, at: using?.location)
    }
    switch old.defaultValue {
    case .expression(let value, let sql):
      guard FunctionCatalog.canCoerce(value.type.kind, to: type.kind, .assignment) else {
        throw SQLError(
          .datatypeMismatch,
          "default for column \"\(old.name)\" cannot be cast automatically to type \(TypeCatalog.format(SQLType(type.kind)))"
        )
      }
      let converted = try binder.coerce(value, to: type, .assignment, at: nil)
      column.defaultValue = .expression(converted, sql: sql)
    case .identity:
      guard [.int2, .int4, .int8].contains(type.kind) else {
        throw SQLError(.invalidParameterValue, "identity column type must be smallint, integer, or bigint")
      }
    case .nextValue, .generated, .rowID, nil: break
    }
    if let missing = old.missingValue, rewrite == nil {
      column.missingValue = try Expression.constant(missing, old.type).coerced(to: type, by: &binder)
    } else {
      column.missingValue = nil
    }
    guard old.type.kind != type.kind || rewrite != nil else { return }
    if table.keyPositions.contains(position) {
      key = if let rewrite { rewrite } else { try binder.coerce(own, to: type, .assignment, at: nil) }
      try requireReferable(position, table, catalog)
    }
    try collectIndexes(position, table, catalog, context)
    if case .nextValue? = old.defaultValue, ![.int2, .int4, .int8].contains(type.kind) {
      throw .unsupported(
        "type \(TypeCatalog.format(type)) for a column whose default is nextval",
        hint: "Drop the default first, and set it again.")
    }
    // They are copied with the rows.
    if key != nil { indexes = [] }
  }

  /// Keys of other tables that refer to the column must still be able to.
  private func requireReferable(
    _ position: Int, _ table: TableDescriptor, _ catalog: CatalogSnapshot
  ) throws(SQLError) {
    for user in catalog.referencing(table.id) {
      for key in user.foreignKeys where key.referencedTable == table.id && key.referencedIndex == nil {
        guard let place = key.referencedColumns.firstIndex(of: position) else { continue }
        let own = user.columns[key.columns[place]]
        if own.type.kind.isReferable(to: column.type.kind) { continue }
        throw SQLError(
          .datatypeMismatch, "foreign key constraint \"\(key.name)\" cannot be implemented",
          detail: "Key columns \"\(own.name)\" and \"\(column.name)\" are of incompatible types: "
            + "\(TypeCatalog.format(own.type)) and \(TypeCatalog.format(column.type)).")
      }
    }
    guard table.indexes.allSatisfy({ catalog.tables[$0.relation]?.tablespace == table.tablespace }) else {
      throw .unsupported(
        "another type for a column of the primary key of a table with indexes in other tablespaces",
        hint: "Move the indexes to the table's tablespace first.")
    }
  }

  private mutating func collectIndexes(
    _ position: Int, _ table: TableDescriptor, _ catalog: CatalogSnapshot, _ context: BindingContext
  ) throws(SQLError) {
    for key in table.foreignKeys where key.columns.contains(position) {
      let referenced = catalog.tables[key.referencedTable]?.columns
      let target = key.columns.firstIndex(of: position).flatMap { referenced?[key.referencedColumns[$0]] }
      guard let target, column.type.kind.isReferable(to: target.type.kind) else {
        throw SQLError(
          .datatypeMismatch, "foreign key constraint \"\(key.name)\" cannot be implemented",
          detail: "Key columns \"\(column.name)\" and \"\(target?.name ?? "")\" are of incompatible types: "
            + "\(TypeCatalog.format(column.type)) and \(target.map { TypeCatalog.format($0.type) } ?? "").")
      }
    }
    var (changed, context) = (table, context)
    (changed.columns[position], context.isStored) = (column, true)
    let (isKey, deparser) = (key != nil, Deparser(columns: table.columns.map(\.name)))
    /// The same SQL may mean other operators and functions for the new type.
    func rebound(_ sql: String, of owner: String, isCondition: Bool) throws(SQLError) -> Expression {
      guard !isKey else {
        throw .unsupported(
          "another type for a key column that an expression of \"\(owner)\" reads", hint: "Drop \"\(owner)\" first.")
      }
      var binder = ExpressionBinder(
        context: context, scopes: Scopes([try Scope(table: changed, alias: nil, at: nil)]),
        parameters: ParameterTypes(count: 0, given: []))
      do throws(SQLError) {
        let syntax = try context.syntax(of: sql)
        return isCondition ? try binder.bindCondition(syntax) : try binder.bind(syntax)
      } catch {
        // A place in that SQL is none in the statement.
        throw SQLError(error.state, error.message, hint: error.hint)
      }
    }
    for check in table.checks where check.expression.columnsUsed.contains(position) && (rewrite != nil || key == nil) {
      let condition = try rebound(check.condition, of: check.name, isCondition: true)
      checks.append(
        CheckConstraint(
          name: check.name, expression: condition, sql: "CHECK (\(deparser.text(condition)))",
          isValidated: check.isValidated))
    }
    for var index in table.indexes where index.columnsUsed(of: table).contains(position) {
      for (place, key) in index.keys.enumerated()
      where key.column == nil && key.expression.columnsUsed.contains(position) {
        let value = try rebound(key.sql, of: index.name, isCondition: false)
        try ConstraintBuilder.requireImmutable(value, "index expression", at: nil)
        try KeyEncoder.requireOrder(of: value.type)
        index.keys[place].expression = value
        index.keys[place].sql = deparser.text(value)
      }
      if let predicate = index.predicate, predicate.expression.columnsUsed.contains(position) {
        let condition = try rebound(predicate.sql, of: index.name, isCondition: true)
        try ConstraintBuilder.requireImmutable(condition, "index predicate", at: nil)
        index.predicate = IndexPredicate(expression: condition, sql: deparser.text(condition))
      }
      if let (user, key) = catalog.foreignKey(on: index, of: table) {
        throw .unsupported(
          "another type for a column that constraint \"\(key.name)\" of table \"\(user.name)\" refers to",
          hint: "Drop the constraint first.")
      }
      let relation = catalog.tables[index.relation]
      indexes.append(
        Index(
          descriptor: index, hashColumnCount: relation?.primaryKey.hashColumnCount ?? 0,
          tablespace: relation?.tablespace))
    }
  }
}

extension SQLType {
  /// Whether every value of this type is stored as the same bytes as it is in the other.
  fileprivate func isHeldAlike(as other: SQLType) -> Bool {
    let texts: Set<TypeKind> = [.text, .varchar]
    switch (kind, other.kind) {
    case let (a, b) where texts.isSuperset(of: [a, b]):
      guard case .length(let new) = other.modifier else { return true }
      if case .length(let old) = modifier { return old <= new }
      return false
    case (.int2, .int4), (.int2, .int8), (.int4, .int8): return true
    case let (a, b) where a != b: return false
    case (.numeric, _):
      switch (modifier, other.modifier) {
      case (_, .none): return true
      case (.precisionScale(let precision, let scale), .precisionScale(let newPrecision, let newScale)):
        return scale == newScale && precision <= newPrecision
      default: return false
      }
    default:
      if case .fraction(let new) = other.modifier {
        if case .fraction(let old) = modifier { return old <= new }
        return new == 6
      }
      return modifier == other.modifier || (other.modifier == .none && kind != .char)
    }
  }
}

extension Expression {
  /// Whether it is another expression, perhaps cast to a type.
  fileprivate func isCast(of other: Expression, to type: SQLType) -> Bool {
    guard case .cast(let operand, let target, _) = self, target.kind == type.kind else { return false }
    return target.modifier == .none && (operand.isSame(as: other) || operand.isCast(of: other, to: type))
  }

  /// Without the conversion to the type of the column that it is for.
  fileprivate var beforeAssignment: Expression {
    if case .cast(let operand, _, isExplicit: false) = self { operand.beforeAssignment } else { self }
  }

  fileprivate func coerced(to type: SQLType, by binder: inout ExpressionBinder) throws(SQLError) -> Datum? {
    let value = try binder.coerce(self, to: type, .assignment, at: nil)
    return try value.evaluate(row: [], EvaluationContext(statementTime: 0, transactionTime: 0))
  }
}

extension TableDescriptor {
  /// Takes a column out of sight, with all that cannot be without it.
  mutating func dropColumn(at position: Int) {
    func isFree(_ expression: Expression) -> Bool { !expression.columnsUsed.contains(position) }
    checks.removeAll { !isFree($0.expression) }
    let id = id
    foreignKeys.removeAll {
      $0.columns.contains(position) || ($0.referencedTable == id && $0.referencedColumns.contains(position))
    }
    indexes.removeAll { index in
      index.includes.contains(position) || !index.keys.allSatisfy { isFree($0.expression) }
        || !(index.predicate.map { isFree($0.expression) } ?? true)
    }
    let column = columns[position]
    comments[.column(column.id)] = nil
    columns[position] = .dropped(column, at: position)
  }

  /// The same column under another id: its values were stored under that one.
  mutating func replaceColumn(at position: Int, by column: ColumnDescriptor, id: UInt16) {
    let old = columns[position].id
    columns[position] = column
    columns[position].id = id
    if let comment = comments.removeValue(forKey: .column(old)) { comments[.column(id)] = comment }
    if let number = partIDs.removeValue(forKey: .columnDefault(old)) { partIDs[.columnDefault(id)] = number }
  }

  /// Has the table's expressions read a column in its new type.
  mutating func retype(_ position: Int, as type: SQLType) {
    func retyped(_ expression: Expression) -> Expression {
      expression.replacing { if case .column(position, _) = $0 { .column(position, type) } else { nil } }
    }
    for index in checks.indices { checks[index].expression = retyped(checks[index].expression) }
    for index in indexes.indices {
      for key in indexes[index].keys.indices {
        indexes[index].keys[key].expression = retyped(indexes[index].keys[key].expression)
      }
      if let predicate = indexes[index].predicate {
        indexes[index].predicate?.expression = retyped(predicate.expression)
      }
    }
  }

  /// Brings the SQL of its expressions up to date with the names of its columns.
  mutating func writeExpressionsAgain() {
    let deparser = Deparser(columns: columns.map(\.name))
    for index in checks.indices { checks[index].sql = "CHECK (\(deparser.text(checks[index].expression)))" }
    for index in indexes.indices {
      for key in indexes[index].keys.indices {
        indexes[index].keys[key].sql = deparser.text(indexes[index].keys[key].expression)
      }
      if let predicate = indexes[index].predicate {
        indexes[index].predicate?.sql = deparser.text(predicate.expression)
      }
    }
    for index in columns.indices {
      if case .generated(let value, _)? = columns[index].defaultValue {
        columns[index].defaultValue = .generated(value, sql: deparser.text(value.beforeAssignment))
      }
    }
  }
}

extension ColumnDescriptor {
  /// What is left of a column that was dropped, as PostgreSQL calls it.
  static func dropped(_ column: ColumnDescriptor, at position: Int) -> ColumnDescriptor {
    ColumnDescriptor(
      id: column.id, name: "........pg.dropped.\(position + 1)........", type: column.type, isNotNull: false,
      defaultValue: nil, isHidden: true)
  }
}

extension ColumnTypeChange {
  /// The table's checks, with those that read the column bound for its new type.
  func checks(of table: TableDescriptor) -> [CheckConstraint] {
    table.checks.map { old in
      guard let new = checks.first(where: { $0.name == old.name }) else { return old }
      var check = old
      (check.expression, check.sql) = (new.expression, new.sql)
      return check
    }
  }
}
