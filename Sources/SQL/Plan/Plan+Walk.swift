import Expressions
import Schema
import Values

extension SelectPlan {
  /// Whether any expression of the query, or of a query below it, satisfies a condition.
  package func contains(where test: (Expression) -> Bool) -> Bool {
    ownExpressions.contains { $0.contains(where: test) } || source.contains(where: test)
      || subqueries.contains { subquery in
        subquery.inputs.contains { $0.contains(where: test) }
          || subquery.query.contains(where: test)
      }
  }

  /// Whether it reads this table of WITH, itself or by a query below it.
  package func reads(_ table: CommonTable) -> Bool {
    if case .common(let own) = source, own === table { return true }
    return inner.contains { $0.reads(table) }
  }

  /// Whether it may yield other rows when it runs again on the same data.
  package var isVolatile: Bool { contains(where: \.isVolatile) || hasOrderedCalls }

  package var hasOrderedCalls: Bool {
    subqueries.contains(where: \.isOrderedCall) || inner.contains(where: \.hasOrderedCalls)
  }

  /// Whether it calls a function of the session that may change something.
  package var callsVolatile: Bool {
    subqueries.contains { if case .call(let source) = $0.kind { source.isVolatile } else { false } }
      || inner.contains(where: \.callsVolatile)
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

  fileprivate func contains(where test: (Expression) -> Bool) -> Bool {
    switch self {
    case .nothing, .view, .table: false
    case .functions(let functions, _): functions.contains { $0.call.contains(where: test) }
    case .values(let rows): rows.contains { $0.contains { $0.contains(where: test) } }
    case .subquery(let query): query.contains(where: test)
    case .joined(let tree): tree.contains(where: test)
    case .setOperation(let operation): operation.branches.contains { $0.contains(where: test) }
    case .common(let table): table.queries.contains { $0.contains(where: test) }
    }
  }
}

extension JoinTree {
  fileprivate func contains(where test: (Expression) -> Bool) -> Bool {
    switch self {
    case .leaf(let leaf):
      leaf.source.contains(where: test) || leaf.lateral.contains { $0.value.contains(where: test) }
    case .join(let join):
      join.conditions.contains { $0.contains(where: test) } || join.left.contains(where: test)
        || join.right.contains(where: test)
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
