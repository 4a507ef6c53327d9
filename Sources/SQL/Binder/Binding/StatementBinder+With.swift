import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// Brings the tables of WITH into reach of the query behind it. Each query and each change calls this first.
  mutating func bindWith(_ with: WithSyntax?) throws(SQLError) {
    let isOutermost = exchange(&isNextOutermost, with: false)
    guard let with else { return }
    if with.tables.contains(where: { $0.change != nil }) {
      // A change within another one would replace the table and the views by which that one is checked.
      guard isOutermost else { throw .nestedChange(at: with.location) }
      context.isWriting = true
    }
    var names: TextSet = []
    for syntax in try with.tablesInOrder() {
      guard names.insert(syntax.name) else {
        throw SQLError(
          SQLState(code: "42712"), "WITH query name \"\(syntax.name)\" specified more than once", at: syntax.location)
      }
      let depth = context.depth
      let table = try depth.measuring { () throws(SQLError) in try bindTable(syntax, isRecursive: with.isRecursive) }
      context.commonTables[syntax.name] = table
    }
  }

  private mutating func bindTable(_ syntax: CommonTableSyntax, isRecursive: Bool) throws(SQLError) -> CommonTable {
    guard let query = syntax.query else { return try bindChange(syntax) }
    if isRecursive, query.reads(syntax.name) { return try bindRecursion(syntax, query) }
    let plan = try bindSelect(query)
    let scope = try Self.scope(named: syntax.name, syntax.columnAliases, over: plan)
    return CommonTable(
      name: syntax.name, columns: scope.columns, rows: .query(plan), isMaterialized: syntax.isMaterialized,
      isCorrelated: !parameters.outerReferences.isEmpty || plan.reads(varyingOf: context.commonTables))
  }

  /// A table of WITH that changes data, and has the rows that it returns.
  private mutating func bindChange(_ syntax: CommonTableSyntax) throws(SQLError) -> CommonTable {
    guard outer.isEmpty, let statement = syntax.change else { throw .nestedChange(at: syntax.location) }
    if case .merge = statement, context.dialect < .postgres18 {
      throw SQLError(.featureNotSupported, "MERGE not supported in WITH query")
    }
    let around = subqueries
    let (body, columns) = try bindChange(statement)
    subqueries = around
    var scope = Scope(name: syntax.name, columns: (columns ?? []).map(ScopeColumn.init))
    try scope.rename(syntax.columnAliases, at: syntax.location)
    let table = CommonTable(
      name: syntax.name, columns: scope.columns, rows: .change(body), isMaterialized: true)
    changes.append(table)
    if let changed = body.changedTable { context.changedTables.insert(changed.id) }
    return addChildChanges(to: table)
  }

  static func differentWidths(_ name: String) -> SQLError {
    SQLError(.syntaxError, "each \(name) query must have the same number of columns")
  }

  // MARK: - UNION, INTERSECT, EXCEPT

  mutating func bindSetOperation(
    _ operation: SetOperationSyntax, _ syntax: SelectSyntax
  ) throws(SQLError) -> SelectPlan {
    let name = operation.kind == .union ? "UNION" : operation.kind == .intersect ? "INTERSECT" : "EXCEPT"
    if let clause = syntax.locking.first {
      throw SQLError(.featureNotSupported, "\(clause.strength.clause) is not allowed with UNION/INTERSECT/EXCEPT")
    }
    var branches: [SelectPlan] = []
    let unknown = [SQLType](repeating: .unknown, count: 1_664)
    for branch in operation.branches { branches.append(try bindSelect(branch, literals: unknown)) }
    let width = branches[0].visibleCount
    guard branches.allSatisfy({ $0.visibleCount == width }) else { throw Self.differentWidths(name) }
    var types: [SQLType] = []
    for column in 0..<width {
      // Of two queries after the other, as PostgreSQL does: two literals are texts, whatever follows.
      var type = branches[0].columns[column].type
      for branch in branches.dropFirst() {
        let (former, next) = (type, branch.columns[column].type)
        // A modifier stays where all have it.
        if next != type {
          type = try FunctionCatalog.commonType(of: [type.unmodified, next.unmodified], context: name)
        }
        if type.kind == .unknown { type = .text }
        type = type.collated(like: try FunctionCatalog.collation(among: [type, next]))
        type = try context.withCollationOfLiterals(type, among: [former, next])
      }
      if operation.kind != .union || !operation.isAll {
        try context.shapes.requireComparable(branches.map { $0.columns[column].type })
      }
      types.append(type)
    }
    if operation.kind != .union || !operation.isAll { try Self.requireEquality(types) }
    // A literal takes the type that the other queries give its column.
    for (index, branch) in operation.branches.enumerated()
    where branches[index].columns.contains(where: { $0.type.kind == .unknown }) {
      branches[index] = try bindSelect(branch, literals: types)
    }
    let domains = (0..<width).map { place in DeclaredType.common(branches.lazy.map { $0.columns[place].domain }) }
    let surrogates = (0..<width).map { place in Surrogate.common(branches.compactMap { $0.columns[place].surrogate }) }
    for index in branches.indices { branches[index] = try branches[index].converted(to: types, binder(clause: name)) }

    let names = branches[0].columns.map(\.name)
    var columns = zip(names, types).map { ResultColumn(name: $0, type: $1) }
    for place in columns.indices {
      columns[place].domain = domains[place]
      columns[place].surrogate = surrogates[place]
    }
    let scopes = Scopes([Scope(name: "*SELECT*", columns: columns.map(ScopeColumn.init))])
    let items = names.enumerated().map { position, name in
      TargetSyntax(
        name: name, value: .starColumn(scope: 0, position: position, name: name, at: nil), location: nil)
    }
    var output = types.enumerated().map { Expression.column($0.offset, $0.element) }
    var binder = self.binder(scopes, clause: "ORDER BY")
    let sort = try bindOrder(syntax.orderBy, items: items, output: &output, binder: &binder, isDistinct: false)
    guard output.dropFirst(width).allSatisfy({ if case .call(.collatedJSON, _, _) = $0 { true } else { false } }) else {
      throw SQLError(
        .featureNotSupported, "invalid UNION/INTERSECT/EXCEPT ORDER BY clause",
        detail: "Only result column names can be used, not expressions or functions.",
        hint: "Add the expression/function to every SELECT, or move the UNION into a FROM clause.",
        at: syntax.orderBy.first?.expression.location)
    }
    absorb(binder)
    return SelectPlan(
      source: .setOperation(
        SetOperationPlan(kind: operation.kind, isAll: operation.isAll, branches: branches, types: types)),
      filter: nil, shape: .plain(output), sort: sort, isDistinct: false, limit: try bindCount(syntax.limit, "LIMIT"),
      offset: try bindCount(syntax.offset, "OFFSET"), visibleCount: width, columns: columns,
      subqueries: subqueries ?? [])
  }
}

