import Expressions
import Plan
import Planner
import Values

/// The right side of a lateral join that reads only functions, or nothing, with the queries around these merged. Its expressions read a
/// pair: the wide row, and behind it the row of the functions.
struct LateralCall {
  private(set) var functions: [FunctionSource] = []
  private(set) var hasOrdinality = false
  private(set) var conditions: [Expression] = []
  private(set) var outputs: [Expression] = []

  private let width: Int
  private var parameters: [Int: Expression] = [:]

  /// Nil where the side is more than that.
  /// - Parameter width: of the wide row.
  init?(_ leaf: JoinLeaf, behind width: Int) {
    self.width = width
    for outer in leaf.lateral { parameters[outer.parameter] = outer.value }
    guard !leaf.lateral.contains(where: { $0.value.isVolatile }), merge(leaf.query) else { return nil }
  }

  private mutating func merge(_ query: SelectPlan) -> Bool {
    guard case .plain(let projection) = query.shape, query.subqueries.isEmpty, query.windows.isEmpty,
      query.sets.isEmpty,
      !query.isDistinct, query.distinctOn.isEmpty, query.sort.isEmpty, query.limit == nil, query.offset == nil,
      merge(query.source)
    else { return false }
    if let filter = query.filter { conditions.append(overPair(filter)) }
    outputs = projection.map(overPair)
    return !(functions.map(\.call) + conditions + outputs).contains { $0.isLarger(than: 2_000) || $0.isVolatile }
  }

  private mutating func merge(_ source: RowSource) -> Bool {
    switch source {
    case .functions(let sources, let isNumbered):
      functions = sources.map { FunctionSource(call: overPair($0.call), types: $0.types, name: $0.name) }
      hasOrdinality = isNumbered
      outputs = source.types.enumerated().map { .column(width + $0.offset, $0.element) }
    case .nothing: functions = [FunctionSource(call: .constant(.null, .boolean), types: [.boolean], name: "")]
    case .subquery(let query): return merge(query)
    case .joined(.leaf(let leaf))
    where leaf.offset == 0 && !leaf.lateral.contains(where: { $0.value.readsColumns || $0.value.isVolatile }):
      for outer in leaf.lateral { parameters[outer.parameter] = overPair(outer.value) }
      return merge(leaf.query) && outputs.count == leaf.types.count
    default: return false
    }
    return true
  }

  private func overPair(_ expression: Expression) -> Expression {
    expression.replacing { node in
      switch node {
      case .column(let place, _): outputs[place]
      case .parameter(let number, _): parameters[number]
      default: nil
      }
    }
  }
}
