import Expressions
import Plan
import SessionState
import Values

extension JoinTree {
  /// Turns `(a LEFT JOIN b) JOIN c` into `(a JOIN c) LEFT JOIN b` unless a condition ties `c` to `b`. Then `c` can lead to the rows
  /// of `a`.
  /// - Parameter rest: gets the conditions of the inner joins that read `b`, which have to be tested behind the tree.
  func withLeftJoinsLast(leaving rest: inout [Expression]) -> JoinTree {
    guard case .join(var join) = self, join.kind != .full else { return self }
    join.left = join.left.withLeftJoinsLast(leaving: &rest)
    guard join.kind == .inner, !join.right.reads(join.left) else { return .join(join) }
    // A column outside the tree is the value of a subquery, which may read `b`.
    let own = places
    guard join.conditions.allSatisfy({ $0.columnsUsed.isSubset(of: own) }) else { return .join(join) }
    let left = join.left.withoutLeftJoins(following: join.conditions)
    let right = join.right.withLeftJoinsLast(leaving: &rest).withoutLeftJoins(following: join.conditions)
    let moved: [JoinNode] = left.joins + right.joins
    let optional = Set(moved.flatMap { $0.right.places })
    rest += join.conditions.filter { !$0.columnsUsed.isDisjoint(with: optional) }
    join.conditions.removeAll { !$0.columnsUsed.isDisjoint(with: optional) }
    (join.left, join.right) = (left.tree, right.tree)
    var tree = JoinTree.join(join)
    for var outer in moved {
      outer.left = tree
      tree = .join(outer)
    }
    return tree
  }

  /// Takes off its last left joins, as far as they can follow an inner join with these conditions.
  /// - Returns: what remains, and those joins in their order.
  private func withoutLeftJoins(following conditions: [Expression]) -> (tree: JoinTree, joins: [JoinNode]) {
    guard case .join(let last) = self, last.kind == .left else { return (self, []) }
    let own = places
    var tied: Set<Int> = []
    for condition in conditions where !condition.columnsUsed.isSubset(of: own) { tied.formUnion(condition.columnsUsed) }
    var (tree, joins): (JoinTree, [JoinNode]) = (self, [])
    // A subquery, a volatile call or a LATERAL query would run again for each row that the inner join adds.
    while case .join(let join) = tree, join.kind == .left, tied.isDisjoint(with: join.right.places),
      !join.right.reads(join.left), join.conditions.allSatisfy({ !$0.isVolatile && $0.columnsUsed.isSubset(of: own) })
    {
      joins.insert(join, at: 0)
      tree = join.left
    }
    return (tree, joins)
  }
}

extension JoinNode {
  /// The right side of `a LEFT JOIN (b JOIN c)` as a query in FROM, which gets the keys of `a` as a condition. Nil unless `a` has few
  /// rows, and that side joins tables by their own columns.
  var rightAsRelation: JoinTree? {
    guard kind == .left, case .join = right, left.rowCount <= RowEstimator.unknownRows else { return nil }
    let leaves = right.leaves.sorted { $0.offset < $1.offset }
    let (offset, types, places) = (leaves[0].offset, right.types, right.places)
    guard leaves.count <= JoinOrder.exhaustiveMax, places == Set(offset..<offset + types.count),
      leaves.allSatisfy({ $0.query.source.isTable && $0.lateral.isEmpty }),
      right.conditions.allSatisfy({ !$0.isVolatile && $0.columnsUsed.isSubset(of: places) })
    else { return nil }
    let names: [String] = leaves.flatMap(\.columnNames)
    let columns: [ResultColumn] = zip(names, types).map { ResultColumn(name: $0, type: $1) }
    var joined = SelectPlan(allOf: .joined(right.shifted(by: -offset)), columns)
    joined.isUnplanned = true
    let query = SelectPlan(allOf: .subquery(joined), [])
    return .leaf(JoinLeaf(offset: offset, types: types, name: "", columnNames: names, query: query))
  }
}

extension JoinTree {
  /// The same tree at another place of the wide row. It must read no other columns than its own, and have no LATERAL.
  fileprivate func shifted(by distance: Int) -> JoinTree {
    switch self {
    case .leaf(var leaf):
      leaf.offset += distance
      return .leaf(leaf)
    case .join(var join):
      (join.left, join.right) = (join.left.shifted(by: distance), join.right.shifted(by: distance))
      join.conditions = join.conditions.map { condition in condition.mapColumns { $0 + distance } }
      return .join(join)
    }
  }
}
