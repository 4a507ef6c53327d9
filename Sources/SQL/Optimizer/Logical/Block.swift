import Expressions
import Plan

/// One query while it becomes a tree: the relation so far, and what the columns of its bound expressions are there.
struct Block {
  /// Where values are computed. Window functions and set-returning functions run at theirs also where nothing reads them.
  enum Stage { case groups, output, behindLimit }

  let query: SelectPlan
  var relation = Relation.oneRow
  /// The columns of its source, and later those of its groups.
  var row: [Expression] = []
  /// The values of subqueries, window functions and set-returning functions, by the numbers that the binder gives them.
  var values: [Int: Expression] = [:]
  var isReadAhead = false

  init(_ query: SelectPlan) { self.query = query }

  /// Whether all values that a bound expression reads are there.
  func knows(_ expression: Expression) -> Bool {
    !expression.contains { node in
      guard case .column(let place, _) = node else { return false }
      return place >= SubqueryPlan.valueBase && !SubqueryPlan.results.contains(place) && values[place] == nil
    }
  }

  /// The numbers of the subqueries that some expressions need and that have no value yet, each behind those that it reads.
  func missingSubqueries(of expressions: [Expression]) -> [Int] {
    guard !query.subqueries.isEmpty else { return [] }
    return query.subqueries.asked(by: expressions.columnsUsed).sorted().filter {
      values[SubqueryPlan.valueBase + $0] == nil
    }
  }

  /// The conditions under which `OR` and `AND` ask for the value of a subquery: no operand before it has decided.
  func premises(of number: Int) -> [Expression] {
    let value = Expression.column(SubqueryPlan.valueBase + number, .boolean)
    var readers = query.ownExpressions + query.subqueries.flatMap(\.inputs)
    // Each conjunct of a filter has a place of its own.
    if let filter = query.filter { readers = readers.filter { !$0.isSame(as: filter) } + filter.conjuncts }
    if case .joined(let tree) = query.source { readers += tree.conditions }
    var premises: [Expression] = []
    var parent: Expression?
    while true {
      let places = readers.indices.filter { readers[$0].contains(where: value.isSame) }
      guard places.count == 1 else { return premises }
      let earlier = readers[..<places[0]]
      switch parent {
      case .or?, .and?:
        let isOr = if case .or? = parent { true } else { false }
        guard earlier.allSatisfy({ knows($0) && !$0.isVolatile }) else { return premises }
        premises += earlier.map { .not(.isBool($0, expected: isOr)) }
      case .when?, .coalesce?: if !earlier.isEmpty { return premises }
      default: break
      }
      parent = readers[places[0]]
      readers = readers[places[0]].operands
    }
  }

  /// The output columns that are computed only for the rows that the limit leaves: costly ones without effects.
  var columnsBehindLimit: [Int] {
    guard query.limit != nil, !query.isDistinct, query.sets.isEmpty,
      !query.subqueries.contains(where: { $0.hasEffects || $0.isVolatile })
    else { return [] }
    let output = query.shape.projection
    return output.indices.filter { place in
      guard !query.sort.contains(where: { $0.column == place }), !query.distinctOn.contains(place),
        !output[place].isVolatile
      else { return false }
      return !missingSubqueries(of: [output[place]]).isEmpty || !output[place].isCheap
    }
  }
}

extension TreeBuilder {
  /// A bound expression over the columns of the tree.
  /// - Parameter results: the columns of a subquery that it compares with.
  func translated(_ expression: Expression, in block: Block, results: [Expression]? = nil) -> Expression {
    expression.replacing { node in
      switch node {
      case .parameter(let number, _): return substitutes[number]
      case .column(let place, _) where SubqueryPlan.results.contains(place):
        return results?[place - SubqueryPlan.resultBase] ?? node
      case .column(let place, let type):
        guard let value = place < SubqueryPlan.valueBase ? block.row[place] : block.values[place] else {
          planning.fail("the value \(place) of a query is read before it is there")
          return .constant(.null, type)
        }
        return if case .column(let id, _) = value { .column(id, type) } else { value }
      default: return nil
      }
    }
  }

  /// Adds the subqueries, window functions and set-returning functions that some expressions read, each as soon as its inputs are there.
  func addValues(of expressions: [Expression], at stage: Block.Stage, to block: inout Block) {
    let query = block.query
    let windows = stage == .output ? query.windows : []
    let sets = query.sets.enumerated().filter { _, call in stage == (call.isInKey ? .groups : .output) }
    // The size of a frame is computed without a row.
    for number in block.missingSubqueries(of: windows.flatMap(\.frameSizes)) {
      addInitValue(query.subqueries[number], as: number, to: &block)
    }
    let read = expressions + sets.map(\.element.call) + windows.flatMap { $0.expressions + $0.frameExpressions }
    func addSubqueries(to block: inout Block) {
      for number in block.missingSubqueries(of: read) where query.subqueries[number].inputs.allSatisfy(block.knows) {
        addSubquery(number, isOfCondition: false, to: &block)
      }
    }
    addSubqueries(to: &block)
    if !windows.isEmpty {
      let calls = windows.map { (column: planning.newColumn($0.type), call: $0.mapped { translated($0, in: block) }) }
      block.relation = Relation(.window(calls), [block.relation])
      for (number, call) in calls.enumerated() { block.values[WindowCall.valueBase + number] = call.column.value }
    }
    // The functions of one level advance together, the innermost first.
    while true {
      addSubqueries(to: &block)
      let level = sets.filter { block.values[SetCall.valueBase + $0.offset] == nil && block.knows($0.element.call) }
      if level.isEmpty { return }
      let calls = level.map { _, call in
        (column: planning.newColumn(call.type), call: call.mapped { translated($0, in: block) })
      }
      block.relation = Relation(.expand(calls), [block.relation])
      for (set, call) in zip(level, calls) { block.values[SetCall.valueBase + set.offset] = call.column.value }
    }
  }
}
