import Expressions
import Plan
import Schema

extension AccessPlanner {
  /// A way by keys to more rows than these loses against an inverted index, for whose operators there are no statistics.
  private static let fewRows = 500.0

  /// The way by the inverted index that serves most parts of a condition.
  func invertedPath(for condition: Expression?) -> IndexPath? {
    var (best, servedMax): (IndexPath?, Int) = (nil, 0)
    for index in table.indexes where index.isInverted && catalog.canRead(index) {
      guard let relation = catalog.tables[index.relation], impliesPredicate(of: index, condition) else { continue }
      let served = condition?.conjuncts.filter(TermSearch(in: index).serves) ?? []
      guard served.count > servedMax else { continue }
      var keys = KeyPlan.whole
      if index.leadingKeyCount > 0 {
        guard case .values(let partitions)? = KeyPlanner(table: table).plan(condition).keys.candidates.first else {
          continue
        }
        keys.candidates = [.values(partitions)]
      }
      best = IndexPath(table: table, index: index, relation: relation, keys: keys, isWholeCondition: false)
      best?.termCondition = Expression.conjunction(served)
      servedMax = served.count
    }
    return best
  }

  /// Whether the keys of a way select few rows. Without statistics, an equality is taken to.
  func leadsToFew(_ access: Access, _ condition: Expression?, hasEquality: Bool) -> Bool {
    if access.isPoints { return true }
    guard let statistics = catalog.statistics(of: table) else { return hasEquality }
    let columns: [Int] =
      switch access {
      case .table(let keys, _): keys.isWhole ? [] : Array(table.keyPositions.prefix(keys.candidates.count + 1))
      case .index(let path): path.index.keys.prefix(path.keys.candidates.count + 1).flatMap(\.expression.columnsUsed)
      }
    let used = condition?.conjuncts.filter { !$0.columnsUsed.isEmpty && $0.columnsUsed.isSubset(of: columns) } ?? []
    if used.isEmpty { return false }
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, parameters: parameters, isCanceled: { true })
    let selectivity = RowEstimator(catalog: catalog, context: context).selectivity(over: .table(table, .whole))
    return selectivity.fraction(of: Expression.conjunction(used)) * statistics.rowCount <= Self.fewRows
  }
}
