import Expressions
import Plan
import Schema
import SessionState
import Values

/// Writes the values of an execution into the conditions whose form they decide, so that these can choose keys: `k > ANY ($1)`,
/// and a condition that may imply the predicate of an index. The plan then serves the executions that have the same values there.
struct KnownValuesAsConstants: RewriteRule {
  static let name = PlanSettings.Rule.knownValues
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    switch root.operation {
    case .scan(var scan):
      guard !scan.findsOneRow(in: planning.catalog) else { return root }
      let onTable = scan.conditionsOnTable
      let deciding = scan.table.columnsThatMayChooseIndex(for: onTable)
      let chosen = onTable.map { deciding.contains($0.columnsUsed) || $0.boundsKeyByArray(of: scan.table) }
      guard chosen.contains(true) else { return root }
      scan.conditions = zip(scan.conditions, chosen).flatMap { $1 ? folded($0) : [$0] }
      return Relation(.scan(scan))
    default: return root.over(root.inputs.map { apply(to: $0, needing: []) })
    }
  }

  private func folded(_ condition: Expression) -> [Expression] {
    if condition.volatility > .immutable {
      guard planning.context.settings.cacheMode != .generic,
        let probe = ValueProbe(valuesIn: condition, planning.values)
      else { return [condition] }
      planning.add(probe)
    }
    let known = planning.values.fold(condition)
    return known.conjuncts.filter { !$0.isSame(as: .constant(.bool(true), .boolean)) }
  }
}

extension Expression {
  fileprivate func boundsKeyByArray(of table: TableDescriptor) -> Bool {
    switch self {
    case .and(let parts), .or(let parts): return parts.contains { $0.boundsKeyByArray(of: table) }
    case .quantified(_, .column(let place, _), _, _) where isRangeByArray:
      return table.keyPositions.contains(place) || table.indexes.contains { $0.keys.contains { $0.column == place } }
    default: return false
    }
  }
}
