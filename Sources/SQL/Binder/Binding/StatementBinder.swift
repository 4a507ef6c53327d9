import Expressions
import Keys
import Mutants
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Binds and plans one statement.
package struct StatementBinder {
  package var context: BindingContext
  package var parameters: ParameterTypes
  var dependsOnTime = false
  /// The names of the queries around the one that is being bound, the nearest first.
  package var outer: [[Scope]] = []
  /// The queries inside of the expressions of the one that is being bound; nil where there may be none.
  package var subqueries: [BoundSubquery]?
  /// The tables of WITH that change data, in their order.
  package var changes: [CommonTable] = []
  /// The further parts of the UPDATE or DELETE that was just bound, where its table has children.
  var childChanges: [BoundChange] = []
  /// The binder chooses no key or index for the next query, which is in a view, in FROM, in WITH or in an expression. The planner
  /// Whether the query that is being bound has `FOR UPDATE` or its like.
  var locksRows = false
  var lockedEntries = LockedEntries()
  var written = WrittenRelation()
  /// The partition that an UPDATE names, in whose place its table is.
  var updatedPartition: TableDescriptor?
  /// The partition that a change names: its defaults and its order of columns apply.
  var writtenPartition: TableDescriptor?
  /// The view that the statement changes through an `INSTEAD OF` trigger.
  var triggeredView: TableID?
  var isExplaining = false
  /// Whether the next query or change is the statement itself, and no part of it. Only its WITH may change data.
  var isNextOutermost = true

  package init(
    context: BindingContext, parameters: ParameterTypes, dependsOnTime: Bool = false, outer: [[Scope]] = [],
    subqueries: [BoundSubquery]? = nil, changes: [CommonTable] = [],
    locksRows: Bool = false, updatedPartition: TableDescriptor? = nil
  ) {
    self.context = context
    self.parameters = parameters
    self.dependsOnTime = dependsOnTime
    self.outer = outer
    self.subqueries = subqueries
    self.changes = changes
    self.locksRows = locksRows
    self.updatedPartition = updatedPartition
  }

  /// - Parameter given: types that the client declared for parameters; `.unknown` where it did not.
  package static func plan(
    _ statement: ParsedScript.Statement, given: [SQLType], context: BindingContext
  ) throws(SQLError) -> BoundStatement {
    if let other = statement.databases.first(where: { $0 != context.facts.database }) {
      throw .otherDatabase(other)
    }
    var context = context
    (context.showsAddresses, context.roles.targetReads) = (false, TargetReads())
    func bind(_ access: SessionAccess?) throws(SQLError) -> BoundStatement {
      var binder = StatementBinder(
        context: context, parameters: ParameterTypes(count: statement.parameterCount, given: given))
      binder.context.sessionAccess = access
      try binder.bindTransitionTables()
      return try binder.plan(statement.syntax)
    }
    var plan: BoundStatement
    do throws(SQLError) {
      plan = try bind(nil)
    } catch  where error.cause == .needsAddresses {
      context.showsAddresses = true
      plan = try bind(nil)
    }
    context.roles.blindChanges = context.roles.targetReads.blindChanges
    if !context.roles.blindChanges.isEmpty {
      // A policy that does not apply may have needed a privilege.
      context.roles.forgetRefusal()
      plan = try bind(nil)
    }
    if let access = context.accessNeedingOrder(in: statement.syntax, boundAs: plan) { plan = try bind(access) }
    guard let refusal = context.refusal else { return plan }
    return BoundStatement(
      body: .utility(.refused(refusal)), parameterTypes: Array(plan.parameterTypes.prefix(plan.userParameterCount)),
      userParameterCount: plan.userParameterCount, slots: [], columns: plan.columns, isReusable: plan.isReusable)
  }

  package mutating func plan(_ syntax: StatementSyntax) throws(SQLError) -> BoundStatement {
    isNextOutermost = true
    switch syntax {
    case .select(let select):
      if let (routine, columns) = try bindRoutine(select) {
        return try finished(.routine(routine), columns: columns)
      }
      let plan = try bindSelect(select)
      return try finished(.select(plan), columns: plan.columns)
    case .insert, .update, .delete, .merge:
      if case .update(let update) = syntax, let query = try query(changingSettings: update) {
        let plan = try bindSelect(query)
        return try finished(.select(plan), columns: plan.columns)
      }
      let (body, columns) = try bindChange(syntax)
      addChildChangesToBody()
      return try finished(body, columns: columns)
    case .call(let call):
      let (routine, columns) = try bindCall(call)
      return try finished(.routine(routine), columns: columns)
    case .explain(.execute, let options):
      // The session puts the prepared statement in its place.
      return utility(syntax, columns: try explainOptions(options).columns)
    case .explain(let inner, let options):
      isExplaining = true
      let (plan, columns) = try bindExplain(inner, options)
      // These are the explained statement's: only ANALYZE makes the changes.
      changes = []
      return try finished(.explain(plan), columns: columns)
    case .show(let name):
      let columns = Settings.columns(ofShow: name)
      return utility(syntax, columns: columns)
    default:
      return utility(syntax, columns: nil)
    }
  }

  /// A statement carried out from its syntax; its `$n`, as those of PREPARE, are no parameters of its own.
  private func utility(_ syntax: StatementSyntax, columns: [ResultColumn]?) -> BoundStatement {
    BoundStatement(
      body: .utility(syntax), parameterTypes: [], userParameterCount: 0, slots: [], columns: columns,
      isReusable: columns == nil)
  }

  /// INSERT, UPDATE, DELETE or MERGE, with the tables of WITH in its reach.
  mutating func bindChange(_ syntax: StatementSyntax) throws(SQLError) -> (BoundStatement.Body, [ResultColumn]?) {
    let around = context.commonTables
    let outerView = triggeredView
    triggeredView = context.triggeredView(of: syntax)
    defer { (context.commonTables, triggeredView, written) = (around, outerView, WrittenRelation()) }
    context.isWriting = true
    switch syntax {
    case .insert(var insert):
      try bindWith(insert.with)
      context.authorize(change: syntax)
      if case .insert(let lowered) = try beginWrite(syntax) { insert = lowered }
      let partition = try partition(writtenAs: &insert.relation)
      writtenPartition = partition
      defer { writtenPartition = nil }
      var (plan, columns) = try bindInsert(insert)
      if let partition { plan.table.requireRows(of: partition, context.numbers(of: partition)) }
      return (.insert(plan), columns)
    case .update(var update):
      try bindWith(update.with)
      context.authorize(change: syntax)
      if case .update(let lowered) = try beginWrite(syntax) { update = lowered }
      if let family = family(writtenAs: update.relation) { return try bindChange(syntax, of: family) }
      updatedPartition = try partition(writtenAs: &update.relation)
      update.filter = try located(update.filter, in: update.relation)
      if let updatedPartition, written.partition == nil {
        update.filter = context.condition(of: updatedPartition, and: update.filter, on: update.relation)
      }
      writtenPartition = updatedPartition
      defer { (updatedPartition, writtenPartition) = (nil, nil) }
      return try bindUpdate(update)
    case .delete(var delete):
      try bindWith(delete.with)
      context.authorize(change: syntax)
      if case .delete(let lowered) = try beginWrite(syntax) { delete = lowered }
      if let family = family(writtenAs: delete.relation) { return try bindChange(syntax, of: family) }
      let partition = try partition(writtenAs: &delete.relation)
      delete.filter = try located(delete.filter, in: delete.relation)
      if let partition, written.partition == nil {
        delete.filter = context.condition(of: partition, and: delete.filter, on: delete.relation)
      }
      writtenPartition = partition
      defer { writtenPartition = nil }
      return try bindDelete(delete)
    case .unsupported(let what, let hint): throw .unsupported(what, hint: hint)
    case .merge(let merge): return try bindMerge(merge)
    default: throw SQLError(.internalError, "a statement that changes no rows")
    }
  }

  private func finished(
    _ body: BoundStatement.Body, columns: [ResultColumn]?
  ) throws(SQLError) -> BoundStatement {
    try parameters.checkAllKnown()
    noteTriggers(of: body)
    requireReplicaIdentities(of: body)
    return BoundStatement(
      body: body, parameterTypes: parameters.types, userParameterCount: parameters.userCount,
      slots: parameters.slots, columns: columns, isReusable: !dependsOnTime, changes: steps(before: body),
      runsRoutines: context.routineUse.isNoted, parameterDomains: parameters.domains)
  }

  // MARK: - Shared by statements

  package func binder(_ scopes: Scopes = Scopes(), clause: String) -> ExpressionBinder {
    var binder = ExpressionBinder(context: context, scopes: scopes, parameters: parameters)
    binder.clause = clause
    binder.subqueries = subqueries
    return binder
  }

  /// For expressions that are computed before their query has a row. They can read the queries around it.
  func rowFreeBinder(clause: String) -> ExpressionBinder {
    var binder = self.binder(Scopes(outer: outer), clause: clause)
    (binder.hasNoRow, binder.rowsAreMany) = (true, !outer.isEmpty && subqueries != nil)
    return binder
  }

  /// Computes what no execution can change, if that is cheap: the binder runs on the session's loop.
  package func folded(_ expression: Expression) -> Expression {
    guard expression.isCheap else { return expression }
    return expression.foldConstants(
      EvaluationContext(statementTime: context.now, transactionTime: context.now, settings: context.format),
      includingStable: false)
  }

  /// Takes back what a binder learned of the parameters.
  mutating func absorb(_ binder: ExpressionBinder) {
    parameters = binder.parameters
    subqueries = binder.subqueries
    dependsOnTime = dependsOnTime || binder.dependsOnTime
  }

  /// The table that a statement writes, or changes in another way.
  /// - Parameter orMaterializedView: whether it may be one of those, whose rows only REFRESH writes.
  package func table(_ relation: RelationSyntax, orMaterializedView: Bool = false) throws(SQLError) -> TableDescriptor {
    if let table = tableBelowViews { return table }
    switch try context.relation(relation) {
    case .table(let view) where view.isMaterializedView && !orMaterializedView && !context.isRefreshing:
      throw SQLError(.wrongObjectType, "cannot change materialized view \"\(view.name)\"")
    case .table(let table): return table.written(as: writtenPartition)
    case .query(let view, _) where view.id == triggeredView: return view
    case .query(let partition, _) where partition.partition != nil:
      throw .unsupported(
        "this for the partition \"\(partition.name)\"", hint: "Do it to the partitioned table.", at: relation.location)
    case .query(let view, _):
      throw .unsupported(
        "changing the view \"\(view.name)\"", hint: "Change the tables that it reads.", at: relation.location)
    case .view(let view):
      throw SQLError(
        .insufficientPrivilege, "permission denied: \"\(view.schema).\(view.name)\" is a system view",
        at: relation.location)
    }
  }

  /// `*` and `t.*` become the visible columns.
  func expandStars(_ items: [TargetSyntax], _ scopes: Scopes) throws(SQLError) -> [TargetSyntax] {
    var expanded: [TargetSyntax] = []
    for item in items {
      if let fields = try fields(of: item.value, scopes) {
        expanded += fields
        continue
      }
      guard case .star(let names, let at) = item.value else {
        expanded.append(item)
        continue
      }
      var sources = scopes.list.indices.filter { scopes.list[$0].isOpen }
      if let name = names.last {
        let schema = names.count > 1 ? names[names.count - 2] : nil
        // Says what is wrong, if there is no such table.
        _ = try Scopes(scopes.list).scope(named: name, schema: schema, at: at)
        sources = scopes.list.indices.filter {
          scopes.list[$0].isNamed && scopes.list[$0].name == name && (schema == nil || scopes.list[$0].schema == schema)
        }
      } else if sources.isEmpty {
        throw SQLError(.syntaxError, "SELECT * with no tables specified is not valid", at: at)
      }
      context.names?.note(star: sources.map { scopes.list[$0] }, in: scopes, at: at)
      for source in sources {
        let scope = scopes.list[source]
        for (position, column) in scope.columns.enumerated() where !column.isHidden {
          let value = ExpressionSyntax.starColumn(
            scope: source, position: Rule.starsGoByPosition.holds ? position : 0, name: column.name, at: at)
          expanded.append(TargetSyntax(name: column.name, value: value, location: at))
        }
      }
    }
    return expanded
  }

  /// What a star stands for that is not over this query's relations: the fields of a row value, or the columns of a relation of
  /// a query around this one.
  private func fields(of star: ExpressionSyntax, _ scopes: Scopes) throws(SQLError) -> [TargetSyntax]? {
    guard star.isStar else { return nil }
    // Only the type counts here: each field is bound again in its place.
    var probe = binder(scopes, clause: "SELECT")
    (probe.grouping, probe.windowCalls, probe.setCalls) = (GroupingBinder(keys: []), [], [])
    let row: ExpressionSyntax
    switch star {
    case .field(let operand, _, _): row = operand
    case .star(let names, let at) where !names.isEmpty && !scopes.list.contains { $0.isNamed && $0.name == names.last }:
      if let outer = probe.namedRow(star, isExpanded: true) {
        return outer.columns.map { TargetSyntax(name: $0.name, value: $0.value, location: at) }
      }
      let isVariable = try probe.variable(names, at: at) != nil
      guard isVariable || (try? scopes.resolve(names, at: at)) != nil else { return nil }
      row = .column(names, at: at)
    default: return nil
    }
    let type = try probe.bindUnsettled(row).type
    guard let fields = context.shapes.fields(of: type) else {
      throw SQLError(.wrongObjectType, "type \(TypeCatalog.format(type)) has no known fields", at: star.location)
    }
    context.names?.note(fields: fields.map(\.name), at: star.location)
    return fields.map {
      TargetSyntax(name: $0.name, value: .field(row, $0.name, at: star.location), location: star.location)
    }
  }

  /// Describes an output column.
  func resultColumn(_ item: TargetSyntax, _ bound: Expression, _ binder: ExpressionBinder) -> ResultColumn {
    var column = ResultColumn(name: item.name ?? item.value.columnName ?? "?column?", type: bound.type)
    // Only its plan tells which column `(SELECT * …)` has.
    if item.name == nil, item.value.columnName == nil, case .subquery(let query) = item.value,
      case .scalar = query.kind, let first = binder.firstColumn(of: query)
    {
      column.name = first.name
    }
    if let source = binder.scopes.column(of: item.value) {
      column.tableOID = source.shown?.tableOID ?? source.tableOID
      column.attributeNumber = source.shown?.attributeNumber ?? source.attributeNumber
      (column.type, column.domain) = (source.type, source.domain)
    } else {
      column.domain = binder.domain(of: item.value)
    }
    column.surrogate = SurrogateUses(binder).surrogate(item.value)
    return column
  }
}

