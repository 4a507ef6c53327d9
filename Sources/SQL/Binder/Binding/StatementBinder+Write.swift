import Batches
import Expressions
import Keys
import Mutants
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  // MARK: - INSERT

  mutating func bindInsert(_ syntax: InsertSyntax) throws(SQLError) -> (BoundInsert, [ResultColumn]?) {
    let table = try self.table(syntax.relation)
    let source: BoundInsert.Source
    if var select = syntax.source {
      if select.values.count == 1, select.values[0].contains(where: context.yieldsSet) {
        (select.items, select.values) = (select.values[0].map { TargetSyntax(value: $0) }, [])
      }
      source =
        select.values.isEmpty || !select.orderBy.isEmpty || select.limit != nil || select.offset != nil
          || select.with != nil
        ? try bindInsertQuery(select, syntax, table)
        : .values(try bindInsertRows(select.values, syntax, table))
    } else {
      subqueries = []
      var binder = rowFreeBinder(clause: "VALUES")
      source = .values([binder.defaults(of: table)])
      absorb(binder)
    }
    context.authorize(defaultsOf: source, in: table)
    let scope = inWrittenOrder(try targetScope(table, syntax.relation), of: table)
    let (onConflict, arbiter) = try bindConflict(syntax.onConflict, table, scope)
    let subqueries = takeSubqueries()
    let checks = try checks(ofInsertInto: table, onConflict)
    let updateMark = markUpdates(for: syntax.returning, onConflict)
    defer { context.isUpdatedByConflict = nil }
    let returning = try bindReturning(
      syntax.returning, syntax.versionNames, Scopes([scope]), width: table.columns.count, of: table)
    var plan = BoundInsert(
      table: table, source: source, onConflict: onConflict, arbiter: arbiter, returning: returning?.plan,
      subqueries: subqueries)
    (plan.checks, plan.updateMark) = (checks, updateMark)
    return (plan, returning?.columns)
  }

  private func targetScope(_ table: TableDescriptor, _ relation: RelationSyntax) throws(SQLError) -> Scope {
    if let scope = scopeOfWrittenView(relation) { return scope }
    return context.authorized(target: try Scope(table: table, alias: relation.alias, at: relation.location))
  }

  /// The positions of the columns that take the values of a source's row.
  /// - Parameters:
  ///   - listed: those of the statement's own list.
  ///   - location: of the last value.
  private func insertTargets(
    _ listed: [Int], forValues count: Int, at location: Int?, _ syntax: InsertSyntax, _ table: TableDescriptor
  ) throws(SQLError) -> [Int] {
    let targets = listed.isEmpty ? try firstTargets(count, of: table) : listed
    if count > targets.count {
      throw SQLError(.syntaxError, "INSERT has more expressions than target columns", at: location)
    }
    if count < targets.count {
      throw SQLError(
        .syntaxError, "INSERT has more target columns than expressions", at: syntax.columns[count].location)
    }
    return targets
  }

  /// A statement without a list fills the first columns of the relation that it names, and needs the privilege on those.
  private func firstTargets(_ count: Int, of table: TableDescriptor) throws(SQLError) -> [Int] {
    context.authorize(insertIntoFirst: count)
    guard let top = written.views.first else {
      let first = table.visiblePositions(in: writtenPartition).prefix(count)
      for position in first { context.names?.note(read: table.columns[position].name, of: table.id) }
      return Array(first)
    }
    var columns = top.columns.prefix(count).map { TargetSyntax(name: $0.name, value: .defaultValue(at: nil)) }
    for view in written.views { try view.lower(&columns, .insert) }
    return try positions(of: columns, in: table)
  }

  private func positions(of columns: [TargetSyntax], in table: TableDescriptor) throws(SQLError) -> [Int] {
    var targets: [Int] = []
    for column in columns {
      let position = try self.position(of: column, in: table)
      let isTaken = targets.enumerated().contains { place, target in
        target == position && (column.isWhole || columns[place].isWhole)
      }
      if isTaken {
        throw SQLError(
          .duplicateColumn, "column \"\(column.name ?? "")\" specified more than once", at: column.location)
      }
      targets.append(position)
    }
    return targets
  }

  private func position(of target: TargetSyntax, in table: TableDescriptor) throws(SQLError) -> Int {
    let name = target.name ?? ""
    guard let position = table.position(ofColumnNamed: name), !table.columns[position].isHidden else {
      throw SQLError(
        .undefinedColumn, "column \"\(name)\" of relation \"\(table.name)\" does not exist", at: target.location)
    }
    context.names?.note(read: name, of: table.id)
    return position
  }

  /// - Parameter given: for values that read a row.
  mutating func bindInsertRows(
    _ rows: [[ExpressionSyntax]], _ syntax: InsertSyntax, _ table: TableDescriptor, by given: ExpressionBinder? = nil
  ) throws(SQLError) -> [[ColumnSource]] {
    let listed = try positions(of: syntax.columns, in: table)
    subqueries = []
    var binder = given ?? rowFreeBinder(clause: "VALUES")
    let defaults = binder.defaults(of: table)
    var bound: [[ColumnSource]] = []
    bound.reserveCapacity(rows.count)
    let rows = try rows.map { row throws(SQLError) in
      row.contains(where: \.isStar)
        ? try expandStars(row.map { TargetSyntax(value: $0) }, binder.scopes).map(\.value) : row
    }
    let targets = try insertTargets(listed, forValues: rows[0].count, at: rows[0].last?.location, syntax, table)
    for row in rows {
      guard row.count == rows[0].count else {
        throw SQLError(.syntaxError, "VALUES lists must all be the same length", at: row.first?.location)
      }
      var sources = defaults
      var parts = PartsOfColumns()
      for (place, (value, target)) in zip(row, targets).enumerated() {
        let column = table.columns[target]
        if place < syntax.columns.count, !syntax.columns[place].isWhole {
          _ = try overridesIdentity(column, syntax)
          let new = try binder.bindPart(syntax.columns[place], value, of: column, in: parts[target, column])
          parts[target, column] = new
          sources[target] = .value(new)
          continue
        }
        if case .defaultValue = value { continue }
        if try overridesIdentity(column, syntax) { continue }
        sources[target] = .value(try binder.bindAssignment(value, to: column))
      }
      bound.append(sources)
    }
    absorb(binder)
    return bound
  }

  /// Whether `OVERRIDING USER VALUE` puts the sequence in place of the given value.
  private func overridesIdentity(
    _ column: ColumnDescriptor, _ syntax: InsertSyntax
  ) throws(SQLError) -> Bool {
    if column.isGenerated {
      throw SQLError(
        SQLState(code: "428C9"), "cannot insert a non-DEFAULT value into column \"\(column.name)\"",
        detail: "Column \"\(column.name)\" is a generated column.")
    }
    guard case .identity(let always, _) = column.defaultValue else { return false }
    if syntax.overriding == .user { return true }
    if always, syntax.overriding != .system {
      throw SQLError(
        SQLState(code: "428C9"), "cannot insert a non-DEFAULT value into column \"\(column.name)\"",
        detail: "Column \"\(column.name)\" is an identity column defined as GENERATED ALWAYS.",
        hint: "Use OVERRIDING SYSTEM VALUE to override.")
    }
    return false
  }

  private mutating func bindInsertQuery(
    _ select: SelectSyntax, _ syntax: InsertSyntax, _ table: TableDescriptor
  ) throws(SQLError) -> BoundInsert.Source {
    let listed = try positions(of: syntax.columns, in: table)
    let literals: [SQLType] =
      if !listed.isEmpty {
        zip(syntax.columns, listed).map { $0.steps.isEmpty ? table.columns[$1].type.part(at: $0.subscripts) : .text }
      } else if let view = written.views.first {
        view.columns.map(\.type)
      } else {
        table.visiblePositions(in: writtenPartition).map { table.columns[$0].type }
      }
    let optional = OptionalValues(in: select)
    let plan = try bindSelect(optional.query, literals: Rule.literalsTakeColumnTypes.holds ? literals : [])
    let valueCount = plan.visibleCount - optional.places.count
    let targets = try insertTargets(
      listed, forValues: valueCount, at: select.items.last?.location, syntax, table)
    var binder = self.binder(clause: "INSERT")
    // The defaults and the casts to the columns' types may have to follow settings.
    if context.sessionAccess != nil || !optional.places.isEmpty { binder.subqueries = [] }
    var sources = binder.defaults(of: table)
    var parts = PartsOfColumns()
    for (index, target) in targets.enumerated() {
      let column = table.columns[target]
      let value = Expression.column(index, plan.columns[index].type)
      let location = index < select.items.count ? select.items[index].location : nil
      if index < syntax.columns.count, !syntax.columns[index].isWhole {
        let part = syntax.columns[index]
        _ = try overridesIdentity(column, syntax)
        let new = try binder.part(part, value, of: column, in: parts[target, column], valueAt: location)
        parts[target, column] = new
        sources[target] = .value(new)
        continue
      }
      if try overridesIdentity(column, syntax) { continue }
      var stored = try binder.assignment(value, to: column, at: location)
      if let number = optional.places.firstIndex(of: index) {
        let given = WhenClause(condition: .column(valueCount + number, .boolean), result: stored)
        let missing = try binder.skippable { binder throws(SQLError) in
          try defaultValue(of: column, &binder, at: location)
        }
        binder.guardSubqueries(in: missing, skipped: [given.condition])
        stored = .when([given], otherwise: missing, stored.type)
      }
      sources[target] = .value(stored)
    }
    absorb(binder)
    return .query(plan, sources)
  }

  // MARK: - Assignments

  /// What was bound since `subqueries` was last set; from here on none are allowed.
  mutating func takeSubqueries() -> [BoundSubquery] {
    defer { subqueries = nil }
    return subqueries ?? []
  }

  func bindAssignments(
    _ items: [TargetSyntax], _ table: TableDescriptor, _ binder: inout ExpressionBinder
  ) throws(SQLError) -> [Assignment] {
    var assignments: [Assignment] = []
    for (place, item) in items.enumerated() {
      let position = try self.position(of: item, in: table)
      let column = table.columns[position]
      let earlier = assignments.firstIndex { $0.column == position }
      // Parts of a column are set one after the other.
      let isWhole = items[...place].contains { $0.name == item.name && $0.isWhole }
      if earlier != nil, isWhole {
        throw SQLError(.syntaxError, "multiple assignments to same column \"\(column.name)\"")
      }
      let value: Expression
      if !item.isWhole {
        let before = earlier.map { assignments[$0].value } ?? .column(position, column.type)
        value = try binder.bindPart(item, item.value, of: column, in: before)
      } else if case .defaultValue = item.value {
        if case .generated(let expression, _) = column.insertedDefault {
          // What it is computed from decides, unless the statement is a part of `SET EXPRESSION`.
          if context.skipsTriggers { assignments.append(Assignment(column: position, value: expression)) }
          continue
        }
        value = try defaultValue(of: column, &binder, at: item.location)
      } else {
        value = try binder.bindAssignment(item.value, to: column)
        if case .identity(true, _) = column.defaultValue, !context.facts.isSubscriber {
          throw SQLError(
            SQLState(code: "428C9"), "column \"\(column.name)\" can only be updated to DEFAULT",
            detail: "Column \"\(column.name)\" is an identity column defined as GENERATED ALWAYS.")
        }
      }
      if column.isGenerated {
        throw SQLError(
          SQLState(code: "428C9"), "column \"\(column.name)\" can only be updated to DEFAULT",
          detail: "Column \"\(column.name)\" is a generated column.")
      }
      if let earlier {
        assignments[earlier].value = value
      } else {
        assignments.append(Assignment(column: position, value: value))
      }
    }
    for index in assignments.indices {
      let column = table.columns[assignments[index].column]
      // Each generated column that reads the value gets a copy of its expression.
      if assignments[index].value.isVolatile, table.completing([assignments[index]]).count > 1 {
        assignments[index].value = binder.computedOnce(assignments[index].value)
      }
      // The writer tests such a value.
      if column.domain?.needsSession == true { continue }
      assignments[index].value = folded(binder.checked(assignments[index].value, as: column.domain?.type))
    }
    let all = table.completing(assignments)
    return updatedPartition.map { table.keepingRows(in: $0, context.numbers(of: $0), all) } ?? all
  }

  /// A column's default as a part of the statement, which computes it for each row that needs it.
  private func defaultValue(of column: ColumnDescriptor, _ binder: inout ExpressionBinder, at location: Int?)
    throws(SQLError) -> Expression
  {
    switch column.insertedDefault {
    case .expression(let expression, _):
      guard case .numbered(let overNumbers, let sequences) = ColumnSource(defaultOf: column) else {
        return binder.callingRoutines(in: expression)
      }
      var counter = column
      counter.type = .int8
      var numbers: [Expression] = []
      for id in sequences { numbers.append(try nextValue(of: id, for: counter, &binder, at: location)) }
      return overNumbers.replacing { if case .column(let place, _) = $0 { numbers[place] } else { nil } }
    case .nextValue(let sequence), .identity(_, let sequence):
      return try nextValue(of: sequence, for: column, &binder, at: location)
    case .generated, .rowID: throw SQLError(.internalError, "no statement names the value of this column")
    case nil: return .constant(.null, column.type)
    }
  }

  /// `SET id = DEFAULT`: each row takes a number of its own.
  private func nextValue(
    of sequence: TableID, for column: ColumnDescriptor, _ binder: inout ExpressionBinder, at location: Int?
  ) throws(SQLError) -> Expression {
    guard let sequence = context.catalog.tables[sequence] else {
      throw SQLError(.undefinedTable, "the sequence of column \"\(column.name)\" was dropped", at: location)
    }
    let name = "\(Deparser.quoted(sequence.schema)).\(Deparser.quoted(sequence.name))"
    let call = FunctionCallSyntax(
      name: ["pg_catalog", "nextval"], arguments: [.constant(.string(name), at: location)], location: location)
    context.authorize(defaultsOf: [column])
    // The call itself needs no more privileges than that.
    var unchecked = context
    if context.roles.current != .superuser { unchecked.enter(FunctionContext(role: .superuser)) }
    var own = ExpressionBinder(context: unchecked, parameters: binder.parameters)
    (own.clause, own.subqueries, own.rowsAreMany) = (binder.clause, binder.subqueries, binder.rowsAreMany)
    defer { (binder.parameters, binder.subqueries) = (own.parameters, own.subqueries) }
    return try own.bindAssignment(.call(call), to: column)
  }
}
