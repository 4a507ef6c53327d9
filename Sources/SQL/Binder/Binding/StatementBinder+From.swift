import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// Binds FROM: where the rows come from, and what their columns are called.
  mutating func bindFrom(_ items: [FromSyntax]) throws(SQLError) -> (RowSource, Scopes) {
    guard let first = items.first else { return (.nothing, Scopes(outer: outer)) }
    if items.count == 1, !first.isJoin {
      let (source, scope, _) = try bindRelation(first, behind: [])
      return (source, Scopes([scope], outer: outer))
    }
    var width = 0
    var (tree, scopes) = try bindItem(first, behind: [], at: &width)
    for item in items.dropFirst() {
      let (next, nextScopes) = try bindItem(item, behind: scopes, at: &width)
      try Self.requireDistinctNames(scopes, nextScopes)
      tree = .join(JoinNode(kind: .inner, left: tree, right: next, conditions: []))
      scopes += nextScopes
    }
    return (.joined(tree), Scopes(scopes, outer: outer))
  }

  /// - Parameters:
  ///   - visible: the relations before it, which LATERAL may name.
  ///   - width: of the wide row so far; the item's columns go behind it.
  ///   - isOptional: whether an outer join may put NULLs in the place of its rows.
  private mutating func bindItem(
    _ item: FromSyntax, behind visible: [Scope], at width: inout Int, isOptional: Bool = false
  ) throws(SQLError) -> (JoinTree, [Scope]) {
    if case .join(let join) = item { return try bindJoin(join, behind: visible, at: &width, isOptional: isOptional) }
    var (source, scope, lateral) = try bindRelation(item, behind: visible)
    if locksRows, case .subquery(let query) = source, query.securedTable == nil,
      let wide = query.withTableRow ?? query.withViewsMerged.withTableRow
    {
      scope.columns += wide.columns[scope.columns.count...].map { ScopeColumn(name: "", type: $0.type, isHidden: true) }
      source = .subquery(wide)
    }
    if isOptional, !locksRows, scope.witness == nil, !scope.columns.contains(where: \.isHidden),
      let marked = source.withWitness
    {
      scope.witness = scope.columns.count
      // No identifier has this character, and a subquery needs a name to read the column.
      scope.columns.append(ScopeColumn(name: "\0", type: .boolean, isHidden: true))
      source = .subquery(marked)
    }
    scope.offset = width
    width += scope.columns.count
    return (.leaf(JoinLeaf(source, scope, lateral: lateral)), [scope])
  }

  private static func requireDistinctNames(_ left: [Scope], _ right: [Scope]) throws(SQLError) {
    for scope in right where scope.isNamed {
      guard left.contains(where: { $0.isNamed && $0.name == scope.name && $0.schema == scope.schema }) else { continue }
      throw SQLError(SQLState(code: "42712"), "table name \"\(scope.name)\" specified more than once")
    }
  }

  // MARK: - One relation

  private mutating func bindRelation(
    _ item: FromSyntax, behind visible: [Scope]
  ) throws(SQLError) -> (RowSource, Scope, lateral: [OuterValue]) {
    switch item {
    case .relation(let relation):
      let (source, scope) = try bindNamed(relation)
      return (source, scope, [])
    case .functions(let functions, let hasOrdinality, let alias, let columnAliases):
      if functions.count == 1, case .call(let call) = functions[0], call.arguments.isEmpty,
        SessionViews.serverFunctionNames.contains(call.name.last ?? "")
      {
        let servers = RelationSyntax(
          schema: "sys", name: "servers", alias: alias ?? call.name.last, columnAliases: columnAliases,
          location: call.location)
        let (source, scope) = try bindNamed(servers)
        return (source, scope, [])
      }
      // Stored SQL takes the general way, which keeps its columns when the table changes.
      if functions.count == 1, !hasOrdinality, context.names == nil, !context.isStored,
        case .call(let call) = functions[0],
        let records = JSONRecords(call, "populate", argument: 1),
        let columns = try context.columns(of: call.arguments[0]), try meansBuiltIn(call, behind: visible)
      {
        let rows = FromSyntax.subquery(
          records.query(columns), alias: alias ?? call.name.last, columnAliases: columnAliases, isLateral: true)
        return try bindRelation(rows, behind: visible)
      }
      return try lateral(behind: visible) { binder throws(SQLError) in
        try binder.bindFunctions(functions, hasOrdinality, alias: alias, columnAliases: columnAliases)
      }
    case .subquery(let select, let alias, let columnAliases, let isLateral):
      if case (var call, let columns)? = select.records, try !meansBuiltIn(call, behind: visible) {
        call.columnDefinitions = columns
        return try bindRelation(
          .functions([.call(call)], hasOrdinality: false, alias: alias, columnAliases: []), behind: visible)
      }
      guard let alias else {
        throw SQLError(
          .syntaxError,
          select.values.isEmpty ? "subquery in FROM must have an alias" : "VALUES in FROM must have an alias",
          hint: "For example, FROM (\(select.values.isEmpty ? "SELECT" : "VALUES") ...) [AS] foo.")
      }
      return try lateral(behind: isLateral ? visible : nil) { binder throws(SQLError) in
        binder.lockedEntries.isNextLocked = binder.lockedEntries.contains(alias)
        defer { binder.lockedEntries.isNextLocked = false }
        let plan = try binder.bindSelect(select)
        return (.subquery(plan), try Self.scope(named: alias, columnAliases, over: plan))
      }
    case .join: throw SQLError(.internalError, "a join is no relation")
    case .unsupported(let what, let at): throw .unsupported(what, at: at)
    }
  }

  private mutating func bindNamed(_ relation: RelationSyntax) throws(SQLError) -> (RowSource, Scope) {
    let isTarget = context.roles.isTargetNext
    context.roles.isTargetNext = false
    if isTarget, let entry = try entryOfWrittenView(relation) { return entry }
    if relation.schema == nil, !isTarget, let table = context.commonTables[relation.name] {
      if case .change = table.rows, table.columns.isEmpty {
        throw SQLError(
          .featureNotSupported, "WITH query \"\(table.name)\" does not have a RETURNING clause", at: relation.location)
      }
      try context.depth.read(table)
      table.references += 1
      // A subquery or a recursion reads it again and again, and a volatile query has to run once.
      if table.references == 1, !outer.isEmpty || context.commonTables.values.contains(where: \.varies),
        table.inlined?.isVolatile == true
      {
        table.references += 1
      }
      var scope = Scope(name: relation.alias ?? table.name, columns: table.columns)
      try scope.rename(relation.columnAliases, at: relation.location)
      return (.common(table), scope)
    }
    if context.facts.testsGivenRows, relation.alias == GivenRows.alias, !isTarget, !context.isStored {
      return try bindGivenRows(of: relation)
    }
    if !isTarget { try context.requireAttachedRows(of: relation) }
    switch try context.relation(relation) {
    case .table(let table):
      if case .materializedView(_, isPopulated: false) = table.kind, !context.isForDefinition {
        throw SQLError(
          .objectNotInPrerequisiteState, "materialized view \"\(table.name)\" has not been populated",
          hint: "Use the REFRESH MATERIALIZED VIEW command.")
      }
      if isTarget, let member = written.member { return try entry(of: member, named: relation) }
      var scope = try Scope(table: context.withDomains(table), alias: relation.alias, at: nil)
      scope = isTarget ? context.authorized(target: scope) : context.authorized(reading: scope, of: table)
      scope = try context.entry(scope, for: relation, table.id)
      if !isTarget, let family = TableFamily(table, named: relation, in: context) {
        return try entry(of: family, scope, named: relation)
      }
      return (try visibleRows(.table(table), of: table, named: relation, isTarget: isTarget), scope)
    case .query(let view, let definition):
      lockedEntries.isNextLocked = lockedEntries.contains(relation.alias ?? view.name)
      defer { lockedEntries.isNextLocked = false }
      var plan = try bindView(view, definition)
      if view.traits.isSecurityBarrier == true { plan.isBarrier = true }
      let columns = zip(view.columns, plan.columns).enumerated().map { index, column in
        var own = ScopeColumn(
          name: column.0.name, type: column.1.type, isHidden: column.0.isHidden, tableOID: view.id.rawValue,
          attributeNumber: Int16(index + 1))
        own.domain = column.1.domain
        own.surrogate = column.1.surrogate
        return own
      }
      let scope = Scope(
        name: relation.alias ?? view.name, schema: relation.alias == nil ? view.schema : nil,
        hiddenName: relation.alias == nil ? nil : view.name, columns: columns)
      // A partition may have policies.
      let rows = try visibleRows(.subquery(plan), of: view, named: relation, isTarget: false)
      return (rows, try context.entry(context.authorized(reading: scope, of: view), for: relation, view.id))
    case .view(var view):
      if let before = context.catalogBeforeTable {
        view.rows = { [rows = view.rows] input in
          var input = input
          input.catalog = before
          return await rows(input)
        }
      }
      let columns = view.columns.enumerated().map { index, column in
        ScopeColumn(
          name: column.name, type: column.type, isHidden: index >= view.columns.count - view.hiddenCount,
          tableOID: view.oid, attributeNumber: Int16(index + 1))
      }
      let scope = Scope(
        name: relation.alias ?? view.name, schema: relation.alias == nil ? view.schema : nil,
        hiddenName: relation.alias == nil ? nil : view.name, columns: columns)
      let readable = context.authorized(reading: scope, of: view)
      return (.view(context.authorized(view)), try context.entry(readable, for: relation, TableID(view.oid)))
    }
  }

  /// The query of a view. Nothing around it is in its reach.
  mutating func bindView(
    _ view: TableDescriptor, _ definition: ViewDefinition
  ) throws(SQLError) -> SelectPlan {
    let around = (context, outer)
    (context.commonTables, context.names, context.arguments, outer) = ([:], nil, nil, [])
    context.beginStored(definition.dependencies)
    context.enter(view: view)
    context.isInPartition = view.partition != nil
    defer { (context, outer) = around }
    do throws(SQLError) {
      return try bindSelect(try StoredQuery.parse(definition.sql))
    } catch {
      // A place in its text is none in the user's.
      var error = error
      error.position = nil
      throw error
    }
  }

  package static func scope(named name: String, _ columnAliases: [String], over plan: SelectPlan) throws(SQLError)
    -> Scope
  {
    var scope = Scope(name: name, columns: plan.columns.map(ScopeColumn.init))
    for (place, column) in plan.columns.enumerated() where column.tableOID != 0 {
      scope.columns[place].shown = (column.tableOID, column.attributeNumber)
    }
    try scope.rename(columnAliases, at: nil)
    return scope
  }

  /// Binds what may read columns of the relations before it: they become its parameters.
  /// - Parameter visible: nil where it may not.
  private mutating func lateral(
    behind visible: [Scope]?, _ bind: (inout StatementBinder) throws(SQLError) -> (RowSource, Scope)
  ) throws(SQLError) -> (RowSource, Scope, lateral: [OuterValue]) {
    guard let visible, !visible.isEmpty else {
      let (source, scope) = try bind(&self)
      return (source, scope, [])
    }
    let around = parameters.exchangeOuterReferences([])
    outer.insert(visible, at: 0)
    let (source, scope) = try bind(&self)
    outer.removeFirst()
    let references = parameters.exchangeOuterReferences(around)
    var binder = self.binder(Scopes(visible, outer: outer), clause: "FROM clause of their own query level")
    var values: [OuterValue] = []
    for reference in references {
      let value = try binder.bind(reference.value)
      values.append(OuterValue(parameter: reference.parameter, value: value))
    }
    absorb(binder)
    return (source, scope, values)
  }

  // MARK: - Joins

  private mutating func bindJoin(
    _ join: JoinSyntax, behind visible: [Scope], at width: inout Int, isOptional: Bool = false
  ) throws(SQLError) -> (JoinTree, [Scope]) {
    let (left, leftScopes) = try bindItem(
      join.left, behind: visible, at: &width, isOptional: isOptional || join.kind == .right || join.kind == .full)
    let (right, rightScopes) = try bindItem(
      join.right, behind: visible + leftScopes, at: &width,
      isOptional: isOptional || join.kind == .left || join.kind == .full)
    try Self.requireDistinctNames(leftScopes, rightScopes)
    if join.kind == .right || join.kind == .full, right.reads(left) {
      throw SQLError(
        .invalidColumnReference, "the right side of a RIGHT or FULL JOIN cannot read the left side", at: join.location)
    }
    var binder = self.binder(Scopes(leftScopes + rightScopes, outer: outer), clause: "JOIN/ON")
    binder.rowsAreMany = true
    var names = join.using
    if join.isNatural {
      names = Self.commonNames(leftScopes, rightScopes)
      context.names?.note(common: names, of: join)
    }
    var conditions: [Expression] = []
    var merged: [ScopeColumn] = []
    for name in names {
      let (equality, column) = try binder.merge(name, leftScopes, rightScopes, join.kind)
      conditions.append(equality)
      merged.append(column)
    }
    if let condition = join.condition { conditions += try binder.bindCondition(condition).conjuncts }
    absorb(binder)

    let node: JoinNode =
      switch join.kind {
      case .inner: JoinNode(kind: .inner, left: left, right: right, conditions: conditions)
      case .left: JoinNode(kind: .left, left: left, right: right, conditions: conditions)
      case .right: JoinNode(kind: .left, left: right, right: left, conditions: conditions)
      case .full: JoinNode(kind: .full, left: left, right: right, conditions: conditions)
      }
    let (leftIsOptional, rightIsOptional) = (
      join.kind == .right || join.kind == .full, join.kind == .left || join.kind == .full
    )
    return (
      .join(node),
      try scopes(
        of: join, merged, leftScopes.map { $0.optional(leftIsOptional) },
        rightScopes.map { $0.optional(rightIsOptional) })
    )
  }

  /// What a join's columns are called from outside of it.
  private func scopes(
    of join: JoinSyntax, _ merged: [ScopeColumn], _ left: [Scope], _ right: [Scope]
  ) throws(SQLError) -> [Scope] {
    if merged.isEmpty, join.alias == nil { return left + right }
    // The merged columns stand first, then the others of both sides.
    var columns = merged
    var aliasPositions: [Int?] = merged.indices.map { $0 }
    for scope in left + right where scope.isOpen {
      var places: [Int: Int] = [:]
      for (position, column) in scope.columns.enumerated() {
        if column.isHidden && !scope.isAdded(at: position) || merged.contains(where: { $0.name == column.name }) {
          continue
        }
        var column = column
        (column.value, column.origin) = (scope.value(at: position), scope.origin(at: position))
        places[position] = columns.count
        columns.append(column)
      }
      for position in scope.aliasPositions where position.map({ places[$0] != nil }) ?? true {
        aliasPositions.append(position.flatMap { places[$0] })
      }
    }
    var all = Scope(name: join.alias ?? "", columns: columns)
    all.storedPositions = aliasPositions
    if join.alias != nil {
      for position in columns.indices { all.columns[position].origin = nil }
      try all.rename(join.columnAliases, at: join.location)
      context.names?.note(entry: all, for: join)
      return [all]
    }
    all.isNamed = false
    var hidden = left + right
    for index in hidden.indices { hidden[index].isOpen = false }
    if let alias = join.usingAlias {
      var used = Scope(name: alias, columns: merged)
      used.isOpen = false
      for position in merged.indices { used.columns[position].origin = nil }
      hidden.append(used)
    }
    return [all] + hidden
  }

  private static func commonNames(_ left: [Scope], _ right: [Scope]) -> [String] {
    func names(_ scopes: [Scope]) -> [String] {
      scopes.filter(\.isOpen).flatMap { $0.columns.filter { !$0.isHidden }.map(\.name) }
    }
    let others = TextSet(names(right))
    return names(left).filter { others.contains($0) }
  }
}

