import Binder
import CatalogChanges
import Expressions
import Keys
import Plan
import Schema
import Values

/// What follows for a table from all `ALTER COLUMN … TYPE` of one statement.
struct TypeChange {
  /// A foreign key from or to the table, which is dropped first and added again at the end.
  struct Key {
    var table: TableID
    var definition: NewForeignKey
    /// Whether it was validated, and whether its values change.
    var wasValidated: Bool
    var hasNewValues: Bool
  }

  let conversions: [ColumnConversion]
  /// The table's columns as they will be.
  private(set) var columns: [ColumnDescriptor]
  /// The checks that read a converted column, bound for its new type.
  private(set) var checks: [CheckConstraint] = []
  private(set) var indexes: [RebuiltIndex] = []
  private(set) var foreignKeys: [Key] = []
  /// Whether the rows get other keys, so that they have to be copied.
  let changesKey: Bool
  /// Positions of the columns whose conversions reach beyond the column's descriptor.
  private let reaching: Set<Int>
  /// Positions of the columns whose values may be other ones afterwards.
  let changedValues: Set<Int>

  init(_ conversions: [ColumnConversion], of table: TableDescriptor, _ context: BindingContext) throws(SQLError) {
    self.conversions = conversions
    columns = table.columns
    reaching = Set(conversions.filter(\.isFarReaching).map(\.position))
    changedValues = Set(conversions.filter { !$0.keepsValues }.map(\.position))
    changesKey = !reaching.isDisjoint(with: table.keyPositions)
    for conversion in conversions {
      let old = table.columns[conversion.position]
      guard !old.isHidden else {
        throw SQLError(.undefinedColumn, "column \"\(conversion.name)\" of relation \"\(table.name)\" does not exist")
      }
      try Self.requireUnread(conversion.position, of: table, context.catalog)
      columns[conversion.position] = try conversion.applied(to: old, context)
      if table.keyPositions.contains(conversion.position) { try KeyEncoder.requireOrder(of: conversion.type) }
    }
    var (changed, context) = (table, context)
    (changed.columns, context.isStored) = (columns, true)
    try rebindChecks(of: changed, context)
    try rebindIndexes(of: changed, context)
    try collectForeignKeys(of: changed, context.catalog)
  }

  /// Gives a table the new columns and checks. Each column keeps the id that its values are stored under.
  func apply(to table: inout TableDescriptor) {
    for conversion in conversions {
      let id = table.columns[conversion.position].id
      table.columns[conversion.position] = columns[conversion.position]
      table.columns[conversion.position].id = id
      table.retype(conversion.position, as: conversion.type)
    }
    table.checks = table.checks.map { old in checks.first { $0.name == old.name } ?? old }
  }

  private static func requireUnread(
    _ position: Int, of table: TableDescriptor, _ catalog: CatalogSnapshot
  ) throws(SQLError) {
    let column = table.columns[position]
    let views = catalog.possibleUsers(of: table).filter { $0.reads(table.id, column: column.id) }
    if let view = views.min(by: { $0.id < $1.id }) {
      throw SQLError(
        .featureNotSupported, "cannot alter type of a column used by a view or rule",
        detail: "rule _RETURN on view \(view.name) depends on column \"\(column.name)\"")
    }
    if let (user, policy) = catalog.policies(where: { $0.reads(table.id, column: column.id) }).first {
      throw SQLError(
        .featureNotSupported, "cannot alter type of a column used in a policy definition",
        detail: "\(policy.shown(on: user)) depends on column \"\(column.name)\"")
    }
    if let member = catalog.members(reading: column.name, of: table).first {
      throw SQLError(
        .featureNotSupported, "cannot alter type of a column used by a publication WHERE clause",
        detail: "\(member.shown) depends on column \"\(column.name)\"")
    }
    for other in table.visibleColumns {
      if case .generated(let value, _)? = other.defaultValue, value.columnsUsed.contains(position) {
        throw SQLError(
          .featureNotSupported, "cannot alter type of a column used by a generated column",
          detail: "Column \"\(column.name)\" is used by generated column \"\(other.name)\".")
      }
    }
  }

  // MARK: - Expressions

  private func isReached(_ expression: Expression) -> Bool { !reaching.isDisjoint(with: expression.columnsUsed) }

