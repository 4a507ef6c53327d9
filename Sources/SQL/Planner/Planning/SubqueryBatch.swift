import Expressions
import Plan
import Schema
import Values

/// A correlated subquery as one query for many rows of the query around it.
///
/// What ties it to the outer row has to be an equality, `inner.k = outer.x`. It runs without that condition, for all values of
/// `x` at a time, and yields `inner.k` with its rows, by which they are brought to the outer rows:
///
/// ```
/// EXISTS (SELECT … WHERE i.k = o.x AND i.a > 1)     SELECT DISTINCT i.k … WHERE i.a > 1 AND i.k IN (…)
/// (SELECT sum(i.a) … WHERE i.k = o.x)               SELECT i.k, sum(i.a) … WHERE i.k IN (…) GROUP BY i.k
/// ```
package struct SubqueryBatch {
  /// Yields the values of the keys, then those that `condition` reads, then the subquery's own.
  package private(set) var query: SelectPlan
  /// What the keys are, over the row of `query`'s source.
  package private(set) var keySources: [Expression] = []
  /// Over the outer row, and behind it the columns of `query`.
  package private(set) var keys: [JoinKey] = []
  /// What has to hold of the outer row alone: where it does not, the subquery has no row, and no key is computed.
  package private(set) var premises: [Expression] = []
  /// What else has to hold for an outer row and a row of `query`.
  package private(set) var condition: Expression?
  /// Nil for EXISTS.
  package private(set) var value: SQLType?
  /// The subquery's value where it has no row.
  package private(set) var missing = Datum.null

  /// Nil where it has to run for each outer row.
  /// - Parameters:
  ///   - width: of the outer row, with all that is computed beside it.
  package init?(_ subquery: SubqueryPlan, behind width: Int, _ context: EvaluationContext) {
    guard subquery.isCorrelated, !subquery.isVolatile, let whole = subquery.whole, whole.isPlain(for: subquery.kind)
    else { return nil }
    query = whole
    premises = subquery.guards
    query.isUnplanned = false
    let outer = Dictionary(subquery.outer.map { ($0.parameter, $0.value) }) { first, _ in first }
    func readsOuter(_ expression: Expression) -> Bool {
      if case .parameter(let index, _) = expression { outer[index] != nil } else { false }
    }
    var (own, ties): ([Expression], [Expression]) = ([], [])
    for condition in whole.filter?.conjuncts ?? [] {
      if condition.contains(where: readsOuter) { ties.append(condition) } else { own.append(condition) }
    }
    query.filter = Expression.conjunction(own)
    guard ties.allSatisfy({ $0.columnsUsed.allSatisfy { $0 < SubqueryPlan.valueBase } }),
      !query.contains(where: { readsOuter($0) || $0.isVolatile }), !ties.contains(where: \.isVolatile)
    else { return nil }

    // Over the outer row, and the source's row behind it.
    let sourceRange = width..<width + whole.source.types.count
    var others: [Expression] = []
    for tie in ties {
      let joined = tie.replacing { node in
        switch node {
        case .parameter(let index, _): outer[index]
        case .column(let place, let type): .column(width + place, type)
        default: nil
        }
      }
      if joined.columnsUsed.allSatisfy({ $0 < width }) {
        premises.append(joined)
        continue
      }
      guard let key = JoinKey(joined, left: Set(0..<width), right: Set(sourceRange)) else {
        others.append(joined)
        continue
      }
      let source = key.right.mapColumns { $0 - width }
      keys.append(JoinKey(left: key.left, right: .column(width + keySources.count, source.type)))
      keySources.append(source)
    }
    guard !keys.isEmpty, shape(subquery, hasOthers: !others.isEmpty, context) else { return nil }

    // The source's columns that the other conditions read come behind the keys.
    guard case .plain(var output) = query.shape, !others.isEmpty else { return }
    let types = whole.source.types
    let read = others.reduce(into: Set<Int>()) { $0.formUnion($1.columnsUsed) }.filter(sourceRange.contains).sorted()
    output.insert(contentsOf: read.map { .column($0 - width, types[$0 - width]) }, at: keys.count)
    query.shape = .plain(output)
    query.visibleCount = output.count
    let places = Dictionary(
      uniqueKeysWithValues: read.enumerated().map { ($0.element, width + keys.count + $0.offset) })
    condition = Expression.conjunction(others.map { $0.mapColumns { places[$0] ?? $0 } })
  }

  /// Has the query yield its keys with its value.
  /// - Returns: whether it can.
  private mutating func shape(_ subquery: SubqueryPlan, hasOthers: Bool, _ context: EvaluationContext) -> Bool {
    (query.sort, query.limit, query.columns) = ([], nil, [])
    switch query.shape {
    case .plain(let projection):
      var output = keySources
      if case .scalar = subquery.kind {
        if hasOthers, query.isDistinct { return false }
        value = projection[0].type
        output.append(projection[0])
      } else {
        query.isDistinct = !hasOthers
      }
      query.shape = .plain(output)
      query.visibleCount = output.count
    case .grouped(_, let aggregates, _, let projection):
      let result = projection[0]
      guard !hasOthers, result.columnsUsed.allSatisfy({ $0 < aggregates.count }),
        var nothing = try? GroupMerger(by: [], aggregates: aggregates), let group = try? nothing.finish().first,
        let missing = try? result.evaluate(row: group, context)
      else { return false }
      value = result.type
      self.missing = missing
      let count = keySources.count
      query.shape = .grouped(
        by: keySources, aggregates: aggregates, having: nil,
        projection: keySources.enumerated().map { .column($0.offset, $0.element.type) }
          + [result.mapColumns { $0 + count }])
      query.visibleCount = count + 1
    }
    return true
  }
}

extension SelectPlan {
  /// Whether each of its rows depends on its source alone, and not on how many there are or in which order they come.
  fileprivate func isPlain(for kind: SubqueryPlan.Kind) -> Bool {
    guard offset == nil, distinctOn.isEmpty, windows.isEmpty, sets.isEmpty, locking == nil, joinLocks.isEmpty else {
      return false
    }
    switch (kind, shape) {
    case (.exists, .plain):
      guard var limit else { return true }
      if case .cast(let written, _, _) = limit { limit = written }
      if case .constant(let count, _) = limit { return count.integer ?? 0 > 0 } else { return false }
    case (.scalar, .plain): return limit == nil
    case (.scalar, .grouped(let keys, _, let having, _)):
      return limit == nil && keys.isEmpty && having == nil && groupingSets == nil && !isDistinct
    case (.exists, .grouped), (.array, _), (.quantified, _), (.call, _): return false
    }
  }
}