extension ExpressionBinder {
  /// A column that USING names: the equality of both sides' columns, and the one column that stands for both.
  fileprivate mutating func merge(
    _ name: String, _ left: [Scope], _ right: [Scope], _ kind: JoinSyntax.Kind
  ) throws(SQLError) -> (equality: Expression, ScopeColumn) {
    func find(_ scopes: [Scope], _ side: String) throws(SQLError) -> (Expression, ScopeColumn) {
      let found = scopes.filter(\.isOpen).flatMap { scope in
        scope.columns.indices.filter { scope.columns[$0].name == name }.map { position in
          var column = scope.columns[position]
          column.origin = scope.origin(at: position)
          return (scope.value(at: position), column)
        }
      }
      guard let first = found.first else {
        throw SQLError(
          .undefinedColumn, "column \"\(name)\" specified in USING clause does not exist in \(side) table")
      }
      guard found.count == 1 else {
        throw SQLError(.ambiguousColumn, "common column name \"\(name)\" appears more than once in \(side) table")
      }
      return first
    }
    let (a, leftColumn) = try find(left, "left")
    let (b, rightColumn) = try find(right, "right")
    try context.requireBuiltInOperator("=", [a.type, b.type], in: "USING", at: nil)
    let equality = try operation("=", left: a, right: b, operands: [], at: nil)
    let (values, type) = try unified([a, b], [nil, nil], "JOIN/USING", at: nil)
    var column = kind == .right ? rightColumn : leftColumn
    for side in [leftColumn, rightColumn] {
      context.authorize(reading: side)
      context.names?.note(read: side)
    }
    if kind == .full || column.type != type { column.origin = ScopeColumn.Origin() }
    (column.type, column.domain) = (type, .common([leftColumn.domain, rightColumn.domain]))
    column.value =
      switch kind {
      case .inner, .left: values[0]
      case .right: values[1]
      case .full: .coalesce(values, type)
      }
    return (equality, column)
  }
}

