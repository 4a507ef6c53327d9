import Expressions
import Plan
import Schema
import SessionState

/// Writes the values of an execution into the conditions whose form they decide, so that these can choose keys: `k LIKE $1`,
/// and a condition that may imply the predicate of an index. Such a plan serves that execution alone.
struct KnownValuesAsConstants: RewriteRule {
  static let name = PlanSettings.Rule.knownValues
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    switch root.operation {
    case .scan(var scan):
      guard !scan.findsOneRow(in: planning.catalog) else { return root }
      let onTable = scan.conditionsOnTable
      let mayChooseIndex = scan.table.parametersMayChooseIndex(for: .conjunction(onTable))
      let chosen = onTable.map { mayChooseIndex || $0.matchesKey(of: scan.table) }
      guard chosen.contains(true) else { return root }
      scan.conditions = zip(scan.conditions, chosen).flatMap { $1 ? folded($0) : [$0] }
      return Relation(.scan(scan))
    default: return root.over(root.inputs.map { apply(to: $0, needing: []) })
    }
  }

  private func folded(_ condition: Expression) -> [Expression] {
    let known = planning.values.fold(condition)
    if !known.isSame(as: condition), condition.volatility > .immutable { planning.isForOneExecution = true }
    return known.conjuncts.filter { !$0.isSame(as: .constant(.bool(true), .boolean)) }
  }
}

extension Expression {
  /// Whether `LIKE $1` tests a key. With `'abc%'` a range of that key is read, and with `'%abc'` it is of no use.
  fileprivate func matchesKey(of table: TableDescriptor) -> Bool {
    switch self {
    case .and(let parts), .or(let parts): return parts.contains { $0.matchesKey(of: table) }
    case .quantified(_, .column(let place, _), _, _) where isRangeByArray:
      return table.keyPositions.contains(place) || table.indexes.contains { $0.keys.contains { $0.column == place } }
    default:
      guard let used = PrefixMatch.operandMatchingParameter(in: self)?.columnsUsed else { return false }
      return !used.isDisjoint(with: table.keyPositions)
        || table.indexes.contains { !$0.isInverted && $0.keys.contains { $0.expression.columnsUsed == used } }
    }
  }

}