extension SelectPlan {
  /// Whether it reads one of these tables of WITH whose rows differ from run to run.
  package func reads(varyingOf tables: TextMap<CommonTable>) -> Bool {
    guard tables.values.contains(where: \.varies) else { return false }
    return containsQuery { query in
      if case .common(let table) = query.source { table.varies && tables[table.name] === table } else { false }
    }
  }

  /// The same rows with columns of these types.
  package func converted(to types: [SQLType], _ binder: ExpressionBinder) throws(SQLError) -> SelectPlan {
    func fits(_ column: ResultColumn, _ type: SQLType) -> Bool {
      let hasOrder = (try? FunctionCatalog.requireCollation(of: type.kind)) != nil
      return column.type == type && (!hasOrder || column.type.kind.hasSameOrder(as: type.kind))
    }
    if zip(columns, types).allSatisfy(fits) { return self }
    var binder = binder
    var output: [Expression] = []
    for (position, type) in types.enumerated() {
      output.append(try binder.coerce(.column(position, columns[position].type), to: type, .implicit, at: nil))
    }
    return SelectPlan(
      source: .subquery(self), filter: nil, shape: .plain(output), sort: [], isDistinct: false, limit: nil, offset: nil,
      visibleCount: types.count, columns: zip(columns, types).map { ResultColumn(name: $0.name, type: $1) })
  }
}

extension SelectSyntax {
  /// Whether its WITH changes data.
  var changesData: Bool { with?.tables.contains { $0.change != nil } ?? false }

  /// For a query that is no statement of its own.
  package func requireNoChanges() throws(SQLError) { if changesData { throw .nestedChange(at: with?.location) } }
}

extension SQLError {
  fileprivate static func nestedChange(at location: Int?) -> SQLError {
    SQLError(
      .featureNotSupported, "WITH clause containing a data-modifying statement must be at the top level", at: location)
  }
}
