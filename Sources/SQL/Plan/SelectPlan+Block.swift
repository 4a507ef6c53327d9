import Expressions
import Values

extension RowSource {
  /// Of its columns, in their places.
  package var types: [SQLType] {
    switch self {
    case .nothing: []
    case .table(let table): table.types
    case .view(let view): view.columns.map(\.type)
    case .functions(let functions, let hasOrdinality): functions.flatMap(\.types) + (hasOrdinality ? [.int8] : [])
    case .values(let rows): rows.first?.map(\.type) ?? []
    case .subquery(let plan): plan.columns.map(\.type)
    case .joined(let tree): tree.types
    case .setOperation(let operation): operation.types
    case .common(let table): table.columns.map(\.type)
    }
  }
}

extension SelectPlan {
  /// The subqueries whose values its expressions still ask for, by their places in the list.
  package var subqueriesAsked: Set<Int> {
    if subqueries.isEmpty { return [] }
    var columns = filter?.columnsUsed ?? []
    for expression in shape.inputExpressions + windows.flatMap(\.expressions) + sets.map(\.call) {
      columns.formUnion(expression.columnsUsed)
    }
    if case .joined(let tree) = source { for condition in tree.conditions { columns.formUnion(condition.columnsUsed) } }
    if case .grouped(_, _, let having, let projection) = shape {
      for expression in projection + (having.map { [$0] } ?? []) { columns.formUnion(expression.columnsUsed) }
    }
    return subqueries.asked(by: columns)
  }
}

extension [SubqueryPlan] {
  /// Those whose values are among these columns, and those that they ask themselves.
  package func asked(by columns: Set<Int>) -> Set<Int> {
    var columns = columns
    for (number, subquery) in enumerated().reversed() where columns.contains(SubqueryPlan.valueBase + number) {
      for input in subquery.inputs { columns.formUnion(input.columnsUsed) }
    }
    return Set(
      columns.filter { $0 >= SubqueryPlan.valueBase && $0 < SubqueryPlan.resultBase }.map {
        $0 - SubqueryPlan.valueBase
      })
  }

  /// What those of them read whose values the expressions need.
  package func inputs(of expressions: [Expression]) -> [Expression] {
    asked(by: Set(expressions.flatMap(\.columnsUsed))).sorted().flatMap { self[$0].inputs }
  }

  /// With what is known of them in the place of their values.
  package func putting(_ results: [Expression?]) -> [SubqueryPlan] {
    map { $0.mappingInputs { $0.putting(results) } }
  }
}

extension SelectPlan.Shape {
  package func mapped(_ map: (Expression) -> Expression) -> SelectPlan.Shape {
    switch self {
    case .plain(let projection): return .plain(projection.map(map))
    case .grouped(let keys, let aggregates, let having, let projection):
      let aggregates = aggregates.map { $0.mapped(map) }
      return .grouped(
        by: keys.map(map), aggregates: aggregates, having: having.map(map), projection: projection.map(map))
    }
  }

  /// What is computed over the source's rows.
  package var inputExpressions: [Expression] {
    switch self {
    case .plain(let projection): projection
    case .grouped(let keys, let aggregates, _, _):
      keys + aggregates.flatMap { $0.arguments + ($0.filter.map { [$0] } ?? []) + $0.order.map(\.key) }
    }
  }
}

extension SelectPlan {
  /// The same query with what is known of its subqueries in the place of their values.
  package func putting(_ results: [Expression?]) -> SelectPlan {
    var plan = self
    func put(_ expression: Expression) -> Expression { expression.putting(results) }
    plan.filter = filter.map(put)
    plan.shape = shape.mapped(put)
    plan.windows = windows.map { $0.mapped(put) }
    plan.sets = sets.map { $0.mapped(put) }
    (plan.limit, plan.offset) = (limit.map(put), offset.map(put))
    switch source {
    case .joined(let tree): plan.source = .joined(tree.mapped(put))
    case .values(let rows): plan.source = .values(rows.map { $0.map(put) })
    case .functions(var functions, let hasOrdinality):
      for index in functions.indices { functions[index].call = put(functions[index].call) }
      plan.source = .functions(functions, hasOrdinality: hasOrdinality)
    default: break
    }
    plan.subqueries = subqueries.putting(results)
    return plan
  }
}

extension SelectPlan.Shape {
  /// The output columns, with those that are only there to sort by.
  package var projection: [Expression] {
    get {
      switch self {
      case .plain(let projection), .grouped(_, _, _, let projection): projection
      }
    }
    set {
      switch self {
      case .plain: self = .plain(newValue)
      case .grouped(let keys, let aggregates, let having, _):
        self = .grouped(by: keys, aggregates: aggregates, having: having, projection: newValue)
      }
    }
  }
}
