import Expressions
import Plan
import Schema

/// Notes the conditions of a scan whose values may decide on a plan. Each execution pays for these probes, so they are few.
struct ScanProbes {
  let scan: Relation.Scan
  /// Whether the order of a join or a limit depends on how many rows the scan yields.
  let comparesPlans: Bool
  let planning: Planning

  private var facts: TableFacts { scan.facts }

  func add() {
    guard !scan.findsOneRow(in: planning.catalog) else { return }
    let keyed = Set(scan.table.indexes.flatMap { $0.columnsUsed(of: scan.table) })
    var byColumns: [[Int]: [Expression]] = [:]
    for condition in scan.conditionsOnTable {
      if addPrefixes(in: condition) || !comparesPlans && keyed.isDisjoint(with: condition.columnsUsed) { continue }
      byColumns[condition.columnsUsed.sorted(), default: []].append(condition)
    }
    guard facts.isAnalyzed else { return }
    for (_, conditions) in byColumns.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) })
    where conditions.contains(where: planning.values.affects) {
      // A search goes by its inverted index unless an order or a join offers another way.
      let isSearch = conditions.allSatisfy { !$0.isLeakproof && $0.fixedColumn == nil && !$0.isCheap }
      if conditions.allSatisfy(isEven) || isSearch && !comparesPlans { continue }
      planning.add(
        ValueProbe { [facts] in
          facts.rowCount * Selectivity(columns: facts.columns, values: $0).fraction(of: conditions)
        })
    }
    if comparesPlans, facts.rowCount > 5_000, let known = planning.catalog.statistics(of: scan.table)?.local {
      planning.add(ValueProbe { _ in known.isInColumnCache.load(ordering: .relaxed) ? 1 : 1_000 })
    }
  }

  /// Whether a condition lets about as many rows through for all its values.
  private func isEven(_ condition: Expression) -> Bool {
    var column = condition.fixedColumn
    switch condition {
    case .and(let parts), .or(let parts): return parts.allSatisfy(isEven)
    case .inList(let operand, let values) where !values.contains(where: \.readsColumns): column = operand.plainColumn
    default: break
    }
    return column.map { facts.columns[$0].statistics?.isEven(among: facts.rowCount) ?? true } ?? false
  }

  /// With `'abc%'`, `k LIKE $1` reads a range of a key. With `'%abc'` that key is of no use.
  /// - Returns: whether the condition is such a range, and needs no other probe.
  private func addPrefixes(in condition: Expression) -> Bool {
    switch condition {
    case .and(let parts), .or(let parts): return parts.count(where: addPrefixes) == parts.count
    default: break
    }
    guard let match = PrefixMatch(condition), planning.values.affects(match.pattern), isKey(match.operand.columnsUsed)
    else { return false }
    let statistics = Selectivity(columns: facts.columns, values: planning.values).statistics(of: match.operand)
    planning.add(
      ValueProbe { [rowCount = facts.rowCount] values in
        guard let (start, end) = match.range(for: values.value(of: match.pattern)) else { return 1e15 }
        return rowCount * (statistics?.fraction(from: start, to: end) ?? 0)
      })
    return match.range(for: planning.values.value(of: match.pattern)) != nil
  }

  private func isKey(_ columns: Set<Int>) -> Bool {
    !columns.isDisjoint(with: scan.table.keyPositions)
      || scan.table.indexes.contains { !$0.isInverted && $0.keys.contains { $0.expression.columnsUsed == columns } }
  }
}
