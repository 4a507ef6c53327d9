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
    var readers = shape.inputExpressions + windows.flatMap(\.expressions) + sets.map(\.call)
    if let filter { readers.append(filter) }
    if case .joined(let tree) = source { readers += tree.conditions }
    if case .grouped(_, _, let having, let projection) = shape { readers += projection + (having.map { [$0] } ?? []) }
    return subqueries.asked(by: readers)
  }
}

extension Array {
  /// Those whose values the expressions read, and those that they ask themselves.
  package func asked<Query>(by expressions: [Expression]) -> Set<Int> where Element == SubqueryPlan<Query> {
    var numbers = Set(expressions.flatMap(\.subqueriesUsed))
    for (number, subquery) in enumerated().reversed() where numbers.contains(number) {
      for input in subquery.inputs { numbers.formUnion(input.subqueriesUsed) }
    }
    return numbers
  }

  /// What those of them read whose values the expressions need.
  package func inputs<Query>(of expressions: [Expression]) -> [Expression] where Element == SubqueryPlan<Query> {
    asked(by: expressions).sorted().flatMap { self[$0].inputs }
  }

  /// With what is known of them in the place of their values.
  package func putting<Query>(_ results: [Expression?]) -> Self where Element == SubqueryPlan<Query> {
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
