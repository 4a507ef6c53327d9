import Expressions
import Plan
import Schema
import Values

/// What can be decided about a query from its plan alone.
package enum SelectPlanner {
  /// - Parameter isLate: whether the plan is for one execution, and has the values of its parameters.
  /// - Parameter parameters: typical values of those that the plan still has.
  package static func improve(
    _ plan: inout SelectPlan, in catalog: CatalogSnapshot, isLate: Bool = false, parameters: [Datum] = []
  ) {
    plan.isPlannedLate = false
    plan.inlineCommonTable(isLate: isLate)
    while case .subquery(var view) = plan.source, view.isUnplanned || view.source.isSetOperation {
      if plan.subqueries.isEmpty, view.subqueries.isEmpty, let merged = QueryMerge(view, into: plan).merged {
        plan = merged
        plan.inlineCommonTable(isLate: isLate)
        continue
      }
      guard view.isUnplanned else { break }
      view.isUnplanned = false
      // The conditions count in its choice of a way.
      if let filter = plan.filter { plan.filter = Expression.conjunction(view.taking(filter.conjuncts)) }
      if view.subqueries.isEmpty { improve(&view, in: catalog) }
      plan.source = .subquery(view)
    }
    if case .subquery(var inner) = plan.source, let filter = plan.filter {
      // As in PostgreSQL, a subquery locks only the rows that pass these conditions.
      let rest = inner.taking(filter.conjuncts, narrowsLocks: true)
      if rest.count < filter.conjuncts.count {
        plan.filter = Expression.conjunction(rest)
        if inner.subqueries.isEmpty, inner.hasNoWay { improve(&inner, in: catalog) }
        plan.source = .subquery(inner)
      }
    }
    plan.narrowBranches(in: catalog)
    // Where the gateway puts the rows together, it chooses the way to them when it knows all conditions.
    guard !plan.needsBlock, case .table(let table, _) = plan.source else { return }
    if let extremes = plan.extremeRows(of: table, in: catalog) {
      (plan.source, plan.filter) = (extremes, nil)
      return
    }
    let query = plan
    let access = AccessPlanner(table: table, catalog: catalog, parameters: parameters).access(
      for: plan.filter,
      // Only the first rows are worth a way through the rows in another order.
      isSorted: { relation, keys, translation in
        query.limit != nil && direction(query, relation, keys, translation) != nil
      },
      // Of rows that are to be locked, the entries are not enough: others wait for the rows.
      covers: { query.locking == nil && translated(query, to: $0, of: table) != nil })
    switch access {
    case .index(let path) where !path.isOneRead:
      (plan.source, plan.direction) = (.index(path), nil)
    case .table(let keys, let filter):
      plan.direction = direction(plan, table, keys, nil)
      plan.source = .table(table, keys)
      plan.filter = filter
    case .index(let path):
      let translation = IndexTranslation(path.index, of: table)
      plan.direction = direction(plan, path.relation, path.keys, translation)
      plan.source = .index(path)
      if plan.locking == nil, let covered = translated(plan, to: path.index, of: table) {
        plan.source = .indexOnly(path, instead: plan)
        plan.shape = covered
        plan.filter = path.entryFilter
      }
    }
    if !isLate, !access.isPoints,
      query.matchesKeyWithParameter(of: table) || query.hasOptionalCondition
        || !access.hasEquality && table.parametersMayChooseIndex(for: query.filter)
    {
      plan = query
      plan.isPlannedLate = true
    } else if plan.direction == nil, !access.isPoints,
      let parts = query.readingNullsApart(of: table, in: catalog) ?? query.readingTies(of: table, in: catalog)
        ?? query.readingPartitionsApart(of: table, in: catalog)
    {
      // A locking clause may still be added, and needs the table as its source.
      plan = isLate ? parts : query
      plan.isPlannedLate = !isLate
    }
  }

  /// The query's output over an index's entries; nil where they do not have all that it reads.
  private static func translated(_ plan: SelectPlan, to index: IndexDescriptor, of table: TableDescriptor) -> SelectPlan
    .Shape?
  {
    let translation = IndexTranslation(index, of: table)
    guard (plan.filter?.conjuncts ?? []).allSatisfy({ translation($0) != nil || table.index(index, guarantees: $0) })
    else { return nil }
    switch plan.shape {
    case .plain(let projection): return translation(all: projection).map { .plain($0) }
    case .grouped(let keys, let aggregates, let having, let projection):
      guard let keys = translation(all: keys) else { return nil }
      var translated: [AggregateCall] = []
      for var call in aggregates {
        guard let arguments = translation(all: call.arguments) else { return nil }
        call.arguments = arguments
        if let filter = call.filter {
          guard let filter = translation(filter) else { return nil }
          call.filter = filter
        }
        for index in call.order.indices {
          guard let key = translation(call.order[index].key) else { return nil }
          call.order[index].key = key
        }
        translated.append(call)
      }
      return .grouped(by: keys, aggregates: translated, having: having, projection: projection)
    }
  }

  /// The direction in which keys have the order asked for: the sort keys are the key columns behind those that have one value,
  /// all in their directions or all against them, with NULLs where keys put them (last ascending, first descending).
  private static func direction(
    _ plan: SelectPlan, _ relation: TableDescriptor, _ keys: KeyPlan, _ translation: IndexTranslation?
  ) -> ScanDirection? {
    guard !plan.sort.isEmpty, !plan.isDistinct, case .plain(let projection) = plan.shape else { return nil }
    var next = 0
    while next < keys.candidates.count, keys.candidates[next].isOneValue { next += 1 }
    // Hashed columns order rows by hash, unless each has one value.
    guard next >= relation.primaryKey.hashColumnCount else { return nil }
    let keyColumns = relation.primaryKey.columns
    let fixed = keyColumns.prefix(next).map(\.column)
    let repeated = plan.repeatedKeys(in: relation)
    var direction: ScanDirection?
    for key in plan.sort {
      let output = projection[key.column]
      let expression = if let translation { translation(output) } else { Optional(output) }
      guard case .column(let column, _)? = expression else { return nil }
      if fixed.contains(column) { continue }
      while next < keyColumns.count, repeated.contains(keyColumns[next].column) { next += 1 }
      guard next < keyColumns.count else { return nil }
      let keyColumn = keyColumns[next]
      let needed: ScanDirection = keyColumn.descending == key.descending ? .forward : .backward
      guard keyColumn.column == column, key.nullsFirst == key.descending || plan.excludesNulls(in: output),
        direction ?? needed == needed
      else { return nil }
      direction = needed
      next += 1
    }
    // A step backward costs more than a step forward and its share of a sort, so it pays for the first rows only.
    return direction == .backward && plan.limit == nil ? nil : direction
  }
}