extension JoinLeaf {
  package init(_ source: RowSource, _ scope: Scope, lateral: [OuterValue] = []) {
    self.init(
      offset: scope.offset, types: scope.columns.map(\.type), name: scope.name, source: source, lateral: lateral)
  }
}

extension FromSyntax {
  fileprivate var isJoin: Bool { if case .join = self { true } else { false } }
}

extension Scope {
  fileprivate func optional(_ isOptional: Bool) -> Scope {
    var scope = self
    scope.isOptional = scope.isOptional || isOptional
    return scope
  }

  /// Gives the visible columns other names, from the first on.
  /// - Throws: 42P10 where there are more names than columns.
  package mutating func rename(_ aliases: [String], at location: Int?) throws(SQLError) {
    if aliases.isEmpty { return }
    let visible = aliasPositions
    guard aliases.count <= visible.count else {
      throw SQLError(
        .invalidColumnReference,
        "table \"\(name)\" has \(visible.count) columns available but \(aliases.count) columns specified", at: location)
    }
    for case (let index?, let alias) in zip(visible, aliases) { columns[index].name = alias }
  }
}

extension RowSource {
  /// The tables among its relations whose rows a primary key tells apart, and where their columns begin.
  var keyedTables: [(offset: Int, TableDescriptor)] {
    switch self {
    case .table(let table) where table.hasPrimaryKey: [(0, table)]
    case .subquery(let query) where query.securedTable != nil: query.source.keyedTables
    case .joined(let tree):
      tree.leaves.compactMap { leaf in
        leaf.source.keyedTables.first.map { (leaf.offset, $0.1) }
      }
    default: []
    }
  }
}

extension BindingContext {
  /// The columns of `NULL::table`; nil for anything else, and where domains have to test the values.
  fileprivate func columns(of row: ExpressionSyntax) throws(SQLError) -> [JSONRecords.Column]? {
    guard case .cast(.constant(.null, _), let type, _) = row, !type.isArray, let name = type.names.last,
      let table = object(RelationSyntax(schema: type.names.count > 1 ? type.names[0] : nil, name: name)), table.isTable,
      table.columns.allSatisfy({ $0.domain == nil })
    else { return nil }
    return table.columns.filter { !$0.isHidden }.map { JSONRecords.Column($0.name, $0.type) }
  }
}

extension RowSource {
  /// The rows of a query with one more column, which is never NULL; nil for any other source.
  fileprivate var withWitness: SelectPlan? {
    switch self {
    case .subquery, .common: break
    default: return nil
    }
    var query = SelectPlan(allOf: self, (types + [.boolean]).map { ResultColumn(name: "?column?", type: $0) })
    query.shape.projection[types.count] = .constant(.bool(true), .boolean)
    return query
  }
}
