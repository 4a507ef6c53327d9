import Expressions
import Plan
import Syntax
import Values

/// `WITH RECURSIVE` (PostgreSQL manual, 7.8.2).
extension StatementBinder {
  mutating func bindRecursion(_ syntax: CommonTableSyntax, _ query: SelectSyntax) throws(SQLError) -> CommonTable {
    let (start, step, isAll) = try syntax.terms(of: query)
    let around = context.commonTables
    defer { context.commonTables = around }
    try bindWith(query.with)
    let first = try bindSelect(start)
    var scope = try Self.scope(named: syntax.name, syntax.columnAliases, over: first)
    for place in scope.columns.indices { scope.columns[place].shown = nil }
    let working = CommonTable(name: syntax.name, columns: scope.columns, rows: .working, isMaterialized: true)
    context.commonTables[syntax.name] = working
    let types = first.columns.map(\.type.unmodified)
    var next = try bindSelect(step, literals: types)
    guard working.references <= 1 else { throw syntax.invalid("must not read itself more than once") }
    if case .grouped(_, let aggregates, _, _) = next.shape, !aggregates.isEmpty,
      step.from.contains(where: { $0.reads(syntax.name, inSubqueries: false) })
    {
      throw syntax.invalid("must not have aggregate functions in its recursive term")
    }
    guard next.visibleCount == first.visibleCount else { throw Self.differentWidths("UNION") }
    for (index, (type, column)) in zip(types, next.columns).enumerated() {
      let overall = try FunctionCatalog.commonType(of: [type, column.type.unmodified], context: "UNION")
      if overall.kind == type.kind { continue }
      throw SQLError(
        .datatypeMismatch,
        "recursive query \"\(syntax.name)\" column \(index + 1) has type \(TypeCatalog.format(type)) in non-recursive "
          + "term but type \(TypeCatalog.format(overall)) overall",
        hint: "Cast the output of the non-recursive term to the correct type.", at: syntax.location)
    }
    next = try next.converted(to: types, binder(clause: "UNION"))
    return CommonTable(
      name: syntax.name, columns: scope.columns,
      rows: .recursion(first: first, next: next, working: working, isAll: isAll), isMaterialized: true,
      isCorrelated: !parameters.outerReferences.isEmpty || [first, next].contains { $0.reads(varyingOf: around) })
  }
}

extension CommonTableSyntax {
  /// Takes a recursive query apart: `start UNION [ALL] step`.
  fileprivate func terms(of query: SelectSyntax) throws(SQLError) -> (
    start: SelectSyntax, step: SelectSyntax, isAll: Bool
  ) {
    guard var operation = query.setOperation, operation.kind == .union, let step = operation.branches.popLast(),
      !operation.branches.contains(where: { $0.reads(name) })
    else { throw invalid("does not have the form non-recursive-term UNION [ALL] recursive-term") }
    if !query.orderBy.isEmpty || query.limit != nil || query.offset != nil {
      let clause = !query.orderBy.isEmpty ? "ORDER BY" : query.limit != nil ? "LIMIT" : "OFFSET"
      throw .unsupported("\(clause) in a recursive query", at: location)
    }
    if let clause = query.locking.first {
      throw .unsupported("\(clause.strength.clause) in a recursive query", at: location)
    }
    if step.from.contains(where: { $0.readsOnNullableSide(name) }) {
      throw invalid("must not read itself on the nullable side of an outer join")
    }
    if step.expressions.contains(where: { $0.reads(name) }) { throw invalid("must not read itself within a subquery") }
    let start = operation.branches.count == 1 ? operation.branches[0] : SelectSyntax(setOperation: operation)
    return (start, step, operation.isAll)
  }

  fileprivate func invalid(_ reason: String) -> SQLError {
    SQLError("42P19", "recursive query \"\(name)\" \(reason)", at: location)
  }
}

extension WithSyntax {
  /// Each table behind those that it reads: with RECURSIVE, a table may read one that is written after it.
  func tablesInOrder() throws(SQLError) -> [CommonTableSyntax] {
    guard isRecursive else { return tables }
    var (ordered, left): ([CommonTableSyntax], [CommonTableSyntax]) = ([], tables)
    while !left.isEmpty {
      let ready = left.firstIndex { table in
        !left.contains { $0.name != table.name && (table.query ?? table.change?.asQuery)?.reads($0.name) == true }
      }
      guard let ready else { throw .unsupported("mutual recursion between WITH items", at: location) }
      ordered.append(left.remove(at: ready))
    }
    return ordered
  }
}

extension SelectSyntax {
  /// Whether its FROM, or that of a query in it, reads a relation of this name.
  package func reads(_ name: String) -> Bool {
    if with?.tables.contains(where: { $0.name == name }) ?? false { return false }
    return from.contains { $0.reads(name) } || (setOperation?.branches.contains { $0.reads(name) } ?? false)
      || (with?.tables.contains { $0.query?.reads(name) ?? false } ?? false) || expressions.contains { $0.reads(name) }
  }

  /// Those outside of FROM.
  fileprivate var expressions: [ExpressionSyntax] {
    let keys = (orderBy + windows.flatMap(\.1.order)).map(\.expression) + windows.flatMap(\.1.partition)
    let lists = [items.map(\.value), [filter, having, limit, offset].compactMap(\.self), groupBy, distinctOn, keys]
    return (lists + values).flatMap(\.self)
  }
}

extension ExpressionSyntax {
  fileprivate func reads(_ name: String) -> Bool {
    if case .subquery(let subquery) = self, subquery.query.reads(name) { return true }
    return parts.contains { $0.reads(name) }
  }
}

extension StatementSyntax {
  /// A query that reads the same relations as this change.
  fileprivate var asQuery: SelectSyntax? {
    switch self {
    case .insert(let insert): insert.source
    case .update(let update):
      SelectSyntax(items: update.assignments + update.returning, from: update.from, filter: update.filter)
    case .delete(let delete): SelectSyntax(items: delete.returning, from: delete.using, filter: delete.filter)
    default: nil
    }
  }
}

extension FromSyntax {
  fileprivate func reads(_ name: String, inSubqueries: Bool = true) -> Bool {
    switch self {
    case .relation(let relation): relation.schema == nil && relation.name == name
    case .subquery(let select, _, _, _): inSubqueries && select.reads(name)
    case .join(let join):
      [join.left, join.right].contains { $0.reads(name, inSubqueries: inSubqueries) }
        || inSubqueries && join.condition?.reads(name) == true
    case .functions(let calls, _, _, _): inSubqueries && calls.contains { $0.reads(name) }
    case .unsupported: false
    }
  }

  fileprivate func readsOnNullableSide(_ name: String) -> Bool {
    guard case .join(let join) = self else { return false }
    return switch join.kind {
    case .inner: join.left.readsOnNullableSide(name) || join.right.readsOnNullableSide(name)
    case .left: join.left.readsOnNullableSide(name) || join.right.reads(name)
    case .right: join.left.reads(name) || join.right.readsOnNullableSide(name)
    case .full: reads(name)
    }
  }
}