extension SelectPlan {
  /// The columns of its table's primary key that the entries of an index have a second time. They add nothing to the order.
  fileprivate func repeatedKeys(in relation: TableDescriptor) -> [Int] {
    guard case .table(let table, _) = source, let index = table.index(relation: relation.id) else { return [] }
    let indexed: [Int] = index.keys.compactMap(\.column)
    return zip(index.layout(of: table).primaryKeyPositions, table.keyPositions).filter { indexed.contains($0.1) }.map {
      $0.0
    }
  }

  /// Reads a table of WITH as a query in FROM, where no other place reads it. That is known once the statement is bound.
  fileprivate mutating func inlineCommonTable(isLate: Bool) {
    guard case .common(let table) = source, case .query(let query) = table.rows, locking == nil,
      filter != nil || limit != nil, !query.isVolatile, query.innermostLocking == nil
    else { return }
    isPlannedLate = !isLate
    if isLate, table.inlined != nil { source = .subquery(query) }
  }

  /// Whether every row of its source is looked at, so that a way to fewer rows can be chosen.
  var hasNoWay: Bool {
    switch source {
    case .table(_, let keys): keys.isWhole
    case .subquery, .joined, .setOperation, .common: true
    default: false
    }
  }

  /// Takes over conditions on its output where that changes no other row: those that it can test before it groups.
  /// - Returns: the others.
  mutating func taking(_ conditions: [Expression], narrowsLocks: Bool = false) -> [Expression] {
    guard limit == nil, offset == nil, sets.isEmpty, narrowsLocks || locking == nil && joinLocks.isEmpty,
      groupingSets == nil
    else { return conditions }
    if case .indexOnly = source { return conditions }
    let output: [Expression?]
    var hasHaving = false
    switch shape {
    case .plain(let projection): output = projection
    case .grouped(let keys, _, let having, let projection):
      hasHaving = having != nil
      output = projection.map { value in
        if case .column(let place, _) = value, keys.indices.contains(place) { keys[place] } else { nil }
      }
    }
    var (own, rest): ([Expression], [Expression]) = ([], [])
    for condition in conditions {
      let used = condition.columnsUsed
      // HAVING may be what keeps a condition from failing.
      let isTaken =
        !used.isEmpty && !condition.isVolatile && (!hasHaving || condition.isLeakproof)
        && used.allSatisfy { place in
          guard output.indices.contains(place), let value = output[place], separatesRows(by: place) else {
            return false
          }
          return !value.isVolatile && value.columnsUsed.allSatisfy { $0 < SubqueryPlan.valueBase }
        }
      guard isTaken else {
        rest.append(condition)
        continue
      }
      let inner = condition.replacing { node in
        if case .column(let place, _) = node { output[place] } else { nil }
      }
      if !inner.hasOutgrown(condition), let safe = admitted(inner, asking: []) {
        own.append(safe)
      } else {
        rest.append(condition)
      }
    }
    if !own.isEmpty { filter = Expression.conjunction((filter?.conjuncts ?? []) + own) }
    return rest
  }

  /// Whether neither a window nor DISTINCT ON brings rows together that differ in an output column.
  private func separatesRows(by place: Int) -> Bool {
    let value = shape.projection[place]
    return (distinctOn.isEmpty || distinctOn.contains(place))
      && windows.allSatisfy { window in window.partition.contains { $0.isSame(as: value) } }
  }

  /// A condition of the query around it as it may join this one's; nil where it could see a row that a barrier hides.
  /// - Parameter subqueries: those that the condition reads.
  func admitted(_ condition: Expression, asking subqueries: [SubqueryPlan]) -> Expression? {
    guard isBarrier, !([condition] + subqueries.inputs(of: [condition])).allSatisfy(\.isLeakproof) else {
      return condition
    }
    guard case .table = source, case .plain = shape, !isVolatile else { return nil }
    return filter.map { condition.guarded(by: $0) } ?? condition
  }
}

extension RowSource {
  fileprivate var isSetOperation: Bool { if case .setOperation = self { true } else { false } }
}
