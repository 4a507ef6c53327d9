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

extension PlanNode {
  /// The same tree with other `expressions` in each node. What the gateway computes in batches stays as it is.
  package func mapped(_ map: (Expression) -> Expression) -> PlanNode {
    var node = self
    switch operation {
    case .result, .source, .relation, .block: break
    case .scan(var scan):
      if case .index(let path) = scan.access { scan.access = .index(path.mappingConditions(map)) }
      scan.filter = scan.filter.map(map)
      switch scan.output {
      case .rows(let projection): scan.output = .rows(projection.map(map))
      case .top(let projection, let keys): scan.output = .top(projection.map(map), keys)
      case .groups(let keys, let calls): scan.output = .groups(by: keys.map(map), calls.map { $0.mapped(map) })
      }
      node.operation = .scan(scan)
    case .project(let input, let filter, let output):
      node.operation = .project(input.mapped(map), filter: filter.map(map), output.map(map))
    case .group(let input, let keys, let calls):
      node.operation = .group(input.mapped(map), by: keys.map(map), calls.map { $0.mapped(map) })
    case .sort(let input, let keys): node.operation = .sort(input.mapped(map), keys)
    case .unique(let input, let columns): node.operation = .unique(input.mapped(map), columns)
    case .limit(let input, let limit): node.operation = .limit(input.mapped(map), limit)
    case .append(let branches): node.operation = .append(branches.map { $0.mapped(map) })
    case .join(let left, var join):
      join.eachRow = join.eachRow?.mapped(map)
      node.operation = .join(left.mapped(map), join)
    case .subplan(let input, var subplan):
      (subplan.eachRow, subplan.condition) = (subplan.eachRow.mapped(map), subplan.condition.map(map))
      if case .quantified(let test, let isAll) = subplan.value { subplan.value = .quantified(map(test), isAll: isAll) }
      node.operation = .subplan(input.mapped(map), subplan)
    case .initPlan(var first, let body):
      first.query = first.query.mapped(map)
      node.operation = .initPlan(first, body: body.mapped(map))
    }
    return node
  }
}

extension InnerPlan {
  fileprivate func mapped(_ map: (Expression) -> Expression) -> InnerPlan {
    InnerPlan(plan.mapped(map), parameters.map { OuterValue(parameter: $0.parameter, value: map($0.value)) })
  }
}

extension IndexPath {
  fileprivate func mappingConditions(_ map: (Expression) -> Expression) -> IndexPath {
    var path = self
    (path.entryFilter, path.termCondition) = (entryFilter.map(map), termCondition.map(map))
    for place in others.indices {
      if case .index(let other) = others[place] { path.others[place] = .index(other.mappingConditions(map)) }
    }
    return path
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
