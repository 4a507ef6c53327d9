import Expressions
import Plan

extension [Expression] {
  /// The same conditions, with more that follow from those with OR, for some relations of a join.
  ///
  /// - `(a AND b) OR (a AND c)` becomes `a AND (b OR c)`: `a` may be what joins two relations.
  /// - Of `(r.x = 1 AND s.y = 2) OR (r.x = 3 AND s.y = 4)` follows `r.x = 1 OR r.x = 3`, which `r` can be asked for alone.
  /// - Parameter relations: the columns of each.
  func strengthened(for relations: [Set<Int>]) -> [Expression] {
    var conditions = flatMap(\.commonFactors)
    for case .or(let branches) in conditions where !branches.contains(where: \.isVolatile) {
      let used = branches.reduce(into: Set<Int>()) { $0.formUnion($1.columnsUsed) }
      for relation in relations where !used.isDisjoint(with: relation) && !used.isSubset(of: relation) {
        guard let implied = Self.implied(by: branches, on: relation),
          !conditions.contains(where: { $0.isSame(as: implied) })
        else { continue }
        conditions.append(implied)
      }
    }
    return conditions
  }

  private static func implied(by branches: [Expression], on columns: Set<Int>) -> Expression? {
    var own: [Expression] = []
    for branch in branches {
      let parts = branch.conjuncts.filter { part in
        let used = part.columnsUsed
        // A part on another relation may be what keeps this one from failing.
        return !used.isEmpty && used.allSatisfy(columns.contains) && !part.mayFail
      }
      // Where a branch says nothing of the relation, all of its rows may pass.
      guard let part = Expression.conjunction(parts) else { return nil }
      if !own.contains(where: { $0.isSame(as: part) }) { own.append(part) }
    }
    return own.count == 1 ? own[0] : .or(own)
  }
}

extension Expression {
  /// An OR as what all of its branches have in common, and the rest; anything else as it is.
  var commonFactors: [Expression] {
    guard case .or(let branches) = self, let first = branches.first else { return [self] }
    let common = first.conjuncts.filter { part in
      !part.isVolatile && branches.dropFirst().allSatisfy { $0.conjuncts.contains { $0.isSame(as: part) } }
    }
    if common.isEmpty { return [self] }
    var rest: [Expression] = []
    for branch in branches {
      let parts = branch.conjuncts.filter { part in !common.contains { $0.isSame(as: part) } }
      // One branch is true whenever the common part is.
      guard let left = Expression.conjunction(parts) else { return common }
      rest.append(left)
    }
    return common + [.or(rest)]
  }
}