/// What a name in FROM stands for.
package enum Relation {
  case table(TableDescriptor)
  /// One of the system's own.
  case view(VirtualTable)
  /// A view that a user made.
  case query(TableDescriptor, ViewDefinition)
}

extension BindingContext {
  /// Finds a table or view along the search path.
  package func relation(_ relation: RelationSyntax) throws(SQLError) -> Relation {
    if let found = storedObject(relation) { return try self.relation(found, relation) }
    try requireUsage(ofSchema: relation.schema, at: relation.location)
    for schema in schemas(of: relation) {
      if schema == "pg_catalog", let view = largeObjectView(relation) { return view }
      if let view = virtualTables.table(schema: schema, name: relation.name) {
        names?.note(systemSchema: schema, at: relation.location)
        return .view(view)
      }
      if let (view, definition) = SessionViews.view(schema: schema, name: relation.name) {
        names?.note(systemSchema: schema, at: relation.location)
        return .query(view, definition)
      }
      if let found = object(relation, in: schema) { return try self.relation(found, relation) }
    }
    // PostgreSQL installs the extension there, and tools name the schema.
    if relation.name == "pg_stat_statements",
      relation.schema == "public" || relation.schema == catalog.installed(extension: relation.name)?.schema,
      let view = virtualTables.table(schema: "pg_catalog", name: relation.name)
    {
      return .view(view)
    }
    let shown = relation.schema.map { "\($0).\(relation.name)" } ?? relation.name
    if SystemRelation.named(relation.name, in: relation.schema ?? "pg_catalog") != nil {
      throw .unsupported("the system relation \"\(relation.name)\"", at: relation.location)
    }
    throw SQLError(.undefinedTable, "relation \"\(shown)\" does not exist", at: relation.location)
  }

