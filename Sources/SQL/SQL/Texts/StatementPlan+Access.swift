import Expressions
import Keys
import Plan
import Schema

extension StatementPlan {
  /// Whether this plan with parameters reaches its rows as that with literals does, and no other literal could spare it a scan.
  func readsAsWell(as plain: StatementPlan) -> Bool {
    body.accesses.elementsEqual(plain.body.accesses) { own, other in
      if own.isPlannedLate { return true }
      return (own.relation, own.isPoints, own.isWhole) == (other.relation, other.isPoints, other.isWhole)
        && !own.mayMissIndex
    }
  }
}

/// How a plan reaches the rows of one table.
private struct Access {
  var relation: TableID
  var isPoints: Bool
  var isWhole: Bool
  /// It scans a table, and compares an indexed column with a parameter.
  var mayMissIndex = false
  /// Each execution chooses, with its parameters.
  var isPlannedLate = false

  init(_ relation: TableDescriptor, _ keys: KeyPlan, filter: Expression? = nil) {
    (self.relation, isPoints, isWhole) = (relation.id, keys.isPoints, keys.isWhole(of: relation))
    let indexed = relation.indexes.flatMap { $0.userKeys(of: relation).first?.expression.columnsUsed ?? [] }
    mayMissIndex =
      isWhole && (filter?.conjuncts ?? []).contains { $0.hasParameter && !$0.columnsUsed.isDisjoint(with: indexed) }
  }

  init(_ table: TableDescriptor, _ rows: RowChoice, filter: Expression?) {
    switch rows {
    case .keys(let keys): self.init(table, keys, filter: filter)
    case .index(let path): self.init(path.relation, path.keys)
    }
  }
}

extension StatementPlan.Body {
  fileprivate var accesses: [Access] {
    switch self {
    case .select(let plan): plan.accesses
    case .insert(let plan): if case .query(let query, _) = plan.source { query.accesses } else { [] }
    case .change(let plan):
      plan.direct.map { [Access(plan.table, $0.rows, filter: $0.filter)] + plan.subqueries.flatMap(\.query.accesses) }
        ?? plan.search.accesses
    case .explain, .routine, .utility: []
    }
  }
}

extension SelectPlan {
  fileprivate var accesses: [Access] {
    var own: Access?
    switch source {
    case .table(let table, let keys): own = Access(table, keys, filter: filter)
    case .index(let path), .indexOnly(let path, _): own = Access(path.relation, path.keys)
    // A join is planned with its parameters.
    case .joined: return subqueries.flatMap(\.query.accesses)
    default: break
    }
    own?.isPlannedLate = isPlannedLate
    return (own.map { [$0] } ?? []) + inner.flatMap(\.accesses)
  }
}

extension Expression {
  fileprivate var hasParameter: Bool {
    var found = false
    _ = replacing { node in
      if case .parameter = node { found = true }
      return nil
    }
    return found
  }
}
