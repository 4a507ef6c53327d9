import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// In PostgreSQL a volatile function sees the rows that its statement has written so far. That takes a request for each row, so only
/// statements with a function that can read their table go row by row.
extension BindingContext {
  func readsEarlierRows(_ plan: JoinedWritePlan) -> Bool {
    plan.table.isStored && !plan.isShared && routineUse.isNoted
      && catalog.mayRead(plan.table, from: plan.query.subqueries.functions(at: plan.query.lateCalls))
  }

  func readsEarlierRows(_ plan: InsertPlan) -> Bool {
    guard routineUse.isNoted || plan.table.hasRoutineDefaults, plan.table.isStored,
      let late = plan.subqueries.lateCalls()
    else { return false }
    var functions = plan.subqueries.functions(at: late)
    switch plan.source {
    case .values(let rows):
      guard rows.count > 1 else { return false }
      functions += volatileFunctions(of: rows.joined())
    case .query(let query, let sources):
      functions += query.subqueries.functions(at: query.lateCalls) + volatileFunctions(of: sources)
    }
    return catalog.mayRead(plan.table, from: functions)
  }

  /// The same for `COPY`.
  package func readEarlierRows(_ sources: [ColumnSource], of table: TableDescriptor) -> Bool {
    catalog.mayRead(table, from: volatileFunctions(of: sources))
  }

  /// The error for a change of a second row, where a volatile function would have to see the first, and cannot.
  /// - Parameter isWhole: false where other parts of the statement change the table between its rows.
  func secondRowRefusal(of body: StatementPlan.Body, returning: ReturnedQuery? = nil, isWhole: Bool = true) -> SQLError?
  {
    if let refusal = volatileReads.refusal(of: body, in: catalog) { return refusal }
    var (table, functions): (TableDescriptor, [TableID])
    switch body {
    case .insert(let plan) where routineUse.isNoted || plan.table.hasRoutineDefaults:
      let isServed = plan.isRowByRow && isWhole
      (table, functions) = (plan.table, isServed ? [] : plan.subqueries.functions(at: plan.subqueries.indices))
      switch plan.source {
      case .values(let rows): if rows.count < 2 { return nil }
      case .query(let query, let sources):
        functions += query.functionsBetweenRows(besides: isServed ? query.lateCalls : [])
        if !isServed { functions += volatileFunctions(of: sources) }
      }
    case .joinedWrite(let plan) where routineUse.isNoted:
      let late = plan.isRowByRow && isWhole ? plan.query.lateCalls : []
      (table, functions) = (plan.table, plan.query.functionsBetweenRows(besides: late))
    case .update(let plan) where returning != nil: (table, functions) = (plan.table, [])
    case .delete(let plan) where returning != nil: (table, functions) = (plan.table, [])
    default: return nil
    }
    functions += returning?.query.functionsBetweenRows() ?? []
    guard table.isStored, let reader = functions.first(where: { catalog.mayRead(table, from: [$0]) }) else {
      return nil
    }
    return .readsOwnChanges(catalog.tables[reader]?.function?.name ?? "", table.name)
  }

  /// Those that defaults call.
  private func volatileFunctions(of sources: some Sequence<ColumnSource>) -> [TableID] {
    var all: Set<TableID> = []
    for source in sources {
      switch source {
      case .value(let value), .numbered(let value, _): if value.callsRoutine { all.formUnion(value.recordedFunctions) }
      case .sequence, .generated, .rowID: continue
      }
    }
    return all.filter { catalog.tables[$0]?.function?.volatility == .volatile }.sorted()
  }
}

extension CatalogSnapshot {
  /// Whether the functions name a table, also by way of views and other functions, or have dynamic SQL.
  package func mayRead(_ table: TableDescriptor, from functions: [TableID]) -> Bool {
    var (left, seen) = (functions, Set(functions))
    while let id = left.popLast() {
      guard let object = tables[id] else { continue }
      if id == table.id || object.partition?.table == table.id { return true }
      var named = object.dependencies.map(\.relation)
      if let body = object.function?.body {
        let bytes = Array(body.utf8)
        let words = TextSet(
          Lexer.tokens(of: bytes).filter { $0.kind == .word || $0.kind == .quotedName }.flatMap { token in
            SQLText.names(in: String(decoding: bytes[token.start..<token.end], as: UTF8.self), separator: ".") ?? []
          })
        if words.contains("execute") { return true }
        named += tables.values.filter { words.contains($0.function?.name ?? $0.name) }.map(\.id)
      }
      left += named.filter { seen.insert($0).inserted }
    }
    return false
  }
}

extension [SubqueryPlan] {
  /// The volatile functions of users that some of them call.
  fileprivate func functions(at places: some Sequence<Int>) -> [TableID] {
    places.sorted().compactMap { self[$0].isVolatileCall ? self[$0].routineCall?.id : nil }
  }
}

extension SelectPlan {
  /// A call that the query around it has taken over stays in the list.
  private func isRead(_ subquery: Int) -> Bool {
    contains { if case .column(SubqueryPlan.valueBase + subquery, _) = $0 { true } else { false } }
  }

  /// The volatile functions that PostgreSQL may call between two rows that it yields. What a sort or a grouping reads comes before
  /// the first row. Policies are left out: they are meant to say the same for all rows of a statement.
  /// - Parameter isRepeated: whether it runs for each row of a query around it.
  fileprivate func functionsBetweenRows(besides served: Set<Int> = [], isRepeated: Bool = false) -> [TableID] {
    if securedTable != nil || isDistinct && !isRepeated { return [] }
    var waits = !isRepeated && (!sort.isEmpty || !windows.isEmpty)
    if case .grouped = shape { waits = !isRepeated }
    let later = shape.projection.indices.filter { place in !sort.contains { $0.column == place } }
    let asked =
      waits ? subqueries.asked(by: Set(later.flatMap { shape.projection[$0].columnsUsed })) : Set(subqueries.indices)
    var hasRows = !sets.isEmpty
    if case .nothing = source {} else { hasRows = true }
    let repeated = asked.subtracting(served).filter(isRead).filter {
      isRepeated || hasRows && !subqueries[$0].runsFirst
    }
    var all = subqueries.functions(at: repeated)
    for number in repeated.sorted() where isRepeated || subqueries[number].isCorrelated {
      all += subqueries[number].query.functionsBetweenRows(isRepeated: true)
    }
    if waits { return all }
    guard case .joined(let tree) = source else {
      return all + source.queries.flatMap { $0.functionsBetweenRows(isRepeated: isRepeated) }
    }
    return all + tree.leaves.flatMap { $0.query.functionsBetweenRows(isRepeated: isRepeated || !$0.lateral.isEmpty) }
  }
}