  private func relation(_ found: TableDescriptor, _ syntax: RelationSyntax) throws(SQLError) -> Relation {
    names?.note(object: found.id, at: syntax.location)
    if found.isTemporary, found.schema != temporarySchema {
      throw SQLError(.featureNotSupported, "cannot access temporary tables of other sessions", at: syntax.location)
    }
    switch found.kind {
    case .table where !found.isIndex: return .table(found)
    case .materializedView: return .table(found)
    case .view(let definition): return .query(found, definition)
    case .partition(let partition):
      guard let (object, definition) = view(of: found, partition) else {
        throw SQLError(.undefinedTable, "relation \"\(syntax.name)\" does not exist", at: syntax.location)
      }
      return .query(object, definition)
    case .sequence:
      let (view, definition) = SessionViews.view(ofSequence: found)
      return .query(view, definition)
    case .enumeration, .domain, .function, .shared:
      throw SQLError(.undefinedTable, "relation \"\(syntax.name)\" does not exist", at: syntax.location)
    case .composite: throw SQLError(.wrongObjectType, "\"\(syntax.name)\" is a composite type", at: syntax.location)
    case .range, .collation, .installedExtension, .auxiliary:
      throw SQLError(.undefinedTable, "relation \"\(syntax.name)\" does not exist", at: syntax.location)
    case .table, .schema:
      throw SQLError(
        .wrongObjectType, "cannot open relation \"\(syntax.name)\"",
        detail: "This operation is not supported for indexes.", at: syntax.location)
    }
  }

