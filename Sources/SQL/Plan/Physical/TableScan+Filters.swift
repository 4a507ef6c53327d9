import Expressions
import Schema

extension TableScan {
  /// The same scan without the tests that its keys and entries make needless. That holds at a node only: it reads an entry and its row
  /// in one step, and takes no array so long that `KeyPlan.selection` ignores it.
  package var atNode: TableScan {
    var scan = self
    switch access {
    case .table(let table, let keys): scan.filter = keys.unimplied(of: filter, in: table)
    case .indexOnly(let path): scan.filter = path.keys.unimplied(of: filter, in: path.relation)
    case .index(let path) where !path.isOneRead: break
    case .index(var path):
      let translation = IndexTranslation(path.index, of: path.table)
      scan.filter = Expression.conjunction(
        filter?.conjuncts.filter { condition in
          guard let onEntry = translation(condition) else { return true }
          // A condition that may fail waits for the row if an earlier condition needs the row.
          return !path.isWholeCondition && !onEntry.isLeakproof
            && path.entryFilter?.conjuncts.contains(where: onEntry.isSame) != true
        } ?? [])
      path.entryFilter = path.keys.unimplied(of: path.entryFilter, in: path.relation)
      scan.access = .index(path)
    }
    return scan
  }
}

extension KeyPlan {
  /// A filter without the `k = ANY ($1)` that chooses these keys.
  fileprivate func unimplied(of filter: Expression?, in relation: TableDescriptor) -> Expression? {
    guard let place = candidates.firstIndex(where: { !$0.isOneValue }), case .elements(let array) = candidates[place],
      candidates[(place + 1)...].allSatisfy(\.isOneValue)
    else { return filter }
    let column = relation.primaryKey.columns[place].column
    guard KeyPlanner.hasExactKeys(relation.columns[column].type.kind) else { return filter }
    return Expression.conjunction(
      filter?.conjuncts.filter { condition in
        guard case .quantified(let function, let operand, let tested, isAll: false) = condition,
          case .column(column, _) = operand
        else { return true }
        return Comparison(function) != .equal || !tested.isSame(as: array)
      } ?? [])
  }
}
