import Expressions
import Plan

extension JoinPlanner {
  /// The same joins with another relation first, whose rows have the order that the query wants.
  /// - Parameter tree: planned; each of its joins adds one relation, and none is a full join.
  /// - Returns: with it the conditions that have to be tested behind it; nil where no order begins so.
  func starting(with first: JoinLeaf, _ tree: JoinTree, rest: [Expression]) -> (JoinTree, rest: [Expression])? {
    let steps = tree.steps
    var pooled = rest + steps.joins.filter { $0.kind == .inner }.flatMap(\.conditions)
    var waiting = [JoinNode(kind: .inner, left: tree, right: .leaf(steps.first), conditions: [])] + steps.joins
    waiting.removeAll { $0.right.leaf?.offset == first.offset }
    var (joined, places) = (JoinTree.leaf(first), Set(first.range))
    func isReady(_ condition: Expression, with join: JoinNode) -> Bool {
      condition.columnsUsed.isSubset(of: places.union(join.right.places))
    }
    func ties(_ condition: Expression, _ join: JoinNode) -> Bool {
      isReady(condition, with: join) && !condition.columnsUsed.isSubset(of: places)
    }
    while !waiting.isEmpty {
      let ready = waiting.indices.filter { place in
        let join = waiting[place]
        return join.right.leaves.allSatisfy { $0.columnsRead.isSubset(of: places) }
          && (join.kind == .inner || join.conditions.allSatisfy { isReady($0, with: join) })
      }
      // One that no condition ties to those before it multiplies their rows.
      let tied = ready.first { place in waiting[place].kind == .left || pooled.contains { ties($0, waiting[place]) } }
      guard let place = tied ?? ready.first else { return nil }
      var join = waiting.remove(at: place)
      if join.kind == .inner {
        join.conditions = pooled.filter { ties($0, join) }
        pooled.removeAll { ties($0, join) }
      }
      (join.left, join.rowCount) = (joined, joined.rowCount)
      joined = .join(join)
      places.formUnion(join.right.places)
    }
    return (joined, pooled)
  }
}