  /// The same SQL may mean other operators and functions for the new types.
  private func rebound(
    _ sql: String, over table: TableDescriptor, isCondition: Bool, storesRoutines: Bool = false,
    _ context: BindingContext
  ) throws(SQLError) -> (Expression, sql: String) {
    var binder = try ExpressionBinder(over: table, clause: "stored expressions", context)
    binder.storesRoutines = storesRoutines
    do throws(SQLError) {
      let syntax = try context.syntax(of: sql)
      let bound = isCondition ? try binder.bindCondition(syntax) : try binder.bind(syntax)
      let deparser = Deparser(columns: table.columns.map(\.name))
      return (bound, binder.storedText(of: syntax, boundAs: bound, by: deparser))
    } catch {
      // A place in that SQL is none in the statement.
      throw SQLError(error.state, error.message, hint: error.hint)
    }
  }

  private mutating func rebindChecks(of table: TableDescriptor, _ context: BindingContext) throws(SQLError) {
    for var check in table.checks where isReached(check.expression) {
      let needsSession = check.expression.conditionForSession != nil
      let (bound, sql) = try rebound(
        check.condition, over: table, isCondition: true, storesRoutines: needsSession,
        context.rebinding(check.expression))
      let condition = needsSession ? bound.leftToSession : bound
      let scope = table.scope(of: check)
      (check.expression, check.sql) = (condition.recording(check.expression.recordedFunctions), "CHECK (\(sql))")
      checks.append(scope?.limiting(check, on: table) ?? check)
    }
  }

  private mutating func rebindIndexes(of table: TableDescriptor, _ context: BindingContext) throws(SQLError) {
    for var index in table.indexes where !reaching.isDisjoint(with: index.columnsUsed(of: table)) {
      for (place, key) in index.keys.enumerated() where isReached(key.expression) {
        // The `COLLATE` of a key that is a column has changed no order so far (`IdleCollation`).
        if let column = key.column,
          columns[column].type.kind.order == nil || key.sql == Deparser.quoted(columns[column].name)
        {
          if index.method == nil { try context.catalog.requireOrder(ofIndexKey: columns[column].type) }
          if TypeCatalog.entry(columns[column].type.kind).collation == 0 {
            index.keys[place].sql = Deparser.quoted(columns[column].name)
          }
          continue
        }
        let (bound, sql) = try rebound(key.sql, over: table, isCondition: false, context.rebinding(key.expression))
        let value = try context.immutable(bound, in: "index expression", at: nil)
        if index.method == nil { try context.catalog.requireOrder(ofIndexKey: value.type) }
        index.keys[place].expression = value.recording(key.expression.recordedFunctions)
        index.keys[place].sql = sql
      }
      if let predicate = index.predicate, isReached(predicate.expression) {
        let (bound, sql) = try rebound(
          predicate.sql, over: table, isCondition: true, context.rebinding(predicate.expression))
        let condition = try context.immutable(bound, in: "index predicate", at: nil)
        let own = IndexPredicate(expression: condition.recording(predicate.expression.recordedFunctions), sql: sql)
        index.predicate = table.scope(of: index)?.limiting(own, on: table) ?? own
      }
      let types = index.keys.map { key in key.column.map { columns[$0].type } ?? key.expression.type }
      index.method = try index.method?.rebound(to: types, in: context.catalog)
      indexes.append(RebuiltIndex(index, in: context.catalog))
    }
  }

  // MARK: - Foreign keys

  private mutating func collectForeignKeys(of table: TableDescriptor, _ catalog: CatalogSnapshot) throws(SQLError) {
    let all = table.foreignKeys.map { (table: table, key: $0) } + catalog.foreignKeys(to: table, besides: [table.id])
    for (user, key) in all {
      guard let referenced = key.referencedTable == table.id ? table : catalog.tables[key.referencedTable] else {
        continue
      }
      let positions =
        (user.id == table.id ? key.columns : []) + (referenced.id == table.id ? key.referencedColumns : [])
      let losesIndex = indexes.contains { $0.descriptor.relation == key.referencedIndex }
      // A key is enabled again by any change of its columns' types.
      let mayBeDisabled = [user, referenced].flatMap { [$0] + catalog.partitions(of: $0) }.contains(
        where: \.skipsForeignKeys)
      let concerned = mayBeDisabled ? Set(conversions.map(\.position)) : reaching
      guard losesIndex || !concerned.isDisjoint(with: positions) else { continue }
      for (from, to) in zip(key.columns, key.referencedColumns) {
        try user.columns[from].requireReferable(to: referenced.columns[to], by: key.name, at: nil)
      }
      foreignKeys.append(
        Key(
          table: user.id, definition: key.definition(to: referenced), wasValidated: key.isValidated,
          hasNewValues: !changedValues.isDisjoint(with: positions)))
    }
  }
}