  /// An object of a user by its name, whatever its kind; nil where there is none.
  package func object(_ relation: RelationSyntax) -> TableDescriptor? {
    storedObject(relation)
      ?? schemas(of: relation).lazy.compactMap { object(relation, in: $0) }.first
  }

  private func object(_ relation: RelationSyntax, in schema: String) -> TableDescriptor? {
    // A table that is being filled hides no other.
    if relation.schema == nil, let before = catalogBeforeTable,
      before.relation(schema: schema, name: relation.name) == nil
    {
      return nil
    }
    return catalog.relation(schema: schema, name: relation.name)
  }

  private func storedObject(_ relation: RelationSyntax) -> TableDescriptor? {
    isStored ? StoredQuery.id(of: relation).flatMap { catalog.tables[$0] } : nil
  }
}

extension ExpressionSyntax {
  /// The name that PostgreSQL gives to an output column without alias (`FigureColname`).
  package var columnName: String? { namedStrength.name }

  private var namedStrength: (name: String?, strength: Int) {
    switch self {
    case .column(let names, _): return (names.last, 2)
    case .starColumn(_, _, let name, _): return (name, 2)
    case .subquery(let subquery):
      switch subquery.kind {
      case .exists: return ("exists", 2)
      case .array: return ("array", 2)
      case .scalar:
        var query = subquery.query
        while let first = query.setOperation?.branches.first { query = first }
        guard let first = query.items.first else { return ("column1", 2) }
        return first.name.map { ($0, 2) } ?? first.value.namedStrength
      case .quantified: return (nil, 0)
      }
    case .call(let call): return call.json?.function == .predicate ? (nil, 0) : (call.name.last, 2)
    case .cast(let operand, let type, _):
      if case .star(let names, _) = operand { return (names.last, 2) }
      let inner = operand.namedStrength
      if inner.strength > 1 { return inner }
      return (type.names.last, 1)
    case .caseWhen(_, _, let otherwise, _):
      if let inner = otherwise?.namedStrength, inner.strength > 1 { return inner }
      return ("case", 1)
    case .collate(let operand, _, _), .subscripts(let operand, _, _): return operand.namedStrength
    case .field(_, let name, _): return (name, 2)
    case .coalesce: return ("coalesce", 2)
    case .extremum(_, let isGreatest, _): return (isGreatest ? "greatest" : "least", 2)
    case .nullIf: return ("nullif", 2)
    case .row: return ("row", 2)
    case .array: return ("array", 2)
    case .valueFunction(let name, _, _):
      return (name.lowercased().replacingSuffix("_n", with: ""), 2)
    default: return (nil, 0)
    }
  }
}

extension String {
  fileprivate func replacingSuffix(_ suffix: String, with replacement: String) -> String {
    hasSuffix(suffix) ? String(dropLast(suffix.count)) + replacement : self
  }
}
