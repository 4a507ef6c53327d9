import Expressions
import Schema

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
  package var isVolatile: Bool { contains(where: \.isVolatile) || callsVolatile }

  private var callsVolatile: Bool {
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
    case .nothing, .view, .table, .index, .indexOnly, .functions, .values: false
    case .subquery(let query): query.source.mayBeEndless
    case .joined(let tree): tree.leaves.contains(where: \.query.source.mayBeEndless)
    case .setOperation(let operation): operation.branches.contains(where: \.source.mayBeEndless)
    case .common(let table): table.mayBeEndless
    }
  }

  fileprivate func contains(where test: (Expression) -> Bool) -> Bool {
    switch self {
    case .nothing, .view: false
    case .table(_, let keys): keys.expressions.contains { $0.contains(where: test) }
    case .index(let path): path.contains(where: test)
    case .indexOnly(let path, let instead): path.contains(where: test) || instead.contains(where: test)
    case .functions(let functions, _): functions.contains { $0.call.contains(where: test) }
    case .values(let rows): rows.contains { $0.contains { $0.contains(where: test) } }
    case .subquery(let query): query.contains(where: test)
    case .joined(let tree): tree.contains(where: test)
    case .setOperation(let operation): operation.branches.contains { $0.contains(where: test) }
    case .common(let table): table.queries.contains { $0.contains(where: test) }
    }
  }
}

extension IndexPath {
  fileprivate func contains(where test: (Expression) -> Bool) -> Bool {
    keys.expressions.contains { $0.contains(where: test) } || entryFilter?.contains(where: test) ?? false
      || termCondition?.contains(where: test) ?? false
  }
}

extension JoinTree {
  fileprivate func contains(where test: (Expression) -> Bool) -> Bool {
    switch self {
    case .leaf(let leaf):
      leaf.query.contains(where: test) || leaf.lateral.contains { $0.value.contains(where: test) }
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
