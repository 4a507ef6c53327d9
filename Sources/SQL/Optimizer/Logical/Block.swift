import Expressions
import Plan

/// One query while it becomes a tree: the relation so far, and what the columns of its bound expressions are there.
struct Block {
  /// Where values are computed. Window functions and set-returning functions run at theirs also where nothing reads them.
  enum Stage { case groups, output, behindLimit }

  private(set) var query: SelectPlan
  var relation = Relation.oneRow
  /// The columns of its source, and later those of its groups.
  var row: [Expression] = []
  /// The values of subqueries, window functions and set-returning functions.
  var values: [Placeholder: Expression] = [:]

  init(_ query: SelectPlan) { self.query = query }

  /// Whether all values that a bound expression reads are there.
  func knows(_ expression: Expression) -> Bool {
    !expression.hasPlaceholder { if case .subqueryColumn = $0 { false } else { values[$0] == nil } }
  }

  /// The numbers of the subqueries that some expressions need and that have no value yet, each behind those that it reads.
  func missingSubqueries(of expressions: [Expression]) -> [Int] {
    guard !query.subqueries.isEmpty else { return [] }
    return query.subqueries.asked(by: expressions).sorted().filter { values[.subquery($0)] == nil }
  }

  /// The entries of FROM that some conditions and their subqueries read, by their places. None where there is only one entry.
  func sources(of conditions: [Expression]) -> Set<Int> {
    guard case .joined(let tree) = query.source else { return [] }
    let read = (conditions + query.subqueries.inputs(of: conditions)).columnsUsed
    let leaves = tree.leaves
    return Set(leaves.indices.filter { leaf in read.contains { leaves[leaf].range.contains($0) } })
  }

  /// The binder guards a call with the operands of AND that are written before it. The conjuncts of a condition are tested one after
  /// the other and in the order of their costs, so a call among them must not wait for those guards.
  mutating func removeGuards(among conjuncts: [Expression]) {
    for number in missingSubqueries(of: conjuncts) where query.subqueries[number].isCall {
      query.subqueries[number].guards.removeAll { test in
        guard case .not(.isBool(.not(let operand), expected: true)) = test else { return false }
        let others = conjuncts.filter { !$0.subqueriesUsed.contains(number) }
        return operand.conjuncts.allSatisfy { others.contains(where: $0.isSame) }
      }
    }
  }

  /// The conditions under which `OR` and `AND` ask for the value of a subquery: no operand before it has decided.
  func premises(of number: Int) -> [Expression] {
    let value = Expression.placeholder(.subquery(number), .boolean)
    var readers = query.ownExpressions + query.subqueries.flatMap { $0.inputs }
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
      let value: Expression
      switch node {
      case .parameter(let number, _): return substitutes[number]
      case .placeholder(.subqueryColumn(let place), _): return results?[place] ?? node
      case .call(.field, _, _): return node.mapOperands { translated($0, in: block, results: results) }.withoutRow
      case .column(let place, _): value = block.row[place]
      case .placeholder(let own, let type):
        if block.values[own] == nil { planning.fail("the value \(own) of a query is read before it is there") }
        value = block.values[own] ?? .constant(.null, type)
      default: return nil
      }
      return if case .column(let id, _) = value { .column(id, node.type) } else { value }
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
    func addSubqueries(to block: inout Block, where isDue: (Int) -> Bool = { _ in true }) {
      for number in block.missingSubqueries(of: read)
      where isDue(number) && query.subqueries[number].inputs.allSatisfy(block.knows) {
        addSubquery(number, isOfCondition: false, to: &block)
      }
    }
    // A call whose order shows runs behind the windows, unless they read its value.
    let ofWindows = block.missingSubqueries(of: windows.flatMap { $0.expressions + $0.frameExpressions })
    addSubqueries(to: &block) { number in
      windows.isEmpty || ofWindows.contains(number)
        || !query.subqueries[number].isOrderedCall && !query.subqueries[number].hasEffects
    }
    if !windows.isEmpty {
      let calls = windows.map { (column: planning.newColumn($0.type), call: $0.mapped { translated($0, in: block) }) }
      block.relation = Relation(.window(calls), [block.relation])
      for (number, call) in calls.enumerated() { block.values[.window(number)] = call.column.value }
    }
    // The functions of one level advance together, the innermost first.
    while true {
      addSubqueries(to: &block)
      let level = sets.filter { block.values[.setCall($0.offset)] == nil && block.knows($0.element.call) }
      if level.isEmpty { return }
      let calls = level.map { _, call in
        (column: planning.newColumn(call.type), call: call.mapped { translated($0, in: block) })
      }
      block.relation = Relation(.expand(calls), [block.relation])
      for (set, call) in zip(level, calls) { block.values[.setCall(set.offset)] = call.column.value }
    }
  }
}
