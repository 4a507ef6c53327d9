import Expressions
import Plan
import Values

/// The joins of FROM. One whose right side reads the left one (`LATERAL`) is an apply join.
extension TreeBuilder {
  /// Also sets the block's row at the places of the tree's relations.
  func relation(of tree: JoinTree, in block: inout Block) -> Relation {
    switch tree {
    case .leaf(let leaf): return relation(of: leaf, in: &block)
    case .join(let join):
      switch join.kind {
      case .inner: return relation(of: join, as: .inner, in: &block)
      case .left: return relation(of: join, as: .left, in: &block)
      case .full:
        // Until the sides are built, any column stands for theirs.
        for place in tree.places { block.row[place] = .column(0, block.row[place].type) }
        fixSubqueries(of: join.conditions, in: &block)
        let isPlain = join.conditions.allSatisfy(block.knows)
        return isPlain ? relation(of: join, as: .full, in: &block) : fullJoinInParts(join, in: &block)
      }
    }
  }

  private func relation(of leaf: JoinLeaf, in block: inout Block) -> Relation {
    let outer = leaf.lateral.map { OuterValue(parameter: $0.parameter, value: translated($0.value, in: block)) }
    let mark = initValues.count
    let parameters = bind(outer, of: [SelectPlan(allOf: leaf.source, [])])
    var rows = rows(of: leaf.source, alias: leaf.name.isEmpty ? nil : leaf.name, in: block)
    if !parameters.isEmpty {
      rows = placingInitValues(from: mark, over: materialized(rows)) { _ in true }
      let join = Relation.Join(type: .inner, parameters: parameters, mayTestAllRows: true)
      rows.relation = Relation(.join(join), [.oneRow, rows.relation])
    }
    for (place, value) in zip(leaf.range, rows.output) { block.row[place] = value }
    return rows.relation
  }

  private func relation(of node: JoinNode, as type: JoinType, in block: inout Block) -> Relation {
    var left = relation(of: node.left, in: &block)
    if case .full = type { left = materializing(node.left, over: left, in: &block) }
    let read = node.right.leaves.reduce(into: Set<Int>()) { $0.formUnion($1.columnsRead) }
    if !read.isEmpty { left = materializing(constantsAt: read, of: node.left, over: left, in: &block) }
    let mark = initValues.count
    var join = Relation.Join(type: type, mayTestAllRows: true)
    var right = withParameters(for: read, of: node.left, &join, in: &block) { relation(of: node.right, in: &$0) }
    // `LATERAL (SELECT a + b)` only names values.
    if right.isOneRow, initValues.count == mark, planning.context.optimizes,
      type.isInner
        || node.kind == .left && node.conditions.allSatisfy({ $0.isSame(as: .constant(.bool(true), .boolean)) })
    {
      for place in node.right.places { block.row[place] = block.row[place].putting(parameters: join.parameters) }
      return filtered(left, by: node.conditions, in: &block)
    }
    if !type.isInner || !join.parameters.isEmpty { right = materializing(node.right, over: right, in: &block) }
    var conditions = node.conditions
    if !type.isInner {
      fixSubqueries(of: conditions, in: &block)
      conditions = addSubqueries(of: conditions, node, &left, &right, &join, in: &block)
      join.conditions = Simplifier(planning: planning).conditions(
        conditions.flatMap { translated($0, in: block).conjuncts })
    }
    let places = node.right.places.sorted()
    let inner = Rows(relation: right, output: places.map { block.row[$0] })
    right =
      placingInitValues(from: mark, over: inner) { [parameters = join.parameters] relation in
        parameters.contains { relation.parameters.contains($0.parameter) }
      }.relation
    join.runsForEachRow = !join.parameters.isEmpty && right.isVolatile
    join.isMovable = !join.runsForEachRow
    if !join.parameters.isEmpty, !right.readsTable { join.awaited = left.ids }
    let joined = Relation(.join(join), [left, right])
    return type.isInner ? filtered(joined, by: conditions, in: &block) : joined
  }

  private func filtered(_ relation: Relation, by conditions: [Expression], in block: inout Block) -> Relation {
    block.relation = relation
    filter(&block, by: conditions)
    return block.relation
  }

  /// Gives the values of one side columns, so that they are NULL where the side has no row.
  private func materializing(_ side: JoinTree, over relation: Relation, in block: inout Block) -> Relation {
    let places = side.places.sorted()
    // Any other value is computed behind the join, for no row that it removes.
    let rows = materialized(Rows(relation: relation, output: places.map { block.row[$0] })) { value in
      !value.isNull(with: value.columnsUsed) || value.isVolatile || planning.values.lacksParameter(of: value)
    }
    for (place, value) in zip(places, rows.output) { block.row[place] = value }
    return rows.relation
  }

