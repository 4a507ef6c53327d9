import Expressions
import Plan
import Values

extension TreeBuilder {
  /// A query with `FOR UPDATE` or its kin: a search, the locks, and then the limit.
  func lockedRows(of given: SelectPlan) -> Rows {
    var block = Block(given)
    let query = GuardingSubqueries(planning).apply(toLocking: withFixedSubqueries(in: &block))
    var locks = query.joinLocks
    if let locking = query.locking, case .table(let table) = query.source {
      locks.append(JoinLock(table: table, offset: 0, locking: locking))
    }
    let recheck = RowRecheck(query, locks: locks)
    locks = recheck.locks
    let leftOut = leftOut(of: query, recheck)
    let allowsTablets = query.joinLocks.isEmpty && leftOut == .nothing && planning.context.optimizes
    var search = rows(of: recheck.search(sortedBy: query.sort, leavingOut: leftOut), isLocked: allowsTablets)
    search = withOwnColumns(search)
    let ids = search.output.compactMap(planning.column).map(\.id)
    let parameters = recheck.columnsRead.map { _ in (now: planning.newParameter(), asFound: planning.newParameter()) }
    for place in locks.indices { locks[place].offset = recheck.columnsRead.firstIndex(of: locks[place].offset) ?? 0 }
    var plan = LockPlan(
      locks, output: Array(ids.prefix(recheck.outputCount)),
      source: zip(ids.dropFirst(recheck.outputCount), parameters).map { ($0, $1.now, $1.asFound) })
    plan.leftOut = leftOut
    plan.hasOrder = !query.sort.isEmpty
    plan.hasEffectsBehindSort = query.hasEffectsBehindSort
    plan.allowsTablets = allowsTablets
    let rechecks = (leftOut == .output ? [false, true] : [false]).map { isTested in
      let mark = initValues.count
      let row = recheck.query(over: parameters, isTested: isTested)
      let guarded = GuardingSubqueries(planning).apply(toLocking: row, isRecheck: true)
      return placingInitValues(from: mark, over: rows(of: guarded)) { _ in true }
    }
    let locked = Relation(.lock(plan, rechecked: rechecks.map(\.output)), [search.relation] + rechecks.map(\.relation))
    let order = query.sort.map { SortKey(column: ids[$0.column], descending: $0.descending, nullsFirst: $0.nullsFirst) }
    return Rows(
      relation: limited(locked, as: block, by: order), output: Array(search.output.prefix(query.visibleCount)))
  }

  /// The query in which the search and each recheck share one run of a subquery that is the same for all rows.
  private func withFixedSubqueries(in block: inout Block) -> SelectPlan {
    let given = block.query
    guard !given.subqueries.isEmpty else { return given }
    // Any value stands for a row's column here.
    block.row = given.source.types.map { .column(0, $0) }
    addFirstValues(of: given.subqueries.indices, to: &block)
    var conditions = given.filter?.conjuncts ?? []
    if case .joined(let tree) = given.source { conditions += tree.conditions }
    fixSubqueries(of: conditions, in: &block)
    var query = given.putting(given.subqueries.indices.map { block.values[.subquery($0)] })
    for number in query.subqueriesAsked { query.subqueries[number].keepRowsIfVolatile() }
    return query
  }

  private func leftOut(of query: SelectPlan, _ recheck: RowRecheck) -> LockPlan.LeftOut {
    if query.hasEffectsInOutputOnly { return .outputAndConditionsWithEffects }
    if recheck.hasConditionWithEffects, !recheck.guardsJoinByEffects, query.limit != nil || depth > 1,
      query.sort.isEmpty
        || needsNoSort(recheck.search(sortedBy: query.sort, leavingOut: .outputAndConditionsWithEffects))
    {
      return .outputAndConditionsWithEffects
    }
    // PostgreSQL, too, tests all rows where it has to sort them.
    return !query.sort.isEmpty && query.hasEffectsBehindSort ? .output : .nothing
  }

  /// Whether keys give a query its first row.
  private func needsNoSort(_ query: SelectPlan) -> Bool {
    let mark = initValues.count
    defer { initValues.removeLast(initValues.count - mark) }
    let sorted = FilterPushdown(planning).push([], into: rows(of: query).relation, everywhere: true)
    guard case .sort(let keys) = sorted.operation else { return false }
    let goal = Goal(columns: [], order: keys.map { OrderKey($0, in: sorted) }, share: 0)
    return Search(planning).path(sorted.input, goal)?.sortedCount == keys.count
  }

  /// The same rows, in which no two output values are one column.
  private func withOwnColumns(_ given: Rows) -> Rows {
    var seen: Set<Int> = []
    var computed: [Relation.Computed] = []
    let output = given.output.map { value -> Expression in
      if let column = planning.column(value), seen.insert(column.id).inserted { return value }
      computed.append(.init(column: planning.newColumn(for: value), value: value))
      return computed[computed.count - 1].column.value
    }
    // The tablets can lock the rows of a scan that computes all of them.
    guard case .sort = given.relation.operation else {
      return Rows(relation: given.relation.computing(computed), output: output)
    }
    return Rows(relation: given.relation.over(given.relation.input.computing(computed)), output: output)
  }
}

extension BoundSubquery {
  /// Has all trees that read this subquery share one run of it, where a second one could give other rows.
  mutating func keepRowsIfVolatile() {
    guard !isCorrelated, !isCall, query.isVolatile || query.innermostLocking != nil else { return }
    if case .exists = kind, query.limit == nil { query.limit = .constant(.int8(1), .int8) }
    query = query.keptForStatement
  }
}
