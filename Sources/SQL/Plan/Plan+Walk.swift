import Expressions
import Schema
import Values

extension SelectPlan {
  /// Whether it, or a query below it, passes a test. A table of WITH is tested once, however many places read it.
  package func containsQuery(where test: (SelectPlan) -> Bool) -> Bool {
    var seen: Set<ObjectIdentifier> = []
    func visit(_ query: SelectPlan) -> Bool {
      query.containsQuery(where: test) {
        seen.insert(ObjectIdentifier($0)).inserted && $0.queries.contains(where: visit)
      }
    }
    return visit(self)
  }

  /// - Parameter ofTable: the answer for a table of WITH.
  private func containsQuery(where test: (SelectPlan) -> Bool, ofTable: (CommonTable) -> Bool) -> Bool {
    func visit(_ query: SelectPlan) -> Bool { query.containsQuery(where: test, ofTable: ofTable) }
    if test(self) { return true }
    let isInSource =
      if case .common(let table) = source { ofTable(table) } else { source.queries.contains(where: visit) }
    return isInSource || subqueries.contains { visit($0.query) }
  }

  /// Itself, and the queries below it.
  package var allQueries: [SelectPlan] {
    var all: [SelectPlan] = []
    _ = containsQuery { query in
      all.append(query)
      return false
    }
    return all
  }

  /// The tables that it and the queries below it name.
  package var tables: [TableDescriptor] {
    allQueries.compactMap { if case .table(let table) = $0.source { table } else { nil } }
  }

  /// Whether it reads this table of WITH, itself or by a query below it.
  package func reads(_ table: CommonTable) -> Bool {
    containsQuery { if case .common(let own) = $0.source { own === table } else { false } }
  }

  package var readsTable: Bool { containsQuery(where: \.source.isTable, ofTable: \.traits.readsTable) }

  /// Whether it may yield other rows when it runs again on the same data.
  package var isVolatile: Bool {
    containsQuery(
      where: { $0.hasVolatileExpression || $0.subqueries.contains(where: \.isOrderedCall) },
      ofTable: \.traits.isVolatile)
  }

  package var hasOrderedCalls: Bool {
    containsQuery(where: { $0.subqueries.contains(where: \.isOrderedCall) }, ofTable: \.traits.hasOrderedCalls)
  }

  /// Whether it calls a function of the session that may change something.
  package var callsVolatile: Bool {
    containsQuery(where: { $0.subqueries.contains { $0.isCall && $0.hasEffects } }, ofTable: \.traits.callsVolatile)
  }

  /// The locks that it takes, or that a query below it takes.
  package var innermostLocking: RowLocking? {
    var found: RowLocking?
    _ = containsQuery { query in
      found = query.locking ?? query.joinLocks.first?.locking
      return found != nil
    } ofTable: { table in
      found = table.traits.locking
      return found != nil
    }
    return found
  }

  private var hasVolatileExpression: Bool {
    (ownExpressions + source.expressions + subqueries.flatMap(\.inputs)).contains(where: \.isVolatile)
  }

  package var ownExpressions: [Expression] {
    var all = shape.inputExpressions + windows.flatMap(\.expressions) + sets.map(\.call)
    if case .grouped(_, _, let having, let projection) = shape { all += projection + (having.map { [$0] } ?? []) }
    return all + [filter, limit, offset].compactMap { $0 }
  }
}

extension SubqueryPlan {
  /// What is asked of its rows.
  package var comparison: Expression? { if case .quantified(let comparison, _) = kind { comparison } else { nil } }
}

extension RowSource {
  /// Whether its rows come from a recursion.
  package var mayBeEndless: Bool {
    switch self {
    case .nothing, .view, .table, .functions, .values: false
    case .subquery(let query): query.source.mayBeEndless
    case .joined(let tree): tree.leaves.contains(where: \.source.mayBeEndless)
    case .setOperation(let operation): operation.branches.contains(where: \.source.mayBeEndless)
    case .common(let table): table.mayBeEndless
    }
  }

  /// What it computes itself, beside its queries.
  fileprivate var expressions: [Expression] {
    switch self {
    case .nothing, .view, .table, .subquery, .setOperation, .common: []
    case .functions(let functions, _): functions.map(\.call)
    case .values(let rows): Array(rows.joined())
    case .joined(let tree): tree.conditions + tree.leaves.flatMap(\.lateral).map(\.value)
    }
  }
}

extension CommonTable {
  /// What its readers ask of its queries. In a chain of tables, each would otherwise walk all the earlier ones.
  struct Traits {
    let readsTable: Bool
    let isVolatile: Bool
    let hasOrderedCalls: Bool
    let callsVolatile: Bool
    let locking: RowLocking?

    init(of queries: [SelectPlan]) {
      readsTable = queries.contains(where: \.readsTable)
      isVolatile = queries.contains(where: \.isVolatile)
      hasOrderedCalls = queries.contains(where: \.hasOrderedCalls)
      callsVolatile = queries.contains(where: \.callsVolatile)
      locking = queries.lazy.compactMap(\.innermostLocking).first
    }
  }
}

extension KeyPlan {
  /// All that it takes values from.
  package var expressions: [Expression] {
    var all = (lower + upper).map(\.value) + rowBounds.flatMap(\.values) + alternatives.flatMap(\.expressions)
    for candidate in candidates {
      switch candidate {
      case .values(let values): all += values
      case .elements(let array): all.append(array)
      case .null: break
      case .span(let span): all += (span.lower + span.upper).map(\.value)
      }
    }
    return all
  }
}

extension AggregateCall {
  package func mapped(_ map: (Expression) -> Expression) -> AggregateCall {
    var call = self
    (call.arguments, call.filter) = (arguments.map(map), filter.map(map))
    for place in order.indices { call.order[place].key = map(order[place].key) }
    return call
  }
}