  /// Gives the constants of a subquery columns, so that a `LATERAL` relation reads them only if the subquery has a row.
  private func materializing(
    constantsAt read: Set<Int>, of side: JoinTree, over relation: Relation, in block: inout Block
  ) -> Relation {
    let places = side.leaves.flatMap { leaf -> [Int] in
      let constants = leaf.range.filter { read.contains($0) && !block.row[$0].readsColumns }
      return constants.isEmpty || !leaf.source.guardsConstants ? [] : constants
    }
    let rows = materialized(Rows(relation: relation, output: places.map { block.row[$0] }))
    for (place, value) in zip(places, rows.output) { block.row[place] = value }
    return rows.relation
  }

  /// Builds a right side for which some columns of the left one are parameters of the join.
  private func withParameters(
    for read: Set<Int>, of left: JoinTree, _ join: inout Relation.Join, in block: inout Block,
    _ build: (inout Block) -> Relation
  ) -> Relation {
    let places = read.isEmpty ? [] : read.intersection(left.places).sorted().filter { block.row[$0].readsColumns }
    let values = places.map { block.row[$0] }
    for (place, value) in zip(places, values) {
      let parameter = planning.newParameter()
      join.parameters.append(OuterValue(parameter: parameter, value: value))
      block.row[place] = .parameter(parameter, value.type)
    }
    let right = build(&block)
    for (place, value) in zip(places, values) { block.row[place] = value }
    return right
  }

  /// Gives the subqueries in the conditions of an outer join their place: on the only side that they read, or else in the right
  /// side, for each left row.
  /// - Returns: the conditions that the join has yet to test.
  private func addSubqueries(
    of conditions: [Expression], _ node: JoinNode, _ left: inout Relation, _ right: inout Relation,
    _ join: inout Relation.Join, in block: inout Block
  ) -> [Expression] {
    let numbers = block.missingSubqueries(of: conditions)
    if numbers.isEmpty { return conditions }
    let subqueries = numbers.map { block.query.subqueries[$0] }
    let read = subqueries.flatMap(\.inputs).columnsUsed
    let isPure = !subqueries.contains { $0.hasEffects || $0.isVolatile }
    // A second row of a scalar subquery is an error, which a left row without partners must not meet. PostgreSQL, too, computes one
    // side of an equality for all rows.
    let mayPrecede =
      conditions.allSatisfy { block.knows($0) || $0.isEquality }
      || !subqueries.contains { if case .scalar = $0.kind { true } else { false } }
    let tested = conditions.filter { !block.knows($0) }.columnsUsed
    let isOfRight =
      read.isSubset(of: node.right.places) && (mayPrecede || read.isEmpty || tested.isSubset(of: node.right.places))
    if isPure, isOfRight || mayPrecede && read.isSubset(of: node.left.places) {
      block.relation = isOfRight ? right : left
      for number in numbers { addSubquery(number, isOfCondition: false, isBelowJoin: true, to: &block) }
      if isOfRight { right = block.relation } else { left = block.relation }
      return conditions
    }
    // A call with effects has to see only the pairs that the other conditions leave.
    let (ofLeft, others) = conditions.divided { $0.reads(only: node.left.places) && $0.isLeakproof && !$0.isVolatile }
    join.premise = .conjunction(ofLeft.map { translated($0, in: block) })
    right = withParameters(for: read.union(others.columnsUsed), of: node.left, &join, in: &block) { [right] block in
      block.relation = right
      test(
        others, in: &block,
        callsMayGuard: others.flatMap(\.columnsOfFailures).contains(where: node.right.places.contains))
      return block.relation
    }
    return []
  }

  /// A full join with a subquery in its condition: a left join, and then the right rows without a partner.
  private func fullJoinInParts(_ node: JoinNode, in block: inout Block) -> Relation {
    let places = JoinTree.join(node).places.sorted()
    var first = block
    var second = block
    let turned = JoinNode(kind: .full, left: node.right, right: node.left, conditions: node.conditions)
    let parts = [relation(of: node, as: .left, in: &first), relation(of: turned, as: .anti, in: &second)]
    for place in node.left.places { second.row[place] = .constant(.null, second.row[place].type) }
    let columns = places.map { planning.newColumn(block.row[$0].type) }
    for (place, column) in zip(places, columns) { block.row[place] = column.value }
    let branches = [first, second].map { part in places.map { part.row[$0] } }
    return Relation(.setOperation(.init(columns: columns, branches: branches)), parts)
  }
}

extension RowSource {
  /// Whether PostgreSQL reads its constants only behind its rows: it does not merge the query, or tests its condition before all else.
  fileprivate var guardsConstants: Bool {
    switch self {
    case .subquery(let query):
      return !query.isMergeable || query.filter != nil && !query.readsTable || query.source.guardsConstants
    case .common(let table): return table.inlined.map { RowSource.subquery($0).guardsConstants } ?? false
    case .joined(let tree): return tree.leaves.contains { $0.source.guardsConstants }
    default: return false
    }
  }
}

extension Expression {
  var isEquality: Bool {
    if case .call(let function, _, _) = self { Comparison(function) == .equal } else { false }
  }
}
